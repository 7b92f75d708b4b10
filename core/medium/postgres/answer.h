/* Reading what the statements answer: rows in, results out. Pure: no socket, no clock, no state. */
#ifndef IRX_POSTGRES_ANSWER_H
#define IRX_POSTGRES_ANSWER_H

#include "medium/postgres/libpq/connection.h"
#include "medium/server/answer.h"

enum { IRX_PG_MEMBERS_MAX = 65536 }; /* rows of a member table that we are willing to hold */

/* Whose a row of an answer is. */
typedef struct irx__pg_whose {
    size_t index; /* of the question that it answers */
    bool busy;    /* RENEW of many: somebody else holds this row locked; nothing was done */
} irx__pg_whose;

/* What IRX_PG_CONNECT answers. */
typedef struct irx__pg_greeting {
    irx_id epoch;
    uint32_t ledger_oid; /* 0: there is no such table; epoch is none then */
    bool standby;
    bool read_only;          /* the session began so; on one of our own that is set otherwise */
    bool durable;            /* fsync is on */
    int backend;             /* process id of the server process that answered */
    bool was_dropped;        /* the table is gone, and its marker is left */
    bool is_in_public;       /* there is no table, and it would be created in public */
    bool is_beside_public;   /* there is none in the schema interrex, but public has one */
    bool is_beside_interrex; /* there is none in public, but the schema interrex has one */
    bool lacks_marker;       /* the table has no marker, and this role can add it */
    char missing[64];        /* a column or a privilege that the table, or we, lack; empty: none */
    char remedy[192];        /* the statement that gives our role what it needs */
} irx__pg_greeting;

/* Reads one row; `count` is how many questions were asked. 0, or with *error: IRX_EFOREIGN (a row
 * of the table holds something that is not ours), IRX_EFULL (the member table is), IRX_EPROTOCOL
 * (no such answer exists), IRX_ENOMEM. After a failure whose->index and answer->result.status are
 * what was told, or UNKNOWN, and nothing is to be freed. A record of a newer format is told with
 * that format and whatever of it could be read. `ledger` and `name` are for the error's text. */
int irx__pg_read_answer(const irx__pg_rows *rows, int row, size_t count, const char *ledger,
                        const char *name, irx__pg_whose *whose, irx__answer *answer,
                        irx_error *error);
int irx__pg_read_greeting(const irx__pg_rows *rows, irx__pg_greeting *greeting, irx_error *error);
/* Fills in the times from the answer of IRX_PG_SIGHTING. False if it has none that can be used. */
bool irx__pg_read_sighting(const irx__pg_rows *rows, irx__sighting *sighting);

#endif
