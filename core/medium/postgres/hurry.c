/* A member that is stopping has seconds left, and needs operations of several kinds. Each kind would take a round
 * trip, and renewals would overtake them all. So while one of them waits, a short line leaves as one transaction. If that
 * is refused, each task goes again by itself. */
#include "medium/postgres/tasks.h"
#include "os/clock.h"

#include <string.h>

enum { LINE_MAX_TASKS = 50, PAUSE_SHARE = 32, PAUSE_LEAST_NS = 1000000, PAUSE_MOST_NS = 10000000 };

static bool can_mix(const irx__pg_task *task)
{
    if (task->alone || task->company > 0 || task->locks || task->refused) {
        return false;
    }
    const irx_op_kind kind = task->op.kind;
    return task->is_send ||
           (kind != IRX_OP_CLAIM && kind != IRX_OP_CLAIM_IF_GONE && kind != IRX_OP_CREATE);
}

static bool is_hurried(const irx_medium *medium)
{
    bool hurries = false;
    size_t count = 0, bytes = 0;
    for (const irx__pg_task *task = medium->waiting.first; task; task = task->next) {
        bytes += task->op.length;
        count++;
        if (count > LINE_MAX_TASKS || count > medium->readings_max ||
            bytes > IRX_PG_VALUES_BYTES_MAX) {
            return false;
        }
        hurries = hurries || (task->seat && task->hurries);
    }
    return hurries;
}

/* An answer lets a page, a lock and the leadership be released, each in another turn of the loop. */
bool irx__pg_hurry_pauses(irx_medium *medium)
{
    const int64_t share_ns = (medium->answered_ns - medium->asked_ns) / PAUSE_SHARE;
    const int64_t left_ns = medium->answered_ns +
                            (share_ns < PAUSE_MOST_NS ? share_ns : PAUSE_MOST_NS) -
                            irx__clock_boot_ns();
    if (left_ns < PAUSE_LEAST_NS || !is_hurried(medium)) {
        return false;
    }
    struct ev_loop *loop = medium->server.config.loop;
    ev_timer_stop(loop, &medium->soon);
    ev_now_update(loop);
    ev_timer_set(&medium->soon, (double)left_ns * 1e-9, 0.0);
    ev_timer_start(loop, &medium->soon);
    return true;
}

/* Messages come first, because the last row decides how many columns an answer has. Rows are locked in the order of
 * their names, as by everybody else. */
static bool goes_before(const irx__pg_task *task, const irx__pg_task *other)
{
    return !other->is_send && (task->is_send || strcmp(task->seat->name, other->seat->name) < 0);
}

/* Nothing of a seat overtakes anything else of it. A transaction would deliver two equal messages as one. */
static bool may_join(const irx_medium *medium, const irx__pg_task *task)
{
    for (const irx__pg_task *left = medium->waiting.first; left != task; left = left->next) {
        if (left->seat == task->seat) {
            return false;
        }
    }
    for (size_t i = 0; i < medium->asked_count; i++) {
        const irx__pg_task *taken = medium->asked[i];
        if (task->is_send && taken->seat == task->seat &&
            (taken->is_send || taken->op.kind == IRX_OP_PUBLISH)) {
            return false;
        }
    }
    return task->seat && can_mix(task);
}

/* What cannot be mixed is passed once, and then has its turn. */
bool irx__pg_hurry_gather(irx_medium *medium)
{
    irx__pg_task *first = medium->waiting.first;
    irx__pg_command(medium)->hurries = is_hurried(medium);
    if (!irx__pg_command(medium)->hurries || first->was_passed) {
        return false;
    }
    first->was_passed = !can_mix(first);
    medium->asked_count = 0;
    for (irx__pg_task *task = medium->waiting.first, *next; task; task = next) {
        next = task->next;
        if (!may_join(medium, task)) {
            continue;
        }
        size_t at = medium->asked_count++;
        for (; at > 0 && goes_before(task, medium->asked[at - 1]); at--) {
            medium->asked[at] = medium->asked[at - 1];
        }
        medium->asked[at] = irx__pg_take_out(medium, task);
    }
    return medium->asked_count > 0;
}
