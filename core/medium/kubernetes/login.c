/* Decides when a kubeconfig's credential plugin runs: before the first request, shortly before its
 * credential expires, and after the server has rejected that. Requests go on with the old credential
 * while it is valid. It must never show a credential, or a secret that the plugin was given. */
#include "base/error.h"
#include "medium/kubernetes/internal.h"
#include "os/clock.h"
#include "os/libc.h"

#include <errno.h>

enum {
    EARLY_MAX_S = 60, /* how long before its expiry a credential is renewed, at most */
    DOUBTFUL_S = 10,  /* one that arrives expired is tried for so long: a clock may be wrong */
    LIFETIME_MAX_S = 1 << 28,
    DETAIL_MAX = 200
};

/* ---- errors ---------------------------------------------------------------------------------- */

static bool names_a_secret(const char *word)
{
    char name[64];
    snprintf(name, sizeof name, "%.*s", (int)strcspn(word, "="), word);
    return strcasestr(name, "secret") || strcasestr(name, "password") || strcasestr(name, "token");
}

static void mask(char *text, const char *secret)
{
    const size_t length = secret ? strlen(secret) : 0;
    for (char *at = text; length >= 4 && (at = strstr(at, secret)); at += length) {
        memset(at, '*', length);
    }
}

/* Usage errors and traces repeat NAME=value, --name=value and --name value. */
static void mask_secrets(char *text, const irx__kube_words *words)
{
    for (size_t i = 0; i < words->count; i++) {
        const char *word = words->list[i], *equals = strchr(word, '=');
        if (names_a_secret(word) && (equals || word[0] == '-')) {
            mask(text, equals ? equals + 1 : words->list[i + 1]);
        }
    }
}

/* Leaves one line of printable ASCII, and returns its length. */
static size_t flatten(char *text)
{
    size_t length = 0;
    for (const char *at = text; *at; at++) {
        if (!strchr(" \t\r\n", *at)) {
            text[length++] = (char)(*at > ' ' && *at <= '~' ? *at : '?');
        } else if (length > 0 && text[length - 1] != ' ') {
            text[length++] = ' ';
        }
    }
    length -= length > 0 && text[length - 1] == ' ';
    text[length] = '\0';
    return length;
}

/* Without a `detail` the end of the plugin's stderr follows, where programs put their conclusion. */
static void describe(irx_medium *medium, int code, const char *what, const char *detail,
                     irx_error *why)
{
    const irx__kube_plugin *plugin = &medium->cluster.plugin;
    const char *command = plugin->arguments.list[0];
    char text[IRX__KUBE_STDERR_MAX] = "";
    if (detail) {
        snprintf(text, DETAIL_MAX, "%s", detail);
    } else if (medium->login.child) {
        irx__kube_child_stderr(medium->login.child, text);
        mask_secrets(text, &plugin->arguments);
        mask_secrets(text, &plugin->environment);
    }
    const size_t length = flatten(text), cut = length > DETAIL_MAX ? length - DETAIL_MAX : 0;
    irx__error_set(why, code, "the kubeconfig's credential plugin %s %s%s%s%s",
                   command + (strlen(command) > 80 ? strlen(command) - 80 : 0), what,
                   length ? ": " : "", cut ? "..." : "", text + cut);
    flatten(why->text);
}

/* True, with *why, unless the plugin ran to a successful end. */
static bool went_wrong(irx_medium *medium, const irx__kube_outcome *outcome, irx_error *why)
{
    const char *hint = medium->cluster.plugin.install_hint, *detail = NULL;
    char what[64];
    if (outcome->start_error == ENOENT) {
        strcpy(what, "was not found");
        detail = hint[0] ? hint : "install it, or add its directory to PATH";
    } else if (outcome->start_error) {
        strcpy(what, "could not be started");
        detail = strerror(outcome->start_error);
    } else if (outcome->stopped) {
        snprintf(what, sizeof what, "%s", outcome->stopped);
    } else if (outcome->end.signal) {
        snprintf(what, sizeof what, "was killed by signal %d", outcome->end.signal);
    } else if (outcome->end.status != 0) {
        snprintf(what, sizeof what, "exited with status %u", (unsigned)outcome->end.status);
    } else {
        return false;
    }
    describe(medium, IRX_EAUTH, what, detail, why);
    return true;
}

/* ---- a new credential ------------------------------------------------------------------------ */

/* A plugin with a cache of its own returns the same credential until that is about to expire. */
static void plan_renewal(irx__kube_login *login, int64_t now_ns)
{
    const int64_t left_ns = login->expires_ns - now_ns, most_ns = EARLY_MAX_S * IRX__KUBE_SECOND_NS;
    const int64_t wait_ns = left_ns - (left_ns / 4 < most_ns ? left_ns / 4 : most_ns);
    login->renew_ns = now_ns + (wait_ns > IRX__KUBE_SECOND_NS ? wait_ns : IRX__KUBE_SECOND_NS);
}

static bool set_or_clear(irx__shared_text **to, const char *text)
{
    irx__shared_text_drop(to);
    return !text[0] || irx__shared_text_set(to, text);
}

/* A connection keeps the certificate of its handshake, so a new one needs new connections. */
static bool take_certificate(irx_medium *medium, const irx__kube_credential *credential)
{
    irx__access *access = &medium->cluster.access;
    const char *before = irx__shared_text_read(access->tls_cert);
    irx__tls_client *trial = NULL;
    irx_error ignored;
    if (strcmp(before ? before : "", credential->certificate) == 0) {
        return true;
    }
    const bool fits =
        set_or_clear(&access->tls_cert, credential->certificate) &&
        set_or_clear(&access->tls_key, credential->key) &&
        irx__tls_client_open(access, medium->cluster.server.host, &trial, &ignored) == 0;
    irx__tls_client_close(trial);
    irx__tls_client_aim(medium->tls, medium->cluster.server.host); /* forgets the session */
    medium->login.certificates++;
    if (!fits) {
        irx__shared_text_drop(&access->tls_cert);
        irx__shared_text_drop(&access->tls_key);
        medium->login.expires_ns = 0;
    }
    return fits;
}

static int64_t lifetime_ns(const irx__kube_credential *credential)
{
    const int64_t now_ns = irx__clock_wall_ns();
    const int64_t left_s = credential->expiry_unix_ms / 1000 - now_ns / IRX__KUBE_SECOND_NS;
    if (!credential->expires || left_s > LIFETIME_MAX_S) {
        return LIFETIME_MAX_S * IRX__KUBE_SECOND_NS;
    }
    return left_s > 0 ? left_s * IRX__KUBE_SECOND_NS - now_ns % IRX__KUBE_SECOND_NS
                      : DOUBTFUL_S * IRX__KUBE_SECOND_NS;
}

/* Returns null, or what the plugin did wrong. */
static const char *take_output(irx_medium *medium, const irx__kube_outcome *outcome)
{
    yyjson_doc *document = irx__kube_output_parse(outcome->output, outcome->length);
    irx__kube_credential credential;
    const char *fault = irx__kube_credential_read(yyjson_doc_get_root(document),
                                                  medium->cluster.plugin.version, &credential);
    if (!fault && !take_certificate(medium, &credential)) {
        fault = "printed a certificate and a key that are damaged or do not match";
    } else if (!fault && !set_or_clear(&medium->cluster.token, credential.token)) {
        fault = "printed a token, but there is not enough memory to store it";
    } else if (!fault) {
        medium->login.count++;
        medium->login.expires_ns = irx__clock_boot_ns() + lifetime_ns(&credential);
    }
    yyjson_doc_free(document);
    return fault;
}

static void on_end(void *owner, const irx__kube_outcome *outcome)
{
    irx_medium *medium = owner;
    irx__kube_login *login = &medium->login;
    irx_error why = {0};
    const char *fault = went_wrong(medium, outcome, &why) ? NULL : take_output(medium, outcome);
    if (fault) {
        describe(medium, IRX_EAUTH, fault, NULL, &why);
    }
    irx__kube_login_stop(medium);
    plan_renewal(login, irx__clock_boot_ns());
    irx__server_enter(medium);
    login->ended(medium, why.code ? &why : NULL);
    irx__server_leave(medium);
}

/* ---- what the medium asks -------------------------------------------------------------------- */

bool irx__kube_login_is_valid(const irx_medium *medium, int64_t now_ns)
{
    return !medium->cluster.plugin.version || now_ns < medium->login.expires_ns;
}

bool irx__kube_login_keep(irx_medium *medium, int64_t now_ns, irx_error *why)
{
    irx__kube_login *login = &medium->login;
    if (!medium->cluster.plugin.version || login->child ||
        (irx__kube_login_is_valid(medium, now_ns) && now_ns < login->renew_ns)) {
        return true;
    }
    login->child =
        irx__kube_child_start(medium->server.config.loop, &medium->cluster.plugin, on_end, medium);
    if (login->child) {
        return true;
    }
    describe(medium, IRX_ESYSTEM, "could not be started", strerror(errno), why);
    return irx__kube_login_is_valid(medium, now_ns);
}

void irx__kube_login_explain(irx_medium *medium, irx_error *why)
{
    describe(medium, IRX_EUNAVAILABLE, "has not finished yet", NULL, why);
}

void irx__kube_login_rejected(irx_medium *medium, unsigned count)
{
    if (count == medium->login.count) {
        medium->login.expires_ns = 0;
    }
}

void irx__kube_login_stop(irx_medium *medium)
{
    irx__kube_child_free(medium->login.child);
    medium->login.child = NULL;
}
