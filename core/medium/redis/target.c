/* Reads the URLs of the Redis medium. Decides what is well-formed, never what is reachable. */
#include "medium/redis/target.h"

#include "base/error.h"

#include <string.h>

enum { DATABASE_MAX = 65535 };

const char *const irx__redis_schemes[] = {
    "redis", "valkey",         "rediss",          "valkeys",       "redis+socket",
    "unix",  "redis+sentinel", "rediss+sentinel", "redis+cluster", "rediss+cluster",
    NULL};
const char *const irx__redis_forms[] = {"redis://",          "rediss://",        "redis+socket://",
                                        "redis+sentinel://", "redis+cluster://", NULL};

_Static_assert(sizeof(irx__redis_target) <= IRX_TARGET_MAX, "a URL has room for it");

int irx__redis_read_database(const irx_url *url, irx__span digits, irx__redis_target *target,
                             irx_error *error)
{
    int database;
    int failed = irx__url_number(url, "database", digits, DATABASE_MAX, &database, error);
    if (failed) {
        return failed;
    }
    if (target->has_database && database != target->database) {
        return irx__error_set(error, IRX_ECONFIG, "url \"%s\": it names two databases, %d and %d",
                              url->shown, target->database, database);
    }
    target->has_database = true;
    target->database = database;
    return 0;
}

static int read_host(const irx_url *url, irx__span path, irx__span authority,
                     irx__redis_target *target, irx_error *error)
{
    int failed = irx__url_host(url, authority, &target->server, error);
    if (failed || path.length <= 1) { /* nothing, or a lone slash: database 0 */
        return failed;
    }
    path.text++;
    path.length--;
    return irx__redis_read_database(url, path, target, error);
}

static int read_socket(const irx_url *url, irx__span path, irx__span authority,
                       irx__redis_target *target, irx_error *error)
{
    if (authority.length > 0 || path.length < 2) {
        return irx__error_set(error, IRX_ECONFIG,
                              "url \"%s\": it must be %s:///path/to/socket, an absolute path",
                              url->shown, url->scheme);
    }
    return irx__url_decode(url, "path", path, target->path, sizeof target->path, error);
}

int irx__redis_next_host(const irx_url *url, irx__span *rest, irx__url_server *server,
                         irx_error *error)
{
    irx__span host;
    irx__span_cut(rest, ',', &host);
    return irx__url_host(url, host, server, error);
}

/* "host:port,host" */
static int read_hosts(const irx_url *url, irx__span authority, irx__redis_target *target,
                      irx_error *error)
{
    irx__span rest = authority;
    irx__url_server server;
    int failed = authority.length < sizeof target->hosts
                     ? 0
                     : irx__error_set(error, IRX_ECONFIG,
                                      "url \"%s\": the list of hosts is longer than %zu characters",
                                      url->shown, sizeof target->hosts - 1);
    do {
        failed = failed ? failed : irx__redis_next_host(url, &rest, &server, error);
    } while (!failed && rest.length > 0);
    if (!failed) {
        memcpy(target->hosts, authority.text, authority.length);
    }
    return failed;
}

/* "host:port,host/name/database" */
static int read_sentinels(const irx_url *url, irx__span path, irx__span authority,
                          irx__redis_target *target, irx_error *error)
{
    irx__span name;
    int failed = read_hosts(url, authority, target, error);
    if (failed) {
        return failed;
    }
    irx__span_cut(&path, '/', &name); /* what stands before the first one is nothing */
    irx__span_cut(&path, '/', &name);
    if (name.length == 0) {
        return irx__error_set(error, IRX_ECONFIG,
                              "url \"%s\": the primary's name must follow the sentinels, as in "
                              "redis+sentinel://host:26379/mymaster",
                              url->shown);
    }
    failed = irx__url_decode(url, "primary's name", name, target->primary, sizeof target->primary,
                             error);
    return failed || path.length == 0 ? failed : irx__redis_read_database(url, path, target, error);
}

/* "host:port,host", and perhaps "/database" */
static int read_servers(const irx_url *url, irx__span path, irx__span authority,
                        irx__redis_target *target, irx_error *error)
{
    int failed = read_hosts(url, authority, target, error);
    if (!failed && path.length > 1) {
        path.text++;
        path.length--;
        failed = irx__redis_read_database(url, path, target, error);
    }
    return failed;
}

static int read_cluster(const irx_url *url, irx__span path, irx__span authority,
                        irx__redis_target *target, irx_error *error)
{
    int failed = read_servers(url, path, authority, target, error);
    if (!failed && target->database != 0) {
        failed = irx__error_set(error, IRX_ECONFIG,
                                "url \"%s\": Redis Cluster supports only database 0", url->shown);
    }
    target->cluster = true;
    return failed;
}

static bool asks_for_tls(const irx_url *url)
{
    return strncmp(url->scheme, "rediss", 6) == 0 || strcmp(url->scheme, "valkeys") == 0;
}

int irx__redis_read_url(const char *text, const char *rest, irx_url *url, irx_error *error)
{
    irx__redis_target *target = (irx__redis_target *)url->target;
    bool socket = strcmp(url->scheme, "redis+socket") == 0 || strcmp(url->scheme, "unix") == 0;
    bool sentinels = strstr(url->scheme, "+sentinel"), cluster = strstr(url->scheme, "+cluster");
    bool quorum = strstr(url->scheme, "+quorum");
    irx__span path, authority;
    (void)text;
    target->tls = asks_for_tls(url);
    int failed = irx__url_split_query(url, rest, &path, irx__redis_parameters, target, error);
    url->has_key_prefix = irx__url_query_has(rest + strcspn(rest, "?"), "keyPrefix");
    if (!failed) {
        failed = irx__url_split_authority(url, &path, &authority, error);
    }
    if (!failed) {
        failed = irx__url_credentials(url, &authority, &target->server, error);
    }
    if (!failed) {
        failed = (sentinels ? read_sentinels
                  : cluster ? read_cluster
                  : quorum  ? read_servers
                  : socket  ? read_socket
                            : read_host)(url, path, authority, target, error);
    }
    target->has_database = false; /* what means the same place is the same */
    if (!failed && target->tls_any_name && !target->tls_any) {
        failed = irx__error_set(error, IRX_ECONFIG,
                                "url \"%s\": ssl_check_hostname cannot be false on its own: set "
                                "the option tls_server_name to the name in the certificate",
                                url->shown);
    }
    target->tls_any_name = false;
    return failed;
}
