/* Draws a plan from a seed. It decides what will go wrong, and never what follows from it. */
#include "several_voters.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

typedef enum sim_set { MEMBERS, NETWORK, STORE, GUEST, DRIFT, ASK, SETS } sim_set;

static const char *const SET_WORDS[SETS] = {"members", "network", "store", "guest", "drift", "ask"};

static const struct {
    const char *word;
    sim_set set;
} KINDS[SIM_KINDS] = {
#define X(name, word, set, text) {word, set},
    SIM_FAULT_MAP(X)
#undef X
};

const char *sim_kind_word(sim_kind kind)
{
    return KINDS[kind].word;
}

const char *sim_invariant_word(sim_invariant invariant)
{
    static const char *const WORDS[] = {
#define X(name, word, text) word,
        SIM_INVARIANT_MAP(X)
#undef X
    };
    return WORDS[invariant];
}

const char *sim_drill_word(sim_drill drill)
{
    static const char *const WORDS[] = {
#define X(name, word) word,
        SIM_DRILL_MAP(X)
#undef X
    };
    return WORDS[drill];
}

static int64_t between(uint64_t *random, int64_t low, int64_t high)
{
    return low + (int64_t)sim_draw(random, (uint64_t)(high - low + 1));
}

/* Short ones are common, long ones occur. */
static int64_t duration(uint64_t *random, int64_t longest_ms)
{
    int64_t bound_ms = longest_ms >> sim_draw(random, 4);
    return between(random, 1, bound_ms > 1 ? bound_ms : 1);
}

static void draw_fault(const sim_plan *plan, uint64_t *random, sim_kind kind, sim_fault *fault)
{
    int64_t timeout_ms = plan->timeout_ms[0];
    *fault = (sim_fault){
        .at_ms = between(random, 0, plan->length_ms - 1),
        .kind = kind,
        .member = sim_draw(random, 2) == 0 ? -1 : (int)sim_draw(random, (uint64_t)plan->members),
        .for_ms = duration(random, 4 * timeout_ms),
    };
    switch (kind) {
    case SIM_VANISH: fault->by = duration(random, 4 * timeout_ms); break;
    case SIM_STALL: fault->by = between(random, 0, 6); break;
    case SIM_MUTE:
    case SIM_DEAFEN:
    case SIM_UNSURE:
    case SIM_HUSH: fault->by = between(random, 10, 100); break;
    case SIM_SLOW:
    case SIM_REPEAT:
    case SIM_UNSEAT:
    case SIM_HINTS: fault->by = duration(random, 2000); break;
    case SIM_BACK:
    case SIM_FAILOVER: fault->by = duration(random, 8 * timeout_ms); break;
    case SIM_CLOCKBACK: fault->by = duration(random, 3600000); break;
    case SIM_FREEZE:
        /* A pause of half a time-out or less goes unnoticed, and may; see core/INTERNALS.md. */
        fault->for_ms = timeout_ms / 2 + 1 + duration(random, 4 * timeout_ms);
        break;
    case SIM_CLONE:
        fault->for_ms = timeout_ms / 2 + 1 + duration(random, 2 * timeout_ms);
        fault->by = between(random, 0, plan->members - 1);
        break;
    case SIM_RATE: fault->by = between(random, -500000, 500000); break;
    case SIM_STRAY: fault->by = between(random, 0, 7); break;
    case SIM_TRANSFER: fault->by = between(random, 0, plan->members - 1); break;
    case SIM_PRIORITY: fault->by = between(random, SIM_PRIORITY_LEAST, SIM_PRIORITY_MOST); break;
    case SIM_WORK:
    case SIM_RACE: fault->for_ms = duration(random, 3000); break;
    default: break;
    }
    bool instant = kind == SIM_DROP || kind == SIM_UNSEAT || kind == SIM_FAILOVER ||
                   kind == SIM_EVICT || kind == SIM_FLUSH || kind == SIM_CLOCKBACK ||
                   kind == SIM_RESIGN || kind == SIM_TRANSFER || kind == SIM_STRAY ||
                   kind == SIM_PUBLISH || kind == SIM_PRIORITY;
    if (instant) {
        fault->for_ms = 0;
    }
    if (KINDS[kind].set == STORE || kind == SIM_HUSH) {
        fault->member = -2;
    }
}

static int by_time(const void *a, const void *b)
{
    int64_t left = ((const sim_fault *)a)->at_ms, right = ((const sim_fault *)b)->at_ms;
    return left < right ? -1 : left > right;
}

/* A run has a few kinds of faults at a time: all of them together mostly keep anything from
 * happening at all. */
static sim_kinds draw_kinds(uint64_t *random, sim_kinds allowed)
{
    sim_kinds kinds = 0;
    int wanted = 1 + (int)sim_draw(random, 6);
    for (int i = 0; i < 40 * wanted && wanted > 0; i++) {
        sim_kind kind = (sim_kind)sim_draw(random, SIM_KINDS_ANYWHERE);
        bool rare = kind == SIM_RATE || kind == SIM_CLOCKBACK || kind == SIM_CLONE;
        if ((allowed & SIM_BIT(kind)) && !(kinds & SIM_BIT(kind)) &&
            (!rare || sim_draw(random, 3) == 0)) {
            kinds |= SIM_BIT(kind);
            wanted--;
        }
    }
    return kinds != 0 ? kinds : allowed;
}

/* From fifteen heartbeats in a time-out to three, the fewest that are allowed. */
static int64_t draw_heartbeat(uint64_t *random)
{
    static const int64_t HEARTBEATS_MS[] = {300, 300, 300, 500, 100};
    return HEARTBEATS_MS[sim_draw(random, 5)];
}

static void draw_clocks(sim_plan *plan, uint64_t *random, uint32_t drift_ppm)
{
    static const uint32_t DRIFTS[] = {5000, 5000, 50000};
    plan->drift_ppm = drift_ppm != 0 ? drift_ppm : DRIFTS[sim_draw(random, 3)];
    int64_t most = (int64_t)plan->drift_ppm;
    for (int i = 0; i < SIM_MEMBERS_MAX; i++) {
        int64_t any = between(random, -most, most);
        int64_t end = any < 0 ? -most : most; /* the ends are where it hurts */
        plan->rate_ppm[i] = sim_draw(random, 2) == 0 ? any : end;
    }
}

static void draw_members(sim_plan *plan, uint64_t *random, const sim_wish *wish)
{
    plan->members = wish->members != 0 ? wish->members : 1 + (int)sim_draw(random, 5);
    if (wish->members == 0 && sim_draw(random, 8) == 0) {
        plan->members = SIM_MEMBERS_MAX - (int)sim_draw(random, 4);
    }
    for (int i = 0; i < SIM_MEMBERS_MAX; i++) {
        bool late = sim_draw(random, 6) == 0;
        plan->start_ms[i] = between(random, 0, late ? plan->length_ms - 1 : 300);
        plan->observer[i] = i > 0 && sim_draw(random, 10) == 0;
    }
}

/* Members of different time-outs, as while settings are being changed. Where the store may lose the
 * record, exclusion is promised only if no living leader's hold exceeds the claimant's: there they
 * are equal. So they are where guests are paused, by more than half a time-out of anyone. */
static void draw_timeouts(sim_plan *plan, uint64_t *random, sim_kinds kinds)
{
    const sim_kinds losses = SIM_BIT(SIM_WIPE) | SIM_BIT(SIM_BACK) | SIM_BIT(SIM_FAILOVER) |
                             SIM_BIT(SIM_EVICT) | SIM_BIT(SIM_FLUSH) | SIM_BIT(SIM_FREEZE) |
                             SIM_BIT(SIM_CLONE);
    bool mixed = (kinds & losses) == 0 && sim_draw(random, 4) == 0;
    for (int i = 0; i < SIM_MEMBERS_MAX; i++) {
        plan->timeout_ms[i] = mixed && sim_draw(random, 2) == 0 ? 2500 : 1500;
    }
    plan->stall_limit_ms =
        (kinds & SIM_BIT(SIM_SILENCE)) != 0 || sim_draw(random, 3) == 0 ? 2000 : 0;
}

void sim_plan_default(sim_plan *plan)
{
    memset(plan, 0, sizeof *plan);
    plan->members = 3;
    plan->protocol = IRX_PROTOCOL_LEASE;
    plan->takeover = IRX_TAKEOVER_FAST;
    plan->drift_ppm = 5000;
    plan->heartbeat_ms = 300;
    plan->length_ms = 20000;
    for (int i = 0; i < SIM_MEMBERS_MAX; i++) {
        plan->timeout_ms[i] = 1500;
    }
}

static void draw_faults(sim_plan *plan, uint64_t *random, sim_kinds kinds)
{
    size_t count = 1 + (size_t)plan->length_ms / 1000;
    count += (size_t)sim_draw(random, count);
    plan->fault_count = count < SIM_FAULTS_MAX ? count : SIM_FAULTS_MAX;
    for (size_t i = 0; i < plan->fault_count; i++) {
        sim_kind kind;
        do {
            kind = (sim_kind)sim_draw(random, SIM_KINDS_ANYWHERE);
        } while ((kinds & SIM_BIT(kind)) == 0);
        draw_fault(plan, random, kind, &plan->faults[i]);
    }
    qsort(plan->faults, plan->fault_count, sizeof plan->faults[0], by_time);
}

void sim_plan_add(sim_plan *plan, sim_fault fault)
{
    plan->fault_count -= plan->fault_count == SIM_FAULTS_MAX ? 1 : 0;
    plan->faults[plan->fault_count++] = fault;
    qsort(plan->faults, plan->fault_count, sizeof plan->faults[0], by_time);
}

/* Faults that endanger a value only together, and hardly ever meet by chance. */
static void draw_coincidence(sim_plan *plan, uint64_t *random, sim_kinds kinds)
{
    const sim_kinds needed = SIM_BIT(SIM_CUT) | SIM_BIT(SIM_REFUSE) | SIM_BIT(SIM_DOWN) |
                             SIM_BIT(SIM_FLUSH) | SIM_BIT(SIM_CRASH) | SIM_BIT(SIM_PUBLISH);
    int64_t at_ms = between(random, 2000, 2000 + plan->length_ms / 4);
    int64_t away_ms = between(random, 1000, 9000);
    uint64_t which = sim_draw(random, 6);
    if ((kinds & needed) != needed || which > 2 || at_ms + 100 >= plan->length_ms) {
        return;
    }
    sim_plan_add(plan, (sim_fault){at_ms + 10, SIM_PUBLISH, -1, 0, 0});
    sim_plan_add(plan, (sim_fault){at_ms + 50, SIM_DOWN, 0, away_ms, 0});
    if (which == 0) { /* a publish reaches the first server only, which is then away */
        sim_plan_add(plan, (sim_fault){at_ms, SIM_CUT, -1, 3000, (1 << plan->servers) - 2});
    } else if (which == 1) { /* one misses a publish, and another forgets it */
        sim_plan_add(plan, (sim_fault){at_ms, SIM_REFUSE, 1, 100, 0});
        sim_plan_add(plan, (sim_fault){at_ms + 50, SIM_FLUSH, 2, 0, 0});
    } else { /* all but the one whose clock may be ahead forget everything */
        for (int i = 1; i < plan->servers; i++) {
            sim_plan_add(plan, (sim_fault){at_ms + 50, SIM_FLUSH, i, 0, 0});
        }
    }
    for (int i = 0; i < plan->members && which > 0; i++) {
        sim_plan_add(plan, (sim_fault){at_ms + 40, SIM_CRASH, i, 50, 0});
    }
    for (int i = 0; i < SIM_MEMBERS_MAX && which > 0; i++) {
        plan->timeout_ms[i] = 1500; /* see draw_timeouts */
    }
    qsort(plan->faults, plan->fault_count, sizeof plan->faults[0], by_time);
}

/* Each fault of the store is one of a single server, and a cut may be from some of them only. */
static void draw_servers(sim_plan *plan, const sim_wish *wish)
{
    uint64_t random = plan->seed ^ UINT64_C(0x9fb21c651e98df25);
    bool changes = sim_draw(&random, 4) == 0 && !wish->values;
    if (wish->values) {
        plan->publishing = 1 << sim_draw(&random, 7);
        plan->ahead_ms = sim_draw(&random, 4) == 0 ? duration(&random, 600000) : 0;
    }
    plan->servers = wish->servers;
    plan->without = wish->without;
    for (int i = 0; i < SIM_MEMBERS_MAX; i++) {
        plan->larger[i] = changes && sim_draw(&random, 2) == 0;
    }
    for (size_t i = 0; i < plan->fault_count; i++) {
        sim_fault *fault = &plan->faults[i];
        if (changes && sim_draw(&random, 4) == 0) {
            int member = (int)sim_draw(&random, (uint64_t)plan->members);
            *fault = (sim_fault){.at_ms = fault->at_ms, .kind = SIM_VOTERS, .member = member};
        } else if (KINDS[fault->kind].set == STORE) {
            bool clock = fault->kind == SIM_CLOCKBACK; /* one server's may be wrong */
            fault->member = clock ? 0 : (int)sim_draw(&random, (uint64_t)plan->servers);
        } else if (fault->kind == SIM_CUT && sim_draw(&random, 4) != 0) {
            fault->by = between(&random, 1, (1 << plan->servers) - 1);
        }
    }
    if (wish->values) {
        draw_coincidence(plan, &random, wish->kinds);
    }
}

/* What several servers know of: `lease`, and `safe` unless it is wished otherwise, each server without a
 * replica that takes over. Those that keep a value are peers: they lose all of their data or none. */
static sim_wish narrowed(const sim_wish *wish)
{
    sim_wish narrow = *wish;
    narrow.kinds &= ~(SIM_PREFERRING | SIM_STEADY | SIM_MAINTENANCE | SIM_CLOCKS);
    if (wish->servers > 0) {
        narrow.protocol = IRX_PROTOCOL_LEASE;
        narrow.takeover = wish->takeover != 0 ? wish->takeover : IRX_TAKEOVER_SAFE;
        narrow.kinds &= ~(SIM_BIT(SIM_FAILOVER) | SIM_BIT(SIM_HUSH) | SIM_BIT(SIM_UNSURE));
        narrow.kinds &= wish->values
                            ? ~(SIM_BIT(SIM_BACK) | SIM_BIT(SIM_EVICT) | SIM_BIT(SIM_CLONE))
                            : ~SIM_BIT(SIM_PUBLISH);
    }
    return narrow;
}

static void draw_habits(sim_plan *plan)
{
    uint64_t random = plan->seed ^ UINT64_C(0x3c79ac492ba7b653);
    for (int i = 0; i < SIM_MEMBERS_MAX; i++) {
        plan->ephemeral[i] = sim_draw(&random, 2) == 0;
        plan->linked[i] = sim_draw(&random, 2) == 0;
    }
}

static void draw_preferences(sim_plan *plan, sim_kinds kinds)
{
    uint64_t random = plan->seed ^ UINT64_C(0x1d8e4e27c47d124f);
    for (int i = 0; i < SIM_MEMBERS_MAX; i++) {
        plan->priority[i] =
            between(&random, SIM_PRIORITY_LEAST, SIM_PRIORITY_MOST) * (plan->seed % 4 != 0);
        plan->preempts[i] = between(&random, 0, 1);
        plan->newest[i] = between(&random, 0, 1);
    }
    for (int64_t left = between(&random, 0, plan->length_ms / 2000); left > 0; left--) {
        sim_fault fault;
        draw_fault(plan, &random, sim_draw(&random, 2) == 0 ? SIM_PRIORITY : SIM_ELIGIBLE, &fault);
        if (kinds & SIM_BIT(fault.kind)) {
            sim_plan_add(plan, fault);
        }
    }
    for (int i = 0; i < plan->members && kinds & SIM_BIT(SIM_USE) && plan->seed % 3 != 0; i++) {
        plan->idle[i] = sim_draw(&random, 3) != 0;
        if (plan->idle[i] && sim_draw(&random, 3) == 0) {
            sim_plan_add(plan,
                         (sim_fault){between(&random, 0, plan->length_ms - 1), SIM_USE, i, 0, 0});
        }
    }
}

void sim_plan_draw(sim_plan *plan, uint64_t seed, const sim_wish *wished)
{
    const sim_wish narrow = narrowed(wished), *wish = &narrow;
    uint64_t state = seed;
    uint64_t *random = &state;
    uint64_t protocol = seed ^ UINT64_C(0x2545f4914f6cdd1d); /* else the same under either */
    sim_plan_default(plan);
    plan->seed = seed;
    plan->drills = true;
    plan->glances = seed % 3 == 0 && !wish->changes; /* only host: changes its voters */
    plan->protocol = wish->protocol != 0           ? wish->protocol
                     : sim_draw(&protocol, 2) == 0 ? IRX_PROTOCOL_LEASE
                                                   : IRX_PROTOCOL_QUORUM;
    plan->takeover = wish->takeover != 0        ? wish->takeover
                     : sim_draw(random, 2) == 0 ? IRX_TAKEOVER_FAST
                                                : IRX_TAKEOVER_SAFE;
    plan->length_ms = 5000 * between(random, 1, 12);
    plan->heartbeat_ms = draw_heartbeat(random);
    draw_members(plan, random, wish);
    sim_kinds kinds = draw_kinds(random, wish->kinds);
    if (wish->values) { /* what endangers a value is rare otherwise */
        kinds |=
            wish->kinds & (SIM_BIT(SIM_CUT) | (sim_draw(random, 2) == 0 ? SIM_BIT(SIM_WIPE) : 0));
    }
    draw_timeouts(plan, random, kinds);
    draw_clocks(plan, random, wish->drift_ppm);
    if (wish->kinds != 0) {
        draw_faults(plan, random, kinds);
    }
    if (wish->servers > 0) {
        draw_servers(plan, wish);
        if (wish->changes) {
            sim_voters_draw(plan, random);
        }
    } else {
        draw_habits(plan);
        if (wished->kinds & SIM_PREFERRING) {
            draw_preferences(plan, wished->kinds);
        }
        if (wished->kinds & SIM_MAINTENANCE) {
            sim_plan_make_maintenance(plan);
        } else if (wished->kinds & SIM_STEADY) {
            sim_plan_make_steady(plan, wished->kinds);
        }
        if (wished->kinds & SIM_CLOCKS) {
            sim_plan_add_clocks(plan);
        }
    }
}

/* A list by commas of kinds, sets, "all", "prefer", "steady", "maintenance", "clocks" and "none"; a minus leaves one out. */
bool sim_kinds_parse(const char *text, sim_kinds *kinds)
{
    char copy[SIM_TEXT_MAX];
    snprintf(copy, sizeof copy, "%s", text);
    char *rest;
    *kinds = 0;
    for (char *word = strtok_r(copy, ",", &rest); word; word = strtok_r(NULL, ",", &rest)) {
        bool without = word[0] == '-';
        sim_kinds some = 0;
        word += without ? 1 : 0;
        for (int i = 0; i < SIM_KINDS_ANYWHERE; i++) {
            if (strcmp(word, "all") == 0 || strcmp(word, KINDS[i].word) == 0 ||
                strcmp(word, SET_WORDS[KINDS[i].set]) == 0) {
                some |= SIM_BIT(i);
            }
        }
        some |= strcmp(word, "prefer") == 0 ? SIM_PREFERRING : 0;
        some |= strcmp(word, "steady") == 0 ? SIM_STEADY : 0;
        some |= strcmp(word, "maintenance") == 0 ? SIM_MAINTENANCE : 0;
        some |= strcmp(word, "clocks") == 0 ? SIM_CLOCKS : 0;
        if (some == 0 && strcmp(word, "none") != 0) {
            return false;
        }
        *kinds = without ? *kinds & ~some : *kinds | some;
    }
    return true;
}
