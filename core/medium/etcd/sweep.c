/* Deletes the locks that dead holders and waiters of an election have left, one page of records at a
 * time. A missing lock record is claimed at once, so it must delete only what a standby could claim: a
 * record that has stayed unchanged for its hold. A failure here only leaves records for a later pass. */
#include "medium/sweep.h"

#include "medium/document/document.h"
#include "medium/etcd/internal.h"

#include <stdlib.h>
#include <string.h>

typedef void sweep_step(irx_medium *medium, const irx__etcd_answer *answer);

typedef struct sweep_request {
    irx__http_request base;
    sweep_step *next;
} sweep_request;

/* ---- requests -------------------------------------------------------------------------------- */

static void answered(void *owner, irx__http_request *request, unsigned status, const char *body,
                     size_t length)
{
    irx_medium *medium = owner;
    irx__etcd_lane *lane = &medium->lanes[IRX_ETCD_COMMAND];
    irx__etcd_answer answer;
    irx__etcd_meaning meaning;
    irx_error why;
    medium->sweep.is_asking = false;
    if (irx__etcd_read_on(lane, status, body, length, &answer, &meaning, &why) != 0) {
        if (meaning == IRX_ETCD_TOO_MANY) {
            irx__etcd_suffer(lane, meaning, &why);
        }
        return;
    }
    if (medium->sweep.owner && irx__etcd_succeeded(&answer) &&
        irx_id_equal(answer.cluster, medium->cluster) && answer.revision >= medium->revision) {
        ((sweep_request *)request)->next(medium, &answer);
    }
    irx__etcd_answer_free(&answer);
    /* Elections send their operations together, so the same ones would always find a sweep under way. */
    for (irx_seat *seat = medium->server.seats.first; seat && !medium->sweep.is_asking;
         seat = seat->next) {
        irx__etcd_sweep_if_due(medium, seat->data);
    }
}

static bool begin(const irx_medium *medium, irx__etcd_txn *txn)
{
    char key[IRX__ETCD_KEY_MAX];
    if (!medium->lanes[IRX_ETCD_COMMAND].is_ready || !irx__etcd_txn_begin(txn)) {
        return false;
    }
    irx__etcd_key(medium, "epoch", "", key);
    irx__etcd_if_revision(txn, key, medium->epoch_revision);
    return true;
}

static void ask(irx_medium *medium, irx__etcd_txn *txn, sweep_step *next)
{
    sweep_request *request = irx__etcd_txn_end(txn) ? malloc(sizeof *request) : NULL;
    if (!request) {
        free(txn->text);
        return;
    }
    *request = (sweep_request){.base.answer = answered, .next = next};
    medium->sweep.is_asking = true;
    irx__etcd_send(&medium->lanes[IRX_ETCD_COMMAND], &request->base, "/v3/kv/txn", txn->text,
                   txn->length);
}

/* ---- which locks are abandoned --------------------------------------------------------------- */

static bool has_expired(irx__etcd_checkpoint checkpoint, int64_t revision, const irx_record *record)
{
    return revision <= checkpoint.revision && irx__sweep_has_expired(record, checkpoint.at_ns);
}

static void consider(irx__etcd_sweep *sweep, const char *name, yyjson_val *entry)
{
    irx__etcd_pass *pass = &sweep->owner->pass;
    const int64_t revision = irx__etcd_number(entry, "mod_revision");
    irx_record record;
    size_t length = 0;
    char *text = irx__etcd_bytes_of(irx__etcd_text(entry, "value"), &length);
    const bool is_ours =
        text && irx__document_read_record((irx__span){text, length}, &record, NULL) == 0;
    free(text);
    if (!is_ours || !irx__sweep_may_delete(&record)) {
        return;
    }
    if (has_expired(pass->recent, revision, &record) ||
        has_expired(pass->earlier, revision, &record)) {
        snprintf(sweep->expired[sweep->count].name, IRX_NAME_MAX + 1, "%s", name);
        sweep->expired[sweep->count++].revision = revision;
    } else if (revision <= pass->earlier.revision) {
        pass->keeps_earlier = true;
    }
}

/* A live waiter would take a missing record for lost data, and wait for another lease. */
static bool is_deserted(const irx__etcd_found *members, const irx__etcd_presences *present)
{
    irx__table table = {0};
    if (members->count == 0) {
        return true;
    }
    if (!members->value ||
        irx__document_read_table((irx__span){members->value, members->length}, &table) != 0) {
        return false;
    }
    bool deserted = true;
    for (size_t i = 0; i < table.count && deserted; i++) {
        deserted = !irx__etcd_is_present(present, table.rows[i].process);
    }
    irx__table_free(&table);
    return deserted;
}

/* ---- one page, from its last step to its first ----------------------------------------------- */

static void read_page(irx_medium *medium);

/* Only a page with abandoned locks is followed at once, so live ones cost one read per interval. */
static void deleted(irx_medium *medium, const irx__etcd_answer *answer)
{
    (void)answer;
    if (medium->sweep.owner->pass.after[0] != '\0') {
        read_page(medium);
    }
}

static void write_deletion(const irx_medium *medium, size_t index, int64_t table_revision,
                           irx__etcd_txn *txn)
{
    char key[IRX__ETCD_KEY_MAX];
    const char *name = medium->sweep.expired[index].name;
    irx__etcd_txn inner = irx__etcd_nest(txn);
    irx__etcd_key(medium, "record/", name, key);
    irx__etcd_if_revision(&inner, key, medium->sweep.expired[index].revision);
    irx__etcd_key(medium, "members/", name, key);
    irx__etcd_if_revision(&inner, key, table_revision);
    irx__etcd_delete_election(medium, name, &inner);
    irx__etcd_unnest(txn, &inner);
}

static void took_members(irx_medium *medium, const irx__etcd_answer *answer)
{
    irx__etcd_presences present;
    irx__etcd_txn txn;
    if (!irx__etcd_learn_presences(medium, answer, medium->sweep.count, &present)) {
        return;
    }
    bool has_begun = false;
    for (size_t i = 0; i < medium->sweep.count; i++) {
        irx__etcd_found members;
        if (irx__etcd_find(answer, i, &members) && is_deserted(&members, &present) &&
            (has_begun || begin(medium, &txn))) {
            has_begun = true;
            write_deletion(medium, i, members.revision, &txn);
        }
        free(members.value);
    }
    free(present.all);
    if (has_begun) {
        ask(medium, &txn, deleted);
    }
}

static void read_members(irx_medium *medium)
{
    char key[IRX__ETCD_KEY_MAX];
    irx__etcd_txn txn;
    if (medium->sweep.count == 0 || !begin(medium, &txn)) {
        return;
    }
    for (size_t i = 0; i < medium->sweep.count; i++) {
        irx__etcd_key(medium, "members/", medium->sweep.expired[i].name, key);
        irx__etcd_get(&txn, key, 0);
    }
    irx__etcd_key(medium, "news/process/", "", key);
    irx__etcd_list(&txn, key);
    ask(medium, &txn, took_members);
}

/* No record is judged by the new checkpoint before an interval has passed. That is the quarantine of
 * one that is vacant, or names a shorter hold than ours. */
static void prepare_pass(irx__etcd_seat *mine, int64_t revision)
{
    const int64_t now_ns = irx__clock_boot_ns();
    const irx__etcd_checkpoint earlier =
        mine->pass.keeps_earlier ? mine->pass.earlier : mine->pass.recent;
    mine->pass = (irx__etcd_pass){.recent = {revision, now_ns},
                                  .earlier = earlier,
                                  .due_ns = now_ns + IRX__SWEEP_LEASES * mine->seat->lock_lease_ns};
}

static void took_page(irx_medium *medium, const irx__etcd_answer *answer)
{
    irx__etcd_sweep *sweep = &medium->sweep;
    char records[IRX__ETCD_KEY_MAX];
    irx__etcd_key(medium, "record/", "", records);
    const size_t skipped = strlen(records);
    yyjson_val *range = irx__etcd_range(answer, 0), *entries = yyjson_obj_get(range, "kvs");
    bool has_advanced = false;
    sweep->count = 0;
    for (size_t i = 0; i < yyjson_arr_size(entries) && i < IRX__ETCD_PAGE_MAX; i++) {
        yyjson_val *entry = yyjson_arr_get(entries, i);
        size_t length = 0;
        char *key = irx__etcd_bytes_of(irx__etcd_text(entry, "key"), &length);
        if (key && length == strlen(key) && length > skipped && length - skipped <= IRX_NAME_MAX) {
            memcpy(sweep->owner->pass.after, key + skipped, length - skipped + 1);
            has_advanced = true;
            consider(sweep, key + skipped, entry);
        }
        free(key);
    }
    if (!has_advanced || !yyjson_get_bool(yyjson_obj_get(range, "more"))) {
        prepare_pass(sweep->owner, answer->revision);
    }
    read_members(medium);
}

/* A filter on the revision would make etcd load every record of the range, whatever the limit. */
static void read_page(irx_medium *medium)
{
    const irx__etcd_seat *mine = medium->sweep.owner;
    char name[IRX_NAME_MAX + sizeof IRX__SWEEP_INFIX], prefix[IRX__ETCD_KEY_MAX],
        after[IRX__ETCD_KEY_MAX];
    irx__etcd_txn txn;
    if (!begin(medium, &txn)) {
        return;
    }
    snprintf(name, sizeof name, "%s" IRX__SWEEP_INFIX, mine->seat->name);
    irx__etcd_key(medium, "record/", name, prefix);
    irx__etcd_key(medium, "record/", mine->pass.after[0] != '\0' ? mine->pass.after : name, after);
    const size_t limit = IRX__ETCD_PAGE_MAX * medium->batch.items_max / IRX__ETCD_ITEMS_MAX;
    irx__etcd_get_page(&txn, prefix, after, limit > 0 ? limit : 1);
    ask(medium, &txn, took_page);
}

void irx__etcd_sweep_if_due(irx_medium *medium, irx__etcd_seat *mine)
{
    if (mine->seat->lock_lease_ns == 0) {
        return;
    }
    const int64_t now_ns = irx__clock_boot_ns();
    if (mine->pass.due_ns == 0) {
        prepare_pass(mine, medium->revision);
    } else if (now_ns >= mine->pass.due_ns && !medium->sweep.is_asking) {
        mine->pass.due_ns = now_ns + IRX__SWEEP_LEASES * mine->seat->lock_lease_ns;
        medium->sweep.owner = mine;
        read_page(medium);
    }
}

/* The next connection may reach a restored store, whose revisions mean something else. */
void irx__etcd_sweep_drop(irx_medium *medium, irx__etcd_seat *mine)
{
    mine->pass = (irx__etcd_pass){0};
    if (medium->sweep.owner == mine) {
        medium->sweep.owner = NULL;
    }
}
