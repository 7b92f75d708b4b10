/* Opens, starts and stops the election of one key. It decides only how many keys start at once. */
#include "base/digits.h"
#include "base/error.h"
#include "features/locks/lock_note.h"
#include "features/locks/lock_table.h"
#include "os/clock.h"
#include "runtime/outbox.h"

#include <string.h>

/* Keys share their owner's connection. Thousands of first claims at once would delay every answer beyond
 * the timeout, the owner's renewals too, and would all be sent again after each reconnect. */
enum { OPENING_MAX = 32 };
/* A key reads these facts from its election. Its few slots are thus left for IRX_ELECTED and
 * IRX_DEFEATED, which must arrive even without memory. */
enum {
    UNREAD_KINDS = 1 << IRX_STARTED | 1 << IRX_DRAINING | 1 << IRX_STOPPED | 1 << IRX_LEADER |
                   1 << IRX_ROLE | 1 << IRX_MEMBERS | 1 << IRX_CONNECTED
};

static void wake(void *argument)
{
    irx__lock_key *key = argument;
    irx_election *owner = key->locks->owner;
    pthread_mutex_lock(&key->locks->mutex);
    irx__lock_key_mark(key);
    pthread_mutex_unlock(&key->locks->mutex);
    irx__election_wake(owner);
}

/* A brief lock is not worth a request for its note. A row that is yet to be written takes it along. */
static bool is_note_due(const irx__lock_key *key)
{
    const irx__lock *first = key->requests.first;
    return first && first->term > 0 && first->note_at_ns != 0 && key->contender.competes &&
           (!irx__view_of(key->election)->started || irx__clock_boot_ns() >= first->note_at_ns);
}

void irx__lock_key_write_note(irx__lock_key *key)
{
    if (is_note_due(key)) {
        irx__lock *first = key->requests.first;
        first->note_at_ns = 0;
        irx__lock_note_write(key->election, key->text, first->since_ms, first->ticket == 0);
    }
}

static void notice(void *state, irx__notice what, const void *data)
{
    irx__lock_key *key = *(irx__lock_key **)state;
    irx_election *e = key->election;
    const irx__election_view *v = irx__view_of(e);
    (void)data;
    if (what != IRX__ON_ANSWER) {
        return;
    }
    const bool holds = irx__holds(e, NULL);
    int64_t since_ms = 0;
    bool is_job = false;
    if (!holds) {
        const irx__lock_note note = irx__lock_note_read(e, v->leader.session);
        since_ms = note.since_ms;
        is_job = note.is_for_job;
    }
    pthread_mutex_lock(&key->locks->mutex);
    irx__contender_see(&key->contender, v->session, v->holder, v->beat);
    key->awaited = holds ? (irx_leader){0} : v->leader;
    key->awaited_since_ms = since_ms;
    key->awaits_job = is_job;
    const bool needs_note = is_note_due(key);
    pthread_mutex_unlock(&key->locks->mutex);
    /* A holder's renewals change nothing else. */
    if (!holds || needs_note) {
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
        irx__child_on_ready_lean(e, UNREAD_KINDS, wake, key);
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

/* False, with the key's `refusal`, if its election cannot be opened. */
static bool prepare(irx__lock_key *key, irx__lease lease)
{
    irx_election *owner = key->locks->owner;
    irx_election *e = key->election;
    if (!e) {
        e = irx__lock_key_open(key, lease);
        if (!e) {
            return false;
        }
        irx__child_make_lock(e);
    }
    irx__election_allow_sweeps(owner, irx__lock_lease(owner, (irx_lock_options){0}).timeout_ns);
    /* Elections that start in the same turn belong to the crowd before they are active. */
    irx__lock_apply_lease(key, lease, key->locks->opening_count);
    if (irx__view_of(e)->asked.meta_length > 0) { /* the note of an earlier hold */
        irx_election_set_meta(e, "", 0, NULL);
    }
    irx__child_forget_holder(e);
    irx__contender_begin(&key->contender, irx__clock_boot_ns());
    key->locks->opening_count += key->opens_until_ns == 0;
    key->opens_until_ns = irx__clock_boot_ns() + irx__view_of(owner)->options.timeout_ns;
    return true;
}

void irx__lock_key_adopt(irx__lock_key *key)
{
    if (prepare(key, key->lease)) {
        key->direct.grant.process = irx__own_process(key->route->via); /* it may have reconnected */
        irx__child_adopt(key->election, key->direct.grant);
        irx_election_start(key->election);
    }
}

void irx__lock_key_compete(irx__lock_key *key)
{
    if (!prepare(key, key->requests.first->lease)) {
        return;
    }
    irx_election *e = key->election;
    key->direct.needs_election = false;
    irx__child_contend(e, *irx__lock_sight(key), key->requests.first->deadline_ns);
    irx_election_start(e);
}

bool irx__lock_key_has_turn(irx__lock_key *key)
{
    irx__locks *locks = key->locks;
    if (key->is_queued) {
        return false;
    }
    if (locks->opening_count < OPENING_MAX) {
        return true;
    }
    key->is_queued = true;
    key->next_queued = NULL;
    *(locks->first_queued ? &locks->last_queued->next_queued : &locks->first_queued) = key;
    locks->last_queued = key;
    return false;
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

void irx__lock_key_end_opening(irx__lock_key *key)
{
    key->locks->opening_count -= key->opens_until_ns != 0;
    key->opens_until_ns = 0;
}

void irx__lock_key_withdraw(irx__lock_key *key)
{
    irx__lock_key_end_opening(key);
    if (key->contender.competes) {
        key->contender.competes = false;
        key->awaited = (irx_leader){0};
        irx__engine_save_sight(irx__view_of(key->election)->engine, irx__lock_sight(key));
        irx_election_stop(key->election);
    }
}
