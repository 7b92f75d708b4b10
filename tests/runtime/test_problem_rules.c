/* When each kind of problem appears and clears, on a clock of the test's own. */
#include "cmocka_all.h"
#include "features/problems/problem_rules.h"
#include "runtime/election.h"

#include <stdlib.h>
#include <string.h>

#define T INT64_C(1900000000000)
#define PLACE " --name x --url redis://db"

static irx__problems list;
static irx__problem_facts facts;
static char remedy[512];

static int reset(void **state)
{
    (void)state;
    facts = (irx__problem_facts){.place = {.name = "x", .url = "redis://db"}};
    return 0;
}

static const irx__problem_facts *at(int64_t ms)
{
    facts.now_ms = T + ms;
    return &facts;
}

/* The only problem's kind. It empties the list, and keeps the remedy. */
static const char *verdict(void)
{
    const char *kind = list.is_undecided ? "undecided" : "none";
    irx__problems_sort(&list);
    assert_in_range(list.count, 0, 1);
    if (list.count > 0) {
        kind = irx__problem_kind_text(list.items->kind);
        assert_in_range(list.items->since_ms, T, facts.now_ms);
        snprintf(remedy, sizeof remedy, "%s", list.items->remedy);
    }
    irx__problems_free(&list);
    return kind;
}

static const char *election_at(int64_t ms)
{
    irx__judge_election(&list, at(ms));
    return verdict();
}

static const char *job_at(int64_t ms, const irx__tick_record *record)
{
    irx__judge_job(&list, at(ms), "j", record);
    return verdict();
}

static const char *feed_at(int64_t ms, const irx__feed_report *report)
{
    facts.place.name = "x.feed.f";
    irx__judge_feed(&list, at(ms), "f", report);
    return verdict();
}

static irx__tick_record daily(irx_job_outcome outcome)
{
    static char schedule[] = "every 86400000";
    return (irx__tick_record){.tick = T,
                              .at_ms = T,
                              .next = T + 86400000,
                              .skipped = IRX__NO_TICK,
                              .outcome = outcome,
                              .schedule = schedule};
}

static void a_failover_is_no_problem_but_a_vacancy_is(void **state)
{
    (void)state;
    assert_string_equal(election_at(0), "none");
    facts.leaderless_ms = T;
    assert_string_equal(election_at(29999), "undecided");
    assert_string_equal(election_at(30000), "no-leader");
    facts.renewed_ms = T;
    facts.leaderless_ms = T + 100000;
    assert_string_equal(election_at(101999), "undecided");
    assert_string_equal(election_at(102000), "no-leader");
    facts.unanswered_ms = T + 100000;
    assert_string_equal(election_at(114999), "no-leader");
    assert_string_equal(election_at(115000), "store-unreachable");
}

static void candidates_that_await_a_lease_are_not_to_be_restarted(void **state)
{
    (void)state;
    facts.leaderless_ms = T;
    facts.awaits_lease = true;
    irx__judge_election(&list, at(30000));
    assert_non_null(strstr(list.items->message, "Leave them running"));
    assert_null(strstr(list.items->message, "restart"));
    assert_string_equal(verdict(), "no-leader");
}

static bool is_unanswered_after(irx_election *e, irx_op_kind kind, irx_outcome status)
{
    irx__onsets_note_result(e, kind, &(irx_result){.status = status});
    return atomic_load(&e->onsets.unanswered_ms) > 0;
}

static void only_a_written_lease_ends_a_refusal_of_writes(void **state)
{
    (void)state;
    static irx_election e = {.connected = true, .standing.is_eligible = true, .holder = {1, 1}};
    assert_true(is_unanswered_after(&e, IRX_OP_READ, IRX_RESULT_FAILED));
    assert_false(is_unanswered_after(&e, IRX_OP_READ, IRX_RESULT_OK));
    assert_true(is_unanswered_after(&e, IRX_OP_RENEW, IRX_RESULT_FAILED));
    assert_true(is_unanswered_after(&e, IRX_OP_READ, IRX_RESULT_OK));
    assert_true(is_unanswered_after(&e, IRX_OP_STRIKE, IRX_RESULT_OK));
    assert_false(is_unanswered_after(&e, IRX_OP_CLAIM, IRX_RESULT_OK));
    assert_true(is_unanswered_after(&e, IRX_OP_CLAIM, IRX_RESULT_FAILED));
    e.beat++; /* another member has renewed */
    assert_false(is_unanswered_after(&e, IRX_OP_READ, IRX_RESULT_OK));
}

static void a_failure_lasts_until_a_run_is_done(void **state)
{
    (void)state;
    irx__tick_record r = daily(IRX_JOB_FAILED);
    assert_string_equal(job_at(1, &r), "job-failed");
    assert_string_equal(remedy,
                        "interrex jobs" PLACE " --run j --tick 2030-03-17T17:46:40Z --if-needed");
    r.attempts.again_ms = T + 1000;
    assert_string_equal(job_at(1, &r), "none");
    r = daily(IRX_JOB_RUNNING);
    r.past[r.past_count++] = (irx__past_run){T, 1, IRX_JOB_FAILED};
    assert_string_equal(job_at(1, &r), "none"); /* its second attempt */
    r.tick = r.at_ms = T + 1000;
    r.manual = (irx__manual_run){.at_ms = T - 1, .outcome = IRX_JOB_DONE};
    assert_string_equal(job_at(1000, &r), "job-failed");
    r.outcome = IRX_JOB_DONE;
    assert_string_equal(job_at(1000, &r), "none");
    r.outcome = IRX_JOB_RUNNING;
    r.manual.at_ms = T + 500;
    assert_string_equal(job_at(1000, &r), "none");
}

static void a_new_leader_has_time_to_repeat_an_interrupted_run(void **state)
{
    (void)state;
    const irx__tick_record r = daily(IRX_JOB_INTERRUPTED);
    facts.elected_ms = T + 100000;
    assert_string_equal(job_at(159999, &r), "none");
    assert_string_equal(job_at(160000, &r), "job-failed");
}

/* The latest of `count` runs, which started a second apart from T on. */
static irx__tick_record series(irx_job_outcome outcome, int64_t count)
{
    irx__tick_record r = daily(outcome);
    r.tick = r.at_ms = T + (count - 1) * 1000;
    for (int64_t tick = r.tick - 1000; tick >= T && r.past_count < IRX__RUNS_KEPT - 1;
         tick -= 1000) {
        r.past[r.past_count++] = (irx__past_run){tick, -1, outcome};
    }
    r.older.first = count > IRX__RUNS_KEPT ? T : 0;
    r.open = outcome == IRX_JOB_RUNNING && count > 1 ? T : IRX__NO_TICK;
    return r;
}

static void repeated_interruptions_last_through_elections_and_runs(void **state)
{
    (void)state;
    irx__tick_record r = series(IRX_JOB_INTERRUPTED, 5);
    facts.elected_ms = T + 59000;
    r.interruptions = 1;
    assert_string_equal(job_at(60000, &r), "none");
    r.interruptions = 2;
    assert_string_equal(job_at(59999, &r), "none");
    assert_string_equal(job_at(60000, &r), "job-failed");
    r.interruptions = 3;
    r.outcome = IRX_JOB_RUNNING;
    r.older.success_ms = 50000;
    assert_string_equal(job_at(99999, &r), "none");
    assert_string_equal(job_at(100000, &r), "job-failed");
    r.outcome = IRX_JOB_DONE;
    assert_string_equal(job_at(100000, &r), "none");
}

static void runs_that_hang_are_overdue_but_long_ones_are_not(void **state)
{
    (void)state;
    irx__tick_record r = series(IRX_JOB_RUNNING, 50);
    assert_string_equal(job_at(3599999, &r), "none");
    assert_string_equal(job_at(3600000, &r), "job-overdue");
    assert_string_equal(remedy, "interrex jobs" PLACE " --abort j --if-needed");
    r.older.success_ms = 1;
    assert_string_equal(job_at(59999, &r), "none");
    assert_string_equal(job_at(60000, &r), "job-overdue");
    r.older.success_ms = 50000;
    assert_string_equal(job_at(99999, &r), "none");
    r.past[0].outcome = IRX_JOB_DONE;
    assert_string_equal(job_at(200000, &r), "none");

    r = series(IRX_JOB_RUNNING, 1);
    r.past[r.past_count++] = (irx__past_run){T - 86400000, 0, IRX_JOB_DONE};
    assert_string_equal(job_at(3599999, &r), "none");
    assert_string_equal(job_at(3600000, &r), "job-overdue");
    r.past[0].duration_ms = 1000000;
    assert_string_equal(job_at(3999999, &r), "none");
    assert_string_equal(job_at(4000000, &r), "job-overdue");
    facts.elected_ms = T + 1;
    assert_string_equal(job_at(4000000, &r), "none");
}

static void a_failure_keeps_its_beginning_and_shows_the_latest_error(void **state)
{
    (void)state;
    irx__tick_record r = series(IRX_JOB_FAILED, 50);
    r.attempts.again_ms = T + 51000;
    r.failure = &(irx__failure){.tick = r.tick, .at_ms = r.tick, .message = "quota"};
    irx__judge_job(&list, at(50000), "j", &r);
    assert_int_equal(list.items->since_ms, T);
    assert_non_null(strstr(list.items->message, "quota"));
    assert_string_equal(verdict(), "job-failed");
    r = series(IRX_JOB_RUNNING, 50);
    r.older.failed = T;
    assert_string_equal(job_at(50000, &r), "job-failed");
}

static void a_missed_tick_lasts_until_the_job_runs(void **state)
{
    (void)state;
    irx__tick_record r = daily(IRX_JOB_DONE);
    r.misses.gaps[0] = (irx__gap){.first = T + 1000, .end = T + 1001, .count = 1};
    assert_string_equal(job_at(2000, &r), "job-missed");
    r.manual = (irx__manual_run){.at_ms = T + 1500, .outcome = IRX_JOB_DONE};
    assert_string_equal(job_at(2000, &r), "none");
    r.manual.outcome = IRX_JOB_FAILED;
    assert_string_equal(job_at(2000, &r), "job-missed");
    r.tick = T + 2000;
    assert_string_equal(job_at(2000, &r), "none");
}

static void an_overdue_job_has_the_remedy_for_its_cause_unless_paused(void **state)
{
    (void)state;
    irx__tick_record r = daily(IRX_JOB_DONE);
    r.next = T + 1000;
    assert_string_equal(job_at(120999, &r), "none");
    assert_string_equal(job_at(121000, &r), "job-overdue");
    assert_string_equal(remedy, "interrex resign" PLACE " --if-needed");
    r.outcome = IRX_JOB_RUNNING;
    job_at(121000, &r);
    assert_string_equal(remedy, "interrex jobs" PLACE " --abort j --if-needed");
    r.is_unscheduled = true;
    job_at(121000, &r);
    assert_string_equal(remedy, "interrex jobs" PLACE " --reset j --if-needed");
    r.outcome = IRX_JOB_FAILED;
    r.pause.from_ms = T;
    assert_string_equal(job_at(121000, &r), "none");
}

static void only_an_unusually_long_run_counts_as_skipping(void **state)
{
    (void)state;
    irx__tick_record r = daily(IRX_JOB_RUNNING);
    assert_string_equal(job_at(7200000, &r), "none");
    r.skipped = r.next;
    r.next += 86400000;
    assert_string_equal(job_at(86400000, &r), "job-skipping");
    r.skipped = T + 60000;
    r.next = T + 90000;
    assert_string_equal(job_at(60000, &r), "none");
    r.next = T + 80000;
    assert_string_equal(job_at(59999, &r), "none");
    assert_string_equal(job_at(60000, &r), "job-skipping");
    r.past[r.past_count++] = (irx__past_run){T - 60000, 50000, IRX_JOB_DONE};
    assert_string_equal(job_at(99999, &r), "none");
    assert_string_equal(job_at(100000, &r), "job-skipping");
    r.outcome = IRX_JOB_DONE;
    assert_string_equal(job_at(100000, &r), "none");
}

static void a_stream_that_has_lost_entries_is_a_problem(void **state)
{
    (void)state;
    irx__feed_report r = {.source_lost_at_ms = T};
    assert_string_equal(feed_at(299999, &r), "store-lost-data");
    assert_string_equal(feed_at(300000, &r), "none");
    r = (irx__feed_report){.rewound_at_ms = T};
    assert_string_equal(feed_at(29999, &r), "none");
    assert_string_equal(feed_at(30000, &r), "store-lost-data");
    assert_string_equal(feed_at(86400000, &r), "store-lost-data");
    r.is_full = true;
    r.full_at_ms = T;
    assert_string_equal(feed_at(30000, &r), "none");
}

static void due_jobs_that_no_worker_takes_are_a_problem_before_the_queue_is_full(void **state)
{
    (void)state;
    irx__feed_report r = {.untaken_at_ms = T, .progress_at_ms = T + 299000};
    assert_string_equal(feed_at(299999, &r), "none");
    assert_string_equal(feed_at(300000, &r), "feed-full");
    assert_string_equal(remedy, "interrex feeds" PLACE " f");
    r.is_full = true;
    r.full_at_ms = T + 299000;
    assert_string_equal(feed_at(300000, &r), "feed-full");
    r.untaken_at_ms = 0;
    assert_string_equal(feed_at(300000, &r), "none");
}

static void a_feed_has_its_worst_problem_and_an_idle_one_none(void **state)
{
    (void)state;
    irx__feed_report r = {.progress_at_ms = T, .complete_at_ms = T, .lost_at_ms = T};
    assert_string_equal(feed_at(299999, &r), "store-lost-data");
    assert_string_equal(feed_at(300000, &r), "none");
    r.is_full = r.has_lag = true;
    r.full_at_ms = T + 300000;
    r.lag_ms = 299999;
    assert_string_equal(feed_at(599999, &r), "none");
    r.lag_ms++;
    assert_string_equal(feed_at(599999, &r), "feed-behind");
    assert_string_equal(feed_at(600000, &r), "feed-full");
    r.is_hung = true;
    assert_string_equal(feed_at(600000, &r), "feed-hung");
    assert_string_equal(remedy, "interrex resign --name x.feed.f --url redis://db --if-needed");
    r = (irx__feed_report){.crashing_at_ms = T};
    assert_string_equal(feed_at(29999, &r), "none");
    assert_string_equal(feed_at(30000, &r), "feed-failing");
    r = (irx__feed_report){.is_failing = true, .failing_at_ms = T};
    assert_string_equal(feed_at(29999, &r), "none");
    assert_string_equal(feed_at(30000, &r), "feed-failing");
    assert_string_equal(remedy, "interrex feeds" PLACE " f");
    r.is_stopped = true;
    r.advice = "Skip it";
    r.remedy = "interrex feeds" PLACE " f --seek 7";
    assert_string_equal(feed_at(0, &r), "feed-stopped");
    assert_string_equal(remedy, r.remedy);
    facts.place.url = NULL;
    feed_at(0, &r);
    assert_null(strstr(remedy, "redis"));
    facts.leaderless_ms = T;
    assert_string_equal(feed_at(30000, &r), "feed-unowned");
}

static void a_tick_needs_a_rerun_until_a_run_makes_up_for_it(void **state)
{
    (void)state;
    irx__tick_record r = series(IRX_JOB_FAILED, 50);
    assert_true(irx__tick_needs_rerun(&r, T));
    assert_false(irx__tick_needs_rerun(&r, T - 1000));
    r.attempts.again_ms = T + 51000;
    assert_false(irx__tick_needs_rerun(&r, r.tick));
    r.outcome = IRX_JOB_DONE;
    assert_false(irx__tick_needs_rerun(&r, T));
    r = daily(IRX_JOB_DONE);
    r.misses.gaps[0] = (irx__gap){.first = T + 1000, .end = T + 1001, .count = 1};
    r.manual = (irx__manual_run){.at_ms = T + 1500, .outcome = IRX_JOB_FAILED};
    assert_true(irx__tick_needs_rerun(&r, T + 1000));
    r.manual.outcome = IRX_JOB_RUNNING;
    assert_false(irx__tick_needs_rerun(&r, T + 1000));
    r.manual.outcome = IRX_JOB_DONE;
    assert_false(irx__tick_needs_rerun(&r, T + 1000));
}

static void partitions_may_move(void **state)
{
    (void)state;
    irx__judge_partitions(&list, at(29999), 1, 0, T);
    assert_string_equal(verdict(), "undecided");
    irx__judge_partitions(&list, at(30000), 0, 1, T);
    assert_string_equal(verdict(), "partition-idle");
}

static void a_remedy_quotes_names_and_has_no_credentials(void **state)
{
    (void)state;
    irx__access access = {.tls_verify = true};
    assert_true(irx__shared_text_set(&access.tls_ca, "/etc/ca.pem"));
    assert_true(irx__shared_text_set(&access.tls_key, "-----BEGIN PRIVATE KEY-----"));
    const irx__command_place place = {"a b", "$ns", "redis://***@db", &access};
    char *text = IRX__REMEDY(&place, "jobs", "--run", "it's");
    assert_string_equal(text, "interrex jobs --name 'a b' --namespace '$ns' --url "
                              "\"${INTERREX_URL:?}\" --tls-ca /etc/ca.pem --run 'it'\"'\"'s'");
    free(text);
    irx__access_drop(&access);
}

/* As another member reads them. */
static const char *notes_at(int64_t ms, uint64_t term, irx__row_notes notes)
{
    irx__row_notes due, read;
    irx__work_list words = {0};
    irx__row_notes_advance(&notes, &(irx__note_facts){ms, T + ms, term}, &due);
    irx__row_notes_append(&due, &words, IRX__WORK_LISTED_MAX);
    assert_true(irx__work_list_lacks(&words, IRX__WORK_UNNAMED));
    irx__row_notes_read(&read, &words);
    for (size_t i = 0; i < read.count; i++) {
        irx__judge_note(&list, at(ms), "web-1", &read.items[i]);
    }
    return verdict();
}

static void notes_outlast_a_restart_and_ignore_a_deploy(void **state)
{
    (void)state;
    const irx__note_facts start = {0, T, 1};
    irx__row_notes work = {0}, conflict = {0}, loss = {0};
    irx__row_notes_set(&work, IRX__NOTE_FAILING, "w", true, &start);
    assert_string_equal(notes_at(900000, 1, work), "work-failing");
    irx__row_notes_set(&work, IRX__NOTE_FAILING, "w", false, &start);
    assert_string_equal(notes_at(9999, 1, work), "work-failing");
    assert_string_equal(notes_at(10000, 1, work), "none");
    assert_string_equal(notes_at(44999, 0, work), "work-failing");
    assert_string_equal(notes_at(45000, 0, work), "none");
    irx__row_notes queue = {0};
    irx__row_notes_set(&queue, IRX__NOTE_FAILING, "fenced queue emails", true, &start);
    assert_string_equal(notes_at(900000, 1, queue), "work-failing");
    irx__row_notes_set(&queue, IRX__NOTE_FAILING, "fenced queue emails", false, &start);
    assert_string_equal(notes_at(0, 1, queue), "none");
    irx__row_notes_set(&conflict, IRX__NOTE_CONFLICT, "", true, &start);
    assert_string_equal(notes_at(59999, 1, conflict), "none");
    assert_string_equal(notes_at(60000, 1, conflict), "job-conflict");
    irx__row_notes_set(&conflict, IRX__NOTE_CONFLICT, "", false, &start);
    assert_string_equal(notes_at(60000, 1, conflict), "none");
    irx__row_notes_set(&loss, IRX__NOTE_LOSS, "", true, &start);
    irx__row_notes_set(&loss, IRX__NOTE_LOSS, "", false, &start);
    assert_string_equal(notes_at(299999, 1, loss), "store-lost-data");
    assert_string_equal(notes_at(300000, 1, loss), "none");
}

static void a_conflict_that_is_found_again_under_each_leader_becomes_a_problem(void **state)
{
    (void)state;
    irx__row_notes notes = {0}, once = {0}, due;
    for (int64_t ms = 0; ms < 70000; ms += 5000) {
        const irx__note_facts facts = {ms, T + ms, 0};
        irx__row_notes_set(&notes, IRX__NOTE_CONFLICT, "", ms % 10000 == 0, &facts);
        irx__row_notes_advance(&notes, &facts, &due);
        assert_string_equal(notes_at(ms, 0, notes), ms < 60000 ? "none" : "job-conflict");
    }
    assert_string_equal(notes_at(85000, 0, notes), "none");
    irx__row_notes_set(&once, IRX__NOTE_CONFLICT, "", true, &(irx__note_facts){0, T, 0});
    irx__row_notes_set(&once, IRX__NOTE_CONFLICT, "", false, &(irx__note_facts){59000, T, 0});
    assert_string_equal(notes_at(60000, 0, once), "none");
}

/* Advances a member's stall, and keeps the words of its row. Returns the time of its next turn. */
static int64_t write_stall(irx__work_list *row, irx__stall *stall, bool is_stalled, int64_t ms)
{
    irx__row_notes due = {0};
    *row = (irx__work_list){0};
    const int64_t wake_ms =
        irx__stall_advance(stall, is_stalled, &(irx__note_facts){ms, T + ms, 0}, &due);
    irx__row_notes_append(&due, row, IRX__WORK_LISTED_MAX);
    return wake_ms;
}

static void judge_row(int64_t ms, const char *label, const irx__work_list *row)
{
    irx__row_notes read;
    irx__row_notes_read(&read, row);
    for (size_t i = 0; i < read.count; i++) {
        irx__judge_note(&list, at(ms), label, &read.items[i]);
    }
}

static const char *row_at(int64_t ms, const irx__work_list *row)
{
    judge_row(ms, "web-1", row);
    return verdict();
}

static void only_a_lasting_stall_is_a_problem(void **state)
{
    (void)state;
    irx__stall stall = {0};
    irx__work_list row;
    assert_int_equal(write_stall(&row, &stall, true, 0), 30000);
    write_stall(&row, &stall, true, 29999);
    assert_int_equal(row.count, 0);
    assert_int_equal(write_stall(&row, &stall, false, 29999), INT64_MAX);
    assert_int_equal(write_stall(&row, &stall, true, 30000), 60000);
    assert_int_equal(row.count, 0);
    write_stall(&row, &stall, true, 60000);
    assert_string_equal(row_at(60000, &row), "work-failing");
    assert_string_equal(remedy, "interrex members" PLACE);
    write_stall(&row, &stall, false, 60001);
    assert_int_equal(row.count, 0);
}

static void a_stall_is_reported_for_each_member_until_it_is_gone(void **state)
{
    (void)state;
    irx__stall stall = {0};
    irx__work_list row, earlier;
    write_stall(&row, &stall, true, 0);
    assert_int_equal(write_stall(&earlier, &stall, true, 30000), 50000);
    write_stall(&row, &stall, true, 49999);
    assert_memory_equal(row.digests, earlier.digests, sizeof row.digests);
    assert_int_equal(write_stall(&row, &stall, true, 50000), 70000);

    judge_row(50000, "web-1", &row);
    judge_row(50000, "web-2", &earlier);
    irx__problems_sort(&list);
    assert_int_equal(list.count, 2);
    assert_string_equal(list.items[0].name, "web-1");
    assert_int_equal(list.items[0].since_ms, T);
    assert_non_null(strstr(list.items[1].message, "web-2"));
    irx__problems_free(&list);

    /* The member is killed, and nobody removes its row. */
    assert_string_equal(row_at(109999, &row), "work-failing");
    assert_string_equal(row_at(110000, &row), "none");
}

static void notes_stay_within_their_room(void **state)
{
    (void)state;
    irx__row_notes notes = {0};
    irx__work_list words = {.count = 1, .digests = {irx__work_digest("w")}};
    char name[200] = "";
    for (int i = 0; i < 2 * IRX__NOTES_MAX; i++) {
        memset(name, 'a' + i, sizeof name - 1);
        irx__row_notes_set(&notes, IRX__NOTE_FAILING, name, true, &(irx__note_facts){0, T, 1});
    }
    irx__row_notes_append(&notes, &words, IRX__WORK_LISTED_MAX);
    irx__row_notes_read(&notes, &words);
    assert_int_equal(notes.count, 2);
    assert_int_equal(strspn(notes.items[1].name, "b"), IRX__NOTE_NAME_MAX);
    for (words.count = 0; words.count < IRX__WORK_LISTED_MAX; words.count++) {
        words.digests[words.count] = UINT32_C(0xffffff00) | IRX__WORK_NOTE_MARK;
    }
    irx__row_notes_read(&notes, &words);
    irx__judge_note(&list, at(0), "web-1", notes.items);
    assert_string_equal(verdict(), "none");
}

static void between_ticks_only_the_jobs_are_judged(void **state)
{
    (void)state;
    const irx__tick_record r = daily(IRX_JOB_INTERRUPTED);
    facts.leaderless_ms = T;
    facts.is_between_ticks = true;
    assert_string_equal(election_at(60000), "none");
    assert_string_equal(job_at(60000, &r), "job-failed");
}

static const char *relayed(irx__problem_kind kind, const char *name, const char *own_feed)
{
    irx__row_notes notes = {0};
    irx__row_notes_add(&notes, irx__relayed_kind(kind), name, T);
    irx__judge_note(&list, at(0), "web-1", notes.items);
    irx__drop_relayed_feed(&list, own_feed);
    return verdict();
}

static void a_relayed_problem_yields_to_the_feed_itself(void **state)
{
    (void)state;
    for (irx__problem_kind kind = IRX__PROBLEM_FEED_STOPPED; kind <= IRX__PROBLEM_JOB_MISSED;
         kind++) {
        assert_string_equal(relayed(kind, "f", "f2"), irx__problem_kind_text(kind));
    }
    assert_string_equal(relayed(IRX__PROBLEM_FEED_HUNG, "f", "f"), "none");
    assert_string_equal(relayed(IRX__PROBLEM_FEED_HUNG, "f", "g"), "feed-hung");
    assert_string_equal(remedy, "interrex check" PLACE " f");
    char cut[IRX__NOTE_NAME_MAX + 9] = "";
    memset(cut, 'f', sizeof cut - 1);
    assert_string_equal(relayed(IRX__PROBLEM_FEED_HUNG, cut, cut), "none");
    assert_string_equal(relayed(IRX__PROBLEM_FEED_HUNG, cut, "f"), "feed-hung");
    assert_string_equal(remedy, "interrex check" PLACE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(a_failover_is_no_problem_but_a_vacancy_is, reset),
        cmocka_unit_test_setup(candidates_that_await_a_lease_are_not_to_be_restarted, reset),
        cmocka_unit_test_setup(only_a_written_lease_ends_a_refusal_of_writes, reset),
        cmocka_unit_test_setup(a_failure_lasts_until_a_run_is_done, reset),
        cmocka_unit_test_setup(a_new_leader_has_time_to_repeat_an_interrupted_run, reset),
        cmocka_unit_test_setup(repeated_interruptions_last_through_elections_and_runs, reset),
        cmocka_unit_test_setup(runs_that_hang_are_overdue_but_long_ones_are_not, reset),
        cmocka_unit_test_setup(a_failure_keeps_its_beginning_and_shows_the_latest_error, reset),
        cmocka_unit_test_setup(a_missed_tick_lasts_until_the_job_runs, reset),
        cmocka_unit_test_setup(an_overdue_job_has_the_remedy_for_its_cause_unless_paused, reset),
        cmocka_unit_test_setup(only_an_unusually_long_run_counts_as_skipping, reset),
        cmocka_unit_test_setup(a_stream_that_has_lost_entries_is_a_problem, reset),
        cmocka_unit_test_setup(due_jobs_that_no_worker_takes_are_a_problem_before_the_queue_is_full,
                               reset),
        cmocka_unit_test_setup(a_feed_has_its_worst_problem_and_an_idle_one_none, reset),
        cmocka_unit_test_setup(a_tick_needs_a_rerun_until_a_run_makes_up_for_it, reset),
        cmocka_unit_test_setup(partitions_may_move, reset),
        cmocka_unit_test_setup(a_remedy_quotes_names_and_has_no_credentials, reset),
        cmocka_unit_test_setup(notes_outlast_a_restart_and_ignore_a_deploy, reset),
        cmocka_unit_test_setup(a_conflict_that_is_found_again_under_each_leader_becomes_a_problem,
                               reset),
        cmocka_unit_test_setup(only_a_lasting_stall_is_a_problem, reset),
        cmocka_unit_test_setup(a_stall_is_reported_for_each_member_until_it_is_gone, reset),
        cmocka_unit_test_setup(notes_stay_within_their_room, reset),
        cmocka_unit_test_setup(between_ticks_only_the_jobs_are_judged, reset),
        cmocka_unit_test_setup(a_relayed_problem_yields_to_the_feed_itself, reset),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
