/* Operations and messages as statements on the connection for commands: one is under way at a time,
 * the others wait in line. Decides when the next one leaves and when an answer is late; it must
 * never send an operation twice, but for one of many that found its row locked and so did
 * nothing: that one is asked again by itself, and waits for the row. What the answers say is
 * result.c's. */
#include "base/base64.h"
#include "base/error.h"
#include "medium/postgres/question.h"
#include "medium/postgres/tasks.h"
#include "medium/postgres/transaction.h"
#include "os/clock.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- questions ------------------------------------------------------------------------------- */

static void fail(irx_medium *medium, int code, const char *what)
{
    irx_error error;
    irx__error_set(&error, code, "%.160s: %.160s", medium->server.config.url->shown, what);
    irx__pg_fail(irx__pg_command(medium), &error);
}

enum { KEY_SIZE = 24, SEND_VALUES = 3 };

static irx__pg_values values_of_send(const irx__pg_task *task, char key[KEY_SIZE])
{
    if (task->audience) {
        return (irx__pg_values){.count = SEND_VALUES,
                                .list = {task->seat->name, task->payload,
                                         task->audience == IRX_TO_FOLLOWERS ? "1" : "0"}};
    }
    snprintf(key, KEY_SIZE, "%lld", (long long)irx__pg_process_key(task->process));
    return (irx__pg_values){.count = SEND_VALUES,
                            .list = {task->channel, task->payload, task->everybody ? NULL : key}};
}

static unsigned statement_of_task(const irx__pg_task *task)
{
    return task->audience ? IRX_PG_SEND_ALL : task->is_send ? IRX_PG_SEND : (unsigned)task->op.kind;
}

static void ask_send(irx_medium *medium, const irx__pg_task *task)
{
    const irx__pg_statement statement = irx__pg_statement_of(medium, statement_of_task(task));
    char key[KEY_SIZE];
    const irx__pg_values values = values_of_send(task, key);
    irx__pg_ask(irx__pg_command(medium), &statement, values.count, values.list);
}

/* One transaction, with a statement for each task. */
static void ask_together(irx_medium *medium, const irx__pg_question *questions, size_t count)
{
    irx__pg_connection *connection = irx__pg_command(medium);
    irx__pg_text text = {0};
    bool good = true;

    for (size_t i = 0; i < count && good; i++) {
        const irx__pg_task *task = medium->asked[i];
        const irx__pg_statement statement = irx__pg_statement_of(medium, statement_of_task(task));
        char key[KEY_SIZE];
        irx__pg_values values = task->is_send ? values_of_send(task, key) : (irx__pg_values){};
        good = task->is_send ||
               irx__pg_values_of(&values, &questions[i], 1, medium->server.config.max_members) == 0;
        if (good) {
            irx__pg_put_statement(&text, connection, &statement, values.count, values.list);
            irx__pg_values_free(&values);
        }
    }
    char *whole = irx__pg_text_end(&text);
    if (!good || !whole) {
        fail(medium, IRX_ENOMEM, "out of memory for a statement");
    } else {
        irx__pg_say_many(connection, whole, (int)count);
    }
    free(whole);
}

static unsigned statement_for(const irx_medium *medium)
{
    const irx_op_kind kind = medium->asked[0]->op.kind;
    if (medium->asked_crowd && kind == IRX_OP_JOIN) {
        return IRX_PG_JOIN_MANY;
    }
    if (kind == IRX_OP_PUBLISH && medium->asked_count > 1) {
        return IRX_PG_PUBLISH_MANY;
    }
    const bool waits = kind == IRX_OP_RENEW && medium->asked_count == 1 && irx__pg_may_wait(medium);
    return waits ? IRX_PG_RENEW_ONE : (unsigned)kind;
}

static void ask_operations(irx_medium *medium)
{
    irx__pg_task *const *tasks = medium->asked;
    size_t count = medium->asked_count;
    irx__pg_question *questions = calloc(count, sizeof *questions);
    const bool is_one =
        !medium->asked_mixed && (medium->asked_crowd || irx__pg_takes_many(tasks[0]->op.kind));
    irx__pg_values values;

    if (!questions) {
        fail(medium, IRX_ENOMEM, "out of memory for a statement");
        return;
    }
    for (size_t i = 0; i < count; i++) {
        const irx_seat *seat = tasks[i]->seat;
        irx__pg_ear *ear = tasks[i]->ear;
        questions[i] = (irx__pg_question){
            .op = &tasks[i]->op,
            .name = seat->name,
            .label = seat->label,
            .channel = ear->channel,
            .meta = seat->meta,
            .meta_length = seat->meta_length,
            .members_version =
                ear->table.is_asked ? "-1" : ear->table.version, /* see members.sql */
            .value_version = seat->value_version,
            .is_mixed = medium->asked_mixed && count > 1,
        };
        ear->table.is_asked = is_one;
    }
    for (size_t i = 0; i < count; i++) {
        tasks[i]->ear->table.is_asked = false;
    }
    if (medium->asked_mixed || (count > 1 && !is_one)) {
        ask_together(medium, questions, count);
    } else if (irx__pg_values_of(&values, questions, count, medium->server.config.max_members) !=
               0) {
        fail(medium, IRX_ENOMEM, "out of memory for a statement");
    } else {
        const irx__pg_statement statement = irx__pg_statement_of(medium, statement_for(medium));
        irx__pg_ask(irx__pg_command(medium), &statement, values.count, values.list);
        irx__pg_values_free(&values);
    }
    free(questions);
}

/* Others are answered, so that the connection is good: this one's turn did not come. */
static bool is_outpaced(const irx_medium *medium, const irx__pg_task *task)
{
    return task->since != medium->answers;
}

/* Its time limit counts from `from_ns`, as far as the seat's patience goes. */
static int64_t postponed_ns(const irx__pg_task *task, int64_t from_ns)
{
    const int64_t at_ns = from_ns + task->limit_ns;
    if (at_ns <= task->op.deadline_ns) {
        return task->op.deadline_ns;
    }
    return at_ns < task->latest_ns ? at_ns : task->latest_ns;
}

/* When something that waits is told of. Outpaced it comes long before the engine, which would give
 * up a connection that works with all that waits for it: what does leave has more time than a
 * statement waits for a lock. An operation is given a heartbeat at least. The runtime postpones the
 * engine's deadline in the same way, and no engine waits for a PUBLISH. */
static int64_t waits_until_ns(const irx_medium *medium, const irx__pg_task *task)
{
    if (task->is_send || !task->seat) {
        return IRX_NEVER;
    }
    if (!is_outpaced(medium, task)) {
        return task->op.deadline_ns + IRX__GRACE_NS;
    }
    const int64_t deadline_ns =
        task->op.kind == IRX_OP_PUBLISH ? task->latest_ns : postponed_ns(task, medium->told_ns);
    return deadline_ns - medium->server.config.heartbeat_ns * 3 / 4;
}

static int64_t asked_until_ns(const irx__pg_task *task)
{
    bool told = !task || task->is_send || task->expired;
    return told ? IRX_NEVER : task->op.deadline_ns + IRX__GRACE_NS;
}

/* The earliest deadline of all that waits or is under way. */
static void arm_deadline(irx_medium *medium)
{
    int64_t earliest_ns = IRX_NEVER;
    for (const irx__pg_task *task = medium->waiting.first; task; task = task->next) {
        int64_t until_ns = waits_until_ns(medium, task);
        earliest_ns = until_ns < earliest_ns ? until_ns : earliest_ns;
    }
    for (size_t i = 0; i < medium->asked_count; i++) {
        int64_t until_ns = asked_until_ns(medium->asked[i]);
        earliest_ns = until_ns < earliest_ns ? until_ns : earliest_ns;
    }
    ev_timer_stop(medium->server.config.loop, &medium->deadline);
    if (earliest_ns != IRX_NEVER) {
        int64_t left_ns = earliest_ns - irx__clock_boot_ns();
        ev_now_update(medium->server.config.loop);
        ev_timer_set(&medium->deadline, left_ns <= 0 ? 0.0 : (double)left_ns * 1e-9, 0.0);
        ev_timer_start(medium->server.config.loop, &medium->deadline);
    }
}

/* What leaves has its whole time limit for the answer. */
static void start_limits(irx_medium *medium)
{
    const int64_t now_ns = irx__clock_boot_ns();
    for (size_t i = 0; i < medium->asked_count; i++) {
        irx__pg_task *task = medium->asked[i];
        task->op.deadline_ns =
            postponed_ns(task, task->op.kind == IRX_OP_PUBLISH ? now_ns : medium->told_ns);
    }
}

void irx__pg_pump(irx_medium *medium)
{
    irx__pg_connection *connection = irx__pg_command(medium);
    uint64_t serial = connection->serial;

    while (connection->serial == serial && connection->state == IRX_PG_READY && !connection->busy &&
           !connection->has_failed && !irx__pg_hurry_pauses(medium) && irx__pg_gather(medium)) {
        irx__pg_task *first = medium->asked[0];
        medium->asked_ns = irx__clock_boot_ns();
        if (first->refused) {
            medium->asked_count = 0; /* nothing is asked, so the next one may */
            irx__pg_tell_sent(medium, first, IRX_EFULL);
            free(first);
        } else if (first->locks) {
            if (!irx__pg_ask_locks(medium, first)) {
                fail(medium, IRX_ENOMEM, "out of memory for a statement");
            }
        } else if (first->is_send && !medium->asked_mixed) {
            ask_send(medium, first);
        } else {
            start_limits(medium);
            ask_operations(medium);
        }
    }
    if (connection->serial == serial) {
        if (!medium->waiting.first) {
            irx__pg_plan_ahead(medium);
        }
        arm_deadline(medium);
    }
}

/* ---- deadlines ------------------------------------------------------------------------------- */

/* *waits: it has not left. */
static irx__pg_task *find_expired(irx_medium *medium, int64_t now_ns, bool *waits)
{
    *waits = false;
    for (size_t i = 0; i < medium->asked_count; i++) {
        if (asked_until_ns(medium->asked[i]) <= now_ns) {
            return medium->asked[i];
        }
    }
    for (irx__pg_task *task = medium->waiting.first; task; task = task->next) {
        if (waits_until_ns(medium, task) <= now_ns) {
            *waits = true;
            return task;
        }
    }
    return NULL;
}

/* Told: surely nothing was applied of what never left; the engine asks again a little later. */
static void tell_late(irx_medium *medium, const irx__pg_task *task, bool waits)
{
    const char *shown = medium->server.config.url->shown;
    irx_error why;
    if (waits && is_outpaced(medium, task)) {
        irx__error_set(&why, IRX_EUNAVAILABLE, "%.160s: too many concurrent requests; %s", shown,
                       task->op.kind == IRX_OP_PUBLISH ? "the value was not written" : "retrying");
        irx__pg_tell_failure(medium, task, IRX_RESULT_FAILED, &why);
    } else {
        irx__error_set(&why, IRX_ETIMEOUT, "%.160s did not answer in time", shown);
        irx__pg_tell_failure(medium, task, IRX_RESULT_UNKNOWN, &why);
    }
}

/* What is told before it left must not leave after that: without a seat it never does. */
static void on_deadline(struct ev_loop *loop, ev_timer *watcher, int events)
{
    irx_medium *medium = watcher->data;
    uint64_t serial = irx__pg_command(medium)->serial;
    int64_t now_ns = irx__clock_boot_ns();
    irx__pg_task *task;
    bool waits;
    (void)loop;
    (void)events;

    irx__server_enter(medium);
    while (irx__pg_command(medium)->serial == serial &&
           (task = find_expired(medium, now_ns, &waits))) {
        irx__pg_task told = *task;
        task->expired = true;
        task->seat = NULL;
        if (told.seat) {
            tell_late(medium, &told, waits);
        }
    }
    if (irx__pg_command(medium)->serial == serial) {
        arm_deadline(medium);
    }
    irx__server_leave(medium);
}

/* ---- what is asked --------------------------------------------------------------------------- */

static irx__pg_task *new_task(irx_medium *medium, irx_seat *seat, size_t payload_length)
{
    irx__pg_task *task = calloc(1, sizeof *task + payload_length + 1);
    if (!task) {
        fail(medium, IRX_ENOMEM, "out of memory for an operation");
        return NULL;
    }
    task->seat = seat;
    task->hurries = seat->hurries;
    task->ear = irx__pg_seat_of(seat)->ear;
    return task;
}

void irx__pg_submit(irx_medium *medium, irx_seat *seat, const irx_op *op)
{
    irx__pg_task *task;
    if (irx__pg_command(medium)->state != IRX_PG_READY) {
        return; /* its end is told, or about to be */
    }
    task = new_task(medium, seat, 0);
    if (task) {
        task->op = *op;
        task->since = medium->answers;
        task->limit_ns = op->deadline_ns - irx__clock_boot_ns();
        task->latest_ns = op->deadline_ns + seat->patience_ns;
        irx__pg_append_task(medium, task);
        irx__pg_later(medium);
    }
}

void irx__pg_submit_locks(irx_medium *medium, irx_seat *seat, struct irx__lock_batch *batch)
{
    const bool is_ready = irx__pg_command(medium)->state == IRX_PG_READY;
    irx__pg_task *task = is_ready ? new_task(medium, seat, 0) : NULL;
    if (task) {
        task->is_send = true;
        task->locks = batch;
        irx__pg_append_task(medium, task);
        irx__pg_later(medium);
    }
}

void irx__pg_send(irx_medium *medium, irx_seat *seat, irx_id to, irx_id process, uint64_t ticket,
                  const void *bytes, size_t length)
{
    irx__pg_task *task;

    assert(length > 0 && IRX_BASE64_LENGTH(length) <= IRX_PG_PAYLOAD_MAX);
    if (irx__pg_command(medium)->state != IRX_PG_READY) {
        return; /* its end is told, or about to be */
    }
    irx_message message;
    unsigned char addressed[IRX_PG_PAYLOAD_MAX];
    const bool is_private = irx_id_none(to) &&
                            irx_message_decode(bytes, length, &message) == IRX_DECODED &&
                            message.kind == IRX_MESSAGE_DATA;
    const irx_audience audience = is_private ? message.audience : 0;
    if (is_private) {
        message.audience = IRX_TO_MEMBER;
        message.to = message.from; /* send_all.sql puts each receiver in its place */
        length = irx_message_encode(&message, addressed, sizeof addressed);
        bytes = addressed;
    }
    bool refused = medium->waiting_bytes + length > IRX_PG_TALK_MAX;
    task = new_task(medium, seat, refused ? 0 : IRX_BASE64_LENGTH(length));
    if (!task) {
        return;
    }
    task->is_send = true;
    task->refused = refused;
    task->everybody = irx_id_none(to);
    task->audience = audience;
    task->process = process;
    task->ticket = ticket;
    if (task->everybody) {
        memcpy(task->channel, irx__pg_seat_of(seat)->ear->channel, sizeof task->channel);
    } else {
        irx__pg_process_channel(process, task->channel);
    }
    if (!refused) {
        irx__base64_encode(bytes, length, task->payload);
    }
    irx__pg_append_task(medium, task);
    irx__pg_later(medium);
}

void irx__pg_operations_init(irx_medium *medium)
{
    medium->readings_max = IRX_PG_READINGS_MAX;
    ev_init(&medium->deadline, on_deadline);
    medium->deadline.data = medium;
}
