/* The steady lease: one engine against the store's real rules, through outages and stale replicas. */
#include "cmocka_all.h"
#include "driver.h"
#include "engine/eviction.h"
#include "engine/session.h"
#include "engine/steady.h"
#include "ledger/ledger.h"

enum { HEARTBEAT_MS = 1000, OUTAGE_MS = 10000, LEASE_MS = 15000 };

static driver *d;
static irx__ledger ledger;
static unsigned strikes;

static void open_member(irx_protocol protocol)
{
    irx_engine_options options = driver_options();
    options.protocol = protocol;
    options.heartbeat_ns = HEARTBEAT_MS * MS;
    options.timeout_ns = LEASE_MS * MS;
    d = driver_new(&options);
    irx__engine_make_steady(d->engine);
}

static int setup(void **state)
{
    (void)state;
    open_member(IRX_PROTOCOL_LEASE);
    ledger = (irx__ledger){.has_record = true, .record = vacant(7)};
    strikes = 0;
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    driver_free(d);
    return 0;
}

static irx_outcome apply(const irx_op *op)
{
    const irx__ledger_facts facts = {.epoch = d->epoch,
                                     .unix_ms = d->wall_ns / MS,
                                     .label = "",
                                     .process = op->process,
                                     .sender_present = true,
                                     .holder_gone = true};
    bool changed = false;
    return irx__ledger_apply(&ledger, op, &facts, &changed);
}

static void serve(void)
{
    strikes += d->op.kind == IRX_OP_STRIKE;
    driver_answer(d, apply(&d->op), &ledger.record);
}

static void run(int ms)
{
    for (; ms > 0; ms--) {
        driver_advance(d, 1);
        for (int served = 0; d->op.id != 0; served++) {
            assert_in_range(served, 0, 10);
            serve();
        }
    }
}

static void lead(void)
{
    driver_join(d, &ledger.record);
    run(1);
    assert_true(driver_leads(d));
}

static void follow(void)
{
    irx_id session = id_of(2);
    session.hi |= IRX__SESSION_STEADY;
    ledger.record = held(session, 7, 3);
    ledger.record.presence_seen = false;
    driver_join(d, &ledger.record);
}

static void disconnect(void)
{
    driver_channel_down(d, IRX_CHANNEL_COMMAND, 1);
    driver_channel_down(d, IRX_CHANNEL_PRESENCE, 1);
}

static void reconnect(void)
{
    driver_channel_up(d, IRX_CHANNEL_PRESENCE, 2, id_of(101));
    driver_channel_up(d, IRX_CHANNEL_COMMAND, 2, d->epoch);
}

static void restart(irx__ledger data)
{
    ledger = data;
    d->epoch = id_of(77);
    reconnect();
}

static void expect_same_leadership(void)
{
    assert_true(driver_leads(d));
    assert_int_equal(d->snapshot.token.term, 8);
}

static void a_closed_connection_ends_nothing(void **state)
{
    (void)state;
    lead();
    disconnect();
    reconnect();
    run(LEASE_MS);
    expect_same_leadership();
}

static void a_leader_announces_its_new_presence(void **state)
{
    (void)state;
    lead();
    disconnect();
    reconnect();
    serve();
    assert_true(driver_asks(d, IRX_OP_JOIN));
    assert_true(d->op.push);
}

static void nobody_takes_the_record_for_a_lost_presence(void **state)
{
    (void)state;
    lead();
    const irx_record *r = &ledger.record;
    const irx_op claim = {.kind = IRX_OP_CLAIM_IF_GONE,
                          .epoch = d->epoch,
                          .session = id_of(2),
                          .expected = {.incarnation = r->incarnation,
                                       .term = r->term,
                                       .session = r->session,
                                       .beat = r->beat}};
    assert_int_equal(apply(&claim), IRX_RESULT_CONFLICT);
    run(2 * HEARTBEAT_MS);
    assert_false(r->presence_seen);
}

static void the_holder_carries_its_record_into_a_new_epoch(void **state)
{
    (void)state;
    lead();
    const irx__ledger replica = ledger;
    run(3 * HEARTBEAT_MS);
    disconnect();
    driver_advance(d, OUTAGE_MS);
    restart(replica);
    run(LEASE_MS);
    expect_same_leadership();
    assert_true(irx_id_equal(ledger.record.epoch, d->epoch));
}

static void a_replica_that_lacks_the_claim_ends_the_leadership(void **state)
{
    (void)state;
    const irx__ledger replica = ledger;
    lead();
    disconnect();
    restart(replica);
    run(1);
    assert_false(driver_leads(d));
}

static void an_expired_lease_is_not_carried(void **state)
{
    (void)state;
    lead();
    disconnect();
    driver_advance(d, LEASE_MS);
    restart(ledger);
    run(OUTAGE_MS);
    assert_false(driver_leads(d));
    assert_false(irx_id_equal(ledger.record.epoch, d->epoch));
}

/* Members 2 and 3 could outvote a leader that no longer needs their acknowledgements. */
static void an_earlier_list_of_voters_is_not_carried(void **state)
{
    (void)state;
    driver_free(d);
    open_member(IRX_PROTOCOL_QUORUM);
    lead();
    irx__ledger replica = ledger;
    replica.record.voters[1] = id_of(2);
    replica.record.voters[2] = id_of(3);
    replica.record.voter_count = 3;
    disconnect();
    restart(replica);
    assert_true(driver_asks(d, IRX_OP_RENEW));
    serve();
    assert_int_equal(ledger.record.voter_count, 1);
}

static void only_the_term_after_a_carried_one_is_raised_to_the_clock(void **state)
{
    (void)state;
    lead();
    disconnect();
    restart(ledger);
    run(1);
    for (uint64_t i = 0; i < 2; i++) {
        driver_do(d, IRX_IN_RESIGN);
        const uint64_t now_ms = (uint64_t)(d->wall_ns / MS), term = ledger.record.term;
        run(HEARTBEAT_MS);
        assert_in_range(ledger.record.term, i == 0 ? now_ms : term + 1,
                        i == 0 ? UINT64_MAX : term + 1);
    }
}

static void it_reconnects_once_per_heartbeat(void **state)
{
    (void)state;
    lead();
    irx_input down = {.kind = IRX_IN_MEDIUM_DOWN};
    down.down.channel = IRX_CHANNEL_COMMAND;
    down.down.generation = d->generation;
    down.down.attempt = 20;
    down.down.draw = 4999 * MS;
    down.down.error_code = IRX_EUNREACHABLE;
    driver_input(d, down);
    assert_true(irx_engine_deadline(d->engine) <= d->now_ns + HEARTBEAT_MS * MS);
}

static void a_stop_releases_in_the_new_epoch(void **state)
{
    (void)state;
    lead();
    disconnect();
    driver_do(d, IRX_IN_STOP);
    driver_advance(d, HEARTBEAT_MS);
    restart(ledger);
    run(1);
    assert_int_equal(d->snapshot.role, IRX_ROLE_STOPPED);
    assert_true(irx_id_none(ledger.record.session));
    assert_true(irx_id_equal(ledger.record.epoch, d->epoch));
}

static void a_stop_waits_no_longer_than_the_drain_limit(void **state)
{
    (void)state;
    irx__engine_watch_neighbour(d->engine);
    lead();
    disconnect();
    driver_do(d, IRX_IN_STOP);
    driver_advance(d, driver_options().drain_limit_ns / MS);
    assert_int_equal(d->snapshot.role, IRX_ROLE_STOPPED);
}

static void a_resignation_and_the_stop_after_it_share_one_drain_limit(void **state)
{
    (void)state;
    const int64_t half_ms = driver_options().drain_limit_ns / MS / 2;
    lead();
    disconnect();
    driver_do(d, IRX_IN_RESIGN);
    driver_advance(d, half_ms);
    driver_do(d, IRX_IN_STOP);
    driver_advance(d, half_ms - 1);
    assert_int_not_equal(d->snapshot.role, IRX_ROLE_STOPPED);
    driver_advance(d, 1);
    assert_int_equal(d->snapshot.role, IRX_ROLE_STOPPED);
}

static void a_stop_that_has_waited_for_calls_does_not_wait_again(void **state)
{
    (void)state;
    lead();
    disconnect();
    irx__engine_end_patience(d->engine);
    driver_do(d, IRX_IN_STOP);
    driver_advance(d, 1);
    assert_int_equal(d->snapshot.role, IRX_ROLE_STOPPED);
}

/* A successor may lead by the old server, so the replica's record has to stay in quarantine. */
static void a_release_that_may_have_landed_forbids_the_renewal(void **state)
{
    (void)state;
    lead();
    driver_do(d, IRX_IN_STOP);
    driver_do(d, IRX_IN_TIMEOUT);
    assert_true(driver_asks(d, IRX_OP_RELEASE));
    disconnect();
    restart(ledger);
    run(1);
    assert_false(irx_id_equal(ledger.record.epoch, d->epoch));
}

static void a_release_after_the_lease_comes_without_the_renewal(void **state)
{
    (void)state;
    lead();
    disconnect();
    driver_do(d, IRX_IN_RESIGN);
    driver_advance(d, LEASE_MS);
    restart(ledger);
    run(1);
    assert_false(irx_id_equal(ledger.record.epoch, d->epoch));
}

static void lose_answer_to_claim(void)
{
    for (int ms = 0; !driver_asks(d, IRX_OP_CLAIM); ms++) {
        assert_in_range(ms, 0, LEASE_MS);
        if (d->op.id != 0) {
            serve();
        } else {
            driver_advance(d, 1);
        }
    }
    assert_int_equal(apply(&d->op), IRX_RESULT_OK);
    disconnect();
}

static void an_unanswered_claim_is_repeated_without_quarantine(void **state)
{
    (void)state;
    driver_join(d, &ledger.record);
    lose_answer_to_claim();
    driver_advance(d, OUTAGE_MS);
    restart(ledger);
    run(HEARTBEAT_MS);
    assert_true(driver_leads(d));
}

static void an_unanswered_claim_is_quarantined_after_its_lease(void **state)
{
    (void)state;
    driver_join(d, &ledger.record);
    lose_answer_to_claim();
    driver_advance(d, LEASE_MS);
    restart(ledger);
    run(OUTAGE_MS);
    assert_false(driver_leads(d));
}

static void an_earlier_claim_of_the_same_member_is_quarantined(void **state)
{
    (void)state;
    lead();
    const irx__ledger replica = ledger;
    driver_do(d, IRX_IN_RESIGN);
    lose_answer_to_claim();
    restart(replica);
    run(OUTAGE_MS);
    assert_false(driver_leads(d));
}

static void not_even_a_new_leader_strikes_just_after_an_outage(void **state)
{
    (void)state;
    follow();
    disconnect();
    ledger.record = vacant(7);
    reconnect();
    run(OUTAGE_MS);
    assert_true(driver_leads(d));
    assert_int_equal(strikes, 0);
    run(LEASE_MS);
    assert_int_equal(strikes, 1);
}

static void the_leader_of_a_group_never_strikes(void **state)
{
    (void)state;
    irx__engine_watch_neighbour(d->engine);
    lead();
    run(2 * LEASE_MS);
    assert_int_equal(strikes, 0);
}

static void a_holder_that_has_exited_is_replaced_at_once(void **state)
{
    (void)state;
    follow();
    assert_false(irx__engine_note_death(d->engine, id_of(201)));
    assert_true(irx__engine_note_death(d->engine, ledger.record.process));
    run(1);
    assert_true(driver_leads(d));
}

/* The replica may lack the claim of a successor that is alive. */
static void an_exit_does_not_shorten_the_quarantine(void **state)
{
    (void)state;
    follow();
    disconnect();
    assert_true(irx__engine_note_death(d->engine, ledger.record.process));
    restart(ledger);
    run(LEASE_MS);
    assert_false(driver_leads(d));
    run(HEARTBEAT_MS);
    assert_true(driver_leads(d));
}

static void a_late_copy_of_a_numbered_value_changes_nothing(void **state)
{
    (void)state;
    lead();
    irx_op publish = {.kind = IRX_OP_PUBLISH,
                      .epoch = d->epoch,
                      .session = driver_self(d),
                      .incarnation = ledger.record.incarnation,
                      .term = 8,
                      .version = {8, 3}};
    assert_int_equal(apply(&publish), IRX_RESULT_OK);
    publish.version.index = 2;
    assert_int_equal(apply(&publish), IRX_RESULT_OK);
    assert_int_equal(ledger.record.value.index, 3);
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(a_closed_connection_ends_nothing),
        CASE(a_leader_announces_its_new_presence),
        CASE(nobody_takes_the_record_for_a_lost_presence),
        CASE(the_holder_carries_its_record_into_a_new_epoch),
        CASE(a_replica_that_lacks_the_claim_ends_the_leadership),
        CASE(an_expired_lease_is_not_carried),
        CASE(an_earlier_list_of_voters_is_not_carried),
        CASE(only_the_term_after_a_carried_one_is_raised_to_the_clock),
        CASE(it_reconnects_once_per_heartbeat),
        CASE(a_stop_releases_in_the_new_epoch),
        CASE(a_stop_waits_no_longer_than_the_drain_limit),
        CASE(a_resignation_and_the_stop_after_it_share_one_drain_limit),
        CASE(a_stop_that_has_waited_for_calls_does_not_wait_again),
        CASE(a_release_that_may_have_landed_forbids_the_renewal),
        CASE(a_release_after_the_lease_comes_without_the_renewal),
        CASE(an_unanswered_claim_is_repeated_without_quarantine),
        CASE(an_unanswered_claim_is_quarantined_after_its_lease),
        CASE(an_earlier_claim_of_the_same_member_is_quarantined),
        CASE(not_even_a_new_leader_strikes_just_after_an_outage),
        CASE(the_leader_of_a_group_never_strikes),
        CASE(a_holder_that_has_exited_is_replaced_at_once),
        CASE(an_exit_does_not_shorten_the_quarantine),
        CASE(a_late_copy_of_a_numbered_value_changes_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
