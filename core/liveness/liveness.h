/* Which processes are alive, as a state machine without I/O. A frozen process or a lost host keeps its
 * presence for minutes, so members send signs of life through the store, and a silent one is evicted.
 * A process has one of these per store, however many elections it holds there. Nothing here matters
 * for safety. */
#ifndef IRX_LIVENESS_H
#define IRX_LIVENESS_H

#include "interrex_engine.h"

typedef enum irx__hearing {
    IRX__HEARD,   /* or it owes no signs */
    IRX__UNHEARD, /* its first sign is not due yet */
    IRX__OVERDUE, /* until its next sign */
} irx__hearing;

/* What is known of another process. */
typedef struct irx__contact {
    uint32_t key;
    int64_t sent_ns;    /* when a sign was last sent to it */
    int64_t heard_ns;   /* its last sign, or since when one is expected */
    int64_t timeout_ns; /* as that sign named it */
    int64_t checked_ns; /* when a sign was last expected of it */
    int64_t used_ns;
    int64_t interval_ns; /* the longest recent one between its signs */
    irx__hearing hearing;
} irx__contact;

typedef struct irx__liveness {
    irx__contact *contacts; /* sorted by key */
    size_t count;
    size_t room;
    int64_t swept_ns;
    int64_t disturbed_ns; /* when this process last had trouble with the store; 0: never */
    int64_t late_ns;      /* when a sign of its own last came back late; 0: never */
    int64_t probed_ns;    /* when it last sent a sign to itself */
    int64_t confirmed_ns; /* when the newest of those that came back was sent */
} irx__liveness;

/* One election, as one of its members sees it. */
typedef struct irx__liveness_view {
    int64_t now_ns;
    int64_t heartbeat_ns;
    int64_t timeout_ns;
    irx_id session;
    irx_id process;
    const irx_member *rows;
    size_t row_count;
    /* Null in a plain election, where standbys send signs to the leader. In a group every member
     * broadcasts them, and this says which rows belong to such members. */
    bool (*broadcasts)(const void *argument, irx_id session);
    const void *argument;
} irx__liveness_view;

typedef struct irx__liveness_verdict {
    irx_id silent[16]; /* sessions to evict */
    size_t silent_count;
    bool needs_probe; /* a sign is to be sent to this member itself */
    int64_t check_at_ns;
} irx__liveness_verdict;

void irx__liveness_free(irx__liveness *liveness);

/* For a standby that has just read the record: is a sign to the leader's process due? */
bool irx__liveness_sign_is_due(irx__liveness *liveness, const irx__liveness_view *view,
                               irx_id leader_process);
/* How often a member of a group broadcasts a sign, and the timeout that its signs name. */
int64_t irx__liveness_period(const irx__liveness_view *view);
int64_t irx__liveness_timeout(const irx__liveness_view *view);

/* A sign has come from another process. */
void irx__liveness_hear(irx__liveness *liveness, const irx_message *sign, int64_t now_ns);
/* That process has a longer timeout than this one, and may not have been heard yet. */
void irx__liveness_allow(irx__liveness *liveness, irx_id process, int64_t timeout_ns,
                         int64_t now_ns);
/* A sign has come back to its sender. */
void irx__liveness_hear_own(irx__liveness *liveness, const irx_message *sign, int64_t now_ns);
/* A connection was lost, or is back. */
void irx__liveness_disturb(irx__liveness *liveness, int64_t now_ns);

/* In a group: has that member missed a sign? Lowers `again_ns` to when it next may have. */
irx__hearing irx__liveness_hearing(irx__liveness *liveness, const irx__liveness_view *view,
                                   const irx_member *row, int64_t *again_ns);

/* To be called at least once per heartbeat by a leader, and by every member of a group. */
irx__liveness_verdict irx__liveness_check(irx__liveness *liveness, const irx__liveness_view *view);

#endif
