/* Lets members that ask for a single tick find each other in the member table, for ticks/rules/order.c. */
#ifndef IRX_JOB_ORDER_H
#define IRX_JOB_ORDER_H

#include "interrex.h"

/* Before the start. A member with metadata of its own stays unknown to the others. */
void irx__job_order_announce(irx_election *election, const irx_once *once);

/* On the loop thread, as `next_waiting` and `hand_over` of irx__tick_port. */
int64_t irx__job_order_next(const irx_election *election, const char *job, int64_t after);
/* `turn` chooses among the members with this tick, of which some may be frozen. */
void irx__job_order_hand_over(irx_election *election, const char *job, int64_t tick, size_t turn);

#endif
