/* When a leadership moves for its work: each rule in a scripted world, and then all of them in random ones. */
#include "placement_world.h"

#include <stdlib.h>
#include <string.h>

enum { A = 1, B = 2, C = 4, ALL_WORK = (1 << WORKS) - 1, ALL_JOBS = (1 << JOBS) - 1 };

/* The first leads, and the others have had time to list their work. */
#define BEGIN(...) begin((program[]){__VA_ARGS__}, sizeof(program[]){__VA_ARGS__} / sizeof(program))

static void begin(const program *programs, size_t count)
{
    begin_world(0);
    for (size_t i = 0; i < count; i++) {
        start((int)i, programs[i]);
        run_for(i == 0 ? SECONDS(2) : STEP_MS);
    }
}

static void set_broken(unsigned work)
{
    for (member *m = w.members; m < w.members + MEMBERS; m++) {
        m->program.broken = work;
    }
}

/* ---- work that the leader lacks -------------------------------------------------------------- */

static void an_idle_leader_hands_over(void **state)
{
    (void)state;
    BEGIN({.is_idle = true}, {});
    run_for(SECONDS(4));
    assert_int_equal(w.leader, 1);
}

static void a_standby_with_more_work_takes_over_once_and_reports_nothing(void **state)
{
    (void)state;
    const program lesser[] = {{.work = A},
                              {},
                              {.work = A, .is_old = true},
                              {.work = A, .fences_as_leader = true},
                              {.jobs = A, .fences_as_leader = true}};
    for (size_t i = 0; i < sizeof lesser / sizeof *lesser; i++) {
        BEGIN(lesser[i], {.work = A | B, .jobs = A});
        run_for(lesser[i].is_old ? SECONDS(10) : SECONDS(7));
        assert_int_equal(w.leader, 1);
        run_for(MINUTES(5));
        assert_true(count_moves() == 1 && w.reported_ms[1] == 0);
    }
}

static void expect_conflicts(program leads, program standby, irx__conflict of_work,
                             irx__conflict of_job)
{
    BEGIN(leads, standby);
    schedule(0, SECONDS(10), STEP_MS);
    schedule(1, SECONDS(15), STEP_MS);
    schedule(2, SECONDS(10), STEP_MS);
    run_for(MINUTES(5));
    assert_int_equal(count_moves(), 0);
    assert_int_equal(w.members[1].plan.work_conflict, of_work);
    assert_int_equal(w.members[1].plan.job_conflict, of_job);
}

static void a_move_that_would_stop_other_work_is_reported_instead(void **state)
{
    (void)state;
    const irx__conflict none = IRX__CONFLICT_NONE;
    expect_conflicts((program){.work = A}, (program){.work = B}, IRX__CONFLICT_WORK, none);
    expect_conflicts((program){.fences_as_leader = true}, (program){.work = A}, IRX__CONFLICT_WORK,
                     none);
    expect_conflicts((program){.work = A}, (program){.jobs = A}, none, IRX__CONFLICT_WORK);
    expect_conflicts((program){.jobs = A}, (program){.work = A}, IRX__CONFLICT_JOBS, none);
    expect_conflicts((program){.jobs = A}, (program){.work = A, .jobs = B}, IRX__CONFLICT_JOBS,
                     IRX__CONFLICT_JOBS);
    expect_conflicts((program){.jobs = A}, (program){.jobs = C}, none, IRX__CONFLICT_ALIKE);
    expect_conflicts((program){.jobs = A, .is_old = true}, (program){.jobs = B}, none,
                     IRX__CONFLICT_UNANSWERED);
    expect_conflicts((program){.leads_with_timeout = true}, (program){.work = A},
                     IRX__CONFLICT_WORK, none);
    expect_conflicts((program){.jobs = A, .leads_with_timeout = true}, (program){.jobs = B}, none,
                     IRX__CONFLICT_WORK);
    expect_conflicts((program){.jobs = A, .preference = {1, true}}, (program){.jobs = B}, none,
                     IRX__CONFLICT_PREFERRED);
    expect_conflicts((program){.preference = {1, true}}, (program){.work = A},
                     IRX__CONFLICT_PREFERRED, none);
}

static void a_member_that_took_over_for_a_job_is_not_preempted_back(void **state)
{
    (void)state;
    BEGIN({.preference = {1, true}, .leads_with_timeout = true}, {.jobs = A});
    schedule(0, SECONDS(10), STEP_MS);
    run_for(MINUTES(5));
    assert_true(w.leader == 1 && count_moves() == 1);
}

static void a_takeover_comes_between_two_runs_of_a_lagging_job(void **state)
{
    (void)state;
    BEGIN({.jobs = A}, {.work = A, .jobs = A});
    schedule(0, SECONDS(2), 2250);
    run_for(SECONDS(15));
    assert_true(w.leader == 1 && w.moves[FOR_REQUEST] == 1 && w.interruptions[FOR_REQUEST] == 0);
}

static void three_programs_take_turns_without_losing_a_run(void **state)
{
    (void)state;
    BEGIN({.work = A, .jobs = A}, {.work = A, .jobs = B}, {.work = A, .jobs = C});
    schedule(0, SECONDS(20), SECONDS(8));
    schedule(1, SECONDS(30), STEP_MS);
    schedule(2, SECONDS(45), STEP_MS);
    run_for(MINUTES(30));
    for (const job *j = w.jobs; j < w.jobs + JOBS; j++) {
        assert_true(j->misses == 0 && j->runs >= MINUTES(30) / j->period_ms - 1);
    }
    assert_true(count_moves() == w.moves[FOR_REQUEST] && w.interruptions[FOR_REQUEST] == 0);
}

static void a_member_with_all_jobs_ends_the_turns(void **state)
{
    (void)state;
    BEGIN({.jobs = A}, {.jobs = B}, {.jobs = A | B});
    schedule(0, SECONDS(20), STEP_MS);
    schedule(1, SECONDS(30), STEP_MS);
    run_for(MINUTES(5));
    assert_true(w.leader == 2 && count_moves() == 1);
}

static void frequent_jobs_do_not_starve_a_third(void **state)
{
    (void)state;
    BEGIN({.jobs = A}, {.jobs = B}, {.jobs = C});
    schedule(0, 250, STEP_MS);
    schedule(1, 500, STEP_MS);
    schedule(2, SECONDS(30), STEP_MS);
    run_for(MINUTES(10));
    assert_true(w.jobs[2].misses == 0 && w.jobs[2].runs >= 19);
}

static void work_that_only_brief_leaders_lack_is_reported(void **state)
{
    (void)state;
    BEGIN({.jobs = A}, {.jobs = B}, {.work = A});
    schedule(0, 750, STEP_MS);
    schedule(1, 1000, STEP_MS);
    run_for(SECONDS(40));
    for (int i = 0; i < 400; i++) {
        run_for(STEP_MS);
        assert_int_equal(w.members[2].plan.work_conflict, IRX__CONFLICT_JOBS);
    }
}

static void a_frozen_member_s_request_costs_one_move(void **state)
{
    (void)state;
    BEGIN({.jobs = A}, {.jobs = B});
    schedule(0, MINUTES(10), STEP_MS);
    schedule(1, SECONDS(10), STEP_MS);
    while (w.members[1].requested_term == 0) {
        run_for(STEP_MS);
    }
    w.members[1].is_frozen = true;
    run_for(MINUTES(5));
    assert_int_equal(count_moves(), 1);
}

static void a_leadership_that_misses_the_standby_which_asked_comes_back(void **state)
{
    (void)state;
    const program thirds[] = {{.work = C}, {.work = C, .is_old = true}, {.jobs = C}};
    for (size_t i = 0; i < sizeof thirds / sizeof *thirds; i++) {
        BEGIN({.work = A}, {.work = A | B}, thirds[i]);
        schedule(2, SECONDS(10), STEP_MS);
        while (w.members[1].requested_term == 0) {
            run_for(STEP_MS);
        }
        w.members[1].is_frozen = true;
        run_for(SECONDS(30));
        assert_int_equal(w.leader, 0);
        run_for(MINUTES(5));
        assert_int_equal(count_moves(), 2);
    }
}

static void a_leadership_that_has_arrived_is_not_taken_back(void **state)
{
    (void)state;
    BEGIN({.jobs = A}, {.jobs = B}, {.work = A, .jobs = B});
    schedule(0, SECONDS(10), STEP_MS);
    schedule(1, SECONDS(15), STEP_MS);
    run_for(MINUTES(2));
    const int moves = count_moves();
    run_for(MINUTES(5));
    assert_true(w.leader == 2 && count_moves() == moves);
}

/* ---- failed work ----------------------------------------------------------------------------- */

static void work_that_fails_everywhere_moves_once_a_minute_for_each_member(void **state)
{
    (void)state;
    BEGIN({.work = ALL_WORK}, {.work = ALL_WORK}, {.work = ALL_WORK});
    set_broken(ALL_WORK);
    run_for(MINUTES(1));
    assert_int_equal(count_moves(), 3);
    run_for(MINUTES(59));
    const int in_first_hour = count_moves();
    assert_in_range(in_first_hour, 30, 60);
    run_for(MINUTES(60));
    assert_in_range(count_moves() - in_first_hour, 3, 12);
}

/* Otherwise the standby would take the quiet for a recovery, and hand the work straight back. */
static void a_standby_s_wait_grows_too(void **state)
{
    (void)state;
    BEGIN({.work = A}, {.work = A});
    set_broken(A);
    run_for(MINUTES(60));
    for (const member *m = w.members; m < w.members + 2; m++) {
        assert_in_range(m->rules.failures.since_ms, 1, MINUTES(1));
    }
}

static int64_t time_to_resume(int recovered)
{
    const int64_t from_ms = w.now_ms;
    w.members[recovered].program.broken = 0;
    while (w.done_ms[0] < from_ms && w.now_ms < from_ms + MINUTES(90)) {
        run_for(STEP_MS);
    }
    return w.now_ms - from_ms;
}

static void a_standby_that_recovers_has_the_work_within_two_minutes(void **state)
{
    (void)state;
    for (int64_t outage_ms = SECONDS(25); outage_ms <= MINUTES(5); outage_ms += SECONDS(7)) {
        for (int behind = 1; behind < MEMBERS; behind++) {
            BEGIN({.work = A}, {.work = A}, {.work = A}, {.work = A}, {.work = A});
            set_broken(A);
            run_for(outage_ms);
            assert_in_range(time_to_resume((w.leader + MEMBERS + behind) % MEMBERS), 0, MINUTES(2));
        }
    }
}

static void the_wait_is_short_again_once_the_work_has_run(void **state)
{
    (void)state;
    BEGIN({.work = A}, {.work = A}, {.work = A});
    set_broken(A);
    run_for(MINUTES(180));
    for (const int moves = count_moves(); count_moves() < moves + 3;) {
        run_for(STEP_MS);
    }
    set_broken(0);
    run_for(MINUTES(4));
    set_broken(A);
    assert_in_range(time_to_resume((w.leader + 2) % 3), 0, SECONDS(10));
}

static void failed_work_moves_only_to_a_member_that_has_all_work(void **state)
{
    (void)state;
    BEGIN({.work = A | B}, {.is_idle = true, .is_old = true}, {}, {.work = A});
    run_for(TIMEOUT_MS + SECONDS(1));
    w.members[0].program.broken = A;
    run_for(MINUTES(5));
    assert_int_equal(count_moves(), 0);
    w.members[3].program.work = A | B;
    w.members[3].is_poked = true;
    run_for(SECONDS(45));
    assert_true(w.leader == 3 && w.moves[FOR_FAILURE] == 1 && count_moves() == 1);
}

static void failed_work_that_reaches_a_member_without_it_comes_back(void **state)
{
    (void)state;
    for (int is_old = 0; is_old < 2; is_old++) {
        BEGIN({.work = A}, {.work = B, .is_old = is_old}, {.work = A});
        run_for(SECONDS(20));
        w.members[2].is_frozen = true;
        w.members[0].program.broken = A;
        while (w.leader != 1 && w.now_ms < MINUTES(5)) {
            run_for(STEP_MS);
        }
        assert_int_equal(w.leader, 1);
        assert_in_range(time_to_resume(0), 0, SECONDS(15));
    }
}

static void a_member_that_joins_is_tried_at_once(void **state)
{
    (void)state;
    BEGIN({.work = A, .broken = A}, {.work = A, .broken = A});
    run_for(SECONDS(35));
    start(2, (program){.work = A});
    run_for(SECONDS(25));
    assert_true(w.leader == 2 && count_moves() == 3);
}

static void a_leadership_that_comes_back_by_an_exit_moves_on_at_once(void **state)
{
    (void)state;
    BEGIN({.work = A}, {.work = A}, {.work = A});
    run_for(SECONDS(20));
    w.members[0].program.broken = A;
    run_for(SECONDS(10));
    assert_int_equal(w.leader, 1);
    stop(1);
    run_for(SECONDS(5));
    assert_int_equal(w.leader, 2);
}

static void failed_work_moves_between_two_runs_of_a_lagging_job(void **state)
{
    (void)state;
    BEGIN({.work = A, .jobs = A}, {.work = A, .jobs = A});
    schedule(0, SECONDS(2), 2250);
    run_for(SECONDS(20));
    w.members[0].program.broken = A;
    run_for(SECONDS(40));
    assert_true(w.leader == 1 && w.interruptions[FOR_FAILURE] == 0);
}

/* ---- the list -------------------------------------------------------------------------------- */

static irx__work_list through_a_row(const irx__work_set *work, size_t length)
{
    char meta[IRX_META_MAX];
    memset(meta, '1', length);
    irx__work_list list = irx__work_list_begin(work, irx__work_list_room(length), 0);
    irx__work_list_end(&list, work, 7);
    const irx__preference idle = irx__placement_rank((irx__preference){}, true, false);
    const irx_member row = {.meta_length =
                                (uint32_t)irx__work_list_append(&list, idle, meta, length)};
    assert_int_equal(irx__work_list_strip(meta, row.meta_length), length);
    assert_true(irx__preference_is_idle(irx__preference_of(&row, meta)));
    return irx__work_list_of(&row, meta);
}

static void neither_a_meta_nor_the_amount_of_work_hides_a_difference(void **state)
{
    (void)state;
    uint32_t digests[80];
    for (size_t i = 0; i < 80; i++) {
        digests[i] = irx__work_digest((char[]){'p', (char)('0' + i), '\0'});
    }
    for (size_t length = 0; length <= IRX_OWN_META_MAX; length += 96) {
        for (size_t count = 1; count < 78; count++) {
            const irx__work_set work = {digests, count, true, true, false};
            const irx__work_list list = through_a_row(&work, length);
            assert_true(irx__work_list_requests(&list, 7));
            irx__work_difference found = irx__work_compare(&work, &list);
            assert_false(found.other_lacks || found.other_has_more);
            found =
                irx__work_compare(&(irx__work_set){digests, count + 1, true, true, false}, &list);
            assert_true(found.other_lacks && !found.other_has_more);
            assert_int_equal(found.lacking, digests[count]);
            found =
                irx__work_compare(&(irx__work_set){digests + 1, count, true, true, false}, &list);
            assert_true(found.other_lacks && found.other_has_more);
            found = irx__work_compare(&(irx__work_set){digests, count, false, false, false}, &list);
            assert_true(!found.other_lacks && found.other_has_more);
        }
    }
}

static void a_summary_shows_which_of_two_sets_contains_the_other(void **state)
{
    (void)state;
    enum { NAMES = 1000 };
    uint32_t digests[NAMES + 20] = {IRX__WORK_UNNAMED};
    for (size_t i = 1; i < NAMES + 20; i++) {
        digests[i] = irx__work_digest_of((const char *)&i, sizeof i);
    }
    for (size_t length = 0; length <= IRX_OWN_META_MAX; length += IRX_OWN_META_MAX) {
        const irx__work_list list =
            through_a_row(&(irx__work_set){.digests = digests, .count = NAMES}, length);
        for (size_t more = 1; more < 19; more++) {
            const bool is_known = more <= (length == 0 ? 15 : 6);
            irx__work_set own = {.digests = digests, .count = NAMES - more};
            irx__work_difference found = irx__work_compare(&own, &list);
            assert_true(found.other_has_more && found.other_lacks != is_known);
            own.count = NAMES + more;
            found = irx__work_compare(&own, &list);
            assert_true(found.other_lacks && found.other_has_more != is_known);
            assert_true(!is_known || found.lacking == digests[NAMES]);
            own.digests = digests + 2;
            found = irx__work_compare(&own, &list);
            assert_true(found.other_lacks && found.other_has_more);
            own = (irx__work_set){.digests = digests + more + 1, .count = NAMES - more};
            assert_true(irx__work_compare(&own, &list).other_lacks);
        }
        const irx__work_difference found =
            irx__work_compare(&(irx__work_set){.digests = digests + 1, .count = NAMES - 1}, &list);
        assert_true(!found.other_lacks && !found.other_has_more && found.other_may_have_more);
    }
}

static void a_queue_that_only_the_leader_s_code_fences_is_no_difference(void **state)
{
    (void)state;
    const irx__work_list list = through_a_row(&(irx__work_set){.has_queue = true}, 0);
    assert_false(irx__work_compare(&(irx__work_set){}, &list).other_has_more);
}

/* ---- random worlds --------------------------------------------------------------------------- */

/* Mostly a variant of one program, as in a deploy. */
static program draw_program(program usual)
{
    if (draw(8) == 0) {
        return (program){.is_idle = draw(2)};
    }
    program drawn = usual;
    drawn.work ^= draw(3) == 0 ? 1U << draw(WORKS) : 0;
    drawn.jobs ^= draw(2) == 0 ? (unsigned)draw(ALL_JOBS + 1) : 0;
    drawn.broken = draw(5) == 0 ? (unsigned)draw(ALL_WORK + 1) : 0;
    drawn.preference.priority = draw(4) == 0 ? (int32_t)draw(3) : 0;
    drawn.preference.preempts = draw(6) == 0;
    return drawn;
}

static void disturb(program usual)
{
    const int who = (int)draw(MEMBERS);
    if (draw(4) == 0) {
        set_broken(draw(2) ? 0 : (unsigned)draw(ALL_WORK + 1));
        return;
    }
    stop(who);
    if (who == 0 || draw(4) > 0) {
        start(who, draw_program(usual));
    }
}

static bool can_do_everything(const member *m, program all)
{
    return m->join > 0 && m->program.work == all.work && m->program.jobs == all.jobs;
}

static void check_settled_world(int64_t minutes)
{
    program all = {};
    bool is_plain = true; /* nothing fails, and nobody preempts */
    int members = 0;
    for (const member *m = w.members; m < w.members + MEMBERS; m++) {
        all.work |= m->program.work;
        all.jobs |= m->program.jobs;
        is_plain =
            is_plain && !(m->program.work & m->program.broken) && !m->program.preference.preempts;
        members += m->join > 0;
    }
    bool is_covered = false;
    for (const member *m = w.members; m < w.members + MEMBERS; m++) {
        is_covered = is_covered || (is_plain && can_do_everything(m, all));
    }
    const int64_t recent_ms = w.now_ms - MINUTES(3);
    int ticks = 0;
    for (int i = 0; i < WORKS; i++) {
        CHECK(!(all.work >> i & 1) || w.done_ms[i] > recent_ms ||
              (w.reported_ms[i] > recent_ms && !is_covered));
    }
    for (int i = 0; i < JOBS; i++) {
        CHECK(!(all.jobs >> i & 1) || w.jobs[i].served_ms > recent_ms);
        ticks += (int)(MINUTES(minutes) / w.jobs[i].period_ms + 1);
    }
    CHECK(!is_covered || count_moves() == 0);
    CHECK(w.moves[FOR_FAILURE] <= members * (minutes + 1));
    /* Each of these is for a tick, or undoes another kind of move. */
    const int others = w.moves[FOR_FAILURE] + w.moves[FOR_RANK];
    CHECK(w.moves[FOR_REQUEST] + w.moves[FOR_INSISTING] <= ticks + (others + 1) * members);
    CHECK(w.moves[FOR_RANK] <= MINUTES(minutes) / SECONDS(45) + 1);
}

static uint64_t number_from(const char *variable, uint64_t otherwise)
{
    const char *text = getenv(variable);
    return text ? strtoull(text, nullptr, 10) : otherwise;
}

static void moves_are_bounded_and_all_work_is_done_or_reported(void **state)
{
    (void)state;
    const uint64_t chosen = number_from("INTERREX_SEED", 0);
    const uint64_t count = 400 + number_from("INTERREX_SEEDS", 400);
    for (uint64_t seed = chosen ? chosen : 1; seed <= (chosen ? chosen : count); seed++) {
        begin_world(seed);
        program usual = {.work = (unsigned)draw(ALL_WORK + 1)};
        usual.jobs = (unsigned)draw(ALL_JOBS + 1);
        for (int i = 0; i < JOBS; i++) {
            const int64_t period_ms = SECONDS(10 * (1 + draw(6)));
            schedule(i, period_ms, draw(4) ? STEP_MS : SECONDS(1 + draw(12)));
        }
        start(0, draw_program(usual));
        for (int events = 0; events < 12; events++) {
            run_for(STEP_MS * (1 + draw(80)));
            disturb(usual);
        }
        run_for(MINUTES(5));
        CHECK(w.interruptions[FOR_REQUEST] == 0 && w.interruptions[FOR_FAILURE] == 0);
        memset(w.moves, 0, sizeof w.moves);
        run_for(MINUTES(10));
        check_settled_world(10);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_idle_leader_hands_over),
        cmocka_unit_test(a_standby_with_more_work_takes_over_once_and_reports_nothing),
        cmocka_unit_test(a_move_that_would_stop_other_work_is_reported_instead),
        cmocka_unit_test(a_member_that_took_over_for_a_job_is_not_preempted_back),
        cmocka_unit_test(a_takeover_comes_between_two_runs_of_a_lagging_job),
        cmocka_unit_test(three_programs_take_turns_without_losing_a_run),
        cmocka_unit_test(a_member_with_all_jobs_ends_the_turns),
        cmocka_unit_test(frequent_jobs_do_not_starve_a_third),
        cmocka_unit_test(work_that_only_brief_leaders_lack_is_reported),
        cmocka_unit_test(a_frozen_member_s_request_costs_one_move),
        cmocka_unit_test(a_leadership_that_misses_the_standby_which_asked_comes_back),
        cmocka_unit_test(a_leadership_that_has_arrived_is_not_taken_back),
        cmocka_unit_test(work_that_fails_everywhere_moves_once_a_minute_for_each_member),
        cmocka_unit_test(a_standby_s_wait_grows_too),
        cmocka_unit_test(a_standby_that_recovers_has_the_work_within_two_minutes),
        cmocka_unit_test(the_wait_is_short_again_once_the_work_has_run),
        cmocka_unit_test(failed_work_moves_only_to_a_member_that_has_all_work),
        cmocka_unit_test(failed_work_that_reaches_a_member_without_it_comes_back),
        cmocka_unit_test(a_member_that_joins_is_tried_at_once),
        cmocka_unit_test(a_leadership_that_comes_back_by_an_exit_moves_on_at_once),
        cmocka_unit_test(failed_work_moves_between_two_runs_of_a_lagging_job),
        cmocka_unit_test(neither_a_meta_nor_the_amount_of_work_hides_a_difference),
        cmocka_unit_test(a_summary_shows_which_of_two_sets_contains_the_other),
        cmocka_unit_test(a_queue_that_only_the_leader_s_code_fences_is_no_difference),
        cmocka_unit_test(moves_are_bounded_and_all_work_is_done_or_reported),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
