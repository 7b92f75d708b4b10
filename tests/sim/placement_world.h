/* The rules of placement that ship, in a simulated world of members with supervised work, jobs, failures and
 * priorities. Members talk through real rows, which they read late. The engine and the job ledger have simulators
 * of their own, so here they are small models under the default profile. */
#ifndef PLACEMENT_WORLD_H
#define PLACEMENT_WORLD_H

#include "cmocka_all.h"
#include "placement/placement.h"

#include <inttypes.h>

enum { MEMBERS = 5, WORKS = 4, DIGESTS = WORKS + 1, JOBS = 3, ROW_BYTES = 512 };
enum { STEP_MS = 250, PATIENCE_MS = 3000, TIMEOUT_MS = 15000, GRACE_MS = 60000 };

#define SECONDS(n) ((int64_t)(n) * 1000)
#define MINUTES(n) SECONDS((n) * 60)

/* The sets are bits. */
typedef struct program {
    unsigned work;
    unsigned jobs;
    unsigned broken; /* the work that fails on it */
    bool fences_as_leader;
    bool leads_with_timeout; /* as Celery beat, it has unnamed work only while it leads */
    bool is_idle;
    bool
        is_old; /* as version 0.10, it lists work only as a leader, and heeds no request in a row */
    irx__preference preference;
} program;

typedef struct table {
    size_t count;
    irx_member rows[MEMBERS];
    char metas[MEMBERS * ROW_BYTES];
} table;

typedef struct member {
    program program;
    uint64_t join; /* 0: it is not running */
    bool is_frozen;
    irx__placement rules;
    irx__placement_plan plan;
    irx__job_findings findings;
    irx__work_list list; /* in its row */
    uint64_t requested_term;
    table view;
    int64_t read_ms;
    bool is_poked;
    bool sees_failing;
    uint64_t stranded_terms[JOBS];
    int64_t favoured_ms; /* since when it could preempt the leader; 0: it cannot */
} member;

typedef struct job {
    int64_t period_ms; /* 0: there is no such job */
    int64_t length_ms;
    int64_t next_ms;
    int64_t due_ms;  /* of the tick that waits; 0: none */
    int64_t ends_ms; /* of the run; 0: none */
    int runs;
    int misses;
    int64_t served_ms; /* when it last ran, or was reported */
} job;

typedef enum cause { FOR_FAILURE, FOR_REQUEST, FOR_INSISTING, FOR_RANK, FOR_EXIT, CAUSES } cause;

typedef struct world {
    uint64_t seed;
    uint64_t random;
    int64_t now_ms;
    uint64_t joins;
    member members[MEMBERS];
    job jobs[JOBS];
    int leader; /* -1: nobody */
    int former;
    int successor;
    uint64_t term;
    int64_t elected_ms;
    int64_t fails_at_ms; /* when the leader's broken work next reports too many failures */
    int moves[CAUSES];
    int interruptions[CAUSES];
    int64_t done_ms[WORKS];     /* when it last ran without failing */
    int64_t reported_ms[WORKS]; /* when it was last reported as missing or failing */
} world;

extern world w;

#define CHECK(condition)                                                                           \
    if (!(condition)) {                                                                            \
        fail_msg("seed %" PRIu64 ", %" PRId64 " ms: %s", w.seed, w.now_ms, #condition);            \
    }

int64_t draw(int64_t below);
void begin_world(uint64_t seed);
void start(int who, program with);
void stop(int who);
void schedule(int which, int64_t period_ms, int64_t length_ms);
void run_for(int64_t ms);
int count_moves(void);

#endif
