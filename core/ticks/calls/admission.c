/* Checks a public request, and translates it into a run, a schedule or a command. The meaning of its fields
 * depends on its mode, so no other file of the ledger may see either. */
#include "base/digits.h"
#include "base/error.h"
#include "base/utf8.h"
#include "ticks/calls/calls.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

enum { CALLS_MAX = 100000, RESERVED_MODE = IRX_ONCE_ABORT + 1 };

static const struct {
    irx__call_kind kind;
    irx__run_purpose purpose;
    irx__schedule_action action;
    irx__command_verb verb;
} meanings[] = {
    [IRX_ONCE_RUN] = {.kind = IRX__CALL_RUN, .purpose = IRX__FOR_TICK},
    [IRX_ONCE_KEEP] = {.kind = IRX__CALL_RUN, .purpose = IRX__FOR_TICK},
    [IRX_ONCE_CATCH_UP] = {.kind = IRX__CALL_RUN, .purpose = IRX__FOR_CATCH_UP},
    [IRX_ONCE_ANNOUNCE] = {.kind = IRX__CALL_RUN, .purpose = IRX__FOR_ANNOUNCE},
    [IRX_ONCE_OMIT] = {.kind = IRX__CALL_RUN, .purpose = IRX__FOR_OMIT},
    [IRX_ONCE_MANUAL] = {.kind = IRX__CALL_RUN, .purpose = IRX__FOR_MANUAL},
    [IRX_ONCE_SCHEDULE] = {.kind = IRX__CALL_SCHEDULE, .action = IRX__SCHEDULE_DECLARE},
    [IRX_ONCE_UNSCHEDULE] = {.kind = IRX__CALL_SCHEDULE, .action = IRX__SCHEDULE_REMOVE},
    [IRX_ONCE_WITHDRAW] = {.kind = IRX__CALL_SCHEDULE, .action = IRX__SCHEDULE_WITHDRAW},
    [IRX_ONCE_READ] = {.kind = IRX__CALL_COMMAND, .verb = IRX__COMMAND_READ},
    [IRX_ONCE_RESET] = {.kind = IRX__CALL_COMMAND, .verb = IRX__COMMAND_RESET},
    [IRX_ONCE_PAUSE] = {.kind = IRX__CALL_COMMAND, .verb = IRX__COMMAND_PAUSE},
    [IRX_ONCE_RESUME] = {.kind = IRX__CALL_COMMAND, .verb = IRX__COMMAND_RESUME},
    [IRX_ONCE_ABORT] = {.kind = IRX__CALL_COMMAND, .verb = IRX__COMMAND_ABORT},
};

/* ---- checks ---------------------------------------------------------------------------------- */

int irx__tick_check_text(const char *what, const char *text, irx_error *error)
{
    const size_t length = text ? strnlen(text, IRX_JOB_NAME_MAX + 1) : 0;
    if (length == 0) {
        return irx__error_set(error, IRX_ECONFIG, "the %s is empty", what);
    }
    char shown[IRX__SHOWN_MAX];
    irx__show((irx__span){text, length}, shown);
    if (length > IRX_JOB_NAME_MAX) {
        return irx__error_set(error, IRX_ECONFIG, "the %s \"%s\" is longer than %d bytes", what,
                              shown, IRX_JOB_NAME_MAX);
    }
    if (!irx__is_printable(text, length)) {
        return irx__error_set(error, IRX_ECONFIG,
                              "the %s \"%s\" must be UTF-8 without control characters", what,
                              shown);
    }
    return 0;
}

int irx__once_check(const irx_once *once, irx_error *error)
{
    if (!once || (unsigned)once->mode >= sizeof meanings / sizeof meanings[0]) {
        return irx__error_set(error, IRX_ECONFIG, "the request is missing, or has an unknown mode");
    }
    if ((int)once->mode == RESERVED_MODE) {
        return irx__error_set(error, IRX_EUNSUPPORTED,
                              "the mode IRX_ONCE_RECOVERED is not supported: declare the job with "
                              "IRX_ONCE_SCHEDULE");
    }
    int failed =
        once->mode == IRX_ONCE_READ ? 0 : irx__tick_check_text("job name", once->job, error);
    if (!failed && (once->schedule || once->mode == IRX_ONCE_SCHEDULE)) {
        failed = irx__tick_check_text("schedule", once->schedule, error);
    }
    const struct {
        const char *name;
        int64_t value;
    } numbers[] = {{"tick", once->tick},
                   {"grace period", once->grace_ms},
                   {"next tick", once->next},
                   {"window", once->window}};
    for (size_t i = 0; !failed && i < sizeof numbers / sizeof numbers[0]; i++) {
        if (numbers[i].value < 0 || numbers[i].value > IRX_TICK_MAX) {
            failed = irx__error_set(error, IRX_ECONFIG,
                                    "the %s is %" PRId64 ": it must be from 0 to 2^53 - 1",
                                    numbers[i].name, numbers[i].value);
        }
    }
    /* Most likely a period, or seconds. A scheduler's own times may go back with its clock. */
    if (!failed && !once->schedule && once->next > 0 && once->next <= once->tick) {
        failed = irx__error_set(error, IRX_ECONFIG,
                                "the next tick is %" PRId64 ": it must be later than the tick, "
                                "%" PRId64 ", and in the same unit",
                                once->next, once->tick);
    }
    return failed;
}

/* ---- translation ----------------------------------------------------------------------------- */

static irx__job_options options_of(const irx_once_request *request)
{
    return (irx__job_options){
        .attempts = request->attempts,
        .retry_delay_ms = request->retry_delay_ms,
        .time_limit_ms = request->time_limit_ms,
        .overlap = request->overlap,
        .retry = request->once.retry || request->attempts > 0,
        .catches_up = request->catch_up != 0,
        .trust_leader = request->once.trust_leader,
    };
}

/* Copies the schedule to `text`. */
static irx__occurrence occurrence_of(const irx_once *once, char *text)
{
    const char *schedule =
        once->schedule ? memcpy(text, once->schedule, strlen(once->schedule) + 1) : NULL;
    return (irx__occurrence){once->tick, once->next, once->window, schedule};
}

/* A manual run is never repeated. A job with retry never overlaps, and neither does its manual run. */
static void make_manual(irx__job_options *options)
{
    if (options->retry && options->overlap == IRX_OVERLAP_ALLOW) {
        options->overlap = IRX_OVERLAP_PREFER_WAIT;
    }
    options->retry = false;
    options->attempts = 0;
}

static void admit_run(irx__ticks *ticks, irx__run *run, const irx_once_request *request,
                      int64_t now_ms)
{
    const irx_once *once = &request->once;
    run->purpose = meanings[once->mode].purpose;
    run->options = options_of(request);
    if (once->mode == IRX_ONCE_MANUAL) {
        run->manual.tick = once->tick;
        make_manual(&run->options);
    } else {
        run->due = occurrence_of(once, run->text);
    }
    run->kept.is_on = once->mode == IRX_ONCE_KEEP;
    run->kept.until_ms = run->kept.is_on ? run->call.deadline_ms : 0;
    irx__run_admit(ticks, run, now_ms);
}

static void admit_schedule(irx__ticks *ticks, irx__schedule *schedule,
                           const irx_once_request *request, int64_t now_ms)
{
    const irx_once *once = &request->once;
    schedule->action = meanings[once->mode].action;
    schedule->options = options_of(request);
    schedule->latest = occurrence_of(once, schedule->text);
    irx__schedule_admit(ticks, schedule, once->tick, now_ms);
}

/* A command goes before all ticks, except for a reset that names one. */
static void admit_command(irx__ticks *ticks, irx__command *command, const irx_once_request *request)
{
    const irx_once *once = &request->once;
    const bool is_cached = once->mode == IRX_ONCE_READ && request->time_limit_ms > 0;
    command->verb = is_cached ? IRX__COMMAND_READ_CACHED : meanings[once->mode].verb;
    command->paused_until_ms = once->mode == IRX_ONCE_PAUSE ? once->tick : 0;
    irx__command_admit(ticks, command, once->mode == IRX_ONCE_RESET ? once->tick : 0);
}

static size_t size_of(const irx_once *once)
{
    const size_t text = once->schedule ? strlen(once->schedule) + 1 : 0;
    switch (meanings[once->mode].kind) {
    case IRX__CALL_RUN: return sizeof(irx__run) + text;
    case IRX__CALL_SCHEDULE: return sizeof(irx__schedule) + text;
    case IRX__CALL_COMMAND: break;
    }
    return sizeof(irx__command);
}

int irx__ticks_begin(irx__ticks *ticks, const irx_once_request *request, uint64_t ticket,
                     void *cookie, int64_t now_ms, irx_error *error)
{
    const irx_once *once = &request->once;
    /* A binding withdraws kept requests at the same limit, which takes effect only at the next step. */
    if (ticks->call_count >= (once->mode == IRX_ONCE_KEEP ? 2 * CALLS_MAX : CALLS_MAX)) {
        return irx__error_set(error, IRX_EFULL, "%d ticks are waiting or running already",
                              CALLS_MAX);
    }
    irx__call *call = calloc(1, size_of(once));
    irx__job *job = call ? irx__job_get(ticks, once->mode == IRX_ONCE_READ ? "" : once->job) : NULL;
    if (!job) {
        free(call);
        return irx__error_set(error, IRX_ENOMEM, "out of memory for a tick");
    }
    call->job = job;
    call->kind = meanings[once->mode].kind;
    call->ticket = ticket;
    call->cookie = cookie;
    call->grace_ms = once->grace_ms > 0 ? once->grace_ms : IRX_GRACE_DEFAULT_MS;
    call->deadline_ms = now_ms + call->grace_ms;
    irx__call_add(ticks, call);
    switch (call->kind) {
    case IRX__CALL_RUN: admit_run(ticks, (irx__run *)call, request, now_ms); break;
    case IRX__CALL_SCHEDULE: admit_schedule(ticks, (irx__schedule *)call, request, now_ms); break;
    case IRX__CALL_COMMAND: admit_command(ticks, (irx__command *)call, request); break;
    }
    return 0;
}
