/* Replaces a steady member without waiting for its lease, if its process is known to have exited. */
#ifndef IRX_DEATHS_H
#define IRX_DEATHS_H

#include "interrex.h"

/* After each answer of the store, on the loop thread. */
void irx__deaths_look(irx_election *election);

/* Lets others watch for this process's exit, although it holds a lease without an election. */
void irx__deaths_offer(irx_election *election);

#endif
