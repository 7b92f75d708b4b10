/* Reads a libpq URI by libpq itself, and adds what it does not say. Decides our defaults: how soon
 * a silent peer is given up, the name under which pg_stat_activity shows us, the encoding. It must
 * never show libpq's words about a URI beyond the point where they quote it: they quote passwords.
 *
 * Known limit: a host name that only the service file named in the URI knows is looked up by libpq,
 * which holds up the loop meanwhile. PGHOST, and a service named by PGSERVICE, are seen here. */
#include "medium/postgres/libpq/place.h"

#include "base/error.h"
#include "medium/postgres/error.h"
#include "medium/postgres/libpq/trust.h"
#include "medium/postgres/target.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* What is said by us where nobody else says it. */
typedef struct preset {
    const char *keyword;
    char value[64];
} preset;

enum { PRESETS_MAX = 8 };

struct irx__pg_place {
    const irx__libpq *pq;
    char shown[512];
    bool doubtful; /* as the URL's */
    irx__pg_trust trust;
    irx__pq_option *options; /* what the URI says */
    const irx__login *login; /* may be null */
    irx__pg_hosts *hosts;
    size_t turn;
    size_t preset_count;
    preset presets[PRESETS_MAX];
};

/* ---- settings ------------------------------------------------------------------------------- */

static const irx__pq_option *option_of(const irx__pq_option *options, irx__span keyword)
{
    for (; options && options->keyword; options++) {
        if (irx__span_is(keyword, options->keyword)) {
            return options;
        }
    }
    return NULL;
}

static const char *value_of(const irx__pq_option *options, const char *keyword)
{
    const irx__pq_option *found = option_of(options, (irx__span){keyword, strlen(keyword)});
    return found ? found->val : NULL;
}

static void add(irx__pg_parameters *parameters, const char *keyword, const char *value)
{
    if (value && parameters->count < IRX_PG_PARAMETERS_MAX) {
        parameters->keywords[parameters->count] = keyword;
        parameters->values[parameters->count] = value;
        parameters->count++;
    }
}

/* Without a word libpq would ask a ticket server, and wait for the answer. */
static void add_gss(const irx__pg_place *place, irx__pg_parameters *parameters)
{
    const char *mode = value_of(place->options, "gssencmode");
    if (!mode || strcmp(mode, "prefer") == 0) {
        add(parameters, "gssencmode", "disable");
    }
}

/* All but where the server is. Of a keyword that comes twice libpq takes the last one. */
static void add_settings(const irx__pg_place *place, irx__pg_parameters *parameters)
{
    for (size_t i = 0; i < place->preset_count; i++) {
        add(parameters, place->presets[i].keyword, place->presets[i].value);
    }
    for (const irx__pq_option *option = place->options; option->keyword; option++) {
        if (!place->trust.without_sslcert || strcmp(option->keyword, "sslcert") != 0) {
            add(parameters, option->keyword, option->val);
        }
    }
    add(parameters, "sslrootcert", place->trust.authorities[0] ? place->trust.authorities : NULL);
    add(parameters, "client_encoding", "UTF8");
    add_gss(place, parameters);
}

/* ---- opening --------------------------------------------------------------------------------- */

/* The first parameter that this libpq is too old for; without a text where there is none. What our
 * table has not is not shown. */
static irx__span find_newer(const irx__libpq *pq, const char *uri)
{
    irx__pq_option *known = pq->conndefaults();
    irx__span name = {0};
    for (const char *at = strchr(uri, '?'); known && at && !name.text; at = strchr(at + 1, '&')) {
        irx__span each = {at + 1, strcspn(at + 1, "=&")};
        if (!option_of(known, each) && irx__url_parameter_of(irx__pg_url_parameters, each)) {
            name = each;
        }
    }
    pq->conninfoFree(known);
    return name;
}

/* What libpq says of a URI, up to where it quotes it. In other languages it may quote elsewhere. */
static int tell_rule(const irx__libpq *pq, const irx_url *url, const char *message,
                     irx_error *error)
{
    irx__span newer = find_newer(pq, irx__pg_target_of(url)->uri);
    const char *quote = message ? strstr(message, ": \"") : NULL;
    size_t length = quote ? (size_t)(quote - message) : 0;

    if (newer.text) {
        return irx__error_set(error, IRX_ECONFIG, "url %.160s: libpq %s is too old for %.*s",
                              url->shown, irx__libpq_version(), (int)newer.length, newer.text);
    }
    for (size_t i = 0; i < length; i++) {
        if (message[i] < ' ' || message[i] > '~') {
            length = 0;
        }
    }
    if (length == 0 || length > 120) {
        return irx__error_set(error, IRX_ECONFIG, "url %.160s: libpq cannot parse it", url->shown);
    }
    return irx__error_set(error, IRX_ECONFIG, "url %.160s: %.*s", url->shown, (int)length, message);
}

/* The URI, else the environment; but a service that the URI names comes before the environment, and
 * only libpq reads it. */
static const char *effective(const irx__pg_place *place, const irx__pq_option *defaults,
                             const char *keyword)
{
    const char *value = value_of(place->options, keyword);
    if (!value && !value_of(place->options, "service")) {
        value = value_of(defaults, keyword);
    }
    return value && value[0] != '\0' ? value : NULL;
}

static void add_preset(irx__pg_place *place, const irx__pq_option *defaults, const char *keyword,
                       const char *value)
{
    if (!value_of(place->options, keyword) && !value_of(defaults, keyword)) {
        preset *to = &place->presets[place->preset_count++];
        to->keyword = keyword;
        snprintf(to->value, sizeof to->value, "%s", value);
    }
}

static void add_presets(irx__pg_place *place, const irx__pq_option *defaults, int64_t heartbeat_ns)
{
    unsigned silence_ms = irx__user_timeout_ms(heartbeat_ns);
    char milliseconds[16];
    char seconds[16];
    const char *user = effective(place, defaults, "user");

    snprintf(milliseconds, sizeof milliseconds, "%u", silence_ms);
    snprintf(seconds, sizeof seconds, "%u", (silence_ms + 999) / 1000);
    add_preset(place, defaults, "fallback_application_name", "interrex");
    add_preset(place, defaults, "keepalives_idle", seconds);
    add_preset(place, defaults, "keepalives_interval", seconds);
    add_preset(place, defaults, "keepalives_count", "2");
    add_preset(place, defaults, "tcp_user_timeout", milliseconds);
    /* Else each attempt looks into the system's user data base, which may be a server's. */
    if (user && strlen(user) < sizeof place->presets[0].value) {
        add_preset(place, NULL, "user", user);
    }
}

/* libpq keeps what it decrypted by GSS to itself, and no event of the loop tells of it; OpenSSL
 * says how much it has. */
static int refuse_gss(const irx__pg_place *place, const irx__pq_option *defaults, irx_error *error)
{
    const char *mode = value_of(place->options, "gssencmode");
    mode = mode ? mode : value_of(defaults, "gssencmode");
    if (mode && strcmp(mode, "require") == 0) {
        return irx__error_set(error, IRX_ECONFIG,
                              "url %.160s: gssencmode=require (or PGGSSENCMODE) is not supported: "
                              "encrypt with sslmode=verify-full",
                              place->shown);
    }
    return 0;
}

static int choose_trust(irx__pg_place *place, const irx_url *url, const irx__pq_option *defaults,
                        irx_error *error)
{
    const irx__pg_tls_settings settings = {
        .mode = effective(place, defaults, "sslmode"),
        .root = value_of(place->options, "sslrootcert"),
        .certificate = value_of(place->options, "sslcert"),
        .has_root = effective(place, defaults, "sslrootcert"),
        .has_key = effective(place, defaults, "sslkey"),
        .has_service = value_of(place->options, "service"),
    };
    return irx__pg_trust_choose(url, &settings, &place->trust, error);
}

/* libpq judges its settings at every attempt. One to an address that is none ends before a name is
 * looked up or a socket made, and complains of that address only if all else is good. */
static int try_settings(const irx__pg_place *place, irx_error *error)
{
    static const char nowhere[] = "no:where";
    irx__pg_parameters parameters = {0};
    char said[IRX_PG_SAID_MAX];

    add_settings(place, &parameters);
    add(&parameters, "host", nowhere);
    add(&parameters, "hostaddr", nowhere);
    add(&parameters, "port", "1");
    struct pg_conn *pg = place->pq->connectStartParams(parameters.keywords, parameters.values, 0);
    if (!pg) {
        return irx__error_set(error, IRX_ENOMEM, "out of memory for a backend");
    }
    irx__pg_said(said, place->pq->errorMessage(pg));
    place->pq->finish(pg);
    return strstr(said, nowhere)
               ? 0
               : irx__error_set(error, IRX_ECONFIG, "url %.160s: %s", place->shown, said);
}

static int open_with(irx__pg_place *place, const irx_url *url, const irx__pq_option *defaults,
                     int64_t heartbeat_ns, irx_error *error)
{
    const char *host = effective(place, defaults, "host");
    const char *hostaddr = effective(place, defaults, "hostaddr");
    int code = refuse_gss(place, defaults, error);

    if (code != 0) {
        return code;
    }
    add_presets(place, defaults, heartbeat_ns);
    code = choose_trust(place, url, defaults, error);
    code = code == 0 ? try_settings(place, error) : code;
    if (code != 0) {
        return code;
    }
    if (!host && !hostaddr) {
        return 0;
    }
    return irx__pg_hosts_open(host, hostaddr, effective(place, defaults, "port"), place->shown,
                              &place->hosts, error);
}

int irx__pg_place_open(const irx_url *url, const irx__login *login, int64_t heartbeat_ns,
                       irx__pg_place **to, irx_error *error)
{
    const irx__libpq *pq = irx__libpq_load(error);
    char *message = NULL;
    irx__pg_place *place;
    irx__pq_option *defaults;
    int code;

    *to = NULL;
    if (!pq) {
        return IRX_EUNSUPPORTED;
    }
    place = calloc(1, sizeof *place);
    if (!place) {
        return irx__error_set(error, IRX_ENOMEM, "out of memory for a backend");
    }
    place->pq = pq;
    place->login = login;
    place->doubtful = url->doubtful;
    snprintf(place->shown, sizeof place->shown, "%s", url->shown);
    place->options = pq->conninfoParse(irx__pg_target_of(url)->uri, &message);
    if (!place->options) {
        code = tell_rule(pq, url, message, error);
        pq->freemem(message);
        irx__pg_place_withhold(place, error);
        free(place);
        return code;
    }
    defaults = pq->conndefaults();
    code = !defaults ? irx__error_set(error, IRX_ENOMEM, "out of memory for a backend")
                     : open_with(place, url, defaults, heartbeat_ns, error);
    pq->conninfoFree(defaults);
    if (code != 0) {
        irx__pg_place_withhold(place, error);
        irx__pg_place_close(place);
        return code;
    }
    *to = place;
    return 0;
}

void irx__pg_place_close(irx__pg_place *place)
{
    if (place) {
        irx__pg_hosts_close(place->hosts);
        irx__pg_trust_close(&place->trust);
        place->pq->conninfoFree(place->options);
        free(place);
    }
}

/* ---- for connections ------------------------------------------------------------------------- */

bool irx__pg_place_is_plural(const irx__pg_place *place)
{
    if (!place->hosts) {
        return value_of(place->options, "service"); /* which may name several */
    }
    return irx__pg_hosts_count(place->hosts) > 1;
}

const irx__libpq *irx__pg_place_library(const irx__pg_place *place)
{
    return place->pq;
}

const char *irx__pg_place_shown(const irx__pg_place *place)
{
    return place->shown;
}

void irx__pg_place_withhold(const irx__pg_place *place, irx_error *error)
{
    if (place->doubtful && error) {
        irx__error_set(
            error, error->code,
            "%.160s: %s; details are withheld, as a password may have been read as the "
            "host, port or database: percent-encode '@', '/', '?' and '&' in each part of "
            "the URL, and check its port and the '?' before its parameters",
            place->shown, irx_error_text(error->code));
    }
}

irx__pg_hosts *irx__pg_place_hosts(irx__pg_place *place)
{
    return place->hosts;
}

size_t irx__pg_place_turn(const irx__pg_place *place)
{
    return place->turn;
}

/* Two connections that ran out of time together must not skip a host between them. */
void irx__pg_place_blame(irx__pg_place *place, size_t turn)
{
    if (place->turn == turn) {
        place->turn++;
    }
}

int irx__pg_place_parameters(const irx__pg_place *place, irx__pg_parameters *parameters,
                             irx_error *error)
{
    memset(parameters, 0, sizeof *parameters);
    if (place->hosts) {
        int code = irx__pg_hosts_list(place->hosts, place->turn, &parameters->hosts, error);
        if (code != 0) {
            return code;
        }
    }
    add_settings(place, parameters);
    if (place->login && place->login->count > 0) {
        add(parameters, "user", irx__shared_text_read(place->login->username));
        add(parameters, "password", irx__shared_text_read(place->login->password));
    }
    add(parameters, "host", parameters->hosts.host);
    add(parameters, "hostaddr", parameters->hosts.hostaddr);
    add(parameters, "port", parameters->hosts.port);
    return 0;
}

void irx__pg_place_rewind(const irx__pg_place *place)
{
    irx__trust_file_rewind(&place->trust.joined);
}

void irx__pg_parameters_free(irx__pg_parameters *parameters)
{
    irx__pg_host_texts_free(&parameters->hosts);
}
