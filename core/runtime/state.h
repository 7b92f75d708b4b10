/* Parts of an election's state as JSON, for whoever tells fewer of them. */
#ifndef IRX_STATE_H
#define IRX_STATE_H

#include "interrex.h"

#include <stdio.h>

void irx__state_id_field(FILE *to, irx_id id);
void irx__state_leader_fields(FILE *to, const irx_leader *leader);
/* Its id, label and term; null where nobody leads. */
void irx__state_leader(FILE *to, const irx_leader *leader);
/* A priority of 0 is left out. */
void irx__state_member(FILE *to, const irx_member_info *member, int32_t priority);
/* 0 for a member that has no row. */
int32_t irx__state_priority(irx_election *election, irx_id session);

/* Whether `status` names a leader that is known not to lead, as the record of a restarted store can. */
bool irx__state_names_former_leader(const irx_election *election, const irx_status *status);
/* When the leader was last seen to renew, by the boot clock. It need not have a row for that. */
int64_t irx__state_renewed_ns(irx_election *election);

/* Has the record read now, instead of at the next poll. */
void irx__state_look(irx_election *election);
/* The same for a caller that keeps asking, unless an answer is under way. A read goes before a claim, so
 * asking more often than the store answers would keep the member from ever claiming. */
void irx__state_look_again(irx_election *election);
/* Has another holder of the record renewed or released it, or taken it over, since it was first read? */
bool irx__state_sees_life(const irx_election *election);
/* On the loop thread: likewise, or where the kernel holds the record, does its holder have a row? */
bool irx__state_holder_lives(const irx_election *election);

/* As irx_election_ask_to_yield, but IRX_ENOMEMBER unless the leader has this term (0: any). It can
 * be repeated without ending a later leadership. */
int irx__ask_to_yield(irx_election *election, uint64_t term, irx_id successor, uint64_t *ticket);
/* Likewise without a ticket, for the library itself: it is no sign of the application's life. */
int irx__ask_to_yield_quietly(irx_election *election, uint64_t term, irx_id successor);

#endif
