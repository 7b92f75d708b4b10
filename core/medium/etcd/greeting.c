/* From an open connection to a channel that is up: who we are, and which store this is. A store's epoch
 * is a key that whoever comes first has made, together with the cluster's own id: so an emptied store is
 * another one, and one that was restored under another cluster token. One that went back to an
 * earlier state without that is found by its revision, which never falls, and gets a new epoch from
 * whoever notices. It must never show a credential. */
#include "base/error.h"
#include "medium/etcd/internal.h"
#include "medium/etcd/target.h"
#include "os/clock.h"

#include <stdlib.h>
#include <string.h>

enum { ONLY_READ = -1 };

/* Reads the epoch's key. Before that it writes a new one, if the key still has this revision. */
static void ask_epoch(irx_medium *medium, int64_t revision);

/* ---- who we are ------------------------------------------------------------------------------ */

static void ready(irx__etcd_lane *lane)
{
    irx_medium *medium = lane->medium;
    lane->is_ready = true;
    if (lane != &medium->lanes[IRX_ETCD_COMMAND]) {
        irx__etcd_appear(medium);
    } else if (medium->is_up) {
        medium->is_looking = false;
        irx__etcd_flush_soon(medium);
    } else {
        ask_epoch(medium, ONLY_READ);
    }
}

char *irx__etcd_login_of(const irx__etcd_answer *answer)
{
    const irx__span token = irx__etcd_text(answer->root, "token");
    const size_t room = token.length + sizeof IRX__ETCD_NEEDS_LEADER "Authorization: \r\n";
    for (size_t i = 0; i < token.length; i++) {
        if (token.text[i] <= ' ' || token.text[i] > '~') {
            return NULL;
        }
    }
    char *headers = token.length > 0 ? malloc(room) : NULL;
    if (headers) {
        snprintf(headers, room, IRX__ETCD_NEEDS_LEADER "Authorization: %s\r\n", token.text);
    }
    return headers;
}

static void logged_in(irx_medium *medium, irx__etcd_question *question,
                      const irx__etcd_answer *answer)
{
    irx__etcd_lane *lane = question->lane;
    (void)medium;
    lane->skips_login = false; /* not earlier: requests without a token were still under way */
    lane->login = irx__etcd_login_of(answer);
    if (lane->login) {
        ready(lane);
    } else {
        irx__etcd_fail(lane, IRX_EPROTOCOL, "it has no auth token");
    }
}

void irx__etcd_skip_login(irx__etcd_lane *lane)
{
    lane->skips_login = true;
    ready(lane);
}

/* Each connection logs in anew: a member forgets a token that was only used at the others. */
void irx__etcd_greet(irx__etcd_lane *lane)
{
    irx_medium *medium = lane->medium;
    const irx__url_server *url = &irx__etcd_target_of(medium->server.config.url)->login;
    const irx__login *login = medium->server.config.login;
    const bool given = login && login->count > 0;
    const char *user =
        given && login->username ? irx__shared_text_read(login->username) : url->user;
    const char *password = given ? irx__shared_text_read(login->password) : url->password;
    size_t length = 0;
    free(lane->login);
    lane->login = NULL;
    lane->is_ready = false;
    if (user[0] == '\0' || lane == &medium->lanes[IRX_ETCD_NEWS]) {
        lane->skips_login = false;
        ready(lane);
        return;
    }
    irx__etcd_question *question = calloc(1, sizeof *question);
    yyjson_mut_doc *document = yyjson_mut_doc_new(NULL);
    yyjson_mut_val *root = yyjson_mut_obj(document);
    yyjson_mut_doc_set_root(document, root);
    const bool whole = yyjson_mut_obj_add_str(document, root, "name", user) &&
                       yyjson_mut_obj_add_str(document, root, "password", password);
    char *body = whole ? yyjson_mut_write(document, 0, &length) : NULL;
    yyjson_mut_doc_free(document);
    if (question) {
        question->answered = logged_in;
    }
    irx__etcd_ask(lane, question, "/v3/auth/authenticate", body, length);
}

/* ---- which store this is --------------------------------------------------------------------- */

bool irx__etcd_is_same(irx_medium *medium, const irx__etcd_answer *answer)
{
    /* The readings that follow a failed batch of renewals tell whether it was the epoch. */
    const bool same_epoch = irx__etcd_succeeded(answer) || medium->batch.is_routine;
    if (same_epoch && irx_id_equal(answer->cluster, medium->cluster) &&
        answer->revision >= medium->revision) {
        medium->revision = answer->revision;
        return true;
    }
    irx__etcd_fail(&medium->lanes[IRX_ETCD_COMMAND], IRX_EUNAVAILABLE,
                   "the cluster was replaced, emptied or restored");
    return false;
}

static void told_epoch(irx_medium *medium, irx__etcd_question *question,
                       const irx__etcd_answer *answer)
{
    irx__etcd_found found;
    irx_id id;
    if (irx__etcd_find(answer, 0, &found) && !found.told) {
        ask_epoch(medium, 0);
        return;
    }
    const bool ours =
        found.value && irx__read_id((irx__span){found.value, found.length}, false, &id);
    free(found.value);
    if (!ours) {
        irx__etcd_fail(question->lane, IRX_EFOREIGN,
                       "the epoch key holds foreign data: use another namespace");
        return;
    }
    id.lo ^= answer->cluster.lo;
    if (irx_id_equal(id, medium->epoch) && answer->revision < medium->revision) {
        ask_epoch(medium, found.revision);
        return;
    }
    medium->epoch = id;
    medium->epoch_revision = found.revision;
    medium->cluster = answer->cluster;
    medium->revision = answer->revision;
    medium->is_up = true;
    irx__server_up(medium, IRX_CHANNEL_COMMAND, id);
}

static void wrote_epoch(irx_medium *medium, irx__etcd_question *question,
                        const irx__etcd_answer *answer)
{
    (void)question;
    (void)answer; /* whether ours or somebody else's, it is a new one */
    ask_epoch(medium, ONLY_READ);
}

/* A member that takes longer than an operation may is of no use, and the next one might be. */
static int64_t reading_limit_ns(const irx_medium *medium)
{
    const int64_t limit_ns = medium->server.config.timeout_ns / 3;
    return limit_ns > 0 && limit_ns < IRX_CONNECT_LIMIT_NS ? limit_ns : IRX_CONNECT_LIMIT_NS;
}

static void ask_epoch(irx_medium *medium, int64_t revision)
{
    char key[IRX__ETCD_KEY_MAX], digits[33];
    irx__etcd_txn txn;
    irx__etcd_lane *lane = &medium->lanes[IRX_ETCD_COMMAND];
    irx__etcd_question *question = calloc(1, sizeof *question);
    if (!question || !irx__etcd_txn_begin(&txn)) {
        free(question);
        irx__etcd_fail(lane, IRX_ENOMEM, "out of memory");
        return;
    }
    irx__etcd_key(medium, "epoch", "", key);
    if (revision == ONLY_READ) {
        irx__etcd_get(&txn, key, 0);
        question->answered = told_epoch;
        question->base.deadline_ns = irx__clock_boot_ns() + reading_limit_ns(medium);
    } else {
        irx_id_print(irx__random_id(), digits);
        irx__etcd_if_revision(&txn, key, revision);
        irx__etcd_put(&txn, key, (irx__etcd_bytes){digits, 32}, 0);
        question->answered = wrote_epoch;
    }
    irx__etcd_ask_txn(lane, question, &txn);
}
