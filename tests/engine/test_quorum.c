/* Protocol quorum from the members' side: beats, acknowledgements, and which messages count. */
#include "quorum.h"

driver *d;

static int setup(void **state)
{
    (void)state;
    irx_engine_options options = driver_options();
    options.protocol = IRX_PROTOCOL_QUORUM;
    options.takeover = IRX_TAKEOVER_SAFE;
    d = driver_new(&options);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    driver_free(d);
    return 0;
}

/* Term 8 of member 20, whose voters are itself, this member and members 30 and 31. */
static irx_record led_by_20(void)
{
    irx_record record = held(id_of(20), 8, 40);
    record.protocol = IRX_PROTOCOL_QUORUM;
    record.takeover = IRX_TAKEOVER_SAFE;
    record.list = 2;
    record.voters[record.voter_count++] = id_of(20);
    record.voters[record.voter_count++] = driver_self(d);
    record.voters[record.voter_count++] = id_of(30);
    record.voters[record.voter_count++] = id_of(31);
    return record;
}

irx_record follow(void)
{
    driver_add_member(d, id_of(20), 20);
    driver_add_member(d, id_of(30), 30);
    driver_add_member(d, id_of(31), 31);
    irx_record record = held(id_of(20), 8, 40);
    record.protocol = IRX_PROTOCOL_QUORUM;
    driver_join(d, &record);
    driver_do(d, IRX_IN_HINT);
    record = led_by_20();
    driver_answer(d, IRX_RESULT_OK, &record);
    d->sends = 0;
    return record;
}

irx_message about(const irx_record *record, irx_message_kind kind, irx_id from)
{
    return (irx_message){
        .kind = kind,
        .from = from,
        .token = {record->term, record->incarnation},
        .holder = record->session,
        .beat = record->beat,
        .hold_ns = record->hold_ns,
    };
}

void hear(const irx_record *record, uint64_t beat)
{
    irx_message message = about(record, IRX_MESSAGE_BEAT, record->session);
    message.beat = beat;
    driver_message(d, message);
}

void ask_for_vote(const irx_record *record, irx_id caller)
{
    driver_message(d, about(record, IRX_MESSAGE_CALL, caller));
}

void fill_list(irx_record *record)
{
    record->list++;
    for (record->voter_count = 0; record->voter_count < IRX_VOTERS_MAX; record->voter_count++) {
        record->voters[record->voter_count] = id_of(20 + record->voter_count);
    }
}

/* Polls show the same record all the while. */
static void stay_silent(int64_t ms, const irx_record *record)
{
    for (int64_t end_ns = d->now_ns + ms * MS; d->now_ns < end_ns;) {
        driver_wait(d, (end_ns - d->now_ns) / MS, record);
        if (d->op.id != 0 && !driver_asks(d, IRX_OP_READ)) {
            return;
        }
    }
}

void stay_unheard(int64_t ms, irx_record *record)
{
    for (int64_t end_ns = d->now_ns + ms * MS; d->now_ns < end_ns;) {
        record->beat++;
        driver_do(d, IRX_IN_HINT);
        driver_wait(d, 300, record);
    }
}

static void a_beat_is_acknowledged_once(void **state)
{
    (void)state;
    irx_record record = follow();
    hear(&record, 41);
    assert_int_equal(d->sends, 1);
    assert_int_equal(d->sent.kind, IRX_MESSAGE_ACK);
    assert_true(irx_id_equal(d->sent.to, id_of(20)));
    assert_true(irx_id_equal(d->sent.from, driver_self(d)));
    assert_int_equal(d->sent.token.term, 8);
    assert_int_equal(d->sent.beat, 41);
    assert_int_equal(d->sent.presence, irx_presence_digest(id_of(100)));
    hear(&record, 41);
    hear(&record, 40);
    assert_int_equal(d->sends, 1);
}

/* It shows that the store took a renewal: the hold counts from here. */
static void a_beat_is_a_sight(void **state)
{
    (void)state;
    irx_record record = follow();
    for (uint64_t beat = 41; beat < 50; beat++) {
        stay_silent(400, &record);
        record.beat = beat;
        hear(&record, beat);
        assert_false(driver_asks(d, IRX_OP_CLAIM));
    }
    stay_silent(1500, &record);
    assert_false(driver_asks(d, IRX_OP_CLAIM));
    stay_silent(1000, &record);
    assert_true(driver_asks(d, IRX_OP_CLAIM));
    assert_false(d->op.by_votes);
    assert_int_equal(d->op.expected.beat, 49);
}

/* A beat of a later term is a reason to read, one of an earlier term is nothing. */
static void a_beat_of_another_leadership_is_not_acknowledged(void **state)
{
    (void)state;
    irx_record record = follow();
    irx_record other = record;
    other.term = 7;
    hear(&other, 90);
    assert_int_equal(d->op.id, 0);
    other.term = 9;
    hear(&other, 91);
    assert_true(driver_asks(d, IRX_OP_READ));
    other.term = 8;
    other.session = id_of(30);
    hear(&other, 92);
    assert_int_equal(d->sends, 0);
}

static void who_has_no_place_in_a_full_list_is_quiet(void **state)
{
    (void)state;
    irx_record record = follow();
    fill_list(&record);
    driver_do(d, IRX_IN_HINT);
    driver_answer(d, IRX_RESULT_OK, &record);
    hear(&record, 41);
    assert_int_equal(d->sends, 0);
    record.voter_count--;
    record.beat = 42;
    driver_do(d, IRX_IN_HINT);
    driver_answer(d, IRX_RESULT_OK, &record);
    hear(&record, 43);
    assert_int_equal(d->sends, 1);
}

static void of_many_members_each_answers_every_second_beat(void **state)
{
    (void)state;
    irx_record record = follow();
    driver_add_member(d, id_of(32), 32);
    hear(&record, 41);
    hear(&record, 42);
    assert_int_equal(d->sends, 2);
    driver_add_member(d, id_of(33), 33);
    driver_do(d, IRX_IN_WAKE);
    for (uint64_t beat = 43; beat < 51; beat++) {
        hear(&record, beat);
    }
    assert_int_equal(d->sends, 2 + 4);
}

/* A copy of a guest, or an earlier life: what its row says is another presence. */
static void a_message_under_another_presence_is_dropped(void **state)
{
    (void)state;
    irx_record record = follow();
    stay_unheard(1800, &record);
    d->sends = 0;
    irx_message call = about(&record, IRX_MESSAGE_CALL, id_of(30));
    call.presence = irx_presence_digest(id_of(77));
    driver_message(d, call);
    assert_int_equal(d->sends, 0);
    assert_true(driver_traced(d, "whose presence is not its sender's"));
    driver_answer(d, IRX_RESULT_OK, &record); /* it reads: the row may be old */
    call.presence = irx_presence_digest(id_of(30));
    driver_message(d, call);
    assert_int_equal(d->sends, 1);
}

/* Others look a doubted sender up in the table: who came back under another presence is silent
 * until its row says so. */
static void nothing_is_said_before_the_row_is_written(void **state)
{
    (void)state;
    irx_record record = follow();
    driver_channel_up(d, IRX_CHANNEL_PRESENCE, 2, id_of(101));
    assert_true(driver_asks(d, IRX_OP_JOIN));
    hear(&record, 41);
    ask_for_vote(&record, id_of(30));
    assert_int_equal(d->sends, 0);
    driver_answer(d, IRX_RESULT_OK, &record);
    hear(&record, 42);
    assert_int_equal(d->sends, 1);
    assert_int_equal(d->sent.presence, irx_presence_digest(id_of(101)));
}

static void messages_mean_nothing_under_lease(void **state)
{
    (void)state;
    irx_engine_options options = driver_options();
    driver *other = driver_new(&options);
    irx_record record = held(id_of(20), 8, 40);
    driver_join(other, &record);
    irx_message beat = about(&record, IRX_MESSAGE_BEAT, id_of(20));
    beat.beat = 41;
    driver_message(other, beat);
    assert_int_equal(other->sends, 0);
    driver_free(other);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
#define T(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
        T(a_beat_is_acknowledged_once),
        T(a_beat_is_a_sight),
        T(a_beat_of_another_leadership_is_not_acknowledged),
        T(who_has_no_place_in_a_full_list_is_quiet),
        T(of_many_members_each_answers_every_second_beat),
        T(a_vote_needs_a_hold_of_silence),
        T(a_leadership_known_for_less_than_a_hold_is_not_voted_against),
        T(a_vote_binds),
        T(nobody_votes_against_a_record_of_its_own),
        T(who_has_no_place_in_a_full_list_does_not_vote),
        T(an_observer_does_not_vote),
        T(a_leader_that_renews_unheard_is_voted_out),
        T(votes_that_do_not_count_crowd_out_none_that_do),
        T(a_claim_by_votes_binds_the_claimant),
        T(votes_are_void_once_the_leader_is_heard_again),
        T(votes_against_one_leadership_are_none_against_the_next),
        T(a_message_under_another_presence_is_dropped),
        T(nothing_is_said_before_the_row_is_written),
        T(messages_mean_nothing_under_lease),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
