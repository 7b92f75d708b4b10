/* --if-needed, which makes a remedy harmless when it is pasted after the work has recovered. */
#include "base/utf8.h"
#include "cli/cli.h"
#include "features/jobs/jobs.h"
#include "features/problems/problem_rules.h"
#include "features/problems/problems.h"
#include "placement/missing_work.h"
#include "runtime/view.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { LOCK_WAIT_MS = 30000 };

typedef struct rerun {
    const char *job;
    int64_t tick;
    bool is_needed;
} rerun;

static void judge_rerun(void *argument, const char *job, const irx__tick_record *record)
{
    rerun *r = argument;
    if (strcmp(job, r->job) == 0) {
        r->is_needed = irx__tick_needs_rerun(record, r->tick);
    }
}

static bool recommends(const irx__problems *list, const char *remedy)
{
    for (size_t i = 0; i < list->count; i++) {
        if (strcmp(list->items[i].remedy, remedy) == 0) {
            return true;
        }
    }
    return false;
}

/* Finds out whether check would print this command now. Returns the exit status. */
static int judge_command(const cli_arguments *arguments, irx_election *election, bool *is_needed)
{
    const irx__command_place place = irx__command_place_of(&irx__view_of(election)->settings, NULL);
    const char *reset = arguments->given[CLI_RESET], *aborted = arguments->given[CLI_ABORT];
    char *remedy = reset     ? IRX__GUARDED_REMEDY(&place, "jobs", "--reset", reset)
                   : aborted ? IRX__GUARDED_REMEDY(&place, "jobs", "--abort", aborted)
                             : IRX__GUARDED_REMEDY(&place, "resign");
    irx__problems removed = {0};
    irx__problems list = irx__problems_and_removed(election, IRX__DETAILS, &removed);
    const bool is_known = remedy && !list.is_out_of_memory && !removed.is_out_of_memory;
    if (is_known) {
        irx__make_printable(remedy);
        *is_needed = recommends(&list, remedy) || recommends(&removed, remedy);
    } else {
        cli_say("out of memory for the list of problems");
    }
    free(remedy);
    irx__problems_free(&list);
    irx__problems_free(&removed);
    return is_known ? CLI_DONE : CLI_INTERNAL;
}

/* Two commands that both read the ledger before either run has started would both find the tick undone.
 * Closing the election releases the lock. Returns the exit status. */
static int exclude_other_reruns(irx_election *election, const char *job)
{
    char key[sizeof IRX_RUN_NOW + 9];
    snprintf(key, sizeof key, IRX_RUN_NOW ":%08x", (unsigned)irx__work_digest(job));
    irx_lock lock;
    irx_error error = {0};
    bool is_held = false;
    bool is_settled = irx_election_lock(election, key, LOCK_WAIT_MS, &lock, &error) != 0;
    irx_event *event;
    while (!is_settled && irx_election_next_event(election, &event, -1) == 0) {
        is_settled = event->kind == IRX_SETTLED && event->ticket == lock.taken;
        if (is_settled) {
            error = event->error;
            is_held = event->token.term > 0;
        }
        irx_event_free(event);
    }
    if (error.code == IRX_EUNSUPPORTED || error.code == IRX_EAUTH) {
        cli_say("no lock is available, so make sure that nobody else reruns this tick now");
    } else if (error.code != 0) {
        cli_say_error(&error);
        return CLI_UNAVAILABLE;
    } else if (!is_held) {
        cli_say("another command is still waiting for its rerun to start: try again later");
        return CLI_UNAVAILABLE;
    }
    return CLI_DONE;
}

bool cli_is_needed(const cli_arguments *arguments, irx_election *election, int64_t tick,
                   int *exit_status)
{
    if (!arguments->given[CLI_IF_NEEDED]) {
        return true;
    }
    rerun r = {.job = arguments->given[CLI_RUN_NOW], .tick = tick};
    const bool has_ledger =
        irx__view_of(election)->class->has_value &&
        (r.job || !strstr(irx__view_of(election)->settings.name, IRX__FEED_INFIX));
    *exit_status = r.job ? exclude_other_reruns(election, r.job) : CLI_DONE;
    if (*exit_status == CLI_DONE && has_ledger) {
        *exit_status = cli_read_ledger(election);
    }
    if (*exit_status == CLI_DONE && r.job) {
        irx__jobs_each(election, judge_rerun, &r);
    } else if (*exit_status == CLI_DONE) {
        *exit_status = judge_command(arguments, election, &r.is_needed);
    }
    if (*exit_status == CLI_DONE && !r.is_needed) {
        cli_say("nothing was done, because %s; to do it anyway, leave out --if-needed",
                r.job
                    ? "the job has run since, is being rerun, or has no such failed or missed tick"
                    : "interrex check does not recommend this now");
    }
    return r.is_needed;
}
