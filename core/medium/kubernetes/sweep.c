/* Deletes the locks that dead holders and waiters of an election have left, one request at a time. A
 * missing Lease is claimed at once, so it must delete only what a standby could claim: a version that has
 * lasted for its hold, by our own clock. A failure here only leaves Leases for a later pass.
 *
 *     list the locks -> for each that has expired: list its rows -> delete them -> delete its Lease */
#include "medium/sweep.h"

#include "medium/kubernetes/internal.h"

#include <assert.h>

enum {
    LIST_MAX = 500,
    INTERVAL_LEASES = IRX__KUBE_DEAD_TIMEOUTS, /* a dead holder's row lasts as long anyway */
    FORBIDDEN_INTERVALS = 60                   /* each refusal is an entry in the audit log */
};
static_assert((int)INTERVAL_LEASES >= (int)IRX__SWEEP_LEASES, "an interval is the quarantine");

struct irx__kube_listed {
    irx__kube_names names;
    char version[40];
    int64_t since_ns; /* when a list first showed that version */
    bool has_expired;
};

static void next_lock(irx_seat *seat);
static void delete_next(irx_seat *seat);

static irx__kube_sweep *sweep_of(const irx_seat *seat)
{
    return &((irx__kube_seat *)seat->data)->sweep;
}

static void postpone(irx_seat *seat, int64_t intervals)
{
    sweep_of(seat)->due_ns =
        irx__clock_boot_ns() + intervals * INTERVAL_LEASES * seat->lock_lease_ns;
}

/* ---- requests -------------------------------------------------------------------------------- */

static irx__kube_request *new_request(irx_seat *seat)
{
    irx__kube_request *request = &sweep_of(seat)->request;
    const int64_t now_ns = irx__clock_boot_ns();
    *request = (irx__kube_request){.owner = seat,
                                   .latest_ns = now_ns + IRX__KUBE_CHORE_LIMIT_NS / 2,
                                   .deadline_ns = now_ns + IRX__KUBE_CHORE_LIMIT_NS};
    return request;
}

static void delete_version(irx_seat *seat, const char *name, const char *version,
                           irx__kube_answered *answered)
{
    irx_medium *medium = ((irx__kube_seat *)seat->data)->medium;
    irx__kube_ask(medium, new_request(seat), answered, IRX_KUBE_DELETE,
                  irx__kube_print_condition(version), "%s/%s", medium->leases, name);
}

/* Leaves the current lock. A server that fails or refuses gets no further request in this pass. */
static void move_on(void *seat, irx__kube_answer *answer)
{
    if (answer->meaning == IRX_KUBE_REFUSED || answer->meaning == IRX_KUBE_UNCLEAR) {
        postpone(seat, answer->why.code == IRX_EAUTH ? FORBIDDEN_INTERVALS : 1);
    } else {
        next_lock(seat);
    }
}

/* ---- one lock -------------------------------------------------------------------------------- */

static bool is_record(const irx__kube_listed *lock, yyjson_val *object)
{
    return irx__span_is(irx__kube_text(object, IRX__KUBE_NAME), lock->names.lease);
}

static bool is_dead_row(const irx__kube_listed *lock, yyjson_val *object, int64_t date_s)
{
    irx__table one = {0};
    const bool is_row = irx__kube_row_read(object, &lock->names, &one);
    irx__table_free(&one);
    return is_row && irx__kube_row_age_ns(object, date_s) >=
                         irx__kube_number(object, IRX__KUBE_DURATION) * IRX__KUBE_SECOND_NS;
}

static void deleted_row(void *seat, irx__kube_answer *answer)
{
    if (answer->meaning == IRX_KUBE_DONE || answer->meaning == IRX_KUBE_ABSENT) {
        delete_next(seat);
    } else {
        move_on(seat, answer);
    }
}

/* The record goes last, because the rows are found through it. */
static void delete_next(irx_seat *seat)
{
    irx__kube_sweep *sweep = sweep_of(seat);
    const irx__kube_listed *lock = &sweep->locks[sweep->left];
    for (yyjson_val *object; (object = yyjson_arr_iter_next(&sweep->rows));) {
        if (!is_record(lock, object)) {
            delete_version(seat, irx__kube_text(object, IRX__KUBE_NAME).text,
                           irx__kube_text(object, IRX__KUBE_VERSION).text, deleted_row);
            return;
        }
    }
    delete_version(seat, lock->names.lease, lock->version, move_on);
}

/* A live waiter would take a missing record for lost data, and wait for another lease. */
static void took_rows(void *seat, irx__kube_answer *answer)
{
    irx__kube_sweep *sweep = sweep_of(seat);
    const irx__kube_listed *lock = &sweep->locks[sweep->left];
    yyjson_val *items = yyjson_obj_get(answer->root, "items");
    yyjson_arr_iter each = yyjson_arr_iter_with(items);
    bool is_deserted = answer->meaning == IRX_KUBE_DONE && yyjson_arr_size(items) > 0;
    for (yyjson_val *object; is_deserted && (object = yyjson_arr_iter_next(&each));) {
        is_deserted = is_record(lock, object) || is_dead_row(lock, object, answer->date_s);
    }
    if (!is_deserted) {
        move_on(seat, answer);
        return;
    }
    yyjson_doc_free(sweep->document);
    sweep->document = answer->document;
    answer->document = NULL;
    sweep->rows = yyjson_arr_iter_with(items);
    delete_next(seat);
}

static void next_lock(irx_seat *seat)
{
    irx__kube_seat *mine = seat->data;
    while (mine->sweep.left > 0) {
        const irx__kube_listed *lock = &mine->sweep.locks[--mine->sweep.left];
        if (lock->has_expired) {
            irx__kube_list_named(mine->medium, new_request(seat), took_rows, &lock->names);
            return;
        }
    }
    postpone(seat, 1);
}

/* ---- a pass ---------------------------------------------------------------------------------- */

static bool copy_text(yyjson_val *object, const char *path, char *to, size_t room)
{
    const irx__span text = irx__kube_text(object, path);
    snprintf(to, room, "%s", text.text);
    return text.length > 0 && text.length < room;
}

/* False for a Lease that must stay. One that another library has written has a term that is not ours. */
static bool read_lock(const irx__kube_seat *mine, yyjson_val *object, irx__kube_listed *lock)
{
    irx__kube_lease lease;
    const irx_record *record = &lease.ledger.record;
    *lock = (irx__kube_listed){.since_ns = irx__clock_boot_ns()};
    if (!irx__span_is(irx__kube_text(object, IRX__KUBE_LOCK_LABEL), mine->names.label) ||
        irx__kube_lease_read(object, 0, &lease) || lease.our_term != record->term ||
        !irx__sweep_may_delete(record) ||
        !copy_text(object, IRX__KUBE_NAME, lock->names.lease, sizeof lock->names.lease) ||
        !copy_text(object, IRX__KUBE_LABEL, lock->names.label, sizeof lock->names.label) ||
        !copy_text(object, IRX__KUBE_VERSION, lock->version, sizeof lock->version)) {
        return false;
    }
    for (size_t i = 0; i < mine->sweep.count; i++) {
        const irx__kube_listed *before = &mine->sweep.locks[i];
        if (strcmp(before->version, lock->version) == 0 && is_record(before, object)) {
            lock->since_ns = before->since_ns;
            lock->has_expired = irx__sweep_has_expired(record, lock->since_ns);
            break;
        }
    }
    return true;
}

static void took_locks(void *owner, irx__kube_answer *answer)
{
    irx_seat *seat = owner;
    irx__kube_sweep *sweep = sweep_of(seat);
    yyjson_arr_iter items = yyjson_arr_iter_with(yyjson_obj_get(answer->root, "items"));
    const size_t room = items.max < LIST_MAX ? items.max : LIST_MAX;
    irx__kube_listed *locks = room > 0 ? calloc(room, sizeof *locks) : NULL;
    size_t count = 0;
    for (size_t i = 0; locks && i < room; i++) {
        count += read_lock(seat->data, yyjson_arr_iter_next(&items), &locks[count]);
    }
    free(sweep->locks);
    sweep->locks = locks;
    sweep->count = sweep->left = count;
    move_on(seat, answer);
}

/* A list of version 0 would be cheaper, but the server ignores its limit. */
void irx__kube_sweep_if_due(irx_seat *seat)
{
    irx__kube_seat *mine = seat->data;
    if (seat->lock_lease_ns == 0 || mine->sweep.request.answered) {
        return;
    }
    if (mine->sweep.due_ns == 0) {
        postpone(seat, 1);
    } else if (irx__clock_boot_ns() >= mine->sweep.due_ns) {
        irx__kube_ask(mine->medium, new_request(seat), took_locks, IRX_KUBE_GET, NULL,
                      "%s?limit=%d&labelSelector=" IRX__KUBE_LOCK_OF "%%3D%s", mine->medium->leases,
                      LIST_MAX, mine->names.label);
    }
}

/* The next connection may reach a restored store, whose versions mean something else. */
void irx__kube_sweep_drop(irx__kube_seat *mine)
{
    irx__kube_cancel(mine->medium, &mine->sweep.request);
    free(mine->sweep.locks);
    yyjson_doc_free(mine->sweep.document);
    mine->sweep = (irx__kube_sweep){.due_ns = mine->sweep.due_ns};
}
