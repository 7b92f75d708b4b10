/* The troop itself: a failure at its end has to be a member's fault, and never its own. */
#include "cmocka_all.h"
#include "troop.h"

#include <signal.h>
#include <unistd.h>

static const char *const DEFAULTS[] = {NULL};

/* The leak checker stops a process that ends. The rounds sweep over the moment at which it does. */
static void it_ends_while_members_are_ending(void **state)
{
    (void)state;
    for (unsigned round = 0; round < 40; round++) {
        troop *members = troop_new();
        troop_gather(members, "memory:", DEFAULTS, 6);
        for (unsigned i = 0; i < members->count; i++) {
            members->members[i].stop = true;
        }
        usleep(round * 250);
        troop_end(members);
    }
}

static void it_ends_while_a_member_is_paused(void **state)
{
    (void)state;
    troop *members = troop_new();
    troop_signal(members, troop_gather(members, "memory:", DEFAULTS, 1), SIGSTOP);
    troop_end(members);
}

int main(int argc, char **argv)
{
    troop_main(argc, argv);
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_ends_while_members_are_ending),
        cmocka_unit_test(it_ends_while_a_member_is_paused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
