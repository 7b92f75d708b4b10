/* A simulated member: its ledger, its scheduler and its runs. What must hold at every start is checked
 * here. */
#include "ticks_world.h"

static bool has_elder(const member *m)
{
    for (const member *other = w.members; other < w.members + MEMBERS; other++) {
        if (other->joined_ms < m->joined_ms && is_in_touch(other)) {
            return true;
        }
    }
    return false;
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
        .lease_wait_ends_ms = !holds && w.now_ms < w.lease_ends_ms ? w.lease_ends_ms : 0,
        .patience_ms = w.patience_ms,
        .may_take_over = (w.faults & TAKE_OVER) && !holds && w.leader >= 0,
        .has_elder = (w.faults & TAKE_OVER) && holds && has_elder(m),
        .has_other_work = holds && w.now_ms < w.works_until_ms,
        .declares = w.faults & PLANNED,
        .leader_declares = w.faults & PLANNED,
        .drain_limit_ms = HEARTBEAT_MS,
        .label = "member",
    };
}

/* Of two times as irx__tick_text writes them. The beginning of a pause is no tick. */
static bool is_not_before(const char *a, const char *b)
{
    const size_t to_seconds = strlen("2000-01-01T00:00:");
    const int order = strncmp(a, b, to_seconds);
    return order != 0 ? order > 0 : strtod(a + to_seconds, NULL) >= strtod(b + to_seconds, NULL);
}

static void hear(void *owner, const irx_error *what)
{
    char text[IRX__TICK_TEXT_SIZE], name[32];
    const member *m = owner;
    if (m->stops && w.now_ms >= m->holds_until_ms) {
        return; /* its application has seen the last event */
    }
    if (what->code == IRX_ESKIPPED || what->code == IRX_EAUTH) {
        w.lock_warnings += what->code == IRX_EAUTH;
        return; /* these account for no tick */
    }
    w.reports++;
    const char *before = strstr(what->text, "others before ");
    const char *up_to = strstr(what->text, "others up to ");
    const char *last = before  ? before + strlen("others before ")
                       : up_to ? up_to + strlen("others up to ")
                               : NULL;
    const bool is_missed = !strstr(what->text, "was interrupted");
    memcpy(w.report, what->text, sizeof w.report);
    for (int job = 0; job < JOBS; job++) {
        snprintf(name, sizeof name, "job \"%s\": tick ", names[job]);
        const char *first = strstr(what->text, name);
        bool is_within = false;
        for (int i = 0; first && i < TICKS; i++) {
            const size_t length = strlen(irx__tick_text(tick_of(i), text));
            const bool is_last = !last || is_not_before(text, last);
            is_within = is_within || strncmp(first + strlen(name), text, length) == 0;
            if (is_within && !(before && is_last)) {
                w.tallies[job][i].is_reported = true;
                w.tallies[job][i].is_missed |= is_missed;
            }
            is_within = is_within && !is_last;
        }
    }
}

/* Without locks, only the runs of one member are kept apart. */
static void check_alone(const member *runner, const call *c)
{
    for (const member *m = w.members; m < w.members + MEMBERS; m++) {
        for (const call *other = m->calls + m->first_call; other < m->calls + m->call_count;
             other++) {
            if (other->job == c->job && other->ends_ms > 0) {
                CHECK(m != runner && (other->has_lapsed || (w.faults & NO_LOCKS)), c->job,
                      c->index);
                w.overlaps++;
            }
        }
    }
}

static int64_t run_length(void)
{
    if (!(w.faults & LONG)) {
        return draw(draw(8) == 0 && !(w.faults & TAKE_OVER) ? 2 * PERIOD_MS : 50);
    }
    return draw(!happens(LONG, 3) ? 50 : draw(6) ? 4 * PERIOD_MS : 2 * SHORT_GRACE_MS);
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
    if (c->index >= 0 && (event->attempt > 0 ||
                          (m - w.members == w.leader && w.tallies[c->job][c->index].is_skipped))) {
        w.served_ms[c->job] = w.now_ms;
    }
    if (event->attempt == 0) {
        return;
    }
    CHECK(w.now_ms < m->holds_until_ms && event->token.term == m->term, c->job, c->index);
    c->term = m->term;
    if (c->once.retry || c->overlap != IRX_OVERLAP_ALLOW) {
        check_alone(m, c);
    }
    c->ends_ms = w.now_ms + 1 + run_length();
    if (c->index >= 0) {
        tally *t = &w.tallies[c->job][c->index];
        CHECK(c->once.retry || t->starts == 0, c->job, c->index);
        const bool keeps_ends = (w.faults & LONG) && !(w.faults & (CRASH | PAUSE | CUT | NO_LOCKS));
        CHECK(!(keeps_ends && t->is_finished && c->index % 2 == 0), c->job, c->index);
        CHECK(!(t->attempts >> event->attempt & 1), c->job, c->index);
        t->started_ms = t->starts++ == 0 ? w.now_ms : t->started_ms;
        t->attempts |= UINT64_C(1) << event->attempt;
    }
}

call *ask_with(member *m, int job, irx_once once, irx_overlap overlap)
{
    assert_true(m->call_count < CALLS);
    call *c = &m->calls[m->call_count++];
    const int64_t index = once.mode == IRX_ONCE_RUN ? (once.tick - EPOCH_MS) / PERIOD_MS : -1;
    once.job = once.job ? once.job : names[job];
    *c = (call){once, overlap, job, index >= 0 && index < TICKS ? (int)index : -1, .is_open = true};
    if (c->index >= 0) {
        w.tallies[job][index].is_asked = true;
    }
    assert_int_equal(irx__once_check(&once, NULL), 0);
    irx_once_request whole = w.limits[job];
    whole.overlap = overlap;
    whole.once = once;
    assert_int_equal(irx__ticks_begin(m->ticks, &whole, (uint64_t)m->call_count, c, w.now_ms, NULL),
                     0);
    m->is_poked = true;
    return c;
}

call *ask(member *m, int job, irx_once once)
{
    return ask_with(m, job, once, IRX_OVERLAP_ALLOW);
}

static void ask_for_tick(member *m, int job, int64_t tick, irx_once_mode mode)
{
    const bool is_bare = w.faults & BARE;
    irx_once once = {
        .tick = tick,
        .mode = mode,
        .next = is_bare ? 0 : tick + PERIOD_MS,
        .schedule = w.faults & UNLIKE     ? names[job]
                    : w.faults & DECLARED ? "r"
                                          : NULL,
        .trust_leader = is_bare,
        .retry = job >= FIRST_RETRIED && (!is_bare || (w.faults & LONG)),
    };
    irx_overlap overlap = IRX_OVERLAP_ALLOW;
    if ((w.faults & LONG) && job == WAITS) {
        overlap = w.faults & NO_LOCKS ? IRX_OVERLAP_PREFER_WAIT : IRX_OVERLAP_WAIT;
        once.grace_ms = SHORT_GRACE_MS;
    } else if ((w.faults & LONG) && job != RETRIES) {
        overlap = w.faults & NO_LOCKS ? IRX_OVERLAP_PREFER_SKIP : IRX_OVERLAP_SKIP;
    }
    if (m->jobs >> job & 1) {
        ask_with(m, job, once, overlap);
    }
}

/* Timers that are late together fire in any order. */
static void follow_schedule(member *m)
{
    const int64_t due = (EPOCH_MS + w.now_ms + m->skew_ms) / PERIOD_MS * PERIOD_MS;
    if (w.now_ms + m->skew_ms % DAY_MS >= (int64_t)TICKS * PERIOD_MS ||
        w.now_ms < m->schedules_from_ms) {
        return;
    }
    /* A scheduler that starts late begins with the following tick. */
    m->asked = m->asked == 0 && m->schedules_from_ms > 0 ? due : m->asked;
    for (int64_t tick = due; tick > (m->asked ? m->asked : due - 1); tick -= PERIOD_MS) {
        for (int job = 0; job < JOBS; job++) {
            ask_for_tick(m, job, tick, IRX_ONCE_RUN);
        }
    }
    m->asked = due;
    if ((w.faults & DECLARED) && m->announced_term != m->term) {
        m->announced_term = m->term;
        for (int job = 0; job < JOBS; job++) {
            ask_for_tick(m, job, due, IRX_ONCE_ANNOUNCE);
        }
    }
}

static void complete_run(member *m, call *c, const irx__tick_facts *facts)
{
    const bool is_done = irx__ticks_complete(m->ticks, (uint64_t)(c - m->calls) + 1, facts) == 0;
    CHECK(is_done, c->job, c->index);
    w.tallies[c->job][c->index].is_finished = true;
}

static bool has_defect(const call *c)
{
    return c->index == BAD_TICK && w.defects[c->job] != HEALTHY;
}

/* A run that hangs is left alone until the ledger has abandoned it. */
static void fail_run(member *m, call *c, const irx__tick_facts *facts)
{
    const uint64_t ticket = (uint64_t)(c - m->calls) + 1;
    if (w.defects[c->job] == HANGS &&
        irx__ticks_aborted(m->ticks, ticket, NULL) != IRX_ABORT_ABANDONED) {
        return;
    }
    const int code = irx__ticks_end(m->ticks, ticket, IRX_JOB_FAILED, facts);
    w.tallies[c->job][c->index].failures += code != IRX_ENOTLEADER;
    c->ends_ms = 0;
    c->again_ms = code != 0 ? w.now_ms + draw(60) : 0;
    m->is_poked = true;
}

static void end_runs(member *m, const irx__tick_facts *facts)
{
    for (int i = m->first_call; i < m->call_count; i++) {
        call *c = &m->calls[i];
        m->first_call += i == m->first_call && !c->is_open && !c->ends_ms && !c->again_ms;
        if (c->again_ms > 0 && c->again_ms <= w.now_ms) {
            c->again_ms = 0;
            ask_with(m, c->job, c->once, c->overlap);
        }
        if (c->ends_ms == 0 || c->ends_ms > w.now_ms) {
            continue;
        }
        if (has_defect(c)) {
            fail_run(m, c, facts);
            continue;
        }
        c->ends_ms = 0;
        m->is_poked = true;
        /* Every other function ignores its signal. */
        if ((w.faults & (LONG | PLANNED)) && !m->stops && c->index >= 0 && c->index % 2 == 0) {
            complete_run(m, c, facts);
            continue;
        }
        /* A function that has lost its leadership returns early. */
        if (facts->holds && c->term == m->term && c->index >= 0) {
            w.tallies[c->job][c->index].is_finished = true;
        }
        if (irx__ticks_end(m->ticks, (uint64_t)i + 1, IRX_JOB_DONE, facts) != 0 && c->once.retry) {
            c->again_ms = w.now_ms + draw(60);
        }
    }
}

void restart(member *m)
{
    const irx__tick_port port = {m,         look,           write_page, release, settle,     hear,
                                 take_lock, give_lock_back, NULL,       NULL,    doubt_lock, NULL,
                                 NULL};
    irx__ticks_free(m->ticks, NULL);
    m->ticks = irx__ticks_new(&port, PAGE_BYTES);
    m->life++;
    abandon_locks(m);
    m->call_count = m->first_call = 0;
    m->joined_ms = w.now_ms;
    m->announced_term = UINT64_MAX;
    m->is_poked = true;
    m->asked = m->holds_until_ms = 0;
    m->needs = (irx__tick_needs){0};
    m->plan = (irx__placement_plan){};
    memset(m->plans, 0, sizeof m->plans);
    memset(m->views, 0, sizeof m->views);
    memset(m->is_read, 0, sizeof m->is_read);
    memset(m->is_claiming, 0, sizeof m->is_claiming);
}

static bool has_changed(const irx__tick_facts *a, const irx__tick_facts *b)
{
    return a->leads != b->leads || a->holds != b->holds || a->leader_term != b->leader_term ||
           a->has_other_work != b->has_other_work || a->is_stopping != b->is_stopping ||
           a->leader_is_silent != b->leader_is_silent;
}

/* The ledger is advanced only when something has happened, or when it has asked to be. */
void step(member *m)
{
    const irx__tick_facts facts = facts_of(m);
    if (w.faults & PLANNED) {
        follow_plans(m);
    } else if (!w.is_scripted) {
        follow_schedule(m);
    }
    if ((w.faults & TAKE_OVER) && m->call_count == 0) {
        return; /* the first request opens the ledger */
    }
    end_runs(m, &facts);
    if (m->is_poked || w.now_ms >= m->needs.wake_ms || has_changed(&facts, &m->facts)) {
        m->is_poked = false;
        m->facts = facts;
        m->needs = irx__ticks_advance(m->ticks, &facts);
        const irx__placement_facts found = {.now_ms = facts.now_ms,
                                            .term = facts.leader_term,
                                            .jobs = &m->needs.findings,
                                            .patience_ms = facts.patience_ms};
        m->plan = irx__placement_advance(&(irx__placement){}, &found);
    }
    tend_pages(m, facts.leads || (facts.holds && m->needs.is_busy) || m->needs.claims_pages);
}
