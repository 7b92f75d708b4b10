/* The table of options: the name, the bounds, the default and the meaning of each. Every binding
 * reads it, and the pages are checked against it. option_values.c decides by an option's row
 * whether a value is right. The engine checks the rules between options. */
#include "base/error.h"
#include "runtime/options.h"

#include <stddef.h>
#include <string.h>

enum { HOUR_MS = 60 * 60 * 1000, UNKNOWN_MAX = 100, PEM_MAX = 4 << 20 };

#define DIGITS_OF(number) #number
#define DIGITS(number) DIGITS_OF(number)

/* Rows by kind: the name, which is the setting's too; bounds; the default; what it means. The
 * bounds of times, such as IRX_HEARTBEAT_LEAST_MS, are made from the rows of IRX_TIMES_MAP in
 * interrex_engine.h. */
#define ROW(key, name, kind, setting, least, most, standard, meaning)                              \
    {{key, name, kind, least, most, {NULL}, standard, meaning}, offsetof(irx__settings, setting)}
#define TEXT(name, most, standard, meaning)                                                        \
    ROW(#name, #name, IRX_OPTION_TEXT, name, 1, most, standard, meaning)
#define BYTES(name, most, meaning) ROW(#name, #name, IRX_OPTION_BYTES, name, 0, most, NULL, meaning)
#define FLAG(name, standard, meaning)                                                              \
    ROW(#name, #name, IRX_OPTION_FLAG, name, 0, 0, standard, meaning)
#define COUNT(name, least, most, standard, meaning)                                                \
    ROW(#name, #name, IRX_OPTION_COUNT, name, least, most, standard, meaning)
#define TIME(name, least, most, standard, meaning)                                                 \
    ROW(#name "_ms", #name, IRX_OPTION_MILLISECONDS, name##_ms, least, most, standard, meaning)
#define FRACTION(name, most_ppm, standard, meaning)                                                \
    ROW(#name, #name, IRX_OPTION_FRACTION, name##_ppm, 0, most_ppm, standard, meaning)
#define PEM(name, meaning) ROW(#name, #name, IRX_OPTION_PEM, access.name, 1, PEM_MAX, NULL, meaning)
#define WORD(name, setting, standard, meaning, ...)                                                \
    {{#name, #name, IRX_OPTION_WORD, 0, 0, {__VA_ARGS__}, standard, meaning},                      \
     offsetof(irx__settings, setting)}

/* A word's number is its place among the others, from 1 on. */
_Static_assert(IRX_PROTOCOL_LEASE == 1 && IRX_PROTOCOL_QUORUM == 2, "the words of protocol");
_Static_assert(IRX_TAKEOVER_FAST == 1 && IRX_TAKEOVER_SAFE == 2, "the words of takeover");
_Static_assert(IRX_LINKS_HOST == 1 && IRX_LINKS_TCP == 2 && IRX_LINKS_OFF == 3,
               "the words of links");

static const irx__option_row table[] = {
    TEXT(name, IRX_NAME_MAX, NULL,
         "the election's name (required); members with the same URL, namespace and name compete"),
    ROW("namespace", "namespace", IRX_OPTION_TEXT, namespace_name, 1, IRX_NAMESPACE_MAX, "interrex",
        "prefix of keys, channels, tables and files"),
    WORD(protocol, protocol, "lease",
         "lease: the leader renews its record; quorum: members also acknowledge its heartbeats and "
         "vote",
         "lease", "quorum"),
    TIME(heartbeat, IRX_HEARTBEAT_LEAST_MS, IRX_HEARTBEAT_MOST_MS, DIGITS(IRX__STEADY_HEARTBEAT_MS),
         "interval between renewals"),
    TIME(timeout, IRX_TIMEOUT_LEAST_MS, IRX_TIMEOUT_MOST_MS, DIGITS(IRX__STEADY_LEASE_MS),
         "how long a leadership lasts without a renewal; at least three heartbeats"),
    WORD(profile, profile, "default",
         "heartbeat and timeout. steady: 1 and 15 s, with a lease that outlives connections and "
         "restarts of the store; fast: 300 ms and 1.5 s, on Kubernetes 2 and 10 s; swift: 50 and "
         "250 ms; wide: 1 and 6 s. The default is steady on Redis, PostgreSQL and etcd",
         "default", "swift", "wide"),
    WORD(takeover, takeover, NULL,
         "fast: as soon as the backend sees the leader's connection end; safe: only after the "
         "leader's lease expires. With either, the profile is steady only if you name it",
         "fast", "safe"),
    TIME(probe, IRX_PROBE_LEAST_MS, IRX_PROBE_MOST_MS, "25",
         "how often the first standby checks the leader's presence; unused under the profile "
         "steady"),
    WORD(
        links, access.links, "host",
        "host: members on the leader's machine notice at once when its process ends; tcp: members "
        "on other machines do too, except under the profile steady; off: rely on the backend alone",
        "host", "tcp", "off"),
    ROW("links_port", "links_port", IRX_OPTION_COUNT, access.links_port, 0, 65535, "0",
        "with links=tcp: the port to listen on; 0: any"),
    TEXT(label, IRX_LABEL_MAX, NULL, "this member's display name; host:pid by default"),
    BYTES(meta, IRX_OWN_META_MAX, "this member's metadata, visible to all members"),
    FLAG(candidate, "true", "false: observe only; never lead, vote or count toward a quorum"),
    COUNT(priority, -IRX_PRIORITY_MAX, IRX_PRIORITY_MAX, "0",
          "candidates with a higher priority are elected first"),
    FLAG(preempt, "false",
         "true: the leader hands over to a candidate of higher priority once that is stable"),
    WORD(successor, successor, "oldest",
         "which of the candidates of equal priority is elected first; newest suits rolling deploys",
         "oldest", "newest"),
    FLAG(hidden, "false", "true: observe without appearing in the member list"),
    FLAG(ephemeral, "false", "true: delete the election when its last member stops"),
    TIME(stall_limit, IRX_STALL_LIMIT_LEAST_MS, IRX_STALL_LIMIT_MOST_MS, "0",
         "how long the application may stall before it loses leadership; 0: no limit"),
    FLAG(
        pulse_on_call, "true",
        "false: only a pulse or a start, not every call, shows that the application is responsive"),
    TIME(drain_limit, IRX_DRAIN_LIMIT_LEAST_MS, IRX_DRAIN_LIMIT_MOST_MS, "5000",
         "how long work may continue after leadership is given up"),
    TIME(start_timeout, 0, 24 * HOUR_MS, "0",
         "start fails if the member has not joined by then; 0: no limit"),
    FRACTION(drift, IRX_DRIFT_MOST_PPM, "0.005", "maximum error in any member's clock rate"),
    COUNT(max_members, 1, 65536, "1024", "maximum number of members"),
    FLAG(store_job_errors, "true", "false: record a job's failure without the error's message"),
    FLAG(create_table, "true", "false: do not create the PostgreSQL table"),
    ROW("credentials", "credentials", IRX_OPTION_FLAG, access.asks_login, 0, 0, "false",
        "true: the application supplies credentials on each IRX_LOGIN event"),
    ROW("tls", "tls", IRX_OPTION_FLAG, access.tls, 0, 0, "false",
        "true: use TLS with redis:// too; rediss:// always uses it"),
    PEM(tls_ca, "the CA certificates that verify the server; the system's by default"),
    PEM(tls_cert, "the client certificate, if the server requires one"),
    PEM(tls_key, "the client certificate's private key"),
    ROW("tls_server_name", "tls_server_name", IRX_OPTION_TEXT, access.tls_server_name, 1,
        IRX_SERVER_NAME_MAX, NULL,
        "the name in the server's certificate; the URL's host by default"),
    ROW("tls_verify", "tls_verify", IRX_OPTION_FLAG, access.tls_verify, 0, 0, "true",
        "false: do not verify the server's certificate, which allows the connection to be "
        "intercepted"),
};

enum { OPTION_COUNT = sizeof table / sizeof table[0] };

const irx_option *irx_option_at(size_t index)
{
    return index < OPTION_COUNT ? &table[index].option : NULL;
}

/* The size of `words` is part of the ABI, and leaves no room for a fourth profile. */
const char *irx_option_word(const irx_option *option, size_t index)
{
    static const char *const profiles[] = {
        [IRX__PROFILE_STEADY] = "steady", [IRX__PROFILE_FAST] = "fast"};
    if (index >= IRX__PROFILE_WIDE && index < IRX__PROFILE_FAST &&
        strcmp(option->key, "profile") == 0) {
        return profiles[index + 1];
    }
    return index < sizeof option->words / sizeof option->words[0] ? option->words[index] : NULL;
}

void irx__settings_init(irx__settings *settings)
{
    memset(settings, 0, sizeof *settings);
    for (size_t i = 0; i < OPTION_COUNT; i++) {
        if (table[i].option.default_value) {
            irx__option_read(settings, &table[i], table[i].option.default_value, NULL);
        }
    }
    settings->heartbeat_ms = 0; /* the profile's, unless they are given */
    settings->timeout_ms = 0;
}

static int refuse_key(const char *key, irx_error *error)
{
    const char *keys[OPTION_COUNT];
    for (size_t i = 0; i < OPTION_COUNT; i++) {
        keys[i] = table[i].option.key;
    }
    size_t nearest = irx_nearest_name(key, keys, OPTION_COUNT);
    if (nearest < OPTION_COUNT) {
        return irx__error_set(error, IRX_ECONFIG, "unknown option \"%.*s\"; did you mean %s?",
                              UNKNOWN_MAX, key, keys[nearest]);
    }
    return irx__error_set(error, IRX_ECONFIG, "unknown option \"%.*s\"", UNKNOWN_MAX, key);
}

int irx__option_apply(irx__settings *settings, const char *key, const char *value, irx_error *error)
{
    if (!key) {
        return irx__error_set(error, IRX_ECONFIG, "an option needs a key");
    }
    for (size_t i = 0; i < OPTION_COUNT; i++) {
        if (strcmp(key, table[i].option.key) == 0) {
            settings->has_namespace = settings->has_namespace || strcmp(key, "namespace") == 0;
            return irx__option_read(settings, &table[i], value, error);
        }
    }
    return refuse_key(key, error);
}
