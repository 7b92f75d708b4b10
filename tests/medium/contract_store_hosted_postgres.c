/* hosted_postgres: a private server with the restrictions of Aurora, Neon and Supabase together, as
 * they are documented or reported. It is an imitation, and none of those services. */
#include "contract.h"
#include "medium/registry.h"
#include "pgbouncer.h"

#include <stdio.h>
#include <stdlib.h>

extern const store_kind contract_store_postgres;

typedef struct hosted {
    postgres_server *server;
    pgbouncer *proxy;
    char url[160];
} hosted;

/* As Aurora is reported to do: WAL functions fail at the default wal_level. */
static void refuse_wal_functions(postgres_server *server)
{
    static const char *const names[] = {"pg_current_wal_insert_lsn", "pg_current_wal_lsn",
                                        "pg_current_wal_flush_lsn"};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        const char *reply = postgres_server_say(
            server,
            "CREATE OR REPLACE FUNCTION pg_catalog.refused_%s() RETURNS pg_lsn LANGUAGE plpgsql AS"
            " $$BEGIN RAISE 'WAL functions are refused' USING ERRCODE = '55000'; END$$;"
            " ALTER FUNCTION %s() RENAME TO real_%s; ALTER FUNCTION refused_%s() RENAME TO %s",
            names[i], names[i], names[i], names[i], names[i]);
        assert_string_equal(reply, "");
    }
}

/* As on Supabase: whatever is created in the schema is open to the roles of the REST API. */
static void add_api_roles(postgres_server *server)
{
    const char *reply = postgres_server_say(
        server,
        "CREATE ROLE anon; CREATE ROLE authenticated;"
        " ALTER DEFAULT PRIVILEGES IN SCHEMA app GRANT ALL ON TABLES TO anon, authenticated;"
        " ALTER DEFAULT PRIVILEGES IN SCHEMA app GRANT ALL ON FUNCTIONS TO anon, authenticated");
    assert_string_equal(reply, "");
}

/* Neon's direct endpoint and Supabase's session pooler announce a process id of their own and keep
 * sessions, as PgBouncer does in this mode. No session is reused: after a notification during its
 * reset, PgBouncer 1.18 gives the next client the reset's reply. */
static void *start(void)
{
    static const char *const settings[] = {"default_pool_size = 40", "server_login_retry = 0",
                                           "server_lifetime = 0", NULL};
    hosted *h = calloc(1, sizeof *h);
    assert_non_null(h);
    h->server = postgres_server_start(&(postgres_options){.no_fsync = true});
    refuse_wal_functions(h->server);
    add_api_roles(h->server);
    h->proxy = pgbouncer_start(h->server, "session", settings);
    snprintf(h->url, sizeof h->url, "%s?pooler=session", pgbouncer_url(h->proxy));
    return h;
}

static const char *url(void *store)
{
    return ((hosted *)store)->url;
}

static void come_back(void *store, peer *somebody, bool with_data)
{
    contract_store_postgres.come_back(((hosted *)store)->server, somebody, with_data);
}

static void stop(void *store)
{
    hosted *h = store;
    pgbouncer_stop(h->proxy);
    postgres_server_stop(h->server);
    free(h);
}

const store_kind contract_store_hosted_postgres = {
    "hosted_postgres", &irx__medium_postgres, start, url, come_back, stop};
