/* The engine's state, and the questions that it answers by itself. Only core/engine and its tests
 * include this file. */
#ifndef IRX_ENGINE_STATE_H
#define IRX_ENGINE_STATE_H

/* Assertions on our own state stay on in release builds. */
#undef NDEBUG
#include <assert.h>
#if defined(IRX_MUTANTS) && defined(IRX__ASSERTIONS_OFF)
/* So that scripts/mutants.sh shows what the simulator's own checkers see. */
#undef assert
#define assert(condition) ((void)0)
#endif

#include "engine/expiry.h"
#include "engine/lost_locks.h"
#include "engine/preference.h"
#include "engine/quiet.h"
#include "engine/rules.h"
#include "engine/tries.h"
#include "interrex_engine.h"

#define IRX__MILLISECOND_NS INT64_C(1000000)
#define IRX__COALESCE_NS (10 * IRX__MILLISECOND_NS)
#define IRX__TERM_LIMIT (UINT64_C(1) << 53)
#define IRX__HOLD_LIMIT_NS (IRX__MILLISECOND_NS * 1200 * 1000)

enum {
    IRX__ROUND_TRIPS = 8,
    IRX__SENT_BEATS = 16,
    IRX__FAREWELLS = 5,
    IRX__EVICTIONS = 16,
    IRX__OP_NONE = -1,
    IRX__VOTERS = IRX_VOTERS_MAX - 1 /* but for the leader itself */
};

typedef enum irx__knowledge { IRX__UNKNOWN, IRX__ABSENT, IRX__PRESENT } irx__knowledge;

/* What the store has to verify for a claim, besides the expected record. */
typedef enum irx__grounds { IRX__BY_RECORD, IRX__BY_VOTES, IRX__BY_EXPIRY } irx__grounds;

/* A request that carried a beat. When the store shows that beat, the lease counts from
 * `sent_ns`. */
typedef struct irx__sent_beat {
    uint64_t beat;
    int64_t sent_ns;
    irx_id process;
} irx__sent_beat;

/* A member whose acknowledgements count in this term. */
typedef struct irx__voter {
    irx_id session;   /* none: a free place */
    bool listed;      /* in the list that the store has shown */
    bool proposed;    /* in the list that is on its way, if there is one */
    int64_t acked_ns; /* when the newest beat that it acknowledged was sent */
    int64_t heard_ns; /* when it acknowledged last */
} irx__voter;

/* The first standby's schedule of reads; see glances.c. */
typedef struct irx__glance {
    uint64_t term;  /* of the leadership that it follows; 0: none */
    uint64_t beat;  /* as the last glance showed it */
    int64_t at_ns;  /* the slot of the next glance */
    int64_t hits;   /* glances in a row that showed a renewal */
    int64_t misses; /* glances in a row that showed none */
} irx__glance;

typedef struct irx__favourite {
    irx_id session; /* none: there is none */
    irx_id process;
    int64_t since_ns; /* when this leader began to time it */
} irx__favourite;

/* The leader's wait for a candidate of higher priority; see preemption.c. */
typedef struct irx__preemption {
    irx__favourite best; /* after a handover, the one that it went to */
    irx__favourite oldest;
    int64_t wait_ns;   /* as learnt from the last handover */
    int64_t handed_ns; /* when that began; 0: this member has led since */
    uint64_t digest;   /* of the favourites, as last seen */
    int64_t read_ns;   /* when an idle leader last asked for the member table */
    bool needs_strike;
} irx__preemption;

struct irx_engine {
    irx_engine_options options;
    uint64_t random[4];

    int64_t now_ns;
    int64_t wall_ns;
    int64_t start_ns;
    int64_t deadline_ns;
    const irx_input *input; /* of the step under way */
    irx_outputs *outputs;   /* of the step under way */

    /* life */
    bool running;
    bool stopping;
    uint32_t farewells; /* requests to be released, struck or forgotten that this stop has sent */
    bool left;          /* its row is gone: what is left is to have the store forget the election */
    bool told_started;
    irx_role role;
    irx_id session;
    uint64_t join; /* own join number, kept for the next JOIN */
    bool joined;
    bool crowded;       /* a JOIN found the table full: a STRIKE comes before the next one */
    bool struck;        /* that STRIKE was sent, and no JOIN succeeded since */
    bool listed;        /* a JOIN was sent: there may be a row to remove */
    uint64_t meta;      /* counts the changes of the application's meta */
    uint64_t meta_sent; /* `meta` as the last JOIN that was sent wrote it into the row */
    uint64_t meta_told; /* `meta` as the last JOIN that succeeded wrote it into the row */

    /* connections, by irx_channel */
    struct {
        bool up;
        bool settled; /* came up, or failed, since the start or the last loss */
        uint64_t generation;
        int64_t connect_at_ns; /* IRX_NEVER: asked for already */
        uint32_t down_traced;  /* a set of irx__trouble_bit: reasons, since it was up */
    } channel[2];
    irx_id process; /* own presence, none while it is down */
    irx_id epoch;   /* the store's */

    /* what is known of the record */
    irx__knowledge knowledge;
    irx_record record;     /* the newest sight */
    bool under_epoch;      /* the record was received under the epoch in force */
    irx__sight recalled;   /* from before this start */
    int64_t sight_ns;      /* when the newest sight was first received */
    int64_t received_ns;   /* when the record was last received, changed or not */
    irx__quiet quiet;      /* what the store said of the record */
    irx__quiet noted;      /* what it says of the one that is being received */
    int64_t alive_ns;      /* when the record last changed, or a quiet renewal was seen */
    int64_t never_held_ns; /* since when it was seen as never held, without a break */
    bool life_seen;        /* this session received a held record, or another incarnation */
    irx_id incarnation_seen;
    irx_id claimed_epoch; /* of the last record seen with a term, or else of the first one seen */
    bool is_record_lost;  /* that record has gone although this member's row has not */
    int64_t largest_hold_ns;
    uint64_t largest_term;
    irx_id released_by; /* the holder whose release this member saw; none if held again */
    irx_id mismatched;  /* session of a holder with other settings, or of too old a release */
    uint64_t mismatched_beat;
    irx__observations *observations; /* null: it shares none */
    irx__row_check *row_check;       /* null: it shares none */
    irx_id held_into;                /* see lost_locks.h */
    irx_id unexpired;                /* session of a holder whose lease the store would not end */
    int64_t renewed_ns;   /* when the record was last renewed, at the latest; 0: unknown */
    int64_t told_step_ns; /* the last step of its clock that this member has announced */
    int64_t unexpired_ns; /* when to ask about it again */
    bool must_read;
    bool hinted;

    /* the operation in flight; one at a time */
    struct {
        int kind; /* irx_op_kind, or IRX__OP_NONE */
        uint64_t id;
        int64_t sent_ns;
        int64_t deadline_ns;
        irx_op op;
    } flight;
    uint64_t last_op_id;
    int64_t round_trips_ns[IRX__ROUND_TRIPS];
    size_t round_trip_next;
    uint32_t failures; /* refused operations in a row */
    int64_t retry_at_ns;
    int64_t poll_at_ns;
    int64_t join_at_ns;
    bool has_glances; /* see glances.h */
    bool glances_for_preferences;
    bool sees_preference; /* its own or another candidate's is not the default */
    irx__glance glance;

    /* who else is there */
    uint32_t rank;   /* candidates before this one, the holder not counted */
    uint32_t others; /* candidates but for this one */
    bool successor_known;
    bool awaits_preferred; /* after a release, a preference ranks another before this one */
    bool awaits_unplaced;  /* this member is idle, and a candidate without presence may take over */
    const char *metas;     /* of the step's member table */
    irx__preference preference;
    irx__preemption preemption;
    bool has_new_standing; /* its preference or candidacy has changed since the start */

    irx_id evictions[IRX__EVICTIONS]; /* sessions whose rows are to be removed */
    size_t eviction_count;
    bool watches_neighbour; /* see eviction.h */
    bool is_neighbour_gone; /* a STRIKE is due */
    irx_id neighbour_gone;  /* the process last reported gone, at `neighbour_gone_ns` */
    int64_t neighbour_gone_ns;

    /* presence of the holder */
    irx_id watched;
    int64_t watch_every_ns; /* 0: no watch */
    irx_id gone;            /* the process reported gone, none: no such report */
    int64_t gone_ns;
    bool is_term_carried; /* the record has changed its epoch without a higher term */
    irx_id dead;          /* a steady holder's session, whose process has exited */

    /* leadership; term 0: none */
    irx_token token;
    irx_id lead_process; /* presence under which the leadership is recorded */
    int64_t valid_until_ns;
    uint64_t beat; /* the highest sent */
    irx__sent_beat sent[IRX__SENT_BEATS];
    size_t sent_next;
    int64_t ledger_until_ns; /* valid_until_ns by the confirmed renewals alone */
    int64_t renew_at_ns;
    int64_t recovered_ns;    /* when the store last answered again after a failure or a delay */
    int64_t spares_until_ns; /* steady: no routine strike before */
    int64_t strike_at_ns;

    /* protocol quorum, leading */
    irx__voter voters[IRX__VOTERS];
    uint64_t list;  /* version of the one that the store has shown */
    bool proposing; /* list + 1 is on its way */

    /* protocol quorum, following */
    struct {
        int64_t heard_ns; /* a beat of the recorded leadership, or when that was first known */
        uint64_t heard_beat;
        irx_token promised; /* never to be acknowledged again */
        irx_token called;   /* what the votes are against */
        int64_t call_at_ns; /* not before */
        uint32_t vote_count;
        irx_id votes[IRX_VOTERS_MAX];
    } quorum;

    /* the last claim, until it has begun a leadership or a release is sent */
    struct {
        irx_id epoch;
        irx_token token; /* the store may have raised its term */
        uint64_t beat;   /* of the first attempt; later ones may have a later time */
        uint64_t expected_beat;
        bool has_waited;  /* this session has seen another holder */
        int64_t until_ns; /* the end of the lease that it gave if it landed; 0: there is none */
    } claim;

    /* giving it up */
    irx_reason drain_reason;
    int64_t drain_until_ns;
    int64_t move_until_ns; /* the end of the wait for overdue work; 0: this drain was no move */
    bool drain_published;  /* the draining snapshot left in an earlier step */
    bool is_preempted;     /* this drain is for a candidate of higher priority */
    bool is_moving;        /* the stop, if one comes, is for rebalancing */
    bool is_overdue;       /* the drain limit has passed, and the lease is kept for aborted work */
    irx_id successor;
    struct {
        bool pending;
        irx_token token;
        irx_id successor;
        int64_t until_ns; /* steady: it is tried until then, which is within the lease; else 0 */
        uint32_t unsure;  /* attempts that may have landed */
    } release;
    int64_t leave_until_ns; /* a stop tries to remove the row until then */
    bool expects_stop;      /* steady: its stop waits for calls */
    bool is_impatient;      /* its stop does not wait through an outage */
    int64_t rest_until_ns;  /* no claims before */
    bool succeeded;         /* since it gave up somebody else was seen to lead */
    bool stalled;
    irx__grant grant;  /* to adopt at the start */
    bool is_rowless;   /* see rowless.c */
    bool only_tries;   /* the caller does not wait for the lock */
    bool is_lock;      /* see register.h */
    bool is_steady;    /* see steady.h */
    bool overtakes;    /* see register.h */
    bool reads_rarely; /* likewise */
    bool is_fenced;    /* see engine/steady.h */
    bool is_answering; /* see postpone.h */

    /* what was told last */
    irx_snapshot told_snapshot;
    irx_leader told_leader;
    struct { /* sets of error codes */
        uint32_t commands;
        uint32_t presence;
        uint32_t refused[IRX_OP_KINDS]; /* by irx_op_kind */
        uint32_t absence;               /* of presence, not told yet */
        int64_t absent_ns;              /* the first of these */
    } trouble;
};

/* The engine asks to be stepped again at this time, or earlier. */
static inline void irx__want(irx_engine *e, int64_t at_ns)
{
    if (at_ns < e->deadline_ns) {
        e->deadline_ns = at_ns;
    }
}

static inline bool irx__same_token(irx_token a, irx_token b)
{
    return a.term == b.term && irx_id_equal(a.incarnation, b.incarnation);
}

/* True while the role is leader or draining. Whether the leadership still holds is for the deadline
 * to say. */
static inline bool irx__leads(const irx_engine *e)
{
    return e->role == IRX_ROLE_LEADER || e->role == IRX_ROLE_DRAINING;
}

/* Has its application never used its leadership? */
static inline bool irx__is_idle(const irx_engine *e)
{
    return irx__preference_is_idle(e->preference);
}

/* Does it check on the leader, if its rank is low enough? */
static inline bool irx__stands_by(const irx_engine *e)
{
    return e->options.candidate && e->joined;
}

/* Does the row of a member that has gone stay until another removes it? */
static inline bool irx__rows_outlast(const irx_engine *e)
{
    return e->options.has_presence && !e->options.kernel;
}

static inline bool irx__op_idle(const irx_engine *e)
{
    return e->flight.kind == IRX__OP_NONE;
}

/* Does the last operation remove another member's row? */
static inline bool irx__is_eviction(const irx_engine *e)
{
    return e->flight.op.kind == IRX_OP_LEAVE && !irx_id_equal(e->flight.op.session, e->session);
}

static inline bool irx__awaits_release(const irx_engine *e)
{
    return e->release.pending && e->now_ns < e->release.until_ns;
}

/* Until when a release or a stop waits for a store that does not answer. */
static inline int64_t irx__farewell_limit(const irx_engine *e)
{
    if (e->is_impatient) {
        return 0;
    }
    return irx__awaits_release(e) ? e->release.until_ns : e->leave_until_ns;
}

/* Is the operation in flight one of a stop, for which that waits? */
static inline bool irx__is_farewell(const irx_engine *e)
{
    const int kind = e->flight.kind;
    return (kind == IRX_OP_LEAVE && !irx__is_eviction(e)) || kind == IRX_OP_RELEASE ||
           kind == IRX_OP_FORGET;
}

/* ---- what the record says -------------------------------------------------------------------- */

static inline bool irx__held_by_self(const irx_engine *e)
{
    return e->knowledge == IRX__PRESENT && !irx_id_none(e->session) &&
           irx_id_equal(e->record.session, e->session);
}

static inline bool irx__held_by_other(const irx_engine *e)
{
    return e->knowledge == IRX__PRESENT && !irx_id_none(e->record.session) &&
           !irx_id_equal(e->record.session, e->session);
}

/* When the record last showed that its holder still leads. A sight shows that. Where the kernel
 * excludes a second leader nothing is renewed, and every reading shows it. */
static inline int64_t irx__news(const irx_engine *e)
{
    return e->options.kernel ? e->received_ns : e->sight_ns;
}

/* The record was written under the epoch that is in force. */
static inline bool irx__same_epoch(const irx_engine *e)
{
    return irx_id_equal(e->record.epoch, e->epoch);
}

/* A record of a newer format is not claimed. Neither is one whose term has reached the highest
 * number that every language counts exactly. */
static inline bool irx__claimable_format(const irx_engine *e)
{
    bool readable = e->record.format <= IRX_FORMAT && e->record.term < IRX__TERM_LIMIT - 1;
    return readable || IRX__LEFT_OUT(FORMAT_READ_ONLY);
}

/* Whoever held a lock when an epoch began knows that no other lease on it was lost. */
static inline bool irx__takes_back(irx_id held_into, irx_id epoch)
{
    return !irx_id_none(held_into) && irx_id_equal(held_into, epoch) && IRX__RULE(LOCK_TAKES_BACK);
}

static inline irx_token irx__recorded_token(const irx_engine *e)
{
    return (irx_token){e->record.term, e->record.incarnation};
}

/* ---- protocol quorum ------------------------------------------------------------------------- */

static inline bool irx__quorum(const irx_engine *e)
{
    return e->options.protocol == IRX_PROTOCOL_QUORUM;
}

/* 1 if a member acknowledges every beat, 2 if every second one. The latter is enough where there
 * are many members and the time-out leaves room for it; then half of the ranks answer the even
 * beats, and half the odd ones. */
static inline int64_t irx__ack_interval(const irx_engine *e)
{
    bool sparse = e->others >= 5 && e->options.timeout_ns >= 5 * e->options.heartbeat_ns;
    return sparse ? 2 : 1;
}

#endif
