/* Gives the rules in core/placement their facts, and carries out their plan. A standby asks in its row, and where it
 * insists, in two more ways that every release understands: it sends a request to yield, and for backends without
 * messages, it preempts. */
#include "base/error.h"
#include "engine/session.h"
#include "features/features.h"
#include "features/jobs/job_takeover.h"
#include "features/work/declared_work.h"
#include "medium/seat.h"
#include "os/clock.h"
#include "placement/placement.h"
#include "runtime/drive.h"
#include "runtime/state.h"

#include <stdio.h>

enum { MILLISECOND_NS = 1000000 };

typedef struct placement_feature {
    irx_election *election;

    /* under the election's lock */
    irx__placement rules;
    irx_error work_conflict;

    /* the loop thread's own */
    char lacking[IRX__NOTE_NAME_MAX + 1]; /* the work of that conflict */
    uint64_t asked_term;                  /* of the leader that was last asked */
    char turn_jobs[IRX__JOB_NAMES_SIZE];  /* for which it was; empty: not for a turn */
    bool has_told_turns;
} placement_feature;

static bool init(void *state, irx_election *e)
{
    ((placement_feature *)state)->election = e;
    return true;
}

/* A member without any work has to say so if the leader has some, and a leader has to hear a request. */
static bool is_needed(const irx_election *e)
{
    const irx__election_view *v = irx__view_of(e);
    const irx__rows rows = irx__election_rows(e);
    if (!v->options.candidate || atomic_load(&v->tracks_members)) {
        return false;
    }
    for (size_t i = 0; i < rows.member_count; i++) {
        if (irx__work_list_of(&rows.members[i], rows.metas).count > 0) {
            return true;
        }
    }
    return false;
}

static void record(irx_election *e, const char *line)
{
    irx__election_record(e, irx__clock_wall_ns(), line);
}

/* ---- the facts ------------------------------------------------------------------------------- */

/* Under the election's lock, in any thread: all that a leader's rules need. */
static irx__placement_facts leader_facts(const irx_election *e, bool has_run)
{
    static const irx__job_findings no_findings = {};
    const irx__election_view *v = irx__view_of(e);
    const irx__view view = irx__snapshot_read(&v->snapshot);
    const int64_t now_ns = irx__clock_boot_ns();
    return (irx__placement_facts){
        .now_ms = now_ns / MILLISECOND_NS,
        .self = v->session,
        .leader = v->leader.session,
        .term = now_ns < view.valid_until_ns ? view.token.term : 0,
        .leads = now_ns < view.leader_until_ns,
        .has_run = has_run,
        .members = v->roster.members,
        .member_count = v->roster.count,
        .metas = v->roster.table ? v->roster.table->metas : nullptr,
        .work = irx__declared_work_own(e),
        .jobs = &no_findings,
        .patience_ms = irx__takeover_patience_ms(e),
        .timeout_ms = v->options.timeout_ns / MILLISECOND_NS,
    };
}

static bool notes_failing_work(const irx_election *e)
{
    const irx__work_list list = irx__declared_work_of_leader(e);
    irx__row_notes notes;
    irx__row_notes_read(&notes, &list);
    bool is_noted = false;
    for (size_t i = 0; i < notes.count; i++) {
        is_noted = is_noted || notes.items[i].kind == IRX__NOTE_FAILING;
    }
    return is_noted;
}

/* Likewise, on the loop thread. */
static void add_standby_facts(const placement_feature *feature, irx__placement_facts *facts)
{
    const irx_election *e = feature->election;
    const irx__election_view *v = irx__view_of(e);
    const irx__job_takeover *jobs = irx__jobs_takeover(e);
    facts->preference = v->standing.preference;
    if (facts->term > 0 || irx_id_none(facts->leader) || irx_id_equal(facts->leader, facts->self)) {
        return;
    }
    facts->term = v->leader.term;
    facts->jobs = jobs ? &jobs->findings : facts->jobs;
    /* Another library's leader cannot be asked to yield. */
    facts->may_take_over = v->wanted && v->started && v->options.candidate &&
                           v->standing.is_eligible && !atomic_load(&v->snapshot.stalled) &&
                           !irx__session_is_foreign(facts->leader);
    facts->leader_fails = feature->rules.failures.since_ms > 0 && notes_failing_work(e);
    /* The holder of a kernel lock does not renew, and is alive for as long as it holds it. */
    facts->renewed_ms =
        v->options.kernel ? facts->now_ms : v->roster.holder_news_ns / MILLISECOND_NS;
    facts->read_ms = v->roster.read_ns / MILLISECOND_NS;
}

/* ---- the step -------------------------------------------------------------------------------- */

typedef struct step {
    placement_feature *feature;
    irx__placement_plan plan;
    irx__job_directions directions;
    bool leads;
    bool had_work_conflict;
    irx_error work_conflict;
} step;

static void describe_work_conflict(step *s)
{
    placement_feature *feature = s->feature;
    const irx_election *e = feature->election;
    s->had_work_conflict = feature->work_conflict.code != 0;
    if (!s->had_work_conflict && s->plan.work_conflict == IRX__CONFLICT_NONE) {
        return;
    }
    const irx__work_difference difference = s->plan.difference;
    const char *name = difference.is_certain ? irx__declared_work_name(e, difference.lacking) : "";
    irx__work_conflict_describe(&s->work_conflict, &s->plan, irx__view_of(e)->leader.label, name);
    feature->work_conflict = s->work_conflict;
    if (!s->had_work_conflict) {
        snprintf(feature->lacking, sizeof feature->lacking, "%s", name);
    }
}

static void decide(void *argument, bool has_run)
{
    step *s = argument;
    irx_election *e = s->feature->election;
    const irx__job_takeover *jobs = irx__jobs_takeover(e);
    irx__election_lock(e);
    irx__placement_facts facts = leader_facts(e, has_run);
    add_standby_facts(s->feature, &facts);
    if (jobs && jobs->abandoned_term == facts.term) {
        (void)irx__placement_owe(&s->feature->rules, &facts);
    }
    s->plan = irx__placement_advance(&s->feature->rules, &facts);
    s->leads = facts.leads;
    describe_work_conflict(s);
    irx__election_unlock(e);

    s->directions.term = facts.term;
    s->directions.compares_jobs = s->plan.compares_jobs;
    s->directions.holds_runs = s->plan.holds_runs;
    irx__job_conflict_describe(&s->directions.conflict, s->plan.job_conflict, facts.jobs,
                               irx__view_of(e)->settings.label);
    if (s->plan.hands_over && irx__hand_over(e, s->plan.successor, s->plan.is_requested) == 0 &&
        s->plan.is_requested) {
        record(e, "a standby has work that this member lacks: handing over");
    }
}

static void ask_leader(const step *s)
{
    placement_feature *feature = s->feature;
    irx_election *e = feature->election;
    const uint64_t term = s->directions.term;
    if (s->plan.requests && feature->asked_term != term) {
        feature->asked_term = term;
        snprintf(feature->turn_jobs, sizeof feature->turn_jobs, "%s",
                 s->plan.takes_turn ? irx__jobs_takeover(e)->findings.leader_lacks_names : "");
        record(e, "the leader lacks work of this member: asking for the leadership");
    }
    if (s->plan.requests || term == feature->asked_term) {
        irx__election_expect_yield(e, s->plan.requests ? term : 0, IRX_SUCCESSION_LACKED_JOB);
    }
    if (s->plan.notifies) {
        irx__election_notify_leader(e);
    }
    if (s->plan.asks) {
        (void)irx__ask_to_yield_quietly(e, term, irx__view_of(e)->session);
    }
}

static void report(const step *s)
{
    placement_feature *feature = s->feature;
    irx_election *e = feature->election;
    const bool has_conflict = s->work_conflict.code != 0;
    if (has_conflict != s->had_work_conflict) {
        (void)irx__declared_work_note(e, IRX__NOTE_LACKING, feature->lacking, has_conflict);
    }
    if (has_conflict && !s->had_work_conflict) {
        irx__drive_tell(e, &(irx_event){.kind = IRX_WARNING, .error = s->work_conflict});
    }
    if (s->leads && feature->turn_jobs[0] && !feature->has_told_turns) {
        irx_event warning = {.kind = IRX_WARNING};
        irx__error_set(&warning.error, IRX_ECONFLICT,
                       "the candidates have different jobs, so they take turns to lead, this one "
                       "for %s. Each turn delays a tick by some seconds, and restarts all other "
                       "leader work. Unless a deploy is under way, move the work that differs to "
                       "another election",
                       feature->turn_jobs);
        feature->has_told_turns = true;
        irx__drive_tell(e, &warning);
    }
}

static void advance(void *state)
{
    step s = {.feature = state};
    irx_election *e = s.feature->election;
    irx__jobs_without_starts(e, decide, &s);
    irx__jobs_direct(e, &s.directions);
    irx__declared_work_show(e, s.plan.lists_work, s.plan.requests ? s.directions.term : 0);
    irx__election_preempt(e, s.plan.preempts);
    ask_leader(&s);
    report(&s);
    if (s.plan.reads_rows && atomic_load(&irx__view_of(e)->connected)) {
        irx__drive_feed(e, &(irx_input){.kind = IRX_IN_HINT});
    }
    if (s.plan.wake_ms < INT64_MAX) {
        irx__feature_wake_by(e, s.plan.wake_ms * MILLISECOND_NS);
    }
}

const irx__feature irx__placement_feature = {
    .size = sizeof(placement_feature),
    .opens_on = IRX__ON_NEW_ROWS,
    .wakes_on = IRX__ON_EVENT | IRX__ON_NEW_ROWS | IRX__ON_STALL,
    .is_needed = is_needed,
    .init = init,
    .advance = advance,
};

/* ---- the application's calls ----------------------------------------------------------------- */

typedef struct call {
    placement_feature *feature;
    bool is_hung;
    irx_move move;
    int failed;
} call;

static void judge_failure(void *argument, bool has_run)
{
    call *c = argument;
    irx_election *e = c->feature->election;
    irx__election_lock(e);
    const irx__placement_facts facts = leader_facts(e, has_run);
    c->move = irx__placement_judge_failure(&c->feature->rules, &facts, c->is_hung);
    irx__election_unlock(e);
}

irx_move irx_election_judge_failure(irx_election *e, bool is_hung)
{
    call c = {.is_hung = is_hung, .move = IRX_MOVE_NO_RIVAL};
    c.feature = irx__enter(e) == 0 ? irx__feature_open(e, IRX__FEATURE_PLACEMENT) : nullptr;
    if (c.feature) {
        irx__jobs_without_starts(e, judge_failure, &c);
    }
    return c.move;
}

/* In the caller's thread, so that it no longer leads when the call returns. */
static void resign_after_jobs(void *argument, bool has_run)
{
    call *c = argument;
    irx_election *e = c->feature->election;
    irx__placement *rules = &c->feature->rules;
    irx__election_lock(e);
    const irx__placement_facts facts = leader_facts(e, has_run);
    const bool is_new = rules->owed_term != facts.term;
    const irx__placement_plan plan = irx__placement_owe(rules, &facts);
    irx__election_unlock(e);
    if (plan.hands_over || !facts.leads) {
        c->failed = irx__hand_over(e, plan.successor, false);
    } else if (is_new) {
        record(e, "resigning once no job is running");
        irx__election_wake(e);
    }
}

int irx_election_resign_after_jobs(irx_election *e)
{
    call c = {.failed = irx__enter(e)};
    if (c.failed) {
        return c.failed;
    }
    c.feature = irx__feature_open(e, IRX__FEATURE_PLACEMENT);
    if (!c.feature) {
        return irx_election_resign(e);
    }
    irx__jobs_without_starts(e, resign_after_jobs, &c);
    return c.failed;
}

bool irx_election_job_conflict(irx_election *e, irx_error *error)
{
    const bool is_usable = e && !atomic_load(&irx__view_of(e)->forked);
    const placement_feature *feature =
        is_usable ? irx__feature_state(e, IRX__FEATURE_PLACEMENT) : nullptr;
    irx_error conflict = is_usable ? irx__jobs_conflict(e) : (irx_error){};
    if (!conflict.code && feature) {
        irx__election_lock(e);
        conflict = irx__view_of(e)->wanted ? feature->work_conflict : conflict;
        irx__election_unlock(e);
    }
    if (error) {
        *error = conflict;
    }
    return conflict.code != 0;
}
