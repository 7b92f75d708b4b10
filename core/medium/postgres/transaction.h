/* Several statements as one text, which the server runs as one transaction in one round trip. */
#ifndef IRX_POSTGRES_TRANSACTION_H
#define IRX_POSTGRES_TRANSACTION_H

#include "medium/postgres/libpq/connection.h"
#include "medium/postgres/text.h"

/* Appends a statement with one or more values, as irx__pg_ask takes them. */
void irx__pg_put_statement(irx__pg_text *to, const irx__pg_connection *connection,
                           const irx__pg_statement *statement, int count,
                           const char *const *values);

#endif
