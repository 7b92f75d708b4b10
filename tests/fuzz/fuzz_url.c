/* Whatever text is given as a URL, reading it must not crash or read past its end, what is taken
 * must be good, and nothing that is shown may depend on what a credential consists of. */
#include "medium/local/root.h"
#include "medium/postgres/target.h"
#include "medium/redis/target.h"
#include "medium/registry.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length);

static void must(bool good)
{
    if (!good) {
        abort();
    }
}

static bool ends(const char *field, size_t size)
{
    return memchr(field, '\0', size);
}

/* Other letters and digits in the place of each, but for those of a percent escape. */
static void disguise_span(char *from, const char *end)
{
    for (char *at = from; at < end; at++) {
        if (*at == '%') {
            at += 2;
        } else if (isdigit((unsigned char)*at)) {
            *at = *at == '7' ? '8' : '7';
        } else if (isalpha((unsigned char)*at)) {
            *at = *at == 'x' ? 'y' : 'x';
        }
    }
}

/* Another user and password: all between the slashes, or else the scheme's colon, and the
 * last '@'. */
static void disguise(char *text)
{
    bool libpq = strncasecmp(text, "postgres", strlen("postgres")) == 0;
    size_t length =
        libpq ? strcspn(text, "?") : strlen(text); /* its parameters may hold one, too */
    char *at = memrchr(text, '@', length);
    char *slashes = strstr(text, "://");
    char *colon = strchr(text, ':');
    if (at && slashes && slashes < at) {
        disguise_span(slashes + 3, at);
    } else if (at && colon && colon < at) {
        disguise_span(colon + 1, at);
    }
}

/* Of sentinels or of nodes: each has a name, and there is one at least. */
static void check_hosts(const irx_url *url, const irx__redis_target *target)
{
    irx__span rest = {target->hosts, strlen(target->hosts)};
    must(ends(target->hosts, sizeof target->hosts) && rest.length > 0);
    must(ends(target->primary, sizeof target->primary));
    must((target->primary[0] == '\0') == (target->cluster || strstr(url->scheme, "+quorum")));
    while (rest.length > 0) {
        irx__url_server server;
        must(irx__redis_next_host(url, &rest, &server, NULL) == 0);
        must(server.host[0] != '\0' && ends(server.host, sizeof server.host));
    }
}

static void check_redis(const irx_url *url, bool socket)
{
    const irx__redis_target *target = irx__redis_target_of(url);
    const irx__url_server *server = &target->server;
    must(ends(server->user, sizeof server->user) &&
         ends(server->password, sizeof server->password));
    must(ends(server->host, sizeof server->host) && ends(target->path, sizeof target->path));
    must(target->database >= 0 && target->database <= 65535);
    must((target->path[0] == '/') == socket);
    if (strstr(url->scheme, "+sentinel") || strstr(url->scheme, "+cluster") ||
        strstr(url->scheme, "+quorum")) {
        check_hosts(url, target);
    } else {
        must((server->host[0] == '\0') == socket && (!socket || server->port == 0));
    }
}

static void check_postgres(const irx_url *url)
{
    const irx__pg_target *target = irx__pg_target_of(url);
    must(ends(target->uri, sizeof target->uri) && ends(target->schema, sizeof target->schema));
    must(target->uri[0] != '\0');
    const char *query = target->uri + strcspn(target->uri, "?");
    must(strncmp(query, "?schema=", strlen("?schema=")) != 0 && !strstr(query, "&schema="));
}

static void check_local(const irx_url *url)
{
    const irx__local_target *target = (const irx__local_target *)url->target;
    must(ends(target->path, sizeof target->path));
    must(target->path[0] == '\0' || target->path[0] == '/');
}

static void check_parts(const irx_url *url)
{
    if (strncmp(url->scheme, "redis", strlen("redis")) == 0 || strcmp(url->scheme, "valkey") == 0) {
        check_redis(url, strcmp(url->scheme, "redis+socket") == 0);
    } else if (strcmp(url->scheme, "unix") == 0) {
        check_redis(url, true);
    } else if (strncmp(url->scheme, "postgres", strlen("postgres")) == 0) {
        check_postgres(url);
    } else if (strcmp(url->scheme, "local") == 0) {
        check_local(url);
    } else if (strcmp(url->scheme, "memory") == 0) {
        must(ends((const char *)url->target, 256));
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length)
{
    irx_url url, other;
    irx_error error = {0}, other_error = {0};
    char *text = malloc(length + 1); /* exact, for the sanitizers */

    must(text);
    memcpy(text, bytes, length);
    text[length] = '\0';
    int code = irx__medium_read_url(text, &url, NULL, &error);
    must(code == 0 || code == IRX_ECONFIG || code == IRX_EUNSUPPORTED);
    must(ends(url.shown, sizeof url.shown) && ends(error.text, sizeof error.text));
    must(code == 0 || (error.code == code && error.text[0] != '\0'));
    if (code == 0) {
        check_parts(&url);
    }
    disguise(text);
    must(irx__medium_read_url(text, &other, NULL, &other_error) == code);
    must(strcmp(url.shown, other.shown) == 0);
    must(strcmp(error.text, other_error.text) == 0);
    free(text);
    return 0;
}
