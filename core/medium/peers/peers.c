/* Elections among processes that have no server: peers://a:7000,b:7000,c:7000?self=a:7000. Each of them keeps
 * a store for all, and the stores are one (medium/majority). This file reads the URL, and begins this
 * process's own store. */
#include "medium/peers/peers.h"

#include "base/error.h"
#include "base/url_query.h"
#include "medium/peers/listener.h"
#include "medium/peers/peer.h"
#include "medium/peers/target.h"
#include "os/address.h"
#include "os/path.h"

#include <stdio.h>
#include <string.h>

enum { PEERS_MIN = 3 };

_Static_assert(sizeof(irx__peers_target) <= IRX_TARGET_MAX, "a URL has room for it");

bool irx__peers_is_loopback(const char *host)
{
    return strcmp(host, "localhost") == 0 || strcmp(host, "::1") == 0 ||
           strncmp(host, "127.", 4) == 0;
}

/* ---- URLs ------------------------------------------------------------------------------------ */

static bool is_unix(const irx_url *url)
{
    return strcmp(url->scheme, "peers+unix") == 0;
}

static int read_path(const irx_url *url, const char *what, irx__span text, char *path, size_t size,
                     irx_error *error)
{
    int failed = irx__url_decode(url, what, text, path, size, error);
    if (!failed && !irx__path_is_absolute(path)) {
        return irx__error_set(error, IRX_ECONFIG, "url \"%s\": %s must be an absolute path",
                              url->shown, what);
    }
    return failed;
}

static int read_peer(const irx_url *url, irx__span host, irx__url_server *server, irx_error *error)
{
    if (is_unix(url) && irx__address_path_max() == 0) {
        return irx__error_set(error, IRX_EUNSUPPORTED,
                              "url \"%s\": Unix sockets are not supported on this system; use "
                              "peers://host:port",
                              url->shown);
    }
    if (is_unix(url)) {
        return read_path(url, "socket", host, server->host, irx__address_path_max() + 1, error);
    }
    int failed = irx__url_host(url, host, server, error);
    if (!failed && server->port == 0) {
        return irx__error_set(error, IRX_ECONFIG,
                              "url \"%s\": \"%.64s\" needs a port, as in %.64s:7000", url->shown,
                              server->host, server->host);
    }
    return failed;
}

static int take_self(const irx_url *url, const irx__url_parameter *parameter, irx__span value,
                     void *into, irx_error *error)
{
    (void)parameter;
    return read_peer(url, value, &((irx__peers_target *)into)->self, error);
}

int irx__peers_refuse_login(const irx_url *url, irx__span list, irx_error *error)
{
    if (!memchr(list.text, '@', list.length)) {
        return 0;
    }
    return irx__error_set(
        error, IRX_ECONFIG,
        "url \"%s\": the list must not contain '@'; for a password use &secret=", url->shown);
}

int irx__peers_take_secret(const irx_url *url, const irx__url_parameter *parameter, irx__span value,
                           void *into, irx_error *error)
{
    irx__peers_target *target = into;
    return irx__url_decode(url, parameter->name, value, target->secret, sizeof target->secret,
                           error);
}

int irx__peers_take_directory(const irx_url *url, const irx__url_parameter *parameter,
                              irx__span value, void *into, irx_error *error)
{
    irx__peers_target *target = into;
    return read_path(url, parameter->name, value, target->directory, sizeof target->directory,
                     error);
}

static const irx__url_parameter parameters[] = {
    IRX__URL_PLAIN("self", take_self),
    IRX__URL_PLAIN("dir", irx__peers_take_directory),
    IRX__URL_MASKED("secret", irx__peers_take_secret),
    {0},
};

static bool is_same(const irx__url_server *one, const irx__url_server *other)
{
    return strcmp(one->host, other->host) == 0 && one->port == other->port;
}

/* `rest` begins behind it. */
static bool comes_again(const irx_url *url, const irx__url_server *server, irx__span rest)
{
    irx__span host;
    while (rest.length > 0) {
        irx__url_server other = {0};
        irx__span_cut(&rest, ',', &host);
        if (read_peer(url, host, &other, NULL) == 0 && is_same(server, &other)) {
            return true;
        }
    }
    return false;
}

static int check_hosts(const irx_url *url, const irx__peers_target *target, irx_error *error)
{
    irx__span rest = {target->hosts, strlen(target->hosts)}, host;
    bool is_one = target->self.host[0] == '\0', is_far = false;
    int count = 0;
    while (rest.length > 0) {
        irx__url_server server = {0};
        irx__span_cut(&rest, ',', &host);
        int failed = read_peer(url, host, &server, error);
        if (failed) {
            return failed;
        }
        if (comes_again(url, &server, rest)) {
            return irx__error_set(error, IRX_ECONFIG, "url \"%s\": it names %.*s twice", url->shown,
                                  (int)host.length, host.text);
        }
        is_one = is_one || is_same(&server, &target->self);
        is_far = is_far || !irx__peers_is_loopback(server.host);
        count++;
    }
    if (count < PEERS_MIN || count > IRX_MAJORITY_SERVERS_MAX) {
        return irx__error_set(
            error, IRX_ECONFIG,
            "url \"%s\": it must name %d to %d peers, as in peers://a:7000,b:7000,c:7000",
            url->shown, PEERS_MIN, IRX_MAJORITY_SERVERS_MAX);
    }
    if (!is_one) {
        return irx__error_set(error, IRX_ECONFIG,
                              "url \"%s\": self must be one of the peers, spelled as in the list",
                              url->shown);
    }
    if (target->directory[0] != '\0' && target->self.host[0] == '\0') {
        return irx__error_set(error, IRX_ECONFIG,
                              "url \"%s\": dir needs self: only the peers have a state to save",
                              url->shown);
    }
    if (is_far && !is_unix(url) && target->secret[0] == '\0') {
        return irx__error_set(error, IRX_ECONFIG,
                              "url \"%s\": peers on several machines need a shared secret, as in "
                              "&secret=<any long text>",
                              url->shown);
    }
    return 0;
}

static int peers_read_url(const char *text, const char *rest, irx_url *url, irx_error *error)
{
    irx__peers_target *target = (irx__peers_target *)url->target;
    irx__span path, authority;
    (void)text;
    int failed = irx__url_split_query(url, rest, &path, parameters, target, error);
    failed = failed ? failed : irx__peers_refuse_login(url, path, error);
    failed = failed ? failed : irx__url_split_authority(url, &path, &authority, error);
    if (failed) {
        return failed;
    }
    if (is_unix(url)) { /* the list goes on to the query */
        authority.length += path.length;
        path.length = 0;
    }
    if (path.length > 1 || authority.length >= sizeof target->hosts) {
        return irx__error_set(error, IRX_ECONFIG,
                              "url \"%s\": only ?self=, &dir= and &secret= may follow the peers",
                              url->shown);
    }
    memcpy(target->hosts, authority.text, authority.length);
    url->is_unsaved = target->self.host[0] != '\0' && target->directory[0] == '\0';
    return check_hosts(url, target, error);
}

/* The one that is reached is all that differs. */
int irx__peers_split_url(const irx_url *url, irx__part parts[IRX_MAJORITY_SERVERS_MAX])
{
    const irx__peers_target *whole = irx__peers_target_of(url);
    irx__span rest = {whole->hosts, strlen(whole->hosts)}, host;
    int count = 0;
    while (rest.length > 0) {
        irx_url *one = &parts[count++].url;
        irx__span_cut(&rest, ',', &host);
        *one = *url;
        irx__url_server *other = &((irx__peers_target *)one->target)->other;
        (void)read_peer(url, host, other, NULL);
        parts[count - 1].is_own = is_same(other, &whole->self);
        snprintf(one->shown, sizeof one->shown, "peer %.*s", (int)host.length, host.text);
    }
    return count;
}

/* ---- life ------------------------------------------------------------------------------------ */

irx__keeper *irx__keeper_beside(const irx_medium_config *part)
{
    bool is_part = part->sink.up == irx__quorum_up; /* `interrex doctor` opens one alone */
    return is_part ? ((const irx__part *)part->sink.owner)->whole->own : NULL;
}

static void peers_close(irx_medium *medium)
{
    irx__peers_listener_end(medium->own);
    medium->own = NULL;
    irx__quorum_close(medium);
}

static int begin_store(irx_medium *medium, const irx__peers_target *target, irx_error *error)
{
    medium->own = irx__peers_listener_begin(medium, target);
    irx__keeper *keeper = medium->own;
    if (!keeper) {
        return irx__error_set(error, IRX_ENOMEM, "out of memory for a backend");
    }
    for (int i = 0; i < medium->count; i++) {
        const irx__url_server *peer = &irx__peers_target_of(&medium->parts[i].url)->other;
        keeper->voters.names[keeper->voters.count++] = irx__name_digest(peer->host, peer->port);
    }
    return *target->directory ? irx__keeper_use_directory(keeper, target->directory, error) : 0;
}

static int peers_open(const irx_medium_config *config, irx_medium **medium, irx_error *error)
{
    static const irx__majority_kind peers = {
        .class = &irx__medium_peer, .split_url = irx__peers_split_url, .talks = true};
    const irx__peers_target *target = irx__peers_target_of(config->url);
    int code = irx__quorum_open(config, &peers, medium, error);
    if (code != 0) {
        return code;
    }
    if (target->self.host[0] == '\0') {
        (*medium)->outsider = "this process is not one of the peers, because its URL has no self=";
        return 0;
    }
    code = begin_store(*medium, target, error);
    if (code != 0) {
        peers_close(*medium);
        *medium = NULL;
    }
    return code;
}

static void peers_forked(irx_medium *medium)
{
    if (medium->own) {
        irx__peers_listener_forked(medium->own);
    }
    irx__quorum_forked(medium);
}

/* Each store sees by itself that a leader has ended, and gives its record away. */
static void peers_watch(irx_medium *medium, irx_seat *seat, irx_id process, int64_t every_ns)
{
    (void)medium;
    (void)seat;
    (void)process;
    (void)every_ns;
}

static void peers_unwatch(irx_medium *medium, irx_seat *seat)
{
    (void)medium;
    (void)seat;
}

static const char *const schemes[] = {"peers", "peers+unix", NULL};
static const char *const forms[] = {"peers://", "peers+unix://", NULL};

const irx_medium_class irx__medium_peers = {
    .schemes = schemes,
    .forms = forms,
    .parameters = parameters,
    .read_url = peers_read_url,
    .has_presence = true,
    .needs_glances = true,
    .has_value = true,
    .has_voters = true,
    .guarantee_fast = IRX_GUARANTEE_TERM,
    .guarantee_safe = IRX_GUARANTEE_MAJORITY,
    .open = peers_open,
    .connect = irx__quorum_connect,
    .disconnect = irx__quorum_disconnect,
    .attach = irx__quorum_attach,
    .detach = irx__quorum_detach,
    .submit = irx__quorum_submit,
    .catch_up = irx__quorum_catch_up,
    .explain_silence = irx__quorum_explain_silence,
    .send = irx__quorum_send,
    .send_sign = irx__quorum_send_sign,
    .watch = peers_watch,
    .unwatch = peers_unwatch,
    .close = peers_close,
    .forked = peers_forked,
};
