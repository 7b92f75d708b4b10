/* What the application asks of the job ledger. Admission turns each public request into a run, a schedule or a
 * command, and nothing after it knows the public mode. Each of the three begins with an irx__call. */
#ifndef IRX_TICKS_CALL_H
#define IRX_TICKS_CALL_H

#include "base/queue.h"
#include "ticks/records/records.h"

typedef struct irx__job irx__job;

typedef enum irx__call_kind { IRX__CALL_RUN, IRX__CALL_SCHEDULE, IRX__CALL_COMMAND } irx__call_kind;

/* What it takes to queue a request and to answer it. */
typedef struct irx__call {
    struct irx__call *next; /* of its job */
    struct irx__call *previous;
    struct irx__call *next_in_bucket;
    irx__job *job;
    int64_t position; /* by which the job's queue is sorted */
    uint64_t ticket;
    void *cookie;
    int64_t grace_ms;
    int64_t deadline_ms;
    irx__call_kind kind;
    bool is_settled;
    bool is_written;  /* its change is staged or being written */
    bool is_busy;     /* a handover waits for it */
    bool needs_pages; /* even without leadership */
} irx__call;

typedef IRX__QUEUE(irx__call) irx__call_list;

/* These are as in irx_once_request. */
typedef struct irx__job_options {
    int64_t attempts;
    int64_t retry_delay_ms;
    int64_t time_limit_ms;
    irx_overlap overlap;
    bool retry;
    bool catches_up;
    bool trust_leader;
} irx__job_options;

/* ---- a run: one tick is to be decided, or the job is to run now ------------------------------ */

typedef enum irx__run_purpose {
    IRX__FOR_TICK,     /* start the tick */
    IRX__FOR_CATCH_UP, /* start it only if the record shows it as overdue */
    IRX__FOR_ANNOUNCE, /* record it as missed in that case */
    IRX__FOR_OMIT,     /* record it as skipped */
    IRX__FOR_MANUAL    /* start outside the schedule */
} irx__run_purpose;

typedef enum irx__run_state {
    IRX__RUN_WAITING,
    IRX__RUN_RUNNING,
    IRX__RUN_ENDING /* its outcome is yet to be recorded */
} irx__run_state;

/* What has extended a waiting run's deadline. */
typedef struct irx__run_grace {
    int64_t excused_until_ms; /* the end of the wait that was last added */
    int64_t drained_ms;       /* how much is owed to a drain */
    int64_t drained_until_ms; /* the end of that part; 0: it has met no drain */
    int64_t behind_tick;      /* of the last late run that extended it */
    bool is_suspended;        /* behind a live run, or during the delay before another attempt */
} irx__run_grace;

/* What a waiting run has seen of the leader. */
typedef struct irx__run_leader {
    uint64_t term;            /* under which it was last judged */
    int64_t since_ms;         /* when that was set */
    int64_t patient_until_ms; /* by when that leader has to show that it has the job */
    int64_t reads_at_ms;      /* when the election's record is next read; 0: not planned */
    uint64_t lacking_term;    /* of the leader that lacked the job; 0: none */
    int64_t lacking_tick;     /* the last one that was started or skipped by then */
    bool was_unheard;         /* when it was last judged */
    uint8_t rewinds;          /* how often it has moved the record's `next` back to its tick */
} irx__run_leader;

typedef struct irx__run_overlap {
    bool wants_lock;
    bool needs_recount; /* one of the lock's renewals was counted before it was due */
    bool is_skipped;    /* it is to be recorded as skipped */
    bool is_superseded; /* for a newer tick, and not for a run */
    bool is_newest;     /* earlier ticks were skipped for it */
} irx__run_overlap;

/* How a leader's run has waited for other members' earlier ticks. */
typedef struct irx__run_order {
    uint64_t held_back_term; /* the leadership in which it waited for an older candidate; 0: none */
    int64_t defers_to;       /* the last earlier tick for which it gave the leadership away */
    int64_t defers_until_ms; /* when it stops doing so; 0: it never has */
} irx__run_order;

/* The start that a run last tried to record. */
typedef struct irx__run_start {
    irx_token token; /* term 0: there is none */
    uint32_t attempt;
    int64_t spent;        /* counted attempts before its own */
    int64_t abort_mark;   /* of its job's record */
    int64_t began_ms;     /* when it was confirmed */
    int64_t last_success; /* of its job, by then */
} irx__run_start;

typedef struct irx__run_end {
    irx_job_outcome outcome;
    bool is_finished;      /* the outcome stands, so it is recorded whoever leads, however late */
    bool is_exempt;        /* the run never began, or ended because its leadership did */
    int64_t duration_ms;   /* -1: it never began */
    irx__failure *failure; /* the name and message of its error; null: none */
} irx__run_end;

typedef struct irx__run {
    irx__call call;
    irx__occurrence due; /* all zero for a manual run */
    irx__job_options options;
    irx__run_purpose purpose;
    irx__run_state state;
    struct {
        int64_t tick;  /* that it is to make up for; 0: none */
        int64_t at_ms; /* which identifies it in the record */
    } manual;

    /* While it waits. */
    bool is_in_crowd; /* and not in its job's queue */
    bool is_first;    /* it has waited while its job had no record */
    irx__run_overlap overlap;
    irx__run_grace grace;
    irx__run_leader leader;
    irx__run_order order;
    struct {
        uint32_t attempt; /* the failed one that it follows */
        int64_t until_ms;
    } delay;
    struct {
        uint64_t searched_term; /* the leadership in which `has_former` was set; 0: none */
        bool has_former;        /* its tick has run under a former name of the job */
    } renamed;
    struct {
        int64_t until_ms; /* the end of its first grace period; 0: a stop ends it */
        bool is_on;       /* it waits for its election to be started */
        bool is_late;     /* that start came after `until_ms` */
    } kept;

    /* From its start on. */
    irx__run_start start;
    struct {
        bool is_asked;
        int64_t abandon_at_ms;
    } abort;
    struct {
        int64_t since_ms; /* when a later tick first waited or was skipped for it; 0: none has */
        bool is_reported;
    } holdup;
    irx__run_end end;

    char text[]; /* of `due.schedule` */
} irx__run;

/* ---- a schedule: this member has the job, or no longer has it -------------------------------- */

typedef enum irx__schedule_action {
    IRX__SCHEDULE_DECLARE,  /* it is the job's plan, and is not in the job's queue */
    IRX__SCHEDULE_REMOVE,   /* the record keeps its schedule for a grace period */
    IRX__SCHEDULE_WITHDRAW, /* the record loses it at once */
    IRX__SCHEDULE_ANSWER    /* it has had its effect, and only needs an answer */
} irx__schedule_action;

typedef struct irx__schedule {
    irx__call call;
    irx__occurrence latest; /* that is due; `next` is 0 if the scheduler names no past ticks */
    irx__job_options options;
    irx__schedule_action action;
    bool is_cancelled;
    char text[]; /* of `latest.schedule` */
} irx__schedule;

/* ---- an operator's command, which any member carries out ------------------------------------- */

typedef enum irx__command_verb {
    IRX__COMMAND_READ,
    IRX__COMMAND_READ_CACHED, /* a leader does not wait until it owns the pages */
    IRX__COMMAND_RESET,
    IRX__COMMAND_PAUSE,
    IRX__COMMAND_RESUME,
    IRX__COMMAND_ABORT
} irx__command_verb;

typedef struct irx__command {
    irx__call call;
    irx__command_verb verb;
    bool is_cancelled;
    int64_t paused_until_ms; /* by the wall clock; 0: until it is resumed */
} irx__command;

#endif
