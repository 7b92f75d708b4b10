/* Decides which Host headers are answered. A web page can reach a loopback port under a DNS name of
 * its own (DNS rebinding), so such a port must not answer to names that nobody has allowed. */
#include "base/digits.h"
#include "cli/cli.h"
#include "cli/http.h"
#include "os/address.h"
#include "os/libc.h"

#include <string.h>

static const char NAME_LETTERS[] =
    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.";

/* Without its port and its final dot. */
static irx__span name_of(irx__span host)
{
    irx__span name;
    irx__span_cut(&host, ':', &name);
    name.length -= name.length > 0 && name.text[name.length - 1] == '.';
    return name;
}

static bool is_same(irx__span a, irx__span b)
{
    return a.length == b.length && strncasecmp(a.text, b.text, a.length) == 0;
}

/* An address cannot be rebound, and probes of Kubernetes use the pod's. */
static bool is_address(const char *host)
{
    const bool bracketed = *host == '[';
    char text[INET6_ADDRSTRLEN + 1];
    struct in6_addr address;
    snprintf(text, sizeof text, "%.*s", (int)strcspn(host + bracketed, bracketed ? "]" : ":"),
             host + bracketed);
    return inet_pton(bracketed ? AF_INET6 : AF_INET, text, &address) == 1;
}

static bool is_localhost(irx__span name)
{
    irx__span label;
    while (irx__span_cut(&name, '.', &label)) {
        continue;
    }
    return is_same(label, (irx__span){"localhost", strlen("localhost")});
}

/* Takes the next name of a list such as "a, b:8080". False: it was the last one. */
static bool take_name(irx__span *list, irx__span *name)
{
    const bool more = irx__span_cut(list, ',', name);
    while (name->length > 0 && *name->text == ' ') {
        name->text++;
        name->length--;
    }
    return more;
}

bool cli_http_hosts_check(const char *hosts)
{
    irx__span rest = {hosts, strlen(hosts)}, host;
    for (bool more = true; more;) {
        more = take_name(&rest, &host);
        irx__span port = host, name;
        uint64_t number;
        const bool has_port = irx__span_cut(&port, ':', &name);
        if (name.length == 0 || strspn(name.text, NAME_LETTERS) < name.length ||
            (has_port && !irx__read_number(port, UINT16_MAX, &number))) {
            cli_say("--http-host is \"%s\": it must be a comma-separated list of host names, such "
                    "as billing.internal,billing",
                    hosts);
            return false;
        }
    }
    return true;
}

bool cli_http_host_allowed(const char *host, const char *hosts)
{
    const irx__span name = name_of((irx__span){host, strlen(host)});
    irx__span rest = {hosts, strlen(hosts)}, one;
    bool allowed = !*host || is_address(host) || is_localhost(name); /* browsers always send one */
    for (bool more = *hosts; more && !allowed;) {
        more = take_name(&rest, &one);
        allowed = is_same(name, name_of(one));
    }
    return allowed;
}
