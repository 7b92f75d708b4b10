/* Asks a PostgreSQL server what the library itself never asks, on a connection beside the medium's. It must
 * not answer for it: what was refused is told as such. */
#include "base/digits.h"
#include "cli/names.h"
#include "cli/visits.h"
#include "medium/postgres/internal.h"
#include "medium/registry.h"

static void opened(void *owner, irx__pg_connection *connection)
{
    connection->pooled = true; /* perhaps: nothing is to be prepared */
    irx__pg_ready(connection);
    ((cli_session *)owner)->open = true;
}

static void answered(void *owner, irx__pg_connection *connection, const irx__pg_outcome *outcome)
{
    cli_session *s = owner;
    (void)connection;
    s->take(s->to, outcome->rows);
    s->answered = true;
}

static void notified(void *owner, irx__pg_connection *connection, const char *channel,
                     const char *payload)
{
    (void)owner;
    (void)connection;
    (void)channel;
    (void)payload;
}

static void failed(void *owner, irx__pg_connection *connection, const irx_error *why)
{
    (void)connection;
    (void)why;
    ((cli_session *)owner)->doctor->lost = true;
}

static void pass(void *owner)
{
    (void)owner;
}

bool cli_session_open(cli_session *session, doctor *d, irx_medium *medium)
{
    static const irx__pg_hooks hooks = {.opened = opened,
                                        .answered = answered,
                                        .notified = notified,
                                        .failed = failed,
                                        .enter = pass,
                                        .leave = pass};
    *session = (cli_session){.doctor = d};
    irx__pg_connection_init(&session->connection, d->loop, &hooks, session, medium->place);
    irx__pg_open(&session->connection);
    d->lost = false;
    return doctor_await(d, &session->open);
}

bool cli_session_ask(cli_session *session, const char *text, const char *value,
                     void (*take)(void *to, const irx__pg_rows *rows), void *to)
{
    const irx__pg_statement statement = {IRX_PG_STATEMENTS, text};
    if (session->doctor->lost) {
        return false;
    }
    session->answered = false;
    session->take = take;
    session->to = to;
    irx__pg_ask(&session->connection, &statement, value ? 1 : 0, &value);
    return doctor_await(session->doctor, &session->answered);
}

void cli_session_close(cli_session *session)
{
    irx__pg_close(&session->connection);
}

/* ---- the elections of a namespace ------------------------------------------------------------ */

typedef struct listing {
    cli_tell_name *tell;
    void *to;
    bool refused;
} listing;

static void take_names(void *to, const irx__pg_rows *rows)
{
    listing *l = to;
    l->refused = !rows;
    for (int row = 0; rows && row < rows->rows; row++) {
        size_t length, digits;
        uint64_t unused_ms = 0;
        const char *name = rows->cell(rows->source, row, 0, &length);
        const char *number = rows->cell(rows->source, row, 1, &digits);
        irx__read_number((irx__span){number, digits}, INT64_MAX, &unused_ms);
        l->tell(l->to, name, length, unused_ms);
    }
}

static bool ask_names(doctor *d, irx_medium *medium, cli_tell_name *tell, void *to)
{
    cli_session session;
    listing names = {tell, to, false};
    bool told =
        cli_session_open(&session, d, medium) &&
        cli_session_ask(&session, medium->texts.text[IRX_PG_NAMES], NULL, take_names, &names) &&
        !names.refused;
    cli_session_close(&session);
    return told;
}

bool cli_list_postgres(cli_names *all, const irx__settings *settings, const irx_url *url)
{
    return cli_names_of_server(all, settings, url, &irx__medium_postgres, ask_names);
}
