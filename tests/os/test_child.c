/* Helper programs. This program starts itself, so the test applies to every implementation. */
#include "cmocka_all.h"
#include "os/child.h"
#include "os/environment.h"
#include "os/thread.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

static char *self;
static char *const environment[] = {"GREETING=grüß dich", NULL};

typedef struct outcome {
    irx__child_end end;
    char text[2][512];
} outcome;

static bool collect(irx__child *child, outcome *seen)
{
    size_t got = 0;
    irx__child_await_output(child, 10);
    for (irx__child_stream stream = IRX__CHILD_STDOUT; stream <= IRX__CHILD_STDERR; stream++) {
        char *text = seen->text[stream];
        got += irx__child_read(child, stream, text + strlen(text), 511 - strlen(text));
    }
    return got > 0;
}

static void finish(irx__child *child, outcome *seen)
{
    while (irx__child_runs(child, &seen->end)) {
        collect(child, seen);
    }
    while (collect(child, seen)) {
    }
    irx__child_close(child);
}

static void arguments_and_environment_arrive_unchanged(void **state)
{
    char *const arguments[] = {self, "echo", "", "a b", "\"", "c\\", "d \\", "\\\"e", "%f%&", NULL};
    irx__child child;
    outcome seen = {0};
    (void)state;
    assert_int_equal(irx__child_start(&child, arguments, environment, ""), 0);
    finish(&child, &seen);
    assert_string_equal(seen.text[IRX__CHILD_STDOUT], "[][a b][\"][c\\][d \\][\\\"e][%f%&]");
    assert_string_equal(seen.text[IRX__CHILD_STDERR], "grüß dich");
    assert_int_equal(seen.end.status, 7);
}

static void a_child_can_be_killed(void **state)
{
    irx__child child;
    outcome seen = {0};
    (void)state;
    assert_int_equal(irx__child_start(&child, (char *[]){self, "stay", NULL}, environment, ""), 0);
    assert_true(irx__child_runs(&child, &seen.end));
    irx__child_kill(&child);
    finish(&child, &seen);
    assert_true(seen.end.signal != 0 || seen.end.status != 0);
}

static void a_missing_program_is_not_found(void **state)
{
    irx__child child;
    (void)state;
    assert_int_equal(irx__child_start(&child, (char *[]){"no-such", NULL}, environment, "/"),
                     ENOENT);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(arguments_and_environment_arrive_unchanged),
        cmocka_unit_test(a_child_can_be_killed),
        cmocka_unit_test(a_missing_program_is_not_found),
    };
    if (argc == 1) {
        self = argv[0];
        return cmocka_run_group_tests(tests, NULL, NULL);
    }
    if (strcmp(argv[1], "stay") == 0) {
        irx__thread_pause(600000);
        return 0;
    }
    for (int i = 2; i < argc; i++) {
        printf("[%s]", argv[i]);
    }
    fputs(irx__environment_get("GREETING"), stderr);
    return 7;
}
