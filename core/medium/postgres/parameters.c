/* The query parameters of PostgreSQL URLs: ours, libpq's, and those of Prisma, node-postgres and
 * SQLAlchemy's drivers, with which an application shares its URL. Decides what the words of others
 * are in libpq's. docs/reference/urls.md has the same table for people. */
#include "base/error.h"
#include "base/url_parts.h"
#include "medium/postgres/target.h"
#include "os/libc.h"

#include <stdio.h>
#include <string.h>

typedef struct reading {
    irx__pg_target *target;
    /* What is said of TLS, in up to three places. */
    irx__span sslmode;
    irx__span ssl;
    bool strict;
} reading;

/* libpq refuses a raw '=' in a value, which other drivers accept: in `options`, or in base64. */
static int say(const irx_url *url, irx__pg_target *target, const char *name, irx__span value,
               irx_error *error)
{
    char begin[64];
    snprintf(begin, sizeof begin, "%c%s=", strchr(target->uri, '?') ? '&' : '?', name);
    int failed = irx__pg_append(url, target, (irx__span){begin, strlen(begin)}, "", error);
    return failed ? failed : irx__pg_append(url, target, value, "=", error);
}

/* ---- what becomes of one --------------------------------------------------------------------- */

static int take_schema(const irx_url *url, const irx__url_parameter *parameter, irx__span value,
                       void *into, irx_error *error)
{
    irx__pg_target *target = ((reading *)into)->target;
    if (target->is_schema_chosen) { /* it goes before default_schema, in either order */
        return 0;
    }
    target->is_schema_chosen = strcmp(parameter->name, "schema") == 0;
    return irx__url_decode(url, parameter->name, value, target->schema, sizeof target->schema,
                           error);
}

/* For libpq, under its own name or `detail`. */
static int hand_on(const irx_url *url, const irx__url_parameter *parameter, irx__span value,
                   void *into, irx_error *error)
{
    const char *name = parameter->detail ? parameter->detail : parameter->name;
    return say(url, ((reading *)into)->target, name, value, error);
}

static int take_pooler(const irx_url *url, const irx__url_parameter *parameter, irx__span value,
                       void *into, irx_error *error)
{
    if (!irx__span_is(value, "session")) {
        return irx__error_set(error, IRX_ECONFIG,
                              "url \"%s\": %s must be session; leave it out for any other pooler",
                              url->shown, parameter->name);
    }
    ((reading *)into)->target->keeps_sessions = true;
    return 0;
}

/* pg8000 names the socket itself, where libpq wants its directory and port. */
static int take_socket(const irx_url *url, const irx__url_parameter *parameter, irx__span value,
                       void *into, irx_error *error)
{
    static const char file[] = ".s.PGSQL.";
    irx__pg_target *target = ((reading *)into)->target;
    const char *at = memmem(value.text, value.length, file, sizeof file - 1);
    if (!at || at == value.text) {
        return irx__error_set(error, IRX_ECONFIG,
                              "url \"%s\": %s must be a path that ends in /%sPORT", url->shown,
                              parameter->name, file);
    }
    const char *port = at + sizeof file - 1;
    const irx__span directory = {value.text, (size_t)(at - value.text)};
    const irx__span digits = {port, (size_t)(value.text + value.length - port)};
    int failed = say(url, target, "host", directory, error);
    return failed ? failed : say(url, target, "port", digits, error);
}

/* libpq would look at it once a server is reached, at every attempt anew. */
static int hand_on_number(const irx_url *url, const irx__url_parameter *parameter, irx__span value,
                          void *into, irx_error *error)
{
    uint64_t ignored;
    if (!irx__read_number(value, INT32_MAX, &ignored)) {
        return irx__error_set(error, IRX_ECONFIG, "url \"%s\": %s must be a whole number",
                              url->shown, parameter->name);
    }
    return hand_on(url, parameter, value, into, error);
}

static int take_sslmode(const irx_url *url, const irx__url_parameter *parameter, irx__span value,
                        void *into, irx_error *error)
{
    (void)url;
    (void)parameter;
    (void)error;
    ((reading *)into)->sslmode = value;
    return 0;
}

static int take_ssl(const irx_url *url, const irx__url_parameter *parameter, irx__span value,
                    void *into, irx_error *error)
{
    (void)url;
    (void)parameter;
    (void)error;
    ((reading *)into)->ssl = value;
    return 0;
}

static int take_sslaccept(const irx_url *url, const irx__url_parameter *parameter, irx__span value,
                          void *into, irx_error *error)
{
    bool *strict = &((reading *)into)->strict;
    *strict = irx__span_is(value, "strict");
    bool *any = &((reading *)into)->target->any_certificate;
    *any = irx__span_is(value, "accept_invalid_certs");
    return *strict || *any ? 0
                           : irx__error_set(error, IRX_ECONFIG,
                                            "url \"%s\": %s must be strict or accept_invalid_certs",
                                            url->shown, parameter->name);
}

const irx__url_parameter irx__pg_url_parameters[] = {
    IRX__URL_PLAIN("schema", take_schema),
    IRX__URL_PLAIN("default_schema", take_schema),
    IRX__URL_PLAIN("pooler", take_pooler),
    IRX__URL_PLAIN("unix_sock", take_socket),
    IRX__URL_PLAIN("sslmode", take_sslmode),
    IRX__URL_PLAIN("ssl", take_ssl),
    IRX__URL_PLAIN("sslaccept", take_sslaccept),
    {.name = "database", .take = hand_on, .detail = "dbname"},
    IRX__URL_REFUSED("search_path", "is not supported: use schema= to say where the table is"),
    IRX__URL_REFUSED("sslidentity", "is not supported, because libpq cannot read PKCS #12: give "
                                    "the certificate and key with sslcert and sslkey"),
    /* libpq */
    IRX__URL_MASKED("application_name", hand_on),
    IRX__URL_PLAIN("channel_binding", hand_on),
    IRX__URL_MASKED("client_encoding", hand_on),
    IRX__URL_MASKED("connect_timeout", hand_on),
    IRX__URL_MASKED("dbname", hand_on),
    IRX__URL_MASKED("fallback_application_name", hand_on),
    IRX__URL_MASKED("gssdelegation", hand_on),
    IRX__URL_PLAIN("gssencmode", hand_on),
    IRX__URL_MASKED("gsslib", hand_on),
    IRX__URL_PLAIN("host", hand_on),
    IRX__URL_PLAIN("hostaddr", hand_on),
    IRX__URL_PLAIN("keepalives", hand_on_number),
    IRX__URL_PLAIN("keepalives_count", hand_on_number),
    IRX__URL_PLAIN("keepalives_idle", hand_on_number),
    IRX__URL_PLAIN("keepalives_interval", hand_on_number),
    IRX__URL_MASKED("krbsrvname", hand_on),
    IRX__URL_PLAIN("load_balance_hosts", hand_on),
    IRX__URL_PLAIN("max_protocol_version", hand_on),
    IRX__URL_PLAIN("min_protocol_version", hand_on),
    IRX__URL_MASKED("options", hand_on),
    IRX__URL_MASKED("passfile", hand_on),
    IRX__URL_MASKED("password", hand_on),
    IRX__URL_PLAIN("port", hand_on),
    IRX__URL_PLAIN("require_auth", hand_on),
    IRX__URL_MASKED("requirepeer", hand_on),
    IRX__URL_MASKED("service", hand_on),
    IRX__URL_MASKED("servicefile", hand_on),
    IRX__URL_PLAIN("ssl_max_protocol_version", hand_on),
    IRX__URL_PLAIN("ssl_min_protocol_version", hand_on),
    IRX__URL_MASKED("sslcert", hand_on),
    IRX__URL_PLAIN("sslcertmode", hand_on),
    IRX__URL_MASKED("sslcompression", hand_on),
    IRX__URL_MASKED("sslcrl", hand_on),
    IRX__URL_MASKED("sslcrldir", hand_on),
    IRX__URL_MASKED("sslkey", hand_on),
    IRX__URL_PLAIN("sslnegotiation", hand_on),
    IRX__URL_MASKED("sslpassword", hand_on),
    IRX__URL_MASKED("sslrootcert", hand_on),
    IRX__URL_MASKED("sslsni", hand_on),
    IRX__URL_PLAIN("target_session_attrs", hand_on),
    IRX__URL_PLAIN("tcp_user_timeout", hand_on_number),
    IRX__URL_MASKED("user", hand_on),
    /* Prisma */
    IRX__URL_PASSED("connection_limit"),
    IRX__URL_PASSED("max_connection_lifetime"),
    IRX__URL_PASSED("max_idle_connection_lifetime"),
    IRX__URL_PASSED("pgbouncer"),
    IRX__URL_PASSED("pool"),
    IRX__URL_PASSED("pool_timeout"),
    IRX__URL_PASSED("single_use_connections"),
    IRX__URL_PASSED("socket_timeout"),
    IRX__URL_PASSED("statement_cache_size"),
    /* Supabase and Neon, as Vercel hands their URLs out */
    IRX__URL_PASSED("supa"),
    IRX__URL_PASSED("workaround"),
    /* node-postgres */
    IRX__URL_PASSED("allowExitOnIdle"),
    IRX__URL_PASSED("binary"),
    IRX__URL_PASSED("connectionTimeoutMillis"),
    IRX__URL_PASSED("encoding"),
    IRX__URL_PASSED("idleTimeoutMillis"),
    IRX__URL_PASSED("idle_in_transaction_session_timeout"),
    IRX__URL_PASSED("keepAlive"),
    IRX__URL_PASSED("keepAliveInitialDelayMillis"),
    IRX__URL_PASSED("lock_timeout"),
    IRX__URL_PASSED("max"),
    IRX__URL_PASSED("maxLifetimeSeconds"),
    IRX__URL_PASSED("maxUses"),
    IRX__URL_PASSED("min"),
    IRX__URL_PASSED("query_timeout"),
    IRX__URL_PASSED("statement_timeout"),
    IRX__URL_PASSED("uselibpqcompat"),
    /* SQLAlchemy, with asyncpg or psycopg */
    IRX__URL_PASSED("async_fallback"),
    IRX__URL_PASSED("autocommit"),
    IRX__URL_PASSED("command_timeout"),
    IRX__URL_PASSED("direct_tls"),
    IRX__URL_PASSED("max_cacheable_statement_size"),
    IRX__URL_PASSED("max_cached_statement_lifetime"),
    IRX__URL_PASSED("prepare_threshold"),
    IRX__URL_PASSED("prepared_statement_cache_size"),
    IRX__URL_PASSED("prepared_statement_name_func"),
    IRX__URL_PASSED("timeout"),
    {.name = NULL},
};

/* ---- all of them ----------------------------------------------------------------------------- */

/* The `sslmode` that is meant: its own word goes before `ssl`, and Prisma's `strict` before
 * either. node-postgres verifies the certificate and the host name for `ssl=true`. */
static irx__span mode_of(const reading *said)
{
    static const char *const words[][2] = {
        {"true", "verify-full"}, {"1", "verify-full"}, {"no-verify", "require"},
        {"false", "disable"},    {"0", "disable"},
    };
    irx__span mode = said->sslmode.text ? said->sslmode : said->ssl;
    for (size_t i = 0; mode.text && i < sizeof words / sizeof words[0]; i++) {
        if (irx__span_is(mode, words[i][0])) {
            mode = (irx__span){words[i][1], strlen(words[i][1])};
        }
    }
    return said->strict && !irx__span_is(mode, "disable") ? (irx__span){"verify-full", 11} : mode;
}

int irx__pg_read_query(const irx_url *url, const char *query, irx__pg_target *target,
                       irx_error *error)
{
    reading said = {.target = target};
    int failed = irx__url_read_query(url, query, irx__pg_url_parameters, &said, error);
    irx__span mode = mode_of(&said);
    return failed || !mode.text ? failed : say(url, target, "sslmode", mode, error);
}
