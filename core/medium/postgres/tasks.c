/* The line of operations and messages before the connection for commands, which carries one
 * statement at a time. Decides what goes first, and what goes together: READs, RENEWs, STRIKEs, or
 * PUBLISHes, of different seats that came while the last statement was under way leave in one, so that
 * a thousand elections cost few round trips. It must never let anything of a seat overtake something
 * else of it, except that what keeps a lease alive passes the seat's publishes and messages. */
#include "medium/postgres/tasks.h"

#include "base/error.h"

#include <stdlib.h>
#include <string.h>

/* Most operations may bring a value and a member table each; how many go together is in
 * medium->readings_max, and renewals would wait behind the others' answer. Kinds that have no
 * statement for many go together as one transaction: a commit on disk for each would
 * take a thousand elections longer than an operation may last. */
enum { RENEWALS_MAX = 1000, TOGETHER_MAX = 50 };

/* From so many seats at one election, their JOINs or LEAVEs share a statement, because each statement
 * rewrites the whole member table. Fewer save more by sharing a commit with other elections. */
enum { CROWD_MIN = 8 };

void irx__pg_append_task(irx_medium *medium, irx__pg_task *task)
{
    IRX__QUEUE_APPEND(&medium->waiting, task);
    if (task->is_send) {
        medium->waiting_bytes += strlen(task->payload);
    }
}

void irx__pg_put_back(irx_medium *medium, irx__pg_task *task)
{
    IRX__QUEUE_PREPEND(&medium->waiting, task);
    if (task->is_send) {
        medium->waiting_bytes += strlen(task->payload);
    }
}

irx__pg_task *irx__pg_take_out(irx_medium *medium, irx__pg_task *task)
{
    IRX__QUEUE_REMOVE(&medium->waiting, task);
    if (task->is_send) {
        medium->waiting_bytes -= strlen(task->payload);
    }
    return task;
}

static bool has_room(irx_medium *medium)
{
    static const size_t most = RENEWALS_MAX;
    irx_error error;
    if (medium->asked) {
        return true;
    }
    medium->asked = calloc(most, sizeof(irx__pg_task *));
    if (!medium->asked) {
        irx__error_set(&error, IRX_ENOMEM, "out of memory for a statement");
        irx__pg_fail(irx__pg_command(medium), &error);
        return false;
    }
    return true;
}

bool irx__pg_takes_many(irx_op_kind kind)
{
    return kind == IRX_OP_READ || kind == IRX_OP_RENEW || kind == IRX_OP_STRIKE ||
           kind == IRX_OP_PUBLISH;
}

/* How many operations of its kind may leave in one transaction. */
static size_t most_of_kind(const irx_medium *medium, irx_op_kind kind)
{
    const irx__pg_connection *connection = &medium->connections[IRX_CHANNEL_COMMAND];
    if (kind == IRX_OP_RENEW) {
        return RENEWALS_MAX;
    }
    if (irx__pg_takes_many(kind)) {
        return medium->readings_max;
    }
    if (!irx__pg_is_prepared(connection, (unsigned)kind)) {
        return 1;
    }
    return medium->readings_max < TOGETHER_MAX ? medium->readings_max : TOGETHER_MAX;
}

static bool is_of_crowd(const irx__pg_task *task)
{
    return !task->is_send && (task->op.kind == IRX_OP_JOIN || task->op.kind == IRX_OP_LEAVE) &&
           task->ear->seats >= CROWD_MIN;
}

/* How many operations may leave together with this one, itself among them. */
static size_t most_with(const irx_medium *medium, const irx__pg_task *first)
{
    if (first->is_send || first->alone) {
        return 1;
    }
    if (is_of_crowd(first)) { /* the first one alone creates the row */
        return first->ear->table.is_stored ? medium->readings_max : 1;
    }
    size_t most = most_of_kind(medium, first->op.kind);
    return first->company > 0 && first->company < most ? first->company : most;
}

static bool goes_with(const irx__pg_task *task, const irx__pg_task *first)
{
    return !task->is_send && !task->alone && task->op.kind == first->op.kind &&
           task->company == first->company && irx_id_equal(task->op.epoch, first->op.epoch) &&
           (task->ear == first->ear || (!is_of_crowd(task) && !is_of_crowd(first)));
}

static void forget_waits(irx_medium *medium)
{
    for (irx_seat *seat = medium->server.seats.first; seat; seat = seat->next) {
        irx__pg_seat_of(seat)->waits = false;
    }
}

/* Each of these may wait for NOTIFY's lock, and no renewal or reading depends on one. */
static bool is_applications(const irx__pg_task *task)
{
    return task->is_send || task->op.kind == IRX_OP_PUBLISH;
}

/* What can go with the first. A seat of which something stays behind stays behind altogether, unless
 * the first `overtakes` that. */
static void gather_others(irx_medium *medium, const irx__pg_task *first, size_t most,
                          bool overtakes)
{
    size_t bytes = first->op.length;
    irx__pg_seat_of(first->seat)->waits = true;
    for (irx__pg_task *task = medium->waiting.first, *next; task && medium->asked_count < most;
         task = next) {
        next = task->next;
        if (!task->seat) {
            free(irx__pg_take_out(medium, task));
            continue;
        }
        irx__pg_seat *mine = irx__pg_seat_of(task->seat);
        bool taken = !mine->waits && goes_with(task, first) &&
                     bytes + task->op.length <= IRX_PG_VALUES_BYTES_MAX;
        mine->waits = mine->waits || !overtakes || !is_applications(task);
        if (taken) {
            bytes += task->op.length;
            medium->asked[medium->asked_count++] = irx__pg_take_out(medium, task);
        }
    }
    forget_waits(medium);
}

static bool is_renewal(const irx__pg_task *task)
{
    return !task->is_send && !task->alone && task->op.kind == IRX_OP_RENEW;
}

/* A run whose end is not recorded before its process exits is repeated. */
static bool is_last_write(const irx__pg_task *task)
{
    return task->hurries && !task->is_send && !task->alone && task->op.kind == IRX_OP_PUBLISH;
}

static bool never_waits(const irx__pg_task *task)
{
    return !is_applications(task) && !task->alone && irx__pg_takes_many(task->op.kind);
}

/* The first of this kind before which only publishes and messages of its seat wait, or null. */
static irx__pg_task *find_first(irx_medium *medium, bool (*is_meant)(const irx__pg_task *))
{
    irx__pg_task *task = medium->waiting.first;
    while (task && (!task->seat || irx__pg_seat_of(task->seat)->waits || !is_meant(task))) {
        if (task->seat && !is_applications(task)) {
            irx__pg_seat_of(task->seat)->waits = true;
        }
        task = task->next;
    }
    forget_waits(medium);
    return task;
}

/* What leaves out of turn, or null. A leadership lasts only while it is renewed: renewals go before whatever a
 * thousand other elections begin with. And after a wait for a lock, in which nothing else could be
 * asked, what never waits goes first: of many rows that somebody holds, the waits would take all
 * the time that the others' leases have. */
static irx__pg_task *find_urgent(irx_medium *medium)
{
    irx__pg_task *next = medium->was_last_write ? NULL : find_first(medium, is_last_write);
    medium->was_last_write = next;
    next = next ? next : find_first(medium, is_renewal);
    if (!next && medium->waited) {
        next = find_first(medium, never_waits);
    }
    return next;
}

/* In one order for all who lock many rows, so that no two wait for each other. */
static int by_name(const void *left, const void *right)
{
    const irx__pg_task *const *one = left;
    const irx__pg_task *const *other = right;
    return strcmp((*one)->seat->name, (*other)->seat->name);
}

bool irx__pg_gather(irx_medium *medium)
{
    while (medium->waiting.first && !medium->waiting.first->seat) {
        free(irx__pg_take_out(medium, medium->waiting.first));
    }
    if (!medium->waiting.first || !has_room(medium)) {
        return false;
    }
    medium->asked_crowd = false;
    medium->asked_mixed = irx__pg_hurry_gather(medium);
    if (medium->asked_mixed) {
        return true;
    }
    irx__pg_task *urgent = medium->waiting.first->was_passed ? NULL : find_urgent(medium);
    irx__pg_task *first = irx__pg_take_out(medium, urgent ? urgent : medium->waiting.first);
    /* Readings keep their turn after a renewal: a leader does not renew while it waits for one. */
    medium->waited = first->alone || (medium->waited && is_renewal(first));
    medium->asked[0] = first;
    medium->asked_count = 1;
    size_t most = most_with(medium, first);
    if (most > 1) {
        gather_others(medium, first, most, urgent);
    }
    medium->asked_crowd = medium->asked_count > 1 && is_of_crowd(first);
    if (medium->asked_count > 1 && !medium->asked_crowd && !irx__pg_takes_many(first->op.kind)) {
        qsort(medium->asked, medium->asked_count, sizeof *medium->asked, by_name);
    }
    return true;
}

void irx__pg_settle_asked(irx_medium *medium, size_t index)
{
    free(medium->asked[index]);
    medium->asked[index] = NULL;
}

static void forget_seat(irx__pg_task *task, const irx_seat *seat)
{
    const irx__pg_ear *ear = irx__pg_seat_of(seat)->ear;
    if (task->seat == seat) {
        task->seat = NULL;
    }
    if (task->ear == ear && ear->seats == 1) {
        task->ear = NULL;
    }
}

void irx__pg_forget_seat(irx_medium *medium, const irx_seat *seat)
{
    for (irx__pg_task *task = medium->waiting.first; task; task = task->next) {
        forget_seat(task, seat);
    }
    for (size_t i = 0; i < medium->asked_count; i++) {
        if (medium->asked[i]) {
            forget_seat(medium->asked[i], seat);
        }
    }
}

void irx__pg_drop_tasks(irx_medium *medium)
{
    while (medium->waiting.first) {
        free(irx__pg_take_out(medium, medium->waiting.first));
    }
    for (size_t i = 0; i < medium->asked_count; i++) {
        irx__pg_settle_asked(medium, i);
    }
    medium->asked_count = 0;
    ev_timer_stop(medium->server.config.loop, &medium->deadline);
}
