/* Several independent servers in the place of one: what each answers, and what happens to it. A
 * member's requests are split, and its answers put together, by majority.c. The member table and the
 * members' presences are one for all: they only say who goes first, and `safe` needs no more. */
#include "world.h"

#include <string.h>

/* One more where members count with different ones. */
static int count_servers(const sim_world *w)
{
    bool changes = false;
    for (int i = 0; i < w->plan->members; i++) {
        changes = changes || w->plan->larger[i];
    }
    for (size_t i = 0; i < w->plan->fault_count; i++) {
        changes = changes || w->plan->faults[i].kind == SIM_VOTERS;
    }
    return w->plan->course > 0 ? IRX_MAJORITY_SERVERS_MAX : w->plan->servers + (changes ? 1 : 0);
}

/* A leader may have no majority of them yet, or no longer. */
void sim_several_count_by(sim_world *w, int who, uint32_t voters)
{
    irx__majority *m = &w->members[who].servers;
    w->members[who].voters = voters;
    m->vacant = m->count - __builtin_popcount(voters);
    for (int i = 0; i < m->count; i++) {
        if ((voters & irx__server_bit(i)) == 0) {
            m->servers[i] = (irx__majority_server){0};
            w->members[who].publisher.places[i] = (irx_version){0, 0};
        }
    }
    for (size_t i = 0; i < w->acquisition_count; i++) {
        sim_acquisition *a = &w->acquisitions[i];
        a->lost = a->lost || a->member == who;
        a->superseded = a->superseded || a->member == who;
    }
}

/* The first so many. */
static void set_voters(sim_world *w, int who, int count)
{
    sim_several_count_by(w, who, irx__server_bit(count) - 1);
}

/* Their wall clocks differ by up to a second, but for the one that the plan sets ahead. */
void sim_several_begin(sim_world *w)
{
    memset(w->servers, 0, sizeof w->servers);
    for (int i = 0; i < count_servers(w); i++) {
        w->servers[i].epoch = sim_draw_id(w);
        w->servers[i].clock_ahead_ms = (int64_t)sim_draw(&w->random, 1000);
    }
    w->servers[0].clock_ahead_ms += w->plan->ahead_ms;
    for (int i = 0; i < w->plan->members; i++) {
        w->members[i].servers.count = count_servers(w);
        set_voters(w, i, w->plan->servers + (w->plan->larger[i] ? 1 : 0));
    }
    sim_voters_begin(w);
}

/* The faults end, and so does a change of the servers. In half of the runs less than half of the
 * servers stay down for good: the others are to do. */
void sim_several_calm(sim_world *w)
{
    int down = sim_draw(&w->drill_random, 2) == 0 ? (w->plan->servers - 1) / 2 : 0;
    down = w->plan->course > 0 ? 0 : down;
    for (int i = 0; i < IRX_MAJORITY_SERVERS_MAX; i++) {
        sim_server *s = &w->servers[i];
        s->down_until_ns = i < down ? IRX_NEVER : 0;
        s->refuse_until_ns = s->no_values_until_ns = 0;
        memset(s->apart_until_ns, 0, sizeof s->apart_until_ns);
    }
    for (int i = 0; i < w->plan->members && w->plan->course == 0; i++) {
        set_voters(w, i, count_servers(w));
    }
    sim_voters_calm(w);
}

/* A new process knows nothing but its servers. */
void sim_several_forget(sim_world *w, int who)
{
    irx__majority *m = &w->members[who].servers;
    *m = (irx__majority){.count = m->count, .vacant = m->vacant, .without = w->plan->without};
    w->members[who].publisher = (sim_publisher){0};
    sim_voters_start(w, who);
}

/* ---- requests and answers -------------------------------------------------------------------- */

void sim_several_send(sim_world *w, int who, int server, const irx_op *op)
{
    const sim_member *m = &w->members[who];
    int copies = sim_open(w, m, SIM_REPEAT) && sim_draw(&w->random, 2) == 0 ? 2 : 1;
    for (int k = 0; k < copies && !sim_request_lost(w, who); k++) {
        uint64_t latest_ms = k == 0 ? 0 : (uint64_t)m->amount[SIM_REPEAT];
        int64_t late_ns = (int64_t)sim_draw(&w->random, latest_ms + 1) * SIM_MS;
        sim_post *p = sim_send(w, POST_REQUEST, who, w->now_ns + sim_latency(w, who) + late_ns);
        p->number = (uint64_t)server;
        p->op = *op;
        sim_voters_stamp(w, p);
    }
}

void sim_several_submit(sim_world *w, int who, const irx_op *op)
{
    sim_member *m = &w->members[who];
    irx_op asks[IRX_MAJORITY_SERVERS_MAX], numbered = *op;
    if (op->kind == IRX_OP_PUBLISH) {
        sim_value_publish(w, who, op);
        return;
    }
    if (op->kind == IRX_OP_JOIN && op->join == 0) {
        numbered.join = (uint64_t)(w->now_ns / 1000) + 1;
    }
    irx__majority_ask(&m->servers, &numbered, sim_local(w, m), asks);
    for (int i = 0; i < m->servers.count; i++) {
        if ((m->voters & irx__server_bit(i)) != 0) {
            sim_several_send(w, who, i, &asks[i]);
        }
    }
    sim_value_asked(w, who);
}

/* A leadership that had this server's record has it no more: a cause to lose it. */
static void note_loss(sim_world *w, const irx__ledger *before)
{
    for (size_t i = 0; i < w->acquisition_count && before->has_record; i++) {
        sim_acquisition *a = &w->acquisitions[i];
        if (a->token.term == before->record.term &&
            irx_id_equal(a->session, before->record.session)) {
            a->lost = a->superseded = true;
        }
    }
}

static void remember(const sim_world *w, sim_server *s)
{
    size_t at = s->history_count++ % SIM_SERVER_HISTORY;
    s->history[at].at_ns = w->now_ns;
    s->history[at].ledger = s->ledger;
}

static irx_outcome apply(sim_world *w, int who, sim_server *s, const irx_op *op, uint64_t *join)
{
    irx__ledger_facts facts = {
        .epoch = s->epoch,
        .unix_ms = w->now_ns / SIM_MS + s->clock_ahead_ms,
        .label = "",
        .process = op->process,
        .sender_present = sim_store_present(w, op->process),
    };
    irx_op asked = *op;
    if (irx_id_none(op->epoch)) {
        asked.epoch = s->epoch; /* the first request opens a connection, which tells the epoch */
    }
    if (op->expected.beat == UINT64_MAX) { /* without the rule `exact` */
        asked.expected.incarnation = s->ledger.record.incarnation;
        asked.expected.term = s->ledger.record.term;
        asked.expected.session = s->ledger.record.session;
        asked.expected.beat = s->ledger.record.beat;
    }
    irx__ledger before = s->ledger;
    bool changed;
    irx_outcome status = irx__ledger_apply(&s->ledger, &asked, &facts, &changed);
    w->report->operations[op->kind]++;
    if (changed && op->kind != IRX_OP_PUBLISH) {
        remember(w, s);
    }
    if (changed && op->kind == IRX_OP_RENEW && op->term > s->led_term) {
        s->led_term = op->term;
    }
    if (changed && op->kind == IRX_OP_CLAIM) {
        /* a leadership may show itself before its claim is refused */
        sim_rests_are_over(w, who, irx_id_equal(before.record.successor, op->session));
    }
    if (changed && op->kind != IRX_OP_RENEW) {
        note_loss(w, op->kind == IRX_OP_PUBLISH ? &(irx__ledger){0} : &before);
        sim_store_push(w, who);
    }
    if (status != IRX_RESULT_EPOCH) {
        sim_store_change_table(w, op, (irx__preference){0}, join);
    }
    return status;
}

/* Whoever asks hears at once that no answer will come, or else nothing. */
static void refuse(sim_world *w, const sim_post *request)
{
    if (request->life != w->members[request->member].life || sim_draw(&w->random, 2) == 0) {
        return;
    }
    sim_post *p =
        sim_send(w, POST_REPLY, request->member, w->now_ns + sim_latency(w, request->member));
    p->number = request->number;
    p->generation = request->op.generation;
    p->result = (irx_result){
        .id = request->op.id,
        .generation = request->op.generation,
        .status = IRX_RESULT_FAILED,
        .error_code = IRX_EUNREACHABLE,
    };
}

void sim_several_serve(sim_world *w, const sim_post *request)
{
    int who = request->member;
    sim_member *m = &w->members[who];
    sim_server *s = &w->servers[request->number];
    const irx_op *op = &request->op;
    bool refused = w->now_ns < s->refuse_until_ns && op->kind != IRX_OP_READ;
    if (w->now_ns < s->no_values_until_ns && op->kind == IRX_OP_PUBLISH) {
        return;
    }
    if (w->now_ns < s->down_until_ns || w->now_ns < s->apart_until_ns[who] || refused) {
        refuse(w, request);
        return;
    }
    uint64_t join = 0;
    const bool is_admitted = sim_voters_serve(w, request);
    irx_outcome status = is_admitted ? apply(w, who, s, op, &join) : IRX_RESULT_FAILED;
    if (request->life != m->life || sim_reply_lost(w, who)) {
        return;
    }
    w->report->results[status]++;
    sim_post *p = sim_send(w, POST_REPLY, who, w->now_ns + sim_latency(w, who));
    p->number = request->number;
    p->generation = op->generation;
    p->id = s->epoch;
    p->stamp.edition = s->voting.changes.sealed;
    irx__ledger_answer(is_admitted ? &s->ledger : &(irx__ledger){0}, op, status, s->epoch,
                       &p->result);
    p->result.error_code = is_admitted ? 0 : IRX_ECONFIG;
    p->result.join = join;
    sim_store_add_table(w, m, op, p);
}

/* Each server hears of a presence's end by a connection of its own. */
void sim_several_mourn(sim_world *w, irx_id process)
{
    for (int i = 0; i < count_servers(w); i++) {
        sim_post *p =
            sim_send(w, POST_BURIAL, 0, w->now_ns + (int64_t)sim_draw(&w->random, 50) * SIM_MS);
        p->number = (uint64_t)i;
        p->id = process;
    }
}

/* A living one may lead on until it notices. */
void sim_several_bury(sim_world *w, const sim_post *post)
{
    sim_server *s = &w->servers[post->number];
    irx_op release;
    if (!irx__ledger_bury(&s->ledger, post->id, s->epoch, &release) ||
        w->now_ns < s->down_until_ns) {
        return;
    }
    for (size_t i = 0; i < w->acquisition_count; i++) {
        sim_acquisition *a = &w->acquisitions[i];
        a->excused = a->excused || irx_id_equal(a->session, release.session);
    }
    uint64_t join = 0;
    apply(w, -1, s, &release, &join);
}

/* The engine is about to be told that it has a leadership. A server may have lost it already. */
static void note_acquisition(sim_world *w, int who, const irx_record *record)
{
    bool lost = false;
    for (int i = 0; i < w->members[who].servers.count; i++) {
        const irx__ledger *ledger = &w->servers[i].ledger;
        bool has = ledger->has_record && ledger->record.term == record->term &&
                   irx_id_equal(ledger->record.session, record->session);
        lost = lost || (w->members[who].servers.servers[i].won && !has);
    }
    if (w->acquisition_count == SIM_TOKENS_MAX) {
        sim_fail(w, SIM_INV_BOUNDS, "more than %d acquisitions", SIM_TOKENS_MAX);
        return;
    }
    w->ledger = (irx__ledger){.has_record = true, .record = *record};
    w->acquisitions[w->acquisition_count++] = (sim_acquisition){
        .token = {record->term, record->incarnation},
        .session = record->session,
        .process = record->process,
        .member = who,
        .lost = lost,
        .superseded = lost,
    };
}

bool sim_several_answer(sim_world *w, sim_post *post)
{
    int who = post->member;
    sim_member *m = &w->members[who];
    irx_result result;
    irx_input hint = {.kind = IRX_IN_HINT};
    if ((m->voters & irx__server_bit((int)post->number)) == 0) {
        return false; /* its connection is closed */
    }
    sim_acquisition *leads = sim_acquisition_of(w, m);
    if (leads && sim_several_may_go_back(w) && post->result.has_record) {
        const irx_record *r = &post->result.record;
        uint64_t term = leads->token.term;
        leads->superseded =
            leads->superseded || r->term > term || irx__version_ballot(r->value) > term;
    }
    irx__verdict verdict = sim_value_answer(w, who, (int)post->number, &post->result, &result);
    sim_voters_answered(w, post);
    switch (verdict) {
    case IRX_VERDICT_RESULT: break;
    case IRX_VERDICT_LOST: sim_step(w, who, &hint); break;
    case IRX_VERDICT_NEWS: sim_step(w, who, &hint); return false;
    case IRX_VERDICT_NONE: return false;
    }
    post->result = result;
    irx_op_kind kind = m->servers.op.kind;
    bool current = result.id == m->last_op && m->up[IRX_CHANNEL_COMMAND] &&
                   result.generation == m->generation[IRX_CHANNEL_COMMAND];
    if (current && kind == IRX_OP_CLAIM && result.status == IRX_RESULT_OK) {
        note_acquisition(w, who, &result.record);
    }
    return true;
}

static bool has_had(const sim_server *s, const irx_leader *leader)
{
    size_t kept = s->history_count < SIM_SERVER_HISTORY ? s->history_count : SIM_SERVER_HISTORY;
    bool found = false;
    for (size_t i = 0; i < kept; i++) {
        const irx_record *r = &s->history[i].ledger.record;
        found = found || (r->term == leader->term && irx_id_equal(r->session, leader->session));
    }
    return found;
}

/* What less than a majority has ever had may be the start of a leadership that never was. */
static void check_named(sim_world *w, int who, const irx_leader *leader)
{
    int count = 0;
    for (int i = 0; i < count_servers(w); i++) {
        count += has_had(&w->servers[i], leader) ? 1 : 0;
    }
    if (!irx_id_none(leader->session) && count <= w->plan->servers / 2) {
        sim_fail(w, SIM_INV_TOKENS, "member %d names a leader in term %llu, which nobody led",
                 who + 1, (unsigned long long)leader->term);
    }
}

bool sim_several_may_go_back(const sim_world *w)
{
    return w->plan->ahead_ms > 0 && w->values.was_wiped;
}

/* Who leads later has the larger token. The application may be told much later: its process may stand
 * still in between. */
void sim_several_check(sim_world *w, int who, const irx_outputs *outputs)
{
    for (size_t i = 0; i < outputs->count; i++) {
        const irx_output *o = &outputs->list[i];
        if (o->kind == IRX_OUT_EVENT && o->event.kind == IRX_LEADER) {
            check_named(w, who, &o->event.leader);
        }
        if (o->kind != IRX_OUT_EVENT || o->event.kind != IRX_ELECTED) {
            continue;
        }
        sim_value_elected(w, who, o->event.token.term);
        if (o->event.token.term <= w->highest_term && !sim_several_may_go_back(w)) {
            sim_fail(w, SIM_INV_TOKENS, "member %d leads term %llu after term %llu", who + 1,
                     (unsigned long long)o->event.token.term, (unsigned long long)w->highest_term);
        }
        w->highest_term = o->event.token.term;
    }
}

/* ---- faults ---------------------------------------------------------------------------------- */

static irx__ledger as_it_was(const sim_server *s, int64_t at_ns)
{
    size_t oldest =
        s->history_count > SIM_SERVER_HISTORY ? s->history_count - SIM_SERVER_HISTORY : 0;
    for (size_t i = s->history_count; i > oldest; i--) {
        if (s->history[(i - 1) % SIM_SERVER_HISTORY].at_ns <= at_ns) {
            return s->history[(i - 1) % SIM_SERVER_HISTORY].ledger;
        }
    }
    return (irx__ledger){0};
}

static void restart(sim_world *w, sim_server *s, irx__ledger ledger, int64_t for_ms)
{
    const irx_record before = s->ledger.record;
    note_loss(w, &s->ledger);
    s->ledger = ledger;
    if (!ledger.has_record) {
        s->led_term = 0;
        sim_value_wiped(w, &before);
    }
    sim_voters_restart(w, (int)(s - w->servers));
    s->epoch = sim_draw_id(w);
    s->down_until_ns = w->now_ns + for_ms * SIM_MS;
    w->epoch_ns = w->now_ns;
    remember(w, s);
}

/* From some of the servers only: bit i of `by` is server i + 1. */
static void cut(sim_world *w, const sim_fault *fault)
{
    int who = fault->member == -1 ? sim_store_holder(w) : fault->member;
    for (int i = 0; i < IRX_MAJORITY_SERVERS_MAX && who >= 0; i++) {
        if ((fault->by & INT64_C(1) << i) != 0) {
            w->servers[i].apart_until_ns[who] = w->now_ns + fault->for_ms * SIM_MS;
        }
    }
}

bool sim_several_fault(sim_world *w, const sim_fault *fault)
{
    if (fault->kind == SIM_VOTERS && w->plan->course > 0) {
        sim_voters_tell(w, fault->member);
        return true;
    }
    if (fault->kind == SIM_VOTERS) {
        const irx__majority *m = &w->members[fault->member].servers;
        set_voters(w, fault->member, m->count - (m->vacant == 0 ? 1 : 0));
        return true;
    }
    if (fault->kind == SIM_CUT && fault->by != 0) {
        cut(w, fault);
        return true;
    }
    sim_server *s = &w->servers[fault->member >= 0 ? fault->member % IRX_MAJORITY_SERVERS_MAX : 0];
    switch (fault->kind) {
    case SIM_REFUSE: /* by 1: values alone, as on a network that loses large packets */
        *(w->plan->course > 0 && fault->by == 1 ? &s->no_values_until_ns : &s->refuse_until_ns) =
            w->now_ns + fault->for_ms * SIM_MS;
        return true;
    case SIM_DOWN: restart(w, s, s->ledger, fault->for_ms); return true;
    case SIM_WIPE: restart(w, s, (irx__ledger){0}, fault->for_ms); return true;
    case SIM_BACK:
        restart(w, s, as_it_was(s, w->now_ns - fault->by * SIM_MS), fault->for_ms);
        return true;
    case SIM_FLUSH: restart(w, s, (irx__ledger){0}, 0); return true;
    case SIM_EVICT:
        note_loss(w, &s->ledger);
        s->ledger = (irx__ledger){0};
        return true;
    case SIM_CLOCKBACK: s->clock_ahead_ms -= fault->by; return true;
    default: return false;
    }
}
