/* Opening files over an openat that fails as macOS's does when another process creates the file at
 * the same moment. The linker takes this copy of file.c in place of the library's. */
#include "cmocka_all.h"
#include "temp.h"

#include <errno.h>
#include <fcntl.h>

static int races_to_lose;

static int racing_openat(int at, const char *path, int flags, int mode)
{
    if (races_to_lose > 0) {
        races_to_lose--;
        errno = ENOENT;
        return -1;
    }
    return openat(at, path, flags, mode);
}

#define openat racing_openat
#include "os/posix/file.c" /* NOLINT(bugprone-suspicious-include) */

static void the_loser_opens_the_file_but_a_missing_directory_is_reported(void **state)
{
    enum { AS_LOCK = IRX__FILE_READ | IRX__FILE_CREATE };
    char path[TEMP_PATH_MAX];
    (void)state;
    temp_make(path);
    const int at = irx__file_open(IRX__FILE_CWD, path, IRX__FILE_READ | IRX__FILE_DIRECTORY);
    races_to_lose = 1;
    const int fd = irx__file_open(at, "lock", AS_LOCK);
    assert_true(fd >= 0);
    assert_int_equal(races_to_lose, 0);
    assert_int_equal(irx__file_open(at, "missing/lock", AS_LOCK), -1);
    assert_int_equal(errno, ENOENT);
    irx__file_close(fd);
    irx__file_close(at);
    temp_remove(path);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_loser_opens_the_file_but_a_missing_directory_is_reported),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
