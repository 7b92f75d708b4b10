/* The supervised work that an application has declared. ticks/missing_work.h has the rules. */
#ifndef IRX_RUNTIME_DECLARED_WORK_H
#define IRX_RUNTIME_DECLARED_WORK_H

#include "interrex.h"
#include "ticks/missing_work.h"

/* Any thread. Sets *error while the leader lacks work of this member. */
void irx__declared_work_conflict(irx_election *election, irx_error *error);

#endif
