/* Carries out a seat's operations, one after the other. The ledger's rules are applied to the Lease as it
 * is known, and the server takes the result only for that resourceVersion. After a conflict the Lease is
 * read and the rules are applied anew: nothing was written, so that is no second try. An answer must
 * never come from what was known before its operation began.
 *
 *     [list the members] -> [write our row] -> [read] <-> [write] -> [delete our row] -> tell */
#include "base/error.h"
#include "medium/kubernetes/internal.h"
#include "medium/seat.h"
#include "medium/server/answer.h"
#include "os/clock.h"

static void begin(irx_seat *seat, bool is_late);
static void apply(irx_seat *seat, bool is_fresh);

static const irx_op *op_of(const irx_seat *seat)
{
    return &((irx__kube_seat *)seat->data)->calls.first->op;
}

/* ---- telling --------------------------------------------------------------------------------- */

/* The seat may be gone afterwards. */
static void tell(irx_seat *seat, irx_result *result, const irx_error *why)
{
    irx__kube_seat *mine = seat->data;
    irx__call *call = mine->calls.first;
    IRX__QUEUE_REMOVE(&mine->calls, call);
    if (mine->calls.first) {
        begin(seat, mine->calls.first->give_up_ns < irx__clock_boot_ns());
    }
    if (mine->medium->skips_renewals) { /* the answer may show that this seat needs them */
        irx__kube_watch_keep(seat);
    }
    irx__kube_tend(seat);
    irx__kube_sweep_if_due(seat);
    irx__tell_result(mine->medium, seat, &call->op, result, why);
    free(call);
}

static void tell_failure(irx_seat *seat, const irx__kube_answer *answer)
{
    const irx__kube_seat *mine = seat->data;
    const bool may_have_landed =
        mine->request.verb != IRX_KUBE_GET &&
        (answer->meaning == IRX_KUBE_UNCLEAR || answer->meaning == IRX_KUBE_DONE);
    irx_result result = {.status = may_have_landed ? IRX_RESULT_UNKNOWN : IRX_RESULT_FAILED};
    tell(seat, &result, &answer->why);
}

static void hand_value(irx_seat *seat, const irx__kube_lease *lease)
{
    const irx_version version = lease->ledger.record.value;
    size_t length = 0;
    void *value = irx__version_is_newer(version, seat->value_version)
                      ? irx__kube_lease_value(lease, &length)
                      : NULL;
    if (value) {
        irx__seat_take_value(seat, version, value, length);
    }
}

/* A table or a value for which there is no memory comes with the next result. */
static void tell_outcome(irx_seat *seat)
{
    const irx__kube_seat *mine = seat->data;
    const irx_op *op = op_of(seat);
    const irx_member *row = irx__table_find(&mine->rows.table, op->session);
    irx_result result;
    irx__ledger_answer(&mine->lease.ledger, op, mine->outcome, IRX__KUBE_EPOCH, &result);
    result.join = row ? row->join : op->join;
    irx__seat_take_table(seat, &mine->rows.table);
    hand_value(seat, &mine->lease);
    seat->former = irx__kube_lease_former(&mine->lease);
    tell(seat, &result, NULL);
}

/* A row that stays is struck by the others. */
static void left(void *owner, irx__kube_answer *answer)
{
    irx_seat *seat = owner;
    (void)answer;
    tell_outcome(seat);
}

static void conclude(irx_seat *seat)
{
    const irx_op *op = op_of(seat);
    if (op->kind == IRX_OP_LEAVE || op->leave) {
        irx__kube_leave(seat, op, left);
    } else {
        tell_outcome(seat);
    }
}

/* ---- the Lease ------------------------------------------------------------------------------- */

static void forget(irx__kube_seat *mine)
{
    yyjson_doc_free(mine->document);
    mine->document = NULL;
    mine->lease = (irx__kube_lease){0};
}

/* Keeps the Lease that an answer has. False, with answer->why, where it has none that will do. */
static bool learn(irx__kube_seat *mine, irx__kube_answer *answer)
{
    if (answer->meaning != IRX_KUBE_DONE) {
        return false;
    }
    forget(mine);
    const char *fault = irx__kube_lease_read(answer->root, mine->highest_term, &mine->lease);
    if (fault) {
        irx__error_set(&answer->why, IRX_EFOREIGN, "%.120s: the Lease %s %s", mine->medium->place,
                       mine->names.lease, fault);
        return false;
    }
    mine->document = answer->document;
    answer->document = NULL;
    if (mine->lease.our_term > mine->highest_term) {
        mine->highest_term = mine->lease.our_term;
    }
    return true;
}

static void was_read(void *owner, irx__kube_answer *answer)
{
    irx_seat *seat = owner;
    if (answer->meaning == IRX_KUBE_ABSENT) {
        forget(seat->data);
    } else if (!learn(seat->data, answer)) {
        tell_failure(seat, answer);
        return;
    }
    apply(seat, true);
}

/* A GET without a resourceVersion is linearizable. */
static void read_lease(irx_seat *seat)
{
    irx__kube_seat *mine = seat->data;
    irx__kube_ask(mine->medium, &mine->request, was_read, IRX_KUBE_GET, NULL, "%s/%s",
                  mine->medium->leases, mine->names.lease);
}

/* The engine is told what the server has stored, which an admission webhook may have changed. */
static void was_written(void *owner, irx__kube_answer *answer)
{
    irx_seat *seat = owner;
    irx__kube_seat *mine = seat->data;
    const irx_op *op = op_of(seat);
    if (answer->meaning == IRX_KUBE_CONFLICT || answer->meaning == IRX_KUBE_ABSENT) {
        read_lease(seat);
        return;
    }
    if (op->kind == IRX_OP_FORGET && answer->meaning == IRX_KUBE_DONE) {
        forget(mine);
    } else if (!learn(mine, answer)) {
        tell_failure(seat, answer);
        return;
    }
    irx__kube_sight *deposed = irx__kube_rows_find(&mine->rows, op->expected.session);
    if (op->kind == IRX_OP_CLAIM && deposed) {
        deposed->dead_ns = 0; /* it was silent for a hold */
    }
    conclude(seat);
}

static void write_lease(irx_seat *seat, const irx__ledger *after)
{
    irx__kube_seat *mine = seat->data;
    const irx_op *op = op_of(seat);
    const irx__kube_lease *lease = &mine->lease;
    const int64_t now_ns = irx__clock_boot_ns();

    /* Other electors see a renewal only in another renewTime, so within a term that goes by the boot
     * clock, which nobody sets back. */
    if (op->kind == IRX_OP_CLAIM || op->kind == IRX_OP_CREATE) {
        mine->booted_ns = irx__clock_wall_ns() - now_ns;
    }
    char *body =
        after->has_record
            ? irx__kube_lease_print(lease, &mine->names, op, &after->record,
                                    mine->booted_ns + now_ns)
            : irx__kube_print_condition(irx__kube_text(lease->object, IRX__KUBE_VERSION).text);
    if (lease->object) {
        irx__kube_ask(mine->medium, &mine->request, was_written,
                      after->has_record ? IRX_KUBE_UPDATE : IRX_KUBE_DELETE, body, "%s/%s",
                      mine->medium->leases, mine->names.lease);
    } else {
        irx__kube_ask(mine->medium, &mine->request, was_written, IRX_KUBE_CREATE, body, "%s",
                      mine->medium->leases);
    }
}

static void apply(irx_seat *seat, bool is_fresh)
{
    irx__kube_seat *mine = seat->data;
    const irx__ledger_facts facts = {.epoch = IRX__KUBE_EPOCH,
                                     .unix_ms = irx__clock_wall_ns() / 1000000,
                                     .label = seat->label,
                                     .deserted = mine->rows.table.count == 0};
    irx__ledger after;
    bool changed;
    mine->outcome = irx__kube_lease_apply(&mine->lease, op_of(seat), &facts, &after, &changed);
    if (changed) {
        write_lease(seat, &after);
    } else if (is_fresh || op_of(seat)->kind == IRX_OP_LEAVE) { /* which is not about the record */
        conclude(seat);
    } else {
        read_lease(seat);
    }
}

/* ---- the members ----------------------------------------------------------------------------- */

static void joined(void *owner, irx__kube_answer *answer)
{
    irx_seat *seat = owner;
    if (answer->meaning == IRX_KUBE_DONE) {
        irx__kube_take_own(seat, answer->root);
        read_lease(seat);
    } else {
        tell_failure(seat, answer);
    }
}

static bool lacks_room(const irx_seat *seat)
{
    const irx__kube_seat *mine = seat->data;
    const irx__table *table = &mine->rows.table;
    return op_of(seat)->kind == IRX_OP_JOIN && !irx__table_find(table, mine->session) &&
           table->count >= mine->medium->server.config.max_members;
}

/* The engine joins again after every reconnect, when the server has least time for a write. */
static bool has_row(const irx_seat *seat)
{
    const irx__kube_seat *mine = seat->data;
    const irx__table *table = &mine->rows.table;
    const irx_member *row = irx__table_find(table, mine->session);
    return mine->is_row_sure && row && row->candidate == op_of(seat)->candidate &&
           row->meta_length == seat->meta_length &&
           (row->meta_length == 0 ||
            memcmp(table->metas + row->meta_at, seat->meta, row->meta_length) == 0);
}

static void go_on(irx_seat *seat)
{
    if (op_of(seat)->kind == IRX_OP_JOIN && !has_row(seat)) {
        irx__kube_join(seat, op_of(seat), joined);
    } else {
        apply(seat, false);
    }
}

static void listed(void *owner, irx__kube_answer *answer)
{
    irx_seat *seat = owner;
    const irx__kube_seat *mine = seat->data;
    if (answer->meaning == IRX_KUBE_DONE) {
        irx__kube_take_list(seat, answer);
        if (!lacks_room(seat)) {
            go_on(seat);
            return;
        }
        irx__error_set(&answer->why, IRX_EFULL,
                       "the election has %zu members already; max_members is %u",
                       mine->rows.table.count, (unsigned)mine->medium->server.config.max_members);
    }
    tell_failure(seat, answer);
}

/* ---- calls ----------------------------------------------------------------------------------- */

/* Sends the first request of the first call, and tells nobody anything. */
static void begin(irx_seat *seat, bool is_late)
{
    irx__kube_seat *mine = seat->data;
    const irx_op *op = op_of(seat);
    mine->request.deadline_ns = op->deadline_ns + IRX__GRACE_NS;
    mine->request.latest_ns = mine->calls.first->give_up_ns;
    mine->request.is_late = is_late && op->kind != IRX_OP_LEAVE;
    mine->request.is_urgent = op->kind == IRX_OP_RENEW || op->kind == IRX_OP_RELEASE;
    if (op->kind == IRX_OP_JOIN) {
        mine->session = op->session;
    }
    const bool shows_members = op->kind == IRX_OP_JOIN || op->kind == IRX_OP_READ;
    if ((shows_members && !mine->has_list) || lacks_room(seat)) {
        irx__kube_list(seat, listed);
    } else {
        go_on(seat);
    }
}

/* A renewal or a reading goes ahead of the values that wait, and behind the call under way. */
static void overtake_values(irx__calls *calls)
{
    const irx__call *newest = calls->last;
    if (newest->op.kind == IRX_OP_PUBLISH || newest->op.kind == IRX_OP_RELEASE) {
        return;
    }
    for (irx__call *call = calls->first->next, *next; call != newest; call = next) {
        next = call->next;
        if (call->op.kind == IRX_OP_PUBLISH) {
            IRX__QUEUE_REMOVE(calls, call);
            IRX__QUEUE_APPEND(calls, call);
        }
    }
}

/* A call may spend a third of its time waiting. */
void irx__kube_submit(irx_medium *medium, irx_seat *seat, const irx_op *op)
{
    irx__kube_seat *mine = seat->data;
    const int64_t now_ns = irx__clock_boot_ns();
    if (irx__calls_append(&mine->calls, seat, op) != 0) {
        irx__kube_fail(medium, NULL);
        return;
    }
    mine->calls.last->give_up_ns = now_ns + (op->deadline_ns - now_ns) / 3;
    if (mine->calls.first == mine->calls.last) {
        begin(seat, false);
    } else {
        overtake_values(&mine->calls);
    }
    irx__kube_watch_keep(seat);
}
