/* What became of the jobs that an election's fenced views were to add. */
#ifndef IRX_QUEUE_ADDS_H
#define IRX_QUEUE_ADDS_H

#include "features/status/labelled.h"

/* Under the election's lock: adds a row for each queue and outcome. */
void irx__queue_adds_take(const irx_election *election, irx__labelled *rows);

#endif
