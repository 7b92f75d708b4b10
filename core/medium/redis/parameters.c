/* The query parameters of Redis URLs: ours, and those of ioredis (so of Bull and BullMQ), redis-py
 * and kombu (so of Celery), with which an application shares its URL. docs/reference/urls.md has the same
 * table for people. */
#include "base/error.h"
#include "medium/redis/target.h"
#include "os/address.h"

#include <string.h>

enum { REPLICAS_MAX = 100 };

static int take_database(const irx_url *url, const irx__url_parameter *parameter, irx__span value,
                         void *into, irx_error *error)
{
    irx__redis_target *target = into;
    (void)parameter;
    return irx__redis_read_database(url, value, target, error);
}

static int take_family(const irx_url *url, const irx__url_parameter *parameter, irx__span value,
                       void *into, irx_error *error)
{
    irx__redis_target *target = into;
    if (irx__span_is(value, "4")) {
        target->family = AF_INET;
    } else if (irx__span_is(value, "6")) {
        target->family = AF_INET6;
    } else if (!irx__span_is(value, "0")) {
        return irx__error_set(error, IRX_ECONFIG,
                              "url \"%s\": %s must be 4 (IPv4), 6 (IPv6) or 0 (either)", url->shown,
                              parameter->name);
    }
    return 0;
}

static int take_replicas(const irx_url *url, const irx__url_parameter *parameter, irx__span value,
                         void *into, irx_error *error)
{
    uint64_t count = 0;
    if (!irx__read_number(value, REPLICAS_MAX, &count)) {
        return irx__error_set(error, IRX_ECONFIG, "url \"%s\": %s must be a number from 0 to %d",
                              url->shown, parameter->name, REPLICAS_MAX);
    }
    ((irx__redis_target *)into)->replicas = (unsigned)count;
    return 0;
}

static int take_user(const irx_url *url, const irx__url_parameter *parameter, irx__span value,
                     void *into, irx_error *error)
{
    irx__url_server *server = &((irx__redis_target *)into)->server;
    return irx__url_decode(url, parameter->name, value, server->user, sizeof server->user, error);
}

static int take_password(const irx_url *url, const irx__url_parameter *parameter, irx__span value,
                         void *into, irx_error *error)
{
    irx__url_server *server = &((irx__redis_target *)into)->server;
    return irx__url_decode(url, parameter->name, value, server->password, sizeof server->password,
                           error);
}

/* ---- TLS, as redis-py says it ---------------------------------------------------------------- */

/* Whoever writes one of these believes that the connection is sealed. */
static int check_sealed(const irx_url *url, const irx__url_parameter *parameter,
                        const irx__redis_target *target, irx_error *error)
{
    return target->tls
               ? 0
               : irx__error_set(error, IRX_ECONFIG,
                                "url \"%s\": %s needs TLS: write rediss:// in place of %s://",
                                url->shown, parameter->name, url->scheme);
}

static bool is_one_of(irx__span value, const char *const words[])
{
    for (; *words; words++) {
        if (irx__span_is(value, *words)) {
            return true;
        }
    }
    return false;
}

/* One of the words that say no, or one that says yes; an error names the first of each. */
static int take_choice(const irx_url *url, const irx__url_parameter *parameter, irx__span value,
                       const char *const no[], const char *const yes[], bool *is_no,
                       irx_error *error)
{
    *is_no = is_one_of(value, no);
    return *is_no || is_one_of(value, yes)
               ? 0
               : irx__error_set(error, IRX_ECONFIG, "url \"%s\": %s must be %s or %s", url->shown,
                                parameter->name, yes[0], no[0]);
}

static int take_requirement(const irx_url *url, const irx__url_parameter *parameter,
                            irx__span value, void *into, irx_error *error)
{
    static const char *const no[] = {"none", "CERT_NONE", NULL};
    static const char *const yes[] = {"required", "CERT_REQUIRED", "optional", "CERT_OPTIONAL",
                                      NULL}; /* for a client the last two are the same */
    irx__redis_target *target = into;
    int failed = take_choice(url, parameter, value, no, yes, &target->tls_any, error);
    return failed ? failed : check_sealed(url, parameter, target, error);
}

/* Node.js's name for it. ioredis does not read it from a URL, but applications do. */
static int take_verification(const irx_url *url, const irx__url_parameter *parameter,
                             irx__span value, void *into, irx_error *error)
{
    static const char *const no[] = {"false", NULL};
    static const char *const yes[] = {"true", NULL};
    irx__redis_target *target = into;
    int failed = take_choice(url, parameter, value, no, yes, &target->tls_any, error);
    return failed ? failed : check_sealed(url, parameter, target, error);
}

static int take_name_check(const irx_url *url, const irx__url_parameter *parameter, irx__span value,
                           void *into, irx_error *error)
{
    static const char *const no[] = {"false", "False", "0", "no", NULL};
    static const char *const yes[] = {"true", "True", "1", "yes", NULL};
    irx__redis_target *target = into;
    int failed = take_choice(url, parameter, value, no, yes, &target->tls_any_name, error);
    return failed ? failed : check_sealed(url, parameter, target, error);
}

static int take_pem(const irx_url *url, const irx__url_parameter *parameter, irx__span value,
                    void *into, irx_error *error)
{
    irx__redis_target *target = into;
    char *to = strcmp(parameter->name, "ssl_ca_certs") == 0   ? target->tls_ca
               : strcmp(parameter->name, "ssl_certfile") == 0 ? target->tls_cert
                                                              : target->tls_key;
    int failed = irx__url_decode(url, parameter->name, value, to, sizeof target->tls_ca, error);
    return failed ? failed : check_sealed(url, parameter, target, error);
}

/* ---- Sentinel -------------------------------------------------------------------------------- */

/* As whom the sentinels are asked. */
static int take_sentinel(const irx_url *url, const irx__url_parameter *parameter, irx__span value,
                         void *into, irx_error *error)
{
    irx__redis_target *target = into;
    if (!strstr(url->scheme, "+sentinel")) {
        return irx__error_set(error, IRX_ECONFIG,
                              "url \"%s\": %s applies only to redis+sentinel://", url->shown,
                              parameter->name);
    }
    return strcmp(parameter->name, "sentinel_username") == 0
               ? irx__url_decode(url, parameter->name, value, target->sentinel_user,
                                 sizeof target->sentinel_user, error)
               : irx__url_decode(url, parameter->name, value, target->sentinel_password,
                                 sizeof target->sentinel_password, error);
}

/* Libraries disagree on these switches, so one URL would be sealed for some of them only. */
static const char USE_THE_SCHEME[] = "is not supported: remove it, and write rediss:// for TLS";

const irx__url_parameter irx__redis_parameters[] = {
    IRX__URL_PLAIN("db", take_database),
    IRX__URL_PLAIN("virtual_host", take_database),
    IRX__URL_PLAIN("family", take_family),
    IRX__URL_PLAIN("replicas", take_replicas),
    IRX__URL_MASKED("username", take_user),
    IRX__URL_MASKED("password", take_password),
    IRX__URL_MASKED("sentinel_username", take_sentinel),
    IRX__URL_MASKED("sentinel_password", take_sentinel),
    IRX__URL_PLAIN("ssl_cert_reqs", take_requirement),
    IRX__URL_PLAIN("ssl_check_hostname", take_name_check),
    IRX__URL_PLAIN("ssl_ca_certs", take_pem),
    IRX__URL_PLAIN("ssl_certfile", take_pem),
    IRX__URL_PLAIN("ssl_keyfile", take_pem),
    IRX__URL_PLAIN("rejectUnauthorized", take_verification),
    IRX__URL_REFUSED("tls", USE_THE_SCHEME),
    IRX__URL_REFUSED("ssl", USE_THE_SCHEME),
    /* ioredis */
    IRX__URL_PASSED("autoResendUnfulfilledCommands"),
    IRX__URL_PASSED("autoResubscribe"),
    IRX__URL_PASSED("blockingTimeout"),
    IRX__URL_PASSED("blockingTimeoutGrace"),
    IRX__URL_PASSED("clientInfoTag"),
    IRX__URL_PASSED("commandTimeout"),
    IRX__URL_PASSED("connectTimeout"),
    IRX__URL_PASSED("connectionName"),
    IRX__URL_PASSED("disableClientInfo"),
    IRX__URL_PASSED("disconnectTimeout"),
    IRX__URL_PASSED("enableAutoPipelining"),
    IRX__URL_PASSED("enableOfflineQueue"),
    IRX__URL_PASSED("enableReadyCheck"),
    IRX__URL_PASSED("keepAlive"),
    IRX__URL_PASSED("keyPrefix"),
    IRX__URL_PASSED("lazyConnect"),
    IRX__URL_PASSED("maxLoadingRetryTime"),
    IRX__URL_PASSED("maxRetriesPerRequest"),
    IRX__URL_PASSED("noDelay"),
    IRX__URL_PASSED("readOnly"),
    IRX__URL_PASSED("showFriendlyErrorStack"),
    IRX__URL_PASSED("socketTimeout"),
    IRX__URL_PASSED("stringNumbers"),
    /* redis-py and kombu */
    IRX__URL_PASSED("client_name"),
    IRX__URL_PASSED("credential_provider"),
    IRX__URL_PASSED("decode_responses"),
    IRX__URL_PASSED("encoding"),
    IRX__URL_PASSED("encoding_errors"),
    IRX__URL_PASSED("health_check_interval"),
    IRX__URL_PASSED("legacy_responses"),
    IRX__URL_PASSED("lib_name"),
    IRX__URL_PASSED("lib_version"),
    IRX__URL_PASSED("max_connections"),
    IRX__URL_PASSED("protocol"),
    IRX__URL_PASSED("retry_on_error"),
    IRX__URL_PASSED("retry_on_timeout"),
    IRX__URL_PASSED("socket_connect_timeout"),
    IRX__URL_PASSED("socket_keepalive"),
    IRX__URL_PASSED("socket_read_size"),
    IRX__URL_PASSED("socket_timeout"),
    IRX__URL_PASSED("timeout"),
    {.name = NULL},
};
