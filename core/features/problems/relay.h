/* Shares the problems of a member's feeds, partitions and keys with the other members. */
#ifndef IRX_RELAY_H
#define IRX_RELAY_H

#include "interrex.h"

/* If this new handle is a feed's, its parent relays its problems from now on. Not on the loop thread. */
void irx__relay_add(irx_election *election);

#endif
