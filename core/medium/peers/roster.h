/* The voters of host: by name. It gives the medium the voters that majority/changes.h has in force. */
#ifndef IRX_PEERS_ROSTER_H
#define IRX_PEERS_ROSTER_H

#include "medium/majority/changes.h"
#include "medium/majority/internal.h"
#include "medium/peers/keeper.h"
#include "medium/peers/target.h"

enum { IRX__VOTER_NAME_SIZE = sizeof((irx__url_server *)0)->host };

typedef struct irx__roster {
    irx__changes changes;
    struct irx__voter_name *names; /* of all who are in one of its lists */
    irx__keeper *keeper;
} irx__roster;

/* The roster is all zero before, and takes the voters that the medium's parts are named after. False
 * without memory. */
bool irx__roster_begin(irx__roster *roster, irx__keeper *keeper, const irx_medium *medium);
void irx__roster_free(irx__roster *roster);

/* 0, or a negative IRX_E… and nothing is changed. */
int irx__roster_want(irx__roster *roster, char names[][IRX__VOTER_NAME_SIZE], int count,
                     bool is_first, irx_error *error);
/* One of the voters that were last asked for; null behind the last. */
const char *irx__roster_wanted(const irx__roster *roster, size_t index);
/* After `want`, and after each answer. The medium may be closed within. */
void irx__roster_advance(irx__roster *roster, irx_medium *medium);

/* A vacant part has the empty name. */
void irx__roster_name_part(irx__part *part, const char *name);
irx__part *irx__roster_find_part(irx_medium *medium, const char *name);

#endif
