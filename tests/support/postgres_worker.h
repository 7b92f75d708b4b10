/* A PostgreSQL server with a role of few rights, and processes that have it. Included by a test
 * program, which it gives its own. */
#ifndef POSTGRES_WORKER_H
#define POSTGRES_WORKER_H

#include "medium/registry.h"
#include "postgres_loop.h"

#include <stdio.h>
#include <string.h>

static inline int start_server(void **state)
{
    (void)state;
    server = postgres_server_start(NULL);
    loop = ev_loop_new(EVFLAG_AUTO);
    postgres_server_say(server, "CREATE ROLE worker LOGIN");
    return !loop;
}

/* A table with the few rights that the pages name. */
static inline int give_table(void **state)
{
    char text[8192];
    (void)state;
    irx_schema(NULL, NULL, text, sizeof text);
    postgres_server_say(server, "SET client_min_messages = warning; SET lock_timeout = '5s';"
                                "DROP TABLE IF EXISTS interrex_ledger CASCADE;"
                                "GRANT USAGE ON SCHEMA app TO public;"
                                "REVOKE CREATE ON SCHEMA app FROM worker;"
                                "ALTER ROLE worker RESET ALL; ALTER DATABASE postgres RESET ALL");
    assert_int_not_equal(postgres_server_say(server, "%s", text)[0], '-');
    postgres_server_say(server, "GRANT SELECT, INSERT, UPDATE ON interrex_ledger TO worker");
    return 0;
}

static inline const char *worker_url(const char *more)
{
    static char url[192];
    snprintf(url, sizeof url, "postgres://worker@127.0.0.1:%d/postgres%s",
             postgres_server_port(server), more);
    return url;
}

static inline peer *new_worker(const char *more)
{
    return peer_new(&irx__medium_postgres, loop, worker_url(more), "interrex");
}

static inline void must_say(const char *sql)
{
    const char *reply = postgres_server_say(server, "%s", sql);
    if (reply[0] == '-') {
        fail_msg("%s: %s", sql, reply);
    }
}

#define TEST(name) cmocka_unit_test_setup(name, give_table)

#endif
