/* Protocol `quorum`, the members' side: acknowledging beats, calling for votes, and voting.
 *
 * The store pushes a BEAT with every renewal that it took. A member acknowledges the beats of the
 * leadership that the record shows, and calls for votes when it has not heard that leadership for a
 * hold. A vote is a promise never to acknowledge that leadership again. So a majority of votes and
 * the acknowledgements of half of the voters always share a member. This file decides no claim:
 * claims.c does, and takes a majority as one more reason. The leader's side is in voters.c. */
#include "engine/engine.h"

/* A member sends only once it has joined, so its row names this presence already. */
static irx_message *send(irx_engine *e, irx_message_kind kind, irx_id to)
{
    irx_message *message = &irx__output(e, IRX_OUT_SEND)->message;
    message->kind = kind;
    message->from = e->session;
    message->presence = irx_presence_digest(e->process);
    message->to = to;
    return message;
}

static int64_t silent_at(const irx_engine *e)
{
    return e->quorum.heard_ns + irx__hold(e);
}

static bool is_silent(const irx_engine *e)
{
    return e->now_ns >= silent_at(e) || IRX__LEFT_OUT(VOTE_SILENCE);
}

static bool is_promised(const irx_engine *e)
{
    return irx__same_token(e->quorum.promised, irx__recorded_token(e)) && IRX__RULE(VOTE_BINDS);
}

static bool is_listed(const irx_record *record, irx_id session)
{
    for (uint32_t i = 0; i < record->voter_count; i++) {
        if (irx_id_equal(record->voters[i], session)) {
            return true;
        }
    }
    return false;
}

/* True for a voter, and for any candidate while the list has room: the store may hold a newer list,
 * with this member in it. */
static bool has_voice(const irx_engine *e)
{
    bool place = e->record.voter_count < IRX_VOTERS_MAX || is_listed(&e->record, e->session);
    return e->options.candidate && e->joined && place;
}

/* ---- beats and acknowledgements -------------------------------------------------------------- */

static void acknowledge(irx_engine *e, const irx_message *beat)
{
    bool due = (beat->beat + e->rank) % (uint64_t)irx__ack_interval(e) == 0;
    if (!has_voice(e) || !due || is_promised(e)) {
        return;
    }
    irx_message *ack = send(e, IRX_MESSAGE_ACK, beat->from);
    ack->token = beat->token;
    ack->beat = beat->beat;
}

/* A beat is news of the record that this member knows, or a reason to read it. */
static void beat(irx_engine *e, const irx_message *message)
{
    bool known = irx__held_by_other(e) && e->under_epoch &&
                 irx_id_equal(e->record.session, message->from) &&
                 irx__same_token(irx__recorded_token(e), message->token);
    if (!known) {
        e->hinted =
            e->hinted || e->knowledge != IRX__PRESENT || message->token.term > e->record.term;
        return;
    }
    if (message->beat <= e->quorum.heard_beat) {
        return;
    }
    e->quorum.heard_beat = message->beat;
    e->quorum.heard_ns = e->now_ns;
    irx__record_beat(e, message->beat, message->hold_ns);
    acknowledge(e, message);
}

/* ---- calls and votes ------------------------------------------------------------------------- */

/* Is it about the leadership that this member knows? */
static bool names_record(irx_engine *e, const irx_message *message)
{
    bool named = e->knowledge == IRX__PRESENT && e->under_epoch &&
                 irx__same_token(irx__recorded_token(e), message->token) &&
                 irx_id_equal(e->record.session, message->holder);
    e->hinted = e->hinted || (!named && message->token.term > e->record.term);
    return named;
}

/* A leader never votes against its own record, since it counts as acknowledging itself without a
 * message. */
static void called(irx_engine *e, const irx_message *call)
{
    bool own = irx_id_equal(call->holder, e->session) && IRX__RULE(VOTE_NOT_SELF);
    if (!names_record(e, call) || own || !is_silent(e) || !has_voice(e)) {
        return;
    }
    irx__trace(e, "votes against term %llu", (unsigned long long)call->token.term);
    e->quorum.promised = call->token;
    irx_message *vote = send(e, IRX_MESSAGE_VOTE, call->from);
    vote->token = call->token;
    vote->holder = call->holder;
}

/* A vote from outside the list is kept too, since the store may hold a newer list. It gives way to
 * a voter's if there is no room for both. */
static void add_vote(irx_engine *e, irx_id voter)
{
    irx_id *stranger = NULL;
    for (uint32_t i = 0; i < e->quorum.vote_count; i++) {
        irx_id *vote = &e->quorum.votes[i];
        if (irx_id_equal(*vote, voter)) {
            return;
        }
        stranger = is_listed(&e->record, *vote) ? stranger : vote;
    }
    if (e->quorum.vote_count < IRX_VOTERS_MAX) {
        e->quorum.votes[e->quorum.vote_count++] = voter;
    } else if (stranger && is_listed(&e->record, voter)) {
        *stranger = voter;
    }
}

/* Votes count against the leadership that was called, and are void once there is another. */
static bool counts(const irx_engine *e)
{
    return irx__same_token(e->quorum.called, irx__recorded_token(e)) || IRX__LEFT_OUT(VOTE_NAMES);
}

static void voted(irx_engine *e, const irx_message *vote)
{
    bool named = irx__same_token(vote->token, e->quorum.called) || IRX__LEFT_OUT(VOTE_NAMES);
    if (named && counts(e)) {
        add_vote(e, vote->from);
    }
}

/* A caller gives its own vote with the claim, and not before: a call that nobody answers binds
 * nobody. */
static bool has_majority(const irx_engine *e)
{
    uint32_t votes = is_listed(&e->record, e->session) ? 1 : 0;
    for (uint32_t i = 0; i < e->quorum.vote_count; i++) {
        bool other = !irx_id_equal(e->quorum.votes[i], e->session);
        votes += other && is_listed(&e->record, e->quorum.votes[i]) ? 1 : 0;
    }
    return votes * 2 > e->record.voter_count || IRX__LEFT_OUT(VOTES_COUNTED);
}

/* May this member claim by votes, as far as it knows? */
bool irx__votes_won(const irx_engine *e)
{
    return irx__quorum(e) && irx__held_by_other(e) && e->quorum.vote_count > 0 && counts(e) &&
           is_silent(e) && has_majority(e);
}

/* The claim carries this member's own vote too, which binds it from here on. */
void irx__votes_spend(irx_engine *e, irx_op *op)
{
    e->quorum.promised = irx__recorded_token(e);
    add_vote(e, e->session);
    op->by_votes = true;
    op->voter_count = e->quorum.vote_count;
    for (uint32_t i = 0; i < op->voter_count; i++) {
        op->voters[i] = e->quorum.votes[i];
    }
}

/* Asks everybody, and asks again after a random time. */
void irx__votes_call(irx_engine *e)
{
    bool concerned = irx__quorum(e) && e->options.candidate && !e->stalled && e->joined &&
                     irx__held_by_other(e) && e->under_epoch && irx__same_epoch(e) &&
                     e->channel[IRX_CHANNEL_PRESENCE].up;
    if (!concerned) {
        return;
    }
    int64_t due_ns = silent_at(e) + irx__stagger(e, e->rank);
    if (!counts(e)) {
        e->quorum.call_at_ns = 0;
    }
    due_ns = due_ns > e->quorum.call_at_ns ? due_ns : e->quorum.call_at_ns;
    if (e->now_ns < due_ns) {
        irx__want(e, due_ns);
        return;
    }
    if (!irx__same_token(e->quorum.called, irx__recorded_token(e)) && IRX__RULE(VOTE_NAMES)) {
        e->quorum.vote_count = 0;
    }
    e->quorum.called = irx__recorded_token(e);
    int64_t half_ns = e->options.timeout_ns / 2;
    int64_t draw_ns = (int64_t)(irx__random_next(e) % (uint64_t)half_ns);
    e->quorum.call_at_ns = e->now_ns + half_ns + draw_ns;
    irx__want(e, e->quorum.call_at_ns);
    irx__trace(e, "calls for votes against term %llu", (unsigned long long)e->record.term);
    irx_message *call = send(e, IRX_MESSAGE_CALL, (irx_id){0, 0});
    call->token = irx__recorded_token(e);
    call->holder = e->record.session;
}

/* ---- messages -------------------------------------------------------------------------------- */

/* A presence that is not the one in the sender's row means a copy of a guest, a life that is over,
 * or a row that was written anew and not read yet. */
static bool is_genuine(irx_engine *e, const irx_message *message)
{
    if (irx_message_genuine(message, e->input->members, e->input->member_count) ||
        IRX__LEFT_OUT(GENUINE)) {
        return true;
    }
    irx__trace(e, "dropped a message whose presence is not its sender's");
    e->hinted = true;
    return false;
}

void irx__votes_message(irx_engine *e)
{
    const irx_message *message = &e->input->message;
    bool ours = irx_id_none(message->to) || irx_id_equal(message->to, e->session);
    if (!irx__quorum(e) || !ours || irx_id_equal(message->from, e->session)) {
        return;
    }
    bool from_store = message->kind == IRX_MESSAGE_BEAT;
    if (!from_store && !is_genuine(e, message)) {
        return;
    }
    if (message->kind == IRX_MESSAGE_ACK) {
        irx__voters_acknowledged(e, message); /* while work drains, too */
    } else if (e->stopping) {
        return;
    } else if (from_store) {
        beat(e, message);
    } else if (message->kind == IRX_MESSAGE_CALL) {
        called(e, message);
    } else if (message->kind == IRX_MESSAGE_VOTE) {
        voted(e, message);
    }
}
