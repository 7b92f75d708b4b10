/* Finds the job that a status page's command names, although the page masks the credentials in that name. */
#include "base/url_shown.h"
#include "cli/cli.h"
#include "features/jobs/jobs.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

typedef struct search {
    const char *shown;
    bool is_exact;
    size_t count;
    char name[sizeof IRX__POLL_PREFIX + IRX_JOB_NAME_MAX];
} search;

static void compare(void *argument, const char *job, const irx__tick_record *record)
{
    search *s = argument;
    char *masked = irx__url_masked_copy(job);
    s->is_exact = s->is_exact || irx__job_is_named(job, record, s->shown);
    if (masked && strcmp(masked, s->shown) == 0) {
        s->count++;
        snprintf(s->name, sizeof s->name, "%s", job);
    }
    free(masked);
}

int cli_unmask_job(cli_arguments *arguments, cli_key key, irx_election *election)
{
    static search found; /* the arguments keep its name */
    found = (search){.shown = arguments->given[key]};
    if (!strstr(found.shown, "***")) {
        return CLI_DONE;
    }
    const int status = cli_read_ledger(election);
    irx__jobs_each(election, compare, &found);
    if (status != CLI_DONE || found.is_exact || found.count == 0) {
        return status;
    }
    if (found.count > 1) {
        cli_say("%zu jobs are shown as \"%s\": take the whole name from interrex jobs", found.count,
                found.shown);
        return CLI_USAGE;
    }
    arguments->given[key] = found.name;
    return CLI_DONE;
}
