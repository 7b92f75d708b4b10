/* Changes of leader: who replaced whom, when and why. */
#ifndef IRX_SUCCESSION_H
#define IRX_SUCCESSION_H

#include "interrex.h"
#include "interrex_engine.h"
#include "ledger/note.h"
#include "os/libc.h"

#include <stdatomic.h>

typedef struct irx__succession {
    irx_leader leader;
    irx__note note;
    char predecessor[IRX_LABEL_MAX + 1]; /* its label; empty: unknown */
} irx__succession;

typedef struct irx__successions {
    _Atomic bool is_label_wanted;    /* of the last one's predecessor */
    _Atomic bool plans_vacancy;      /* this member's releases note IRX__NOTE_PLANNED */
    _Atomic bool is_vacancy_planned; /* the record as last seen has that note */
    _Atomic bool was_given_up;       /* that record was released, and not because of a fault */

    /* under the election's lock */
    irx__succession *list; /* oldest first */
    size_t count;

    /* the loop thread's own */
    irx_leader holder; /* the last one seen; this member only if it was elected */
    irx_id incarnation;
    bool is_watching;              /* the holder, or its vacancy, was seen since the start */
    irx_succession_reason vacancy; /* of the record as last seen; UNKNOWN: it is not vacant */
    irx_token vacated;
    bool is_vacancy_abrupt;
    bool is_unreleased; /* the last holder other than this member has not given the record up */
    bool is_release_abrupt;
    _Atomic bool has_program_failed;
    irx_succession_reason release; /* for the next RELEASE */
    irx__succession claim;         /* as the last CLAIM noted it */
    bool claims_lost_record;       /* that CLAIM found no record where there had been one */
    int64_t asked_ns;
    uint64_t asked_term; /* of a leader that a feature has asked to yield to this member; 0: none */
    irx_succession_reason asked_reason;
} irx__successions;

/* succession.c, on the loop thread. */
/* The field `successor` with which this operation is to be submitted. */
irx_id irx__succession_stamp(irx_election *election, const irx_op *op);
/* Looks at a result before the engine does. Returns it without its note, perhaps in *plain. */
const irx_result *irx__succession_look(irx_election *election, const irx_result *result,
                                       irx_result *plain);
/* Looks at an event of the engine before the application does. */
void irx__succession_event(irx_election *election, const irx_event *event);
/* Whether the last leader that this member saw replaced one that crashed or stalled. */
bool irx__succession_was_fault(const irx_election *election);
/* Whether this member's program has failed, or exits without having stopped it. */
bool irx__succession_ends_abruptly(irx_election *election);
/* Asks the leader for its predecessor's label, if the application wants that. */
void irx__succession_ask(irx_election *election);
void irx__succession_message(irx_election *election, const irx_message *message);

/* succession_list.c, in any thread. */
void irx__succession_describe(const irx__succession *kept, irx_succession *told);
/* True while the leader may still tell its predecessor's label. */
bool irx__succession_awaits_label(const irx_election *election, const irx_succession *told);
void irx__succession_print(FILE *to, const irx_succession *told);
/* As a JSON array. */
/* Without `has_labels`, each text names the predecessor by its id. */
void irx__successions_print(FILE *to, irx_election *election, bool has_labels);

#endif
