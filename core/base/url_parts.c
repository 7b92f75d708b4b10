/* Reads the parts of a URL: credentials, host, port, numbers. Each rule stands in one
 * function, and its error names the part, the value and the rule. It must never print what may
 * belong to a credential. */
#include "base/url_parts.h"

#include "base/error.h"
#include "os/address.h"
#include "os/libc.h"

#include <stdio.h>
#include <string.h>

enum { PORT_MAX = 65535 };

int irx__url_decode(const irx_url *url, const char *part, irx__span from, char *into, size_t size,
                    irx_error *error)
{
    size_t used = 0;
    for (size_t i = 0; i < from.length; i++) {
        int c = (unsigned char)from.text[i];
        if (c == '%') {
            c = from.length - i > 2 ? irx__hex_byte(from.text + i + 1) : -1;
            if (c < 0) {
                return irx__error_set(error, IRX_ECONFIG,
                                      "url \"%s\": in the %s a '%%' is not followed by two "
                                      "hexadecimal digits (write %%25 for a '%%')",
                                      url->shown, part);
            }
            i += 2;
        }
        if (c < ' ' || c == 0x7f) {
            return irx__error_set(error, IRX_ECONFIG,
                                  "url \"%s\": the %s contains a control character (%%%02X)",
                                  url->shown, part, (unsigned)c);
        }
        if (used + 1 >= size) {
            return irx__error_set(error, IRX_ECONFIG,
                                  "url \"%s\": the %s is longer than %zu characters", url->shown,
                                  part, size - 1);
        }
        into[used++] = (char)c;
    }
    into[used] = '\0';
    return 0;
}

int irx__url_misplaced_at(const irx_url *url, irx_error *error)
{
    return irx__error_set(error, IRX_ECONFIG,
                          "url \"%s\": a '/' or '?' in user or password, or an '@' after the "
                          "host, must be percent-encoded (%%2F, %%3F, %%40)",
                          url->shown);
}

int irx__url_split_authority(const irx_url *url, irx__span *path, irx__span *authority,
                             irx_error *error)
{
    if (path->length < 2 || path->text[0] != '/' || path->text[1] != '/') {
        return irx__error_set(error, IRX_ECONFIG, "url \"%s\": %s: must be followed by //",
                              url->shown, url->scheme);
    }
    const char *begin = path->text + 2;
    const char *end = path->text + path->length;
    const char *slash = memchr(begin, '/', (size_t)(end - begin));
    const char *stop = slash ? slash : end;
    if (strchr(stop, '@')) { /* what looks like the host is then a piece of a password */
        return irx__url_misplaced_at(url, error);
    }
    *authority = (irx__span){begin, (size_t)(stop - begin)};
    *path = (irx__span){stop, (size_t)(end - stop)};
    return 0;
}

int irx__url_credentials(const irx_url *url, irx__span *authority, irx__url_server *server,
                         irx_error *error)
{
    const char *at = memrchr(authority->text, '@', authority->length);
    if (!at) {
        return 0;
    }
    irx__span user = {authority->text, (size_t)(at - authority->text)};
    irx__span password = {at, 0};
    const char *colon = memchr(user.text, ':', user.length);
    if (colon) {
        password = (irx__span){colon + 1, (size_t)(at - colon - 1)};
        user.length = (size_t)(colon - user.text);
    }
    authority->length -= (size_t)(at + 1 - authority->text);
    authority->text = at + 1;
    int failed = user.length == 0
                     ? 0
                     : irx__url_decode(url, "user", user, server->user, sizeof server->user, error);
    if (failed || password.length == 0) {
        return failed;
    }
    return irx__url_decode(url, "password", password, server->password, sizeof server->password,
                           error);
}

static bool is_host_name(const char *host)
{
    for (const unsigned char *at = (const unsigned char *)host; *at; at++) {
        bool letter = (*at | 0x20) >= 'a' && (*at | 0x20) <= 'z';
        bool digit = *at >= '0' && *at <= '9';
        if (!letter && !digit && !strchr("-._", *at)) {
            return false;
        }
    }
    return *host != '\0';
}

/* What has more digits than any port, if only leading zeros, may be a password whose '@' was
 * forgotten. */
static bool read_number(irx__span digits, int most, uint64_t *number)
{
    return digits.length <= IRX__PORT_DIGITS && irx__read_number(digits, (uint64_t)most, number);
}

/* Inside the brackets: an address, perhaps with a zone ("fe80::1%eth0"). */
static bool is_address(const char *host)
{
    char address[INET6_ADDRSTRLEN];
    struct in6_addr ignored;
    size_t length = strcspn(host, "%");
    if (length >= sizeof address) {
        return false;
    }
    memcpy(address, host, length);
    address[length] = '\0';
    bool zone = host[length] == '\0' || is_host_name(host + length + 1);
    return zone && inet_pton(AF_INET6, address, &ignored) == 1;
}

int irx__url_host(const irx_url *url, irx__span authority, irx__url_server *server,
                  irx_error *error)
{
    irx__span host = authority, port = {NULL, 0};
    bool bracketed = host.length > 0 && host.text[0] == '[';
    if (bracketed) {
        const char *close = memchr(host.text, ']', host.length);
        if (!close) {
            return irx__error_set(error, IRX_ECONFIG, "url \"%s\": the host's '[' has no ']'",
                                  url->shown);
        }
        port = (irx__span){close + 1, (size_t)(host.text + host.length - close - 1)};
        host = (irx__span){host.text + 1, (size_t)(close - host.text - 1)};
    } else {
        const char *colon = memchr(host.text, ':', host.length);
        if (colon) {
            port = (irx__span){colon, (size_t)(host.text + host.length - colon)};
            host.length = (size_t)(colon - host.text);
        }
    }
    int failed = irx__url_decode(url, "host", host, server->host, sizeof server->host, error);
    if (failed) {
        return failed;
    }
    if (!(bracketed ? is_address(server->host) : is_host_name(server->host))) {
        return irx__error_set(error, IRX_ECONFIG, "url \"%s\": the host \"%.64s\" must be %s",
                              url->shown, url->doubtful ? "***" : server->host,
                              bracketed
                                  ? "an IPv6 address inside its brackets"
                                  : "a name, an IPv4 address, or an IPv6 address in brackets");
    }
    if (port.length == 0) {
        return 0;
    }
    irx__span digits = {port.text + 1, port.length - 1};
    uint64_t number = 0;
    if (port.text[0] != ':' || !read_number(digits, PORT_MAX, &number) || number == 0) {
        return irx__error_set(error, IRX_ECONFIG,
                              "url \"%s\": the port after the host must be a number from 1 to %d",
                              url->shown, PORT_MAX);
    }
    server->port = (uint16_t)number;
    return 0;
}

int irx__url_number(const irx_url *url, const char *part, irx__span digits, int most, int *number,
                    irx_error *error)
{
    uint64_t found;
    if (!read_number(digits, most, &found)) {
        digits = url->doubtful ? (irx__span){"***", 3} : digits;
        return irx__error_set(
            error, IRX_ECONFIG, "url \"%s\": the %s \"%.*s\" must be a number from 0 to %d",
            url->shown, part, (int)(digits.length < 64 ? digits.length : 64), digits.text, most);
    }
    *number = (int)found;
    return 0;
}
