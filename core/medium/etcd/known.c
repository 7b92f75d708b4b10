/* What a seat knows of its election: the record, the member table and the value, each at a revision.
 * An operation is carried out on that by the ledger's rules, and etcd makes the changes only if all
 * that they follow from is still as known. It must never take a guess for what is: only the
 * cluster's word settles it. */
#include "base/error.h"
#include "medium/etcd/internal.h"
#include "medium/server/answer.h"

#include <stdlib.h>
#include <string.h>

/* The questions of irx__etcd_inquire, in their order. No reading has both of the last two. */
enum { ASKS_RECORD, ASKS_TABLE, ASKS_VALUE, ASKS_SELF, ASKS_BEACON, QUESTIONS };

void irx__etcd_forget(irx__etcd_seat *mine)
{
    irx__kept_free(&mine->kept);
    mine->is_known = mine->is_guess = mine->is_routine = false;
    mine->record_revision = mine->value_revision = 0;
    mine->sight.since_ns = 0; /* an outage lengthens every lease */
}

/* ---- what an operation is about -------------------------------------------------------------- */

/* These are about a leadership alone, and who joins meanwhile does not concern them. */
static bool is_about_record(const irx_op *op)
{
    return op->kind == IRX_OP_RENEW || op->kind == IRX_OP_PUBLISH;
}

/* These write down whether the store sees their sender's presence. */
static bool asks_self(const irx_op *op)
{
    return (op->kind == IRX_OP_CLAIM || op->kind == IRX_OP_CLAIM_IF_GONE ||
            op->kind == IRX_OP_RENEW) &&
           !irx_id_none(op->process);
}

/* The others are carried out without the member table. */
static bool needs_rows(const irx_op *op)
{
    return irx__etcd_is_edit(op) || irx__etcd_asks_others(op) || op->kind == IRX_OP_FORGET ||
           (op->kind == IRX_OP_RELEASE && op->leave);
}

bool irx__etcd_shares_reading(const irx_op *op)
{
    return !asks_self(op);
}

bool irx__etcd_asks_others(const irx_op *op)
{
    return op->kind == IRX_OP_STRIKE || op->kind == IRX_OP_CLAIM_IF_GONE || op->if_expired;
}

/* ---- guessing -------------------------------------------------------------------------------- */

typedef struct view {
    const irx__etcd_presences *present; /* null: everybody but `absent` */
    irx_id absent;
} view;

/* Who was not there when the others were read never comes back: each presence has a name of its
 * own. */
static bool is_present(void *store, irx_id process)
{
    const view *seen = store;
    if (!seen->present) {
        return !irx_id_equal(process, seen->absent);
    }
    return irx__etcd_is_present(seen->present, process);
}

bool irx__etcd_is_present(const irx__etcd_presences *present, irx_id process)
{
    for (size_t i = 0; i < present->count; i++) {
        if (irx_id_equal(present->all[i], process)) {
            return true;
        }
    }
    return false;
}

static bool differs_only_in_beat(const irx_record *a, const irx_record *b)
{
    return irx_id_equal(a->process, b->process) && irx_id_equal(a->epoch, b->epoch) &&
           a->hold_ns == b->hold_ns && strcmp(a->label, b->label) == 0;
}

static void name_leases(const irx_medium *medium, irx__etcd_seat *mine, const irx_op *op,
                        const irx_record *before)
{
    const irx__document_leases leases = irx__etcd_beacon_for(medium, mine->seat, op);
    if (irx_id_none(leases.beacon)) {
        mine->leases = (irx__document_leases){.marker = irx__etcd_marker_for(medium, op)};
        return;
    }
    mine->is_quiet = irx_id_equal(leases.beacon, mine->leases.beacon) &&
                     leases.stopwatch == mine->leases.stopwatch &&
                     differs_only_in_beat(before, &mine->kept.ledger.record);
    mine->leases = leases;
    mine->relies_on = leases.beacon;
    mine->checks_self = false; /* a steady holder's presence is never recorded as seen */
}

void irx__etcd_operate(const irx_medium *medium, irx__etcd_seat *mine, const irx_op *op,
                       const irx__etcd_presences *present)
{
    const irx_record before = mine->kept.ledger.record;
    view seen = {present, mine->absent};
    const irx__kept_store store = {.epoch = medium->epoch,
                                   .max_members = medium->server.config.max_members,
                                   .is_present = is_present,
                                   .store = &seen};
    const bool stays_seen = op->kind == IRX_OP_RENEW && before.presence_seen &&
                            irx_id_equal(before.process, op->process);
    mine->is_quiet = false;
    mine->checks_self = asks_self(op) && !stays_seen;
    /* etcd dates no renewal. The marker says only whether it is older than its hold. */
    const bool has_expired =
        present && !irx_id_none(mine->leases.marker) && !is_present(&seen, mine->leases.marker);
    mine->kept.ledger.renewed_ms = has_expired ? 0 : INT64_MAX;
    irx__kept_operate(&mine->kept, mine->seat, op, &store, &mine->result, &mine->effect,
                      &mine->why);
    if (mine->effect.record && op->kind != IRX_OP_PUBLISH) {
        name_leases(medium, mine, op, &before);
    }
}

void irx__etcd_guess(const irx_medium *medium, irx__etcd_seat *mine, const irx_op *op,
                     const irx__etcd_presences *present)
{
    if (needs_rows(op) && irx__etcd_draft_table(mine->table, &mine->kept.table) != 0) {
        mine->result = (irx_result){.status = IRX_RESULT_FAILED, .error_code = IRX_ENOMEM};
        irx__error_set(&mine->why, IRX_ENOMEM, "out of memory for a member table");
        return;
    }
    irx__etcd_operate(medium, mine, op, present);
    mine->table_revision = mine->table->revision;
    mine->is_guess = mine->effect.record || mine->effect.rows;
    if (!mine->effect.rows || irx__etcd_is_edit(op)) { /* an edit is made again with the others */
        irx__table_free(&mine->kept.table);
    }
}

static void put_text(irx__etcd_txn *txn, const char *key, char *text, size_t length)
{
    if (text) {
        irx__etcd_put(txn, key, (irx__etcd_bytes){text, length}, 0);
    } else {
        txn->failed = true;
    }
    free(text);
}

void irx__etcd_put_table(const irx_medium *medium, const irx_seat *seat, const irx__table *table,
                         irx__etcd_txn *txn)
{
    char key[IRX__ETCD_KEY_MAX];
    size_t length = 0;
    char *text = irx__document_print_table(table, &length);
    irx__etcd_key(medium, "members/", seat->name, key);
    put_text(txn, key, text, length);
}

static void write_changes(const irx_medium *medium, const irx_seat *seat, const irx_op *op,
                          const irx__kept_effect *effect, irx__etcd_txn *txn)
{
    const irx__etcd_seat *mine = seat->data;
    const irx__kept *kept = &mine->kept;
    char key[IRX__ETCD_KEY_MAX];
    size_t length = 0;
    if (op->kind == IRX_OP_FORGET && effect->record) {
        irx__etcd_delete_election(medium, seat->name, txn);
        return;
    }
    if (effect->record && !mine->is_quiet) {
        char *text = irx__document_print_record(&kept->ledger.record, mine->leases, &length);
        irx__etcd_key(medium, "record/", seat->name, key);
        put_text(txn, key, text, length);
    }
    if (effect->rows) {
        irx__etcd_put_table(medium, seat, &kept->table, txn);
    }
    if (op->kind == IRX_OP_PUBLISH && effect->record) {
        irx__etcd_key(medium, "value/", seat->name, key);
        irx__etcd_put(txn, key, (irx__etcd_bytes){kept->value, kept->value_length}, 0);
    }
    if (effect->beats) {
        unsigned char beat[IRX_MESSAGE_HEADER_MAX];
        const size_t size = irx__kept_beat(kept, op, beat);
        irx__etcd_say(medium, seat, (irx_id){0, 0}, beat, size, txn);
    } else if (effect->pushes) {
        irx__etcd_say(medium, seat, (irx_id){0, 0}, NULL, 0, txn);
    }
}

/* A claim checks the table only to report a current one. Once it has read that, a crowd that joins
 * must not keep the election without a leader. */
static bool checks_table(const irx__etcd_seat *mine, const irx_op *op)
{
    return needs_rows(op) || (!is_about_record(op) && !mine->is_fresh);
}

void irx__etcd_write_conditions(const irx_medium *medium, const irx__etcd_seat *mine,
                                const irx_op *op, irx__etcd_txn *txn)
{
    char key[IRX__ETCD_KEY_MAX];
    irx__etcd_key(medium, "record/", mine->seat->name, key);
    irx__etcd_if_revision(txn, key, mine->record_revision);
    if (mine->checks_self) {
        irx__etcd_process_key(medium, op->process, key);
        irx__etcd_if_exists(txn, key, !irx_id_equal(op->process, mine->absent));
    }
    if (checks_table(mine, op)) {
        irx__etcd_key(medium, "members/", mine->seat->name, key);
        irx__etcd_if_revision(txn, key, mine->table_revision);
    }
}

/* The engine takes any result for the look that a hint asks for, so the table comes with it then.
 * A quiet renewal always reads it, because a node checks conditions alone without asking the cluster. */
void irx__etcd_write_guess(const irx_medium *medium, irx__etcd_seat *mine, const irx_op *op,
                           irx__etcd_txn *txn)
{
    char key[IRX__ETCD_KEY_MAX];
    if (is_about_record(op) && (mine->is_hinted || mine->is_quiet)) {
        irx__etcd_key(medium, "members/", mine->seat->name, key);
        irx__etcd_get(txn, key, mine->table->revision);
    }
    mine->is_hinted = false;
    write_changes(medium, mine->seat, op, &mine->effect, txn);
}

/* What a guess has changed is at this revision; 0: it has to be read. */
static void set_revisions(irx__etcd_seat *mine, const irx_op *op, int64_t revision)
{
    mine->is_guess = mine->is_routine = false;
    mine->record_revision = mine->effect.record ? revision : mine->record_revision;
    irx__table_free(&mine->kept.table);
    if (op->kind == IRX_OP_PUBLISH) {
        mine->value_revision = revision;
    } else if (op->kind == IRX_OP_FORGET) {
        irx__etcd_forget(mine);
    }
}

void irx__etcd_take_back(irx__etcd_seat *mine, const irx_op *op)
{
    set_revisions(mine, op, 0);
    mine->is_known = false;
}

/* ---- learning -------------------------------------------------------------------------------- */

/* Makes the first seat ask for whatever any of those behind it lacks. */
static void pool_questions(irx__etcd_seat *first)
{
    irx_id beacon = irx__etcd_beacon_to_read(first);
    for (const irx__etcd_seat *other = first->next; other; other = other->next) {
        first->asks_value = first->asks_value || other->asks_value;
        beacon = irx_id_none(beacon) ? irx__etcd_beacon_to_read(other) : beacon;
        if (other->record_revision < first->record_revision) {
            first->record_revision = other->record_revision;
        }
        if (other->value_revision < first->value_revision) {
            first->value_revision = other->value_revision;
        }
    }
    for (irx__etcd_seat *mine = first; mine; mine = mine->next) {
        mine->asks_value = first->asks_value;
        mine->asked_beacon = beacon;
        mine->is_hinted = false;
    }
}

void irx__etcd_inquire(const irx_medium *medium, irx__etcd_seat *mine, const irx_op *op,
                       irx__etcd_txn *txn)
{
    char key[IRX__ETCD_KEY_MAX];
    pool_questions(mine);
    irx__etcd_key(medium, "record/", mine->seat->name, key);
    irx__etcd_get(txn, key, mine->record_revision);
    irx__etcd_key(medium, "members/", mine->seat->name, key);
    irx__etcd_get(txn, key, mine->table->revision);
    if (mine->asks_value) {
        irx__etcd_key(medium, "value/", mine->seat->name, key);
        irx__etcd_get(txn, key, mine->value_revision);
    }
    if (asks_self(op)) {
        irx__etcd_process_key(medium, op->process, key);
        irx__etcd_get(txn, key, 0);
    } else if (!irx_id_none(mine->asked_beacon)) {
        irx__etcd_process_key(medium, mine->asked_beacon, key);
        irx__etcd_get(txn, key, 0);
    }
}

static int learn_record(irx__etcd_seat *mine, irx__etcd_found *found)
{
    irx__ledger *ledger = &mine->kept.ledger;
    if (found->count == 0) {
        ledger->has_record = false;
        mine->record_revision = 0;
        mine->leases = (irx__document_leases){0};
    } else if (found->told) {
        int code = found->value
                       ? irx__document_read_record((irx__span){found->value, found->length},
                                                   &ledger->record, &mine->leases)
                       : IRX_ENOMEM;
        ledger->has_record = true;
        mine->record_revision = found->revision;
        return code;
    }
    return 0;
}

static int learn_value(irx__etcd_seat *mine, irx__etcd_found *found)
{
    if (found->count > 0 && !found->told) {
        return 0;
    }
    if (found->length > IRX_VALUE_MAX) {
        return IRX_EFOREIGN;
    }
    free(mine->kept.value);
    mine->kept.value = found->value;
    mine->kept.value_length = found->length;
    mine->value_revision = found->revision;
    found->value = NULL; /* it is ours now */
    return found->count > 0 && !mine->kept.value ? IRX_ENOMEM : 0;
}

static int learn_item(irx__etcd_seat *mine, const irx_op *op, size_t asked,
                      const irx__etcd_answer *answer, size_t item)
{
    irx__etcd_found found;
    if (asked == ASKS_TABLE) {
        return irx__etcd_learn_table(mine->table, answer, item);
    }
    int code = irx__etcd_find(answer, item, &found) ? 0 : IRX_EPROTOCOL;
    if (code == 0 && asked == ASKS_SELF) {
        mine->absent = found.count == 0 ? op->process : (irx_id){0, 0};
    } else if (code == 0 && asked == ASKS_BEACON) {
        irx__etcd_learn_beacon(mine, found.count > 0);
    } else if (code == 0) {
        code = asked == ASKS_RECORD ? learn_record(mine, &found) : learn_value(mine, &found);
    }
    free(found.value);
    return code;
}

/* Puts the outcome of a question into words, and returns it. */
static int explain(const irx_medium *medium, const irx__etcd_seat *mine, size_t asked, int code,
                   irx_error *error)
{
    static const char *const kinds[] = {[ASKS_RECORD] = "record",
                                        [ASKS_TABLE] = "members",
                                        [ASKS_VALUE] = "value",
                                        [ASKS_SELF] = "news",
                                        [ASKS_BEACON] = "news"};
    if (code == IRX_EPROTOCOL) {
        return irx__answer_senseless(error, "a transaction response is incomplete");
    }
    if (code != 0) {
        irx__error_set(error, code, "%.160s: %s '%s/%s/%s'", medium->server.config.url->shown,
                       code == IRX_ENOMEM ? "out of memory for" : "another program wrote",
                       medium->server.config.namespace_name, kinds[asked], mine->seat->name);
    }
    return code;
}

int irx__etcd_learn(const irx_medium *medium, irx__etcd_seat *mine, const irx_op *op,
                    const irx__etcd_answer *answer, irx_error *error)
{
    const bool is_asked[QUESTIONS] = {[ASKS_RECORD] = true,
                                      [ASKS_TABLE] = true,
                                      [ASKS_VALUE] = mine->asks_value,
                                      [ASKS_SELF] = asks_self(op),
                                      [ASKS_BEACON] =
                                          !asks_self(op) && !irx_id_none(mine->asked_beacon)};
    int code = 0;
    for (size_t i = 0, item = 0; i < QUESTIONS && code == 0; i++) {
        if (is_asked[i]) {
            code = explain(medium, mine, i, learn_item(mine, op, i, answer, item++), error);
        }
    }
    const irx__ledger *ledger = &mine->kept.ledger;
    const bool has_value = ledger->has_record && ledger->record.value.term > 0;
    const irx_id beacon = irx__etcd_beacon_to_read(mine);
    const bool lacks_beacon =
        !asks_self(op) && !irx_id_none(beacon) && !irx_id_equal(beacon, mine->asked_beacon);
    mine->is_known = code == 0 && (mine->asks_value || !has_value) && !lacks_beacon;
    mine->asks_value = mine->asks_value || has_value;
    return code;
}

int irx__etcd_settle(const irx_medium *medium, irx__etcd_seat *mine, const irx_op *op,
                     const irx__etcd_answer *answer, irx_error *error)
{
    irx__etcd_table *table = mine->table;
    int code = 0;
    if (op->kind == IRX_OP_FORGET) {
        irx__etcd_clear_table(table);
    } else if (irx__etcd_is_edit(op)) {
        if (table->revision != answer->revision) { /* no other seat has settled this write */
            code = irx__etcd_adopt_table(table, &table->draft, answer->revision);
        }
    } else if (mine->effect.rows) {
        code = irx__etcd_adopt_table(table, &mine->kept.table, answer->revision);
    } else {
        code = irx__etcd_learn_table(table, answer, 0);
        code = code == IRX_EPROTOCOL ? 0 : code; /* it is asked for only after a hint */
    }
    if (mine->effect.record && irx_id_none(mine->leases.beacon)) {
        mine->relies_on = (irx_id){0};
    }
    set_revisions(mine, op, mine->is_quiet ? mine->record_revision : answer->revision);
    return explain(medium, mine, ASKS_TABLE, code, error);
}

/* A key that is no id is nobody's presence. */
static void add_present(void *owner, irx__span digits)
{
    irx__etcd_presences *present = owner;
    if (irx__read_id(digits, false, &present->all[present->count])) {
        present->count++;
    }
}

bool irx__etcd_learn_presences(const irx_medium *medium, const irx__etcd_answer *answer,
                               size_t index, irx__etcd_presences *present)
{
    char key[IRX__ETCD_KEY_MAX];
    irx__etcd_key(medium, "news/process/", "", key);
    *present =
        (irx__etcd_presences){.all = calloc(irx__etcd_listed(answer, index) + 1, sizeof(irx_id))};
    if (present->all && irx__etcd_each(answer, index, strlen(key), add_present, present)) {
        return true;
    }
    free(present->all);
    return false;
}
