/* Groups under faults: a partition has one owner within the backend's guarantee, only what must move
 * does, and the shares are balanced after healing. Victims may stay frozen, and faults may stack. */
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

/* ---- silent members -------------------------------------------------------------------------- */

static void freeze(size_t first, size_t count)
{
    for (size_t i = first; i < first + count; i++) {
        w.members[i].paused_until_ns = IRX_NEVER;
    }
}

/* By a member that runs, and whose work does not fail. */
static size_t count_worked(void)
{
    size_t worked = 0;
    for (const member *m = w.members; m < w.members + MEMBERS; m++) {
        for (size_t p = 0; p < w.count && w.now_ns >= m->paused_until_ns; p++) {
            worked += leads(m, p) && !irx__set_has(&m->broken, p) && !m->lacks_handler;
        }
    }
    return worked;
}

static member *leader_of(size_t election)
{
    for (member *m = w.members; m < w.members + MEMBERS; m++) {
        if (leads(m, election)) {
            return m;
        }
    }
    return NULL;
}

static void members_that_are_lost_together_are_noticed_together(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= seeds() / 2; seed++) {
        const size_t lost = (size_t[]){1, 4, 8}[seed % 3];
        gather(seed, MOST, MEMBERS);
        w.distance_ns = seed % 2 == 0 ? 25 * MS : 0;
        freeze(seed % 4 / 2, lost);
        run(w.distance_ns > 0 ? 4700 : 3200);
        assert_int_equal(count_worked(), MOST);
        assert_int_equal(w.tables[GROUP].count, MEMBERS - lost);
    }
}

static void a_silent_standby_leaves_the_list_and_returns(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= seeds() / 2; seed++) {
        gather(seed, 0, 7);
        w.distance_ns = (int64_t)(seed % 3) * 25 * MS;
        run(SETTLE_MS);
        assert_int_equal(w.evictions, 0);
        freeze(1, 5);
        run(3 * TIMEOUT_MS);
        assert_int_equal(w.tables[GROUP].count, 2);
        w.members[1].paused_until_ns = 0;
        run(TIMEOUT_MS);
        assert_int_equal(w.tables[GROUP].count, 3);
    }
}

static void leaders_that_stay_frozen_do_not_delay_the_next_failover(void **state)
{
    (void)state;
    begin_world(1, 0, IRX_TAKEOVER_FAST);
    for (size_t i = 0; i < 5; i++) {
        join_with(i, 1, 0)->skips_signs = true;
        run(100);
    }
    for (int frozen = 0; frozen < 3; frozen++) {
        run(TIMEOUT_MS);
        leader_of(GROUP)->paused_until_ns = IRX_NEVER;
        run(TIMEOUT_MS + 2 * HANDOVER_MS);
    }
    leader_of(GROUP)->lives = false;
    run(HANDOVER_MS);
    assert_non_null(leader_of(GROUP));
}

static void a_leader_that_hears_nothing_evicts_nobody(void **state)
{
    (void)state;
    gather(1, 0, 3);
    leader_of(GROUP)->is_deaf = true;
    run(SETTLE_MS);
    assert_int_equal(w.evictions, 0);
}

/* The connections of all but the first member take longer to recover. */
static void a_stalled_store_evicts_nobody(void **state)
{
    (void)state;
    gather(1, MOST, 4);
    w.stalled_until_ns = w.now_ns + TIMEOUT_MS * MS * 2;
    for (size_t i = 1; i < 4; i++) {
        w.members[i].paused_until_ns = w.stalled_until_ns + TIMEOUT_MS / 2 * MS;
    }
    run(SETTLE_MS);
    assert_int_equal(w.evictions, 0);
    expect_balance();
}

static void a_frozen_joiner_does_not_leave_partitions_unowned(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= seeds() / 2; seed++) {
        gather(seed, MOST, 3);
        join_with(3, 1, MOST);
        run((int)seed * 40 % 400);
        freeze(3, 1);
        join_with(4, 1, MOST);
        w.members[1].is_stopping = true;
        run(3 * TIMEOUT_MS);
        assert_int_equal(count_worked(), MOST);
    }
}

static void behind_a_pooler_cards_show_who_lives(void **state)
{
    (void)state;
    begin_world(1, MOST, IRX_TAKEOVER_SAFE);
    w.is_pooled = true;
    for (size_t i = 0; i < 4; i++) {
        join_with(i, 1, MOST);
    }
    run(2 * SETTLE_MS);
    assert_int_equal(w.evictions, 0);
    freeze(0, 2);
    run(SETTLE_MS);
    assert_int_equal(count_worked(), MOST);
}

/* ---- members that do no work ----------------------------------------------------------------- */

static void a_blocked_joiner_takes_nothing_until_it_responds(void **state)
{
    (void)state;
    gather(1, MOST, 3);
    member *newcomer = join_with(3, 1, MOST);
    run(50);
    newcomer->blocked_until_ns = w.now_ns + SETTLE_MS * MS;
    run(TIMEOUT_MS);
    w.members[0].is_stopping = true;
    run(TIMEOUT_MS);
    assert_int_equal(count_worked(), MOST);
    assert_int_equal(w.elected, MOST / 3);
    run(SETTLE_MS);
    expect_balance();
}

static void nothing_is_given_up_for_a_member_that_cannot_claim_it(void **state)
{
    (void)state;
    gather(1, MOST, 2);
    w.members[1].is_unwilling = true;
    run(SETTLE_MS);
    count_anew();
    w.members[1].blocked_until_ns = IRX_NEVER;
    w.members[1].is_unwilling = false;
    run(SETTLE_MS);
    assert_int_equal(w.elected, 0);
    assert_int_equal(owned_by(&w.members[0]), MOST);
}

static void a_blocked_member_is_not_given_what_others_leave(void **state)
{
    (void)state;
    gather(1, MOST, 3);
    w.members[1].blocked_until_ns = IRX_NEVER;
    w.members[0].lives = false;
    run(TIMEOUT_MS);
    assert_int_equal(count_worked(), MOST);
    assert_int_equal(owned_by(&w.members[1]), MOST / 3);
}

static void a_member_without_a_handler_gets_partitions_only_if_all_lack_one(void **state)
{
    (void)state;
    gather(1, MOST, 2);
    w.members[0].lacks_handler = true;
    run(TIMEOUT_MS);
    assert_int_equal(count_worked(), MOST);
    w.members[1].lacks_handler = true;
    run(TIMEOUT_MS);
    expect_balance();
    assert_int_equal(w.members[0].group.unworked, MOST);
}

static void a_broken_member_loses_its_share_and_is_tried_again(void **state)
{
    (void)state;
    gather(1, MOST, 3);
    memset(&w.members[0].broken, 0xff, sizeof(irx__set));
    run(TIMEOUT_MS);
    assert_int_equal(w.elected, 0);
    run(SETTLE_MS);
    assert_int_equal(count_worked(), MOST);
    assert_int_equal(w.elected, MOST / 3);
    w.members[0].broken = (irx__set){{0}};
    run(80 * TIMEOUT_MS);
    expect_balance();
}

static void a_partition_that_fails_everywhere_visits_each_member_once(void **state)
{
    (void)state;
    gather(1, MOST, 4);
    for (size_t i = 0; i < 4; i++) {
        irx__set_put(&w.members[i].broken, 5, true);
    }
    run(40 * TIMEOUT_MS);
    assert_int_equal(w.elected, 3);
    assert_int_equal(w.members[0].group.unworked, 1);
    assert_int_equal(w.members[0].group.unowned, 0);
    leader_of(5)->broken = (irx__set){{0}};
    run(TIMEOUT_MS);
    assert_int_equal(w.members[0].group.unworked, 0);
}

/* ---- deploys --------------------------------------------------------------------------------- */

static void with_newest_a_deploy_moves_each_partition_once(void **state)
{
    (void)state;
    begin_world(1, MOST, IRX_TAKEOVER_FAST);
    w.prefers_newest = true;
    for (size_t i = 0; i < 4; i++) {
        join_with(i, 1, MOST);
    }
    run(TIMEOUT_MS);
    expect_balance();
    run(20 * TIMEOUT_MS);
    count_anew();
    for (size_t i = 0; i < 4; i++) {
        join_with(4 + i, 1, MOST);
        run(SETTLE_MS);
        w.members[i * 3 % 4].is_stopping = true;
        run(TIMEOUT_MS);
    }
    run(20 * TIMEOUT_MS);
    expect_moves(MOST, HANDOVER_MS);
    join_with(8, 1, MOST);
    run(21 * TIMEOUT_MS);
    expect_balance();
}

static void run_with_one_list(int ms)
{
    for (; ms > 0; ms -= TICK_MS) {
        run(TICK_MS);
        size_t count = 0;
        for (const member *m = w.members; m < w.members + MEMBERS; m++) {
            assert_true(owned_by(m) == 0 || count == 0 || count == m->list.count);
            count = owned_by(m) > 0 ? m->list.count : count;
        }
    }
}

static void a_restart_of_the_store_does_not_admit_another_list(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= seeds() / 2; seed++) {
        gather(seed, MOST, 3);
        member *other = join_with(3, 1, MOST / 2);
        other->cut_until_ns = w.now_ns + (seed % 2 == 0 ? 2000 : 0) * MS;
        for (size_t i = 0; i < 3; i++) {
            w.members[i].cut_until_ns = other->cut_until_ns + (int64_t)draw(TIMEOUT_MS) * MS;
            w.members[i].cut_until_ns += seed % 2 == 0 ? 0 : w.now_ns - other->cut_until_ns;
        }
        if (seed % 2 == 0) {
            wipe_store();
        }
        run_with_one_list(SETTLE_MS);
        assert_true(other->was_refused);
        expect_balance();
    }
}

static void a_member_that_returns_to_another_list_stops(void **state)
{
    (void)state;
    gather(1, MOST, 1);
    freeze(0, 1);
    run(TIMEOUT_MS);
    const member *other = join_with(1, 1, MOST / 2);
    run(SETTLE_MS);
    w.members[0].paused_until_ns = 0;
    run(HANDOVER_MS);
    run_with_one_list(SETTLE_MS);
    assert_true(w.members[0].was_refused);
    assert_int_equal(owned_by(other), MOST / 2);
}

static void of_two_lists_that_start_together_one_is_admitted(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= seeds() / 2; seed++) {
        begin_world(seed, MOST, IRX_TAKEOVER_FAST);
        for (size_t i = 0; i < 4; i++) {
            join_with(i, 1, MOST - i % 2);
        }
        run_with_one_list(SETTLE_MS);
        assert_int_not_equal(w.members[0].was_refused, w.members[1].was_refused);
        assert_in_range(count_worked(), MOST - 1, MOST);
    }
}

/* ---- steady groups --------------------------------------------------------------------------- */

enum { OUTAGE_MS = TIMEOUT_MS / 3 * 2, RECONNECT_MS = TIMEOUT_MS / 15 };

static void gather_steady(uint64_t seed)
{
    begin_world(seed, MOST, IRX_TAKEOVER_FAST);
    w.is_steady = true;
    for (size_t i = 0; i < 4; i++) {
        join_with(i, 1, MOST);
    }
    run(2 * TIMEOUT_MS + (int)draw(TIMEOUT_MS));
    expect_balance();
    count_anew();
}

static void restart_with_data(int ms)
{
    w.epoch = fresh_id();
    for (member *m = w.members; m < w.members + MEMBERS; m++) {
        m->cut_until_ns = w.now_ns + (ms + (int64_t)draw(RECONNECT_MS)) * MS;
    }
}

static void an_outage_moves_nothing_in_a_steady_group(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= seeds() / 2; seed++) {
        gather_steady(seed);
        if (seed % 3 == 0) {
            w.stalled_until_ns = w.now_ns + OUTAGE_MS * MS;
        } else if (seed % 3 == 1) {
            w.members[seed % 4].cut_until_ns = w.now_ns + OUTAGE_MS * MS;
        } else {
            restart_with_data(OUTAGE_MS);
        }
        for (int ms = 0; ms < 4 * TIMEOUT_MS; ms += TICK_MS) {
            run(TICK_MS);
            assert_int_equal(w.tables[GROUP].count, 4);
        }
        expect_moves(0, 0);
    }
}

static void a_stop_around_an_outage_hands_over_soon(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < seeds() / 2; seed++) {
        gather_steady(seed);
        restart_with_data(OUTAGE_MS);
        run(OUTAGE_MS + (seed / 4 % 2 == 0 ? RECONNECT_MS : -RECONNECT_MS));
        w.members[seed % 4].is_stopping = true;
        run(3 * TIMEOUT_MS);
        expect_moves(MOST / 4, 4 * RECONNECT_MS + HANDOVER_MS);
        assert_int_equal(w.evictions, 0);
    }
}

static void an_exit_just_after_an_outage_hands_over_soon(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= seeds() / 4; seed++) {
        gather_steady(seed);
        restart_with_data(OUTAGE_MS);
        run(OUTAGE_MS + 2 * RECONNECT_MS);
        w.members[seed % 4].lives = false;
        w.exited = w.members[seed % 4].process;
        run(3 * TIMEOUT_MS);
        expect_moves(MOST / 4, 2 * RECONNECT_MS + HANDOVER_MS);
    }
}

/* The member that is still cut off has its leases, and another would claim the new records at once. */
static void a_steady_group_waits_for_its_members_after_data_loss(void **state)
{
    (void)state;
    gather_steady(1);
    wipe_store();
    restart_with_data(RECONNECT_MS);
    w.members[0].cut_until_ns = w.now_ns + TIMEOUT_MS * MS;
    run(SETTLE_MS);
    expect_moves(MOST, 2 * TIMEOUT_MS);
}

/* ---- how soon work resumes ------------------------------------------------------------------- */

/* From now on every tick checks it. Without the store's clock, the requests of a standby come on top. */
static void demand_the_bound(void)
{
    const bool is_dated = w.has_clock && w.takeover == IRX_TAKEOVER_FAST;
    w.bound_ns = (TIMEOUT_MS + (is_dated ? 0 : HANDOVER_MS)) * MS + 3 * heartbeat_of(w.members);
}

static void reset_connections(int ms)
{
    w.disturbed_ns = w.now_ns + ms * MS;
    for (member *m = w.members; m < w.members + MEMBERS; m++) {
        m->cut_until_ns = m->cut_until_ns > w.disturbed_ns ? m->cut_until_ns : w.disturbed_ns;
    }
}

static void lose(member *m)
{
    switch (draw(3)) {
    case 0: m->lives = false; break;
    case 1: m->paused_until_ns = IRX_NEVER; break;
    default: m->cut_until_ns = IRX_NEVER;
    }
}

static void a_lost_member_costs_one_lease_on_any_store(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= seeds(); seed++) {
        begin_world(seed, MOST, seed % 5 == 0 ? IRX_TAKEOVER_SAFE : IRX_TAKEOVER_FAST);
        w.is_steady = seed % 5 > 2;
        w.has_clock = seed % 2 == 0;
        for (size_t i = 0; i < 4; i++) {
            join_with(i, 1, MOST);
        }
        run(3 * TIMEOUT_MS + (int)draw(TIMEOUT_MS));
        count_anew();
        demand_the_bound();
        lose(&w.members[draw(4)]);
        run(2 * TIMEOUT_MS);
        assert_int_equal(w.elected, MOST / 4);
    }
}

/* Under `fast`, an election that has just started claims a lost record at once. */
static bool has_unread_election(void)
{
    for (size_t i = 0; i < (size_t)MEMBERS * SEATS; i++) {
        const seat *s = &w.members[i / SEATS].seats[i % SEATS];
        if (s->runs && !s->engine->life_seen) {
            return true;
        }
    }
    return false;
}

static void lose_one_and_add_a_fault(uint64_t seed)
{
    demand_the_bound();
    const size_t victim = draw(4);
    lose(&w.members[victim]);
    run((int)draw(TIMEOUT_MS * 4 / 5));
    const int outage_ms = 2 * TICK_MS + (int)draw((uint64_t)TIMEOUT_MS * 2);
    switch (seed % 7) {
    case 0: reset_connections(outage_ms); break;
    case 1:
        w.epoch = fresh_id();
        reset_connections(outage_ms);
        break;
    case 2:
        w.overlap_until_ns = has_unread_election() ? w.now_ns + TIMEOUT_MS * MS : 0;
        wipe_store();
        reset_connections(outage_ms);
        break;
    case 3: w.disturbed_ns = w.stalled_until_ns = w.now_ns + outage_ms * MS; break;
    case 4: /* It may have been the standby, and the next one has to miss its sign or its beat. */
        lose(&w.members[(victim + 1) % 4]);
        w.disturbed_ns = w.now_ns + 5 * heartbeat_of(w.members) - w.bound_ns;
        w.disturbed_ns += w.is_pooled ? TIMEOUT_MS * MS * 2 / 3 : 0;
        break;
    case 5: w.members[(victim + 1) % 4].is_stopping = true; break;
    default: join_with(4, 1, MOST);
    }
    run(4 * TIMEOUT_MS);
    assert_int_equal(count_worked(), MOST);
}

static void a_second_fault_does_not_add_a_lease(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 3 * seeds(); seed++) {
        if (seed % 3 == 0) {
            gather(seed, MOST, 4);
        } else {
            gather_steady(seed);
        }
        lose_one_and_add_a_fault(seed);
    }
}

static void a_reset_delays_neither_a_steady_takeover_nor_the_eviction(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= seeds() / 4; seed++) {
        gather_steady(seed);
        w.has_clock = seed % 2 == 0;
        w.members[seed % 4].lives = false;
        run(OUTAGE_MS);
        reset_connections(2 * TICK_MS);
        run(TIMEOUT_MS);
        expect_moves(MOST / 4, TIMEOUT_MS + 3 * RECONNECT_MS);
        assert_int_equal(w.tables[GROUP].count, 3);
    }
}

static void a_member_that_returns_alone_waits_for_no_new_lease(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= seeds() / 4; seed++) {
        gather_steady(seed);
        for (size_t i = 0; i < 4; i++) {
            w.members[i].lives = false;
        }
        run(2 * TIMEOUT_MS);
        join_with(0, 1, MOST);
        run(3 * RECONNECT_MS + HANDOVER_MS);
        assert_int_equal(count_worked(), MOST);
    }
}

static void crash_in_a_loop(uint64_t seed)
{
    demand_the_bound();
    for (int crash = 0; crash < 6; crash++) {
        w.members[seed % 4].lives = false;
        run((int)draw(TIMEOUT_MS / 2));
        join_with(seed % 4, 1, MOST);
        run(RECONNECT_MS + (int)draw(TIMEOUT_MS * 3 / 2));
    }
    assert_int_equal(w.elected, MOST / 4);
    run(3 * TIMEOUT_MS);
    expect_balance();
}

static void partitions_stay_away_from_a_member_in_a_crash_loop(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= seeds() / 2; seed++) {
        gather_steady(seed);
        crash_in_a_loop(seed);
    }
}

static void a_probation_ends_when_the_others_are_blocked(void **state)
{
    (void)state;
    gather_steady(1);
    for (size_t i = 1; i < 4; i++) {
        w.members[i].blocked_until_ns = IRX_NEVER;
    }
    demand_the_bound();
    w.members[1].lives = false;
    const member *restarted = join_with(0, 1, MOST);
    run(2 * TIMEOUT_MS);
    assert_int_equal(owned_by(restarted), MOST / 2);
}

/* ---- behind a transaction pooler ------------------------------------------------------------- */

/* The first `direct` members bypass the pooler. */
static void gather_pooled(uint64_t seed, bool is_steady, size_t direct)
{
    begin_world(seed, MOST, IRX_TAKEOVER_FAST);
    w.is_steady = is_steady;
    for (size_t i = 0; i < 4; i++) {
        w.is_pooled = i >= direct;
        join_with(i, 1, MOST);
        run((int)draw(500));
    }
    run(4 * TIMEOUT_MS + (int)draw(TIMEOUT_MS));
    expect_balance();
    count_anew();
    w.requests = w.starts = 0;
}

static void behind_a_pooler_a_lost_member_costs_one_lease(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= seeds(); seed++) {
        gather_pooled(seed, seed % 2 == 0, seed % 3);
        demand_the_bound();
        member *victim = &w.members[draw(4)];
        for (int ms = 0; ms < TIMEOUT_MS && victim->group.beat_ns != w.now_ns; ms += TICK_MS) {
            run(TICK_MS);
        }
        run(4 * TICK_MS); /* a loss just after a beat is noticed last */
        lose(victim);
        run(TIMEOUT_MS * 2 / 3 + (int)(heartbeat_of(w.members) / MS));
        assert_true(w.starts >= MOST / 4); /* the next owners stand by */
        run(TIMEOUT_MS);
        assert_int_equal(w.elected, MOST / 4);
        assert_int_equal(w.tables[GROUP].count, 3);
    }
}

static void behind_a_pooler_a_second_fault_does_not_add_a_lease(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= seeds(); seed++) {
        gather_pooled(seed, seed % 3 != 0, 0);
        lose_one_and_add_a_fault(seed);
    }
}

static void behind_a_pooler_a_crash_loop_moves_partitions_once(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= seeds() / 4; seed++) {
        gather_pooled(seed, true, 0);
        crash_in_a_loop(seed);
    }
}

static void behind_a_pooler_a_newcomer_waits_only_for_the_rest_of_the_lease(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= seeds() / 4; seed++) {
        gather_pooled(seed, true, 0);
        demand_the_bound();
        freeze(0, 4);
        run(TIMEOUT_MS - RECONNECT_MS - (int)draw(seed % 2 == 0 ? TIMEOUT_MS : 1));
        join_with(4, 1, MOST);
        run(2 * TIMEOUT_MS);
    }
}

/* Three requests per timeout are what a steady member's polls cost anyway. */
static void behind_a_pooler_an_idle_group_suspects_nobody_and_asks_little(void **state)
{
    (void)state;
    uint64_t requests = 0, member_timeouts = 0;
    for (uint64_t seed = 1; seed <= seeds() / 4; seed++) {
        gather_pooled(seed, true, 0);
        w.members[seed % 4].skew_ms = seed % 2 == 0 ? 60000 : -60000;
        run(10 * TIMEOUT_MS);
        requests += w.requests;
        member_timeouts += 10 * w.tables[GROUP].count;
        restart_with_data(OUTAGE_MS);
        w.members[seed % 4].cut_until_ns += MS * 2 * RECONNECT_MS;
        run(3 * TIMEOUT_MS);
        assert_int_equal(w.starts, 0);
        expect_moves(0, 0);
    }
    assert_in_range(requests, 0, member_timeouts * 7 / 2);
}

/* ---- anything -------------------------------------------------------------------------------- */

/* The bound counts from the end of the last fault that ends, and needs a member that can work. */
static void demand_the_bound_after_faults(void)
{
    int64_t heartbeat_ns = 0;
    bool has_worker = false;
    w.disturbed_ns = w.now_ns;
    for (const member *m = w.members; m < w.members + MEMBERS; m++) {
        if (!m->lives) {
            continue;
        }
        const int64_t ends[] = {m->paused_until_ns, m->cut_until_ns, m->blocked_until_ns};
        for (size_t i = 0; i < 3; i++) {
            w.disturbed_ns =
                ends[i] != IRX_NEVER && ends[i] > w.disturbed_ns ? ends[i] : w.disturbed_ns;
        }
        heartbeat_ns = heartbeat_of(m) > heartbeat_ns ? heartbeat_of(m) : heartbeat_ns;
        has_worker |= !m->is_stopping && !m->is_unwilling && m->paused_until_ns != IRX_NEVER;
    }
    /* Under `safe`, a record that the store has lost is watched for a timeout after the group's own wait. */
    const int64_t leases = w.takeover == IRX_TAKEOVER_SAFE ? 2 : 1, round_trips = 8;
    w.bound_ns = has_worker ? leases * TIMEOUT_MS * MS + 3 * heartbeat_ns +
                                  round_trips * 2 * (w.distance_ns + TICK_MS * MS)
                            : 0;
}

static void disturb(void)
{
    const size_t index = draw(6);
    member *m = &w.members[index];
    const int64_t until_ns = w.now_ns + (int64_t)draw((uint64_t)TIMEOUT_MS * 4) * MS;
    switch (m->lives ? draw(14) : 0) {
    case 0: join_with(index, 1 + (uint32_t)draw(3), w.count); break;
    case 1:
    case 2: m->lives = false; break;
    case 3:
    case 4: m->is_stopping = true; break;
    case 5: m->paused_until_ns = IRX_NEVER; break;
    case 6:
    case 7: m->paused_until_ns = until_ns; break;
    case 8:
    case 9: m->cut_until_ns = until_ns; break;
    case 10: m->is_unwilling = !m->is_unwilling; break;
    case 11: m->blocked_until_ns = until_ns; break;
    case 12: w.distance_ns = (int64_t)draw(50) * MS; break;
    default:
        wipe_store();
        w.overlap_until_ns = w.takeover == IRX_TAKEOVER_FAST ? w.now_ns + TIMEOUT_MS * MS : 0;
        for (m = w.members; m < w.members + MEMBERS; m++) {
            m->cut_until_ns = w.now_ns + (int64_t)((uint64_t)TICK_MS * 2 + draw(TIMEOUT_MS)) * MS;
        }
    }
}

static void any_faults_end_in_balance_with_steady_members(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= seeds() / 2; seed++) {
        begin_world(seed, 1 + seed % MOST, IRX_TAKEOVER_FAST);
        for (int fault = 0; fault < 30; fault++) {
            w.is_steady = seed % 2 == 0 || draw(2) == 0;
            if (draw(6) == 0) {
                restart_with_data(RECONNECT_MS + (int)draw(TIMEOUT_MS));
            }
            disturb();
            w.distance_ns %= RECONNECT_MS / 4 * MS; /* a round trip has to fit into a heartbeat */
            demand_the_bound_after_faults();
            run((int)draw(fault % 3 == 0 ? 3000 : 400));
        }
        run(2 * SETTLE_MS);
        expect_balance();
    }
}

static void any_faults_end_in_balance(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= seeds(); seed++) {
        begin_world(seed, 1 + seed % MOST, seed % 3 == 0 ? IRX_TAKEOVER_SAFE : IRX_TAKEOVER_FAST);
        for (int fault = 0; fault < 30; fault++) {
            disturb();
            demand_the_bound_after_faults();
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

static void a_refused_election_is_started_again_once_a_second(void **state)
{
    (void)state;
    begin_world(1, MOST, IRX_TAKEOVER_FAST);
    member *m = join_with(0, 1, MOST);
    irx__set_put(&m->refused, 3, true);
    run(SETTLE_MS);
    assert_int_equal(owned_by(m), MOST - 1);
    assert_in_range(m->refusals, 2, SETTLE_MS / 1000);
    irx__set_put(&m->refused, 3, false);
    run(SETTLE_MS);
    expect_balance();
    assert_int_equal(w.elected, MOST);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_refused_election_is_started_again_once_a_second),
        cmocka_unit_test(a_newcomer_that_hangs_costs_nothing),
        cmocka_unit_test(another_list_is_refused_until_its_members_are_dead),
        cmocka_unit_test(a_frozen_member_loses_its_share_and_regains_one),
        cmocka_unit_test(members_that_come_back_one_by_one_keep_their_partitions),
        cmocka_unit_test(a_join_a_stop_and_a_kill_move_only_what_they_must),
        cmocka_unit_test(members_that_are_lost_together_are_noticed_together),
        cmocka_unit_test(a_silent_standby_leaves_the_list_and_returns),
        cmocka_unit_test(leaders_that_stay_frozen_do_not_delay_the_next_failover),
        cmocka_unit_test(a_leader_that_hears_nothing_evicts_nobody),
        cmocka_unit_test(a_stalled_store_evicts_nobody),
        cmocka_unit_test(a_frozen_joiner_does_not_leave_partitions_unowned),
        cmocka_unit_test(behind_a_pooler_cards_show_who_lives),
        cmocka_unit_test(a_blocked_joiner_takes_nothing_until_it_responds),
        cmocka_unit_test(nothing_is_given_up_for_a_member_that_cannot_claim_it),
        cmocka_unit_test(a_blocked_member_is_not_given_what_others_leave),
        cmocka_unit_test(a_member_without_a_handler_gets_partitions_only_if_all_lack_one),
        cmocka_unit_test(a_broken_member_loses_its_share_and_is_tried_again),
        cmocka_unit_test(a_partition_that_fails_everywhere_visits_each_member_once),
        cmocka_unit_test(with_newest_a_deploy_moves_each_partition_once),
        cmocka_unit_test(a_restart_of_the_store_does_not_admit_another_list),
        cmocka_unit_test(a_member_that_returns_to_another_list_stops),
        cmocka_unit_test(of_two_lists_that_start_together_one_is_admitted),
        cmocka_unit_test(an_outage_moves_nothing_in_a_steady_group),
        cmocka_unit_test(a_stop_around_an_outage_hands_over_soon),
        cmocka_unit_test(an_exit_just_after_an_outage_hands_over_soon),
        cmocka_unit_test(a_lost_member_costs_one_lease_on_any_store),
        cmocka_unit_test(a_second_fault_does_not_add_a_lease),
        cmocka_unit_test(a_reset_delays_neither_a_steady_takeover_nor_the_eviction),
        cmocka_unit_test(a_member_that_returns_alone_waits_for_no_new_lease),
        cmocka_unit_test(partitions_stay_away_from_a_member_in_a_crash_loop),
        cmocka_unit_test(a_probation_ends_when_the_others_are_blocked),
        cmocka_unit_test(a_steady_group_waits_for_its_members_after_data_loss),
        cmocka_unit_test(behind_a_pooler_a_lost_member_costs_one_lease),
        cmocka_unit_test(behind_a_pooler_a_second_fault_does_not_add_a_lease),
        cmocka_unit_test(behind_a_pooler_a_crash_loop_moves_partitions_once),
        cmocka_unit_test(behind_a_pooler_a_newcomer_waits_only_for_the_rest_of_the_lease),
        cmocka_unit_test(behind_a_pooler_an_idle_group_suspects_nobody_and_asks_little),
        cmocka_unit_test(any_faults_end_in_balance_with_steady_members),
        cmocka_unit_test(any_faults_end_in_balance),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
