/* local: which directories are taken and which are refused, and what is made of one. */
#include "cmocka_all.h"
#include "local_place.h"
#include "medium/registry.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Connects and expects a refusal that names the directory and this rule. */
static void is_refused(place *where, const char *directory, int code, const char *rule)
{
    char url[256];
    snprintf(url, sizeof url, "local://%s", directory);
    peer *p = peer_new(&irx__medium_local, where->loop, url, PLACE_NAMESPACE);
    assert_false(peer_up(p, IRX_CHANNEL_COMMAND));
    assert_int_equal(p->why.code, code);
    assert_non_null(strstr(p->why.text, directory));
    if (!strstr(p->why.text, rule)) {
        fail_msg("\"%s\" does not say \"%s\"", p->why.text, rule);
    }
    assert_false(peer_up(p, IRX_CHANNEL_PRESENCE));
    assert_int_equal(p->why.code, code);
    peer_close(p);
}

static void another_users_directory_is_refused(void **state)
{
    place *where = *state;
    if (chown(where->directory, 65534, 65534) != 0) {
        fail_msg("this test must run as root, to give a directory to another user");
    }
    is_refused(where, where->directory, IRX_EAUTH, "belongs to user 65534");
    assert_int_equal(chown(where->directory, 0, 0), 0);
    peer_end(place_member(where, "billing"));
    temp_shell("chown 65534 '%s/" PLACE_NAMESPACE "'", where->directory);
    peer *p = peer_new(&irx__medium_local, where->loop, where->url, PLACE_NAMESPACE);
    assert_false(peer_up(p, IRX_CHANNEL_COMMAND));
    assert_int_equal(p->why.code, IRX_EAUTH);
    peer_close(p);
}

static void everybodys_directory_is_refused(void **state)
{
    place *where = *state;
    assert_int_equal(chmod(where->directory, 0777), 0);
    is_refused(where, where->directory, IRX_EAUTH, "writable by everyone (mode 0777)");
    assert_int_equal(chmod(where->directory, 01777), 0);
    is_refused(where, where->directory, IRX_EAUTH, "writable by everyone (mode 1777)");
    assert_int_equal(chmod(where->directory, 0755), 0);
    peer_end(place_member(where, "billing"));
}

static void impossible_places_are_refused(void **state)
{
    place *where = *state;
    char path[TEMP_PATH_MAX + 32];
    snprintf(path, sizeof path, "%s/file", where->directory);
    place_write(path, "");
    is_refused(where, path, IRX_EUNAVAILABLE, "Not a directory");
    snprintf(path, sizeof path, "%s/no/where", where->directory);
    is_refused(where, path, IRX_EUNAVAILABLE, "No such file or directory");
}

static void missing_directory_is_made_private(void **state)
{
    place *where = *state;
    struct stat stat_of;
    assert_int_equal(rmdir(where->directory), 0);
    peer_end(place_member(where, "billing"));
    assert_int_equal(stat(where->directory, &stat_of), 0);
    assert_int_equal(stat_of.st_mode & 07777, 0700);
}

static void environment_names_the_default(void **state)
{
    place *where = *state;
    irx_error error;
    irx_url url;
    irx_medium *medium = NULL;
    assert_int_equal(setenv("INTERREX_DIR", where->directory, 1), 0);
    peer_end(peer_sit(peer_open(&irx__medium_local, where->loop, "local:", "from-environment"),
                      "billing", "a"));
    assert_int_equal(place_count(where->directory, "from-environment"), 1);
    assert_int_equal(setenv("INTERREX_DIR", "relative/path", 1), 0);
    assert_int_equal(irx__medium_read_url("local:", &url, NULL, &error), 0);
    const irx_medium_config config = {
        .url = &url, .namespace_name = "x", .max_members = 1, .loop = where->loop};
    assert_int_equal(irx__medium_local.open(&config, &medium, &error), IRX_ECONFIG);
    assert_null(medium);
    assert_non_null(strstr(error.text, "INTERREX_DIR=\"relative/path\""));
    unsetenv("INTERREX_DIR");
}

/* Files in use are touched, so that those who remove old files leave them. */
static void files_in_use_stay_young(void **state)
{
    place *where = *state;
    struct stat stat_of;
    peer_seat *s = place_member(where, "billing");
    assert_int_equal(peer_say(s, IRX_OP_JOIN).status, IRX_RESULT_OK);
    peer_lead(s);
    temp_shell("find '%s' -exec touch -h -d '20 days ago' {} +", where->directory);
    peer_say(s, IRX_OP_READ);
    const char *session = place_session_file(where, "billing", s->session);
    assert_int_equal(stat(session, &stat_of), 0);
    time_t young = stat_of.st_mtime;
    for (const char *const *file = (const char *const[]){"record", "members", "lock", NULL}; *file;
         file++) {
        assert_int_equal(stat(place_file(where, "billing", *file), &stat_of), 0);
        assert_true(labs(stat_of.st_mtime - young) < 100);
    }
    temp_shell("test -z \"$(find '%s' -name '%s' -mtime +1)\"", where->directory, "record");
    peer_end(s);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, place_make, place_remove)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(another_users_directory_is_refused), TEST(everybodys_directory_is_refused),
        TEST(impossible_places_are_refused),      TEST(missing_directory_is_made_private),
        TEST(environment_names_the_default),      TEST(files_in_use_stay_young),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
