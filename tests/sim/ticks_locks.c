/* The jobs' locks, as runtime/lock_key.c provides them: a lease that its holder renews. A waiter learns
 * that the lock is busy only from a renewal, so it outwaits a dead holder. */
#include "base/error.h"
#include "ticks_world.h"

enum { HEARTBEAT_MS = TIMEOUT_MS / 3, LATENCY_MS = 30 };

irx__lock_state take_lock(void *owner, const char *job, void *cookie, void **lock, irx_error *why)
{
    member *m = owner;
    int index = 0;
    while (strcmp(names[index], job) != 0) {
        assert_true(++index < JOBS);
    }
    lock_request *request = &m->locks[index];
    if (!*lock) {
        assert_null(request->cookie);
        *request = (lock_request){.cookie = cookie, .due_ms = w.now_ms + 1 + draw(LATENCY_MS)};
        *lock = request;
    }
    if (request->state == IRX__LOCK_HELD && w.now_ms >= request->valid_until_ms) {
        request->state = IRX__LOCK_PENDING;
    }
    if (request->state == IRX__LOCK_REFUSED) {
        irx__error_set(why, IRX_EAUTH, "no permission");
    }
    return request->state;
}

static void end_request(member *m, lock_request *request, bool reaches_store)
{
    stored_lock *lock = &w.locks[request - m->locks];
    if (lock->holder == request) {
        lock->holder = NULL;
        lock->expires_ms = reaches_store ? w.now_ms + draw(LATENCY_MS) : lock->expires_ms;
    }
    request->cookie = NULL;
}

void give_lock_back(void *owner, void *lock)
{
    assert_non_null(((lock_request *)lock)->cookie);
    end_request(owner, lock, is_in_touch(owner));
}

/* The store may see the connection close, or not. */
void abandon_locks(member *m)
{
    for (int job = 0; job < JOBS; job++) {
        end_request(m, &m->locks[job], draw(2));
    }
}

static irx__lock_state operate(lock_request *request, stored_lock *lock)
{
    request->due_ms = w.now_ms + 1 + draw(LATENCY_MS);
    if (w.faults & NO_LOCKS) {
        return IRX__LOCK_REFUSED;
    }
    if (lock->holder != request && w.now_ms < lock->expires_ms) {
        request->since_ms = request->since_ms ? request->since_ms : w.now_ms;
        return lock->renewed_ms > request->since_ms ? IRX__LOCK_BUSY : IRX__LOCK_PENDING;
    }
    lock->renewed_ms = lock->holder == request ? w.now_ms : 0;
    lock->holder = request;
    lock->expires_ms = request->valid_until_ms = w.now_ms + TIMEOUT_MS;
    request->since_ms = 0;
    request->due_ms = w.now_ms + HEARTBEAT_MS;
    return IRX__LOCK_HELD;
}

void tend_locks(member *m)
{
    for (int job = 0; job < JOBS; job++) {
        lock_request *request = &m->locks[job];
        if (!request->cookie) {
            continue;
        }
        if (request->state == IRX__LOCK_HELD && w.now_ms + STEP_MS >= request->valid_until_ms) {
            for (call *c = m->calls + m->first_call; c < m->calls + m->call_count; c++) {
                c->has_lapsed = c->has_lapsed || (c->job == job && c->ends_ms > 0);
            }
        }
        if (!is_in_touch(m) || w.now_ms < request->due_ms) {
            continue;
        }
        const irx__lock_state state = operate(request, &w.locks[job]);
        if (state != request->state) {
            request->state = state;
            m->is_poked = true;
            irx__ticks_lock_changed(m->ticks, request->cookie);
        }
    }
}
