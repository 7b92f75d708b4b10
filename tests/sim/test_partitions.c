/* Groups under faults: a partition has one owner within the backend's guarantee, only what must move
 * does, and the shares are balanced after healing. */
#include "partitions_world.h"

enum { SETTLE_MS = 8 * TIMEOUT_MS, HANDOVER_MS = 100 };

static uint64_t seeds(void)
{
    const char *all = getenv("INTERREX_TESTS");
    return all && strcmp(all, "all") == 0 ? 600 : 20;
}

static size_t owned_by(const member *m)
{
    size_t owned = 0;
    for (size_t p = 0; p < w.count; p++) {
        owned += leads(m, p);
    }
    return owned;
}

static uint64_t weight_of(const member *m)
{
    return m->lives && !m->is_unwilling && w.now_ns >= m->paused_until_ns ? m->weight : 0;
}

static void expect_balance(void)
{
    uint64_t total = 0, owned = 0;
    for (const member *m = w.members; m < w.members + MEMBERS; m++) {
        total += weight_of(m);
    }
    for (const member *m = w.members; total > 0 && m < w.members + MEMBERS; m++) {
        const uint64_t exact = weight_of(m) * w.count;
        assert_in_range(owned_by(m), exact / total, (exact + total - 1) / total);
        owned += owned_by(m);
    }
    assert_int_equal(owned, total > 0 ? w.count : 0);
}

static void count_anew(void)
{
    w.elected = 0;
    memset(w.unled_ms, 0, sizeof w.unled_ms);
}

static void gather(uint64_t seed, size_t count, size_t members)
{
    begin_world(seed, count, IRX_TAKEOVER_FAST);
    for (size_t i = 0; i < members; i++) {
        join_with(i, 1, count);
        run((int)draw(500));
    }
    run(SETTLE_MS);
    expect_balance();
    count_anew();
}

/* So many partitions changed their leader, each within that time, and no other one paused. */
static void expect_moves(size_t moves, int within_ms)
{
    size_t paused = 0;
    for (size_t p = 0; p < w.count; p++) {
        paused += w.unled_ms[p] > 0;
        assert_in_range(w.unled_ms[p], 0, (uintmax_t)within_ms);
    }
    assert_int_equal(w.elected, moves);
    assert_in_range(paused, 0, moves);
    expect_balance();
    count_anew();
}

static void a_join_a_stop_and_a_kill_move_only_what_they_must(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= seeds(); seed++) {
        gather(seed, 1 + seed % MOST, 4);
        const member *newcomer = join_with(4, 1, w.count);
        run(2000);
        expect_moves(owned_by(newcomer), HANDOVER_MS);

        member *leaving = &w.members[seed % 5], *killed = &w.members[(seed + 2) % 5];
        size_t moves = owned_by(leaving);
        leaving->is_stopping = true;
        run(2000);
        expect_moves(moves, HANDOVER_MS);

        moves = owned_by(killed);
        killed->lives = false;
        run(SETTLE_MS);
        expect_moves(moves, 2 * HANDOVER_MS);
    }
}

static void a_frozen_member_loses_its_share_and_regains_one(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= seeds() / 4; seed++) {
        gather(seed, MOST, 4);
        member *frozen = &w.members[seed % 4];
        frozen->paused_until_ns = w.now_ns + (SETTLE_MS + TICK_MS) * MS;
        run(SETTLE_MS);
        expect_moves(MOST / 4, TIMEOUT_MS + 6 * HANDOVER_MS); /* counted from the lease's end */
        run(SETTLE_MS);
        assert_int_equal(w.elected, MOST / 4);
        expect_balance();
    }
}

static void a_newcomer_that_hangs_costs_nothing(void **state)
{
    (void)state;
    gather(1, MOST, 2);
    member *newcomer = join_with(2, 1, MOST);
    while (w.tables[GROUP].count < 3) {
        run(TICK_MS);
    }
    newcomer->paused_until_ns = IRX_NEVER;
    run(SETTLE_MS);
    expect_moves(0, 0);
}

static void members_that_come_back_one_by_one_keep_their_partitions(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= seeds() / 4; seed++) {
        gather(seed, MOST, 4);
        const irx__set claims = w.members[0].group.card.claims;
        wipe_store();
        w.overlap_until_ns = w.now_ns + TIMEOUT_MS * MS;
        for (int i = 0; i < 4; i++) {
            w.members[i].cut_until_ns = w.now_ns + (100 + 400 * i) * MS;
        }
        for (int ms = 0; ms < SETTLE_MS; ms += 100) {
            run(100);
            assert_true(irx__set_equals(&claims, &w.members[0].group.card.claims));
        }
        expect_moves(MOST, 3 * TIMEOUT_MS);
    }
}

static void another_list_is_refused_until_its_members_are_dead(void **state)
{
    (void)state;
    gather(1, MOST, 2);
    const member *refused = join_with(2, 1, MOST - 1);
    run(SETTLE_MS);
    assert_true(refused->was_refused);
    expect_moves(0, 0);

    w.members[0].lives = w.members[1].lives = false;
    w.count = MOST - 1;
    join_with(2, 1, w.count);
    run(SETTLE_MS);
    expect_balance();
}

static void disturb(void)
{
    const size_t index = draw(MEMBERS);
    member *m = &w.members[index];
    const int64_t until_ns = w.now_ns + (int64_t)draw((uint64_t)TIMEOUT_MS * 4) * MS;
    switch (m->lives ? draw(12) : 0) {
    case 0: join_with(index, 1 + (uint32_t)draw(3), w.count); break;
    case 1:
    case 2: m->lives = false; break;
    case 3:
    case 4: m->is_stopping = true; break;
    case 5:
    case 6:
    case 7: m->paused_until_ns = until_ns; break;
    case 8:
    case 9: m->cut_until_ns = until_ns; break;
    case 10: m->is_unwilling = !m->is_unwilling; break;
    default:
        wipe_store();
        w.overlap_until_ns = w.takeover == IRX_TAKEOVER_FAST ? w.now_ns + TIMEOUT_MS * MS : 0;
        for (m = w.members; m < w.members + MEMBERS; m++) {
            m->cut_until_ns = w.now_ns + (int64_t)((uint64_t)TICK_MS * 2 + draw(TIMEOUT_MS)) * MS;
        }
    }
}

static void any_faults_end_in_balance(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= seeds(); seed++) {
        begin_world(seed, 1 + seed % MOST, seed % 3 == 0 ? IRX_TAKEOVER_SAFE : IRX_TAKEOVER_FAST);
        for (int fault = 0; fault < 30; fault++) {
            disturb();
            run((int)draw(fault % 3 == 0 ? 3000 : 400));
        }
        run(2 * SETTLE_MS);
        expect_balance();
        count_anew();
        run(SETTLE_MS / 2);
        assert_int_equal(w.elected, 0);
    }
    end_world();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_newcomer_that_hangs_costs_nothing),
        cmocka_unit_test(another_list_is_refused_until_its_members_are_dead),
        cmocka_unit_test(a_frozen_member_loses_its_share_and_regains_one),
        cmocka_unit_test(members_that_come_back_one_by_one_keep_their_partitions),
        cmocka_unit_test(a_join_a_stop_and_a_kill_move_only_what_they_must),
        cmocka_unit_test(any_faults_end_in_balance),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
