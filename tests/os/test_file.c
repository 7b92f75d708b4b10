/* Files, names and locks. It uses nothing but the OS layer, so it applies to every implementation. */
#include "cmocka_all.h"
#include "os/account.h"
#include "os/file.h"
#include "os/file_system.h"
#include "os/path.h"
#include "temp.h"

#include <errno.h>
#include <string.h>

enum {
    AS_DIRECTORY = IRX__FILE_READ | IRX__FILE_DIRECTORY,
    AS_NEW = IRX__FILE_WRITE | IRX__FILE_CREATE | IRX__FILE_TRUNCATE
};

static char path[TEMP_PATH_MAX];
static int at;

static int enter(void **state)
{
    (void)state;
    temp_make(path);
    at = irx__file_open(IRX__FILE_CWD, path, AS_DIRECTORY);
    return at < 0;
}

static int leave(void **state)
{
    (void)state;
    irx__file_close(at);
    temp_remove(path);
    return 0;
}

static void put(const char *name, const char *text)
{
    const int fd = irx__file_open(at, name, AS_NEW);
    assert_int_equal(irx__file_write(fd, text, strlen(text)), 0);
    assert_int_equal(irx__file_close(fd), 0);
}

static void expect_content(const char *name, const char *expected)
{
    char text[64] = "";
    const int fd = irx__file_open(at, name, IRX__FILE_READ);
    assert_int_equal(irx__file_read(fd, text, sizeof text - 1), strlen(expected));
    assert_string_equal(text, expected);
    irx__file_close(fd);
}

static void expect_failure(int result, int number)
{
    const int found = errno;
    assert_int_equal(result, -1);
    assert_int_equal(found, number);
}

static void failures_have_their_posix_codes(void **state)
{
    (void)state;
    put("file", "text");
    expect_failure(irx__file_open(at, "missing", IRX__FILE_READ), ENOENT);
    expect_failure(irx__file_open(at, "missing/file", AS_NEW), ENOENT);
    expect_failure(irx__file_open(at, "file", AS_DIRECTORY), ENOTDIR);
    expect_failure(irx__file_open(-1, "file", IRX__FILE_READ), EBADF);
    expect_failure(irx__file_make_directory(at, "file"), EEXIST);
    expect_failure(irx__file_remove(at, "missing"), ENOENT);
}

static void a_rename_replaces_unless_it_must_not(void **state)
{
    irx__file_info before, after;
    (void)state;
    put("first", "a longer text");
    put("first", "one\r\n\x1a");
    put("second", "two");
    expect_failure(irx__file_rename_new(at, "second", "first"), EEXIST);
    expect_content("first", "one\r\n\x1a");
    const int fd = irx__file_open(at, "second", IRX__FILE_WRITE);
    assert_int_equal(irx__file_stat(fd, &before), 0);
    assert_int_equal(irx__file_sync(fd), 0);
    assert_int_equal(irx__file_rename(at, "second", "first"), 0);
    assert_int_equal(irx__file_sync_name(at, fd), 0);
    irx__file_close(fd);
    assert_int_equal(irx__file_rename_new(at, "first", "third"), 0);
    expect_failure(irx__file_stat_at(at, "first", 0, &after), ENOENT);
    assert_int_equal(irx__file_stat_at(at, "third", 0, &after), 0);
    assert_true(after.is_regular && after.device == before.device && after.inode == before.inode);
    expect_content("third", "two");
}

static void a_lock_excludes_other_openings_but_no_reader(void **state)
{
    (void)state;
    put("file", "text");
    const int one = irx__file_open(at, "file", IRX__FILE_READ);
    const int other = irx__file_open(at, "file", IRX__FILE_READ);
    assert_int_equal(irx__file_lock(one, true), 0);
    expect_content("file", "text"); /* which closes a third opening */
    expect_failure(irx__file_lock(other, false), EWOULDBLOCK);
    irx__file_unlock(one);
    assert_int_equal(irx__file_lock(one, false), 0);
    assert_int_equal(irx__file_lock(other, false), 0);
    irx__file_unlock(other);
    expect_failure(irx__file_lock(other, true), EWOULDBLOCK);
    irx__file_close(one);
    irx__file_close(other);
}

static void collect(void *names, const char *name)
{
    snprintf((char *)names + strlen(names), 32, "[%s]", name);
}

/* Beyond the 260 characters of Windows. */
static void paths_may_be_long_and_in_utf8(void **state)
{
    char deep[512] = "", file[IRX__PATH_MAX], names[256] = "";
    (void)state;
    memset(deep, 'a', 200);
    assert_int_equal(irx__file_make_directory(at, deep), 0);
    deep[200] = '/';
    memset(deep + 201, 'b', 200);
    assert_int_equal(irx__file_make_directory(at, deep), 0);
    snprintf(file, sizeof file, "%s/日本", deep);
    put(file, "\r\n");
    assert_int_equal(irx__file_list(at, deep, collect, names), 0);
    assert_string_equal(names, "[日本]");
    snprintf(file, sizeof file, "%s/%s/日本", path, deep);
    assert_true(irx__file_allows(file, IRX__FILE_READ));
    FILE *stream = irx__file_stream(file);
    assert_non_null(stream);
    assert_int_equal(fgetc(stream), '\r');
    fclose(stream);
}

static void a_new_directory_is_private_and_local(void **state)
{
    char user[IRX__ACCOUNT_MAX], name[IRX__FILE_SYSTEM_NAME_MAX];
    irx__account_rights rights;
    (void)state;
    assert_int_equal(irx__file_make_directory(at, "own"), 0);
    const int fd = irx__file_open(at, "own", AS_DIRECTORY);
    assert_int_equal(irx__account_rights_of(fd, &rights), 0);
    assert_true(rights.is_owner_trusted);
    assert_false(rights.is_public);
    irx__account_name(user);
    assert_non_null(strpbrk(user, "0123456789"));
    assert_int_equal(irx__file_system_is_foreign(fd, name), 0);
    irx__file_close(fd);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, enter, leave)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(failures_have_their_posix_codes),
        TEST(a_rename_replaces_unless_it_must_not),
        TEST(a_lock_excludes_other_openings_but_no_reader),
        TEST(paths_may_be_long_and_in_utf8),
        TEST(a_new_directory_is_private_and_local),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
