/* What doctor says of a PostgreSQL server. What the library judges at each connection (a standby, the
 * table and the rights to it, fsync, a pooler) is told in its words; the rest is asked on a connection
 * beside it. Nothing is written: a table that is missing stays so. */
#include "cli/visits.h"
#include "interrex_embedded.h"
#include "medium/postgres/internal.h"
#include "medium/postgres/placement.h"
#include "medium/postgres/target.h"
#include "medium/registry.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { COLUMNS = 7, CELL_MAX = 128 };

/* ---- questions ------------------------------------------------------------------------------- */

typedef struct look {
    cli_session session;
    const char *schema;
    char cells[COLUMNS][CELL_MAX]; /* of doctor.sql; all empty: refused */
} look;

static void take(void *to, const irx__pg_rows *rows)
{
    look *l = to;
    for (int i = 0; i < COLUMNS; i++) {
        size_t length;
        bool there = rows && rows->rows == 1 && i < rows->columns;
        const char *cell = there ? rows->cell(rows->source, 0, i, &length) : NULL;
        snprintf(l->cells[i], CELL_MAX, "%s", cell ? cell : "");
    }
}

static int64_t ask(doctor *d, void *whom)
{
    look *l = whom;
    (void)d;
    bool known = cli_session_ask(&l->session, irx__sql_doctor, l->schema, take, l);
    return known && l->cells[0][0] ? strtoll(l->cells[0], NULL, 10) : -1;
}

/* ---- findings -------------------------------------------------------------------------------- */

static void tell_server(doctor *d, const look *s)
{
    const char *commits = s->cells[2], *standbys = s->cells[3];
    bool waits =
        standbys[0] && (strcmp(commits, "on") == 0 || strcmp(commits, "remote_apply") == 0);
    doctor_tell(d, "server", DOCTOR_OK, NULL, "PostgreSQL %s", s->cells[1]);
    doctor_tell(d, "commits", DOCTOR_OK, NULL, "synchronous_commit is %s: %s%s", commits,
                waits ? "each renewal waits for "
                      : "each renewal waits for this server's disk only",
                waits ? standbys : "");
}

static void tell_durability(doctor *d, const irx__pg_greeting *greeting)
{
    if (greeting->durable) {
        doctor_tell(d, "fsync", DOCTOR_OK, NULL, "on");
    } else {
        doctor_tell(d, "fsync", DOCTOR_WARNING, "set fsync to on, and reload the server",
                    "off: after a machine crash the server may lose the leader's record, so "
                    "takeover=safe is no safer than the default");
    }
}

/* Where there is no table the first member makes it, unless it may not. */
static void tell_missing_table(doctor *d, const irx__pg_target *target,
                               const irx__pg_greeting *greeting, const look *s)
{
    const irx__pg_objection *objection = irx__pg_check_placement(target, greeting);
    if (objection) {
        doctor_tell(d, "table", DOCTOR_PROBLEM, objection->remedy, "%s", objection->problem);
    } else if (!d->settings->create_table) {
        doctor_tell(d, "table", DOCTOR_PROBLEM,
                    "have the schema's owner run the SQL that the schema function prints",
                    "the table does not exist, and create_table is off");
    } else if (s->cells[4][0] != '1') {
        doctor_tell(d, "table", DOCTOR_PROBLEM, greeting->remedy,
                    "the table does not exist, and this user may not create it; alternatively, the "
                    "schema's owner can run the SQL that the schema function prints");
    } else {
        doctor_tell(
            d, "table", DOCTOR_OK, NULL,
            "the table does not exist yet: the first member will create it, and has permission to");
    }
}

static void tell_presence(doctor *d, const irx_medium *medium)
{
    const irx_error *why = &d->refusals[IRX_CHANNEL_PRESENCE];
    if (medium->pooled) {
        irx_error pooler;
        irx__pg_pooler_error(medium, &pooler);
        doctor_tell(
            d, "pooler", DOCTOR_WARNING,
            "connect to the server directly, or add pooler=session if this proxy pools by session",
            "%s", pooler.text);
    } else if (why->code && !d->refusals[IRX_CHANNEL_COMMAND].code) {
        doctor_tell_error(d, "presence", DOCTOR_WARNING, why);
    }
}

/* Only PgBouncer's admin console shows the setting, or even that the proxy is PgBouncer. */
static void tell_login_retry(doctor *d, const irx_medium *medium, const irx_url *url)
{
    if (medium->pooled || irx__pg_target_of(url)->keeps_sessions) {
        doctor_tell(
            d, "login retry", DOCTOR_WARNING,
            "set server_login_retry = 1 in pgbouncer.ini; doctor cannot see whether you have",
            "if this pooler is PgBouncer, its default server_login_retry of 15 s outlasts a "
            "lease, so a short restart of PostgreSQL can stop the work for about 30 s");
    }
}

/* A row of doctor_exposed.sql is one finding. */
static void tell_exposed(void *to, const irx__pg_rows *rows)
{
    if (!rows) {
        doctor_tell(to, "exposure", DOCTOR_WARNING, "let this user read the system catalogs",
                    "the server refused to say which roles can use the table");
    }
    for (int row = 0; rows && rows->columns == 3 && row < rows->rows; row++) {
        const char *cells[3];
        char revoke[512];
        for (int i = 0; i < 3; i++) {
            size_t length;
            const char *cell = rows->cell(rows->source, row, i, &length);
            cells[i] = cell ? cell : "";
        }
        snprintf(revoke, sizeof revoke, "REVOKE ALL ON %s FROM PUBLIC, %s", cells[1], cells[2]);
        doctor_tell(to, "exposure", cells[0][0] == '1' ? DOCTOR_PROBLEM : DOCTOR_WARNING, revoke,
                    "%s is open to the roles of a public REST API: %s", cells[1], cells[2]);
    }
}

/* A row of doctor_migrations.sql is one finding. */
static void tell_damage(void *to, const irx__pg_rows *rows)
{
    for (int row = 0; rows && rows->columns == 2 && row < rows->rows; row++) {
        size_t length;
        const char *found = rows->cell(rows->source, row, 0, &length);
        doctor_tell(to, "migrations", DOCTOR_WARNING, rows->cell(rows->source, row, 1, &length),
                    "%s", found ? found : "");
    }
}

/* The database does not show a tool's settings, so sharing public is no warning. */
static void tell_schema(doctor *d, const irx__pg_greeting *greeting, const look *s)
{
    if (greeting->was_dropped) {
        doctor_tell(d, "migrations", DOCTOR_WARNING,
                    "restore it from a backup, and exclude it from your migration tool "
                    "(docs/stores/postgres.md)",
                    "the table was dropped, with the pauses and the history of jobs");
    } else if (strcmp(s->cells[6], "public") == 0 && greeting->ledger_oid != 0) {
        doctor_tell(d, "migrations", DOCTOR_OK, NULL,
                    "Drizzle, Alembic and Prisma drop unknown tables in the schema public: "
                    "exclude this table, or move it (docs/stores/postgres.md)");
    }
}

/* A proxy that keeps sessions never gives two open connections the same server process, nor one connection two. */
static void check_sessions(doctor *d, const irx_medium *medium, look *s)
{
    const long backend = strtol(s->cells[5], NULL, 10);
    const bool moves = ask(d, s) >= 0 && strtol(s->cells[5], NULL, 10) != backend;
    const int command = medium->greetings[IRX_CHANNEL_COMMAND].backend;
    const int presence = medium->greetings[IRX_CHANNEL_PRESENCE].backend;
    if (moves || backend == command || backend == presence || command == presence) {
        doctor_tell(d, "pooler", DOCTOR_PROBLEM,
                    "remove pooler=session, or use the address that pools by session",
                    "the URL says pooler=session, but connections do not keep a server session of "
                    "their own");
    }
}

static void ask_more(doctor *d, irx_medium *medium, const irx__pg_greeting *greeting, bool missing)
{
    const irx__pg_target *target = irx__pg_target_of(medium->server.config.url);
    look s = {.schema = target->schema};
    char ledger[16];
    snprintf(ledger, sizeof ledger, "%u", (unsigned)greeting->ledger_oid);
    if (cli_session_open(&s.session, d, medium) && ask(d, &s) >= 0) {
        tell_server(d, &s);
        if (missing) {
            tell_missing_table(d, target, greeting, &s);
        } else if (target->keeps_sessions && !d->refusals[IRX_CHANNEL_PRESENCE].code) {
            check_sessions(d, medium, &s);
        }
        cli_session_ask(&s.session, irx__sql_doctor_exposed, ledger, tell_exposed, d);
        tell_schema(d, greeting, &s);
        cli_session_ask(&s.session, irx__sql_doctor_migrations, ledger, tell_damage, d);
    }
    doctor_measure(d, ask, &s);
    cli_session_close(&s.session);
}

void doctor_postgres(doctor *d, const irx_url *url)
{
    const irx_medium_class *class = &irx__medium_postgres;
    irx_medium *medium = doctor_open(d, class, url, d->settings->namespace_name);
    const irx_error *why = &d->refusals[IRX_CHANNEL_COMMAND];
    irx__pg_greeting greeting = {0};
    if (medium) {
        greeting = medium->greetings[IRX_CHANNEL_COMMAND];
    }
    bool missing = why->code == IRX_EFOREIGN && greeting.backend && greeting.ledger_oid == 0;
    if (why->code == IRX_EAUTH && greeting.missing[0]) {
        doctor_tell(d, "rights", DOCTOR_PROBLEM, greeting.remedy, "%s", why->text);
    } else if (missing || doctor_reached(d)) {
        ask_more(d, medium, &greeting, missing);
        if (!missing) {
            doctor_tell(d, "table", DOCTOR_OK, NULL, "%s exists, with all required privileges",
                        medium->texts.ledger);
        }
        tell_durability(d, &greeting);
        tell_presence(d, medium);
        tell_login_retry(d, medium, url);
        bool plural = irx__pg_place_is_plural(medium->place);
        d->safe = greeting.durable && !plural ? IRX_GUARANTEE_EXCLUSIVE : IRX_GUARANTEE_TERM;
        doctor_tell_guarantee(
            d, class,
            plural ? "with a single host in the URL, takeover=safe with profile=steady never has "
                     "two leaders"
                   : "with fsync on, takeover=safe with profile=steady never has two leaders");
    }
    doctor_close(d, class, medium);
}
