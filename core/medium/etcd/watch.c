/* Whose end the seats wait for. The watch of the news tells it at once; what it may have missed is
 * asked for, seldom. Decides nothing: a process without a key is gone. */
#include "base/error.h"
#include "medium/etcd/internal.h"

#include <stdlib.h>

enum { HEARD = 40 }; /* the news saves all but one of so many looks */

typedef struct look_question {
    irx__etcd_question base;
    size_t count;
    irx_id processes[IRX__ETCD_ITEMS_MAX];
} look_question;

static void looked(irx_medium *medium, irx__etcd_question *question, const irx__etcd_answer *answer)
{
    const look_question *look = (look_question *)question;
    irx__etcd_found found;
    medium->is_looking = false;
    for (size_t i = 0; i < look->count; i++) {
        const bool told = irx__etcd_find(answer, i, &found);
        free(found.value);
        if (told && found.count == 0) {
            irx__server_gone(medium, look->processes[i]);
        }
    }
}

static void ask(irx_medium *medium, size_t from, size_t count)
{
    char key[IRX__ETCD_KEY_MAX];
    irx__etcd_txn txn;
    irx__etcd_lane *lane = &medium->lanes[IRX_ETCD_COMMAND];
    look_question *look = calloc(1, sizeof *look);
    if (!look || !irx__etcd_txn_begin(&txn)) {
        free(look);
        irx__etcd_fail(lane, IRX_ENOMEM, "out of memory");
        return;
    }
    look->base.answered = looked;
    look->base.recurs = true;
    look->count = count;
    for (size_t i = 0; i < count; i++) {
        look->processes[i] = medium->server.watched[from + i].process;
        irx__etcd_process_key(medium, look->processes[i], key);
        irx__etcd_get(&txn, key, 0);
    }
    medium->is_looking = true;
    irx__etcd_ask_txn(lane, &look->base, &txn);
}

static void look_after(irx_medium *medium, int64_t after_ns)
{
    struct ev_loop *loop = medium->server.config.loop;
    ev_timer_stop(loop, &medium->watch);
    if (after_ns != IRX_NEVER) {
        ev_timer_set(&medium->watch, (double)after_ns * 1e-9, 0.0);
        ev_timer_start(loop, &medium->watch);
    }
}

void irx__etcd_look(irx_medium *medium)
{
    look_after(medium, 0);
}

static void on_watch(struct ev_loop *loop, ev_timer *watcher, int events)
{
    irx_medium *medium = watcher->data;
    const size_t watched = medium->server.watched_count;
    const size_t most = medium->batch.items_max;
    const int64_t every_ns = irx__server_watch_every_ns(medium);
    const bool hears = !irx_id_none(medium->process);
    (void)loop;
    (void)events;
    irx__server_enter(medium);
    look_after(medium, every_ns != IRX_NEVER && hears ? every_ns * HEARD : every_ns);
    if (medium->is_up && medium->lanes[IRX_ETCD_COMMAND].is_ready && !medium->is_looking) {
        for (size_t from = 0; from < watched; from += most) {
            ask(medium, from, watched - from < most ? watched - from : most);
        }
    }
    irx__server_leave(medium);
}

void irx__etcd_watch(irx_medium *medium, irx_seat *seat, irx_id process, int64_t every_ns)
{
    if (irx__server_watch(medium, seat, process, every_ns) != 0) {
        irx__etcd_fail(&medium->lanes[IRX_ETCD_COMMAND], IRX_ENOMEM, "out of memory");
    }
    irx__etcd_look(medium);
}

void irx__etcd_unwatch(irx_medium *medium, irx_seat *seat)
{
    irx__server_unwatch(medium, seat);
}

void irx__etcd_watch_init(irx_medium *medium)
{
    ev_init(&medium->watch, on_watch);
    medium->watch.data = medium;
}
