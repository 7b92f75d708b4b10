/* Statements on an open connection, one at a time. Decides when a statement is prepared; it must
 * never know what one means. libpq may read while it writes, and keeps what it read: whatever
 * touched the socket, its buffer is looked at afterwards, since no event of the loop tells of it.
 * */
#include "base/error.h"
#include "medium/postgres/error.h"
#include "medium/postgres/libpq/connection_internal.h"
#include "os/socket.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- sending --------------------------------------------------------------------------------- */

/* libpq adds to what it said of an earlier statement. */
static const char *last_line(const char *message)
{
    const char *last = message;
    for (const char *at = strchr(message, '\n'); at; at = strchr(at + 1, '\n')) {
        if (at[1] != '\t' && at[1] != '\0') {
            last = at + 1;
        }
    }
    return last;
}

void irx__pg_explain_loss(const irx__pg_connection *connection, irx_error *error)
{
    char said[IRX_PG_SAID_MAX];

    if (connection->has_last_words) {
        *error = connection->last_words;
        return;
    }
    if (connection->loss.code != 0) {
        *error = connection->loss;
        return;
    }
    irx__pg_said(said, last_line(connection->pq->errorMessage(connection->pg)));
    irx__error_set(error, IRX_EUNREACHABLE, "%.120s: the connection was lost: %s",
                   irx__pg_place_shown(connection->place), said);
}

bool irx__pg_flush_out(irx__pg_connection *connection, irx_error *error)
{
    int left = connection->pq->flush(connection->pg);

    if (left < 0) {
        irx__pg_explain_loss(connection, error);
        return false;
    }
    if (left > 0) {
        ev_io_start(connection->loop, &connection->writing);
    } else {
        ev_io_stop(connection->loop, &connection->writing);
    }
    return true;
}

void irx__pg_prepared_name(const irx__pg_connection *connection, unsigned number, char name[])
{
    snprintf(name, IRX_PG_PREPARED_MAX, "interrex_%u_%u", number, connection->generation);
}

bool irx__pg_is_prepared(const irx__pg_connection *connection, unsigned number)
{
    return (connection->prepared >> number & 1) != 0;
}

/* After one of libpq's functions that send. */
static void sent(irx__pg_connection *connection, int status)
{
    irx_error error;

    if (status == 0) {
        irx__pg_explain_loss(connection, &error);
        irx__pg_fail(connection, &error);
    } else if (!irx__pg_flush_out(connection, &error)) {
        irx__pg_fail(connection, &error);
    } else {
        irx__pg_soon(connection);
    }
}

static void send_prepared(irx__pg_connection *connection, int count, const char *const *values)
{
    char name[IRX_PG_PREPARED_MAX];
    irx__pg_prepared_name(connection, connection->number, name);
    sent(connection,
         connection->pq->sendQueryPrepared(connection->pg, name, count, values, NULL, NULL, 0));
}

/* Pointers and texts in one piece; false without memory. */
static bool keep_values(irx__pg_connection *connection, int count, const char *const *values)
{
    size_t size = (size_t)(count + 1) * sizeof(char *);
    char *text;

    for (int i = 0; i < count; i++) {
        size += values[i] ? strlen(values[i]) + 1 : 0;
    }
    connection->values = malloc(size);
    if (!connection->values) {
        return false;
    }
    text = (char *)(connection->values + count + 1);
    for (int i = 0; i < count; i++) {
        connection->values[i] = NULL;
        if (values[i]) {
            size_t length = strlen(values[i]) + 1;
            connection->values[i] = memcpy(text, values[i], length);
            text += length;
        }
    }
    connection->value_count = count;
    return true;
}

static void send_prepare(irx__pg_connection *connection, const char *text)
{
    char name[IRX_PG_PREPARED_MAX];
    connection->preparing = true;
    irx__pg_prepared_name(connection, connection->number, name);
    sent(connection, connection->pq->sendPrepare(connection->pg, name, text, 0, NULL));
}

static void begin_statement(irx__pg_connection *connection, unsigned number)
{
    connection->busy = true;
    connection->number = number;
    connection->received = irx__socket_received(connection->fd);
}

void irx__pg_ask(irx__pg_connection *connection, const irx__pg_statement *statement, int count,
                 const char *const *values)
{
    begin_statement(connection, statement->number);
    if (connection->has_failed) {
        return;
    }
    /* Before the greeting has ended nobody knows whether a pooler answers. */
    if (connection->pooled || connection->state == IRX_PG_GREETING ||
        (connection->hurries && !irx__pg_is_prepared(connection, statement->number))) {
        sent(connection, connection->pq->sendQueryParams(connection->pg, statement->text, count,
                                                         NULL, values, NULL, NULL, 0));
    } else if (irx__pg_is_prepared(connection, statement->number)) {
        send_prepared(connection, count, values);
    } else if (keep_values(connection, count, values)) {
        send_prepare(connection, statement->text);
    } else {
        irx_error error;
        irx__error_set(&error, IRX_ENOMEM, "out of memory for a statement");
        irx__pg_fail(connection, &error);
    }
}

void irx__pg_prepare(irx__pg_connection *connection, const irx__pg_statement *statement)
{
    begin_statement(connection, statement->number);
    if (!connection->has_failed) {
        send_prepare(connection, statement->text);
    }
}

void irx__pg_say(irx__pg_connection *connection, const char *text)
{
    begin_statement(connection, IRX_PG_STATEMENTS_MAX);
    if (!connection->has_failed) {
        sent(connection, connection->pq->sendQuery(connection->pg, text));
    }
}

void irx__pg_say_many(irx__pg_connection *connection, const char *text, int count)
{
    connection->results = calloc((size_t)count, sizeof(struct pg_result *));
    if (!connection->results) {
        irx_error error;
        begin_statement(connection, IRX_PG_STATEMENTS_MAX);
        irx__error_set(&error, IRX_ENOMEM, "out of memory for a statement");
        irx__pg_fail(connection, &error);
        return;
    }
    connection->many = count;
    irx__pg_say(connection, text);
}

void irx__pg_send_kept(irx__pg_connection *connection)
{
    send_prepared(connection, connection->value_count, (const char *const *)connection->values);
    free(connection->values);
    connection->values = NULL;
}

void irx__pg_free_results(const irx__libpq *pq, struct pg_result **results, int count)
{
    for (int i = 0; i < count; i++) {
        pq->clear(results[i]);
    }
    free(results);
}

void irx__pg_drop_statement(irx__pg_connection *connection)
{
    if (connection->results) {
        irx__pg_free_results(connection->pq, connection->results, connection->taken);
    }
    connection->results = NULL;
    connection->many = connection->taken = 0;
    connection->busy = connection->preparing = false;
    connection->number = IRX_PG_STATEMENTS_MAX;
    free(connection->values);
    connection->values = NULL;
    connection->pq->clear(connection->result);
    connection->result = NULL;
}
