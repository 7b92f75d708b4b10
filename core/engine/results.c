/* Matches a reply with the operation in flight, and decides what it means.
 *
 * A reply to any other operation is dropped. UNKNOWN means that the operation may have landed, so a
 * READ follows. FAILED means that it surely did not, so it is tried again after a back-off. */
#include "engine/engine.h"
#include "engine/expiry.h"

static const char *const NAMES[] = {"READ",   "CREATE",        "JOIN",  "LEAVE",
                                    "CLAIM",  "CLAIM_IF_GONE", "RENEW", "RELEASE",
                                    "STRIKE", "PUBLISH",       "FORGET"};

/* An answer that waited while this process was stopped says nothing about the network. */
static void measure(irx_engine *e)
{
    if (e->now_ns >= e->flight.deadline_ns && IRX__RULE(PAUSED_REPLY)) {
        return;
    }
    e->round_trips_ns[e->round_trip_next] = e->now_ns - e->flight.sent_ns;
    e->round_trip_next = (e->round_trip_next + 1) % IRX__ROUND_TRIPS;
}

/* Lost races are normal in a mass start. So many in a row take several timeouts. */
enum { CONTENDED_QUIETLY = 12 };

/* The members of a process lose a race for the member table together. With the same delay they
 * return together too, and need one write instead of one each. */
static uint64_t draw_delay(irx_engine *e, bool is_contended)
{
    const bool edits_table = e->flight.op.kind == IRX_OP_JOIN || e->flight.op.kind == IRX_OP_LEAVE;
    if (!is_contended || !edits_table || irx_id_none(e->process)) {
        return irx__random_next(e);
    }
    const uint64_t hash = (e->process.lo + e->failures) * UINT64_C(0x9e3779b97f4a7c15);
    return hash ^ (hash >> 32);
}

static void back_off(irx_engine *e, const char *how, int code, bool is_contended)
{
    e->failures++;
    uint32_t attempt = e->farewells > 0 ? e->farewells : e->failures; /* a stop is in a hurry */
    e->retry_at_ns = e->now_ns + irx__backoff(e, attempt, draw_delay(e, is_contended));
    if (irx__leads(e) || e->overtakes) {
        /* A lease is at stake, or a leader's jobs wait for this register. */
        int64_t heartbeat_ns = e->now_ns + e->options.heartbeat_ns;
        e->retry_at_ns = e->retry_at_ns < heartbeat_ns ? e->retry_at_ns : heartbeat_ns;
    }
    if (irx__leads(e)) {
        e->renew_at_ns = e->retry_at_ns;
    }
    irx__trace(e, "%s %s (%s); retrying in %lld ms", NAMES[e->flight.op.kind], how,
               irx_error_name(code),
               (long long)((e->retry_at_ns - e->now_ns) / IRX__MILLISECOND_NS));
    if (!is_contended || e->failures > CONTENDED_QUIETLY) {
        irx__trouble_refused(e, e->flight.op.kind, code);
    }
}

static void answered(irx_engine *e, const irx_result *result)
{
    if (e->failures > 0 || e->now_ns - e->flight.sent_ns > e->options.heartbeat_ns) {
        e->recovered_ns = e->now_ns;
    }
    /* The READ that follows an UNKNOWN does not show that the store takes writes again, nor
     * does the STRIKE before a repeated JOIN show that the table has room. */
    bool makes_room = e->flight.op.kind == IRX_OP_STRIKE && e->struck;
    if ((e->flight.op.kind != IRX_OP_READ || !e->must_read) && !makes_room) {
        e->failures = 0;
    }
    e->retry_at_ns = 0;
    irx__trouble_answered(e, e->flight.op.kind, e->flight.sent_ns);
    if (e->flight.op.kind == IRX_OP_LEAVE || e->flight.op.kind == IRX_OP_FORGET) {
        return;
    }
    e->must_read = false;
    if (irx__record_epoch(e, result->epoch)) {
        irx__lead_epoch_over(e);
    }
    irx__record_receive(e, result->has_record ? &result->record : NULL);
    if (!e->flight.op.beat_only) {
        e->poll_at_ns = irx__next_poll(e, irx__expiry_is_known(e));
    }
    irx__glance_answered(e);
    if (irx__row_check_is_due(e) && e->flight.op.kind == IRX_OP_READ && !e->flight.op.beat_only &&
        result->status != IRX_RESULT_EPOCH) {
        irx__row_check_end(e);
    }
}

/* The member's row is written, or, for one without a row, the record was read. */
static void joined(irx_engine *e, uint64_t join)
{
    e->joined = true;
    e->struck = false;
    e->join = join;
    e->meta_told = e->meta_sent;
    if (!e->told_started) {
        e->told_started = true;
        if (e->options.hidden) {
            irx__trace(e, "started as a hidden observer");
        } else {
            irx__trace(e, "joined as member %llu", (unsigned long long)join);
        }
        irx__tell_leader(e); /* first: whoever waited for the start asks next who leads */
        irx__event(e, IRX_STARTED);
    }
}

static void claimed(irx_engine *e, const irx_result *result)
{
    if (result->status == IRX_RESULT_FAILED) {
        return;
    }
    if (result->status == IRX_RESULT_OK && irx__held_by_self(e) &&
        e->record.term >= e->flight.op.term) {
        irx__lead_begin(e, &e->record);
        return;
    }
    const bool missed_beat = result->has_record && e->record.term == e->flight.op.expected.term &&
                             e->record.beat > e->flight.op.expected.beat;
    if (e->flight.op.kind == IRX_OP_CLAIM_IF_GONE && !missed_beat) {
        /* Not gone after all, or somebody was faster: look, and watch anew. */
        e->gone = (irx_id){0};
        e->watched = (irx_id){0};
        e->watch_every_ns = 0;
    }
    if (e->flight.op.if_expired) {
        e->unexpired = e->flight.op.expected.session;
        /* A refusal for presence says nothing about the clocks, so only silence is awaited. */
        const bool may_be_present = e->flight.op.if_absent && IRX__RULE(TICK_FROZEN_HOLDER);
        e->unexpired_ns = e->now_ns + (may_be_present ? 0 : e->options.heartbeat_ns);
    }
    irx__trace(e, "claim refused");
    if (e->sight_ns != e->now_ns) {
        /* Refused, yet the record is as expected: do not ask again at the speed of the wire. */
        e->retry_at_ns = e->now_ns + irx__backoff(e, 1, irx__random_next(e));
    }
}

/* The operation may have landed. A connection that swallowed one request will swallow the next, so
 * it is given up, unless it is answering others. A stop does not wait for a second answer. */
void irx__result_unknown(irx_engine *e, int code)
{
    bool last = irx__is_farewell(e);
    irx__request_lost(e);
    if (code == IRX_ETIMEOUT && !e->is_answering) {
        irx__trace(e, "%s not answered in time", NAMES[e->flight.op.kind]);
        irx__connections_drop(e, IRX_CHANNEL_COMMAND);
    } else {
        back_off(e, "unknown", code, false);
    }
    if (e->stopping && last && e->now_ns >= irx__farewell_limit(e)) {
        irx__life_end(e);
    }
}

/* A JOIN that found no room is no trouble yet, since a STRIKE may make some. True if one
 * follows. */
static bool note_crowd(irx_engine *e, irx_op_kind kind, int code)
{
    if (kind != IRX_OP_JOIN || code != IRX_EFULL) {
        return false;
    }
    bool first = !e->struck && IRX__RULE(FULL_STRIKES);
    e->crowded = true;
    e->struck = false;
    return first;
}

/* A stop is over, or else the next step of it follows. */
static void took_leave(irx_engine *e, const irx_result *result)
{
    bool forgets = e->flight.op.kind == IRX_OP_FORGET;
    if (!forgets && e->options.ephemeral && result->status != IRX_RESULT_FAILED) {
        e->left = true;
        return;
    }
    if (forgets && e->is_lock && result->has_record && !irx__held_by_self(e) &&
        irx_id_equal(result->record.session, e->session) && IRX__RULE(LOCK_UNDOES)) {
        irx__record_receive(e, &result->record); /* a claim whose answer was lost */
        e->left = false;
        return;
    }
    bool vacant = result->has_record && irx_id_none(result->record.session);
    if (forgets && result->status == IRX_RESULT_CONFLICT && vacant &&
        e->farewells < IRX__FAREWELLS) {
        /* Perhaps its only term began within this very millisecond. */
        e->retry_at_ns = e->now_ns + 2 * IRX__MILLISECOND_NS;
        return;
    }
    if (forgets) {
        irx__trace(e, "the store %s the election",
                   result->status == IRX_RESULT_OK ? "forgot" : "keeps");
    }
    irx__life_end(e);
}

void irx__result_take(irx_engine *e, const irx_result *result)
{
    bool current = !irx__op_idle(e) && result->id == e->flight.id &&
                   result->generation == e->flight.op.generation;
    if (!current && (irx__op_idle(e) || IRX__RULE(STALE_REPLY))) {
        irx__trace(e, "a stale reply is dropped");
        return;
    }
    irx_op_kind kind = e->flight.op.kind;
    if (result->status == IRX_RESULT_UNKNOWN) {
        irx__result_unknown(e, result->error_code);
        return;
    }
    measure(e);
    e->flight.kind = IRX__OP_NONE;
    if (result->status != IRX_RESULT_FAILED) {
        answered(e, result);
    } else if (!note_crowd(e, kind, result->error_code)) {
        back_off(e, "refused", result->error_code, result->is_contended);
        e->hinted = e->hinted || kind == IRX_OP_READ; /* what it should show is still unseen */
    }
    irx__lead_verify(e);
    if (kind == IRX_OP_RELEASE && irx__awaits_release(e) &&
        (result->status == IRX_RESULT_FAILED || result->status == IRX_RESULT_EPOCH)) {
        e->release.unsure--;
        return;
    }
    bool done = result->status == IRX_RESULT_OK || result->status == IRX_RESULT_ABSENT;
    if (done && (kind == IRX_OP_JOIN || (e->options.hidden && !e->joined))) {
        joined(e, result->join);
    } else if (kind == IRX_OP_JOIN && !irx__leads(e)) {
        /* A leader waits for a heartbeat instead, since each renewal ends its back-off. */
        e->join_at_ns = e->now_ns;
    } else if (kind == IRX_OP_CLAIM || kind == IRX_OP_CLAIM_IF_GONE) {
        claimed(e, result);
    } else if (kind == IRX_OP_RELEASE && result->status != IRX_RESULT_FAILED) {
        e->release.pending = false;
        e->must_read = IRX__RULE(ALONE_AFTER_READ);
    }
    if (e->role == IRX_ROLE_CANDIDATE) {
        irx__set_role(e, IRX_ROLE_FOLLOWER);
    }
    /* A RELEASE that was under way before the stop did not remove the row. */
    bool leaves = (kind == IRX_OP_LEAVE && !irx__is_eviction(e)) || kind == IRX_OP_FORGET ||
                  (kind == IRX_OP_RELEASE && e->flight.op.leave);
    /* A refusal is often short, as that of a busy database. A record that is not released keeps
     * everybody waiting for a hold. */
    const bool may_pass = !e->is_lock || result->error_code == IRX_EUNAVAILABLE;
    bool refused = result->status == IRX_RESULT_FAILED &&
                   (e->farewells < IRX__FAREWELLS || (may_pass && e->now_ns < e->leave_until_ns));
    if (e->stopping && leaves && !refused) {
        took_leave(e, result);
    }
}
