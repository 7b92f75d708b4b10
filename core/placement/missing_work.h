/* Decides when a standby can be sure that its leader lacks supervised work. */
#ifndef IRX_PLACEMENT_MISSING_WORK_H
#define IRX_PLACEMENT_MISSING_WORK_H

#include "ledger/work_list.h"

/* So that neither a failover nor a brief leadership pays for the list. */
enum { IRX__WORK_LIST_AFTER_MS = 1000 };

/* The times are monotonic and positive. */
typedef struct irx__missing_facts {
    int64_t now_ms;
    uint64_t lacking_term; /* of a leader whose row lacks work of this member; 0: none */
    int64_t renewed_ms;    /* when that leader was last seen to renew */
    int64_t read_ms;       /* when the member table was last read */
} irx__missing_facts;

/* All zero at first. */
typedef struct irx__missing_work {
    uint64_t term;
    int64_t since_ms;
    int64_t alive_ms; /* the first renewal after the leader's list was due; 0: none */
    int64_t wake_ms;  /* 0: only when the facts change */
    bool is_confirmed;
} irx__missing_work;

/* True if the member table is to be read now. */
bool irx__missing_work_advance(irx__missing_work *missing, const irx__missing_facts *facts);

#endif
