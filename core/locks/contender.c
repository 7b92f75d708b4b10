/* Decides when a key counts as taken. A name in the record is not enough: callers that never wait would
 * then never replace a holder that is dead or frozen for good. */
#include "locks/contender.h"

#include "engine/rules.h"

/* How long past its deadline a request waits for a verdict. A silent holder takes up to three. */
enum { VERDICT_TIMEOUTS = 4, LOOKS_PER_HEARTBEAT = 8, SILENT_HEARTBEATS = 2 };

/* After an outage or a freeze, a holder whose run is over may still renew once before it releases. */
enum { RENEWALS_OF_A_RUN = 2 };

static void wake_by(int64_t *wake_ns, int64_t at_ns)
{
    *wake_ns = at_ns < *wake_ns ? at_ns : *wake_ns;
}

static bool sees_holder(const irx__contender *c)
{
    return c->competes && !irx_id_none(c->holder);
}

static bool is_overdue(const irx__contender *c, const irx__lock_facts *facts)
{
    return facts->now_ns >= c->watched_ns + (SILENT_HEARTBEATS + c->renewals) * facts->heartbeat_ns;
}

static bool sees_run(const irx__contender *c)
{
    return c->sees_life && (c->renewals == RENEWALS_OF_A_RUN || IRX__LEFT_OUT(LOCK_RUN));
}

/* A refused caller can try again, but a skipped tick is lost. So a job needs more evidence. */
static bool is_taken(const irx__contender *c, const irx__lock_facts *facts, bool is_for_job)
{
    const bool has_evidence = is_for_job ? sees_run(c) : c->sees_life;
    return facts->is_granted || (facts->is_taken && !is_for_job) ||
           (c->competes && (has_evidence || facts->is_vouched)) ||
           (sees_holder(c) && IRX__LEFT_OUT(LOCK_LIFE));
}

/* ---- the election ---------------------------------------------------------------------------- */

void irx__contender_begin(irx__contender *c, int64_t now_ns)
{
    *c = (irx__contender){.competes = true, .watched_ns = now_ns, .looked_ns = now_ns};
}

void irx__contender_see(irx__contender *c, irx_id own, irx_id holder, uint64_t beat)
{
    const bool is_own = irx_id_equal(holder, own);
    const bool has_changed =
        sees_holder(c) && !c->is_outdated && (beat != c->beat || !irx_id_equal(holder, c->holder));
    const bool counts = has_changed && !irx_id_none(holder) && c->renewals < RENEWALS_OF_A_RUN;
    c->sees_life = !is_own && (c->sees_life || has_changed);
    c->renewals = is_own ? 0 : c->renewals + counts;
    c->holder = is_own ? (irx_id){0} : holder;
    c->beat = beat;
    c->is_outdated = false;
}

bool irx__contender_doubt(irx__contender *c, int64_t now_ns)
{
    if (sees_run(c) && IRX__RULE(LOCK_DOUBT)) {
        c->sees_life = false;
        c->renewals = 0;
        c->is_outdated = true;
        c->watched_ns = now_ns;
    }
    return c->renewals == 0;
}

/* Only the first standby reads each renewal by itself. */
static bool looks_for_life(irx__contender *c, const irx__lock_facts *facts, int64_t *wake_ns)
{
    if (!sees_holder(c) || is_taken(c, facts, facts->has_job) || IRX__LEFT_OUT(LOCK_LOOKS)) {
        return false;
    }
    const int64_t every_ns = facts->heartbeat_ns / (is_overdue(c, facts) ? 1 : LOOKS_PER_HEARTBEAT);
    const bool is_due = facts->now_ns >= c->looked_ns + every_ns;
    c->looked_ns = is_due ? facts->now_ns : c->looked_ns;
    wake_by(wake_ns, c->looked_ns + every_ns);
    return is_due;
}

irx__lock_move irx__contender_move(irx__contender *c, const irx__lock_facts *facts,
                                   int64_t *wake_ns)
{
    if (!facts->is_wanted || (facts->is_lost && IRX__RULE(LOCK_LOST))) {
        return IRX__RULE(LOCK_WITHDRAWS) ? IRX__LOCK_WITHDRAW : IRX__LOCK_STAY;
    }
    if (facts->is_at_rest) {
        return facts->is_refused ? IRX__LOCK_STAY : IRX__LOCK_COMPETE;
    }
    if (facts->is_unfit) { /* it was started for a request that has given up */
        return IRX__LOCK_WITHDRAW;
    }
    return looks_for_life(c, facts, wake_ns) ? IRX__LOCK_LOOK : IRX__LOCK_STAY;
}

/* Each holder gets a term of its own, and other members their turn. */
bool irx__lock_ends_election(uint64_t term)
{
    return term > 0 && IRX__RULE(LOCK_NEW_TERM);
}

/* ---- requests -------------------------------------------------------------------------------- */

static bool may_have(const irx__contender *c, const irx__lock_facts *facts, bool is_first)
{
    return (c->competes || facts->is_direct) && facts->holds && !facts->is_unfit &&
           (is_first || IRX__LEFT_OUT(LOCK_FIRST));
}

int64_t irx__lock_patience(int64_t timeout_ns)
{
    const int64_t most_ns = INT64_C(5900000000); /* the caller has its error within 6 s */
    const int64_t patience_ns = VERDICT_TIMEOUTS * timeout_ns;
    return patience_ns > most_ns && IRX__RULE(LOCK_OUTAGE) ? most_ns : patience_ns;
}

/* An earlier check may have promised the work a whole lease. A very short one would not leave the
 * application time to hear of the loss. */
int64_t irx__lock_revocation_delay(int64_t lease_ns)
{
    const int64_t least_ns = INT64_C(1000000000);
    const int64_t delay_ns = lease_ns > least_ns ? lease_ns : least_ns;
    return IRX__RULE(LOCK_REVOKED_STAYS) ? delay_ns : 0;
}

/* A holder that is silent, or that the store has lost, has to be outlasted. A silent store does not. */
static int64_t limit_of(const irx__lock_facts *facts, int64_t deadline_ns)
{
    const int64_t patience_ns = irx__lock_patience(facts->timeout_ns);
    if (facts->loss_end_ns > deadline_ns && IRX__RULE(LOCK_LOSS_PATIENT)) {
        deadline_ns = facts->loss_end_ns;
    }
    if (!facts->is_connected) {
        return deadline_ns + patience_ns;
    }
    const int64_t asked_ns = facts->asked_ns != 0 ? facts->asked_ns : facts->now_ns;
    int64_t limit_ns = deadline_ns + VERDICT_TIMEOUTS * facts->lease_ns;
    wake_by(&limit_ns, (asked_ns > deadline_ns ? asked_ns : deadline_ns) + patience_ns);
    return limit_ns;
}

irx__lock_verdict irx__lock_judge(const irx__contender *c, const irx__lock_facts *facts,
                                  bool is_first, int64_t deadline_ns, int64_t *wake_ns)
{
    if (facts->is_stopping) {
        return IRX__LOCK_STOPPED;
    }
    if (facts->is_refused) {
        return IRX__LOCK_FORBIDDEN;
    }
    if (may_have(c, facts, is_first)) {
        return IRX__LOCK_GRANTED;
    }
    if (facts->now_ns < deadline_ns) {
        wake_by(wake_ns, deadline_ns);
        return IRX__LOCK_WAITS;
    }
    /* One request is enough to outlast a silent holder. */
    if (is_taken(c, facts, false) || (sees_holder(c) && (facts->is_recent || !is_first))) {
        return IRX__LOCK_TAKEN;
    }
    if (c->competes && facts->is_quarantined && IRX__RULE(LOCK_QUARANTINED)) {
        return IRX__LOCK_TAKEN;
    }
    const int64_t limit_ns = limit_of(facts, deadline_ns);
    if (facts->now_ns >= limit_ns && IRX__RULE(LOCK_LIMIT)) {
        return IRX__LOCK_UNANSWERED;
    }
    wake_by(wake_ns, limit_ns);
    return IRX__LOCK_WAITS;
}

irx__lock_state irx__lock_judge_job(const irx__contender *c, const irx__lock_facts *facts,
                                    bool is_first)
{
    if (may_have(c, facts, is_first)) {
        return IRX__LOCK_HELD;
    }
    if (facts->is_refused) {
        return IRX__LOCK_REFUSED;
    }
    const bool has_lapsed = is_first && facts->is_granted;
    if (is_taken(c, facts, true) && !has_lapsed) {
        return IRX__LOCK_BUSY;
    }
    if (facts->now_ns < facts->loss_end_ns && IRX__RULE(LOCK_LOSS_PATIENT)) {
        return IRX__LOCK_SILENT;
    }
    return sees_holder(c) && facts->is_connected && is_overdue(c, facts) ? IRX__LOCK_SILENT
                                                                         : IRX__LOCK_PENDING;
}
