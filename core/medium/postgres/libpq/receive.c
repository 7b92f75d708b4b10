/* What a server sends on an open connection: rows, refusals, notifications, its last words. Decides
 * how large an answer may be, and which ones are complete; it must never know what a statement
 * means. */
#include "base/error.h"
#include "medium/postgres/error.h"
#include "medium/postgres/libpq/connection_internal.h"
#include "os/socket.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ANSWER_MAX (UINT64_C(16) << 20) /* bytes of one answer */

typedef struct row_source {
    const irx__libpq *pq;
    const struct pg_result *result;
    struct pg_result *const *results; /* of many statements, one row each; else null */
} row_source;

static const char *cell(const void *source, int row, int column, size_t *length)
{
    const row_source *from = source;
    const struct pg_result *result = from->results ? from->results[row] : from->result;
    row = from->results ? 0 : row;
    *length = 0;
    if (from->pq->getisnull(result, row, column)) {
        return NULL;
    }
    *length = (size_t)from->pq->getlength(result, row, column);
    return from->pq->getvalue(result, row, column);
}

static bool is_rows(int status)
{
    return status == IRX_PQ_TUPLES_OK || status == IRX_PQ_COMMAND_OK ||
           status == IRX_PQ_EMPTY_QUERY;
}

/* What a refusal says; false if the server ends the connection by it. */
static bool read_refusal(irx__pg_connection *connection, const struct pg_result *result,
                         irx__pg_outcome *outcome)
{
    const irx__libpq *pq = connection->pq;
    const char *severity = pq->resultErrorField(result, IRX_PQ_SEVERITY);
    const char *state = pq->resultErrorField(result, IRX_PQ_SQLSTATE);
    const char *message = pq->resultErrorField(result, IRX_PQ_MESSAGE);

    snprintf(outcome->sqlstate, sizeof outcome->sqlstate, "%s", state ? state : "");
    irx__pg_explain(outcome->sqlstate, message ? message : pq->resultErrorMessage(result),
                    irx__pg_place_shown(connection->place), &outcome->harmless, &outcome->why);
    if (!severity || (strcmp(severity, "FATAL") != 0 && strcmp(severity, "PANIC") != 0)) {
        return pq->status(connection->pg) != IRX_PQ_BAD;
    }
    connection->has_last_words = true;
    connection->last_words = outcome->why;
    return false;
}

/* A statement that the server lost, or whose table changed under it, is prepared anew when it is
 * next asked. Under another name: in the second case the old one is still taken. */
static void forget_if_lost(irx__pg_connection *connection, const char *sqlstate)
{
    if (strcmp(sqlstate, "26000") == 0 || strcmp(sqlstate, "0A000") == 0 ||
        strcmp(sqlstate, "42P05") == 0) {
        connection->prepared = 0;
        connection->generation++;
    }
}

static bool fail_protocol(irx__pg_connection *connection, const char *what)
{
    irx_error error;
    irx__error_set(&error, IRX_EPROTOCOL, "%.160s: %s", irx__pg_place_shown(connection->place),
                   what);
    irx__pg_fail_now(connection, &error);
    return false;
}

/* The last result of the statement is here, and the server waits for the next one. False if the
 * connection was closed. */
static bool finish_statement(irx__pg_connection *connection)
{
    const irx__libpq *pq = connection->pq;
    uint64_t serial = connection->serial;
    struct pg_result *result = connection->result;
    irx__pg_outcome outcome;
    irx_error error;

    memset(&outcome, 0, sizeof outcome);
    if (!result ||
        (!is_rows(pq->resultStatus(result)) && !read_refusal(connection, result, &outcome))) {
        irx__pg_explain_loss(connection, &error);
        irx__pg_fail_now(connection, &error);
        return false;
    }
    connection->result = NULL;
    if (is_rows(pq->resultStatus(result)) && connection->preparing) {
        connection->preparing = false;
        connection->prepared |= UINT32_C(1) << connection->number;
    }
    if (is_rows(pq->resultStatus(result)) && connection->values) {
        pq->clear(result);
        irx__pg_send_kept(connection);
        return true;
    }
    struct pg_result **results = connection->results;
    int count = connection->many;
    row_source source = {pq, result, results};
    irx__pg_rows rows = {&source, results ? count : pq->ntuples(result), pq->nfields(result), cell};
    if (is_rows(pq->resultStatus(result)) && results && connection->taken + 1 != count) {
        pq->clear(result);
        return fail_protocol(connection, "the server answered fewer statements than were sent");
    }
    if (is_rows(pq->resultStatus(result))) {
        if (results) {
            results[connection->taken] = result; /* and ours to clear, with the others */
        }
        outcome.rows = &rows;
    } else {
        outcome.harmless = outcome.harmless || connection->preparing; /* it did not even begin */
        forget_if_lost(connection, outcome.sqlstate);
    }
    bool owned = outcome.rows && results;
    if (owned) {
        connection->results = NULL;
    }
    irx__pg_drop_statement(connection);
    connection->hooks->answered(connection->owner, connection, &outcome);
    if (owned) {
        irx__pg_free_results(pq, results, count);
    } else {
        pq->clear(result);
    }
    return connection->serial == serial;
}

/* Keeps the last result, or the first refusal; false if there can be no such result. */
static bool keep_result(irx__pg_connection *connection, struct pg_result *result)
{
    const irx__libpq *pq = connection->pq;
    int status = pq->resultStatus(result);

    if (!is_rows(status) && status != IRX_PQ_FATAL_ERROR) {
        pq->clear(result);
        return false;
    }
    if (connection->result && !is_rows(pq->resultStatus(connection->result))) {
        pq->clear(result);
        return true;
    }
    if (connection->results && is_rows(status)) {
        bool fits = connection->taken + (connection->result ? 1 : 0) < connection->many;
        if (!fits || pq->ntuples(result) != 1) {
            pq->clear(result);
            return false;
        }
        if (connection->result) {
            connection->results[connection->taken++] = connection->result;
        }
    } else {
        pq->clear(connection->result);
    }
    connection->result = result;
    return true;
}

/* Takes the results that are complete; false if the connection was closed. */
static bool take_results(irx__pg_connection *connection)
{
    const irx__libpq *pq = connection->pq;

    while (connection->busy && !connection->has_failed && !pq->isBusy(connection->pg)) {
        struct pg_result *result = pq->getResult(connection->pg);
        if (!result) {
            if (!finish_statement(connection)) {
                return false;
            }
        } else if (!keep_result(connection, result)) {
            return fail_protocol(connection, "the response is of an unexpected kind");
        }
    }
    return true;
}

static bool take_notifications(irx__pg_connection *connection)
{
    const irx__libpq *pq = connection->pq;
    uint64_t serial = connection->serial;
    irx__pq_notify *notify;

    while ((notify = pq->notifies(connection->pg))) {
        connection->hooks->notified(connection->owner, connection, notify->relname, notify->extra);
        pq->freemem(notify);
        if (connection->serial != serial) {
            return false;
        }
    }
    return true;
}

/* OpenSSL decrypts a record at a time and libpq takes as much of it as its buffer has room for; the
 * rest is in neither the socket nor that buffer. */
static bool has_hidden_bytes(const irx__pg_connection *connection)
{
    const irx__libpq *pq = connection->pq;
    const void *ssl = pq->ssl_pending ? pq->sslStruct(connection->pg, "OpenSSL") : NULL;
    return ssl && pq->ssl_pending(ssl) > 0;
}

void irx__pg_step(irx__pg_connection *connection, bool readable)
{
    const irx__libpq *pq = connection->pq;
    irx_error error;
    bool whole = true;

    if (readable) {
        whole = pq->consumeInput(connection->pg) != 0;
        if (!whole) {
            /* What came before is still to be taken, and libpq adds to the reason while it gives it. */
            irx__pg_explain_loss(connection, &connection->loss);
        }
        connection->unread = whole && has_hidden_bytes(connection);
        if (connection->unread) {
            irx__pg_soon(connection);
        }
    }
    whole = whole && irx__pg_flush_out(connection, &error);
    /* Also of a connection that has just ended: the answer may have come before the end. */
    if (!take_results(connection) || !take_notifications(connection) || connection->has_failed) {
        return;
    }
    if (!whole || pq->status(connection->pg) == IRX_PQ_BAD) {
        irx__pg_explain_loss(connection, &error);
        irx__pg_fail_now(connection, &error);
    } else if (connection->busy &&
               irx__socket_received(connection->fd) > connection->received + ANSWER_MAX) {
        irx__error_set(&error, IRX_ETOOLARGE,
                       "%.160s: a response is larger than 16 MiB (values and member metadata of "
                       "many elections); using smaller batches from now on",
                       irx__pg_place_shown(connection->place));
        irx__pg_fail_now(connection, &error);
    }
}
