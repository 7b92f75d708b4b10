/* The tick ledger: its rules one by one (ticks_fixture.h), and in a simulated world (ticks_world.h). */
#include "ticks_groups.h"

#include <stddef.h>

int main(void)
{
    /* The slow ones are last, because a mutant runs until its first failure. */
    static int (*const groups[])(void) = {
        run_call_cases,      run_limit_cases,       run_overlap_cases,   run_takeover_cases,
        run_lifetime_cases,  run_steering_cases,    run_work_cases,      run_page_cases,
        run_history_cases,   run_kept_cases,        run_backlog_cases,   run_gap_cases,
        run_owed_cases,      run_declaration_cases, run_removal_cases,   run_drain_cases,
        run_poll_cases,      run_room_cases,        run_crowd_cases,     run_memory_cases,
        run_loss_worlds,     run_wait_cases,        run_recovery_worlds, run_lost_lock_worlds,
        run_scripted_worlds, run_lock_worlds,       run_policy_worlds,   run_seeded_worlds,
        run_planned_worlds,
    };
    int failures = 0;
    for (size_t i = 0; i < sizeof groups / sizeof groups[0]; i++) {
        failures += groups[i]();
    }
    return failures > 0;
}
