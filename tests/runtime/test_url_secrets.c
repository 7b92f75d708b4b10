/* For any password, in any place of any scheme's URL, encoded or not: no piece of it is in the URL as
 * it is shown, or in a refusal. URLs are only parsed here: nothing is resolved or connected to.
 * tests/cli/test_secrets.py does the same with servers and bindings. */
#include "base/json.h"
#include "base/url_shown.h"
#include "base/written.h"
#include "cmocka_all.h"
#include "features/status/redaction.h"
#include "medium/postgres/libpq/place.h"
#include "medium/postgres/target.h"
#include "medium/registry.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { PASSWORDS = 400, PIECES_MAX = 4, PIECE_SIZE = 8, TEXT_MAX = 512 };

/* A '$' stands for the password. */
static const char *const FORMS[] = {
    "redis://u:$@h",
    "redis://:$@h:6379/1",
    "rediss://u:$@h/1?family=4",
    "valkey://h?password=$",
    "redis://h:6379/1?password=$&family=4",
    "redis://u:$@h?password=$",
    "redis+socket://u:$@/run/r.sock",
    "unix:///run/r.sock?password=$",
    "redis+sentinel://u:$@a,b/main?sentinel_password=$",
    "redis+cluster://u:$@a:1,b:2",
    "redis+quorum://u:$@a,b,c",
    "postgres://u:$@h",
    "postgres://u:$@h:5432/db",
    "postgresql+asyncpg://u@server:$@a,b/db?sslmode=require",
    "postgres://h?password=$",
    "postgres://h:5432/db?user=u@server&password=$&sslmode=loud",
    "postgres://h/db?password=$&user=u@server",
    "postgres://u@h/db?sslpassword=$",
    "etcd://u:$@a:2379,b:2379",
    "etcds://h?password=$",
    "kubernetes://u:$@space",
    "kubernetes:?server=https://u:$@h",
    "peers://a:1,b:2,c:3?self=a:1&secret=$",
    "peers+unix:///a,/b,/c?secret=$&self=/a",
    "peers://u:$@a:1,b:2,c:3",
    "host:a,b,c?self=a&secret=$",
    "local:///tmp/x?password=$",
    "memory:x?password=$",
    /* Mistakes besides the password's own. */
    "mysql://u:$@h/db",
    "jdbc:postgresql://h/db?user=u&password=$",
    "prisma+postgres://h/?api_key=$",
    "u:$@h",
    "redis:/u:$@h",
    "\"postgres://u:$@h/db\"",
    "redis://h?pasword=$",
    "redis://h/0&password=$",
    "redis://h?db=1?password=$",
    "postgres://h/db&password=$",
    "postgres://h/db?sslmode=require;password=$",
    "postgres://h?dbname=db;password=$",
    "host=h user=u password=$ dbname=db",
    "Server=h;Port=5432;Password=$;Ssl Mode=Require",
    "h:6380,password=$,ssl=True",
};

typedef struct password {
    char pieces[PIECES_MAX][PIECE_SIZE];
    size_t count;
    char raw[TEXT_MAX];
} password;

static unsigned draw(uint64_t *state, size_t below)
{
    *state = *state * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return (unsigned)((*state >> 33) % below);
}

/* Recognisable pieces, with the delimiters of URLs around them. */
static password password_of(uint64_t seed)
{
    static const char *const marks[] = {"@",  "@",   "/",   "/",   "?", "&",       "&", "=",
                                        ":",  "#",   "%",   ",",   ";", "[",       "]", " ",
                                        "\"", "://", "%40", "%00", "+", "\xc3\xa4"};
    password made = {.count = 1 + draw(&seed, PIECES_MAX)};
    char *end = made.raw;
    for (size_t i = 0; i <= made.count; i++) {
        bool between = i > 0 && i < made.count;
        for (unsigned n = between ? 1 + draw(&seed, 2) : draw(&seed, 4) / 3; n > 0; n--) {
            end = stpcpy(end, marks[draw(&seed, sizeof marks / sizeof *marks)]);
        }
        if (i < made.count) {
            const char *form = draw(&seed, 4) == 0 ? "9%03u" : "Zq%03u";
            snprintf(made.pieces[i], PIECE_SIZE, form, draw(&seed, 1000));
            end = stpcpy(end, made.pieces[i]);
        }
    }
    return made;
}

static void fill(char *text, const char *form, const char *raw, bool encoded)
{
    for (; *form; form++) {
        for (const char *at = raw; *form == '$' && *at; at++) {
            bool kept = !encoded || strchr("Zq0123456789", *at);
            text += snprintf(text, sizeof "%00", kept ? "%c" : "%%%02X", (unsigned char)*at);
        }
        if (*form != '$') {
            *text++ = *form;
        }
    }
    *text = '\0';
}

static void must_hide(const password *secret, const char *text, const char *said)
{
    for (size_t i = 0; i < secret->count; i++) {
        if (strstr(said, secret->pieces[i])) {
            fail_msg("%s shows %s: %s", text, secret->pieces[i], said);
        }
    }
}

/* libpq, the resolver and the server quote where libpq was told to connect. */
static void check_postgres(const password *secret, const char *text, const irx_url *url)
{
    irx_error error = {0};
    irx__pg_place *place;
    if (irx__pg_place_open(url, NULL, INT64_C(300000000), &place, &error) != 0) {
        assert_int_equal(error.code, IRX_ECONFIG);
        must_hide(secret, text, error.text);
        return;
    }
    const irx__libpq *pq = irx__pg_place_library(place);
    irx__pq_option *options = pq->conninfoParse(irx__pg_target_of(url)->uri, NULL);
    for (const irx__pq_option *at = options; !url->doubtful && at->keyword; at++) {
        if (at->val && !strstr(at->keyword, "password")) {
            must_hide(secret, text, at->val);
        }
    }
    pq->conninfoFree(options);
    irx__pg_place_close(place);
}

static void no_piece_of_a_password_is_shown(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= PASSWORDS; seed++) {
        const password secret = password_of(seed);
        for (size_t i = 0; i < 2 * sizeof FORMS / sizeof *FORMS; i++) {
            char text[TEXT_MAX];
            const irx_medium_class *class = NULL;
            irx_error error = {0};
            irx_url url;
            fill(text, FORMS[i / 2], secret.raw, i % 2 != 0);
            int failed = irx__medium_read_url(text, &url, &class, &error);
            must_hide(&secret, text, url.shown);
            must_hide(&secret, text, error.text);
            if (!failed && class == &irx__medium_postgres) {
                check_postgres(&secret, text, &url);
            }
        }
    }
}

/* How a URL is written inside another URL, or in JSON. */
static const struct {
    const char *escaped; /* besides the space, which would end the word */
    const char *format;
} SPELLINGS[] = {
    {":/@?&=#%+,;[]\"", "%%%02X"},
    {":/@?&=#%+,;[]\"", "%%%02x"},
    {":@?&=#%", "%%%02X"},
    {":/@?&=#%", "%%25%02X"},
    {"/\"", "\\%c"},
    {"/\"", "\\\\\\%c"},
    {"/&=@", "\\u%04x"},
};

static void spell(char *text, const char *url, size_t spelling)
{
    for (; *url; url++) {
        const char *format = *url == ' ' ? "%%%02X"
                             : strchr(SPELLINGS[spelling].escaped, *url)
                                 ? SPELLINGS[spelling].format
                                 : "%c";
        text += snprintf(text, sizeof "\\u0000", format, *url);
    }
}

static void page_must_hide(const password *secret, const char *message)
{
    irx__written json, shown;
    FILE *to = irx__written_begin(&json);
    irx__json_text(to, message, strlen(message));
    assert_true(irx__written_end(&json, to));
    to = irx__written_begin(&shown);
    irx__redact(to, json.text, true);
    assert_true(irx__written_end(&shown, to));
    assert_true(irx__json_valid(shown.text, shown.length));
    must_hide(secret, message, shown.text);
    free(json.text);
    free(shown.text);
}

static void no_piece_of_a_password_in_an_escaped_url_is_shown(void **state)
{
    static const char *const urls[] = {"redis://u:$@h", "https://$@h/a", "redis://h/1?password=$",
                                       "https://h/a?page=2&token=$"};
    static const char *const messages[] = {"$", "GET /login?next=$ failed", "{\"url\":\"$\"}",
                                           "https://proxy/$: 502", "https://app/?next=$&a=b"};
    (void)state;
    for (uint64_t seed = 1; seed <= PASSWORDS; seed++) {
        const password secret = password_of(seed);
        for (size_t i = 0; i < sizeof SPELLINGS / sizeof *SPELLINGS; i++) {
            char url[TEXT_MAX], spelled[4 * TEXT_MAX], message[5 * TEXT_MAX], shown[5 * TEXT_MAX];
            const size_t form = seed % (sizeof urls / sizeof *urls);
            fill(url, urls[form], secret.raw, form > 0 || seed % 8 == 0);
            spell(spelled, url, i);
            for (size_t j = 0; j < sizeof messages / sizeof *messages; j++) {
                const size_t head = strcspn(messages[j], "$");
                snprintf(message, sizeof message, "%.*s%s%s", (int)head, messages[j], spelled,
                         messages[j] + head + 1);
                irx__url_show_within(message, shown, sizeof shown);
                must_hide(&secret, message, shown);
                page_must_hide(&secret, message);
            }
        }
    }
}

/* A stored error is masked again when it is shown. */
static void an_escaped_url_keeps_its_host_however_often_it_is_masked(void **state)
{
    static const char *const cases[][2] = {
        {"GET /a?next=redis%3A%2F%2Fu%3Ap%40h%2F1 failed",
         "GET /a?next=redis%3A%2F%2F***@h/1 failed"},
        {"\"redis:\\/\\/u:p@h\"", "\"redis:\\/\\/***@h\""},
        {"/a?next=https%3A%2F%2Fh%2Fb", "/a?next=https%3A%2F%2Fh%2Fb"},
        {"https://hooks.example/catch/1234/b7x2kq/", "https://hooks.example/catch/1234/***/"},
        {"429 for https://hooks.example/T01/madeUpSecret0123456789ab.",
         "429 for https://hooks.example/T01/***."},
        {"HTTP://a-host-with-a-long-name.example/bot1:madeUpSecret0123456789/send",
         "HTTP://a-host-with-a-long-name.example/***/send"},
        {"\"https:\\/\\/h\\/madeUpSecret0123456789ab\"", "\"https:\\/\\/h\\/***\""},
        {"file:///app/a-file-with-a-long-name.js", "file:///app/a-file-with-a-long-name.js"},
        {"100% of C:\\a, %3A%2", "100% of C:\\a, %3A%2"},
    };
    (void)state;
    for (size_t i = 0; i < 2 * sizeof cases / sizeof *cases; i++) {
        char shown[TEXT_MAX];
        irx__url_show_within(cases[i / 2][i % 2], shown, sizeof shown);
        assert_string_equal(shown, cases[i / 2][1]);
    }
}

/* Masking must leave enough to find the mistake. */
static void refusals_name_the_cause(void **state)
{
    static const char *const cases[][2] = {
        {"postgres://u:a/b@h/db", "must be percent-encoded (%2F"},
        {"postgres://u:1/b@h:5432", "must be percent-encoded (%2F"},
        {"redis://h?password=a&b",
         "\"redis://h?password=***\": an unknown query parameter follows password"},
        {"host=h password=a", "\"host=h password=***\""},
        {"postgres://h/db?application_name=x&sslmod=require", "did you mean sslmode?"},
        {"postgres://h/db?pooler=transaction", "pooler must be session"},
        {"postgres:///db?unix_sock=/run/postgresql", "must be a path that ends in /.s.PGSQL.PORT"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        irx_error error = {0};
        irx_url url;
        assert_int_equal(irx__medium_read_url(cases[i][0], &url, NULL, &error), IRX_ECONFIG);
        if (!strstr(error.text, cases[i][1])) {
            fail_msg("%s: %s", cases[i][0], error.text);
        }
    }
}

static void a_url_too_long_to_encode_is_refused(void **state)
{
    char text[2048] = "postgres://";
    irx_error error = {0};
    irx_url url;
    (void)state;
    memset(text + strlen(text), '@', sizeof text - strlen(text) - 1);
    assert_int_equal(irx__medium_read_url(text, &url, NULL, &error), IRX_ECONFIG);
    assert_non_null(strstr(error.text, "too long"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(no_piece_of_a_password_is_shown),
        cmocka_unit_test(no_piece_of_a_password_in_an_escaped_url_is_shown),
        cmocka_unit_test(an_escaped_url_keeps_its_host_however_often_it_is_masked),
        cmocka_unit_test(refusals_name_the_cause),
        cmocka_unit_test(a_url_too_long_to_encode_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
