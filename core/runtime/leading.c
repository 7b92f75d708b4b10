/* Answers "am I the leader?" in the caller's thread, and takes what the application says about its
 * leadership. The answers need no other thread: past the deadline they are no, even if the loop
 * thread stands still. */
#include "base/error.h"
#include "os/clock.h"
#include "runtime/drive.h"
#include "runtime/election.h"

enum { PULSE_EVERY_NS = 1000000 };

/* A cache line is written at most once a millisecond, however often the application asks. The first pulse
 * of each is kept, or one that follows a run's start would seem to precede it. */
void irx__pulse(irx_election *e, int64_t now_ns)
{
    if (e->options.stall_limit_ns == 0) {
        return;
    }
    int64_t last_ns = atomic_load_explicit(&e->pulse_ns, memory_order_relaxed);
    if (now_ns / PULSE_EVERY_NS > last_ns / PULSE_EVERY_NS) {
        atomic_store(&e->pulse_ns, now_ns);
    }
    if (atomic_load(&e->snapshot.stalled) && !atomic_exchange(&e->wake_asked, true)) {
        irx__loop_poke(e->loop, e);
    }
}

static void note_call(irx_election *e, int64_t now_ns)
{
    if (e->settings.pulse_on_call && !atomic_load_explicit(&e->forked, memory_order_relaxed)) {
        irx__pulse(e, now_ns);
    }
}

int irx__enter(irx_election *e)
{
    if (!e) {
        return IRX_ESTATE;
    }
    int failed = atomic_load(&e->forked) ? e->begin_anew(e) : 0;
    if (failed) {
        return failed;
    }
    note_call(e, irx__clock_boot_ns());
    return 0;
}

/* The deadline is loaded before the clock is read: at the time of that reading it still held. */
bool irx_election_is_leader(irx_election *e)
{
    int64_t until_ns = atomic_load(&e->snapshot.leader_until_ns);
    int64_t now_ns = irx__clock_boot_ns();
    note_call(e, now_ns);
    return now_ns < until_ns;
}

static bool has_left(int64_t until_ns, int64_t now_ns, int64_t need_ms)
{
    if (now_ns >= until_ns) {
        return false;
    }
    return until_ns == IRX_NEVER || need_ms <= 0 || (until_ns - now_ns) / 1000000 >= need_ms;
}

/* A renewal is valid for this long from the moment it was sent, so what remains is always less. */
static int64_t lease_ms(const irx_election *e)
{
    return e->options.timeout_ns / 1000000 * (1000000 - (int64_t)e->options.drift_ppm) / 1000000;
}

static void note_need(irx_election *e, int64_t need_ms)
{
    int64_t none = 0;
    if (need_ms > 0 && need_ms >= lease_ms(e) && !e->options.kernel && !atomic_load(&e->forked) &&
        atomic_compare_exchange_strong(&e->unmet_need_ms, &none, need_ms)) {
        irx__loop_poke(e->loop, e);
    }
}

void irx__warn_of_need(irx_election *e)
{
    const int64_t need_ms = atomic_load(&e->unmet_need_ms);
    if (need_ms <= 0) {
        return;
    }
    atomic_store(&e->unmet_need_ms, -1);
    irx_event event = {.kind = IRX_WARNING};
    irx__error_set(&event.error, IRX_ECONFIG,
                   "a leadership check needs %lld ms, but a lease lasts only %lld ms, so the check "
                   "is always false: ask for less, or raise the option timeout",
                   (long long)need_ms, (long long)lease_ms(e));
    event.error.option = "timeout_ms";
    irx__drive_tell(e, &event);
}

static bool answer(irx_election *e, bool draining_too, int64_t need_ms, irx_token *token)
{
    irx__view view = irx__snapshot_read(&e->snapshot);
    int64_t now_ns = irx__clock_boot_ns();
    note_call(e, now_ns);
    int64_t until_ns = draining_too ? view.valid_until_ns : view.leader_until_ns;
    if (view.is_overdue || !has_left(until_ns, now_ns, need_ms)) {
        note_need(e, need_ms);
        return false;
    }
    if (token) {
        *token = view.token;
    }
    return true;
}

bool irx__holds(const irx_election *e, irx_token *token)
{
    irx__view view = irx__snapshot_read(&e->snapshot);
    if (irx__clock_boot_ns() >= view.valid_until_ns) {
        return false;
    }
    if (token) {
        *token = view.token;
    }
    return true;
}

bool irx_election_check(irx_election *e, int64_t need_ms, irx_token *token)
{
    return answer(e, true, need_ms, token);
}

bool irx_election_leads(irx_election *e, int64_t need_ms, irx_token *token)
{
    return answer(e, false, need_ms, token);
}

/* ---- work ------------------------------------------------------------------------------------ */

static void wake_if_draining(irx_election *e)
{
    if (atomic_load(&e->snapshot.role) != IRX_ROLE_DRAINING) {
        return;
    }
    atomic_store(&e->wake_asked, true);
    irx__loop_poke(e->loop, e);
}

/* This thread counts its work and then looks at the snapshot; the loop publishes the snapshot and
 * then counts the work. So one of the two sees the other. */
static int begin_work(irx_election *e, bool draining_too, irx_token *token)
{
    int failed = irx__enter(e);
    if (failed) {
        return failed;
    }
    atomic_fetch_add(&e->work, 1);
    if (answer(e, draining_too, 0, token)) {
        return 0;
    }
    irx_election_work_end(e);
    return IRX_ENOTLEADER;
}

int irx_election_work_begin(irx_election *e, irx_token *token)
{
    return begin_work(e, false, token);
}

int irx_election_work_join(irx_election *e, irx_token *token)
{
    return begin_work(e, true, token);
}

void irx_election_work_end(irx_election *e)
{
    if (irx__enter(e) == 0) {
        irx__work_end(e);
    }
}

void irx__work_end(irx_election *e)
{
    uint32_t work = atomic_load(&e->work);
    while (work > 0 && !atomic_compare_exchange_weak(&e->work, &work, work - 1)) {
        continue; /* an end without a beginning counts for nothing */
    }
    if (work == 1) {
        wake_if_draining(e);
    }
}

/* ---- giving it up ---------------------------------------------------------------------------- */

/* From here on is_leader is false. The loop thread tells the engine. */
static int give_up(irx_election *e, irx__giving_up how)
{
    irx_token token;
    pthread_mutex_lock(&e->lock);
    bool leads = answer(e, false, 0, &token);
    if (leads) {
        e->give_up_asked = true;
        e->give_up_term = token.term;
        e->give_up = how;
        irx__snapshot_withhold(&e->snapshot);
    }
    pthread_mutex_unlock(&e->lock);
    if (!leads) {
        return IRX_ENOTLEADER;
    }
    irx__loop_poke(e->loop, e);
    return 0;
}

int irx_election_resign(irx_election *e)
{
    int failed = irx__enter(e);
    return failed ? failed : give_up(e, (irx__giving_up){0});
}

int irx__hand_over(irx_election *e, irx_id successor, bool is_transfer)
{
    return give_up(e, (irx__giving_up){.is_transfer = is_transfer, .successor = successor});
}

static bool is_other_candidate(irx_election *e, irx_id session)
{
    irx__roster_complete(e);
    pthread_mutex_lock(&e->lock);
    const irx_member *row = irx__roster_find(e, session);
    bool found = row && row->candidate && !irx_id_equal(session, e->session);
    pthread_mutex_unlock(&e->lock);
    return found;
}

int irx_election_transfer(irx_election *e, irx_id session)
{
    int failed = irx__enter(e);
    if (failed) {
        return failed;
    }
    if (!irx_election_leads(e, 0, NULL)) {
        return IRX_ENOTLEADER;
    }
    const irx__giving_up how = {.is_transfer = true, .successor = session};
    return is_other_candidate(e, session) ? give_up(e, how) : IRX_ENOMEMBER;
}

void irx_election_pulse(irx_election *e)
{
    if (irx__enter(e) == 0) {
        irx__pulse(e, irx__clock_boot_ns());
    }
}
