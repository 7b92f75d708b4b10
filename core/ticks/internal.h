/* What the files of the tick ledger share. */
#ifndef IRX_TICKS_INTERNAL_H
#define IRX_TICKS_INTERNAL_H

#include "base/queue.h"
#include "engine/rules.h"
#include "ticks/ticks.h"

#include <stdio.h>

enum { IRX__TICK_BUCKETS = 4096 };

/* Clocks that differ by less are tolerated: their ticks are taken at face value. */
#define IRX__AHEAD_MS (INT64_C(5) * 60 * 1000)

typedef enum irx__call_state {
    IRX__CALL_WAITING,
    IRX__CALL_RUNNING,
    IRX__CALL_ENDING /* its outcome is yet to be recorded */
} irx__call_state;

typedef struct irx__job irx__job;

typedef struct irx__call {
    struct irx__call *next; /* of its job, by tick */
    struct irx__call *previous;
    struct irx__call *next_in_bucket;
    irx__job *job;
    irx_once once;
    irx_overlap overlap;
    int64_t attempts; /* these three are as in irx_once_request */
    int64_t retry_delay_ms;
    int64_t time_limit_ms;
    int64_t recovery_ms;
    bool catches_up;
    uint8_t rewinds; /* how often it has moved the record's `next` back to its tick */
    uint64_t ticket;
    void *cookie;
    bool is_settled;
    irx__call_state state;
    bool is_written;    /* the page's write in flight carries its change */
    bool is_judged;     /* at least once */
    bool is_first;      /* it has waited while its job had no record */
    bool is_watching;   /* a live leader runs its tick, so its grace period stands still */
    bool is_skipped;    /* it was due during a run, and is to be recorded as skipped */
    bool needs_recount; /* one of the lock's renewals was counted before it was due */
    bool is_superseded; /* it is skipped for a newer tick, and not for a run */
    bool is_newest;     /* earlier ticks were skipped for it */
    bool wants_lock;
    bool is_busy;     /* a handover waits for it */
    bool is_finished; /* its outcome stands, so it records that whoever leads, however late */
    bool needs_pages; /* even without leadership */
    irx_token token;  /* under which it last tried to record a run; term 0: never */
    uint32_t attempt; /* likewise */
    int64_t began_ms; /* of the run */
    int64_t duration_ms;
    irx_job_outcome outcome;
    int64_t spent;            /* counted attempts before its own */
    bool is_exempt;           /* its run never began, or ended because its leadership did */
    uint32_t delayed_attempt; /* the failed one for which `delayed_until_ms` was set */
    int64_t delayed_until_ms;
    int64_t abort_mark; /* of its job's record, when its start was recorded */
    bool is_aborted;
    int64_t abandon_at_ms;
    int64_t deadline_ms;
    int64_t excused_until_ms; /* the end of the wait that was last added to `deadline_ms` */
    int64_t reads_at_ms;      /* when it next has the leader's record read; 0: not planned */
    int64_t led_since_ms;     /* when `leader_term` was set */
    bool was_unheard;         /* that leader, when the call was last judged */
    int64_t kept_until_ms;    /* the end of the first grace period of IRX_ONCE_KEEP; else 0 */
    bool is_late;             /* its election was started after that */
    uint64_t leader_term;     /* under which it was last judged */
    uint64_t lacking_term;    /* of the leader that lacked its job while it waited; 0: none */
    int64_t lacking_tick;     /* the last one that was started or skipped by then */
    uint64_t held_back_term; /* the leadership in which it waited for an older candidate; 0: none */
    uint64_t searched_term;  /* the leadership in which `has_former` was set; 0: none */
    bool has_former;         /* its tick has run under a former name of the job */
    int64_t leaves_ms;       /* when it stops waiting for that leader to open the ledger */
    int64_t defers_to;       /* the last earlier tick for which it gave the leadership away */
    int64_t defers_until_ms; /* when it stops doing so; 0: it never has */
    int64_t behind_tick;     /* of the last late run that extended its grace period */
    int64_t until_ms;        /* of the pause that it asks for */
    int64_t manual_tick;     /* that its function is given; 0: none */
    int64_t manual_at_ms;    /* with which it last tried to record a manual run */
    int64_t last_success;    /* of its job, when its run started */
    irx__failure *failure;   /* the name and message of its error; null: none */
    char schedule[];
} irx__call;

/* An aborted run, until the application ends it. That can be long after its call is freed. */
typedef struct irx__abort {
    struct irx__abort *next;
    struct irx__abort *previous;
    uint64_t ticket;
    irx_error why;
    bool is_abandoned;
    int end_code; /* what ending the abandoned run returns */
} irx__abort;

typedef struct irx__page irx__page;

/* The situation of which a scheduler was last told. Its calendar may have no tick there. */
typedef struct irx__told {
    uint64_t term; /* of the leader; 0: none */
    int64_t again;
    uint32_t attempt;
    int64_t asked_until;
} irx__told;

typedef struct irx__plan {
    irx__call *
        call; /* null: there is no plan. It is not among the job's calls, and has the latest tick */
    int64_t began_ms;
    int64_t heard_ms; /* when that tick was named */
    int64_t first;    /* these two as in irx__owed_terms */
    int64_t answered;
    uint64_t recorded_term; /* the last own leadership in which the record had this schedule */
    irx_owed answer;        /* with which `call` has settled */
    irx__told told;
    int64_t tells_at_ms; /* not before */
} irx__plan;

struct irx__job {
    irx__job *next; /* on its page, or among the unplaced */
    irx__job *previous;
    irx__job *next_in_bucket;
    irx__job *next_stirred;
    bool is_stirred;
    bool is_removed;       /* by the write in flight */
    bool has_standby_mark; /* which this member's clean stop takes back */
    irx__page *page;       /* null: it has no record */
    size_t reserved;       /* bytes of its page */
    irx__tick_record record;
    irx__plan plan;
    /* Until then it starts no run in the leadership that abandoned one. */
    int64_t awaits_term_until_ms;
    int64_t awaited_tick;     /* interrupted here, and about to be asked for again, */
    int64_t awaited_until_ms; /* by then; 0: none */
    uint64_t reported[2];     /* hashes of its last reports: a refused write must not repeat them */
    void *lock;               /* the request for its lock; null: none */
    bool is_scheduled;        /* this member has asked for it */
    bool is_declared;         /* with a schedule, so it will ask again until it withdraws the job */
    uint64_t skip_term;       /* in which a skip was reported since its last start; 0: none */
    uint64_t stranded_term;   /* of the leader that left a tick unanswered; 0: none */
    int64_t stranded_until_ms;
    uint64_t overdue_term;    /* the leadership that found it overdue, with no tick to run */
    int64_t mark_at_ms;       /* when that leadership marks it */
    char *compared;           /* its schedule here, until that is compared with the leader's */
    int64_t compare_at_ms;    /* 0: they were not seen to differ */
    bool has_differed;        /* a difference was reported */
    int64_t gathers_until_ms; /* when it stops waiting for newer ticks; 0: it has no backlog */
    bool keeps_retries;       /* it counts among `retrying_jobs` */
    irx__gap timed_out;       /* the ticks that have timed out here since its last recorded one */
    bool is_renamed;          /* a former name was reported */
    struct {
        uint64_t lacking_term;
        int64_t leaves_ms;
        int64_t at_ms;
    } cancelled; /* its last call that was cancelled while the leader lacked the job */
    int64_t notes_queue_at_ms; /* when the record's `queued` may be written again */
    struct {
        uint64_t done_term;    /* of the last IRX_ONCE_RECOVERED; 0: none */
        uint64_t awaited_term; /* the leadership that `until_ms` belongs to */
        int64_t until_ms;
    } recovery;
    IRX__QUEUE(irx__call) calls;
    char name[];
};

typedef IRX__QUEUE(irx__job) irx__job_list;

/* A page as the store last showed it, before any break in its history. */
typedef struct irx__memory {
    char *text; /* null: none */
    size_t length;
    irx_version version;
    uint32_t breaks; /* these two as in the last view */
    uint32_t repairs;
    int64_t reset_ms; /* the latest that any copy had: version 0.5 drops it when it writes */
    bool is_doubted;  /* the store may lack some of it */
} irx__memory;

struct irx__page {
    irx__memory memory;
    int64_t reset_ms;       /* of the last reset of one of its jobs, which only grows; 0: none */
    uint64_t declared_term; /* of the leader that has marked all its jobs here; 0: none */
    bool is_restored;       /* it has remembered changes that the store lacks */
    irx__job_list jobs;
    size_t reserved;
    bool has_more;   /* another page follows */
    bool is_foreign; /* it holds something else, and is never written */
    bool is_read;
    bool is_unreleased;
    bool is_tight;  /* when last printed here, it had no room for `crashed` */
    bool was_read;  /* since the member began to follow the ledger */
    bool is_loaded; /* the jobs are those of `version` */
    bool is_dirty;
    bool is_writing;
    bool is_answered; /* with `outcome`, which the next step takes */
    irx__write_outcome outcome;
    irx_version version;
    uint64_t term;         /* of the ownership in force; 0: none */
    uint64_t spoiled_term; /* a write under it may still land */
    uint32_t refusals;     /* in a row */
    uint32_t losses;       /* of its ownership in a row, while needed without leadership */
    int64_t paused_until_ms;
    int64_t write_began_ms;
    int64_t last_write_ms;  /* how long the last confirmed write took */
    int64_t usual_write_ms; /* the shorter of the last two, since one may have met an outage */
};

struct irx__ticks {
    irx__tick_port port;
    size_t page_bytes;
    irx__page pages[IRX__PAGES_MAX];
    size_t page_count;
    int64_t grown_ms; /* when the last page after the first was found; 0: never */
    irx__job_list unplaced;
    size_t placed;
    irx__job *jobs[IRX__TICK_BUCKETS];
    irx__call *calls[IRX__TICK_BUCKETS];
    irx__job *stirred; /* to be looked at */
    irx__job *last_stirred;
    IRX__QUEUE(irx__abort) aborts;
    uint64_t abandoned_term; /* of the last leadership that abandoned a run; 0: none */
    size_t call_count;
    size_t plan_count;
    int64_t planned_ms;  /* when the latest plan began */
    int64_t elected_ms;  /* when this member last began to lead */
    int64_t followed_ms; /* when it last had another leader, or an older candidate */
    size_t resets;       /* calls that need the pages */
    size_t busy;         /* calls that run a tick, or record its end */
    int64_t deadline_ms;
    int64_t lock_refused_until_ms; /* 0: no lock was ever refused */
    bool schedules;                /* any job */
    bool declares;                 /* any job with a schedule */
    int64_t schedules_since_ms;    /* by the wall clock */
    bool has_stranded;
    bool has_standby_marks;
    int64_t unmarks_until_ms;
    bool reads_leader;       /* in this step */
    irx__job_set listed;     /* by the standbys */
    uint64_t lost_lock_term; /* of the last leadership in which a run lost its lock; 0: none */
    uint64_t missed;
    size_t retrying_jobs;   /* that keep expired ticks for another attempt */
    bool must_merge;        /* the pages are to be loaded together with their memories */
    int64_t restores_at_ms; /* when a standby takes the pages for that; 0: nothing is lost */
    int64_t claims_at_ms;   /* until then it leaves the pages to others, unless it leads */
    uint64_t losses;        /* that were reported */
    int64_t quiet_until_ms; /* no further loss is reported before */
    irx__tick_facts facts;  /* of the last advance */
};

/* table.c */

/* Makes the job if it is unknown. Null without memory. */
irx__job *irx__job_get(irx__ticks *ticks, const char *name);
/* Frees a job that has neither a record nor a call, unless a scheduler or a conflict needs it. */
void irx__job_tidy(irx__ticks *ticks, irx__job *job);
/* Moves the job to a page, or with null takes its record away. */
void irx__job_place(irx__ticks *ticks, irx__job *job, irx__page *page);
void irx__job_stir(irx__ticks *ticks, irx__job *job);
void irx__jobs_stir(irx__ticks *ticks, const irx__job_list *jobs);
/* Null: none is left. */
irx__job *irx__job_take_stirred(irx__ticks *ticks);
irx__call *irx__call_find(const irx__ticks *ticks, uint64_t ticket);
void irx__call_enqueue(irx__call *call);
bool irx__call_withdraws(const irx__call *call);
/* Does any member write this change itself, whether it leads or not? */
bool irx__call_is_edit(const irx__call *call);
void irx__call_needs_pages(irx__ticks *ticks, irx__call *call, bool needs);
void irx__call_free(irx__ticks *ticks, irx__call *call);

/* page.c */

/* The most that a record of this job can take of a page. */
size_t irx__record_bytes(const char *name, const char *schedule);
/* Replaces the page's jobs. False without memory. */
bool irx__page_load(irx__ticks *ticks, irx__page *page, const char *text, size_t length);
/* The caller frees the text. Null without memory. */
char *irx__page_print(const irx__ticks *ticks, irx__page *page, size_t *length);

/* rules.c */

typedef enum irx__verdict {
    IRX__WAIT,
    IRX__WATCH,    /* wait while a live leader runs it */
    IRX__SKIP,     /* nothing is to be done here */
    IRX__LEAVE,    /* stop waiting for a leader that does not use the ledger, and report that */
    IRX__START,    /* record a run */
    IRX__NOTE,     /* record the schedule alone */
    IRX__PASS,     /* record the tick as skipped */
    IRX__OMIT,     /* likewise, without counting it: the job is paused or stopped */
    IRX__OCCUPIED, /* wait for a run of the job, or for its lock's holder */
    IRX__OUTWAIT,  /* wait for the lease of the lock's silent holder */
    IRX__REFUSE    /* fail, because there can be no lock */
} irx__verdict;

/* What becomes of a waiting call. `record` is null for a job without one. */
irx__verdict irx__tick_judge(const irx__call *call, const irx__tick_record *record,
                             const irx__tick_facts *facts);
/* Is this tick a time, and not a counter? */
bool irx__tick_is_time(int64_t tick);
/* Is this the record that the call wrote? */
bool irx__tick_is_own(const irx__call *call, const irx__tick_record *record);
/* Is the recorded tick so far ahead that the call disregards it? */
bool irx__tick_is_ahead(const irx_once *once, const irx__tick_record *record, int64_t wall_ms);
/* The latest tick that was started or skipped. */
int64_t irx__tick_last(const irx__tick_record *record);
bool irx__tick_same_schedule(const irx_once *once, const irx__tick_record *record);
void irx__tick_set_runner(char runner[IRX__RUNNER_MAX + 1], const char *label);
/* Changes the record as START says, but for the schedule. */
void irx__tick_start(irx__call *call, irx__tick_record *record, const irx__tick_facts *facts);

/* plans.c */

/* Takes each new call. It keeps one of IRX_ONCE_SCHEDULE. */
void irx__plan_admit(irx__ticks *ticks, irx__call *call, int64_t now_ms);
void irx__plan_end(irx__ticks *ticks, irx__job *job);
/* One of the job's calls is about to be freed. */
void irx__plan_note_answer(irx__ticks *ticks, const irx__call *call, const irx_error *error);
/* By the wall clock, as in irx__owed_terms. */
int64_t irx__plan_led_from(const irx__ticks *ticks, const irx__job *job);
/* Does what needs no record. */
void irx__plan_tend(irx__ticks *ticks, irx__job *job);
/* True if the job's calls have to wait for earlier ticks. */
bool irx__plan_advance(irx__ticks *ticks, irx__job *job);
/* Is it certain that neither of those two has anything to do? */
bool irx__plan_is_idle(const irx__ticks *ticks, const irx__job *job);
void irx__plans_note_time(irx__ticks *ticks, bool is_elected);

/* declarations.c */

/* For each page, after the jobs of a step have advanced. */
void irx__declaration_write(irx__ticks *ticks, irx__page *page);
/* May the leader still be about to mark this job? */
bool irx__declaration_is_awaited(const irx__ticks *ticks, const irx__job *job);
/* Makes the leader owe the tick of a standby's call, if its schedule begins after that. */
void irx__declaration_rewind(irx__ticks *ticks, irx__call *call);

/* memory.c */

/* Takes each view of a page. False: the page must not be loaded from it, but awaits a merge. */
bool irx__memory_admits(irx__ticks *ticks, irx__page *page, const irx__page_view *view,
                        bool is_other);
/* A write of the page was confirmed. */
void irx__memory_written(irx__ticks *ticks, irx__page *page);
/* Restores what the store has lost. True: that needs the pages, even without leadership. */
bool irx__memory_advance(irx__ticks *ticks);

/* contention.c */

/* The ownership under the page's `term` has ended. */
void irx__contention_note_loss(irx__ticks *ticks, irx__page *page);
/* Are the pages to be owned now, even without leadership? */
bool irx__contention_claims(irx__ticks *ticks, bool needs_pages);

/* merge.c */

/* Adds a page's memory to the loaded pages, and marks those that change. False without memory. */
bool irx__merge_page(irx__ticks *ticks, irx__page *page);

/* backlog.c */

/* Must a call that could start wait for the late run of an earlier tick? */
bool irx__backlog_waits(irx__ticks *ticks, const irx__call *call);
void irx__backlog_extend_grace(const irx__ticks *ticks, irx__call *call);
/* For a call that could start under its lock: START, WAIT, or PASS for a newer tick. */
irx__verdict irx__backlog_choose(irx__ticks *ticks, irx__call *call);
/* Can the write that skips this call's tick skip the next call's too? */
bool irx__backlog_shares_write(const irx__call *call);

/* queued.c */

void irx__queued_note(irx__ticks *ticks, irx__job *job);
/* The job's record is about to show the call's run. */
void irx__queued_note_start(const irx__call *call);
/* The oldest tick that is known to wait behind a run; 0: none. */
int64_t irx__queued_tick(const irx__tick_record *record, int64_t wall_ms);

/* recovery.c */

void irx__recovery_admit(const irx__call *call);
/* Must a call that could start leave its scheduler time to ask for older ticks? */
bool irx__recovery_waits(irx__ticks *ticks, const irx__call *call);
/* When that wait ends at the latest; 0: the job has none. */
int64_t irx__recovery_ends(const irx__job *job, const irx__tick_facts *facts);

/* gaps.c */

void irx__gaps_note_timeout(const irx__ticks *ticks, const irx__call *call);
/* The job's record is about to move on to the call's tick. */
void irx__gaps_record(const irx__ticks *ticks, const irx__call *call, irx__verdict verdict);
/* Counts the ticks that were missed so far, before and after the record's pause. */
void irx__gaps_record_until(irx__tick_record *record, int64_t wall_ms);

/* steps.c */

/* The record is about to move on to the request's tick. */
void irx__steps_add(irx__tick_record *record, const irx_once *once);
/* Does the record show that this tick was not started, while a later one was? */
bool irx__steps_pass_over(const irx__tick_record *record, int64_t tick);

/* reports.c: each reports what it finds, if anything. */

void irx__report_before_write(irx__ticks *ticks, const irx__call *call,
                              const irx__tick_record *record);
void irx__report_overtaken(irx__ticks *ticks, const irx__call *call,
                           const irx__tick_record *record);
void irx__report_left(irx__ticks *ticks, const irx__call *call);
void irx__report_interrupted(irx__ticks *ticks, irx__job *job);
void irx__report_manual_interrupted(irx__ticks *ticks, irx__job *job);
/* A run here that a later tick has replaced in the record. */
void irx__report_cut_short(irx__ticks *ticks, const irx__call *call);
/* The runs from the record's `open` on. */
void irx__report_left_open(irx__ticks *ticks, irx__job *job);
void irx__report_differing(irx__ticks *ticks, const irx__job *job, const char *own);
void irx__report_renamed(irx__ticks *ticks, const irx__job *job, const irx__job *former);
void irx__report_given_up(irx__ticks *ticks, irx__job *job, const char *why);
/* `what` continues a sentence about the call's tick. It does not count as missed. */
void irx__report_run(irx__ticks *ticks, const irx__call *call, int code, const char *what);
/* Once per run. */
void irx__report_skipped(irx__ticks *ticks, const irx__call *call);
void irx__report_no_lock(irx__ticks *ticks, const irx__call *call, const irx_error *why);
/* Why the call's grace period ran out. */
void irx__report_timeout(irx__ticks *ticks, const irx__call *call, irx_error *error);

/* runs.c: what a record says of runs, once they have started. */

/* The job's record is about to be replaced by that of a later tick. */
void irx__runs_note_open(irx__job *job);
/* Changes a copy of a record as the leader will, or would if it had opened the ledger. */
void irx__runs_show_interrupted(irx__tick_record *record, uint64_t leader_term);
/* Marks and reports the runs that no call here accounts for. */
void irx__runs_mark_interrupted(irx__ticks *ticks, irx__job *job);
/* Records the end of a call's run, or waits for its page. False: there is nothing to record. */
bool irx__runs_record_end(irx__ticks *ticks, irx__call *call);

/* attempts.c */

/* The record is about to show a new attempt, by this call. */
void irx__attempts_start(irx__call *call, irx__tick_record *record);
/* Exempts the call's run if its leader is draining. */
void irx__attempts_note_handover(irx__ticks *ticks, const irx__call *call);
/* Is the call's run repeated if it fails? */
bool irx__attempts_remain(const irx__call *call);
/* The record has just been given the call's outcome. */
void irx__attempts_record_end(const irx__ticks *ticks, const irx__call *call);
/* Reports a recorded failure that is repeated, since no caller receives its error. */
void irx__attempts_report_failure(irx__ticks *ticks, const irx__call *call);
/* With `retry` and these `attempts`: is the recorded tick yet to be repeated or given up? */
bool irx__attempts_are_open(int64_t attempts, const irx__tick_record *record);
/* Does a call here wait to repeat the job's failed run? */
bool irx__attempts_are_pending(const irx__job *job);
/* Turns the verdict into WATCH during the delay after a failure. */
irx__verdict irx__attempts_delay(irx__ticks *ticks, irx__call *call, irx__verdict verdict);
/* For a call that could start: is no attempt left? Records that, if the page allows it now. */
bool irx__attempts_give_up(irx__ticks *ticks, irx__call *call);

/* aborts.c */

/* Changes the record as IRX_ONCE_ABORT says. */
void irx__abort_mark(irx__tick_record *record, int64_t wall_ms);
void irx__aborts_advance(irx__ticks *ticks, irx__job *job);
/* Must the job's next run wait for a token that its abandoned run does not have? */
bool irx__abort_awaits_term(irx__ticks *ticks, const irx__job *job);
/* The application ends a run. True: it was abandoned, and *code is the answer. */
bool irx__abort_forget(irx__ticks *ticks, uint64_t ticket, int *code);

/* history.c */

/* The record's run is about to be replaced by one of this tick. */
void irx__history_add(irx__tick_record *record, int64_t tick);
/* Notes the end of a run that a later one has replaced. False: the record does not await it. */
bool irx__history_end_earlier(const irx__call *call);
/* A manual run of this tick is done. That is the tick's success, if its last attempt was none. */
void irx__history_repair(irx__tick_record *record, int64_t tick, int64_t duration_ms);
/* Marks the earlier runs that no call here accounts for. */
void irx__history_mark_interrupted(irx__job *job);
/* Makes the call's run its job's last failure, if it has failed. */
void irx__history_note_failure(const irx__ticks *ticks, const irx__call *call);
/* Copies a text, which may be null, as printable. One that is too long is cut between characters. */
void irx__failure_text(char *to, size_t size, const char *text);

/* past_runs.c */

enum { IRX__PAST_RUNS_SIZE = 32 * IRX__RUNS_KEPT };
/* Reads up to the first malformed run. `text` may be null. */
void irx__past_runs_read(irx__tick_record *record, const char *text);
void irx__past_runs_print(const irx__tick_record *record, size_t most,
                          char text[IRX__PAST_RUNS_SIZE]);

/* overlap.c */

bool irx__call_skips(const irx__call *call);
bool irx__job_runs_here(const irx__job *job);
/* A call has just been added to its job. */
void irx__overlap_admit(irx__ticks *ticks, irx__call *call);
/* Is the call to be recorded as skipped now? */
bool irx__overlap_skips(irx__ticks *ticks, irx__call *call);
/* For a call that could start: START, WAIT, OCCUPIED, OUTWAIT, or REFUSE with *why. */
irx__verdict irx__overlap_judge(irx__ticks *ticks, irx__call *call, irx_error *why);
/* Was the call to run under its job's lock, which is no longer held? */
bool irx__overlap_has_lapsed(irx__ticks *ticks, const irx__call *call);
/* Does the record show that the leader keeps this call's tick for after a run? */
bool irx__overlap_is_queued(const irx__call *call, const irx__tick_facts *facts);
/* Notes whether a run has lost the job's lock, and gives it back unless a call needs it. */
void irx__overlap_release(irx__ticks *ticks, irx__job *job);

/* pauses.c */

/* Is this tick not to start, because of a pause? `record` may be null. */
bool irx__pause_covers(const irx__tick_record *record, int64_t tick, int64_t wall_ms);
/* Was this tick due during the pause? */
bool irx__pause_spans(const irx__tick_record *record, int64_t tick);
/* Carries out a pause, its end or an abort. Sets *is_done if there is nothing to write. */
int irx__pause_record(irx__ticks *ticks, irx__call *call, bool *is_done, irx_error *error);

/* manual.c: as rules.c and runs.c, for IRX_ONCE_MANUAL. */

/* Does the record show this call's run as running? */
bool irx__manual_is_own(const irx__call *call);
/* Records the start if it can. An error says why the run will not start. */
int irx__manual_advance(irx__ticks *ticks, irx__call *call, irx_error *error);
void irx__manual_mark_interrupted(irx__ticks *ticks, irx__job *job);
bool irx__manual_record_end(irx__ticks *ticks, irx__call *call);

/* scheduled.c */

/* Does the leader of this term have the record's job? */
bool irx__scheduled_by(const irx__tick_record *record, uint64_t term);
/* A call has just been added to its job. */
void irx__scheduled_admit(irx__ticks *ticks, const irx__call *call);
bool irx__job_has_waiting_tick(const irx__job *job);
bool irx__scheduled_needs_mark(const irx__ticks *ticks, const irx__job *job);
void irx__scheduled_mark(irx__ticks *ticks, irx__job *job);
/* Must a call that could be recorded leave a standby time to take over, for earlier ticks that it has? */
bool irx__scheduled_holds_back(irx__ticks *ticks, irx__call *call);
/* A call is about to be ended or cancelled by its caller. */
void irx__scheduled_note_end(const irx__call *call, int64_t now_ms);
/* Sets the `leaves_ms` of a call that is about to be judged. */
void irx__scheduled_note_leader(irx__call *call, const irx__tick_facts *facts);
/* A standby's call waits for the leader. */
void irx__scheduled_wait(irx__ticks *ticks, irx__call *call);
/* Sets `seeks_leadership` and `conflict`. */
void irx__scheduled_decide(irx__ticks *ticks, irx__tick_needs *needs);

/* differing.c */

/* A call has just been added to its job. */
void irx__differing_admit(const irx__call *call);
void irx__differing_advance(irx__ticks *ticks, irx__job *job);
/* Has the call timed out only because the leader follows another schedule? Warns of that. */
bool irx__differing_explains(irx__ticks *ticks, const irx__call *call);

/* renamed.c */

/* For a call that could start: has its tick run under a former name of the job? Reports that. */
bool irx__renamed_has_run(irx__ticks *ticks, irx__call *call);

/* unscheduled.c */

bool irx__job_is_unscheduled(const irx__ticks *ticks, const irx__job *job);
/* The term of the last leader that scheduled it; 0: that leader removed it. */
uint64_t irx__job_last_owner(const irx__tick_record *record);
/* The highest of those terms in the ledger, for `latest_owner` below. A standby that has a job counts
 * as the term after that job's last leader. */
uint64_t irx__ticks_last_owner(const irx__ticks *ticks);
bool irx__job_is_retired(const irx__ticks *ticks, const irx__job *job, uint64_t latest_owner);
/* The page's next write takes this along, at the latest that of the leader's declaration. */
void irx__unscheduled_note_crash(const irx__ticks *ticks, irx__page *page);

/* standby_marks.c */

enum { IRX__UNMARK_LIMIT_MS = 2000 }; /* how long a stop waits for the store */

/* True while the pages are needed. */
bool irx__standby_marks_advance(irx__ticks *ticks);

/* order.c */

/* Hands the leadership over if a call that could start would cover another member's tick. */
bool irx__order_defers(irx__ticks *ticks, irx__call *call);

/* records.c: tentative changes of a job's record. */

/* Has the store shown every page, and with `owned`, are they all ours? */
bool irx__pages_are_known(const irx__ticks *ticks, bool owned);
/* Is the job's record, or its absence, current enough to judge by? */
bool irx__job_is_known(const irx__ticks *ticks, const irx__job *job);
/* IRX_EFOREIGN if the job can have no record. */
int irx__job_check_pages(const irx__ticks *ticks, const irx__job *job, irx_error *error);
/* Writes a verdict of START, NOTE, PASS, OMIT, OCCUPIED or WAIT, if the page allows that now.
 * IRX_EFULL, IRX_ENOMEM. */
int irx__record_verdict(irx__ticks *ticks, irx__call *call, irx__verdict verdict, irx_error *error);
/* Gives the job a record and sets `is_written`, if its page allows a change now. IRX_EFULL. */
int irx__record_stage(irx__ticks *ticks, irx__call *call, irx_error *error);
/* Carry out a reset and a withdrawal. True: there is nothing to write. */
bool irx__record_reset(irx__ticks *ticks, irx__call *call);
bool irx__record_withdraw(irx__ticks *ticks, irx__call *call);

/* grace.c */

/* Brings the call's deadline up to date. */
void irx__grace_advance(irx__ticks *ticks, irx__call *call);

/* kept.c */

/* A call was added or ended. */
void irx__call_stir(irx__ticks *ticks, const irx__call *call, int64_t now_ms);
void irx__kept_advance(irx__ticks *ticks, irx__job *job);

/* calls.c */

/* Does nothing if it has settled before. */
void irx__call_settle(irx__ticks *ticks, irx__call *call, const irx_error *error);
/* Settles and frees it. */
void irx__call_finish(irx__ticks *ticks, irx__call *call, const irx_error *error);
/* Ends a run as failed. IRX_EMISSED: its tick is to be asked for again. */
int irx__call_end_failed(irx__ticks *ticks, irx__call *call, int64_t now_ms);
void irx__job_advance(irx__ticks *ticks, irx__job *job);
/* The write that carried these jobs' changes has ended. */
void irx__jobs_written(irx__ticks *ticks, const irx__job_list *jobs, bool confirmed);

/* ticks.c */

void irx__ticks_wake_by(irx__ticks *ticks, int64_t at_ms);
bool irx__page_is_writable(const irx__ticks *ticks, const irx__page *page);

#endif
