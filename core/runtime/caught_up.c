/* The caught-up signal: a member takes part, is connected and knows the leader. A backend whose members
 * keep the data themselves adds its own condition. A wait must never be settled by what was known before
 * a stop or a change of voters. */
#include "runtime/caught_up.h"

#include "base/error.h"
#include "runtime/drive.h"
#include "runtime/election.h"
#include "runtime/state.h"

/* ---- on the loop thread ---------------------------------------------------------------------- */

static bool knows_leader(const irx_election *e)
{
    return e->started && !irx_id_none(e->leader.session); /* only this thread writes them */
}

/* Parts have values of their own. A part without a leader is copied by nobody, so waiting for it would
 * never end. */
static bool has_parts(const irx_election *e)
{
    for (const irx_election *child = e->children.first; child; child = child->next) {
        if (child->part > 0 && knows_leader(child) && !atomic_load(&child->caught_up.is_so)) {
            return false;
        }
    }
    return true;
}

/* A leader asks at its next heartbeat, and a read would not take the stores that it lacks. */
static void read_soon(irx_election *e)
{
    if (!irx__holds(e, NULL)) {
        irx__state_look(e);
    }
}

static bool decide(irx_election *e)
{
    const bool is_connected = atomic_load(&e->connected);
    if (!is_connected) {
        e->caught_up.after_op = e->last_op.id;
    }
    if (e->class->catch_up) {
        const irx__catching progress =
            e->class->catch_up(e->hub->medium, &e->seat, e->caught_up.after_op);
        if (progress == IRX__READ_AGAIN) {
            read_soon(e);
        }
        if (progress != IRX__CAUGHT_UP || !has_parts(e)) {
            return false;
        }
    }
    return is_connected && knows_leader(e);
}

void irx__caught_up_look(irx_election *e)
{
    irx__caught_up *state = &e->caught_up;
    const bool is_so = decide(e);
    if (is_so == atomic_load(&state->is_so) && !atomic_load(&state->wait)) {
        return;
    }
    pthread_mutex_lock(&e->lock);
    atomic_store(&state->is_so, is_so);
    const bool is_stopped = !e->wanted || (e->pending == 0 && !e->active);
    const bool is_over = is_stopped || (is_so && e->pending == 0);
    irx__event_slot *settled = is_over ? atomic_exchange(&state->wait, NULL) : NULL;
    pthread_mutex_unlock(&e->lock);
    if (settled && is_stopped) {
        irx__error_set(&settled->event.error, IRX_ESTOPPED,
                       "the election was stopped before it had caught up");
    }
    if (settled) {
        irx__drive_hand(e, settled);
    }
    if (e->owner) {
        irx__loop_poke(e->loop, e->owner);
    }
}

void irx__caught_up_reset(irx_election *e)
{
    e->caught_up.after_op = e->last_op.id;
    irx__caught_up_look(e);
    read_soon(e);
}

void irx__caught_up_free(irx_election *e)
{
    irx__event_slot *wait = atomic_load(&e->caught_up.wait);
    if (wait) {
        irx_event_free(&wait->event);
    }
}

/* ---- in the caller's thread ------------------------------------------------------------------ */

bool irx_election_is_caught_up(irx_election *e)
{
    if (irx__enter(e) != 0) {
        return false;
    }
    pthread_mutex_lock(&e->lock);
    const bool is_so = e->wanted && e->pending == 0 && atomic_load(&e->caught_up.is_so);
    pthread_mutex_unlock(&e->lock);
    return is_so;
}

/* Under the lock. Waits share one ticket, so that those given up by their callers do not pile up. */
static int begin_wait(irx_election *e, uint64_t *ticket)
{
    irx__event_slot *wait = atomic_load(&e->caught_up.wait);
    if (!e->wanted) {
        return IRX_ESTOPPED;
    }
    if (!wait) {
        if (irx__events_count(&e->events, IRX_SETTLED) >= IRX_REQUESTS_MAX) {
            return IRX_EFULL;
        }
        wait = irx__event_new(IRX_SETTLED, NULL, 0);
        if (!wait) {
            return IRX_ENOMEM;
        }
        wait->event.ticket = ++e->outbox.last_number;
        atomic_store(&e->caught_up.wait, wait);
    }
    if (ticket) {
        *ticket = wait->event.ticket;
    }
    return 0;
}

int irx_election_when_caught_up(irx_election *e, uint64_t *ticket)
{
    int failed = irx__enter(e);
    if (failed) {
        return failed;
    }
    pthread_mutex_lock(&e->lock);
    failed = begin_wait(e, ticket);
    pthread_mutex_unlock(&e->lock);
    irx__loop_poke(e->loop, e);
    return failed;
}
