/* When a member claims, under either protocol, and what a leader sends.
 *
 * Only the leader writes periodically. Everybody else reads once per time-out (the deputy more
 * often: glances.c), and claims when the record is vacant, when it stayed unchanged for a hold or its lease has
 * run out (expiry.c), when
 * the store itself saw the holder's presence end, or, under `quorum`, when votes.c has counted a
 * majority. A claim names the record it expects, so of two claimants one is refused. */
#include "engine/engine.h"
#include "engine/waits.h"

/* A way to leadership that the record leaves open. */
typedef struct opening {
    bool open;
    irx_op_kind kind;
    int64_t base_ns; /* the record must have been received as it is at this time or later */
    int64_t due_ns;  /* when to claim */
    irx__grounds grounds;
    bool waived; /* no quarantine; only where a mutant leaves QUARANTINE_GONE out */
    const char *why;
} opening;

static bool deputy(const irx_engine *e)
{
    return e->joined && e->rank == 0;
}

/* Under fast the store may judge that the holder's presence has ended, provided that it saw that
 * presence. */
static bool presence_decides(const irx_engine *e)
{
    return e->options.takeover == IRX_TAKEOVER_FAST && e->record.takeover == IRX_TAKEOVER_FAST &&
           e->record.presence_seen;
}

static bool gone_counts(const irx_engine *e)
{
    if (irx_id_none(e->gone) || !irx__held_by_other(e)) {
        return false;
    }
    assert(irx_id_equal(e->gone, e->record.process));
    if (e->options.kernel) {
        return true;
    }
    bool ours = irx__same_epoch(e) || IRX__LEFT_OUT(QUARANTINE_GONE);
    bool seen = presence_decides(e) || IRX__LEFT_OUT(GONE_SEEN);
    return ours && seen && e->channel[IRX_CHANNEL_PRESENCE].up;
}

static opening after(int64_t base_ns, const char *why)
{
    return (opening){
        .open = true, .kind = IRX_OP_CLAIM, .base_ns = base_ns, .due_ns = base_ns, .why = why};
}

static opening never_held(const irx_engine *e)
{
    bool at_once = e->options.takeover == IRX_TAKEOVER_FAST || e->options.kernel || e->is_lock;
    bool lifeless = !e->life_seen || IRX__LEFT_OUT(LIFE_SEEN);
    const opening way = (at_once && lifeless) || IRX__LEFT_OUT(NEVER_HELD_WAIT)
                            ? after(e->sight_ns, "never held")
                            : after(irx__lost_lease_end(e), "never held for the takeover delay");
    const int64_t from_ns = irx__claims_absent_from(e);
    return from_ns > way.base_ns ? after(from_ns, "any lost lease has run out") : way;
}

/* The way that the record leaves open, its epoch aside. */
static opening record_opening(const irx_engine *e)
{
    if (e->knowledge != IRX__PRESENT || !irx__claimable_format(e)) {
        return (opening){0};
    }
    if (e->record.term == 0) {
        return never_held(e);
    }
    if (irx_id_none(e->record.session)) {
        return after(e->sight_ns, "vacant");
    }
    if (irx__held_by_self(e)) {
        return after(e->sight_ns, "its own record");
    }
    if (irx_id_equal(e->dead, e->record.session) && IRX__RULE(STEADY_DEATH)) {
        return after(e->sight_ns, "its holder's process has exited");
    }
    if (gone_counts(e)) {
        opening gone = after(e->gone_ns, "its holder is gone");
        gone.kind = IRX_OP_CLAIM_IF_GONE;
        if (deputy(e) && !e->options.kernel && e->gone_ns - e->sight_ns < e->options.heartbeat_ns) {
            /* It has probably seen the last beat. If not, the refusal serves as the reading. */
            gone.base_ns = e->sight_ns;
        }
        gone.waived = IRX__LEFT_OUT(QUARANTINE_GONE);
        return gone;
    }
    if (e->options.kernel) {
        return (opening){0};
    }
    if (irx__votes_won(e)) {
        opening votes = after(e->now_ns, "voted for");
        votes.base_ns = e->sight_ns; /* a beat that was missed costs a refusal, and shows itself */
        votes.grounds = IRX__BY_VOTES;
        return votes;
    }
    const bool is_dated =
        e->quiet.renewals == IRX__RENEWALS_WRITTEN || IRX__LEFT_OUT(QUIET_UNDATED);
    if (is_dated && irx__expiry(e) < irx__hold_end(e) && e->now_ns < irx__hold_end(e)) {
        opening expired = after(irx__expiry(e), "its lease has run out");
        expired.grounds = IRX__BY_EXPIRY;
        return expired;
    }
    return after(irx__hold_end(e), "unchanged for the takeover delay");
}

static bool is_successor(const irx_engine *e)
{
    return irx_id_equal(e->record.successor, e->session) && IRX__RULE(SUCCESSOR_FIRST);
}

/* The successor that a release names goes first, or else the deputy; the others follow by rank. */
static int64_t stagger(const irx_engine *e)
{
    bool named = e->successor_known && IRX__RULE(SUCCESSOR_FIRST);
    bool first = is_successor(e) || (!named && deputy(e));
    return first || IRX__LEFT_OUT(STAGGER) ? 0 : irx__stagger(e, e->rank);
}

/* A stagger follows this member's own round trip, so a named or preferred successor that is farther
 * from the store would always lose. */
static bool grants_head_start(const irx_engine *e)
{
    const bool is_named = e->successor_known && IRX__RULE(SUCCESSOR_FIRST);
    const bool is_preferred = e->awaits_preferred && !is_successor(e);
    return (is_named || is_preferred) && IRX__RULE(SUCCESSOR_HEAD_START);
}

/* A candidate without presence probably gets no notifications, and learns of a release by its polls. */
static int64_t head_start(const irx_engine *e)
{
    if (e->awaits_unplaced && e->record.term > 0 && irx_id_none(e->record.session) &&
        IRX__RULE(IDLE_DEFERS)) {
        return irx__rest(e);
    }
    return grants_head_start(e) ? irx__head_start(e) : 0;
}

/* Until when a claim that is due has to wait since this member gave up: the others go first. Once one
 * of them has led, that takes no longer than a stagger. They may all have resigned meanwhile. */
static int64_t rested_at(const irx_engine *e, int64_t due_ns)
{
    int64_t last_ns = due_ns + irx__stagger(e, e->others + 1);
    bool over = e->succeeded && last_ns < e->rest_until_ns && IRX__RULE(REST_OVER);
    return over ? last_ns : e->rest_until_ns;
}

/* The waits below keep two leaders apart. A register needs none of them: its writes are guarded by the
 * term, and another election has decided who is to own it. */
static bool overtakes(const irx_engine *e)
{
    return e->overtakes && e->knowledge == IRX__PRESENT && irx__claimable_format(e);
}

/* The record shows a claim of this member's whose answer was lost. Within that claim's lease nobody else
 * can have led, on this server or an earlier one. */
static bool has_unanswered_claim(const irx_engine *e)
{
    const irx_record *r = &e->record;
    const bool is_that_claim = irx_id_equal(r->epoch, e->claim.epoch) &&
                               irx_id_equal(r->incarnation, e->claim.token.incarnation) &&
                               r->term >= e->claim.token.term && r->beat >= e->claim.beat;
    const bool lasts =
        (is_that_claim && e->now_ns < e->claim.until_ns) || IRX__LEFT_OUT(STEADY_RECLAIM_LEASE);
    return e->is_steady && irx__held_by_self(e) && lasts && IRX__RULE(STEADY_RECLAIMS);
}

static opening opening_now(const irx_engine *e)
{
    if (overtakes(e)) {
        return after(e->sight_ns, "chosen by another election");
    }
    opening way = record_opening(e);
    if (!way.open) {
        return way;
    }
    /* Under another epoch a living leader may be recorded elsewhere: nobody claims before its hold
     * has passed. */
    int64_t quarantine_ns = irx__hold_end(e);
    bool quarantined =
        !irx__same_epoch(e) && !way.waived && !has_unanswered_claim(e) && IRX__RULE(QUARANTINE);
    if (quarantined && way.base_ns < quarantine_ns) {
        way.base_ns = quarantine_ns;
        way.due_ns = quarantine_ns;
        way.why = "quarantine is over";
    }
    if (head_start(e) > 0 && way.due_ns < e->sight_ns + head_start(e)) {
        way.due_ns = e->sight_ns + head_start(e);
    }
    if (irx__yields_to_waiter(e) && way.due_ns < irx__waiter_turn(e)) {
        way.due_ns = irx__waiter_turn(e);
    }
    bool alone = e->others == 0 && IRX__RULE(REST_ALONE);
    way.due_ns += way.grounds == IRX__BY_VOTES
                      ? 0
                      : stagger(e); /* the calls for votes were staggered already */
    if (way.due_ns < e->rest_until_ns && IRX__RULE(REST) && !alone && !is_successor(e)) {
        way.due_ns = rested_at(e, way.due_ns);
    }
    return way;
}

irx__lease_wait irx__engine_lease_wait(const irx_engine *e)
{
    const bool follows = e->running && !e->stopping && e->role == IRX_ROLE_FOLLOWER &&
                         e->channel[IRX_CHANNEL_COMMAND].up && e->under_epoch;
    const opening way = follows ? opening_now(e) : (opening){0};
    if (!way.open || way.base_ns <= e->now_ns) {
        return (irx__lease_wait){0};
    }
    return (irx__lease_wait){.ends_ns = way.base_ns,
                             .sight_ns = e->sight_ns,
                             .read_ns = e->received_ns,
                             .holder = irx__held_by_other(e) ? e->record.label : NULL,
                             .is_quarantine = !irx__same_epoch(e)};
}

/* True if this member's row is missing or out of date, and it is time to write it. */
static bool row_is_due(irx_engine *e)
{
    if (e->options.hidden || (e->joined && e->meta_told == e->meta)) {
        return false;
    }
    irx__want(e, e->join_at_ns);
    return e->now_ns >= e->join_at_ns;
}

/* Writes this member's row. A table may be full of dead members, with no leader left to strike
 * them: then a STRIKE has to make room first. */
static void join(irx_engine *e)
{
    if (irx__row_check_is_due(e) && IRX__RULE(LOCK_READS_FIRST)) {
        irx__request_read(e); /* a JOIN would hide that the row was missing */
    } else if (e->crowded && IRX__RULE(FULL_STRIKES)) {
        e->crowded = false;
        e->struck = true;
        irx__request_strike(e);
    } else {
        irx__request_join(e);
    }
}

/* In a steady group a closed connection must move no partition, so only silence or an exit evicts. */
static bool strike_is_due(const irx_engine *e)
{
    const bool spares = e->is_steady && (e->watches_neighbour || e->now_ns < e->spares_until_ns) &&
                        IRX__RULE(STEADY_SPARES);
    return e->now_ns >= e->strike_at_ns && !e->options.kernel && !spares && !irx__spares_waiters(e);
}

/* The standbys would take the step for time that has passed. This makes them read. */
static void announce_step(irx_engine *e)
{
    e->told_step_ns = e->observations->stepped_ns;
    irx__output(e, IRX_OUT_SEND)->message = (irx_message){
        .kind = IRX_MESSAGE_BEAT,
        .from = e->session,
        .presence = irx_presence_digest(e->process),
        .token = e->token,
        .beat = e->record.beat,
        .hold_ns = e->record.hold_ns,
    };
}

void irx__leader_advance(irx_engine *e)
{
    irx__voters_advance(e);
    if (irx__has_step_to_announce(e)) {
        announce_step(e);
    }
    if (e->now_ns < e->retry_at_ns) {
        irx__want(e, e->retry_at_ns);
        return;
    }
    if (e->must_read) {
        /* The last renewal's result is UNKNOWN. Whatever the READ shows, the next beat follows at
         * once. */
        e->renew_at_ns = e->now_ns;
        irx__request_read(e);
    } else if (e->now_ns >= e->renew_at_ns && !e->options.kernel) {
        irx__request_renew(e);
    } else if (e->now_ns >= e->renew_at_ns) {
        e->renew_at_ns = irx__next_heartbeat(e);
        irx__request_read(e); /* is the directory still ours? */
    } else if (row_is_due(e)) {
        join(e);
    } else if (strike_is_due(e) || e->preemption.needs_strike || e->is_neighbour_gone) {
        e->strike_at_ns = e->now_ns + e->options.timeout_ns;
        irx__request_strike(e);
    } else if (irx__request_eviction(e)) {
        return;
    } else if (e->hinted || irx__preemption_reads(e)) {
        irx__request_read(e);
    } else {
        irx__want(e, e->renew_at_ns);
    }
}

/* A waiter that has died needs no head start. */
static bool strike_dead_waiters(irx_engine *e)
{
    if (!irx__yields_to_waiter(e) || !irx__same_epoch(e) || !strike_is_due(e) ||
        IRX__LEFT_OUT(LOCK_STRIKES)) {
        return false;
    }
    const int64_t at_ns = e->sight_ns + stagger(e);
    if (e->now_ns < at_ns) {
        irx__want(e, at_ns);
        return false;
    }
    e->strike_at_ns = e->now_ns + e->options.heartbeat_ns;
    irx__request_strike(e);
    return true;
}

static bool try_to_claim(irx_engine *e)
{
    if (!irx__stands_by(e) || e->stalled) {
        return false;
    }
    if (e->knowledge == IRX__ABSENT) {
        irx__request_create(e);
        return true;
    }
    opening way = opening_now(e);
    if (!way.open) {
        return false;
    }
    if (e->now_ns < way.due_ns) {
        irx__want(e, way.due_ns);
        return strike_dead_waiters(e);
    }
    if (e->received_ns < way.base_ns && IRX__RULE(FRESH_CLAIM)) {
        irx__request_read(e);
    } else {
        irx__trace(e, "claims: %s", way.why);
        irx__request_claim(e, way.kind, way.grounds);
    }
    return true;
}

/* A register's holder may write more often than this member can read, and each write is a hint. The
 * claim brings the value anyway. */
static bool heeds_hints(const irx_engine *e)
{
    return !overtakes(e) || !irx__stands_by(e) || e->stalled;
}

void irx__follower_advance(irx_engine *e)
{
    if (!e->channel[IRX_CHANNEL_PRESENCE].settled) {
        return;
    }
    if (e->now_ns < e->retry_at_ns) {
        irx__want(e, e->retry_at_ns);
        return;
    }
    if (e->is_rowless && irx__rowless_advance(e)) {
        return;
    }
    if (row_is_due(e)) {
        join(e);
    } else if (e->is_neighbour_gone) {
        irx__request_strike(e);
    } else if (irx__request_eviction(e)) {
        return;
    } else if (e->must_read || e->knowledge == IRX__UNKNOWN ||
               (e->hinted && heeds_hints(e) && IRX__RULE(HINT_READS))) {
        irx__request_read(e);
    } else if (e->now_ns >= e->poll_at_ns) {
        irx__request_poll(e);
    } else if (try_to_claim(e)) {
        return;
    } else if (irx__glance_due(e)) {
        irx__request_glance(e);
    } else {
        irx__want(e, e->joined ? e->poll_at_ns : e->join_at_ns);
        irx__votes_call(e);
    }
}

/* The deputy watches the holder's presence. The member behind it asks a quarter as often, since
 * leader and deputy may die together. Where the kernel tells, a watch costs nothing and everybody
 * has one. */
static irx_id holder_to_watch(const irx_engine *e)
{
    bool kernel = e->options.kernel;
    bool takes_part = e->running && !e->stopping && irx__stands_by(e);
    bool near = e->rank <= 1 || kernel || IRX__LEFT_OUT(DEPUTY_WATCHES);
    bool decides = kernel || (presence_decides(e) && e->channel[IRX_CHANNEL_PRESENCE].up);
    bool asks = e->channel[IRX_CHANNEL_COMMAND].up && (irx__same_epoch(e) || kernel);
    bool open = irx__held_by_other(e) && irx_id_none(e->gone);
    bool watch = takes_part && near && decides && asks && open;
    return watch ? e->record.process : (irx_id){0};
}

/* Under `safe` or a steady lease, a lost presence costs a member nothing, so it must not cost it its partitions. */
static irx_id neighbour_to_watch(const irx_engine *e)
{
    const bool decides = e->options.kernel || (e->options.takeover == IRX_TAKEOVER_FAST &&
                                               e->channel[IRX_CHANNEL_PRESENCE].up);
    const bool asks = e->running && !e->stopping && e->joined && e->channel[IRX_CHANNEL_COMMAND].up;
    return decides && asks && !e->is_steady ? irx__neighbour(e) : (irx_id){0};
}

void irx__watch_advance(irx_engine *e)
{
    irx_id process = e->watches_neighbour ? neighbour_to_watch(e) : holder_to_watch(e);
    bool often = e->rank == 0 || e->options.kernel || e->watches_neighbour;
    int64_t every_ns = irx_id_none(process) ? 0 : e->options.probe_ns * (often ? 1 : 4);
    if (irx_id_equal(process, e->watched) && every_ns == e->watch_every_ns) {
        return;
    }
    e->watched = process;
    e->watch_every_ns = every_ns;
    if (irx_id_none(process)) {
        irx__output(e, IRX_OUT_UNWATCH);
        return;
    }
    irx_output *output = irx__output(e, IRX_OUT_WATCH);
    output->watch.process = process;
    output->watch.every_ns = every_ns;
}
