/* What the verb check holds of each election, and its option --expect. */
#ifndef IRX_CLI_CHECK_H
#define IRX_CLI_CHECK_H

#include "cli/observers.h"
#include "features/problems/problem_list.h"

typedef struct cli_checked {
    cli_arguments *arguments;
    const irx_medium_class *class;
    irx_url url;
    irx_election *election; /* null: the store did not answer */
    cli_sighting first;
    cli_observer *feeds;
    bool has_all_feeds; /* the store has listed them */
    irx__problems problems;
    irx__problems removed;
} cli_checked;

/* What is known of an expected job, poll or feed. Of several answers for one name, the highest counts. */
typedef enum cli_presence {
    CLI_WORK_UNRECORDED,  /* no job or feed has this name */
    CLI_WORK_UNREAD,      /* the store does not answer */
    CLI_WORK_LEADERLESS,  /* a job of an election without a leader */
    CLI_WORK_UNOWNED,     /* a feed without an owner */
    CLI_WORK_UNSCHEDULED, /* a job that no candidate has */
    CLI_WORK_UNMARKED,    /* the same, but the leader may mark it only at its next tick */
    CLI_WORK_UNTOLD,      /* a job, and the members have not yet said whether they have it */
    CLI_WORK_UNCONFIRMED, /* it has a leader, which has not been seen to renew */
    CLI_WORK_UNDECLARED,  /* a job without a schedule, which no member has between its ticks */
    CLI_WORK_PRESENT
} cli_presence;

typedef struct cli_expected {
    const char *name;
    cli_presence presence;
    const cli_checked *where; /* that answer's election */
    bool is_feed;
    bool is_poll;
    int64_t paused_ms; /* Unix time of a pause that seems forgotten; 0: none */
    int64_t since_ms;  /* Unix time of its absence */
} cli_expected;

/* expected_watch.c: fills one item for each --expect. It waits while a deploy may explain an absence. */
void cli_watch_expected(cli_expected *expected, cli_checked *all, size_t count);
/* expected_problems.c: adds the missing work to the finished lists. */
void cli_report_expected(const cli_expected *expected, cli_checked *all, size_t count);

#endif
