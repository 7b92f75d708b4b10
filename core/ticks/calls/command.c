/* An operator's commands. Any member carries them out, and takes the pages for one write if it does not lead. */
#include "base/error.h"
#include "ticks/calls/calls.h"

#include <inttypes.h>

static bool reads(const irx__command *command)
{
    return command->verb == IRX__COMMAND_READ || command->verb == IRX__COMMAND_READ_CACHED;
}

void irx__command_admit(irx__ticks *ticks, irx__command *command, int64_t position)
{
    irx__call_enqueue(&command->call, position);
    irx__call_needs_pages(ticks, &command->call, !reads(command));
    irx__job_wake(ticks, command->call.job);
}

static bool is_read(const irx__ticks *ticks, const irx__command *command)
{
    return command->verb == IRX__COMMAND_READ_CACHED
               ? irx__pages_were_read(ticks)
               : irx__pages_are_known(ticks, ticks->facts.leads);
}

/* A bare name is the poll's if no job has it, or if the leader has the poll and has left that job behind. */
static irx__job *poll_named(const irx__ticks *ticks, const irx__command *command)
{
    const irx__job *job = command->call.job;
    const uint64_t term = ticks->facts.leader_term;
    char key[IRX__POLL_KEY_SIZE];
    irx__job *poll = irx__job_find(ticks, irx__poll_key(job->name, key));
    if (!poll || !irx__poll_name_of(poll->name, &poll->record) || !(poll->page || poll->poll) ||
        job->is_scheduled || job->poll) {
        return NULL;
    }
    if (!job->page) {
        return irx__pages_are_known(ticks, true) ? poll : NULL;
    }
    const bool is_left = (job->record.schedule || job->record.by == 0) &&
                         !irx__scheduled_by(&job->record, term) && !irx__job_is_listed(ticks, job);
    const bool is_replaced = is_left && irx__poll_is_run_by(&poll->record, term);
    return is_replaced && command->verb != IRX__COMMAND_RESET ? poll : NULL;
}

bool irx__command_step(irx__ticks *ticks, irx__command *command)
{
    irx__call *call = &command->call;
    if (command->is_cancelled) {
        irx__call_finish(ticks, call, NULL);
        return false;
    }
    if (ticks->facts.is_stopping || !irx__call_check_pages(ticks, call)) {
        return false;
    }
    if (reads(command)) {
        if (is_read(ticks, command)) {
            irx__call_finish(ticks, call, NULL);
        }
        return false;
    }
    irx__job *poll = poll_named(ticks, command);
    if (poll) {
        IRX__QUEUE_REMOVE(&call->job->calls, call);
        call->job = poll;
        irx__command_admit(ticks, command, 0);
        return false;
    }
    irx_error error;
    const irx__change change = irx__apply_command(ticks, command, &error);
    return irx__call_await(ticks, call, change, &error) && command->verb == IRX__COMMAND_RESET;
}

void irx__command_expire(irx__ticks *ticks, irx__command *command)
{
    irx__call *call = &command->call;
    const char *trouble = ticks->facts.trouble;
    irx_error error;
    if (call->is_written) {
        return;
    }
    if (irx__call_is_stopped(ticks, command->is_cancelled && ticks->facts.holds, &error)) {
        irx__call_finish(ticks, call, &error);
    } else if (!irx__ticks_await(ticks, call->deadline_ms)) {
        irx__error_set(&error, IRX_ETIMEOUT, "the job ledger was not %s within %" PRId64 " ms%s%s",
                       reads(command) ? "read" : "written", call->grace_ms, trouble ? ": " : "",
                       trouble ? trouble : "");
        irx__call_finish(ticks, call, command->is_cancelled ? NULL : &error);
    }
}
