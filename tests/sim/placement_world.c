/* The world of placement_world.h. */
#include "placement_world.h"

#include "engine/rank.h"

#include <string.h>

/* Five failures in a row take the first of these times, and each further one the second. */
enum { TOO_MANY_MS = 4000, FAILS_AGAIN_MS = 10000, NOTED_AFTER_MS = 2000 };
enum { IDLE_YIELDS_MS = 3000, PREEMPTS_MS = 3 * TIMEOUT_MS };

world w;

int64_t draw(int64_t below)
{
    w.random = w.random * 6364136223846793005U + 1442695040888963407U;
    return (int64_t)(w.random >> 33) % below;
}

static irx_id session_of(const member *m)
{
    return (irx_id){m->join, (uint64_t)(m - w.members)};
}

static member *leader(void)
{
    return w.leader < 0 ? nullptr : &w.members[w.leader];
}

static irx__preference rank_of(const member *m)
{
    return irx__placement_rank(m->program.preference, m->program.is_idle, m->plan.preempts);
}

/* ---- the member table ------------------------------------------------------------------------ */

static void read_into(table *into)
{
    into->count = 0;
    for (const member *m = w.members; m < w.members + MEMBERS; m++) {
        if (m->join > 0) {
            const size_t at = into->count * ROW_BYTES;
            const size_t length = irx__work_list_append(&m->list, rank_of(m), into->metas + at, 0);
            into->rows[into->count++] = (irx_member){.session = session_of(m),
                                                     .join = m->join,
                                                     .candidate = true,
                                                     .meta_at = (uint32_t)at,
                                                     .meta_length = (uint32_t)length};
        }
    }
}

static void read_table(member *m)
{
    read_into(&m->view);
    m->read_ms = w.now_ms;
    m->sees_failing = leader() && leader() != m &&
                      (leader()->program.broken & leader()->program.work) &&
                      w.now_ms >= w.elected_ms + NOTED_AFTER_MS;
    m->is_poked = true;
}

static irx__work_set work_of(const member *m, uint32_t digests[DIGESTS])
{
    irx__work_set work = {.digests = digests, .has_queue = m->program.fences_as_leader};
    for (int i = 0; i < WORKS; i++) {
        if (m->program.work >> i & 1) {
            digests[work.count++] = irx__work_digest((char[]){(char)('a' + i), '\0'});
        }
    }
    if (m->program.leads_with_timeout && m == leader()) {
        digests[work.count++] = IRX__WORK_UNNAMED;
    }
    return work;
}

/* As features/work/declared_work.c does. */
static void write_row(member *m)
{
    const uint64_t requested_term = m->plan.requests ? w.term : 0;
    const bool is_leaders = m == leader() && w.now_ms >= w.elected_ms + IRX__WORK_LIST_AFTER_MS;
    if (!is_leaders && !m->plan.lists_work && requested_term == m->requested_term) {
        return;
    }
    uint32_t digests[DIGESTS];
    const irx__work_set work = work_of(m, digests);
    irx__work_list list = irx__work_list_begin(&work, IRX__WORK_LISTED_MAX, 0);
    if (!m->program.is_old && (list.count > 0 || work.has_queue || m->plan.lists_work)) {
        irx__work_list_end(&list, &work, requested_term);
    }
    m->requested_term = requested_term;
    if (list.count != m->list.count ||
        memcmp(list.digests, m->list.digests, sizeof list.digests) != 0) {
        m->list = list;
        read_table(m);
    }
}

/* ---- the engine ------------------------------------------------------------------------------ */

static bool has_run(void)
{
    bool has = false;
    for (const job *j = w.jobs; j < w.jobs + JOBS; j++) {
        has = has || j->ends_ms > 0;
    }
    return has;
}

static void end_leadership(cause why, irx_id successor)
{
    w.moves[why]++;
    w.interruptions[why] += has_run();
    for (job *j = w.jobs; j < w.jobs + JOBS; j++) {
        j->ends_ms = 0;
    }
    w.former = w.leader;
    w.leader = -1;
    w.successor = irx_id_none(successor) ? -1 : (int)successor.lo;
}

static bool can_lead(int who)
{
    return who >= 0 && w.members[who].join > 0 && !w.members[who].is_frozen;
}

/* The former leader rests, so it goes last. */
static int first_in_rank(void)
{
    table all;
    read_into(&all);
    const irx_member *best = nullptr;
    for (const irx_member *row = all.rows; row < all.rows + all.count; row++) {
        const int who = (int)row->session.lo;
        if (can_lead(who) && who != w.former &&
            (!best || irx__ranks_before(row, best, all.metas))) {
            best = row;
        }
    }
    return best ? (int)best->session.lo : can_lead(w.former) ? w.former : -1;
}

static void elect(void)
{
    w.leader = can_lead(w.successor) ? w.successor : first_in_rank();
    w.term++;
    w.elected_ms = w.now_ms;
    w.fails_at_ms = 0;
    for (member *m = w.members; m < w.members + MEMBERS; m++) {
        m->favoured_ms = 0;
        read_table(m);
    }
}

static void follow_ranks(void)
{
    const irx__preference own = rank_of(leader());
    for (member *m = w.members; leader() && m < w.members + MEMBERS; m++) {
        const irx__preference other = rank_of(m);
        const bool relieves = irx__preference_is_idle(own) && !irx__preference_is_idle(other);
        if (m->join == 0 || other.priority <= own.priority ||
            !(other.preempts || own.preempts || relieves)) {
            m->favoured_ms = 0;
        } else if (m->favoured_ms == 0) {
            m->favoured_ms = w.now_ms;
        } else if (w.now_ms - m->favoured_ms >= (relieves ? IDLE_YIELDS_MS : PREEMPTS_MS)) {
            end_leadership(FOR_RANK, session_of(m));
        }
    }
}

/* ---- the job ledger -------------------------------------------------------------------------- */

static void run_jobs(void)
{
    for (job *j = w.jobs; j < w.jobs + JOBS; j++) {
        if (j->ends_ms > 0 && w.now_ms >= j->ends_ms) {
            j->ends_ms = 0;
            leader()->is_poked = true;
        }
        /* A tick behind a run of its own job does not age. */
        if (j->due_ms > 0 && j->ends_ms > 0) {
            j->due_ms = w.now_ms;
        } else if (j->due_ms > 0 && w.now_ms >= j->due_ms + GRACE_MS) {
            j->due_ms = 0;
            j->misses++;
        }
        if (j->period_ms > 0 && w.now_ms >= j->next_ms) {
            j->misses += j->due_ms > 0 && j->ends_ms == 0;
            j->due_ms = j->due_ms > 0 ? j->due_ms : w.now_ms;
            j->next_ms += j->period_ms;
        }
        const bool has = leader() && (leader()->program.jobs >> (j - w.jobs) & 1);
        if (has && j->due_ms > 0 && j->ends_ms == 0 &&
            !(leader()->plan.holds_runs && w.now_ms < j->due_ms + GRACE_MS / 2)) {
            j->due_ms = 0;
            j->ends_ms = w.now_ms + j->length_ms;
            j->served_ms = w.now_ms;
            j->runs++;
        }
    }
}

static bool are_alike(unsigned some, unsigned others)
{
    bool are = false;
    for (int i = 0; i < JOBS * JOBS; i++) {
        are = are || ((some >> i / JOBS & 1) && (others >> i % JOBS & 1) &&
                      w.jobs[i / JOBS].period_ms == w.jobs[i % JOBS].period_ms);
    }
    return are;
}

static irx__job_findings compare_jobs(member *m)
{
    irx__job_findings found = {};
    const unsigned own = m->program.jobs & ~leader()->program.jobs;
    const unsigned leaders = leader()->program.jobs & ~m->program.jobs;
    /* An older standby asks a little sooner. */
    const int64_t patience_ms = PATIENCE_MS + (m - w.members < 2 ? 0 : 2 * STEP_MS);
    for (int i = 0; i < JOBS; i++) {
        const int64_t due_ms = w.jobs[i].due_ms;
        const int64_t since_ms = due_ms > w.elected_ms ? due_ms : w.elected_ms;
        if ((own >> i & 1) && due_ms > 0 && w.now_ms >= since_ms + patience_ms) {
            m->stranded_terms[i] = w.term;
        }
        if (m->stranded_terms[i] == w.term) {
            found.leader_lacks = true;
            found.is_waiting |= due_ms > 0;
            found.is_urgent |= due_ms > 0 && w.now_ms >= due_ms + GRACE_MS / 2;
        }
    }
    if (found.leader_lacks || m->plan.compares_jobs) {
        found.is_compared = true;
        found.leader_has_jobs = leader()->program.jobs != 0;
        found.leader_runs = has_run();
        found.member_lacks = found.may_lack = leaders != 0;
        found.can_alternate = !are_alike(own, leaders);
    }
    return found;
}

/* ---- a member -------------------------------------------------------------------------------- */

static irx__placement_facts facts_of(const member *m, uint32_t digests[DIGESTS])
{
    return (irx__placement_facts){
        .now_ms = w.now_ms,
        .self = session_of(m),
        .leader = session_of(leader()),
        .term = w.term,
        .leads = m == leader(),
        .may_take_over = m != leader(),
        .has_run = m == leader() && has_run(),
        .leader_fails = m->sees_failing,
        .members = m->view.rows,
        .member_count = m->view.count,
        .metas = m->view.metas,
        .preference = m->program.preference,
        .work = work_of(m, digests),
        .jobs = &m->findings,
        .patience_ms = PATIENCE_MS,
        .timeout_ms = TIMEOUT_MS,
        .renewed_ms = m->read_ms,
        .read_ms = m->read_ms,
    };
}

static void supervise(member *m)
{
    uint32_t digests[DIGESTS];
    const bool fails = m->program.work & m->program.broken;
    for (int i = 0; i < WORKS; i++) {
        if (m->program.work >> i & 1) {
            (m->program.broken >> i & 1 ? w.reported_ms : w.done_ms)[i] = w.now_ms;
        }
    }
    w.fails_at_ms = !fails ? 0 : w.fails_at_ms > 0 ? w.fails_at_ms : w.now_ms + TOO_MANY_MS;
    if (!fails || w.now_ms < w.fails_at_ms || m->program.is_old) {
        return;
    }
    w.fails_at_ms += FAILS_AGAIN_MS;
    const irx__placement_facts facts = facts_of(m, digests);
    for (int i = 0; i < WORKS; i++) { /* each piece reports by itself */
        if (((m->program.work & m->program.broken) >> i & 1) &&
            irx__placement_judge_failure(&m->rules, &facts, false) <= IRX_MOVE_AFTER_JOBS) {
            (void)irx__placement_owe(&m->rules, &facts);
            m->is_poked = true;
        }
    }
}

static void note_reports(const member *m)
{
    for (int i = 0; i < WORKS; i++) {
        if (m->plan.work_conflict && ((m->program.work & ~leader()->program.work) >> i & 1)) {
            w.reported_ms[i] = w.now_ms;
        }
    }
    for (int i = 0; i < JOBS; i++) {
        if (m->plan.job_conflict && m->stranded_terms[i] == w.term) {
            w.jobs[i].served_ms = w.now_ms;
        }
    }
}

/* The rules are advanced only when something has changed, or when they have asked to be. */
static void decide(member *m)
{
    uint32_t digests[DIGESTS];
    const irx__job_findings findings = m == leader() ? (irx__job_findings){} : compare_jobs(m);
    if (!m->is_poked && w.now_ms < m->plan.wake_ms &&
        memcmp(&findings, &m->findings, offsetof(irx__job_findings, leader_lacks_names)) == 0) {
        return;
    }
    m->is_poked = false;
    m->findings = findings;
    const irx__placement_facts facts = facts_of(m, digests);
    m->plan = irx__placement_advance(&m->rules, &facts);
    CHECK(m->plan.wake_ms > w.now_ms);
    if (m->plan.reads_rows) {
        read_table(m);
    }
    if (m->plan.notifies) {
        read_table(leader());
    }
    if (m->plan.asks) {
        end_leadership(FOR_INSISTING, session_of(m));
    } else if (m->plan.hands_over) {
        end_leadership(m->plan.is_requested ? FOR_REQUEST : FOR_FAILURE, m->plan.successor);
    }
}

static void step(member *m)
{
    if (w.now_ms >= m->read_ms + TIMEOUT_MS) {
        read_table(m);
    }
    if (m == leader()) {
        supervise(m);
    }
    if (!m->program.is_old) {
        decide(m);
    }
    if (leader()) {
        write_row(m);
        note_reports(m);
    }
}

/* ---- the world ------------------------------------------------------------------------------- */

void begin_world(uint64_t seed)
{
    w = (world){.seed = seed,
                .random = seed,
                .now_ms = STEP_MS,
                .leader = -1,
                .former = -1,
                .successor = -1};
}

void start(int who, program with)
{
    w.members[who] = (member){.program = with, .join = ++w.joins};
    read_table(&w.members[who]);
}

void stop(int who)
{
    w.members[who] = (member){};
    if (who == w.leader) {
        end_leadership(FOR_EXIT, (irx_id){});
    }
}

void schedule(int which, int64_t period_ms, int64_t length_ms)
{
    w.jobs[which] = (job){.period_ms = period_ms,
                          .length_ms = length_ms,
                          .next_ms = (w.now_ms / period_ms + 1) * period_ms};
}

void run_for(int64_t ms)
{
    for (const int64_t end_ms = w.now_ms + ms; w.now_ms < end_ms; w.now_ms += STEP_MS) {
        if (!leader()) {
            elect();
        }
        /* A new leader decides before it starts a run, as it does while it claims the ledger. */
        if (w.now_ms > w.elected_ms) {
            run_jobs();
        }
        for (int i = 0; i < MEMBERS && leader(); i++) {
            if (can_lead(i)) {
                step(&w.members[i]);
            }
        }
        if (leader()) {
            follow_ranks();
        }
    }
}

int count_moves(void)
{
    int count = 0;
    for (int i = 0; i < CAUSES; i++) {
        count += w.moves[i];
    }
    return count;
}
