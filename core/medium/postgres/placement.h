/* Where a missing table may be created. sql/placement.sql is the same rule for the printed SQL. */
#ifndef IRX_POSTGRES_PLACEMENT_H
#define IRX_POSTGRES_PLACEMENT_H

#include "medium/postgres/answer.h"
#include "medium/postgres/target.h"

typedef struct irx__pg_objection {
    const char *problem;
    const char *remedy;
} irx__pg_objection;

/* Why the table must not be created where the URL leads. Null if it may be, or if it exists. */
const irx__pg_objection *irx__pg_check_placement(const irx__pg_target *target,
                                                 const irx__pg_greeting *greeting);

#endif
