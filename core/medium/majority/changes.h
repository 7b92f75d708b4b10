/* Changes of the voters, as one process carries them out.
 *
 * Every process is told the same changes, each in its own time. It takes a list into use only if its
 * majorities overlap those of every list that may still be in use. A list is complete once a leader
 * has brought the value to a majority of it and sealed it there: these stores refuse the lists before
 * it, which so drop out of use.
 *
 * Pure, like majority.h. core/INTERNALS.md explains it. */
#ifndef IRX_MAJORITY_CHANGES_H
#define IRX_MAJORITY_CHANGES_H

#include "ledger/ledger.h"
#include "medium/majority/voters.h"

/* Twice what it takes to replace seven voters, and some. */
enum { IRX_CHANGES_MAX = 32 };

/* What a voter's store last said. */
typedef struct irx__heard {
    uint64_t name;
    irx_id epoch;
    int64_t at_ns;
    irx__edition sealed;
} irx__heard;

typedef struct irx__changes {
    uint32_t without; /* set of irx__majority_rule that are left out */
    /* Those before `at` may still be in use elsewhere, and those behind it wait. */
    irx__voters lists[IRX_CHANGES_MAX + 1];
    size_t count, at;
    uint64_t number;  /* of lists[at] */
    bool is_anchored; /* lists[0] was seen complete */
    bool has_begun;   /* a store has answered */
    bool has_seen_leader;
    int64_t moved_ns; /* when a change was last asked for or made */
    irx__heard heard[IRX_MAJORITY_SERVERS_MAX];

    /* As leader, under lists[at]. */
    uint64_t term;
    uint64_t stamped; /* the first operation */
    irx_version owed; /* covers whatever was acknowledged under an earlier list */
    bool is_handed;   /* a majority has that */

    irx__edition sealed; /* at this process's own store */
} irx__changes;

void irx__changes_init(irx__changes *c, const irx__voters *voters);

static inline const irx__voters *irx__changes_in_force(const irx__changes *c)
{
    return &c->lists[c->at];
}

static inline const irx__voters *irx__changes_wanted(const irx__changes *c)
{
    return &c->lists[c->count - 1];
}

static inline bool irx__changes_pending(const irx__changes *c)
{
    return c->count > 1;
}

/* ---- the member ------------------------------------------------------------------------------ */

/* Queues the steps to these voters. False: too many would wait, and nothing is changed. */
bool irx__changes_want(irx__changes *c, const irx__voters *voters, int64_t now_ns);
/* For an operation of the engine, and all that is asked of the stores for it. */
irx__stamp irx__changes_stamp(irx__changes *c, const irx_op *op);
void irx__changes_hear(irx__changes *c, const irx__heard *news);

/* Goes as far as is safe; to be called after `want` and after each answer. The caller then gives `m`
 * the servers that are in force. True: it gave up on voters that were removed and have been silent for
 * `patience_ns`, without a majority of the list before. */
bool irx__changes_advance(irx__changes *c, const irx__majority *m, int64_t now_ns,
                          int64_t patience_ns);

/* ---- its store ------------------------------------------------------------------------------- */

/* False: the operation is to be refused, as its sender's list is out of date. */
bool irx__changes_admit(const irx__changes *c, const irx__stamp *stamp, irx_op_kind kind);
/* Before the store applies an operation. True: it sealed another edition, and everybody should look. */
bool irx__changes_seal(irx__changes *c, const irx__stamp *stamp, const irx_op *op,
                       const irx__ledger *ledger);

#endif
