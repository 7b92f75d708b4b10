/* Runs the election of one key and answers its requests, as locks/contender.c decides. */
#include "base/digits.h"
#include "base/error.h"
#include "engine/register.h"
#include "features/locks/lock_table.h"
#include "os/clock.h"
#include "runtime/drive.h"
#include "runtime/state.h"

#include <string.h>

/* Keys share their owner's connection. Thousands of first claims at once would delay every answer beyond
 * the timeout, the owner's renewals too, and would all be sent again after each reconnect. */
enum { OPENING_MAX = 32 };

static void settle(irx__locks *locks, irx__event_slot **slot, const irx_error *error)
{
    if (*slot && error) {
        (*slot)->event.error = *error;
    }
    if (*slot) {
        irx__drive_hand(locks->owner, *slot);
    }
    *slot = NULL;
}

static void end_request(irx__lock *lock, const irx_error *error)
{
    settle(lock->key->locks, &lock->taken, error);
    settle(lock->key->locks, &lock->ended, NULL);
    irx__lock_remove(lock);
}

/* ---- a key's election ------------------------------------------------------------------------ */

static void wake(void *argument)
{
    irx__lock_key *key = argument;
    irx_election *owner = key->locks->owner;
    pthread_mutex_lock(&key->locks->mutex);
    irx__lock_key_mark(key);
    pthread_mutex_unlock(&key->locks->mutex);
    irx__loop_poke(owner->loop, owner);
}

static void notice(void *state, irx__notice what, const void *data)
{
    irx__lock_key *key = *(irx__lock_key **)state;
    const irx_election *e = key->election;
    (void)data;
    if (what != IRX__ON_ANSWER) {
        return;
    }
    pthread_mutex_lock(&key->locks->mutex);
    irx__contender_see(&key->contender, e->session, e->holder, e->beat);
    pthread_mutex_unlock(&key->locks->mutex);
    /* A holder's renewals change nothing. */
    if (!irx__holds(e, NULL)) {
        wake(key);
    }
}

const irx__feature irx__lock_key_feature = {.size = sizeof(irx__lock_key *), .notice = notice};

irx_election *irx__lock_key_open(irx__lock_key *key, irx__lease lease)
{
    irx_election *e = irx__election_beside(key->locks->owner, key->name, 0, lease, &key->refusal);
    irx__lock_key **state =
        e ? (irx__lock_key **)irx__feature_open(e, IRX__FEATURE_LOCK_KEY) : NULL;
    if (state) {
        *state = key;
        key->election = e;
        /* Without its lock, under which `wake` takes the mutex that is held here. No other thread
         * knows this election yet. */
        e->events.ready = wake;
        e->events.ready_argument = key;
    } else if (e) {
        irx__election_retire(e);
        irx__error_set(&key->refusal, IRX_ENOMEM, "out of memory for a lock");
    }
    return key->election;
}

irx__sight *irx__lock_sight(const irx__lock_key *key)
{
    const uint64_t hash = irx__fnv1a(IRX__FNV1A, key->name, strlen(key->name));
    return &key->locks->sights[hash % IRX__LOCK_SIGHTS];
}

static void compete(irx__lock_key *key)
{
    irx_election *e = key->election;
    if (!e) {
        e = irx__lock_key_open(key, key->requests.first->lease);
        if (!e) {
            return;
        }
        e->options.ephemeral = e->class->forgets;
        irx__election_recast(e, true, false);
        irx__engine_make_lock(e->engine, e->options.ephemeral);
    }
    irx__lock_apply_lease(key->requests.first);
    e->holder = (irx_id){0};
    atomic_store(&e->sees_life, false);
    irx__contender_begin(&key->contender, irx__clock_boot_ns());
    key->locks->opening_count += key->opens_until_ns == 0;
    key->opens_until_ns = irx__clock_boot_ns() + e->owner->options.timeout_ns;
    irx__engine_recall(e->engine, *irx__lock_sight(key));
    if (e->class->has_steady) {
        irx__engine_begin_rowless(e->engine,
                                  key->requests.first->deadline_ns > irx__clock_boot_ns());
    }
    irx_election_start(e);
}

static void compete_in_turn(irx__lock_key *key)
{
    irx__locks *locks = key->locks;
    if (key->is_queued) {
        return;
    }
    if (locks->opening_count < OPENING_MAX) {
        compete(key);
        return;
    }
    key->is_queued = true;
    key->next_queued = NULL;
    *(locks->first_queued ? &locks->last_queued->next_queued : &locks->first_queued) = key;
    locks->last_queued = key;
}

bool irx__lock_key_admit(irx__locks *locks)
{
    irx__lock_key *key = locks->first_queued;
    if (!key || locks->opening_count >= OPENING_MAX) {
        return false;
    }
    locks->first_queued = key->next_queued;
    key->is_queued = false;
    irx__lock_key_mark(key);
    return true;
}

static void end_opening(irx__lock_key *key)
{
    key->locks->opening_count -= key->opens_until_ns != 0;
    key->opens_until_ns = 0;
}

static void withdraw(irx__lock_key *key)
{
    end_opening(key);
    if (key->contender.competes) {
        key->contender.competes = false;
        irx__engine_save_sight(key->election->engine, irx__lock_sight(key));
        irx_election_stop(key->election);
    }
}

static void note_loss(irx__lock_key *key, const irx_event *event)
{
    irx__lock *first = key->requests.first;
    if (first && first->term == event->token.term) {
        irx_error error;
        irx__error_set(&error, IRX_ENOTLEADER, "the lock was lost: %s",
                       irx_reason_text(event->reason));
        if (first->ended) {
            first->ended->event.reason = event->reason;
        }
        settle(key->locks, &first->ended, &error);
    }
}

bool irx__lock_is_refusal(int code)
{
    return code == IRX_EAUTH || code == IRX_EFOREIGN || code == IRX_EMISMATCH ||
           code == IRX_EUNSUPPORTED;
}

static void warn_of_leftovers(irx__lock_key *key, const irx_error *why)
{
    irx_event event = {.kind = IRX_WARNING};
    if (key->is_for_application && !key->locks->has_warned) {
        key->locks->has_warned = true;
        irx__error_set(&event.error, why->code, "released locks stay in the store: %s", why->text);
        irx__drive_tell(key->locks->owner, &event);
    }
}

/* A stopped owner does not notice an outage, so one key reports it for all. */
static bool is_unnoticed_outage(const irx__lock_key *key, const irx_event *event)
{
    return event->kind == IRX_ERROR && key == key->locks->keys.first &&
           !key->locks->owner->active && !key->locks->was_stopping;
}

static void take_events(irx__lock_key *key)
{
    irx_event *event;
    while (key->election && irx_election_next_event(key->election, &event, 0) == 0) {
        if (event->kind == IRX_DEFEATED) {
            note_loss(key, event);
        } else if (event->kind == IRX_ERROR && key->contender.competes &&
                   irx__lock_is_refusal(event->error.code)) {
            irx__error_set(&key->refusal, event->error.code, "the lock %s: %s", key->name,
                           event->error.text);
        } else if (event->kind == IRX_ERROR && event->error.code == IRX_EAUTH &&
                   key->election->last_op.kind == IRX_OP_FORGET) {
            warn_of_leftovers(key, &event->error);
        } else if (event->kind == IRX_LOGIN || is_unnoticed_outage(key, event)) {
            irx__drive_tell(key->locks->owner, event);
        } else if (event->kind == IRX_ELECTED) {
            key->refusal.code = 0;
        }
        irx_event_free(event);
    }
}

/* ---- requests -------------------------------------------------------------------------------- */

/* *token is the key's, if it `holds`. */
static irx__lock_facts facts_of(const irx__lock_key *key, irx_token *token)
{
    const irx__lock *first = key->requests.first;
    irx_election *e = key->election;
    irx__lock_facts facts = {
        .now_ns = irx__clock_boot_ns(),
        .heartbeat_ns = key->locks->owner->options.heartbeat_ns,
        .timeout_ns = key->locks->owner->options.timeout_ns,
        .is_wanted = first,
        .is_at_rest = irx__election_is_at_rest(e),
        .is_granted = first && first->term > 0,
        .is_refused = key->refusal.code != 0,
        .is_stopping = key->locks->was_stopping,
    };
    if (e) {
        facts.lease_ns = irx__engine_hold(e->engine);
        facts.is_recent = irx__engine_sees_recent_beat(e->engine);
        facts.is_connected = e->started && atomic_load(&e->connected);
        facts.holds = irx__holds(e, token);
        facts.is_unfit = first && !irx__lock_has_lease(first);
        facts.is_vouched = e->options.kernel && irx__state_holder_lives(e);
    }
    return facts;
}

static void note_state(irx__lock *lock, irx__lock_state state)
{
    irx__locks *locks = lock->key->locks;
    if (state != lock->state && !lock->is_changed) {
        lock->is_changed = true;
        lock->next_in_bucket = locks->changed;
        locks->changed = lock;
    }
    lock->state = state;
}

static void advance_job(irx__lock *lock)
{
    irx__lock_key *key = lock->key;
    irx_token token = {0};
    const irx__lock_facts facts = facts_of(key, &token);
    note_state(lock, irx__lock_judge_job(&key->contender, &facts, lock == key->requests.first));
    lock->term = lock->state == IRX__LOCK_HELD ? token.term : 0;
}

static void advance_waiting(irx__lock *lock)
{
    irx__lock_key *key = lock->key;
    const irx_election *owner = key->locks->owner;
    const irx_error *story = key->election ? &key->election->story : &owner->story;
    irx_token token = {0};
    const irx__lock_facts facts = facts_of(key, &token);
    irx_error error;
    /* The wait for a turn is not the store's silence. */
    if (facts.now_ns >= lock->deadline_ns && key->is_queued &&
        facts.now_ns - owner->hub->answered_ns < facts.timeout_ns) {
        lock->deadline_ns = facts.now_ns;
    }
    switch (irx__lock_judge(&key->contender, &facts, lock == key->requests.first, lock->deadline_ns,
                            &key->locks->wake_ns)) {
    case IRX__LOCK_WAITS: break;
    case IRX__LOCK_GRANTED:
        lock->term = token.term;
        lock->taken->event.token = token;
        settle(key->locks, &lock->taken, NULL);
        break;
    case IRX__LOCK_TAKEN:
        lock->taken->event.leader = irx__lock_holder(key);
        end_request(lock, NULL);
        break;
    case IRX__LOCK_FORBIDDEN: end_request(lock, &key->refusal); break;
    case IRX__LOCK_STOPPED:
        irx__error_set(&error, IRX_ESTOPPED, "the election was stopped");
        end_request(lock, &error);
        break;
    case IRX__LOCK_UNANSWERED:
        irx__error_set(&error, IRX_ETIMEOUT, "the store did not say who holds the lock %s%s%s",
                       key->name, story->code ? ": " : "", story->code ? story->text : "");
        end_request(lock, &error);
        break;
    }
}

static void end_unlocked(irx__lock_key *key)
{
    for (irx__lock *lock = key->requests.first, *next; lock; lock = next) {
        next = lock->next;
        if (lock->is_unlocked && irx__lock_ends_election(lock->term)) {
            key->released = lock->ended;
            lock->ended = NULL;
            withdraw(key);
        }
        if (lock->is_unlocked) {
            end_request(lock, NULL);
        }
    }
}

static void move(irx__lock_key *key, bool is_closing)
{
    irx__lock_facts facts = facts_of(key, NULL);
    facts.is_wanted = facts.is_wanted && !is_closing;
    for (const irx__lock *lock = key->requests.first; lock && !facts.has_job; lock = lock->next) {
        facts.has_job = lock->ticket == 0;
    }
    switch (irx__contender_move(&key->contender, &facts, &key->locks->wake_ns)) {
    case IRX__LOCK_STAY: break;
    case IRX__LOCK_COMPETE: compete_in_turn(key); break;
    case IRX__LOCK_WITHDRAW: withdraw(key); break;
    case IRX__LOCK_LOOK: irx__state_look_again(key->election); break;
    }
}

void irx__lock_key_advance(irx__lock_key *key, bool is_closing)
{
    const int64_t now_ns = irx__clock_boot_ns();
    take_events(key);
    end_unlocked(key);
    irx_election *e = key->election;
    /* In an outage the release goes on in the background. */
    if (key->released && (irx__election_is_at_rest(e) || !atomic_load(&e->connected) ||
                          !irx_id_equal(e->holder, e->session))) {
        settle(key->locks, &key->released, NULL);
    }
    if (key->contender.competes && (!irx_id_none(e->holder) || now_ns >= key->opens_until_ns)) {
        end_opening(key);
    }
    if (irx__election_is_at_rest(e)) { /* first, because a start may be refused */
        move(key, is_closing);
    }
    for (irx__lock *lock = key->requests.first, *next; lock; lock = next) {
        next = lock->next;
        if (lock->ticket == 0) {
            advance_job(lock);
        } else if (lock->term == 0) {
            advance_waiting(lock);
        }
    }
    move(key, is_closing);
    if (key->opens_until_ns > 0 && key->opens_until_ns < key->locks->wake_ns) {
        key->locks->wake_ns = key->opens_until_ns;
    }
    if (!key->requests.first && !key->is_queued && irx__election_is_at_rest(key->election)) {
        irx__lock_key_retire(key);
    }
}
