/* What a seat knows of its election: the record, the member table and the value, each at a revision.
 * An operation is carried out on that by the ledger's rules, and etcd makes the changes only if all
 * that they follow from is still as known. It must never take a guess for what is: only the
 * cluster's word settles it. */
#include "base/error.h"
#include "medium/document/document.h"
#include "medium/etcd/internal.h"
#include "medium/server/answer.h"

#include <stdlib.h>
#include <string.h>

/* The questions of irx__etcd_inquire, in their order. */
enum { ASKS_RECORD, ASKS_TABLE, ASKS_VALUE, ASKS_SELF };

void irx__etcd_forget(irx__etcd_seat *mine)
{
    irx__kept_free(&mine->kept);
    mine->is_known = mine->is_guess = mine->is_routine = false;
    mine->record_revision = mine->table_revision = mine->value_revision = 0;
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

bool irx__etcd_asks_others(const irx_op *op)
{
    return op->kind == IRX_OP_STRIKE || op->kind == IRX_OP_CLAIM_IF_GONE;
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
    for (size_t i = 0; i < seen->present->count; i++) {
        if (irx_id_equal(seen->present->all[i], process)) {
            return true;
        }
    }
    return false;
}

void irx__etcd_guess(const irx_medium *medium, irx__etcd_seat *mine, const irx_op *op,
                     const irx__etcd_presences *present)
{
    const irx_record *record = &mine->kept.ledger.record;
    view seen = {present, mine->absent};
    const irx__kept_store store = {.epoch = medium->epoch,
                                   .max_members = medium->server.config.max_members,
                                   .is_present = is_present,
                                   .store = &seen};
    const bool stays_seen = op->kind == IRX_OP_RENEW && record->presence_seen &&
                            irx_id_equal(record->process, op->process);
    mine->checks_self = asks_self(op) && !stays_seen;
    irx__kept_operate(&mine->kept, mine->seat, op, &store, &mine->result, &mine->effect,
                      &mine->why);
    mine->is_guess = mine->effect.record || mine->effect.rows;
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

static void write_changes(const irx_medium *medium, const irx_seat *seat, const irx_op *op,
                          const irx__kept_effect *effect, irx__etcd_txn *txn)
{
    const irx__kept *kept = &((const irx__etcd_seat *)seat->data)->kept;
    char key[IRX__ETCD_KEY_MAX];
    size_t length = 0;
    if (op->kind == IRX_OP_FORGET && effect->record) {
        static const char *const kinds[] = {"record/", "members/", "value/", "news/at/"};
        for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
            irx__etcd_key(medium, kinds[i], seat->name, key);
            irx__etcd_delete(txn, key);
        }
        return;
    }
    if (effect->record) {
        char *text = irx__document_print_record(&kept->ledger.record, &length);
        irx__etcd_key(medium, "record/", seat->name, key);
        put_text(txn, key, text, length);
    }
    if (effect->rows) {
        char *text = irx__document_print_table(&kept->table, &length);
        irx__etcd_key(medium, "members/", seat->name, key);
        put_text(txn, key, text, length);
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

/* A JOIN or LEAVE checks the record only to report a current one. Once it has read that, a renewal
 * must not fail it: on a slow server one comes between every reading and its write. */
static bool ignores_record(const irx__etcd_seat *mine, const irx_op *op)
{
    return mine->is_fresh && !mine->effect.record &&
           (op->kind == IRX_OP_JOIN || op->kind == IRX_OP_LEAVE);
}

void irx__etcd_write_conditions(const irx_medium *medium, const irx__etcd_seat *mine,
                                const irx_op *op, irx__etcd_txn *txn)
{
    char key[IRX__ETCD_KEY_MAX];
    if (!ignores_record(mine, op)) {
        irx__etcd_key(medium, "record/", mine->seat->name, key);
        irx__etcd_if_revision(txn, key, mine->record_revision);
    }
    if (mine->checks_self) {
        irx__etcd_process_key(medium, op->process, key);
        irx__etcd_if_exists(txn, key, !irx_id_equal(op->process, mine->absent));
    }
    if (!is_about_record(op)) {
        irx__etcd_key(medium, "members/", mine->seat->name, key);
        irx__etcd_if_revision(txn, key, mine->table_revision);
    }
}

/* The engine takes any result for the look that a hint asks for, so the table comes with it then. */
void irx__etcd_write_guess(const irx_medium *medium, irx__etcd_seat *mine, const irx_op *op,
                           irx__etcd_txn *txn)
{
    char key[IRX__ETCD_KEY_MAX];
    if (is_about_record(op) && mine->is_hinted) {
        irx__etcd_key(medium, "members/", mine->seat->name, key);
        irx__etcd_get(txn, key, mine->table_revision);
    }
    mine->is_hinted = false;
    write_changes(medium, mine->seat, op, &mine->effect, txn);
}

/* What a guess has changed is at this revision; 0: it has to be read. */
static void set_revisions(irx__etcd_seat *mine, const irx_op *op, int64_t revision)
{
    mine->is_guess = mine->is_routine = false;
    mine->record_revision = mine->effect.record ? revision : mine->record_revision;
    mine->table_revision = mine->effect.rows ? revision : mine->table_revision;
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

void irx__etcd_inquire(const irx_medium *medium, irx__etcd_seat *mine, const irx_op *op,
                       irx__etcd_txn *txn)
{
    char key[IRX__ETCD_KEY_MAX];
    irx__etcd_key(medium, "record/", mine->seat->name, key);
    irx__etcd_get(txn, key, mine->record_revision);
    irx__etcd_key(medium, "members/", mine->seat->name, key);
    irx__etcd_get(txn, key, mine->table_revision);
    if (mine->asks_value) {
        irx__etcd_key(medium, "value/", mine->seat->name, key);
        irx__etcd_get(txn, key, mine->value_revision);
    }
    if (asks_self(op)) {
        irx__etcd_process_key(medium, op->process, key);
        irx__etcd_get(txn, key, 0);
    }
    mine->is_hinted = false;
}

static int learn_record(irx__etcd_seat *mine, irx__etcd_found *found)
{
    irx__ledger *ledger = &mine->kept.ledger;
    if (found->count == 0) {
        ledger->has_record = false;
        mine->record_revision = 0;
    } else if (found->told) {
        int code = found->value ? irx__document_read_record(
                                      (irx__span){found->value, found->length}, &ledger->record)
                                : IRX_ENOMEM;
        ledger->has_record = true;
        mine->record_revision = found->revision;
        return code;
    }
    return 0;
}

static int learn_table(irx__etcd_seat *mine, irx__etcd_found *found)
{
    if (found->count > 0 && !found->told) {
        return 0;
    }
    irx__table_free(&mine->kept.table);
    mine->table_revision = found->revision;
    if (found->count == 0) {
        return 0;
    }
    return found->value ? irx__document_read_table((irx__span){found->value, found->length},
                                                   &mine->kept.table)
                        : IRX_ENOMEM;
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

/* Takes what was found of one of the first three questions, and frees it. */
static int learn(const irx_medium *medium, irx__etcd_seat *mine, size_t asked,
                 irx__etcd_found *found, irx_error *error)
{
    static int (*const learners[])(irx__etcd_seat *mine, irx__etcd_found *found) = {
        [ASKS_RECORD] = learn_record, [ASKS_TABLE] = learn_table, [ASKS_VALUE] = learn_value};
    static const char *const kinds[] = {
        [ASKS_RECORD] = "record", [ASKS_TABLE] = "members", [ASKS_VALUE] = "value"};
    const int code = learners[asked](mine, found);
    free(found->value);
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
    const size_t last = asks_self(op) ? ASKS_SELF : ASKS_VALUE;
    irx__etcd_found found;
    int code = 0;
    for (size_t i = 0, item = 0; i <= last && code == 0; i++) {
        if (i == ASKS_VALUE && !mine->asks_value) {
            continue;
        }
        if (!irx__etcd_find(answer, item++, &found)) {
            code = irx__answer_senseless(error, "a transaction response is incomplete");
        } else if (i == ASKS_SELF) {
            mine->absent = found.count == 0 ? op->process : (irx_id){0, 0};
            free(found.value);
        } else {
            code = learn(medium, mine, i, &found, error);
        }
    }
    const irx__ledger *ledger = &mine->kept.ledger;
    const bool has_value = ledger->has_record && ledger->record.value.term > 0;
    mine->is_known = code == 0 && (mine->asks_value || !has_value);
    mine->asks_value = mine->asks_value || has_value;
    return code;
}

int irx__etcd_settle(const irx_medium *medium, irx__etcd_seat *mine, const irx_op *op,
                     const irx__etcd_answer *answer, irx_error *error)
{
    irx__etcd_found found;
    set_revisions(mine, op, answer->revision);
    return irx__etcd_find(answer, 0, &found) ? learn(medium, mine, ASKS_TABLE, &found, error) : 0;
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
