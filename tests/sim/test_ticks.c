/* The tick ledger that ships, in a simulated world: three members with schedules of their own, a store
 * that refuses, loses and delays writes, and a leadership that passes on, overlaps or is missing. What
 * is counted is the work: starts, ends and reports, as seen from outside. */
#include "cmocka_all.h"
#include "ticks/ticks.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    MEMBERS = 3,
    PAGES = 8,
    JOBS = 4,
    TICKS = 40,
    CALLS = 2048,
    FLIGHTS = 256,
    PAGE_BYTES = 760
};
enum { STEP_MS = 10, PERIOD_MS = 200, FAULTS_END_MS = 6000, END_MS = 12000, FIRST_RETRIED = 2 };
enum { HANDOVER = 1, REFUSE = 2, UNSURE = 4, DEPOSE = 8, CRASH = 16, PAUSE = 32, SKEW = 64 };
enum { BARE = 128 }; /* no fault: schedulers give no next tick and trust the leader, as node-cron */

#define EPOCH_MS INT64_C(1800000000000)
#define DAY_MS INT64_C(86400000)

typedef struct stored {
    uint64_t term;
    irx_version version;
    char text[PAGE_BYTES + 1];
} stored;

typedef struct call {
    irx_once once;
    int job;
    int index; /* of its tick; -1: one of a clock that is ahead */
    bool is_open;
    int code;
    uint32_t attempt;
    uint64_t term;
    int64_t ends_ms;  /* of its run; 0: none */
    int64_t again_ms; /* when its tick is asked for again; 0: never */
} call;

typedef struct member {
    irx__ticks *ticks;
    irx__tick_needs needs;
    stored views[PAGES]; /* `term` is that of its own claim */
    bool is_read[PAGES];
    bool is_claiming[PAGES];
    unsigned life;
    uint64_t term; /* of the leadership that it believes in */
    int64_t holds_until_ms;
    bool drains;
    bool stops;
    int64_t asleep_until_ms;
    int64_t skew_ms;
    int64_t asked;        /* the last tick */
    uint64_t writer_term; /* of the last leader that it saw with the ledger open */
    bool is_idle;         /* it has not opened the ledger */
    bool is_old;          /* of 504ac8a */
    call calls[CALLS];
    int call_count;
} member;

typedef struct flight {
    int64_t at_ms; /* 0: unused */
    enum { CLAIM, CLAIMED, WRITE, WRITTEN } kind;
    int who;
    unsigned life;
    size_t page;
    irx__write_outcome outcome;
    stored data;
} flight;

typedef struct tally {
    int starts;
    uint64_t attempts; /* as bits */
    bool is_finished;
    bool is_reported;
    bool is_asked;
    bool is_answered;
} tally;

static struct {
    uint64_t seed, random;
    unsigned faults;
    bool is_scripted; /* the test makes the calls, and passes the leadership on */
    int64_t now_ms;
    stored pages[PAGES];
    member members[MEMBERS];
    flight flights[FLIGHTS];
    int leader; /* -1: nobody */
    uint64_t term;
    int64_t elect_at_ms;
    int64_t refuses_until_ms;
    int64_t patience_ms;
    tally tallies[JOBS][TICKS];
    int reports;
    char report[IRX_ERROR_TEXT_MAX];
} w;

static const char *const names[JOBS] = {"first", "second", "third", "fourth"};

static int64_t draw(int64_t below)
{
    w.random = w.random * 6364136223846793005u + 1442695040888963407u;
    return (int64_t)(w.random >> 33) % below;
}

static bool happens(unsigned fault, int one_in)
{
    return (w.faults & fault) && w.now_ms < FAULTS_END_MS && draw(one_in) == 0;
}

#define CHECK(condition, job, index)                                                               \
    if (!(condition)) {                                                                            \
        fail_msg("seed %" PRIu64 ", faults %u, job %d, tick %d: %s", w.seed, w.faults, job, index, \
                 #condition);                                                                      \
    }

static int64_t tick_of(int index)
{
    return EPOCH_MS + (int64_t)index * PERIOD_MS;
}

/* ---- the store ------------------------------------------------------------------------------- */

static flight *send_off(const flight *what, int64_t after_ms)
{
    flight *free_one = w.flights;
    while (free_one->at_ms != 0) {
        assert_true(++free_one < w.flights + FLIGHTS);
    }
    *free_one = *what;
    free_one->at_ms = w.now_ms + after_ms;
    return free_one;
}

static flight from(const member *m, size_t page)
{
    return (flight){.who = (int)(m - w.members), .life = m->life, .page = page};
}

static irx__page_view look(void *owner, size_t page)
{
    const member *m = owner;
    const stored *view = &m->views[page];
    return (irx__page_view){m->is_read[page], view->term, view->version, view->text,
                            strlen(view->text)};
}

static void write_page(void *owner, size_t page, const char *text, size_t length)
{
    const member *m = owner;
    flight write = from(m, page);
    assert_true(length <= PAGE_BYTES);
    memcpy(write.data.text, text, length);
    write.data.term = m->views[page].term;
    write.kind = WRITE;
    if (!happens(UNSURE, 12)) {
        send_off(&write, 1 + draw(20));
        return;
    }
    write.outcome = IRX__WRITE_UNKNOWN;
    if (draw(3) > 0) { /* it lands, before the member gives up or long after */
        send_off(&write, draw(2) ? 1 : 50 + draw(400));
    }
    write.kind = WRITTEN;
    send_off(&write, 30);
}

static void release(void *owner, size_t page)
{
    ((member *)owner)->views[page].term = 0;
}

static void apply(flight *f)
{
    stored *page = &w.pages[f->page];
    const bool refuses = w.now_ms < w.refuses_until_ms;
    if (f->kind == CLAIM) {
        page->term += !refuses;
        f->data = *page;
        f->data.term = refuses ? 0 : page->term;
        f->kind = CLAIMED;
        send_off(f, 1 + draw(20));
        return;
    }
    const bool is_answered = f->outcome != IRX__WRITE_UNKNOWN;
    if (refuses || f->data.term != page->term) {
        f->outcome = refuses ? IRX__WRITE_REFUSED : IRX__WRITE_UNKNOWN;
    } else {
        f->data.version = (irx_version){page->term, page->version.index + 1};
        *page = f->data;
    }
    if (is_answered) {
        f->kind = WRITTEN;
        send_off(f, 1 + draw(20));
    }
}

static void answer(member *m, const flight *f)
{
    if (f->kind == CLAIMED) {
        m->is_claiming[f->page] = false;
        m->is_read[f->page] = true;
    }
    if (f->kind == CLAIMED || f->outcome == IRX__WRITE_CONFIRMED) {
        m->views[f->page] = f->data;
    }
    if (f->kind == WRITTEN) {
        irx__ticks_written(m->ticks, f->page, f->outcome, f->data.version);
    }
}

static void carry(void)
{
    for (flight *at = w.flights; at < w.flights + FLIGHTS; at++) {
        member *m = &w.members[at->who];
        const bool is_answer = at->kind == CLAIMED || at->kind == WRITTEN;
        if (at->at_ms == 0 || at->at_ms > w.now_ms ||
            (is_answer && w.now_ms < m->asleep_until_ms)) {
            continue;
        }
        flight f = *at;
        at->at_ms = 0;
        if (!is_answer) {
            apply(&f);
        } else if (f.life == m->life) {
            answer(m, &f);
        }
    }
}

/* As runtime/pages.c does. An owner hears late that it was overtaken. */
static void tend_pages(member *m, bool owns)
{
    assert_true(m->needs.pages <= PAGES);
    for (size_t i = 0; i < m->needs.pages; i++) {
        if (m->views[i].term > 0 && (!owns || (m->views[i].term != w.pages[i].term && !draw(8)))) {
            m->views[i].term = 0;
        }
        if (m->views[i].term > 0 || m->is_claiming[i]) {
            continue;
        }
        if (owns) {
            flight claim = from(m, i);
            m->is_claiming[i] = true;
            send_off(&claim, 1 + draw(20));
        } else if (draw(2)) {
            m->views[i] = w.pages[i];
            m->views[i].term = 0;
            m->is_read[i] = true;
            if (w.leader >= 0 && w.members[w.leader].views[0].term > 0) {
                m->writer_term = w.term;
            }
        }
    }
}

/* ---- members --------------------------------------------------------------------------------- */

static irx__lock_state grant_lock(void *owner, const char *job, void *cookie, void **lock,
                                  irx_error *why)
{
    (void)job, (void)cookie, (void)why;
    *lock = owner;
    return IRX__LOCK_HELD;
}

static void unlock(void *owner, void *lock)
{
    (void)owner, (void)lock;
}

static irx__tick_facts facts_of(const member *m)
{
    const bool holds = w.now_ms < m->holds_until_ms;
    const bool is_silent = !holds && w.leader >= 0 && m->writer_term != w.term;
    return (irx__tick_facts){
        .now_ms = w.now_ms,
        .wall_ms = EPOCH_MS + w.now_ms + m->skew_ms,
        .leads = holds && !m->drains,
        .holds = holds,
        .is_stopping = m->stops,
        .token.term = m->term,
        .leader_term = holds          ? m->term
                       : w.leader < 0 ? 0
                                      : w.term,
        .leader_is_silent = is_silent,
        .leader_is_old = is_silent && w.members[w.leader].is_old,
        .patience_ms = w.patience_ms,
        .label = "member",
    };
}

static void hear(void *owner, const irx_error *what)
{
    char text[IRX__TICK_TEXT_SIZE], name[32];
    const member *m = owner;
    if (m->stops && w.now_ms >= m->holds_until_ms) {
        return; /* its application has seen the last event */
    }
    w.reports++;
    memcpy(w.report, what->text, sizeof w.report);
    for (int job = 0; job < JOBS; job++) {
        snprintf(name, sizeof name, "job \"%s\": tick ", names[job]);
        const char *first = strstr(what->text, name), *end = strstr(what->text, "others before ");
        bool is_within = false;
        for (int i = 0; first && i < TICKS; i++) {
            const size_t length = strlen(irx__tick_text(tick_of(i), text));
            is_within =
                is_within && end && strncmp(end + strlen("others before "), text, length) != 0;
            is_within = is_within || strncmp(first + strlen(name), text, length) == 0;
            w.tallies[job][i].is_reported |= is_within;
        }
    }
}

static void settle(void *owner, void *cookie, const irx_event *event)
{
    const member *m = owner;
    call *c = cookie;
    assert_true(c->is_open);
    c->is_open = false;
    c->code = event->error.code;
    c->attempt = event->attempt;
    if (c->code != 0) {
        hear(owner, &event->error);
    }
    if (c->index >= 0) {
        w.tallies[c->job][c->index].is_answered = true;
    }
    if (event->attempt == 0) {
        return;
    }
    CHECK(w.now_ms < m->holds_until_ms && event->token.term == m->term, c->job, c->index);
    c->term = m->term;
    c->ends_ms = w.now_ms + 1 + draw(draw(8) == 0 ? 2 * PERIOD_MS : 50);
    if (c->index >= 0) {
        tally *t = &w.tallies[c->job][c->index];
        CHECK(c->once.retry || t->starts == 0, c->job, c->index);
        CHECK(!(t->attempts >> event->attempt & 1), c->job, c->index);
        t->starts++;
        t->attempts |= UINT64_C(1) << event->attempt;
    }
}

static call *ask(member *m, int job, irx_once once)
{
    assert_true(m->call_count < CALLS);
    call *c = &m->calls[m->call_count++];
    const int64_t index = (once.tick - EPOCH_MS) / PERIOD_MS;
    once.job = once.job ? once.job : names[job];
    *c = (call){once, job, index >= 0 && index < TICKS ? (int)index : -1, .is_open = true};
    if (c->index >= 0) {
        w.tallies[job][index].is_asked = true;
    }
    assert_int_equal(irx__once_check(&once, NULL), 0);
    assert_int_equal(irx__ticks_begin(m->ticks, &once, IRX_OVERLAP_ALLOW, (uint64_t)m->call_count,
                                      c, w.now_ms, NULL),
                     0);
    return c;
}

/* Timers that are late together fire in any order. */
static void follow_schedule(member *m)
{
    const int64_t due = (EPOCH_MS + w.now_ms + m->skew_ms) / PERIOD_MS * PERIOD_MS;
    if (due <= m->asked || w.now_ms + m->skew_ms % DAY_MS >= (int64_t)TICKS * PERIOD_MS) {
        return;
    }
    for (int64_t tick = due; tick > (m->asked ? m->asked : due - 1); tick -= PERIOD_MS) {
        for (int job = 0; job < JOBS; job++) {
            const irx_once bare = {.tick = tick, .trust_leader = true};
            const irx_once told = {
                .tick = tick, .next = tick + PERIOD_MS, .retry = job >= FIRST_RETRIED};
            ask(m, job, w.faults & BARE ? bare : told);
        }
    }
    m->asked = due;
}

static void end_runs(member *m, const irx__tick_facts *facts)
{
    for (int i = 0; i < m->call_count; i++) {
        call *c = &m->calls[i];
        if (c->again_ms > 0 && c->again_ms <= w.now_ms) {
            c->again_ms = 0;
            ask(m, c->job, c->once);
        }
        if (c->ends_ms == 0 || c->ends_ms > w.now_ms) {
            continue;
        }
        c->ends_ms = 0;
        /* A function that has lost its leadership returns early. */
        if (facts->holds && c->term == m->term && c->index >= 0) {
            w.tallies[c->job][c->index].is_finished = true;
        }
        if (irx__ticks_end(m->ticks, (uint64_t)i + 1, IRX_JOB_DONE, facts) != 0 && c->once.retry) {
            c->again_ms = w.now_ms + draw(60);
        }
    }
}

static void restart(member *m)
{
    const irx__tick_port port = {m, look, write_page, release, settle, hear, grant_lock, unlock};
    irx__ticks_free(m->ticks, NULL);
    m->ticks = irx__ticks_new(&port, PAGE_BYTES);
    m->life++;
    m->call_count = 0;
    m->asked = m->holds_until_ms = 0;
    m->needs = (irx__tick_needs){0};
    memset(m->views, 0, sizeof m->views);
    memset(m->is_read, 0, sizeof m->is_read);
    memset(m->is_claiming, 0, sizeof m->is_claiming);
}

/* ---- leadership and faults ------------------------------------------------------------------- */

static void elect(int who)
{
    member *m = &w.members[who];
    w.leader = who;
    m->term = ++w.term;
    m->holds_until_ms = INT64_MAX;
    m->drains = false;
}

/* The leader goes on believing in it for a while. */
static void depose(int64_t believes_ms)
{
    w.members[w.leader].holds_until_ms = w.now_ms + believes_ms;
    w.leader = -1;
    w.elect_at_ms = w.now_ms + draw(3) * draw(300);
}

static void disturb(void)
{
    const int who = (int)draw(MEMBERS);
    member *m = &w.members[who], *leader = w.leader < 0 ? NULL : &w.members[w.leader];
    if (happens(REFUSE, 150)) {
        w.refuses_until_ms = w.now_ms + draw(600);
    }
    if (!leader) {
        const bool is_sound = m->skew_ms < DAY_MS || w.now_ms < FAULTS_END_MS - 1000;
        if (w.now_ms >= w.elect_at_ms && w.now_ms >= m->asleep_until_ms && is_sound) {
            elect(who);
        }
    } else if (leader->drains && !leader->needs.is_busy) {
        depose(0);
    } else if (happens(HANDOVER, 80) ||
               (leader->skew_ms >= DAY_MS && w.now_ms > FAULTS_END_MS - 1000)) {
        leader->drains = true;
    } else if (happens(DEPOSE, 80)) {
        depose(draw(2) * draw(400));
    } else if (happens(CRASH, 40)) {
        if (m == leader) {
            depose(0);
        }
        restart(m);
        m->asleep_until_ms = w.now_ms + draw(500);
    } else if (happens(PAUSE, 60)) {
        m->asleep_until_ms = w.now_ms + 100 + draw(700);
        if (m == leader) {
            depose(50);
        }
    }
}

static void run_for(int64_t ms)
{
    for (const int64_t end_ms = w.now_ms + ms; w.now_ms < end_ms; w.now_ms += STEP_MS) {
        if (!w.is_scripted) {
            disturb();
        }
        carry();
        for (member *m = w.members; m < w.members + MEMBERS; m++) {
            if (w.now_ms < m->asleep_until_ms || m->is_idle) {
                continue;
            }
            const irx__tick_facts facts = facts_of(m);
            if (!w.is_scripted) {
                follow_schedule(m);
            }
            end_runs(m, &facts);
            m->needs = irx__ticks_advance(m->ticks, &facts);
            tend_pages(m, facts.leads || (facts.holds && m->needs.is_busy) || m->needs.resets);
        }
    }
}

static int end_world(void **state)
{
    (void)state;
    for (int i = 0; i < MEMBERS; i++) {
        irx__ticks_free(w.members[i].ticks, NULL);
        w.members[i].ticks = NULL;
    }
    return 0;
}

static void begin_world(uint64_t seed, unsigned faults)
{
    end_world(NULL);
    memset(&w, 0, sizeof w);
    w.seed = w.random = seed;
    w.faults = faults;
    w.now_ms = 1;
    /* A leader here outlives refused writes, and stays silent meanwhile. A real one is deposed. */
    w.patience_ms = faults & CRASH ? PERIOD_MS : FAULTS_END_MS;
    for (int i = 0; i < MEMBERS; i++) {
        restart(&w.members[i]);
        w.members[i].skew_ms = draw(3) * draw(PERIOD_MS);
    }
    w.members[0].skew_ms = 0;
    w.members[MEMBERS - 1].skew_ms += faults & SKEW ? DAY_MS : 0;
    for (member *m = w.members; m < w.members + MEMBERS; m++) {
        m->asked = tick_of(-1) + m->skew_ms / DAY_MS * DAY_MS;
    }
    elect(0);
}

/* Runs seeded worlds, and hands each asked tick to `check`. */
static void explore(unsigned faults, void (*check)(int job, int index, const tally *t))
{
    const char *share = getenv("INTERREX_SEEDS");
    const uint64_t seeds = share ? strtoull(share, NULL, 10) : 400;
    for (uint64_t seed = 1; seed <= (seeds < 30 ? 30 : seeds > 4000 ? 4000 : seeds); seed++) {
        begin_world(seed, faults);
        run_for(END_MS);
        for (int job = 0; job < JOBS; job++) {
            bool has_begun = false; /* nothing says that a job existed before its first record */
            for (int i = 0; i < TICKS; i++) {
                const tally *t = &w.tallies[job][i];
                has_begun = has_begun || t->starts > 0 || !(faults & CRASH);
                if (has_begun && t->is_asked) {
                    check(job, i, t);
                }
            }
            CHECK(w.tallies[job][TICKS - 1].starts == 1, job, TICKS - 1);
        }
    }
}

/* ---- seeded worlds --------------------------------------------------------------------------- */

static void runs_exactly_once(int job, int index, const tally *t)
{
    CHECK(t->starts == 1 && t->is_finished && !t->is_reported, job, index);
}

static void handovers_and_refused_writes_cost_no_tick(void **state)
{
    (void)state;
    explore(HANDOVER | REFUSE, runs_exactly_once);
}

static void writes_of_unknown_outcome_cost_no_tick(void **state)
{
    (void)state;
    explore(UNSURE | REFUSE, runs_exactly_once);
}

static void finishes_with_retry(int job, int index, const tally *t)
{
    CHECK(t->is_finished || (job < FIRST_RETRIED && t->is_reported), job, index);
}

static void with_retry_every_tick_is_finished(void **state)
{
    (void)state;
    explore(HANDOVER | REFUSE | UNSURE | DEPOSE | PAUSE, finishes_with_retry);
}

static void is_accounted_for(int job, int index, const tally *t)
{
    CHECK(t->is_reported || t->is_finished, job, index);
}

static void no_fault_doubles_a_tick_or_loses_one_unreported(void **state)
{
    (void)state;
    explore(HANDOVER | REFUSE | UNSURE | DEPOSE | PAUSE | CRASH, is_accounted_for);
}

static void handovers_cost_no_tick_of_a_scheduler_that_trusts_the_leader(void **state)
{
    (void)state;
    explore(BARE | HANDOVER | REFUSE, runs_exactly_once);
}

/* Without a next tick, nothing is left of one whose every caller crashed while it waited. */
static void is_accounted_for_once_answered(int job, int index, const tally *t)
{
    CHECK(t->is_reported || t->is_finished || !t->is_answered, job, index);
}

static void without_a_next_tick_no_call_ends_in_a_silent_loss(void **state)
{
    (void)state;
    explore(BARE | HANDOVER | REFUSE | UNSURE | DEPOSE | PAUSE | CRASH,
            is_accounted_for_once_answered);
}

/* The member that is ahead takes the ticks between for missed, and says so. */
static void starts_once(int job, int index, const tally *t)
{
    CHECK(t->starts == 1, job, index);
}

static void a_clock_a_day_ahead_silences_no_job(void **state)
{
    (void)state;
    explore(HANDOVER | SKEW, starts_once);
}

/* ---- scripts --------------------------------------------------------------------------------- */

static int begin_script(void **state)
{
    (void)state;
    begin_world(1, 0);
    w.is_scripted = true;
    return 0;
}

static const call *outcome(int who, irx_once once)
{
    const call *c = ask(&w.members[who], 0, once);
    run_for(500);
    return c;
}

static void hand_to(int who)
{
    depose(0);
    elect(who);
}

static void a_tick_that_a_later_one_overtook_is_reported(void **state)
{
    (void)state;
    assert_int_equal(outcome(0, (irx_once){.tick = 1})->attempt, 1);
    const call *waiting = outcome(1, (irx_once){.tick = 2});
    assert_true(waiting->is_open);
    assert_int_equal(outcome(0, (irx_once){.tick = 3})->attempt, 1);
    assert_false(waiting->is_open);
    assert_string_equal(w.report,
                        "job \"first\": tick 2 was missed: a later tick was started first");
    assert_int_equal(outcome(1, (irx_once){.tick = 1})->attempt, 0);
    assert_int_equal(w.reports, 1);
}

static void a_member_that_saw_none_of_the_runs_reports_the_gaps(void **state)
{
    (void)state;
    w.members[1].is_idle = true;
    for (int64_t tick = 20; tick <= 400; tick += 10) {
        if (tick != 50 && tick != 80 && tick != 90) {
            assert_int_equal(outcome(0, (irx_once){.tick = tick})->attempt, 1);
        }
    }
    w.members[1].is_idle = false;
    for (int64_t tick = 10; tick <= 400; tick += 10) {
        const int before = w.reports;
        assert_false(outcome(1, (irx_once){.tick = tick})->is_open);
        assert_int_equal(w.reports - before, tick == 10 || tick == 50 || tick == 80 || tick == 90);
    }
}

static void a_tick_before_the_first_record_is_reported(void **state)
{
    (void)state;
    assert_true(outcome(1, (irx_once){.tick = 1, .next = 2})->is_open);
    assert_int_equal(outcome(0, (irx_once){.tick = 2, .next = 3})->attempt, 1);
    assert_non_null(strstr(w.report, "tick 1 was missed"));
}

static void a_silent_leader_is_trusted_only_if_it_is_old(void **state)
{
    (void)state;
    w.members[0].is_idle = w.members[0].is_old = true;
    assert_false(outcome(1, (irx_once){.tick = 1, .trust_leader = true})->is_open);
    assert_int_equal(w.reports, 0);

    w.members[2].is_idle = true;
    hand_to(2);
    const call *left = outcome(1, (irx_once){.tick = 2, .trust_leader = true});
    assert_true(left->is_open);
    run_for(w.patience_ms);
    assert_true(!left->is_open && left->code == 0);
    assert_non_null(strstr(w.report, "tick 2 was not recorded: the leader does not use the job"));

    const call *kept = outcome(1, (irx_once){.tick = 3, .trust_leader = true});
    hand_to(1);
    run_for(500);
    assert_int_equal(kept->attempt, 1);
}

static void a_future_tick_is_ignored_but_earlier_ones_stay_covered(void **state)
{
    (void)state;
    assert_int_equal(outcome(0, (irx_once){.tick = EPOCH_MS - 2000})->attempt, 1);
    assert_int_equal(outcome(0, (irx_once){.tick = EPOCH_MS + DAY_MS})->attempt, 1);
    assert_int_equal(outcome(0, (irx_once){.tick = EPOCH_MS + DAY_MS + 1000})->attempt, 1);
    assert_int_equal(outcome(0, (irx_once){.tick = EPOCH_MS - 2000})->attempt, 0);
    assert_int_equal(outcome(0, (irx_once){.tick = EPOCH_MS - 1000})->attempt, 1);
    assert_non_null(strstr(w.report, "2027-01-16T08:00:01Z is recorded, but lies in the future"));
}

static void a_job_on_a_later_page_is_not_placed_again(void **state)
{
    (void)state;
    static const char *const jobs[] = {"a", "b", "c"};
    for (int i = 0; i < 3; i++) {
        assert_int_equal(outcome(0, (irx_once){.job = jobs[i], .tick = 7})->attempt, 1);
    }
    assert_non_null(strstr(w.pages[1].text, "\"c\""));
    assert_false(outcome(2, (irx_once){.job = "a", .mode = IRX_ONCE_RESET})->is_open);
    assert_null(strstr(w.pages[0].text, "\"a\""));
    restart(&w.members[1]);
    hand_to(1);
    assert_int_equal(outcome(1, (irx_once){.job = "c", .tick = 7})->attempt, 0);
    assert_int_equal(outcome(1, (irx_once){.job = "a", .tick = 7})->attempt, 1);
}

static void store(const char *text)
{
    w.pages[0].version.index++;
    snprintf(w.pages[0].text, sizeof w.pages[0].text, "%s", text);
}

static void records_of_504ac8a_are_read_and_written(void **state)
{
    (void)state;
    store("{\"first\":{\"rule\":\"r\",\"dueMs\":200},\"other\":{\"rule\":\"s\",\"dueMs\":9}}");
    assert_int_equal(outcome(0, (irx_once){.tick = 100, .next = 200, .schedule = "r"})->attempt, 0);
    const irx_once late = {.tick = 300, .next = 400, .schedule = "r", .mode = IRX_ONCE_CATCH_UP};
    assert_int_equal(outcome(0, late)->attempt, 1);
    assert_non_null(strstr(w.report, "tick 200 was missed, as were any others before 300"));
    assert_non_null(strstr(w.pages[0].text, "{\"first\":{\"rule\":\"r\",\"dueMs\":400,"));
    assert_non_null(strstr(w.pages[0].text, "\"other\":{\"rule\":\"s\",\"dueMs\":9}"));
}

static void a_page_that_504ac8a_filled_still_takes_ticks(void **state)
{
    (void)state;
    char text[PAGE_BYTES];
    snprintf(text, sizeof text,
             "{\"first\":{\"rule\":\"r\",\"dueMs\":200},\"%0680d\":{\"dueMs\":9}}", 0);
    store(text);
    const irx_once once = {.tick = 200, .next = 300, .schedule = "r"};
    assert_int_equal(outcome(0, once)->attempt, 1);
    hand_to(1);
    assert_int_equal(outcome(1, once)->attempt, 0);
}

static void a_full_page_loses_its_steps_before_its_runners(void **state)
{
    (void)state;
    char text[PAGE_BYTES];
    snprintf(text, sizeof text, "{\"first\":{\"outcome\":\"done\"},\"%0610d\":{\"dueMs\":9}}", 0);
    store(text);
    for (int64_t tick = 1; tick < 1000; tick *= 2) {
        assert_int_equal(outcome(0, (irx_once){.tick = tick})->attempt, 1);
    }
    assert_null(strstr(w.pages[0].text, "steps"));
    assert_non_null(strstr(w.pages[0].text, "\"runner\":\"member\""));
}

static void nothing_is_made_up_for_a_new_or_changed_schedule(void **state)
{
    (void)state;
    irx_once once = {.tick = 100, .next = 200, .schedule = "r", .mode = IRX_ONCE_CATCH_UP};
    assert_int_equal(outcome(0, once)->attempt, 0);
    assert_int_equal(outcome(0, once)->attempt, 0);
    once = (irx_once){.tick = 500, .next = 600, .schedule = "s", .mode = IRX_ONCE_CATCH_UP};
    assert_int_equal(outcome(0, once)->attempt, 0);
    assert_int_equal(w.reports, 0);
    once = (irx_once){.tick = 700, .next = 800, .schedule = "s", .mode = IRX_ONCE_ANNOUNCE};
    assert_int_equal(outcome(0, once)->attempt, 0);
    assert_non_null(strstr(w.report, "tick 600 was missed, as were any others up to 700"));
}

static void a_value_that_is_no_ledger_is_left_alone(void **state)
{
    (void)state;
    store("{\"mine\":1}");
    assert_int_equal(outcome(0, (irx_once){.tick = 1})->code, IRX_EFOREIGN);
    assert_string_equal(w.pages[0].text, "{\"mine\":1}");
}

static void a_timeout_names_its_cause(void **state)
{
    (void)state;
    assert_int_equal(outcome(1, (irx_once){.tick = 1, .grace_ms = 300})->code, IRX_ETIMEOUT);
    assert_non_null(
        strstr(w.report, "tick 1 was not run within 300 ms: the leader did not start it"));
    depose(0);
    assert_int_equal(outcome(1, (irx_once){.tick = 2, .grace_ms = 300})->code, IRX_ETIMEOUT);
    assert_non_null(strstr(w.report, "there is no leader"));
}

static void a_standby_outwaits_its_grace_period_beside_a_live_runner(void **state)
{
    (void)state;
    const irx_once once = {.tick = 1, .grace_ms = 300, .retry = true};
    call *first = ask(&w.members[0], 0, once);
    while (first->is_open) {
        run_for(STEP_MS);
    }
    first->ends_ms = INT64_MAX;
    const call *second = outcome(1, once);
    assert_true(second->is_open);
    hand_to(1);
    run_for(500);
    assert_int_equal(second->attempt, 2);
}

static void a_run_that_outlasts_a_stop_is_reported_by_the_successor(void **state)
{
    (void)state;
    member *m = &w.members[0];
    call *run = ask(m, 0, (irx_once){.tick = 1});
    while (run->is_open) {
        run_for(STEP_MS);
    }
    m->stops = true;
    m->holds_until_ms = run->ends_ms = w.now_ms; /* its pages are still its own */
    w.leader = -1;
    run_for(100);
    elect(1);
    assert_int_equal(outcome(1, (irx_once){.tick = 1})->attempt, 0);
    assert_non_null(strstr(w.report, "tick 1 was interrupted"));
}

#define SCRIPT(name) cmocka_unit_test_setup_teardown(name, begin_script, end_world)
#define SEEDED(name) cmocka_unit_test_teardown(name, end_world)

int main(void)
{
    static const struct CMUnitTest tests[] = {
        SCRIPT(a_tick_that_a_later_one_overtook_is_reported),
        SCRIPT(a_member_that_saw_none_of_the_runs_reports_the_gaps),
        SCRIPT(a_tick_before_the_first_record_is_reported),
        SCRIPT(a_silent_leader_is_trusted_only_if_it_is_old),
        SCRIPT(a_future_tick_is_ignored_but_earlier_ones_stay_covered),
        SCRIPT(a_job_on_a_later_page_is_not_placed_again),
        SCRIPT(records_of_504ac8a_are_read_and_written),
        SCRIPT(a_page_that_504ac8a_filled_still_takes_ticks),
        SCRIPT(a_full_page_loses_its_steps_before_its_runners),
        SCRIPT(nothing_is_made_up_for_a_new_or_changed_schedule),
        SCRIPT(a_value_that_is_no_ledger_is_left_alone),
        SCRIPT(a_timeout_names_its_cause),
        SCRIPT(a_run_that_outlasts_a_stop_is_reported_by_the_successor),
        SCRIPT(a_standby_outwaits_its_grace_period_beside_a_live_runner),
        /* The slow ones are last, because a mutant runs until its first failure. */
        SEEDED(handovers_and_refused_writes_cost_no_tick),
        SEEDED(writes_of_unknown_outcome_cost_no_tick),
        SEEDED(with_retry_every_tick_is_finished),
        SEEDED(no_fault_doubles_a_tick_or_loses_one_unreported),
        SEEDED(handovers_cost_no_tick_of_a_scheduler_that_trusts_the_leader),
        SEEDED(without_a_next_tick_no_call_ends_in_a_silent_loss),
        SEEDED(a_clock_a_day_ahead_silences_no_job),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
