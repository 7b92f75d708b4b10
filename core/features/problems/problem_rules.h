/* Decides what counts as a problem, and words it. These rules read no clock and do no I/O.
 *
 * kind               appears                           clears                   remedy: interrex …
 * store-unreachable  15 s without an answer            at the next answer       doctor
 *                    or with its writes refused        or write
 *                    or the job ledger is unusable     when it is usable        jobs
 * no-leader          30 s without a leader             when one is elected      members
 * store-lost-data    a member finds the record, the    after 5 min              doctor; feeds FEED
 *                    ledger, a position or counted
 *                    entries of a stream lost
 *                    or a stream has gone back, and    when it grows
 *                    has not grown for 30 s
 * job-failed         a tick's last attempt fails, or   a later run, scheduled   jobs --run --tick
 *                    60 s after an interruption, or    or manual, is done
 *                    after the first of 3 in a row
 * job-missed         the ledger records a missed tick  a later tick starts, or  jobs --run --tick
 *                                                      a manual run is done
 * job-overdue        a tick has been due for 2 min     a tick is recorded       resign; jobs --abort if
 *                                                                               it runs; jobs --reset if
 *                                                                               its owners crashed
 *                    or a run lasts unusually long     it ends, or a later run  jobs --abort
 *                                                      is done
 * job-conflict       candidates have had different     when they agree          jobs; members
 *                    jobs or supervised work for 60 s
 * job-skipping       a run of 60 s, and twice as long  when that run ends       jobs --abort
 *                    as any recent success, has made
 *                    3 ticks skip (after an hour, 1)
 * feed-stopped       at once                           after a seek             the feed's own, or else
 * feed-failing       30 s without recovery from an     when it recovers           feeds FEED
 *                    error, or from 3 owners' crashes
 * feed-unowned       30 s without an owner             when it has one          members, of the feed
 * feed-hung          its source is silent for 30 s     when the source reports  resign, of the feed
 * feed-behind        its lag is 5 min                  when the lag is less     feeds FEED
 * feed-full          its queue is full for 5 min       when there is room       feeds FEED
 *                    or jobs are due, and no worker    when one takes a job
 *                    takes or runs any for 5 min
 * work-failing       3 failures in a row, or a call    10 s after it recovers;  resign
 *                    that ignores its abort            45 s after it has moved
 *                    (late failures: slow-failures.js)                          status, in a group
 *                    or a queue's adds fail or hang    a success, the term's    resign; status
 *                    for 30 s (failing-adds.js)        end, or 5 quiet min
 *                    or a candidate stays stalled      it responds, or is gone  members
 *                    for 30 s beyond its stall limit
 *                    or a poll has owed a success      a success, or a pause    jobs --abort if it
 *                    for 60 s (poll_alarm.c)                                    hangs; --run; resign
 * partition-idle     30 s without an owner or work     when all have both       status
 *
 * A job or feed that the application has removed has no problems.
 * The metric is interrex_problem{name, kind, work}, where `work` is the problem's name. */
#ifndef IRX_PROBLEM_RULES_H
#define IRX_PROBLEM_RULES_H

#include "features/feeds/feed_report.h"
#include "features/problems/problem_list.h"
#include "features/work/row_notes.h"
#include "ticks/ticks.h"

/* row_notes.h has the times of what members report in their rows. */
enum {
    IRX__UNREACHABLE_MS = 15000, /* a steady leader works through a shorter outage */
    IRX__LEADERLESS_MS = 30000,  /* more than a steady failover */
    IRX__HANDOVER_MS = 2000,
    IRX__INTERRUPTED_MS = 60000,
    IRX__INTERRUPTIONS = 3,
    IRX__LONE_RUN_FACTOR = 4,
    IRX__OVERDUE_MS = 2 * IRX_GRACE_DEFAULT_MS,
    IRX__SKIPPING_MS = 60000,
    IRX__SKIPPING_TICKS = 3,
    IRX__SKIPPING_ONCE_MS = 3600000,
    IRX__FEED_FAILING_MS = 30000,
    IRX__REWOUND_MS = 30000,
    IRX__FEED_BEHIND_MS = 300000,
    IRX__FEED_FULL_MS = 300000,
    IRX__KEYS_FAILING_MS = 7000, /* after a single failure, a key counts as failing for 5 s */
    IRX__PARTITION_IDLE_MS = 30000
};

/* One election as a member sees it. The times are Unix milliseconds; 0: not so, or unknown. */
typedef struct irx__problem_facts {
    irx__command_place place;
    int64_t now_ms;
    int64_t unanswered_ms; /* since when the store has not answered, or has refused writes */
    int64_t leaderless_ms; /* since when this member has known no leader */
    int64_t renewed_ms;    /* the record's last renewal */
    int64_t elected_ms;    /* when the present leadership began */
    bool hides_errors;     /* a message must not quote an error */
    bool awaits_lease;     /* this candidate does, or has only just stopped */
    bool is_between_ticks; /* the last leader came for one tick, and has left */
    bool is_retired;       /* of a feed: all its members have left, and the application runs on */
    bool has_moved;        /* of a note: another member leads, and does not have it */
    const char *leader;    /* what a message calls it; null: nobody is known to lead */
    irx__member_set candidates; /* that have work; empty if they are not all known */
    irx__problems *removed;     /* receives the jobs and feeds that were removed; may be null */
} irx__problem_facts;

/* Whether all else that the member knows is too old to be judged. */
bool irx__is_cut_off(const irx__problem_facts *facts);
void irx__add_unreachable(irx__problems *list, const irx__problem_facts *facts);
void irx__add_unusable_ledger(irx__problems *list, const irx__problem_facts *facts,
                              int64_t since_ms, const char *why);

/* Each adds the problems that it finds. */
void irx__judge_election(irx__problems *list, const irx__problem_facts *facts);
void irx__judge_note(irx__problems *list, const irx__problem_facts *facts, const char *label,
                     const irx__row_note *note);
void irx__judge_partitions(irx__problems *list, const irx__problem_facts *facts, size_t unowned,
                           size_t unworked, int64_t since_ms);
/* The facts are those of the feed's own election, and `name` is the end of that election's name. */
void irx__judge_feed(irx__problems *list, const irx__problem_facts *facts, const char *name,
                     const irx__feed_report *report);
/* job_problems.c */
void irx__judge_job(irx__problems *list, const irx__problem_facts *facts, const char *name,
                    const irx__tick_record *record);
/* poll_problems.c. It also drops the notes on this poll that its record has overtaken. */
void irx__judge_poll(irx__problems *list, const irx__problem_facts *facts, const char *name,
                     const irx__tick_record *record);
/* Whether this tick failed or was missed, and no run has made up for it or is doing so. */
bool irx__tick_needs_rerun(const irx__tick_record *record, int64_t tick);

/* relayed_problems.c. The kind of the note that relays a problem of a feed, a partition's job or a key. */
uint8_t irx__relayed_kind(irx__problem_kind kind);
void irx__judge_relayed(irx__problems *list, const irx__problem_facts *facts,
                        const irx__row_note *note);
/* For a feed that this process follows, and so knows sooner and in more detail. */
void irx__drop_relayed_feed(irx__problems *list, const char *feed);

#endif
