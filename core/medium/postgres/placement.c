/* Migration tools drop the tables of public that they do not know, and ticks then run again. No
 * other schema is chosen silently, because members could settle on different tables. */
#include "medium/postgres/placement.h"

static const irx__pg_objection dropped = {
    "the table was dropped from public, with the pauses and the history of jobs",
    "restore it from a backup, or add schema=interrex to every member's URL to start afresh",
};
static const irx__pg_objection in_public = {
    "there is no table yet, and migration tools can drop one in the schema public",
    "add schema=interrex to the URL, or schema=public to create it there anyway",
};
static const irx__pg_objection beside_public = {
    "the table is in the schema public, and a second one would hold separate elections",
    "write schema=public in the URL, or move the table as docs/stores/postgres.md shows",
};
static const irx__pg_objection beside_interrex = {
    "the table is in the schema interrex, and a second one would hold separate elections",
    "add schema=interrex to the URL",
};

const irx__pg_objection *irx__pg_check_placement(const irx__pg_target *target,
                                                 const irx__pg_greeting *greeting)
{
    if (greeting->is_beside_interrex && !target->is_schema_chosen) {
        return &beside_interrex;
    }
    if (greeting->is_in_public && !target->is_schema_chosen) {
        return greeting->was_dropped ? &dropped : &in_public;
    }
    return greeting->is_beside_public ? &beside_public : NULL;
}
