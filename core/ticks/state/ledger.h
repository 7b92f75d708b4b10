/* One member's copy of the job ledger: its pages, their jobs, and what the member remembers about each. */
#ifndef IRX_TICKS_LEDGER_H
#define IRX_TICKS_LEDGER_H

#include "base/queue.h"
#include "ticks/state/call.h"
#include "ticks/state/poll.h"

enum { IRX__TICK_BUCKETS = 4096, IRX__LAGGING_RUNS = 5 };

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

/* The situation in which a scheduler was last sent owed ticks. Its calendar may have no tick there. */
typedef struct irx__sent {
    uint64_t term; /* of the leader; 0: none */
    int64_t again;
    uint32_t attempt;
    int64_t asked_until;
} irx__sent;

/* What outlasts a scheduler's repeated declarations of one schedule. */
typedef struct irx__plan {
    irx__schedule *schedule; /* null: there is no plan */
    int64_t began_ms;
    int64_t heard_ms; /* when its latest tick was named */
    int64_t first;    /* these two as in irx__owed_terms */
    int64_t answered;
    uint64_t recorded_term; /* the last own leadership in which the record had this schedule */
    irx_owed answer;        /* with which `schedule` has settled */
    irx__sent sent;
    int64_t sends_at_ms; /* not before */
} irx__plan;

struct irx__job {
    irx__job *next; /* on its page, or among the unplaced */
    irx__job *previous;
    irx__job *next_in_bucket;
    irx__job *next_woken;
    bool is_woken;
    bool is_reset;         /* by the write in flight */
    bool has_standby_mark; /* which this member's clean stop takes back */
    irx__page *page;       /* null: it has no record */
    size_t reserved;       /* bytes of its page */
    irx__tick_record record;
    irx__plan plan;
    irx__poll *poll; /* null: this member has no such poll */
    /* Until then it starts no run in the leadership that abandoned one. */
    int64_t awaits_term_until_ms;
    int64_t awaited_tick;     /* interrupted here, and about to be asked for again, */
    int64_t awaited_until_ms; /* by then; 0: none */
    uint64_t reported[2];     /* hashes of its last reports: a refused write must not repeat them */
    void *lock;               /* the request for its lock; null: none */
    bool is_scheduled;        /* this member has asked for it */
    bool is_declared;         /* with a schedule, so it will ask again until it withdraws the job */
    uint32_t schedule_digest; /* of the last one that it named */
    uint64_t skip_term;       /* in which a skip was reported since its last start; 0: none */
    int slow_runs; /* in a row that outlasted the period; it stays at IRX__LAGGING_RUNS, which was reported */
    bool has_skipped;       /* any skip was reported */
    uint64_t stranded_term; /* of the leader that left a tick unanswered; 0: none */
    int64_t stranded_until_ms;
    uint64_t overdue_term;    /* the leadership that found it overdue, with no tick to run */
    int64_t mark_at_ms;       /* when that leadership marks it */
    char *compared;           /* its schedule here, until that is compared with the leader's */
    int64_t compare_at_ms;    /* 0: they were not seen to differ */
    bool has_differed;        /* a difference was reported */
    int64_t gathers_until_ms; /* when it stops waiting for newer ticks; 0: it has no backlog */
    bool keeps_retries;       /* it counts among `retrying_jobs` */
    irx__gap timed_out;       /* the ticks that have timed out here since its last recorded one */
    int64_t
        timed_out_next;   /* the tick after those, if they had no record to be counted by; else 0 */
    bool is_renamed;      /* a former name was reported */
    int64_t grace_ms;     /* of its last schedule or tick here */
    int64_t removed_ms;   /* when the program removed it here; 0: it has not */
    uint64_t absent_term; /* the leadership in which no member has the removed job; 0: none */
    int64_t absent_since_ms; /* later by the time for which that leader was frozen */
    int64_t absent_seen_ms;  /* when it last looked */
    int64_t resumed_ms;      /* when it was elected, or has last thawed */
    struct {
        uint64_t lacking_term;
        int64_t patient_until_ms;
        int64_t at_ms;
    } cancelled; /* its last call that was cancelled while the leader lacked the job */
    int64_t notes_queue_at_ms; /* when the record's `queued` may be written again */
    irx__call_list calls;
    irx__call_list resting; /* the end of that queue, while calls/rest.c spares the steps it */
    struct {
        irx__call_list calls;  /* waiting runs that follow those in the queue */
        int64_t grace_from_ms; /* these two as for the queue's last run */
        irx__run_leader leader;
    } crowd;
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

/* The last long drain of a leader, by the wall clock. */
typedef struct irx__drain_note {
    uint64_t term; /* 0: none */
    int64_t from_ms;
    int64_t until_ms; /* when the note was last renewed */
} irx__drain_note;

struct irx__page {
    irx__memory memory;
    irx__drain_note drain;  /* only on the first page */
    int64_t reset_ms;       /* of the last reset of one of its jobs, which only grows; 0: none */
    uint64_t declared_term; /* of the leader that has marked all its jobs here; 0: none */
    bool is_restored;       /* it has remembered changes that the store lacks */
    irx__job_list jobs;
    size_t reserved;
    bool has_more;   /* another page follows */
    bool is_foreign; /* it holds something else, and is never written */
    bool is_later;   /* as in irx__page_view */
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
    irx__job *woken; /* to be advanced in this step */
    irx__job *last_woken;
    IRX__QUEUE(irx__abort) aborts;
    uint64_t abandoned_term; /* of the last leadership that abandoned a run; 0: none */
    size_t call_count;
    size_t plan_count;
    int64_t planned_ms;  /* when the latest plan began */
    int64_t elected_ms;  /* when this member last began to lead */
    int64_t followed_ms; /* when it last had another leader, or an older candidate */
    size_t claims;       /* calls that need the pages */
    size_t busy;         /* calls that run a tick, or record its end */
    int64_t deadline_ms;
    int64_t lock_refused_until_ms; /* 0: no lock was ever refused */
    bool schedules;                /* any job */
    bool declares;                 /* any job with a schedule */
    int64_t schedules_since_ms;    /* by the wall clock */
    bool sees_drain;               /* irx__drain_is_on, at the last advance */
    bool has_stranded;
    uint64_t outlasting_ticket; /* of the run for which others were held back in vain; 0: none */
    bool has_standby_marks;
    int64_t unmarks_until_ms;
    bool reads_leader;       /* in this step */
    bool reads_rows;         /* likewise */
    irx__job_set listed;     /* by the standbys */
    uint64_t lost_lock_term; /* of the last leadership in which a run lost its lock; 0: none */
    uint64_t missed;
    size_t retrying_jobs;   /* that keep expired ticks for another attempt */
    bool must_merge;        /* the pages are to be loaded together with their memories */
    int64_t restores_at_ms; /* when a standby takes the pages for that; 0: nothing is lost */
    int64_t claims_at_ms;   /* until then it leaves the pages to others, unless it leads */
    uint64_t losses;        /* that were reported */
    int64_t quiet_until_ms; /* no further loss is reported before */
    struct {
        uint64_t term;
        int64_t began_ms;
        int64_t notes_at_ms;
    } drain; /* this member's last */
    struct {
        bool is_judged; /* in this step */
        bool is_coming;
        int64_t quiet_until_ms; /* no further drop is reported before */
    } room;
    IRX__QUEUE(irx__poll) polls;
    int64_t polls_written_ms; /* 0: never */
    int64_t polls_changed_ms; /* since when a change awaits their next write; 0: none does */
    irx__tick_facts facts;    /* of the last advance */
};

#endif
