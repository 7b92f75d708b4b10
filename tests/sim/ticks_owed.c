/* Which ticks of a scheduled job run. Its period is 1000 ms, and its member starts at 10500 without a leader. */
#include "ticks_fixture.h"
#include "ticks_groups.h"

#include <inttypes.h>

enum { PERIOD = 1000, START = 10500, STEPS = 4 };
enum { WAIT = 1, SKIP = 2, RETRY = 4, CATCH_UP = 8, ATTEMPTS = 16, ELDER = 32, LEASE_WAIT = 64 };
enum { SAME, SELF, OTHER, NOBODY, OUTAGE, RETURN, READDED, NO_TIMER };

/* The application is blocked until `at`. Then its timer wakes, and the event happens. */
typedef struct step {
    int64_t at;
    int event;
    const char *runs; /* in seconds */
} step;

typedef struct row {
    const char *name;
    unsigned options;
    int64_t grace_ms;
    const char *record;
    step steps[STEPS];
} row;

#define RAN(tick, next, outcome)                                                                   \
    "'tick':" #tick ",'dueMs':" #next ",'at':" #tick ",'outcome':'" #outcome "'"
#define DONE "'rule':'r'," RAN(8000, 9000, done)
#define CUT "'rule':'r'," RAN(8000, 9000, interrupted)
#define RUNNING "'rule':'r'," RAN(8000, 9000, running)
#define FAILED "'rule':'r'," RAN(8000, 9000, failed)
#define CURRENT "'rule':'r'," RAN(10000, 11000, done)
#define OLD "'rule':'r'," RAN(6000, 7000, running)
#define RESPELLED(tick, next, outcome) "'rule':'R'," RAN(tick, next, outcome)
#define QUEUED(tick) ",'queuedUntil':20000,'queued':" #tick

/* clang-format off */
#define ALONE(runs) {{START, SELF, runs}}
#define SUCCEEDS(runs) {{START, OTHER, ""}, {START + 10, SELF, runs}}
#define BLOCKED(runs) {{START, SELF, ""}, {13200, SAME, runs}}

static const row rows[] = {
    {"each tick runs once, when it is due", 0, 0, NULL,
     {{10999, SELF, ""}, {11000, SAME, "11"}, {11001, SAME, ""}, {12040, SAME, "12"}}},
    {"a successor runs the tick that waits", 0, 0, NULL,
     {{START, OTHER, ""}, {11000, SAME, ""}, {11500, SELF, "11"}}},
    {"a new job that is blocked at once loses no tick", WAIT, 0, NULL,
     {{START, SELF, ""}, {13200, SAME, "11 12 13"}}},
    {"a tick waits for the first leader", 0, 0, NULL, {{11000, SAME, ""}, {11100, SELF, "11"}}},
    {"that tick follows the retry", RETRY, 0, "'rule':'r'," RAN(10000, 11000, interrupted),
     {{11000, SAME, ""}, {11100, SELF, "10 11"}}},
    {"that tick follows those that another leader left", 0, 0, DONE,
     {{11000, SAME, ""}, {11100, OTHER, ""}, {11200, SELF, "9 10 11"}}},
    {"with skip, only the latest of a backlog runs", SKIP, 0, CURRENT,
     {{START, OTHER, ""}, {13100, SELF, "13"}}},

    {"a tick at the end of its grace is made up", 0, 500, DONE, ALONE("10")},
    {"a tick beyond its grace is not", 0, 499, DONE, ALONE("")},
    {"a wait for a lease extends the grace", LEASE_WAIT, 100, DONE, ALONE("10")},
    {"catchUp makes up a tick however late", CATCH_UP, 100, DONE, ALONE("10")},
    {"a new job has nothing to catch up", CATCH_UP | WAIT, 0, NULL, ALONE("")},
    {"a successor leaves an expired tick", 0, 100, CURRENT,
     {{START, OTHER, ""}, {11000, SAME, ""}, {11500, SELF, ""}}},
    {"with catchUp it runs it", CATCH_UP, 100, CURRENT,
     {{START, OTHER, ""}, {11000, SAME, ""}, {11500, SELF, "11"}}},
    {"so does a leader that outlasts an outage", CATCH_UP, 100, CURRENT,
     {{START, SELF, ""}, {10900, OUTAGE, ""}, {11000, SAME, ""}, {11500, RETURN, "11"}}},

    {"a blocked leader runs only the latest tick", 0, 0, CURRENT, BLOCKED("13")},
    {"with skip too", SKIP, 0, CURRENT, BLOCKED("13")},
    {"even beyond its grace", 0, 100, CURRENT, BLOCKED("13")},
    {"with wait it runs all", WAIT, 0, CURRENT, BLOCKED("11 12 13")},
    {"with retry it runs all", RETRY, 0, CURRENT, BLOCKED("11 12 13")},
    {"a frozen leader that is elected again runs all", 0, 0, CURRENT,
     {{START, SELF, ""}, {START, NOBODY, ""}, {13200, SELF, "11 12 13"}}},
    {"a frozen standby runs those within its grace", 0, 1200, CURRENT,
     {{START, OTHER, ""}, {13200, SELF, "12 13"}}},
    {"a tick runs although its timer never fires", 0, 0, CURRENT,
     {{START, SELF, ""}, {21500, NO_TIMER, "21"}}},
    {"a clock that is set back repeats no tick", WAIT, 0, CURRENT,
     {{11000, SELF, "11"}, {10900, SAME, ""}, {11000, SAME, ""}, {12000, SAME, "12"}}},

    {"a successor runs the ticks that its leader had not reached", 0, 0, DONE, SUCCEEDS("9 10")},
    {"so does a new leader with an older candidate", ELDER, 0, DONE, ALONE("9 10")},
    {"after a downtime, only the latest tick runs", 0, 0, DONE, ALONE("10")},
    {"a changed schedule makes up only its latest tick", WAIT | CATCH_UP, 0,
     "'rule':'hourly'," RAN(6000, 7000, done), SUCCEEDS("10")},
    {"and none if the former one has missed nothing", WAIT | CATCH_UP, 0,
     "'rule':'hourly'," RAN(8000, 20000, done), SUCCEEDS("")},

    {"a respelled schedule catches up, once", CATCH_UP, 100, RESPELLED(9000, 10000, done),
     {{START, SELF, "10"}, {10600, OTHER, ""}, {10700, SELF, ""}, {11000, SAME, "11"}}},
    {"a respelled schedule makes up a tick within grace", 0, 500, RESPELLED(9000, 10000, done),
     ALONE("10")},
    {"a respelled schedule leaves one beyond grace", 0, 499, RESPELLED(9000, 10000, done), ALONE("")},
    {"a respelled schedule catches up on a successor", CATCH_UP, 100, RESPELLED(9000, 10000, done),
     {{START, OTHER, ""}, {10900, SELF, "10"}}},
    {"a respelled schedule catches up after the retry", WAIT | RETRY | CATCH_UP, 100,
     RESPELLED(9000, 10000, interrupted), ALONE("9 10")},
    {"a respelled schedule repeats no tick", CATCH_UP, 0, RESPELLED(10000, 11000, done), ALONE("")},
    {"a respelled schedule repeats none that is still named as next", CATCH_UP, 0,
     RESPELLED(10000, 10000, done), ALONE("")},
    {"a respelled schedule runs no skipped tick", CATCH_UP, 0,
     RESPELLED(9000, 10000, done) ",'skipped':10000", ALONE("")},
    {"a respelled schedule runs no paused tick", CATCH_UP, 0,
     RESPELLED(9000, 10000, done) ",'paused':9500", ALONE("")},
    {"a moved schedule waits for its next tick if that is nearer to the promised one", WAIT | CATCH_UP, 100,
     RESPELLED(9700, 10700, done), ALONE("")},
    {"otherwise it catches up", WAIT | CATCH_UP, 100, RESPELLED(9400, 10400, done), ALONE("10")},
    {"also if both are equally near", WAIT | CATCH_UP, 100, RESPELLED(9500, 10500, done), ALONE("10")},
    {"also where it has expired on a standby", CATCH_UP, 100, RESPELLED(10400, 11400, done),
     {{START, OTHER, ""}, {11000, SAME, ""}, {11300, SELF, "11"}}},
    {"one that was moved later catches up", CATCH_UP, 100, RESPELLED(8800, 9800, done), ALONE("10")},
    {"a respelled schedule catches up after several ticks", CATCH_UP, 100, RESPELLED(6000, 7000, done),
     {{START, SELF, "10"}, {10600, OTHER, ""}, {10700, SELF, ""}, {11000, SAME, "11"}}},

    {"retry repeats a run whose runner has died", RETRY, 0, RUNNING, ALONE("8 10")},
    {"retry repeats an interrupted run", RETRY, 0, CUT, ALONE("8 10")},
    {"retry does not repeat a failed run", RETRY, 0, FAILED, ALONE("10")},
    {"without retry no run is repeated", 0, 0, CUT, ALONE("10")},
    {"retry repeats a run of another schedule", RETRY, 0,
     "'rule':'hourly'," RAN(8000, 20000, interrupted), ALONE("8")},
    {"retry leaves a run without a schedule", RETRY, 0, RAN(8000, 9000, interrupted), ALONE("")},
    {"retry leaves a tick in the future", RETRY, 0, "'rule':'r'," RAN(12000, 13000, interrupted),
     ALONE("")},
    {"a pause drops the retry of an older tick", RETRY, 0, CUT ",'paused':8500,'resumed':9500",
     ALONE("10")},
    {"after a downtime, catchUp replaces the retry", RETRY | CATCH_UP, 0, CUT, ALONE("10")},
    {"a successor repeats the unfinished tick first", RETRY, 0, RUNNING, SUCCEEDS("8 9 10")},

    {"with wait, the ticks of a downtime run", WAIT, 0, DONE, ALONE("9 10")},
    {"but only within their grace", WAIT, 1400, DONE, ALONE("10")},
    {"they follow a run without an end", WAIT, 0, CUT, ALONE("9 10")},
    {"they follow a manual run", WAIT, 0, DONE ",'manual':{'outcome':'done','at':8500,'ms':700}",
     ALONE("9 10")},
    {"they follow the retry", WAIT | RETRY | CATCH_UP, 0, CUT, ALONE("8 9 10")},
    {"they follow the next attempt", WAIT | ATTEMPTS, 0, FAILED ",'again':9000", ALONE("8 9 10")},
    {"also if a deploy has raised the attempt", WAIT | ATTEMPTS, 0,
     FAILED ",'again':9000,'attempt':2", ALONE("8 9 10")},
    {"a retry brings no expired ticks with it", WAIT | RETRY, 600, OLD, SUCCEEDS("6 10")},
    {"ticks behind a run outlast their grace", WAIT | RETRY, 600, OLD QUEUED(7000),
     SUCCEEDS("6 7 8 9 10")},
    {"but none before them does", WAIT | ELDER, 600, OLD QUEUED(9000), ALONE("9 10")},
    {"they outlast a short downtime", WAIT, 100, OLD QUEUED(8000), ALONE("8 9 10")},
    {"and a leader that left them", WAIT, 100, OLD QUEUED(9000),
     {{START, OTHER, ""}, {10600, OTHER, ""}, {10900, SELF, "9 10"}}},
    {"a job that no longer waits leaves them", 0, 600, OLD QUEUED(7000), SUCCEEDS("10")},
    {"a job that is added again continues", WAIT, 0, CURRENT,
     {{START, SELF, ""}, {13200, READDED, "11 12 13"}}},
};
/* clang-format on */

static struct {
    const row *row;
    const request *plan;
    int64_t fired;
    uint64_t term;
    char runs[64];
} s;

static int64_t latest(void)
{
    return f.facts.wall_ms / PERIOD * PERIOD;
}

static const request *ask(irx_once_mode mode, int64_t tick, int64_t next)
{
    const unsigned options = s.row->options;
    const irx_once once = {.mode = mode,
                           .tick = tick,
                           .next = next,
                           .schedule = "r",
                           .grace_ms = s.row->grace_ms,
                           .retry = options & (RETRY | ATTEMPTS)};
    return submit(once, options & WAIT   ? IRX_OVERLAP_WAIT
                        : options & SKIP ? IRX_OVERLAP_SKIP
                                         : IRX_OVERLAP_ALLOW);
}

static void declare(void)
{
    s.plan = ask(IRX_ONCE_SCHEDULE, latest(), latest() + PERIOD);
}

static bool ask_for_owed(void)
{
    irx_owed owed;
    if (s.plan->is_open) {
        return false;
    }
    assert_true(irx__ticks_owed(f.ticks, s.plan->ticket, &owed));
    if (owed.again) {
        ask(IRX_ONCE_RUN, owed.again, owed.next ? owed.next : latest() + PERIOD);
    }
    for (int64_t tick = (owed.from + PERIOD - 1) / PERIOD * PERIOD; tick < owed.until;
         tick += PERIOD) {
        ask(IRX_ONCE_RUN, tick, tick + PERIOD);
    }
    declare();
    return true;
}

static bool finish_earliest_run(void)
{
    const irx__run *run = irx__first_run(irx__job_get(f.ticks, "a"));
    while (run && run->state != IRX__RUN_RUNNING) {
        run = irx__next_run(run);
    }
    if (!run) {
        return false;
    }
    const size_t length = strlen(s.runs);
    snprintf(s.runs + length, sizeof s.runs - length, "%s%" PRId64, length ? " " : "",
             run->due.tick / PERIOD);
    assert_int_equal(complete_request(run->call.cookie), 0);
    return true;
}

static void take_step(const step *next)
{
    if (next->event == READDED) {
        ASK(.mode = IRX_ONCE_UNSCHEDULE);
    }
    pass_time(next->at - f.facts.wall_ms);
    f.facts.wall_ms = next->at;
    if (latest() > s.fired && next->event != READDED && next->event != NO_TIMER) {
        ask(IRX_ONCE_RUN, latest(), latest() + PERIOD);
    }
    s.fired = latest();
    switch (next->event) {
    case SELF: lead(++s.term); break;
    case OTHER: follow(++s.term); break;
    case NOBODY: follow(0); break;
    case OUTAGE: f.page_term = 0; break;
    case RETURN: lead(s.term); break;
    case READDED: declare(); break;
    default: break;
    }
    s.runs[0] = '\0';
    while (ask_for_owed() || finish_earliest_run()) {
    }
    assert_string_equal(s.runs, next->runs);
}

static void run_row(void **state)
{
    char page[512];
    s.row = *state;
    s.term = TERM;
    replace_member();
    f.facts.wall_ms = START;
    f.facts.has_elder = s.row->options & ELDER;
    f.facts.waited_ms = s.row->options & LEASE_WAIT ? 400 : 0;
    f.facts.waited_until_ms = f.facts.now_ms;
    f.limits.catch_up = s.row->options & CATCH_UP;
    f.limits.attempts = s.row->options & ATTEMPTS ? 2 : 0;
    follow(0);
    if (s.row->record) {
        snprintf(page, sizeof page, "{'a':{%s,'term':1,'attempt':1}}", s.row->record);
        set_page(page);
    }
    s.fired = latest();
    declare();
    for (size_t i = 0; i < STEPS && s.row->steps[i].runs; i++) {
        take_step(&s.row->steps[i]);
    }
}

int run_owed_cases(void)
{
    struct CMUnitTest tests[sizeof rows / sizeof rows[0]];
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        tests[i] =
            (struct CMUnitTest){rows[i].name, run_row, begin_case, end_case, (void *)&rows[i]};
    }
    return cmocka_run_group_tests(tests, NULL, NULL);
}
