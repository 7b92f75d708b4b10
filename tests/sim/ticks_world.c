/* The simulated world's clock, its leadership and its faults. */
#include "ticks_world.h"

world w;
const char *const names[JOBS] = {"first", "second", "third", "fourth"};

int64_t draw(int64_t below)
{
    w.random = w.random * 6364136223846793005u + 1442695040888963407u;
    return (int64_t)(w.random >> 33) % below;
}

bool happens(unsigned fault, int one_in)
{
    return (w.faults & fault) && w.now_ms < FAULTS_END_MS && draw(one_in) == 0;
}

int64_t tick_of(int index)
{
    return EPOCH_MS + (int64_t)index * PERIOD_MS;
}

bool is_in_touch(const member *m)
{
    return w.now_ms >= m->asleep_until_ms && w.now_ms >= m->cut_until_ms;
}

/* 0: none. */
static uint64_t chosen_seed(void)
{
    const char *text = getenv("INTERREX_SEED");
    return text ? strtoull(text, NULL, 10) : 0;
}

uint64_t first_seed(void)
{
    return chosen_seed() > 0 ? chosen_seed() : 1;
}

uint64_t seed_count(uint64_t divisor)
{
    const char *share = getenv("INTERREX_SEEDS");
    const uint64_t seeds = (share ? strtoull(share, NULL, 10) : 400) / divisor;
    return seeds < 30 ? 30 : seeds > 4000 ? 4000 : seeds;
}

uint64_t last_seed(uint64_t count)
{
    return chosen_seed() > 0 ? chosen_seed() : count;
}

/* ---- leadership and faults ------------------------------------------------------------------- */

void elect(int who)
{
    member *m = &w.members[who];
    w.leader = who;
    m->term = ++w.term;
    m->holds_until_ms = INT64_MAX;
    m->drains = false;
    w.successor = -1;
}

void depose(int64_t believes_ms)
{
    w.members[w.leader].holds_until_ms = w.now_ms + believes_ms;
    w.leader = -1;
    w.elect_at_ms = w.now_ms + draw(3) * draw(300);
}

static void drain(void)
{
    w.members[w.leader].drains = true;
    w.drains_until_ms = w.faults & LINGER ? w.now_ms + 50 + draw(PERIOD_MS) : INT64_MAX;
}

/* The first member always returns, so that the last ticks have a runner. */
static void strike(member *m, unsigned fault)
{
    if (m->asleep_until_ms == INT64_MAX) {
        return;
    }
    note_fault(w.now_ms);
    if (m - w.members == w.leader) {
        depose(fault == CRASH ? 0 : fault == PAUSE ? 50 : draw(TIMEOUT_MS));
    }
    const int64_t until_ms = w.now_ms + (fault == CRASH ? draw(500) : 100 + draw(700));
    if (fault == CUT) {
        m->cut_until_ms = until_ms;
        return;
    }
    if (fault == CRASH) {
        restart(m);
    }
    m->asleep_until_ms = m != w.members && happens(GONE, 6) ? INT64_MAX : until_ms;
}

static void strike_at_random(member *m)
{
    static const unsigned faults[] = {CRASH, PAUSE, CUT};
    const unsigned fault = happens(CRASH, 40)   ? CRASH
                           : happens(PAUSE, 60) ? PAUSE
                           : happens(CUT, 60)   ? CUT
                                                : 0;
    if (fault) {
        strike(m, fault);
    }
    if (fault && happens(PAIR, 2)) {
        member *second = &w.members[draw(MEMBERS)];
        strike(second, faults[draw(3)]);
    }
}

static int who_asks(void)
{
    /* A leader grants the requests for a turn in order. */
    const int first = w.faults & UNLIKE ? w.leader + 1 : (int)draw(MEMBERS);
    for (int i = 0; (w.faults & TAKE_OVER) && i < MEMBERS; i++) {
        const member *m = &w.members[(first + i) % MEMBERS];
        if ((m->plan.insists || m->plan.takes_turn) && m->facts.leader_term == w.term &&
            is_in_touch(m)) {
            return (int)(m - w.members);
        }
    }
    return -1;
}

/* As features/jobs/jobs.c does. */
static bool resigns(const member *leader)
{
    return leader->needs.has_abandoned && !irx__ticks_has_run(leader->ticks, leader->term);
}

static bool is_busy(const member *leader)
{
    return leader->needs.is_busy || w.now_ms < w.works_until_ms;
}

static void disturb(void)
{
    const int who = w.successor >= 0 ? w.successor : (int)draw(MEMBERS), asker = who_asks();
    member *m = &w.members[who], *leader = w.leader < 0 ? NULL : &w.members[w.leader];
    if (happens(REFUSE, 150)) {
        w.refuses_until_ms = w.now_ms + draw(600);
        note_fault(w.refuses_until_ms);
    }
    if (!leader) {
        const bool is_sound = m->skew_ms < DAY_MS || w.now_ms < FAULTS_END_MS - 1000;
        if ((w.now_ms >= w.elect_at_ms || w.successor >= 0) && is_in_touch(m) && is_sound &&
            !m->stops) {
            elect(who);
        }
        w.successor = -1;
    } else if (leader->drains && (!is_busy(leader) || w.now_ms >= w.drains_until_ms)) {
        depose(0);
    } else if (!leader->drains && asker >= 0) {
        w.successor = asker;
        w.takeovers++;
        drain();
    } else if (happens(HANDOVER, 80) || resigns(leader) ||
               (leader->skew_ms >= DAY_MS && w.now_ms > FAULTS_END_MS - 1000)) {
        drain();
    } else if (happens(DEPOSE, 80)) {
        note_fault(w.now_ms);
        depose(draw(2) * draw(400));
    } else {
        strike_at_random(m);
    }
}

void run_for(int64_t ms)
{
    for (const int64_t end_ms = w.now_ms + ms; w.now_ms < end_ms; w.now_ms += STEP_MS) {
        if (!w.is_scripted) {
            disturb();
        }
        carry();
        for (member *m = w.members; m < w.members + MEMBERS; m++) {
            tend_locks(m);
            if (w.now_ms >= m->asleep_until_ms && !m->is_idle) {
                step(m);
            }
        }
        if (!w.is_scripted) {
            check_bound();
        }
    }
}

int end_world(void **state)
{
    (void)state;
    for (int i = 0; i < MEMBERS; i++) {
        irx__ticks_free(w.members[i].ticks, NULL);
        w.members[i].ticks = NULL;
    }
    for (int job = 0; job < JOBS; job++) {
        irx__table_free(&w.locks[job].table);
    }
    return 0;
}

void begin_world(uint64_t seed, unsigned faults)
{
    end_world(NULL);
    memset(&w, 0, sizeof w);
    w.seed = w.random = seed;
    w.faults = faults;
    w.now_ms = 1;
    /* A leader here outlives refused writes, and stays silent meanwhile. A real one is deposed. */
    w.patience_ms = faults & TAKE_OVER ? 2 * TIMEOUT_MS
                    : faults & CRASH   ? PERIOD_MS
                                       : FAULTS_END_MS;
    for (int i = 0; i < MEMBERS; i++) {
        restart(&w.members[i]);
        w.members[i].joined_ms = i - MEMBERS;
        w.members[i].jobs = ALL_JOBS;
        w.members[i].skew_ms = draw(3) * draw(PERIOD_MS);
    }
    w.members[0].skew_ms = 0;
    w.members[MEMBERS - 1].skew_ms += faults & SKEW ? DAY_MS : 0;
    for (member *m = w.members; m < w.members + MEMBERS; m++) {
        m->asked = tick_of(-1) + m->skew_ms / DAY_MS * DAY_MS;
    }
    elect(0);
}
