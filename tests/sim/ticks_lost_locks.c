/* Restarts that lose a lock whose holder still works. Beside its key, each member runs the application's
 * election, whose row shows the loss. Each case runs with elected locks, and with direct ones. */
#include "engine/steady.h"
#include "ticks_groups.h"
#include "ticks_world.h"

/* Enough for the pause after any restart, and for a few requests. */
#define AT_ONCE_MS (3 * HEARTBEAT_MS / 2)

static member *const holder = &w.members[0], *const caller = &w.members[1],
                     *const third = &w.members[2];

typedef struct application {
    irx_engine engine;
    irx_op op;
    int64_t lands_ms; /* when `op` reaches the store; 0: it has */
} application;

static application applications[MEMBERS];
static irx__table rows;
static int64_t latency_ms; /* of the applications' elections */

static irx_id epoch(void)
{
    return (irx_id){1, w.locks->restarts};
}

static void feed(application *app, irx_input input)
{
    static irx_outputs outputs;
    input.now_ns = input.pulse_ns = w.now_ms * MS;
    input.wall_ns = (EPOCH_MS + w.now_ms) * MS;
    input.members = rows.rows;
    input.member_count = rows.count;
    irx_engine_step(&app->engine, &input, &outputs);
    for (const irx_output *out = outputs.list; out < outputs.list + outputs.count; out++) {
        if (out->kind == IRX_OUT_OP) {
            app->op = out->op;
            app->lands_ms = w.now_ms + latency_ms;
        }
    }
}

/* Its members are no candidates, so they only join and read. */
static void answer(application *app)
{
    irx_result result = {.id = app->op.id,
                         .generation = app->op.generation,
                         .status = IRX_RESULT_ABSENT,
                         .epoch = epoch()};
    if (app->op.kind == IRX_OP_JOIN) {
        irx__table_join(&rows, &app->op, &(irx__joiner){.label = ""}, MEMBERS, &result.join,
                        &(bool){false}, NULL);
    }
    app->lands_ms = 0;
    feed(app, (irx_input){.kind = IRX_IN_RESULT, .result = &result});
}

static void tend(application *app)
{
    if (!app->engine.channel[IRX_CHANNEL_COMMAND].up) {
        feed(app, (irx_input){IRX_IN_MEDIUM_UP, .up = {IRX_CHANNEL_COMMAND, 1, epoch()}});
    } else if (app->lands_ms > 0 && w.now_ms >= app->lands_ms) {
        answer(app);
    } else {
        feed(app, (irx_input){.kind = IRX_IN_TIMEOUT});
    }
}

static void live_for(int64_t ms)
{
    for (const int64_t until_ms = w.now_ms + ms; w.now_ms < until_ms;) {
        for (member *m = w.members; m < w.members + MEMBERS; m++) {
            if (is_in_touch(m)) {
                tend(&applications[m - w.members]);
            }
        }
        run_exclusively(STEP_MS);
    }
}

static void begin(uint64_t seed)
{
    begin_lock_world(seed);
    irx__table_free(&rows);
    latency_ms = STEP_MS;
    for (size_t i = 0; i < MEMBERS; i++) {
        application *app = &applications[i];
        lock_key *key = w.members[i].locks;
        irx_engine_options options = key->engine.options;
        options.candidate = options.has_presence = options.ephemeral = false;
        irx_engine_init(&app->engine, &options, (uint64_t[4]){seed, i + 1, 1, 1});
        irx__engine_make_steady(&app->engine);
        irx__engine_share(&app->engine, &key->observations);
        irx__engine_share_row_check(&app->engine, &key->row_check);
        app->lands_ms = 0;
        feed(app, (irx_input){.kind = IRX_IN_START});
    }
    live_for(HEARTBEAT_MS);
}

static void begin_held(uint64_t seed)
{
    begin(seed);
    holder->locks->tried_ms = DAY_MS;
    live_for(HEARTBEAT_MS / 2 + draw(2 * HEARTBEAT_MS));
    assert_true(holds(holder));
}

static int end(void **state)
{
    irx__table_free(&rows);
    return end_world(state);
}

static void restart_store(bool is_empty)
{
    for (member *m = w.members; m < w.members + MEMBERS; m++) {
        application *app = &applications[m - w.members];
        reset_connection(m);
        feed(app, (irx_input){IRX_IN_MEDIUM_DOWN, .down = {.channel = IRX_CHANNEL_COMMAND,
                                                           .generation = 1,
                                                           .error_code = IRX_EUNREACHABLE}});
        app->lands_ms = 0;
    }
    w.locks->restarts++;
    if (is_empty) {
        w.locks->ledger = (irx__ledger){0};
        irx__table_free(&w.locks->table);
        irx__table_free(&rows);
    }
}

static void a_caller_outlasts_a_holder_that_is_cut_off_or_frozen(void **state)
{
    (void)state;
    for (uint64_t seed = first_seed(); seed <= last_seed(seed_count(4)); seed++) {
        begin_held(seed);
        *(draw(2) ? &holder->cut_until_ms : &holder->asleep_until_ms) = INT64_MAX;
        latency_ms = STEP_MS + draw(HEARTBEAT_MS); /* which may outlast the pause */
        restart_store(true);
        for (int64_t more = draw(3); more > 0; more--) {
            live_for(draw(3 * HEARTBEAT_MS));
            restart_store(draw(3) == 0);
        }
        const int64_t comes_ms = draw(2) * draw(TIMEOUT_MS);
        live_for(comes_ms);
        caller->locks->tried_ms = w.now_ms + draw(2) * DAY_MS;
        live_for(BOUND_MS - comes_ms);
        CHECK(holds(caller), 0, 0);
    }
}

static void a_restart_that_lost_nothing_delays_nobody(void **state)
{
    (void)state;
    begin(1);
    restart_store(false);
    caller->locks->tried_ms = w.now_ms;
    live_for(AT_ONCE_MS);
    assert_true(holds(caller));
}

static void a_holder_takes_its_lock_back_at_once(void **state)
{
    (void)state;
    begin_held(1);
    restart_store(true);
    live_for(HEARTBEAT_MS / 2);
    assert_true(holder->locks->is_lost);
    give_lock_back(holder, holder->locks);
    holder->locks->tried_ms = w.now_ms;
    live_for(AT_ONCE_MS);
    assert_true(holds(holder));
}

static void but_not_one_that_it_had_passed_on(void **state)
{
    (void)state;
    begin_held(1);
    restart_store(false);
    live_for(HEARTBEAT_MS);
    give_lock_back(holder, holder->locks);
    third->locks->tried_ms = DAY_MS;
    live_for(AT_ONCE_MS);
    assert_true(holds(third));
    third->cut_until_ms = INT64_MAX;
    restart_store(true);
    holder->locks->tried_ms = w.now_ms;
    live_for(BOUND_MS);
    assert_true(holds(holder));
}

static void a_running_job_gets_its_lock_back_at_once(void **state)
{
    (void)state;
    begin(1);
    member *leader = &w.members[w.leader];
    call *run = ask_with(leader, 0, (irx_once){.tick = 1}, IRX_OVERLAP_WAIT);
    while (run->attempt == 0) {
        live_for(STEP_MS);
    }
    run->ends_ms = INT64_MAX;
    const uint64_t term = leader->locks->term;
    restart_store(true);
    live_for(AT_ONCE_MS);
    assert_true(holds(leader) && leader->locks->term > term);
}

static void a_tick_outlasts_the_holder_although_its_grace_period_is_shorter(void **state)
{
    (void)state;
    begin_held(1);
    holder->cut_until_ms = INT64_MAX;
    elect(1);
    restart_store(true);
    const call *due =
        ask_with(caller, 0, (irx_once){.tick = 1, .grace_ms = 3 * HEARTBEAT_MS}, IRX_OVERLAP_SKIP);
    live_for(BOUND_MS + HEARTBEAT_MS);
    assert_int_equal(due->attempt, 1);
}

static void a_lease_that_outlasts_the_patience_fails_no_call(void **state)
{
    (void)state;
    irx__lock_facts facts = {
        .now_ns = 14000 * MS, .timeout_ns = 15000 * MS, .loss_end_ns = 15000 * MS};
    assert_int_equal(irx__lock_judge(&(irx__contender){0}, &facts, true, 0, &(int64_t){0}),
                     IRX__LOCK_WAITS);
    facts.now_ns = facts.loss_end_ns + 6000 * MS;
    assert_int_equal(irx__lock_judge(&(irx__contender){0}, &facts, true, 0, &(int64_t){0}),
                     IRX__LOCK_UNANSWERED);
}

#define CASE(name) cmocka_unit_test_teardown(name, end)

int run_lost_lock_worlds(void)
{
    static const struct CMUnitTest tests[] = {
        CASE(a_caller_outlasts_a_holder_that_is_cut_off_or_frozen),
        CASE(a_restart_that_lost_nothing_delays_nobody),
        CASE(a_holder_takes_its_lock_back_at_once),
        CASE(but_not_one_that_it_had_passed_on),
        CASE(a_running_job_gets_its_lock_back_at_once),
        CASE(a_tick_outlasts_the_holder_although_its_grace_period_is_shorter),
        cmocka_unit_test(a_lease_that_outlasts_the_patience_fails_no_call),
    };
    has_plain_store = true;
    const int failed = cmocka_run_group_tests(tests, NULL, NULL);
    has_plain_store = false;
    return failed + cmocka_run_group_tests(tests, NULL, NULL);
}
