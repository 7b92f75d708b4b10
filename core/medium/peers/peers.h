/* The peers that a URL names. */
#ifndef IRX_PEERS_PEERS_H
#define IRX_PEERS_PEERS_H

#include "medium/majority/internal.h"
#include "medium/peers/keeper.h"

/* Fills in the URL of each; their number. */
int irx__peers_split_url(const irx_url *url, irx__part parts[IRX_MAJORITY_SERVERS_MAX]);

/* This process's own store, for the medium that reaches one of the peers; null: it keeps none. On peers:// and
 * host: alike, the whole medium's `own` begins with it. */
irx__keeper *irx__keeper_beside(const irx_medium_config *part);

#endif
