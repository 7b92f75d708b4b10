/* URLs as other libraries have them: which parameters count, which are let pass, and that nothing
 * else is taken in silence. */
#include "cmocka_all.h"
#include "medium/postgres/target.h"
#include "medium/redis/target.h"
#include "medium/registry.h"
#include "source_dir.h"

#include <stdio.h>
#include <string.h>
#include <sys/socket.h>

static irx_url url;
static irx_error error;

static void must_read(const char *text)
{
    if (irx__medium_read_url(text, &url, NULL, &error) != 0) {
        fail_msg("%s: %s", text, error.text);
    }
}

static void must_refuse(const char *text, const char *says)
{
    assert_int_equal(irx__medium_read_url(text, &url, NULL, &error), IRX_ECONFIG);
    if (!strstr(error.text, says) || strstr(error.text, "secret")) {
        fail_msg("%s: \"%s\" does not say \"%s\", or too much", text, error.text, says);
    }
}

/* ---- Redis ----------------------------------------------------------------------------------- */

static void redis_parameters_that_count(void **state)
{
    static const struct {
        const char *text, *user, *password;
        int database, family;
    } cases[] = {
        {"redis://h?db=3&max_connections=20&decode_responses=True", "", "", 3, AF_UNSPEC},
        {"redis://h/3?db=3&family=4", "", "", 3, AF_INET},
        {"redis://h?family=6&maxRetriesPerRequest=null", "", "", 0, AF_INET6},
        {"redis://h?family=0", "", "", 0, AF_UNSPEC},
        {"redis://h?username=me&password=s%40cret", "me", "s@cret", 0, AF_UNSPEC},
        {"redis://:first@h?password=second", "", "first", 0, AF_UNSPEC},
        {"redis://me@h?password=second", "me", "second", 0, AF_UNSPEC},
        {"redis+socket:///x?virtual_host=7", "", "", 7, AF_UNSPEC},
        {"unix://me@/x?db=7&password=second", "me", "second", 7, AF_UNSPEC},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        must_read(cases[i].text);
        const irx__redis_target *target = irx__redis_target_of(&url);
        assert_string_equal(target->server.user, cases[i].user);
        assert_string_equal(target->server.password, cases[i].password);
        assert_int_equal(target->database, cases[i].database);
        assert_int_equal(target->family, cases[i].family);
        assert_null(strstr(url.shown, "cret"));
        assert_null(strstr(url.shown, "second"));
    }
}

static void redis_parameters_that_do_not(void **state)
{
    (void)state;
    must_refuse("redis://h?fmaily=4", "\"fmaily\"; did you mean family?");
    must_refuse("redis://h?maxConnections=4", "did you mean max_connections?");
    must_refuse("redis://h?heartbeat=secret", "settings are given as options");
    must_refuse("redis://:secret@h?tls=true", "write rediss://");
    must_refuse("redis://h?ssl=true", "write rediss://");
    must_refuse("rediss://h?tls=true", "remove it");
    must_refuse("redis+sentinel://a,b/main?tls=true", "write rediss://");
    must_refuse("redis+quorum://a,b,c?tls=true", "write rediss://");
    must_refuse("redis://h?family=5", "family must be 4");
    must_refuse("redis://h?db=1&virtual_host=2", "two databases, 1 and 2");
    must_refuse("redis://h?password=secret&password=secret", "password is given twice");
    must_refuse("redis://h?password=", "password is empty");
    must_refuse("redis://h?db", "db is empty");
}

static void operations_may_have_to_reach_replicas(void **state)
{
    (void)state;
    must_read("redis://h");
    assert_int_equal(irx__redis_target_of(&url)->replicas, 0);
    must_read("redis+sentinel://a,b/main?replicas=2");
    assert_int_equal(irx__redis_target_of(&url)->replicas, 2);
    must_refuse("redis://h?replicas=all", "replicas must be a number from 0 to 100");
    must_refuse("redis://h?replicas=101", "replicas must be a number from 0 to 100");
}

/* ---- PostgreSQL ------------------------------------------------------------------------------ */

static void postgres_parameters_in_the_words_of_libpq(void **state)
{
    static const char *const cases[][2] = {
        {"?sslmode=no-verify", "?sslmode=require"},
        {"?sslmode=verify-full&ssl=true", "?sslmode=verify-full"},
        {"?ssl=true&sslmode=verify-full", "?sslmode=verify-full"},
        {"?ssl=true", "?sslmode=verify-full"},
        {"?ssl=true&sslmode=require", "?sslmode=require"},
        {"?ssl=no-verify", "?sslmode=require"},
        {"?ssl=1&options=x", "?options=x&sslmode=verify-full"},
        {"?ssl=0", "?sslmode=disable"},
        {"?ssl=verify-ca", "?sslmode=verify-ca"}, /* SQLAlchemy's, with asyncpg */
        {"?sslaccept=strict&sslmode=require", "?sslmode=verify-full"},
        {"?sslaccept=strict&sslmode=disable", "?sslmode=disable"},
        {"?sslaccept=accept_invalid_certs&sslmode=prefer", "?sslmode=prefer"},
        {"?pgbouncer=true&connection_limit=1&pool_timeout=20&socket_timeout=3", ""},
        {"?prepared_statement_cache_size=0&max=20&uselibpqcompat=true", ""},
        {"?user=a@b&password=c@d", "?user=a@b&password=c@d"},
        {"?keepalives_idle=30", "?keepalives_idle=30"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        char text[256], want[256];
        snprintf(text, sizeof text, "postgres+psycopg2://h/db%s", cases[i][0]);
        snprintf(want, sizeof want, "postgres://h/db%s", cases[i][1]);
        must_read(text);
        assert_string_equal(irx__pg_target_of(&url)->uri, want);
    }
}

static void postgres_parameters_that_are_refused(void **state)
{
    (void)state;
    must_refuse("postgres://h/db?sslmod=require", "\"sslmod\"; did you mean sslmode?");
    must_refuse("postgres://h/db?secretive=1@x", "percent-encoded");
    must_refuse("postgres://u:p?secret@h/db", "percent-encoded");
    must_refuse("postgres://u:p?sslmode=secret@h/db", "percent-encoded");
    must_refuse("postgres://h/db?nothing=secret", "\"nothing\"");
    must_refuse("postgres://h/db?search_path=x", "schema=");
    must_refuse("postgres://h/db?sslidentity=x.p12", "sslkey");
    must_refuse("postgres://h/db?sslaccept=never", "strict");
    must_refuse("postgres://h/db?keepalives=on", "keepalives must be a whole number");
    must_refuse("postgres://h/db?sslmode=require&sslmode=disable", "sslmode is given twice");
    must_refuse("postgres+://h/db", "must begin with");
}

/* What a shorter word becomes has room behind the longest URL. */
static void the_longest_url_has_room(void **state)
{
    static const char begin[] = "postgres://h/db?ssl=1&options=";
    char text[2049];
    (void)state;
    memset(text, 'x', sizeof text);
    memcpy(text, begin, sizeof begin - 1);
    text[sizeof text - 1] = '\0';
    must_read(text);
    assert_non_null(strstr(irx__pg_target_of(&url)->uri, "x&sslmode=verify-full"));
}

/* ---- the page ------------------------------------------------------------------------------- */

static void check_documented(const char *page, const irx__url_parameter *known)
{
    for (; known->name; known++) {
        char quoted[80];
        snprintf(quoted, sizeof quoted, "`%s`", known->name);
        if (!strstr(page, quoted)) {
            fail_msg("docs/reference/urls.md lacks %s", quoted);
        }
    }
}

static void the_page_has_them_all(void **state)
{
    static char page[32768];
    (void)state;
    FILE *from = fopen(INTERREX_SOURCE_DIR "/docs/reference/urls.md", "r");
    assert_non_null(from);
    size_t length = fread(page, 1, sizeof page - 1, from);
    fclose(from);
    assert_in_range(length, 1, sizeof page - 2);
    char *postgres = strstr(page, "\n## PostgreSQL\n");
    assert_non_null(postgres);
    check_documented(postgres, irx__pg_url_parameters);
    *postgres = '\0';
    check_documented(page, irx__redis_parameters);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(redis_parameters_that_count),
        cmocka_unit_test(redis_parameters_that_do_not),
        cmocka_unit_test(operations_may_have_to_reach_replicas),
        cmocka_unit_test(postgres_parameters_in_the_words_of_libpq),
        cmocka_unit_test(postgres_parameters_that_are_refused),
        cmocka_unit_test(the_longest_url_has_room),
        cmocka_unit_test(the_page_has_them_all),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
