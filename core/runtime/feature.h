/* The interface through which the runtime drives what is built on an election. A feature has no state,
 * and gets no calls, until it is opened on that election. turn.c shows when each hook runs. */
#ifndef IRX_FEATURE_H
#define IRX_FEATURE_H

#include "interrex.h"
#include "interrex_engine.h"

#include <ev.h>
#include <stdatomic.h>

enum { IRX__FEATURES_MAX = 10 };

/* What has happened to an election. A notice can come from within a step of the engine. */
typedef enum irx__notice {
    IRX__ON_START = 1 << 0,      /* the engine is about to start */
    IRX__ON_JOINED = 1 << 1,     /* only with `tracks_members`, in place of IRX_STARTED */
    IRX__ON_STEP = 1 << 2,       /* the engine has stepped, or a probe of liveness has returned */
    IRX__ON_EVENT = 1 << 3,      /* with the engine's irx_event, before the application gets it */
    IRX__ON_CONNECTION = 1 << 4, /* one has come up or gone down */
    IRX__ON_ANSWER = 1 << 5,     /* the store has answered an operation */
    IRX__ON_ROWS_READ = 1 << 6,  /* that answer brought or confirmed the member table */
    IRX__ON_NEW_ROWS = 1 << 7,   /* the table has changed */
    IRX__ON_LIFE = 1 << 8,       /* `sees_life` has become true */
    IRX__ON_FRAME = 1 << 9,      /* with the irx_message that has arrived */
    IRX__ON_PART = 1 << 10,      /* a packet has arrived for a child election */
    IRX__ON_FORK = 1 << 11,      /* a handle that was never started is first used in a child */
    IRX__ON_LOSS = 1 << 12,      /* the store has lost data that this member had seen */
    IRX__ON_STALL = 1 << 13      /* the application has stalled, or responds again */
} irx__notice;

/* What a feature can hold up. */
typedef enum irx__wait {
    IRX__WAIT_STOP, /* a stop, before the engine hears of it */
    IRX__WAIT_DRAIN, /* a drain, even that of a close, in which the application's work no longer counts */
    IRX__WAIT_CLOSE,  /* the end of a close */
    IRX__WAIT_EXIT,   /* the close at a process's exit; asked in the exiting thread */
    IRX__WAIT_RELEASE /* the closing thread, in which this is asked, for as long as a leader would */
} irx__wait;

/* Any hook may be null. All but `init` and `destroy` run on the loop thread, within a batch. */
typedef struct irx__feature {
    size_t size;                                       /* of its state, which begins as zeros */
    unsigned opens_on;                                 /* notices that open it */
    unsigned wakes_on;                                 /* notices after which it needs a turn */
    bool (*is_needed)(const irx_election *election);   /* whether such a notice opens it */
    bool (*init)(void *state, irx_election *election); /* false without memory */
    void (*prepare)(void *state); /* in each turn, before the application's commands */
    void (*advance)(void *state); /* after them; it may step the engine */
    void (*notice)(void *state, irx__notice notice, const void *data);
    bool (*is_busy)(void *state, irx__wait wait);
    void (*destroy)(void *state); /* also in a forked child, where its mutex may be held */
} irx__feature;

/* The features of one election. */
typedef struct irx__features {
    const irx__feature *const *table; /* ends with null */
    _Atomic(void *) states[IRX__FEATURES_MAX];

    /* the loop thread's own */
    ev_timer timer;
    int64_t wake_ns;
    bool is_closed;
} irx__features;

/* From any thread: the state of the feature at this index, made on first use. Null without memory. */
void *irx__feature_open(irx_election *election, size_t index);
/* On the loop thread: asks for a turn by this time. Each turn has to ask again. */
void irx__feature_wake_by(irx_election *election, int64_t at_ns);

/* For the runtime. */
void irx__features_prepare(irx_election *election);
void irx__features_advance(irx_election *election);
void irx__features_notify(irx_election *election, irx__notice notice, const void *data);
bool irx__features_are_busy(irx_election *election, irx__wait wait);
void irx__features_free(irx_election *election);

#endif
