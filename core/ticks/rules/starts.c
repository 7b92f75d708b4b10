/* Puts a waiting run through all the rules. The record comes first, then the reasons to wait, and then the lock,
 * so that no member holds a lock for a run that it cannot start. */
#include "base/error.h"
#include "ticks/rules/rules.h"

/* The job's next run needs a token that its abandoned run does not have. The wait is limited, because other jobs
 * may run for hours, and are not interrupted. */
static bool awaits_term(irx__ticks *ticks, const irx__job *job)
{
    return ticks->abandoned_term == ticks->facts.token.term && IRX__RULE(TICK_ABORT_AWAITS) &&
           irx__ticks_await(ticks, job->awaits_term_until_ms);
}

static irx__verdict judge_under_lock(irx__ticks *ticks, irx__run *run)
{
    const irx__verdict verdict = irx__backlog_choose(ticks, run);
    if (verdict == IRX__WAIT) {
        return irx__mark_judge_pending(ticks, run);
    }
    /* Without the lock, the last attempt might still finish. */
    return irx__attempts_are_spent(run) ? IRX__GIVE_UP : verdict;
}

static irx__verdict judge_start(irx__ticks *ticks, irx__run *run, irx_error *why)
{
    if (irx__renamed_has_run(ticks, run)) {
        return IRX__OMIT;
    }
    if (irx__order_holds_back(ticks, run) || irx__order_defers(ticks, run) ||
        awaits_term(ticks, run->call.job) || irx__backlog_waits(ticks, run)) {
        return IRX__WAIT;
    }
    if (irx__move_holds_back(ticks, run)) {
        return irx__mark_judge_pending(ticks, run);
    }
    switch (irx__overlap_judge(ticks, run, why)) {
    case IRX__OVERLAP_PENDING: return irx__mark_judge_pending(ticks, run);
    case IRX__OVERLAP_OCCUPIED:
        return irx__overlap_skips(ticks, run) ? IRX__PASS : irx__mark_judge_blocked(ticks, run);
    case IRX__OVERLAP_SILENT: return irx__mark_judge_blocked(ticks, run);
    case IRX__OVERLAP_REFUSED: return IRX__REFUSE;
    case IRX__OVERLAP_FREE: break;
    }
    return judge_under_lock(ticks, run);
}

irx__verdict irx__run_judge(irx__ticks *ticks, irx__run *run, bool is_behind, irx_error *why)
{
    const irx__tick_facts *facts = &ticks->facts;
    irx__takeover_note_leader(run, facts);
    const irx__verdict verdict = irx__attempts_delay(ticks, run, irx__tick_judge(run, facts));
    run->is_first = run->is_first || !run->call.job->page;
    irx__grace_suspend(ticks, run, verdict == IRX__WATCH || irx__overlap_is_queued(run, facts));
    irx__backlog_extend_grace(ticks, run);
    if (verdict == IRX__DECLINE || verdict == IRX__LEAVE) {
        return verdict;
    }
    if (run->options.trust_leader && facts->leader_is_silent) {
        irx__ticks_await(ticks, run->leader.patient_until_ms);
    }
    if (irx__overlap_skips(ticks, run)) {
        return IRX__PASS;
    }
    if (verdict == IRX__START) {
        return is_behind ? IRX__WAIT : judge_start(ticks, run, why);
    }
    const bool waits = verdict == IRX__NOTE && (is_behind || irx__order_holds_back(ticks, run));
    return waits ? IRX__WAIT : verdict;
}

irx__verdict irx__run_judge_manual(irx__ticks *ticks, irx__run *run, irx_error *why)
{
    const irx__job *job = run->call.job;
    if (!ticks->facts.leads) {
        irx__error_set(why, IRX_ENOTLEADER,
                       "job \"%.100s\" was not started: this member is not the leader", job->name);
        return IRX__REFUSE;
    }
    const bool is_owned = job->page ? job->page->term > 0 : irx__pages_are_known(ticks, true);
    if (!is_owned || awaits_term(ticks, job)) {
        return IRX__WAIT;
    }
    const irx__overlap_verdict overlap =
        IRX__RULE(TICK_MANUAL_ALONE) ? irx__overlap_judge(ticks, run, why) : IRX__OVERLAP_FREE;
    if (overlap == IRX__OVERLAP_REFUSED) {
        return IRX__REFUSE;
    }
    if (overlap == IRX__OVERLAP_OCCUPIED && irx__run_skips(run)) {
        irx__error_set(why, IRX_ESKIPPED,
                       "job \"%.100s\" was not started, because it is still running", job->name);
        return IRX__REFUSE;
    }
    return overlap == IRX__OVERLAP_FREE ? IRX__START : IRX__WAIT;
}

bool irx__run_may_begin(irx__ticks *ticks, const irx__run *run)
{
    const bool holds = ticks->facts.holds && ticks->facts.token.term == run->start.token.term;
    return (holds || IRX__LEFT_OUT(TICK_STILL_LEADS)) && !irx__overlap_has_lapsed(ticks, run);
}
