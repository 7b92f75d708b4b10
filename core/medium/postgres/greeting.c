/* What is said first on a new connection: what is there and what we may, the table where it is
 * missing, how the session behaves; then, for presence, the lock and the subscriptions. Decides
 * when a channel is up, and which servers are refused: standbys, those that lack the table or a
 * right a claim will need, and for presence those behind a pooler. */
#include "base/error.h"
#include "medium/postgres/internal.h"
#include "medium/postgres/placement.h"
#include "medium/postgres/target.h"
#include "os/clock.h"

#include <stdio.h>
#include <string.h>

/* ---- the session ----------------------------------------------------------------------------- */

void irx__pg_settle(irx_medium *medium, irx__pg_connection *connection, int64_t lock_ms)
{
    const irx__pg_statement settings = irx__pg_statement_of(medium, IRX_PG_SETTINGS);
    int64_t silent_ms = medium->server.config.heartbeat_ns / 1000000 * 5;
    char lock[24];
    char silent[24];

    snprintf(lock, sizeof lock, "%lld", (long long)lock_ms);
    snprintf(silent, sizeof silent, "%lld", (long long)(silent_ms < 1000 ? 1000 : silent_ms));
    irx__pg_ask(connection, &settings, 2, (const char *const[]){lock, silent});
}

/* While one election's row is waited for, no other of the process is asked for: several such waits
 * must fit in an operation's limit, which is at least one heartbeat. */
static int64_t lock_ms(const irx_medium *medium)
{
    int64_t part_ms = medium->server.config.heartbeat_ns / 6000000;
    return part_ms > 0 ? part_ms : 1;
}

/* ---- what is there --------------------------------------------------------------------------- */

void irx__pg_pooler_error(const irx_medium *medium, irx_error *error)
{
    irx__error_set(error, IRX_EUNSUPPORTED,
                   "%.120s: this is a pooler: elections work, but a dead leader is noticed only "
                   "when its lease expires, messages are not delivered, and priority is ignored; "
                   "connect to the server directly, or add pooler=session if it pools by session",
                   medium->server.config.url->shown);
}

static void look(irx_medium *medium, irx_channel channel, irx__pg_step step)
{
    const irx__pg_statement statement = irx__pg_statement_for(medium, channel, IRX_PG_CONNECT);
    medium->steps[channel] = step;
    irx__pg_ask(&medium->connections[channel], &statement, 0, NULL);
}

/* Every connection tries the WAL functions, so that all members of a server compute one epoch. */
void irx__pg_greet(irx_medium *medium, irx_channel channel)
{
    medium->without_wal[channel] = false;
    look(medium, channel, IRX_PG_STEP_LOOK);
}

/* A server that takes no writes. Of several hosts another one is tried first the next time. */
static int refuse_server(irx_medium *medium, irx_channel channel, irx_error *error)
{
    const irx__pg_connection *connection = &medium->connections[channel];
    const irx__pg_greeting *greeting = &medium->greetings[channel];
    const char *shown = medium->server.config.url->shown;

    if (greeting->standby) {
        irx__pg_place_blame(medium->place, connection->turn);
        return irx__error_set(error, IRX_EUNAVAILABLE,
                              "%.120s: this server is a standby (pg_is_in_recovery): name the "
                              "primary, or several hosts with target_session_attrs=read-write",
                              shown);
    }
    if (greeting->read_only && connection->pooled) {
        irx__pg_place_blame(medium->place, connection->turn);
        return irx__error_set(
            error, IRX_EUNAVAILABLE,
            "%.120s: sessions behind this pooler are read-only: turn default_transaction_read_only "
            "off for this user, or use a pooler that connects to the primary",
            shown);
    }
    return 0;
}

/* A process that has used the table creates it again, because it remembers the ticks. */
static int refuse_placement(const irx_medium *medium, const irx__pg_greeting *greeting,
                            irx_error *error)
{
    const irx_url *url = medium->server.config.url;
    const irx__pg_objection *objection = irx__pg_check_placement(irx__pg_target_of(url), greeting);
    if (!objection || medium->ledger_oid != 0) {
        return 0;
    }
    irx__error_set(error, IRX_EFOREIGN, "%.120s: %s: %s", url->shown, objection->problem,
                   objection->remedy);
    error->option = "url";
    return error->code;
}

static int refuse(const irx_medium *medium, const irx__pg_greeting *greeting, irx_error *error)
{
    const char *shown = medium->server.config.url->shown;
    const char *ledger = medium->texts.ledger;
    if (greeting->ledger_oid == 0) {
        irx__error_set(error, IRX_EFOREIGN,
                       "%.100s: there is no table %.130s%s: have its owner run the SQL that the "
                       "schema function prints, or \"interrex schema --url\"",
                       shown, ledger,
                       medium->server.config.create_table ? ""
                                                          : ", and table creation is turned off");
        error->option = "create_table";
        return error->code;
    }
    if (strncmp(greeting->missing, "column ", strlen("column ")) == 0) {
        return irx__error_set(error, IRX_EFOREIGN,
                              "%.120s: the table %.80s is not an Interrex table: it has no %.70s "
                              "of the right type; use another namespace or schema, or drop it",
                              shown, ledger, greeting->missing);
    }
    if (greeting->missing[0] != '\0') {
        return irx__error_set(
            error, IRX_EAUTH,
            "%.100s: the role lacks permission %.10s: have the owner of %.60s run %.190s", shown,
            greeting->missing, ledger, greeting->remedy);
    }
    return 0;
}

/* The table is missing, and the server does not let us make it. */
static void refuse_creation(const irx_medium *medium, const irx__pg_greeting *greeting,
                            irx_error *error)
{
    irx__error_set(error, IRX_EAUTH,
                   "%.80s: there is no table %.50s, and the role may not create it: run %.120s, or "
                   "have its owner run the SQL that the schema function prints",
                   medium->server.config.url->shown, medium->texts.ledger, greeting->remedy);
    error->option = "create_table";
}

static void command_ready(irx_medium *medium)
{
    medium->steps[IRX_CHANNEL_COMMAND] = IRX_PG_STEP_DONE;
    medium->planned = 0;
    irx__pg_ready(irx__pg_command(medium));
    irx__pg_later(medium);
    irx__server_up(medium, IRX_CHANNEL_COMMAND, medium->epoch);
}

static void ask_sighting(irx_medium *medium)
{
    const irx__pg_statement statement = irx__pg_statement_of(medium, IRX_PG_SIGHTING);
    char epoch[33], wall_ms[24];
    irx_id_print(medium->epoch, epoch);
    snprintf(wall_ms, sizeof wall_ms, "%lld", (long long)(irx__clock_wall_ns() / 1000000));
    medium->steps[IRX_CHANNEL_COMMAND] = IRX_PG_STEP_SIGHTING;
    irx__pg_ask(irx__pg_command(medium), &statement, 2, (const char *const[]){epoch, wall_ms});
}

static void take_sighting(irx_medium *medium, const irx__pg_rows *rows)
{
    const irx_sink *sink = &medium->server.config.sink;
    irx__sighting sighting = {.epoch = medium->epoch};
    medium->sighted_epoch = medium->epoch;
    if (irx__pg_read_sighting(rows, &sighting)) {
        sink->sighted(sink->owner, &sighting);
    }
    command_ready(medium);
}

/* What was found will do. */
static void go_on(irx_medium *medium, irx_channel channel)
{
    const irx__pg_greeting *greeting = &medium->greetings[channel];
    const irx_sink *sink = &medium->server.config.sink;

    if (greeting->ledger_oid != medium->ledger_oid) {
        medium->ledger_oid = greeting->ledger_oid;
        irx__pg_ears_rename(medium);
    }
    if (channel == IRX_CHANNEL_PRESENCE) {
        medium->steps[channel] = IRX_PG_STEP_PRESENCE;
        irx__pg_listen_all(medium);
        return;
    }
    medium->epoch = greeting->epoch;
    if (sink->promise) {
        bool whole = greeting->durable && !irx__pg_place_is_plural(medium->place);
        sink->promise(sink->owner, whole ? IRX_GUARANTEE_EXCLUSIVE : IRX_GUARANTEE_TERM);
    }
    if (sink->sighted && !irx_id_equal(medium->sighted_epoch, medium->epoch)) {
        ask_sighting(medium);
    } else {
        command_ready(medium);
    }
}

/* The session is settled, or is not ours to settle: is there all that we need? */
static void judge(irx_medium *medium, irx_channel channel, bool made)
{
    irx__pg_connection *connection = &medium->connections[channel];
    const irx__pg_greeting *greeting = &medium->greetings[channel];
    irx_error error;

    if (refuse_server(medium, channel, &error) != 0 ||
        refuse_placement(medium, greeting, &error) != 0) {
        irx__pg_fail(connection, &error);
    } else if ((greeting->ledger_oid == 0 || greeting->lacks_marker) &&
               medium->server.config.create_table && !made) {
        medium->steps[channel] = IRX_PG_STEP_CREATE;
        irx__pg_say(connection, medium->texts.creation);
    } else if (refuse(medium, greeting, &error) != 0) {
        irx__pg_fail(connection, &error);
    } else {
        go_on(medium, channel);
    }
}

/* The first look: a setting would stay with somebody else's session behind a pooler. */
static void recognise(irx_medium *medium, irx_channel channel)
{
    irx__pg_connection *connection = &medium->connections[channel];
    irx_error error;

    connection->pooled = medium->greetings[channel].backend != connection->backend &&
                         !irx__pg_target_of(medium->server.config.url)->keeps_sessions;
    if (channel == IRX_CHANNEL_COMMAND) {
        medium->pooled = connection->pooled;
    }
    if (!connection->pooled) {
        medium->steps[channel] = IRX_PG_STEP_SETTINGS;
        irx__pg_settle(medium, connection, lock_ms(medium));
    } else if (channel == IRX_CHANNEL_PRESENCE) {
        irx__pg_pooler_error(medium, &error);
        irx__pg_fail(connection, &error);
    } else {
        judge(medium, channel, false);
    }
}

static void looked(irx_medium *medium, irx_channel channel, const irx__pg_rows *rows)
{
    irx_error error;
    if (irx__pg_read_greeting(rows, &medium->greetings[channel], &error) != 0) {
        irx__pg_fail(&medium->connections[channel], &error);
    } else if (medium->steps[channel] == IRX_PG_STEP_LOOK_AGAIN) {
        judge(medium, channel, true);
    } else {
        recognise(medium, channel);
    }
}

/* These refusals are the same for every role. A missing privilege is not, and must stay an error:
 * two members would compute different epochs. */
static bool is_unavailable_function(const char *sqlstate)
{
    return strcmp(sqlstate, "55000") == 0 || strcmp(sqlstate, "0A000") == 0 ||
           strcmp(sqlstate, "42883") == 0;
}

/* A step failed: the server may lack WAL functions or PL/pgSQL, and both have a substitute. */
static void refused(irx_medium *medium, irx_channel channel, const irx__pg_outcome *outcome)
{
    irx__pg_connection *connection = &medium->connections[channel];
    const irx__pg_step step = medium->steps[channel];
    const bool looks = step == IRX_PG_STEP_LOOK || step == IRX_PG_STEP_LOOK_AGAIN;
    irx_error why = outcome->why;
    const bool forbidden = why.code == IRX_EAUTH || strcmp(outcome->sqlstate, "3F000") == 0;

    if (looks && !medium->without_wal[channel] && is_unavailable_function(outcome->sqlstate)) {
        medium->without_wal[channel] = true;
        look(medium, channel, step);
    } else if (step == IRX_PG_STEP_SIGHTING) {
        command_ready(medium); /* the quarantine then counts from now */
    } else if (step == IRX_PG_STEP_CREATE && medium->greetings[channel].lacks_marker) {
        look(medium, channel, IRX_PG_STEP_LOOK_AGAIN); /* elections work without the marker */
    } else if (step == IRX_PG_STEP_CREATE &&
               (why.code == IRX_EAUTH || strcmp(outcome->sqlstate, "42704") == 0)) {
        medium->steps[channel] = IRX_PG_STEP_CREATE_PLAIN;
        irx__pg_say(connection, medium->texts.plain_creation);
    } else {
        if ((step == IRX_PG_STEP_CREATE || step == IRX_PG_STEP_CREATE_PLAIN) && forbidden) {
            refuse_creation(medium, &medium->greetings[channel], &why);
        }
        irx__pg_fail(connection, &why);
    }
}

/* A process that starts after the drop remembers nothing, so only the marker can tell it of the loss. */
static void warn_of_drop(const irx_medium *medium, irx_channel channel)
{
    const irx_medium_config *config = &medium->server.config;
    if (medium->greetings[channel].was_dropped && config->sink.warning) {
        irx_error warning;
        irx__error_set(
            &warning, IRX_ESTATE,
            "%.100s: the table %.80s was dropped, and has been created again: paused jobs "
            "run and their history is lost, unless a running member remembers them. Exclude "
            "the table from your migration tool, as docs/stores/postgres.md shows",
            config->url->shown, medium->texts.ledger);
        config->sink.warning(config->sink.owner, &warning);
    }
}

void irx__pg_greeted(irx_medium *medium, irx_channel channel, const irx__pg_outcome *outcome)
{
    irx__pg_connection *connection = &medium->connections[channel];

    if (!outcome->rows) {
        refused(medium, channel, outcome);
        return;
    }
    switch (medium->steps[channel]) {
    case IRX_PG_STEP_LOOK:
    case IRX_PG_STEP_LOOK_AGAIN: looked(medium, channel, outcome->rows); return;
    case IRX_PG_STEP_CREATE:
    case IRX_PG_STEP_CREATE_PLAIN:
        warn_of_drop(medium, channel);
        look(medium, channel, IRX_PG_STEP_LOOK_AGAIN);
        return;
    case IRX_PG_STEP_SETTINGS: judge(medium, channel, false); return;
    case IRX_PG_STEP_SIGHTING: take_sighting(medium, outcome->rows); return;
    case IRX_PG_STEP_PRESENCE:
        medium->steps[channel] = IRX_PG_STEP_DONE;
        irx__pg_ready(connection);
        irx__pg_listening(medium, true);
        irx__server_up(medium, channel, medium->process);
        return;
    case IRX_PG_STEP_DONE: return;
    }
}
