/* Answers calls. A call that changes a record must not be answered before that write is confirmed. */
#include "base/error.h"
#include "ticks/calls/calls.h"

#include <stdlib.h>

static void settle(irx__ticks *ticks, irx__call *call, irx_event *event)
{
    event->kind = IRX_SETTLED;
    event->ticket = call->ticket;
    if (!call->is_settled) {
        call->is_settled = true;
        ticks->port.settle(ticks->port.owner, call->cookie, event);
    }
}

void irx__call_settle(irx__ticks *ticks, irx__call *call, const irx_error *error)
{
    settle(ticks, call, &(irx_event){.error = error ? *error : (irx_error){0}});
}

void irx__call_grant(irx__ticks *ticks, irx__run *run)
{
    settle(ticks, &run->call,
           &(irx_event){.token = run->start.token, .attempt = run->start.attempt});
}

void irx__call_finish(irx__ticks *ticks, irx__call *call, const irx_error *error)
{
    const irx__run *run = irx__as_run(call);
    if (run) {
        irx__plan_note_answer(ticks, run, error);
        free(run->end.failure);
    }
    irx__call_settle(ticks, call, error);
    irx__call_free(ticks, call);
}

bool irx__call_await(irx__ticks *ticks, irx__call *call, irx__change change, const irx_error *error)
{
    if (change == IRX__CHANGE_FAILED || change == IRX__CHANGE_UNNEEDED) {
        irx__call_finish(ticks, call, change == IRX__CHANGE_FAILED ? error : NULL);
        return false;
    }
    call->is_written = call->is_written || change == IRX__CHANGE_STAGED;
    return true;
}

bool irx__call_check_pages(irx__ticks *ticks, irx__call *call)
{
    irx_error error;
    /* A tick waits through a refusal, because one that ends within the grace period must not cost it. */
    const int failed = call->kind == IRX__CALL_COMMAND && ticks->facts.refusal
                           ? irx__ticks_check(ticks, &error)
                           : irx__job_check_pages(ticks, call->job, &error);
    if (failed) {
        irx__call_finish(ticks, call, &error);
    }
    return !failed;
}

bool irx__call_is_stopped(const irx__ticks *ticks, bool may_record, irx_error *error)
{
    const bool is_stopped = ticks->facts.is_stopping && !may_record;
    if (is_stopped) {
        irx__error_set(error, IRX_ESTOPPED, "the election was stopped");
    }
    return is_stopped;
}
