/* Decides when a leadership moves for the sake of its work: away from an idle member, to a member that has a
 * job or supervised work which the leader lacks, and away from a member on which work fails.
 *
 * Facts go in and a plan comes out, so the simulator runs the code that ships. It is not thread-safe. */
#ifndef IRX_PLACEMENT_H
#define IRX_PLACEMENT_H

#include "interrex.h"
#include "placement/job_findings.h"
#include "placement/missing_work.h"

/* The times are monotonic and positive. */
typedef struct irx__placement_facts {
    int64_t now_ms;
    irx_id self;
    irx_id leader;
    uint64_t term;      /* of whoever leads; 0: nobody */
    bool leads;         /* and is not draining */
    bool may_take_over; /* this member could lead instead of that leader */
    bool has_run;       /* this leader is running a job */
    bool leader_fails;  /* another member leads, and notes failing work in its row */
    const irx_member *members;
    size_t member_count;
    const char *metas;
    irx__preference preference; /* as the application has given it */
    irx__work_set work;
    const irx__job_findings *jobs;
    int64_t patience_ms; /* how long a tick waits before its standby asks for the leadership */
    int64_t timeout_ms;  /* a leader reads the member table at least this often */
    int64_t renewed_ms;  /* these two as in irx__missing_facts */
    int64_t read_ms;
} irx__placement_facts;

/* Why a standby does not get the leadership for its work. */
typedef enum irx__conflict {
    IRX__CONFLICT_NONE,
    IRX__CONFLICT_WORK,      /* it lacks supervised work of the leader */
    IRX__CONFLICT_JOBS,      /* it lacks a job of the leader, which lacks its supervised work */
    IRX__CONFLICT_ALIKE,     /* their jobs may be the same one under two names */
    IRX__CONFLICT_PREFERRED, /* the leader would take the leadership back */
    IRX__CONFLICT_UNANSWERED
} irx__conflict;

typedef struct irx__placement_plan {
    int64_t wake_ms; /* INT64_MAX: only when the facts change */
    bool preempts;   /* this member is to have the highest priority */

    /* of a standby */
    bool reads_rows;
    bool compares_jobs;
    bool lists_work; /* its row is to show its present work */
    bool requests;   /* its row is to ask the leader for a handover between two runs */
    bool notifies;   /* the leader is to read that row now */
    bool insists;    /* it does not wait for that, which a leader of version 0.10 never does */
    bool asks;       /* the leader is to get a request to yield now */
    bool takes_turn; /* the leader has jobs of its own, for which it will ask in turn */
    irx__conflict job_conflict;
    irx__conflict work_conflict;
    irx__work_difference difference;

    /* of a leader */
    bool holds_runs; /* new ones wait, so that a moment without any comes */
    bool hands_over;
    bool is_requested; /* by the successor */
    irx_id successor;  /* none: whoever is next */
} irx__placement_plan;

/* A standby's wish for the leadership of one term. */
typedef struct irx__request_state {
    uint64_t term; /* 0: it has none */
    int64_t since_ms;
    int64_t counts_from_ms; /* toward IRX__CONFLICT_UNANSWERED */
    bool is_excused;        /* the leader was running a job at the last look */
    bool is_unanswered;
    int64_t notifies_at_ms;
    int64_t asks_at_ms;
} irx__request_state;

/* Supervised work that one leader after another has lacked. */
typedef struct irx__lack_state {
    int64_t since_ms;  /* 0: there is none */
    int64_t vacant_ms; /* since when nobody leads; 0: somebody does */
    irx__work_difference difference;
} irx__lack_state;

/* This member's handovers for failed work. */
typedef struct irx__failure_state {
    uint64_t term;       /* the last that it gave up; 0: none */
    int64_t moved_ms;    /* when that ended */
    irx_id rival;        /* for whom it did */
    uint64_t last_join;  /* of the members that it knew then */
    uint64_t newer_than; /* that handover is for a member that has joined since this number */
    int64_t since_ms;    /* when work began to fail wherever it ran; 0: it does not */
    int64_t seen_ms;     /* when it was last seen to */
    bool leader_failed;  /* at the last look */
} irx__failure_state;

/* This member's last handover, which a successor that has died or frozen leaves to whoever is next. */
typedef struct irx__handover_state {
    int64_t at_ms; /* 0: there is none to follow */
    irx_id asker;  /* none: it was for failed work */
    uint64_t term; /* the last that has resulted from it */
} irx__handover_state;

/* All zero at first. */
typedef struct irx__placement {
    irx__missing_work missing;
    irx__lack_state lack;
    irx__request_state request;
    irx_id asked; /* the leader that this member has replaced for its work, or is about to */
    irx__failure_state failures;
    irx__handover_state handover;
    uint64_t led_term;
    int64_t elected_ms;
    int64_t requested_ms; /* since when a standby has asked this leader; 0: none does */
    uint64_t owed_term;   /* is to be given up; 0: none */
    int64_t owed_ms;
} irx__placement;

/* To be called after any change of the facts, and by `wake_ms`. */
irx__placement_plan irx__placement_advance(irx__placement *placement,
                                           const irx__placement_facts *facts);
/* As irx_election_judge_failure. */
irx_move irx__placement_judge_failure(irx__placement *placement, const irx__placement_facts *facts,
                                      bool is_hung);
/* This leadership is to end once it runs no job. The plan has only the leader's part. */
irx__placement_plan irx__placement_owe(irx__placement *placement,
                                       const irx__placement_facts *facts);
/* The engine hands over by rank: at once from an idle member, and later to one that preempts. */
irx__preference irx__placement_rank(irx__preference given, bool is_idle, bool preempts);

/* conflicts.c. `work` is the name of plan->difference.lacking, which may be empty. */
void irx__job_conflict_describe(irx_error *error, irx__conflict conflict,
                                const irx__job_findings *jobs, const char *standby);
void irx__work_conflict_describe(irx_error *error, const irx__placement_plan *plan,
                                 const char *leader, const char *work);

#endif
