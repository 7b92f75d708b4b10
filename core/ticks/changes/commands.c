/* Records a reset, a pause, its end or a request to abort. */
#include "base/error.h"
#include "ticks/changes/changes.h"

static irx__change reset(const irx__ticks *ticks, irx__job *job)
{
    irx__page *page = job->page;
    if (!page || !irx__page_is_writable(ticks, page)) {
        return page ? IRX__CHANGE_DEFERRED : IRX__CHANGE_UNNEEDED;
    }
    /* The job stays on its page until the write ends, so that the command is answered. */
    irx__reset_stage(ticks, job);
    return IRX__CHANGE_STAGED;
}

void irx__apply_reset_end(irx__ticks *ticks, irx__job *job)
{
    if (job->is_reset) {
        job->is_reset = false;
        irx__job_place(ticks, job, NULL);
        irx__job_wake(ticks, job); /* which frees it */
    }
}

static void begin_pause(irx__tick_record *record, int64_t until_ms, int64_t wall_ms)
{
    const bool is_on = irx__pause_is_on(record, wall_ms);
    /* A record has one pause. If no leader has passed the earlier one, the new one includes it. */
    const bool extends =
        !is_on && !record->is_brief && record->next > 0 && record->next < record->pause.until_ms;
    if (extends) {
        irx__gaps_record_until(record, wall_ms, IRX__GAP_NO_LEADER);
    }
    /* merge.c orders pauses by their beginnings, whichever clocks those are from. */
    const int64_t last_ms = record->pause.from_ms;
    const int64_t from_ms = wall_ms > last_ms && !extends ? wall_ms : last_ms + 1;
    record->pause = (irx__pause){is_on ? last_ms : from_ms, until_ms, false,
                                 is_on ? record->pause.began_ms : wall_ms};
}

static void mark_abort(irx__tick_record *record, int64_t wall_ms)
{
    /* It grows even if the clock does not, and after an older release has dropped it. */
    record->abort_mark = wall_ms > record->abort_mark ? wall_ms : record->abort_mark + 1;
    record->attempts.is_last = IRX__RULE(TICK_ABORT_LAST);
}

irx__change irx__apply_command(irx__ticks *ticks, const irx__command *command, irx_error *error)
{
    irx__job *job = command->call.job;
    irx__tick_record *record = &job->record;
    const int64_t wall_ms = ticks->facts.wall_ms;
    if (!job->page && !irx__pages_are_known(ticks, true)) {
        return IRX__CHANGE_DEFERRED;
    }
    if (command->verb == IRX__COMMAND_RESET) {
        return reset(ticks, job);
    }
    /* A scheduler that has just started may be ahead of the leader's record. */
    if (!job->page && !job->is_scheduled && !job->poll) {
        irx__error_set(error, IRX_ESTATE,
                       "no job is named \"%.100s\" in the job ledger, and no poll: check the name, "
                       "or wait until a leader has recorded it",
                       job->name);
        return IRX__CHANGE_FAILED;
    }
    if (command->verb == IRX__COMMAND_RESUME && !irx__pause_is_on(record, wall_ms)) {
        const bool is_certain = !job->page || irx__page_is_writable(ticks, job->page);
        return is_certain ? IRX__CHANGE_UNNEEDED : IRX__CHANGE_DEFERRED;
    }
    const irx__change change = irx__record_stage(ticks, job, NULL, wall_ms, error);
    if (change != IRX__CHANGE_STAGED) {
        return change;
    }
    if (command->verb == IRX__COMMAND_ABORT) {
        mark_abort(record, wall_ms);
    } else if (command->verb == IRX__COMMAND_RESUME) {
        record->pause.until_ms = wall_ms;
        record->pause.is_resumed = true;
    } else {
        begin_pause(record, command->paused_until_ms, wall_ms);
    }
    return change;
}
