/* The functions that the engine's files offer one another. A file may call the files above it in
 * this list and none below: it returns what happened, and its caller acts on that. The functions
 * for the world outside are in interrex_engine.h. */
#ifndef IRX_ENGINE_H
#define IRX_ENGINE_H

#include "engine/state.h"

/* ---- random.c: numbers from the seed --------------------------------------------------------- */

uint64_t irx__random_next(irx_engine *e);
/* Begins another sequence. */
void irx__random_stir(irx_engine *e, uint64_t with);
/* Never the id that means none. */
irx_id irx__random_session(irx_engine *e);

/* ---- timing.c: all arithmetic on time -------------------------------------------------------- */

/* The end of a leadership that was confirmed by a request sent at this time. */
int64_t irx__lease_end(const irx_engine *e, int64_t sent_ns);
/* How long others wait before they take a record of this member. */
int64_t irx__own_hold(const irx_engine *e);
/* How long this member waits for a record: the largest hold that it has seen. */
int64_t irx__hold(const irx_engine *e);
int64_t irx__next_heartbeat(const irx_engine *e);
int64_t irx__next_poll(irx_engine *e, bool knows_expiry);
/* The slots of a heartbeat in which a glance may fall: their number, their length, and the next. */
int64_t irx__slots(const irx_engine *e);
int64_t irx__slot(const irx_engine *e);
int64_t irx__next_slot(const irx_engine *e);
/* How long a member that resigned lets everybody else go first. */
int64_t irx__rest(const irx_engine *e);
/* How long an answer may take. */
int64_t irx__answer_limit(const irx_engine *e);
/* How long a member names a holder as the leader after the newest news of it. */
int64_t irx__news_limit(const irx_engine *e);
/* The largest of the last operations' times. */
int64_t irx__round_trip(const irx_engine *e);
/* How long a member of this rank lets others claim first. */
int64_t irx__stagger(const irx_engine *e, uint32_t rank);
/* How long the successor of a transfer may claim alone. */
int64_t irx__head_start(const irx_engine *e);
/* How long to wait after `attempt` failures in a row; `draw` is any random number. */
int64_t irx__backoff(const irx_engine *e, uint32_t attempt, uint64_t draw);

/* ---- expiry.c: waits that began before this member saw them ---------------------------------- */

void irx__observe_wall(irx_engine *e);
void irx__observe_epoch(irx_engine *e);
/* A time by which the present epoch had begun. Ask when this member has just learned of it. */
int64_t irx__epoch_start(const irx_engine *e);
/* When the record has been unchanged, or in quarantine, for a hold. No wall clock has a part in it. */
int64_t irx__hold_end(const irx_engine *e);
/* When any lease has ended that the store lost before the present, never-held record was made. */
int64_t irx__lost_lease_end(const irx_engine *e);
/* The beat to write. */
uint64_t irx__stamped_beat(const irx_engine *e, uint64_t least);
/* The latest time of the renewal with this beat, by the known record of the same term; 0: unknown. */
int64_t irx__renewal_time(const irx_engine *e, uint64_t beat);
/* Of a leader: do its standbys need to hear that its clock has stepped forward? */
bool irx__has_step_to_announce(const irx_engine *e);
/* When to ask the store whether another holder's lease has run out; IRX_NEVER if it cannot tell. */
int64_t irx__expiry(const irx_engine *e);
/* Unless the holder was seen to miss a renewal. That protects a healthy one from any number of wrong clocks. */
bool irx__expiry_needs_absence(const irx_engine *e);

/* ---- tries.c: a lock's callers that do not wait ---------------------------------------------- */

/* When this process first saw the record that has just been received. */
int64_t irx__first_sight(const irx_engine *e);

/* ---- outputs.c: what a step says ------------------------------------------------------------- */

irx_output *irx__output(irx_engine *e, irx_output_kind kind);
irx_output *irx__event(irx_engine *e, irx_event_kind kind);
/* A WARNING or ERROR with this code. */
void irx__trouble(irx_engine *e, irx_event_kind kind, int code);
/* Publishes the snapshot if it says something new. */
void irx__publish(irx_engine *e);
void irx__set_role(irx_engine *e, irx_role role);
void irx__tell_role(irx_engine *e, irx_role previous);
/* Tells the LEADER event if the known leader is not the one that was told last. */
void irx__tell_leader(irx_engine *e);
void irx__trace(irx_engine *e, const char *format, ...) __attribute__((format(printf, 2, 3)));
const char *irx__short(irx_id id, char text[9]);

/* ---- trouble.c: which trouble with the store is told ----------------------------------------- */

/* This kind of error in a set of them. */
uint32_t irx__trouble_bit(int code);
/* A connection was lost, or an attempt failed. */
void irx__trouble_connection(irx_engine *e, irx_channel channel, int code);
/* An operation of this kind was refused, or may have been. */
void irx__trouble_refused(irx_engine *e, irx_op_kind kind, int code);
/* The connection for commands is gone. */
void irx__trouble_cut(irx_engine *e);
/* Presence came up. */
void irx__trouble_present(irx_engine *e);
/* An operation that was sent at this time was answered, and not refused. */
void irx__trouble_answered(irx_engine *e, irx_op_kind kind, int64_t sent_ns);
/* Somebody leads, so the store takes claims. */
void irx__trouble_claimed(irx_engine *e);

/* ---- members.c: who else is there ------------------------------------------------------------ */

/* Of the candidates that may preempt this member; both are null if there is none. */
typedef struct irx__favourites {
    const irx_member *best;
    const irx_member *oldest;
    uint64_t digest; /* of them all, and of which one leads */
} irx__favourites;

irx__favourites irx__members_look(irx_engine *e);
/* The row of this session in the step's member table, or null. */
const irx_member *irx__members_find(const irx_engine *e, irx_id session);

/* ---- eviction.c: other members' rows --------------------------------------------------------- */

/* The next listed member that is to be evicted, or none. */
irx_id irx__eviction_take(irx_engine *e);
/* The process that a member of a group watches, or none. */
irx_id irx__neighbour(const irx_engine *e);

/* ---- waiters.c: the other contenders for a lock ---------------------------------------------- */

bool irx__yields_to_waiter(const irx_engine *e);
int64_t irx__waiter_turn(const irx_engine *e);
void irx__evict_passed_waiters(irx_engine *e, const irx_op *claim);
bool irx__spares_waiters(const irx_engine *e);

/* ---- lost_locks.c: locks that a restart may have lost ---------------------------------------- */

/* The member has reconnected to a new epoch. */
void irx__row_check_begin(irx_engine *e);
bool irx__row_check_is_due(const irx_engine *e);
/* The step's member table was read while the check was due. */
void irx__row_check_end(irx_engine *e);
/* As irx__holders_first_until, for a record that has never been held. */
int64_t irx__claims_absent_from(const irx_engine *e);

/* ---- record.c: sights of the record ---------------------------------------------------------- */

/* Notes the store's epoch; true if it is another one than before. */
bool irx__record_epoch(irx_engine *e, irx_id epoch);
/* Notes the record as it was just received; null: there is none. */
void irx__record_receive(irx_engine *e, const irx_record *record);
/* Notes a beat of the recorded leadership, which shows that the store took a renewal. */
void irx__record_beat(irx_engine *e, uint64_t beat, int64_t hold_ns);

/* ---- glances.c: the first standby's read of each renewal ------------------------------------- */

/* True if a glance is due; otherwise asks to be woken for the next one. */
bool irx__glance_due(irx_engine *e);
/* The operation in flight has brought the record. */
void irx__glance_answered(irx_engine *e);

/* ---- validity.c: until when a leadership holds ----------------------------------------------- */

/* Works out `valid_until_ns` from the renewals and acknowledgements that are known. */
void irx__validity_update(irx_engine *e);

/* ---- voters.c: protocol quorum, the leader's list -------------------------------------------- */

void irx__voters_begin(irx_engine *e);
void irx__voters_acknowledged(irx_engine *e, const irx_message *ack);
/* Makes a renewal due at once where a voter has to be removed. */
void irx__voters_advance(irx_engine *e);
/* Writes into a RENEW what it says of the list. */
void irx__voters_write(irx_engine *e, irx_op *op);
/* The store has shown the record of this member's own term. */
void irx__voters_confirm(irx_engine *e);

/* ---- votes.c: protocol quorum, the members' side --------------------------------------------- */

void irx__votes_message(irx_engine *e);
/* May this member claim by votes, as far as it knows? */
bool irx__votes_won(const irx_engine *e);
/* Puts the votes into this CLAIM, this member's own among them. */
void irx__votes_spend(irx_engine *e, irx_op *op);
/* Calls for votes if the leader was silent for a hold. */
void irx__votes_call(irx_engine *e);

/* ---- leadership.c: from its first moment to its last ----------------------------------------- */

/* The CLAIM in flight was confirmed by this record. */
void irx__lead_begin(irx_engine *e, const irx_record *record);
void irx__lead_end(irx_engine *e, irx_reason reason);
/* Ends the leadership if the record no longer shows it; otherwise counts the beat that it
 * confirms. */
void irx__lead_verify(irx_engine *e);
/* May the record name this process as the leader's? */
bool irx__lead_recorded(const irx_engine *e, irx_id process);
/* Ends a leadership of an epoch that is over. */
void irx__lead_epoch_over(irx_engine *e);
/* Ends a leadership whose deadline has passed. */
void irx__lead_deadline(irx_engine *e);
/* Notes a request with a beat, which leaves now. */
void irx__lead_sent(irx_engine *e, const irx_op *op);
void irx__drain_begin(irx_engine *e, irx_reason reason, irx_id successor);
void irx__drain_advance(irx_engine *e);

/* ---- preemption.c: handing over to a higher priority ----------------------------------------- */

void irx__preemption_advance(irx_engine *e, irx__favourites favourites);
/* True if an idle leader is to read the member table now. */
bool irx__preemption_reads(irx_engine *e);

/* ---- requests.c: the operation in flight ----------------------------------------------------- */

void irx__request_read(irx_engine *e);
void irx__request_poll(irx_engine *e);
void irx__request_glance(irx_engine *e);
void irx__request_create(irx_engine *e);
/* CLAIM or CLAIM_IF_GONE of the record as it was last seen. */
void irx__request_claim(irx_engine *e, irx_op_kind kind, irx__grounds grounds);
void irx__request_strike(irx_engine *e);
void irx__request_join(irx_engine *e);
void irx__request_renew(irx_engine *e);
/* Of the leadership that is about to be released. */
void irx__request_last_renewal(irx_engine *e);
void irx__request_release(irx_engine *e);
void irx__request_leave(irx_engine *e);
/* False if nobody is to be evicted. */
bool irx__request_eviction(irx_engine *e);
void irx__request_forget(irx_engine *e);
/* The operation in flight will not be answered. It may have landed. */
void irx__request_lost(irx_engine *e);

/* ---- life.c: a session from its start to its stop -------------------------------------------- */

/* Takes a new session, as another member would. */
void irx__life_renew(irx_engine *e);
void irx__life_end(irx_engine *e);

/* ---- connections.c: when to connect ---------------------------------------------------------- */

void irx__connections_start(irx_engine *e);
void irx__connections_up(irx_engine *e);
void irx__connections_down(irx_engine *e);
/* Gives up a connection that no longer answers. */
void irx__connections_drop(irx_engine *e, irx_channel channel);
void irx__connections_advance(irx_engine *e);

/* ---- results.c: what an answer means --------------------------------------------------------- */

void irx__result_take(irx_engine *e, const irx_result *result);
/* The operation in flight was not answered, or not for certain. */
void irx__result_unknown(irx_engine *e, int code);

/* ---- rowless.c: a lock's first attempt ------------------------------------------------------- */

/* False: that attempt is over, and the member has to join. */
bool irx__rowless_advance(irx_engine *e);

/* ---- claims.c: what a leader and a follower do next ------------------------------------------ */

void irx__leader_advance(irx_engine *e);
void irx__follower_advance(irx_engine *e);
void irx__watch_advance(irx_engine *e);

/* ---- guard.c: two doubts about ourselves ----------------------------------------------------- */

void irx__guard_clock(irx_engine *e, int64_t passed_ns);
void irx__guard_application(irx_engine *e);

/* ---- adoption.c: a lock that was taken without an engine ------------------------------------- */

void irx__adopt_grant(irx_engine *e);

#endif
