/* The queries and commands of view.h. The caller decides when, so nothing here checks that, or takes a
 * lock on the caller's behalf. */
#include "runtime/view.h"

#include "engine/eviction.h"
#include "engine/register.h"
#include "engine/steady.h"
#include "os/clock.h"
#include "runtime/deaths.h"
#include "runtime/drive.h"
#include "runtime/election.h"

#include <string.h>

/* ---- queries --------------------------------------------------------------------------------- */

irx__rows irx__election_rows(const irx_election *e)
{
    return (irx__rows){e->seat.members, e->seat.member_count, e->seat.metas};
}

bool irx__election_has_newer_value(const irx_election *e)
{
    return e->seat.value_changed;
}

size_t irx__election_events_waiting(irx_election *e, irx_event_kind kind)
{
    return irx__events_count(&e->events, kind);
}

/* ---- from any thread ------------------------------------------------------------------------- */

void irx__election_lock(irx_election *e)
{
    pthread_mutex_lock(&e->lock);
}

void irx__election_unlock(irx_election *e)
{
    pthread_mutex_unlock(&e->lock);
}

uint64_t irx__election_take_tickets(irx_election *e, unsigned count)
{
    const uint64_t first = e->outbox.last_number + 1;
    e->outbox.last_number += count;
    return first;
}

void irx__election_track_members(irx_election *e)
{
    e->asked.preference.is_newest_first = false;
    atomic_store(&e->wants_list, true);
    atomic_store(&e->tracks_members, true);
    atomic_store(&e->use, IRX__USE_SEEN); /* admission relies on older members leading first */
}

void irx__election_wake(irx_election *e)
{
    irx__loop_poke(e->loop, e);
}

void irx__election_ask_step(irx_election *e)
{
    atomic_store(&e->wake_asked, true);
}

static int nothing(void *argument)
{
    (void)argument;
    return 0;
}

void irx__election_ping(irx_election *e)
{
    irx__loop_call(e->loop, nothing, NULL);
}

bool irx__election_has_checkpoint(const irx_election *group)
{
    const size_t length = strlen(group->settings.name);
    for (const irx_election *e = group->hub->elections; e; e = e->next_in_hub) {
        if (e->value && e->value->length > 0 && !e->owner &&
            strncmp(e->settings.name, group->settings.name, length) == 0 &&
            e->settings.name[length] == '/') {
            return true;
        }
    }
    return false;
}

void irx__election_add_work(irx_election *e, int pieces)
{
    atomic_fetch_add(&e->work, (uint32_t)pieces);
}

void irx__election_count_work_failure(irx_election *e)
{
    irx__count(&e->counters.work_failures);
}

void irx__election_count_message(irx_election *e, bool is_dropped)
{
    irx__count(is_dropped ? &e->counters.messages_dropped : &e->counters.messages_received);
}

void irx__election_note_idle(irx_election *e, bool has_idle_work)
{
    irx__onset_set(&e->onsets.idle_ms, has_idle_work);
}

void irx__election_record(irx_election *e, int64_t wall_ns, const char *line)
{
    irx__recorder_add(&e->recorder, wall_ns, line);
}

void irx__election_miss_event(irx_election *e)
{
    irx__events_miss(&e->events);
}

void irx__election_plan_vacancy(irx_election *e)
{
    atomic_store(&e->successions.plans_vacancy, true);
}

/* ---- on the loop thread ---------------------------------------------------------------------- */

void irx__election_begin_tracking(irx_election *e)
{
    irx__engine_watch_neighbour(e->engine);
    /* Admission relies on older members leading first. */
    e->standing.preference.is_newest_first = false;
    atomic_store(&e->sees_life, false);
}

void irx__election_evict(irx_election *e, irx_id session)
{
    irx__engine_evict(e->engine, session);
}

void irx__election_watch_exits(irx_election *e)
{
    if (!e->hub->watches_exits) {
        e->hub->watches_exits = true;
        irx__deaths_look(e);
    }
}

void irx__election_allow_sweeps(irx_election *e, int64_t lease_ns)
{
    e->seat.lock_lease_ns = lease_ns;
}

void irx__election_expect_yield(irx_election *e, uint64_t term, irx_succession_reason reason)
{
    e->successions.asked_term = term;
    e->successions.asked_reason = reason;
}

bool irx__election_end_patience(irx_election *e)
{
    return irx__engine_end_patience(e->engine);
}

void irx__election_write_meta(irx_election *e, const char *meta, size_t length)
{
    if (length != e->standing.meta_length || memcmp(meta, e->meta, length) != 0) {
        memcpy(e->meta, meta, length);
        e->standing.meta_length = length;
        irx__standing_apply(e);
    }
}

void irx__election_list_work(irx_election *e, const irx__work_list *list)
{
    e->listed_work = list;
    irx__standing_apply(e);
}

void irx__election_preempt(irx_election *e, bool preempts)
{
    if (e->preempts != preempts) {
        e->preempts = preempts;
        irx__standing_apply(e);
    }
}

void irx__election_stand_down(irx_election *e)
{
    if (!e->stands_down) {
        e->stands_down = true;
        irx__engine_expect_stop(e->engine);
        irx__standing_apply(e);
        irx__drive_feed(e, &(irx_input){.kind = IRX_IN_HINT});
    }
}

/* ---- child elections ------------------------------------------------------------------------- */

void irx__child_on_ready(irx_election *e, void (*ready)(void *argument), void *argument)
{
    irx__events_on_ready(&e->events, ready, argument);
}

void irx__child_on_ready_lean(irx_election *e, uint32_t unread_kinds, void (*ready)(void *argument),
                              void *argument)
{
    e->unread_kinds = unread_kinds;
    irx__events_shrink(&e->events);
    /* Without its lock, under which `ready` may take a mutex that the caller holds. No other thread
     * knows this election yet. */
    e->events.ready = ready;
    e->events.ready_argument = argument;
}

void irx__child_read_rarely(irx_election *e, bool is_rare)
{
    irx__engine_read_rarely(e->engine, is_rare);
}

void irx__child_recast(irx_election *e, irx__child_role role)
{
    memcpy(e->meta, role.meta, role.meta_length);
    e->seat.meta_length = role.meta_length;
    irx__election_recast(e, role.is_candidate, role.overtakes);
    if (role.is_shown) {
        e->options.hidden = false;
        irx__engine_show(e->engine);
    }
}

void irx__child_forget_obstacles(irx_election *e)
{
    e->obstacles = (irx__obstacles){0};
}

void irx__child_make_lock(irx_election *e)
{
    e->options.ephemeral = e->class->forgets;
    irx__election_recast(e, true, false);
    irx__engine_make_lock(e->engine, e->options.ephemeral);
    irx__engine_share_row_check(e->engine, &e->owner->row_check);
}

void irx__child_set_lease(irx_election *e, irx__lease lease, int64_t heartbeat_ns)
{
    e->options.timeout_ns = e->seat.timeout_ns = lease.timeout_ns;
    e->is_steady = lease.is_steady;
    e->options.heartbeat_ns = heartbeat_ns;
    irx__engine_set_lease(e->engine, heartbeat_ns, lease.timeout_ns, lease.is_steady);
}

void irx__child_forget_holder(irx_election *e)
{
    e->holder = (irx_id){0};
    atomic_store(&e->sees_life, false);
}

void irx__child_adopt(irx_election *e, irx__grant grant)
{
    e->holder = grant.session;
    irx__engine_adopt(e->engine, grant);
}

void irx__child_contend(irx_election *e, irx__sight sight, int64_t deadline_ns)
{
    irx__engine_recall(e->engine, sight);
    if (e->class->has_steady) {
        irx__engine_begin_rowless(e->engine, deadline_ns > irx__clock_boot_ns());
    }
}

/* ---- what is lent for writing ---------------------------------------------------------------- */

irx__connection irx__election_connection(irx_election *e)
{
    return (irx__connection){e->hub, &e->seat};
}

void irx__election_hold_connection(irx_election *e, bool holds)
{
    if (holds) {
        e->in_flight++;
        e->hub->in_flight++;
    } else {
        e->in_flight--;
        e->hub->in_flight--;
    }
}

irx__liveness *irx__election_liveness(irx_election *e)
{
    return &e->hub->liveness;
}

irx__monitoring *irx__monitoring_of(irx_election *e)
{
    return &e->monitoring;
}
