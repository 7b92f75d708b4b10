/* Runs this minute's report once, however many copies of the program are started.
 * Set INTERREX_URL, such as to local:. */
#include <interrex.h>
#include <stdio.h>
#include <time.h>

int main(void)
{
    irx_election *election;
    irx_error error;
    irx_options *options = irx_options_new();
    irx_options_set(options, "name", "reports");
    int code = irx_election_open(&election, NULL, options, &error);
    irx_options_free(options);

    uint64_t ticket = 0;
    const irx_once once = {.job = "report", .tick = time(NULL) / 60 * 60000};
    if (code == 0) {
        irx_election_start(election);
        code = irx_election_once_begin(election, &once, &ticket, &error);
    }
    irx_event *event;
    while (code == 0 && ticket != 0 && irx_election_next_event(election, &event, -1) == 0) {
        if (event->kind == IRX_SETTLED && event->attempt > 0) {
            puts("the report of this minute");
            irx_election_once_end(election, ticket, IRX_JOB_DONE);
        }
        if (event->kind == IRX_SETTLED) {
            error = event->error;
            code = error.code;
            ticket = 0;
        } else if (event->kind == IRX_WARNING || event->kind == IRX_ERROR) {
            fprintf(stderr, "%s\n", event->error.text);
        }
        irx_event_free(event);
    }
    if (code != 0) {
        fprintf(stderr, "%s\n", error.text);
    }
    irx_election_close(election);
    return code != 0;
}
