/* The options object: it begins with the defaults, keeps the first error, and is fitted to a
 * medium. It must never weaken a setting that was asked for: if the medium can't honour one, that
 * is an error. */
#include "runtime/options.h"

#include "base/error.h"
#include "base/setting.h"
#include "os/environment.h"
#include "os/machine.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define MILLISECOND_NS INT64_C(1000000)

irx_options *irx_options_new(void)
{
    irx_options *options = calloc(1, sizeof *options);
    if (!options) {
        return NULL;
    }
    irx__settings_init(&options->settings);
    return options;
}

int irx_options_set(irx_options *options, const char *key, const char *value)
{
    if (!options) {
        return IRX_ECONFIG;
    }
    irx_error error = {0};
    int failed = irx__option_apply(&options->settings, key, value, &error);
    if (failed && !options->error.code) {
        options->error = error;
    }
    return failed;
}

const irx_error *irx_options_error(const irx_options *options)
{
    return options && options->error.code ? &options->error : NULL;
}

void irx_options_free(irx_options *options)
{
    if (options) {
        irx__access_drop(&options->settings.access);
    }
    free(options);
}

irx__preference irx__settings_preference(const irx__settings *settings)
{
    return (irx__preference){.priority = settings->priority,
                             .preempts = settings->preempt,
                             .is_newest_first = settings->successor == 2};
}

/* No fallback to this host: every container that lacks the variable would lead. */
const char *irx__choose_url(const char *given, irx_error *error)
{
    const char *url = given ? given : irx__environment_get("INTERREX_URL");
    if (given || (url && irx__setting_value(url).length > 0)) {
        return url;
    }
    irx__error_set(
        error, IRX_ECONFIG,
        "no url is given, and INTERREX_URL is %s: set either to the store that all "
        "members share, such as redis://HOST or postgres://HOST/DB?schema=interrex, or to "
        "local: if they all run on one host and share its files",
        url ? "set but empty" : "not set");
    return NULL;
}

/* An empty value is more likely a template's gap than a wish to join the default namespace. */
int irx__inherit_namespace(irx__settings *settings, irx_error *error)
{
    const char *name = irx__environment_get("INTERREX_NAMESPACE");
    if (settings->has_namespace || !name) {
        return 0;
    }
    if (irx__setting_value(name).length == 0) {
        return irx__error_set(error, IRX_ECONFIG,
                              "INTERREX_NAMESPACE is set but empty: give it a value, or unset it");
    }
    return irx__option_apply(settings, "namespace", name, error);
}

/* `takeover` and the quorum protocol each choose how a leader is replaced, for short leases. */
irx__profile irx__profile_of(const irx__settings *settings, const irx_medium_class *medium)
{
    if (settings->profile != IRX__PROFILE_DEFAULT) {
        return (irx__profile)settings->profile;
    }
    const bool has_chosen = settings->takeover || settings->protocol == IRX_PROTOCOL_QUORUM;
    return medium->has_steady && !has_chosen ? IRX__PROFILE_STEADY : IRX__PROFILE_FAST;
}

irx__pace irx__pace_of(const irx__settings *settings, const irx_medium_class *medium)
{
    const irx__pace fast = {IRX__FAST_HEARTBEAT_MS, IRX__FAST_LEASE_MS};
    const irx__pace profiles[] = {
        [IRX__PROFILE_SWIFT] = {50, 250},
        [IRX__PROFILE_WIDE] = {1000, 6000},
        [IRX__PROFILE_STEADY] = {IRX__STEADY_HEARTBEAT_MS, IRX__STEADY_LEASE_MS},
        [IRX__PROFILE_FAST] =
            medium->timeout_ms ? (irx__pace){medium->heartbeat_ms, medium->timeout_ms} : fast};
    const irx__profile profile = irx__profile_of(settings, medium);
    irx__pace pace = profiles[profile];
    if (settings->timeout_ms) {
        pace.timeout_ms = settings->timeout_ms;
    }
    if (settings->heartbeat_ms) {
        pace.heartbeat_ms = settings->heartbeat_ms;
        return pace;
    }
    /* A timeout or a stall limit that will do for the fast profile does here too. */
    if ((medium->timeout_ms || profile == IRX__PROFILE_STEADY) &&
        pace.heartbeat_ms > pace.timeout_ms / 5 &&
        pace.timeout_ms / 5 >= IRX_HEARTBEAT_LEAST_MS) { /* else the timeout is refused */
        pace.heartbeat_ms = pace.timeout_ms / 5;
    }
    if (profile == IRX__PROFILE_STEADY && pace.heartbeat_ms > settings->stall_limit_ms &&
        settings->stall_limit_ms >= fast.heartbeat_ms) {
        pace.heartbeat_ms = fast.heartbeat_ms;
    }
    return pace;
}

irx__pace irx__default_pace(const irx_medium_class *medium)
{
    return irx__pace_of(&(irx__settings){.profile = IRX__PROFILE_DEFAULT}, medium);
}

static bool has_fast(const irx_medium_class *medium)
{
    return medium->kernel || (medium->has_presence && medium->watch);
}

/* Refuses a setting that this medium can't honour. */
static int check_medium(const irx__settings *settings, const irx_medium_class *medium,
                        irx_error *error)
{
    if (settings->takeover == IRX_TAKEOVER_FAST && !has_fast(medium)) {
        return irx__error_option(
            error, "takeover", "fast",
            "it needs a backend that detects process exits; %s: does not, use safe",
            medium->schemes[0]);
    }
    if (settings->takeover == IRX_TAKEOVER_FAST && settings->profile == IRX__PROFILE_STEADY) {
        return irx__error_option(error, "takeover", "fast",
                                 "it ends a lease with its connection, which the steady profile "
                                 "does not; remove one of them");
    }
    if (settings->protocol == IRX_PROTOCOL_QUORUM && !medium->has_quorum && !medium->has_voters) {
        return irx__error_option(
            error, "protocol", "quorum",
            "it needs a backend that carries heartbeats between members; %s: does not, use lease",
            medium->schemes[0]);
    }
    if (settings->ephemeral && !medium->forgets) {
        return irx__error_option(
            error, "ephemeral", "true",
            "%s: does not delete elections, which use little space there: remove the option",
            medium->schemes[0]);
    }
    if (settings->access.asks_login && !medium->has_login) {
        return irx__error_option(
            error, "credentials", NULL,
            "does not apply to %s:, which has no authentication: remove the option",
            medium->schemes[0]);
    }
    const char *key = irx__access_tls_option(&settings->access);
    if (key && !medium->has_tls) {
        return irx__error_option(error, key, NULL,
                                 "does not apply to %s:, where only the URL can ask for TLS",
                                 medium->schemes[0]);
    }
    return 0;
}

int irx__options_check_url(const irx__settings *settings, const irx_url *url, irx_error *error)
{
    if (!url->has_key_prefix || settings->has_namespace) {
        return 0;
    }
    return irx__error_option(error, "namespace", NULL,
                             "is missing: the URL's keyPrefix does not apply to an election's "
                             "keys, so give each environment its own namespace. The namespace "
                             "\"interrex\" keeps an existing election");
}

int irx__options_resolve(const irx__settings *settings, const irx_medium_class *medium,
                         irx_engine_options *options, irx_error *error)
{
    if (settings->name[0] == '\0') {
        return irx__error_option(error, "name", NULL,
                                 "is missing: it is required to identify the election");
    }
    int failed = check_medium(settings, medium, error);
    if (failed) {
        return failed;
    }
    /* Peers know no steady sessions, so under fast a reset connection gives two leaders. Elsewhere the
     * record keeps its word, so that profiles can be mixed. */
    int takeover = has_fast(medium) && !medium->has_voters ? IRX_TAKEOVER_FAST : IRX_TAKEOVER_SAFE;
    if (settings->takeover) {
        takeover = settings->takeover;
    }
    const irx__pace pace = irx__pace_of(settings, medium);
    *options = (irx_engine_options){
        .protocol = medium->has_voters ? IRX_PROTOCOL_LEASE : (irx_protocol)settings->protocol,
        .takeover = (irx_takeover)takeover,
        .heartbeat_ns = pace.heartbeat_ms * MILLISECOND_NS,
        .timeout_ns = pace.timeout_ms * MILLISECOND_NS,
        .probe_ns = settings->probe_ms * MILLISECOND_NS,
        .drain_limit_ns = settings->drain_limit_ms * MILLISECOND_NS,
        .stall_limit_ns = settings->stall_limit_ms * MILLISECOND_NS,
        .drift_ppm = settings->drift_ppm,
        .candidate = settings->candidate && !settings->hidden,
        .hidden = settings->hidden,
        .ephemeral = settings->ephemeral,
        .has_presence = medium->has_presence,
        .kernel = medium->kernel,
    };
    return irx_engine_options_check(options, error);
}

bool irx__options_doubt(const irx__settings *settings, const char *directory, irx_error *warning)
{
    const char *variable = directory ? irx__environment_get("INTERREX_DIR") : NULL;
    const struct {
        const char *name, *text;
    } selectors[] = {
        {"name", settings->name},
        {"namespace", settings->namespace_name},
        {"INTERREX_DIR", variable && strstr(directory, variable) ? variable : ""},
    };
    for (size_t i = 0; i < sizeof selectors / sizeof selectors[0]; i++) {
        const char *text = selectors[i].text;
        const char *oddity = irx__setting_oddity((irx__span){text, strlen(text)});
        if (oddity) {
            irx__error_set(warning, IRX_ECONFIG,
                           "%s %s, and is used as it is: members that spell it differently join a "
                           "separate election",
                           selectors[i].name, oddity);
            return true;
        }
    }
    return false;
}

void irx__default_label(char label[IRX_LABEL_MAX + 1])
{
    char host[IRX_LABEL_MAX - 12]; /* leaves room for the colon and the process */
    if (!irx__machine_name(host, sizeof host)) {
        memcpy(host, "localhost", sizeof "localhost");
    }
    snprintf(label, IRX_LABEL_MAX + 1, "%s:%ld", host, (long)irx__machine_process_id());
}
