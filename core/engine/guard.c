/* Two reasons for a member to doubt itself: this machine may have been paused or restored, and the
 * application may hang.
 *
 * A guest that was paused finds the wall clock ahead of the boot-time clock. It may even be one of
 * two copies, so it takes a new session. Backward steps of the wall clock mean nothing. An
 * application that hangs would go on leading without working, since renewals come from a thread of
 * the library. The reason for such a loss is host-stalled, as the application is the library's
 * host. */
#include "engine/engine.h"

void irx__guard_clock(irx_engine *e, int64_t passed_ns)
{
    const irx_input *input = e->input;
    int64_t forward_ns = input->wall_ns - e->wall_ns - passed_ns;
    e->wall_ns = input->wall_ns;
    /* Under the kernel's exclusion a pause costs nothing, and the lock names the session. */
    if (e->options.kernel || forward_ns <= e->options.timeout_ns / 2) {
        return;
    }
    irx__trace(e, "the clock jumped %lld ms", (long long)(forward_ns / IRX__MILLISECOND_NS));
    if (irx__leads(e) && IRX__RULE(CLOCK_JUMP)) {
        irx__lead_end(e, IRX_REASON_CLOCK_JUMP);
    }
    if (IRX__RULE(CLOCK_NEW_SESSION)) {
        if (IRX__RULE(CLOCK_STIRS)) {
            irx__random_stir(e, (uint64_t)input->wall_ns); /* what copies do not share */
        }
        irx__life_renew(e);
        irx__connections_drop(e, IRX_CHANNEL_PRESENCE);
    }
}

void irx__guard_application(irx_engine *e)
{
    if (e->options.stall_limit_ns == 0) {
        return;
    }
    int64_t stalled_at_ns = e->input->pulse_ns + e->options.stall_limit_ns;
    bool stalled = e->now_ns >= stalled_at_ns;
    if (!stalled) {
        irx__want(e, stalled_at_ns);
    }
    if (stalled == e->stalled) {
        return;
    }
    e->stalled = stalled && IRX__RULE(STALLED_RESTS);
    irx__trace(e, stalled ? "the application is stalled" : "the application is responsive again");
    if (stalled && irx__leads(e) && IRX__RULE(HOST_STALLED)) {
        irx__lead_end(e, IRX_REASON_HOST_STALLED);
    }
    irx__publish(e);
}
