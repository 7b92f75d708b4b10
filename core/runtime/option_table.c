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
         "members with the same URL, namespace and name contend; it has to be given"),
    ROW("namespace", "namespace", IRX_OPTION_TEXT, namespace_name, 1, IRX_NAMESPACE_MAX, "interrex",
        "prefix of keys, channels, tables and files"),
    WORD(protocol, protocol, "lease",
         "lease: the leader alone renews; quorum: members hear, acknowledge and elect it", "lease",
         "quorum"),
    TIME(heartbeat, IRX_HEARTBEAT_LEAST_MS, IRX_HEARTBEAT_MOST_MS, DIGITS(IRX__HEARTBEAT_MS),
         "from one renewal to the next"),
    TIME(timeout, IRX_TIMEOUT_LEAST_MS, IRX_TIMEOUT_MOST_MS, DIGITS(IRX__TIMEOUT_MS),
         "how long a leadership lives unrenewed; at least three heartbeats"),
    WORD(profile, profile, "default",
         "heartbeat and timeout at once, where they are not given: 300 ms and 1.5 s, on Kubernetes "
         "2 and 10 s; swift: 50 and 250 ms; wide: 1 and 6 s",
         "default", "swift", "wide"),
    WORD(takeover, takeover, NULL,
         "fast: as soon as the store sees that the leader's process has ended, which is the "
         "default where it can; safe: always after the leader's deadline",
         "fast", "safe"),
    TIME(probe, IRX_PROBE_LEAST_MS, IRX_PROBE_MOST_MS, "25",
         "how often the next in line asks for the leader's presence"),
    WORD(links, access.links, "host",
         "host: whoever runs on the leader's machine hears at once when its process ends; tcp: on "
         "other machines, too; off: the store alone tells",
         "host", "tcp", "off"),
    ROW("links_port", "links_port", IRX_OPTION_COUNT, access.links_port, 0, 65535, "0",
        "with links=tcp: the port that others call; 0: any"),
    TEXT(label, IRX_LABEL_MAX, NULL, "who this is, for people; host:pid by default"),
    BYTES(meta, IRX_META_MAX, "what this member says of itself to all others"),
    FLAG(candidate, "true", "false: observes; neither leads, votes nor counts"),
    FLAG(hidden, "false", "true: observes without a place in the member table: nobody sees it"),
    FLAG(ephemeral, "false",
         "true: the store forgets the election when its last member has stopped"),
    TIME(stall_limit, IRX_STALL_LIMIT_LEAST_MS, IRX_STALL_LIMIT_MOST_MS, "0",
         "longest silence of the application before it steps down; 0: no limit"),
    FLAG(pulse_on_call, "true", "false: of all calls only a pulse and a start break the silence"),
    TIME(drain_limit, IRX_DRAIN_LIMIT_LEAST_MS, IRX_DRAIN_LIMIT_MOST_MS, "5000",
         "how long work may go on once leadership is given up"),
    TIME(start_timeout, 0, 24 * HOUR_MS, "0",
         "a start fails if it does not take part by then; 0: no limit"),
    FRACTION(drift, IRX_DRIFT_MOST_PPM, "0.005",
             "how far any member's clock rate may be from true"),
    COUNT(max_members, 1, 65536, "1024", "bound of the member table"),
    FLAG(create_table, "true", "false: makes no table in PostgreSQL"),
    ROW("credentials", "credentials", IRX_OPTION_FLAG, access.asks_login, 0, 0, "false",
        "true: the application says who connects, whenever IRX_LOGIN asks for it"),
    ROW("tls", "tls", IRX_OPTION_FLAG, access.tls, 0, 0, "false",
        "true: TLS for redis://, too; rediss:// has it always"),
    PEM(tls_ca, "the authorities that may vouch for the server; this machine's by default"),
    PEM(tls_cert, "the certificate that the server asks for, where it does"),
    PEM(tls_key, "its private key"),
    ROW("tls_server_name", "tls_server_name", IRX_OPTION_TEXT, access.tls_server_name, 1,
        IRX_SERVER_NAME_MAX, NULL,
        "the name in the server's certificate; the URL's host by default"),
    ROW("tls_verify", "tls_verify", IRX_OPTION_FLAG, access.tls_verify, 0, 0, "true",
        "false: believes any server, which leaves the connection open to whoever is on its way"),
};

enum { OPTION_COUNT = sizeof table / sizeof table[0] };

const irx_option *irx_option_at(size_t index)
{
    return index < OPTION_COUNT ? &table[index].option : NULL;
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
            return irx__option_read(settings, &table[i], value, error);
        }
    }
    return refuse_key(key, error);
}
