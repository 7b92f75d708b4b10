/* What the statements answered, told to the seats that asked. Decides only what an answer says:
 * FAILED where surely nothing was applied, UNKNOWN where it may have been; and whether what was
 * learned in the greeting still holds. It must never tell a result twice, nor to a seat that has
 * left. */
#include "base/error.h"
#include "medium/postgres/answer.h"
#include "medium/postgres/tasks.h"
#include "os/clock.h"

#include <stdlib.h>
#include <string.h>

/* ---- results --------------------------------------------------------------------------------- */

void irx__pg_tell_failure(irx_medium *medium, const irx__pg_task *task, irx_outcome outcome,
                          const irx_error *why)
{
    irx__tell_failure(medium, task->seat, &task->op, outcome, why);
}

void irx__pg_tell_sent(irx_medium *medium, const irx__pg_task *task, int code)
{
    const irx_sink *sink = &medium->server.config.sink;
    if (task->ticket != 0) {
        sink->sent(sink->owner, task->seat, task->ticket, code);
        medium->told_ns = irx__clock_boot_ns();
    }
}

static int tell_answer(irx_medium *medium, const irx__pg_task *task, irx__answer *answer,
                       irx_error *why)
{
    irx_seat *seat = task->seat;
    int code = irx__answer_check(medium, &task->op, answer, why);
    if (code != 0) {
        return code;
    }
    if (irx__answer_lacks_value(seat, &task->op, answer)) {
        return irx__error_set(why, IRX_EFOREIGN,
                              "table %.120s: the row of \"%.128s\" has a value_term, but no value",
                              medium->texts.ledger, seat->name);
    }
    if (answer->result.status != IRX_RESULT_EPOCH &&
        !irx__pg_table_hand(&task->ear->table, answer, seat)) {
        return irx__error_set(why, IRX_EFOREIGN,
                              "table %.120s: the members of \"%.128s\" cannot be read",
                              medium->texts.ledger, seat->name);
    }
    if (task->op.kind != IRX_OP_READ) {
        irx__pg_seat_of(seat)->last_blocked_ns = 0;
    }
    code = irx__answer_tell(medium, seat, &task->op, answer, why);
    if (code == 0) {
        medium->told_ns = irx__clock_boot_ns();
    }
    return code;
}

/* ---- answers --------------------------------------------------------------------------------- */

static void take_send_row(irx_medium *medium, const irx__pg_rows *rows, int row)
{
    irx__pg_task *task = medium->asked[row];
    medium->asked[row] = NULL;
    size_t length = 0;
    const char *left = rows->columns >= 1 ? rows->cell(rows->source, row, 0, &length) : NULL;
    if (task->seat) {
        irx__pg_tell_sent(medium, task, !left ? IRX_EPROTOCOL : left[0] == 't' ? 0 : IRX_ENOMEMBER);
    }
    free(task);
}

/* One row of an answer; the task that it answers is settled by it. *another: the store that answers
 * is not the one that was greeted. */
static void take_row(irx_medium *medium, const irx__pg_rows *rows, int row, bool *another)
{
    size_t count = medium->asked_count;
    irx__pg_whose whose;
    irx__answer answer;
    irx_error why;
    /* Rows are in the order of the questions; the answer says so itself, and is checked. */
    const irx__pg_task *expected = (size_t)row < count ? medium->asked[row] : NULL;
    if (expected && expected->is_send) {
        take_send_row(medium, rows, row);
        return;
    }
    const char *name = expected && expected->seat ? expected->seat->name : "";
    int code =
        irx__pg_read_answer(rows, row, count, medium->texts.ledger, name, &whose, &answer, &why);
    if (expected && (medium->asked_mixed || !irx__pg_takes_many(expected->op.kind))) {
        whose.index = (size_t)row; /* an answer of its own, to one question */
    }
    irx__pg_task *task = whose.index < count ? medium->asked[whose.index] : NULL;

    /* Even if its seat has left: the rows behind it rely on its member table. */
    if (task && task->ear && code == 0 && !irx__pg_table_keep(&task->ear->table, &answer)) {
        code = irx__error_set(&why, IRX_ENOMEM, "out of memory for a member table");
    }
    if (!task || !task->seat) {
        irx__answer_free(&answer);
        return;
    }
    if (code == 0 && whose.busy) {
        task->busy = true; /* put back when all rows have been taken */
        irx__answer_free(&answer);
        return;
    }
    medium->asked[whose.index] = NULL;
    *another = *another || (code == 0 && !irx_id_equal(answer.result.epoch, medium->epoch));
    if (code == IRX_EFULL) {
        task->ear->table.is_stored = true;
        irx__error_set(&why, code, "the member table of \"%.128s\" is full: max_members is %u",
                       task->seat->name, (unsigned)medium->server.config.max_members);
    }
    if (code == 0) {
        code = tell_answer(medium, task, &answer, &why);
    }
    if (code != 0) {
        irx__tell_unreadable(medium, task->seat, &task->op, &answer, &why);
    }
    free(task);
}

static irx_op_kind kind_asked(const irx_medium *medium)
{
    for (size_t i = 0; i < medium->asked_count; i++) {
        if (medium->asked[i]) {
            return medium->asked[i]->op.kind;
        }
    }
    return IRX_OP_READ;
}

/* Did what is under way wait for one row, and for nothing else as long? */
static bool waits_for_row(const irx_medium *medium)
{
    const irx__pg_task *task = medium->asked_count == 1 ? medium->asked[0] : NULL;
    return task && !task->is_send && (task->alone || task->op.kind == IRX_OP_RENEW);
}

/* A wait for a row keeps whatever else the process asks waiting. One that was in vain is therefore
 * followed by a while without any: what finds its row held then has failed, and is asked again by
 * its engine. Not so after a wait for the lock of all notifications, which renewals do not take. */
static void note_wait(irx_medium *medium, const irx__pg_outcome *outcome)
{
    if (strcmp(outcome->sqlstate, "55P03") == 0) {
        medium->waited = true;
        if (waits_for_row(medium)) {
            medium->no_wait_until_ns =
                irx__clock_boot_ns() + 3 * medium->server.config.heartbeat_ns;
        }
    }
}

/* A process with one election has no other lease to protect. If it did not wait, the joins of a crowd
 * would keep the row locked at every attempt to renew. */
bool irx__pg_may_wait(const irx_medium *medium)
{
    const bool has_one_election = medium->ears.first && !medium->ears.first->next;
    return has_one_election || irx__clock_boot_ns() >= medium->no_wait_until_ns;
}

/* Members that start together wait for one another's commits, which a slow disk makes longer than
 * lock_timeout. That is an error only if it lasts, and then well before a lease ends. */
static void tell_blocked(irx_medium *medium, const irx__pg_task *task, const irx_error *why)
{
    irx__pg_seat *own = irx__pg_seat_of(task->seat);
    const int64_t now_ns = irx__clock_boot_ns(), timeout_ns = task->seat->timeout_ns;
    if (own->last_blocked_ns == 0 || now_ns - own->last_blocked_ns > 2 * timeout_ns) {
        own->first_blocked_ns = now_ns;
    }
    own->last_blocked_ns = now_ns;
    irx_result result = {.status = IRX_RESULT_FAILED,
                         .is_contended = now_ns - own->first_blocked_ns < timeout_ns / 4};
    irx__tell_result(medium, task->seat, &task->op, &result, why);
}

static void tell_held(irx_medium *medium, const irx__pg_task *task)
{
    irx_error why;
    irx__error_set(&why, IRX_EUNAVAILABLE,
                   "%.120s: another transaction holds the row of \"%.128s\" (see pg_locks)",
                   medium->server.config.url->shown, task->seat->name);
    tell_blocked(medium, task, &why);
}

/* Is a refusal that several met about one of them, as far as it says? A name that the database can
 * not write, a row that breaks a constraint, that somebody's trigger or policy refuses. What else
 * is refused is refused to all. */
static bool is_about_one(const irx__pg_outcome *outcome)
{
    static const char *const states[] = {"22", "23", "P0", "42501", NULL};
    for (const char *const *state = states; *state; state++) {
        if (strncmp(outcome->sqlstate, *state, strlen(*state)) == 0) {
            return true;
        }
    }
    return false;
}

/* What went together was refused, for one of them: how many of them may next go together. 0: it is
 * told. Those of one statement are halved, so that the one of a thousand is found in ten steps;
 * statements that were one transaction were few. */
static size_t company_next(const irx_medium *medium, const irx__pg_outcome *outcome)
{
    if (outcome->rows || !outcome->harmless || medium->asked_count < 2) {
        return 0;
    }
    if (medium->asked_mixed || !irx__pg_takes_many(kind_asked(medium))) {
        return !medium->asked_crowd || is_about_one(outcome) ? 1 : 0;
    }
    return is_about_one(outcome) ? medium->asked_count / 2 : 0;
}

/* One without an answer, which somebody waits for: true if it is to be asked again. The busy ones
 * wait for their rows, each by itself. */
static bool goes_again(const irx_medium *medium, irx__pg_task *task, size_t company)
{
    const bool always_waits = task->op.kind == IRX_OP_JOIN || task->op.kind == IRX_OP_PUBLISH;
    bool again = company > 0 || (task->busy && (always_waits || irx__pg_may_wait(medium)));
    if (again) {
        task->alone = task->alone || task->busy || !irx__pg_takes_many(task->op.kind);
        task->company = company;
        task->busy = false;
    }
    return again;
}

static void tell_rest(irx_medium *medium, const irx__pg_task *task, const irx__pg_outcome *outcome)
{
    irx_outcome status = IRX_RESULT_UNKNOWN;
    irx_error why = outcome->why;

    if (task->is_send) {
        irx__pg_tell_sent(medium, task, outcome->rows ? IRX_EPROTOCOL : why.code);
        return;
    }
    if (task->busy) {
        tell_held(medium, task);
        return;
    }
    if (outcome->rows) {
        irx__error_set(&why, IRX_EPROTOCOL, "%.160s left a request unanswered",
                       medium->server.config.url->shown);
    }
    if (task->op.kind == IRX_OP_READ || (!outcome->rows && outcome->harmless)) {
        status = IRX_RESULT_FAILED; /* a reading has nothing to apply */
    }
    if (status == IRX_RESULT_FAILED && strcmp(outcome->sqlstate, "55P03") == 0) {
        tell_blocked(medium, task, &why);
    } else {
        irx__pg_tell_failure(medium, task, status, &why);
    }
}

/* Those without an answer. */
static void settle_rest(irx_medium *medium, const irx__pg_outcome *outcome)
{
    uint64_t serial = irx__pg_command(medium)->serial;
    size_t company = company_next(medium, outcome);

    for (size_t i = medium->asked_count; i-- > 0;) { /* so that the first is put back last */
        irx__pg_task *task = medium->asked[i];
        medium->asked[i] = NULL;
        if (task && task->seat && goes_again(medium, task, company)) {
            irx__pg_put_back(medium, task);
            continue;
        }
        if (task && task->seat) {
            tell_rest(medium, task, outcome);
        }
        free(task);
        if (irx__pg_command(medium)->serial != serial) {
            return;
        }
    }
    medium->asked_count = 0;
}

/* The table was dropped, made anew or bent under us, or the server is not the one that was greeted:
 * what was learned then, the channels' names too, is no longer so. */
static void greet_anew(irx_medium *medium, const irx_error *why)
{
    irx__pg_fail(irx__pg_command(medium), why);
    if (irx__pg_presence(medium)->state != IRX_PG_CLOSED) {
        irx__pg_fail(irx__pg_presence(medium), why);
    }
}

/* Is it the table itself that a statement was refused for? */
static bool lacks_table(const irx__pg_outcome *outcome)
{
    static const char *const states[] = {"42P01", "42703", "42804", "3F000", NULL};
    for (const char *const *state = states; *state && !outcome->rows; state++) {
        if (strcmp(outcome->sqlstate, *state) == 0) {
            return true;
        }
    }
    return false;
}

/* Was a statement refused for what the server is? Behind a pooler it may be another one than was
 * greeted. A standby refuses writes as read-only, and to tell its epoch, which readings ask for, as
 * a thing that recovery does not let it do; to a write the latter may mean something else. */
static bool is_misplaced(const irx__pg_outcome *outcome, bool reading)
{
    return !outcome->rows && (strcmp(outcome->sqlstate, "25006") == 0 ||
                              (reading && strcmp(outcome->sqlstate, "55000") == 0));
}

void irx__pg_answered(irx_medium *medium, const irx__pg_outcome *outcome)
{
    uint64_t serial = irx__pg_command(medium)->serial;
    const irx__pg_rows *rows = outcome->rows;
    irx_error why = outcome->why;
    bool planned = medium->asked_count == 0; /* ahead: a refusal is told when it is asked */
    bool another = false;
    bool misplaced =
        is_misplaced(outcome, !medium->asked_mixed && kind_asked(medium) == IRX_OP_READ);

    medium->answers++;
    medium->answered_ns = irx__clock_boot_ns();
    note_wait(medium, outcome);
    if (medium->asked_count == 1 && medium->asked[0]->locks) {
        irx__pg_task *task = medium->asked[0];
        medium->asked_count = 0;
        if (task->seat) {
            medium->told_ns = irx__clock_boot_ns();
            another = irx__pg_tell_locks(task->locks, outcome);
        }
        free(task);
    } else {
        for (int row = 0; rows && row < rows->rows; row++) {
            take_row(medium, rows, row, &another);
            if (irx__pg_command(medium)->serial != serial) {
                return;
            }
        }
        settle_rest(medium, outcome);
    }
    if (irx__pg_command(medium)->serial != serial) {
        return;
    }
    if (another) {
        irx__error_set(&why, IRX_EUNAVAILABLE, "%.120s: the table %.120s has been replaced",
                       medium->server.config.url->shown, medium->texts.ledger);
    }
    if (another || misplaced || (!planned && lacks_table(outcome))) {
        greet_anew(medium, &why);
    } else {
        irx__pg_later(medium); /* what the results made engines ask goes together */
    }
}
