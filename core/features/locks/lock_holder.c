/* Says who holds a lock. A query reads the key's record as a hidden observer, so it never takes the
 * lock or delays a waiter. A dead holder's record stays, so it names a holder only with a sign of life. */
#include "base/error.h"
#include "engine/tries.h"
#include "features/locks/lock_note.h"
#include "features/locks/lock_table.h"
#include "os/clock.h"
#include "runtime/drive.h"
#include "runtime/state.h"

#include <string.h>

/* Queries share their owner's connection, so a burst of them must not delay its renewals. */
enum { READING_MAX = 32, TURN_NS = 5000000, ANSWER_TIMEOUTS = 4, READS_PER_HEARTBEAT = 4 };

irx_leader irx__lock_holder(const irx__lock_key *key)
{
    const irx__lock *first = key->requests.first;
    if (key->direct.is_taken) {
        return key->holder;
    }
    if (first && first->term > 0 && first->term == key->direct.grant.term && !first->is_lost) {
        irx_leader own = {.session = key->direct.grant.session, .term = first->term};
        memcpy(own.label, irx__view_of(key->locks->owner)->settings.label, sizeof own.label);
        return own;
    }
    return key->election ? irx__view_of(key->election)->leader : (irx_leader){0};
}

static void begin_reading(irx__lock_key *key)
{
    irx_election *owner = key->locks->owner;
    const irx__lease lease = {irx__view_of(owner)->options.timeout_ns, false};
    irx_election *e = irx__lock_key_open(key, lease);
    if (e) {
        key->locks->reading_count++;
        irx__election_recast(e, false, false);
        irx_election_start(e);
    }
}

static void take_events(irx__lock_key *key)
{
    irx_event *event;
    while (key->election && irx_election_next_event(key->election, &event, 0) == 0) {
        if (event->kind == IRX_LOGIN) {
            irx__drive_tell(key->locks->owner, event);
        } else if (event->kind == IRX_ERROR && irx__lock_is_refusal(event->error.code)) {
            key->refusal = event->error;
        }
        irx_event_free(event);
    }
}

static bool holder_lives(const irx_election *e)
{
    return irx__engine_sees_recent_beat(irx__view_of(e)->engine) || irx__state_holder_lives(e);
}

static bool seems_free(const irx__lock_key *key, int64_t now_ns)
{
    const irx_election *e = key->election;
    const irx__election_view *v = irx__view_of(e);
    const bool is_silent = now_ns >= key->first_read_ns + v->options.timeout_ns;
    return v->options.kernel || irx_id_none(v->holder) || (is_silent && atomic_load(&v->connected));
}

/* Fills in the query's event. False while it has to wait. */
static bool find_answer(const irx__lock *query, bool is_closing, int64_t now_ns)
{
    const irx__lock_key *key = query->key;
    const irx_election *e = key->election;
    irx_event *answer = &query->taken->event;
    if (e && irx__view_of(e)->started && (holder_lives(e) || seems_free(key, now_ns))) {
        answer->leader = holder_lives(e) ? irx__view_of(e)->leader : (irx_leader){0};
        answer->version.index =
            (uint64_t)irx__lock_note_read(key->election, answer->leader.session).since_ms;
    } else if (key->refusal.code) {
        answer->error = key->refusal;
    } else if (is_closing || key->locks->was_stopping) {
        irx__error_set(&answer->error, IRX_ESTOPPED, "the election was stopped");
    } else if (now_ns >= query->deadline_ns) {
        irx__lock_explain_timeout(key, &answer->error);
    } else {
        return false;
    }
    return true;
}

/* A query without a ticket answers nobody, and ends with its first reading. False while it has to wait. */
static bool take_sight(const irx__lock *query, bool is_closing, int64_t now_ns)
{
    const irx__lock_key *key = query->key;
    if (key->election && irx__view_of(key->election)->started) {
        irx__engine_save_sight(irx__view_of(key->election)->engine, irx__lock_sight(key));
        return true;
    }
    return key->refusal.code || is_closing || key->locks->was_stopping ||
           now_ns >= query->deadline_ns;
}

static void advance(irx__lock *query, bool is_closing)
{
    irx__lock_key *key = query->key;
    irx__locks *locks = key->locks;
    const int64_t now_ns = irx__clock_boot_ns();
    if (query->deadline_ns == IRX_NEVER) {
        query->deadline_ns =
            now_ns + irx__lock_patience(irx__view_of(locks->owner)->options.timeout_ns);
    }
    if (key->election && irx__view_of(key->election)->started && key->first_read_ns == 0) {
        key->first_read_ns = now_ns;
        query->deadline_ns =
            now_ns + ANSWER_TIMEOUTS * irx__view_of(locks->owner)->options.timeout_ns;
    }
    if (query->taken ? find_answer(query, is_closing, now_ns)
                     : take_sight(query, is_closing, now_ns)) {
        if (query->taken) {
            irx__drive_hand(locks->owner, query->taken);
        }
        query->taken = NULL;
        irx__lock_remove(query);
        if (key->election) {
            locks->reading_count--;
            irx_election_stop(key->election);
        }
        return;
    }
    if (!key->election && locks->reading_count < READING_MAX) {
        begin_reading(key);
    }
    int64_t wake_ns = key->election ? query->deadline_ns : now_ns + TURN_NS;
    if (key->election && irx__view_of(key->election)->started) {
        if (now_ns >= key->read_at_ns) {
            key->read_at_ns =
                now_ns + irx__view_of(key->election)->options.heartbeat_ns / READS_PER_HEARTBEAT;
            irx__state_look_again(key->election);
        }
        wake_ns = key->read_at_ns;
    }
    locks->wake_ns = wake_ns < locks->wake_ns ? wake_ns : locks->wake_ns;
}

void irx__lock_query_advance(irx__lock_key *key, bool is_closing)
{
    take_events(key);
    if (key->requests.first) {
        advance(key->requests.first, is_closing);
    }
    if (!key->requests.first && irx__election_is_at_rest(key->election)) {
        irx__lock_key_retire(key);
    }
}
