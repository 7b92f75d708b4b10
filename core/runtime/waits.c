/* Times the waits for leases, and says for whom a member waits and how long. It does so only if a second
 * reading, two heartbeats later and on the same connection, confirms the silence. So neither a live leader
 * nor one that outlasts an outage is reported. A process reports a holder once for all its leases. */
#include "runtime/waits.h"

#include "base/error.h"
#include "base/utf8.h"
#include "engine/waits.h"
#include "os/clock.h"
#include "runtime/drive.h"
#include "runtime/election.h"

#define SECOND_NS INT64_C(1000000000)

static int64_t end_of(const irx_election *e, const irx__lease_wait *wait)
{
    const bool is_silent = wait->read_ns - wait->sight_ns >= e->options.heartbeat_ns * 3 / 2;
    return !wait->holder || wait->is_quarantine || is_silent ? wait->ends_ns : 0;
}

int64_t irx__waits_end(const irx_election *e)
{
    const irx__lease_wait wait = irx__engine_lease_wait(e->engine);
    return end_of(e, &wait);
}

int64_t irx__waits_length_ms(const irx_election *e, int64_t within_ms)
{
    const int64_t now_ns = irx__clock_boot_ns(), foreseen_ns = atomic_load(&e->waits.until_ns);
    const int64_t until_ns = foreseen_ns < now_ns ? foreseen_ns : now_ns;
    const int64_t length_ns = until_ns - atomic_load(&e->waits.from_ns);
    return length_ns > 0 && (now_ns - until_ns) / 1000000 <= within_ms ? length_ns / 1000000 : 0;
}

/* A wait for a job's lock follows that for the leadership, and the two count as one. */
static void note_span(irx_election *e, const irx__lease_wait *wait)
{
    irx__waits *waits = e->owner ? &e->owner->waits : &e->waits;
    const int64_t until_ns = atomic_load(&waits->until_ns), ends_ns = end_of(e, wait);
    if (ends_ns > until_ns) {
        if (wait->sight_ns > until_ns + 2 * e->options.heartbeat_ns) {
            atomic_store(&waits->from_ns, wait->sight_ns);
        }
        atomic_store(&waits->until_ns, ends_ns);
    } else if (ends_ns == 0 && !e->owner && until_ns > waits->locks_end_ns &&
               until_ns > e->hub->answered_ns) {
        atomic_store(&waits->until_ns, e->hub->answered_ns); /* it has ended early */
    }
    if (e->owner && ends_ns > waits->locks_end_ns) {
        waits->locks_end_ns = ends_ns;
    }
}

static void report(irx_election *e, const irx__lease_wait *wait)
{
    const irx_id holder = irx_id_none(e->holder_process) ? e->holder : e->holder_process;
    const irx_id cause = wait->is_quarantine ? e->epoch : holder;
    if (irx_id_equal(cause, e->hub->reported_wait)) {
        return;
    }
    e->hub->reported_wait = cause;
    const long long left_s = (wait->ends_ns - wait->read_ns + SECOND_NS - 1) / SECOND_NS;
    irx_event event = {.kind = IRX_WARNING};
    if (wait->is_quarantine) {
        irx__error_set(&event.error, IRX_ENOTLEADER,
                       "waiting %lld s for \"%s\": the store has restarted or failed over, and a "
                       "lease from before that may still be in use",
                       left_s, e->settings.name);
    } else {
        irx__error_set(&event.error, IRX_ENOTLEADER,
                       "waiting %lld s for the lease of %s on \"%s\", which is no longer renewed. "
                       "A process that stops its election before it exits hands over at once",
                       left_s, wait->holder, e->settings.name);
    }
    irx__make_printable(event.error.text);
    irx__drive_tell(e->owner ? e->owner : e, &event);
}

void irx__waits_look(irx_election *e)
{
    irx__waits *waits = &e->waits;
    const irx__lease_wait wait = irx__engine_lease_wait(e->engine);
    waits->read_at_ns = 0;
    if (!e->options.candidate || e->part > 0) {
        return;
    }
    note_span(e, &wait);
    if (wait.ends_ns == 0) {
        return;
    }
    /* The holder's heartbeat is not recorded, and may be the second of a steady lease. */
    const int64_t beat_ns =
        e->options.heartbeat_ns > SECOND_NS ? e->options.heartbeat_ns : SECOND_NS;
    /* A newcomer may not read again for a whole lease, so its first record is in doubt too. */
    if (waits->sight_ns == 0 || (waits->sight_ns != wait.sight_ns && end_of(e, &wait) > 0)) {
        waits->sight_ns = wait.sight_ns;
        waits->due_ns = wait.read_ns + 2 * beat_ns;
    }
    const bool has_cause = wait.is_quarantine ? e->class->has_steady : (bool)wait.holder;
    if (waits->sight_ns != wait.sight_ns || !has_cause ||
        wait.ends_ns - SECOND_NS < waits->due_ns) {
        return;
    }
    if (wait.read_ns < waits->due_ns) {
        waits->read_at_ns = waits->due_ns;
    } else {
        waits->due_ns = IRX_NEVER;
        report(e, &wait);
    }
}
