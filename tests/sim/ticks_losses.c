/* Seeded worlds whose store returns empty or from a snapshot. ticks_members.c fails a second start. */
#include "ticks_groups.h"
#include "ticks_world.h"

static void go_back(const stored *snapshot)
{
    for (int i = 0; i < PAGES; i++) {
        const stored lost = w.pages[i];
        w.pages[i] = snapshot[i];
        w.pages[i].term = lost.term + 1;
        w.pages[i].breaks = lost.breaks + 1;
    }
}

static void run_tick(int index)
{
    for (int job = 0; job < JOBS; job++) {
        for (member *m = w.members; m < w.members + MEMBERS; m++) {
            ask(m, (job + (int)m->life) % JOBS, (irx_once){.tick = tick_of(index)});
        }
    }
    run_for(2000);
}

static void no_tick_is_repeated_or_lost(void **state)
{
    (void)state;
    for (uint64_t seed = first_seed(); seed <= last_seed(seed_count(4)); seed++) {
        stored snapshot[PAGES] = {0};
        begin_world(seed, 0);
        w.is_scripted = true;
        run_tick(0);
        if (draw(2)) {
            memcpy(snapshot, w.pages, sizeof snapshot);
        }
        run_tick(1);
        go_back(snapshot);
        if (draw(2)) {
            depose(0);
            restart(&w.members[0]);
            run_for(3 * TIMEOUT_MS); /* the quarantine */
            elect(0);
        }
        run_tick(1);
        run_tick(2);
        for (int job = 0; job < JOBS; job++) {
            CHECK(w.tallies[job][1].starts == 1 && w.tallies[job][2].starts == 1, job, 2);
        }
        for (int i = 0; i < MEMBERS; i++) {
            CHECK(!w.members[i].needs.claims_pages, i, 0);
        }
    }
}

int run_loss_worlds(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(no_tick_is_repeated_or_lost, end_world),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
