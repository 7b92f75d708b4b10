/* Decides where is listened: at a port of this host alone, unless an address says otherwise. */
#include "base/digits.h"
#include "cli/cli.h"
#include "cli/http.h"
#include "os/socket.h"

#include <errno.h>
#include <string.h>

/* "8080", "127.0.0.1:8080" or "[::1]:8080"; false: it is none of these. */
static bool find(const char *text, irx__address *found)
{
    char host[64] = "127.0.0.1";
    const char *colon = strrchr(text, ':');
    const char *port = colon ? colon + 1 : text;
    uint64_t number;
    if (colon) {
        bool bracketed = *text == '[' && colon > text && colon[-1] == ']';
        size_t length = (size_t)(colon - text) - (bracketed ? 2 : 0);
        if (length >= sizeof host || (!bracketed && memchr(text, ':', length))) {
            return false;
        }
        memcpy(host, text + bracketed, length);
        host[length] = '\0';
    }
    return irx__read_number((irx__span){port, strlen(port)}, UINT16_MAX, &number) &&
           irx__address_parse(host, (uint16_t)number, found);
}

static void say_port(int fd)
{
    irx__address own;
    char host[IRX__ADDRESS_TEXT_MAX];
    if (irx__socket_address(fd, &own) && irx__address_format(&own, host)) {
        cli_say(strchr(host, ':') ? "http://[%s]:%u" : "http://%s:%u", host,
                (unsigned)irx__address_port(&own));
    }
}

int cli_http_listen(const char *text, bool *is_loopback, int *exit_status)
{
    irx__address address;
    if (!find(text, &address)) {
        cli_say("--http is \"%s\": it must be a port, or an address and a port, such as 8080, "
                "0.0.0.0:8080 or [::1]:8080",
                text);
        *exit_status = CLI_USAGE;
        return -1;
    }
    *is_loopback = irx__address_is_loopback(&address);
    int fd = irx__socket_listen(irx__socket_bind(&address));
    if (fd < 0) {
        cli_say("--http is \"%s\": cannot listen there: %s", text, irx__socket_strerror(errno));
        *exit_status = CLI_UNAVAILABLE;
        return -1;
    }
    if (irx__address_port(&address) == 0) {
        say_port(fd);
    }
    return fd;
}
