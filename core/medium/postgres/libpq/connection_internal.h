/* What the four files of a connection share, and nobody else calls. */
#ifndef IRX_POSTGRES_CONNECTION_INTERNAL_H
#define IRX_POSTGRES_CONNECTION_INTERNAL_H

#include "medium/postgres/libpq/connection.h"

/* ---- connection.c: how it ends --------------------------------------------------------------- */

/* Closes and tells, by way of the hook, which is the last thing it does. */
void irx__pg_fail_now(irx__pg_connection *connection, const irx_error *why);
/* Its input is looked at, or the failure that waits is told, once the loop's present round
 * is over. */
void irx__pg_soon(irx__pg_connection *connection);

/* ---- open.c: from a name to a session -------------------------------------------------------- */

/* The socket that libpq waits for is ready. */
void irx__pg_advance(irx__pg_connection *connection);
/* Half, or all, of the time for the way from open to ready is over. */
void irx__pg_attempt_over(irx__pg_connection *connection);

/* ---- ask.c: statements ----------------------------------------------------------------------- */

/* Why libpq could not do what it was told, once a session was there. */
void irx__pg_explain_loss(const irx__pg_connection *connection, irx_error *error);
/* Sends what libpq holds back; false, with the reason, if it can't any more. */
bool irx__pg_flush_out(irx__pg_connection *connection, irx_error *error);
/* The statement is prepared: sends it with the values that were kept. */
void irx__pg_send_kept(irx__pg_connection *connection);
/* Forgets the statement under way. */
void irx__pg_drop_statement(irx__pg_connection *connection);
void irx__pg_free_results(const irx__libpq *pq, struct pg_result **results, int count);

/* ---- receive.c: what comes back -------------------------------------------------------------- */

/* Takes what the server sent, sends what is left to send, and tells what is complete. `readable`:
 * there may be bytes in the socket. */
void irx__pg_step(irx__pg_connection *connection, bool readable);

#endif
