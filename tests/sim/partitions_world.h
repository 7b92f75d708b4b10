/* A simulated group: real engines for the group and its partitions, the real state machines of
 * partitions/group.h and liveness/liveness.h, and one store with the ledger's rules. Without partitions
 * it is a plain election. Included by its one test. */
#ifndef PARTITIONS_WORLD_H
#define PARTITIONS_WORLD_H

#include "cmocka_all.h"
#include "engine/eviction.h"
#include "engine/glances.h"
#include "engine/session.h"
#include "engine/state.h"
#include "engine/steady.h"
#include "ledger/ledger.h"
#include "ledger/table.h"
#include "liveness/liveness.h"
#include "partitions/group.h"

#include <stdlib.h>

#define MS INT64_C(1000000)
#define BOOT_UNIX_MS INT64_C(1900000000000)

enum { MEMBERS = 10, MOST = 12, GROUP = MOST, SEATS, TICK_MS = 5, TIMEOUT_MS = 1500, SIGNS = 256 };

typedef struct seat {
    irx_engine *engine;
    size_t election;
    bool runs, is_stopping, is_hinted;
    irx_snapshot snapshot;
    irx_id watched;
    irx_op op;
    int64_t op_at_ns, result_at_ns; /* 0: none is on its way */
    irx_result result;
    irx__table arriving, table;
} seat;

typedef struct member {
    bool lives, is_stopping, is_unwilling, is_connected, has_joined, sees_life, was_refused;
    bool skips_signs; /* it neither sends nor expects any, so the rows of frozen members stay */
    bool is_steady;
    bool is_pooled;  /* it has neither presence nor signs nor hints */
    int64_t skew_ms; /* of the dates on its card */
    bool is_deaf;    /* it receives no signs */
    bool lacks_handler, was_cut_off, is_asked;
    irx__set broken; /* partitions whose work fails here */
    int64_t paused_until_ns, cut_until_ns, blocked_until_ns, responded_ns, read_ns, broadcast_ns;
    irx__liveness liveness;
    irx__observations observations;
    struct {
        irx_message message;
        int64_t at_ns;
    } signs[SIGNS]; /* on their way to it */
    size_t sign_count;
    uint64_t generation, beat;
    irx_id process, epoch, holder, holder_process;
    uint32_t weight;
    irx__partition_list list;
    irx__group group;
    irx__following following;
    irx__set refused; /* partitions whose elections cannot start here */
    unsigned refusals;
    char card[IRX__CARD_MAX];
    size_t card_length;
    seat seats[SEATS];
} member;

static struct world {
    uint64_t seed, random;
    int64_t now_ns;
    irx_takeover takeover;
    size_t count;
    int64_t distance_ns;      /* one way to the store */
    int64_t stalled_until_ns; /* the store answers nothing */
    bool is_pooled;           /* members that join from now on are */
    bool prefers_newest;
    bool has_clock; /* the store dates renewals */
    bool is_steady; /* members that join from now on are */
    irx_id exited;  /* the presence of a process whose exit the kernel has proved */
    unsigned evictions;
    unsigned requests; /* to the group's election, other than renewals */
    unsigned starts;   /* of partitions' elections */
    irx_id epoch;
    irx__ledger ledgers[GROUP + 1];
    irx__table tables[GROUP + 1];
    member members[MEMBERS];
    uint64_t terms[MOST];
    int64_t overlap_until_ns; /* the guarantee of `fast` allows two leaders until then */
    unsigned elected;         /* leaderships of partitions so far */
    int unled_ms[MOST];
    int64_t renewed_ns[MOST]; /* when the store last took a claim, a renewal or a release */
    int64_t disturbed_ns;     /* the bound counts from no earlier than this */
    int64_t bound_ns; /* how long after both a partition may lack an owner; 0: for any time */
} w;

static uint64_t draw(uint64_t below)
{
    w.random = w.random * 6364136223846793005U + 1442695040888963407U;
    return (w.random >> 24) % below;
}

static irx_id fresh_id(void)
{
    return (irx_id){1 + draw(UINT32_MAX), 1 + draw(UINT32_MAX)};
}

/* ---- engines --------------------------------------------------------------------------------- */

/* A steady lease lasts fifteen heartbeats. */
static int64_t heartbeat_of(const member *m)
{
    return (m->is_steady ? TIMEOUT_MS / 15 : 300) * MS;
}

static void note_event(member *m, seat *s, const irx_output *output)
{
    if (output->event.kind == IRX_STOPPED) {
        s->runs = false;
    } else if (output->event.kind == IRX_STARTED && s == &m->seats[GROUP]) {
        m->has_joined = true;
    } else if (output->event.kind == IRX_ELECTED && s->election < GROUP) {
        assert_true(output->event.token.term > w.terms[s->election]);
        w.terms[s->election] = output->event.token.term;
        w.elected++;
    }
}

static void feed(member *m, seat *s, irx_input input)
{
    static irx_outputs outputs;
    input.now_ns = input.pulse_ns = w.now_ns;
    input.wall_ns = BOOT_UNIX_MS * MS + w.now_ns;
    m->observations.has_store_clock = w.has_clock;
    irx__engine_share(s->engine, &m->observations);
    input.members = s->table.rows;
    input.member_count = s->table.count;
    irx__engine_note_metas(s->engine, s->table.metas);
    irx_engine_step(s->engine, &input, &outputs);
    for (const irx_output *o = outputs.list; o < outputs.list + outputs.count; o++) {
        if (o->kind == IRX_OUT_OP) {
            s->op = o->op;
            s->op_at_ns = w.now_ns + (int64_t)draw((uint64_t)TICK_MS * 2) * MS + w.distance_ns + 1;
        } else if (o->kind == IRX_OUT_SNAPSHOT) {
            s->snapshot = o->snapshot;
        } else if (o->kind == IRX_OUT_WATCH || o->kind == IRX_OUT_UNWATCH) {
            s->watched = o->kind == IRX_OUT_WATCH ? o->watch.process : (irx_id){0, 0};
        } else if (o->kind == IRX_OUT_EVENT) {
            note_event(m, s, o);
        } else if (o->kind == IRX_OUT_DISCONNECT && o->channel.generation == m->generation) {
            m->cut_until_ns = w.now_ns + MS * 2 * TICK_MS;
        }
    }
}

static void tell_connection(member *m, seat *s)
{
    for (int channel = 0; channel < 2 && s->runs; channel++) {
        const bool is_up = m->is_connected && !(m->is_pooled && channel == IRX_CHANNEL_PRESENCE);
        irx_input input = {.kind = is_up ? IRX_IN_MEDIUM_UP : IRX_IN_MEDIUM_DOWN};
        if (is_up) {
            input.up.channel = (irx_channel)channel;
            input.up.generation = m->generation;
            input.up.id = channel == IRX_CHANNEL_COMMAND ? w.epoch : m->process;
        } else {
            input.down.channel = (irx_channel)channel;
            input.down.generation = m->generation;
            input.down.attempt = 1;
            input.down.error_code = IRX_EUNREACHABLE;
        }
        feed(m, s, input);
    }
}

static void clear_seat(seat *s)
{
    free(s->engine);
    irx__table_free(&s->arriving);
    irx__table_free(&s->table);
    *s = (seat){0};
}

static void start_seat(member *m, seat *s, size_t election)
{
    const irx_engine_options options = {
        .protocol = IRX_PROTOCOL_LEASE,
        .takeover = w.takeover,
        .heartbeat_ns = heartbeat_of(m),
        .timeout_ns = TIMEOUT_MS * MS,
        .probe_ns = 25 * MS,
        .drain_limit_ns = m->is_steady ? TIMEOUT_MS * MS : 0,
        .drift_ppm = 5000,
        .candidate = true,
        .has_presence = true,
    };
    const uint64_t seed[4] = {draw(UINT32_MAX), draw(UINT32_MAX), 3, 4};
    clear_seat(s);
    *s = (seat){.engine = irx_engine_init(malloc(irx_engine_size()), &options, seed),
                .election = election,
                .runs = true};
    irx__engine_enable_glances(s->engine);
    if (m->is_steady) {
        irx__engine_make_steady(s->engine);
    }
    if (election == GROUP && w.count > 0) {
        irx__engine_watch_neighbour(s->engine);
    }
    feed(m, s, (irx_input){.kind = IRX_IN_START});
    if (m->is_connected) {
        tell_connection(m, s);
    }
}

static void stop_seat(member *m, seat *s)
{
    if (s->runs && !s->is_stopping) {
        s->is_stopping = true;
        feed(m, s, (irx_input){.kind = IRX_IN_STOP});
    }
}

/* ---- the store ------------------------------------------------------------------------------- */

static bool is_present(irx_id process)
{
    for (const member *m = w.members; m < w.members + MEMBERS; m++) {
        if (m->lives && !irx_id_none(process) && irx_id_equal(m->process, process)) {
            return true;
        }
    }
    return false;
}

/* True if the others are told. */
static bool change_table(const member *m, seat *s, irx_id former, irx_outcome status)
{
    irx__table *table = &w.tables[s->election];
    const irx_op *op = &s->op;
    bool changed = false;
    if (op->kind == IRX_OP_JOIN) {
        const irx__joiner who = {op->process, "", m->card,
                                 s->election == GROUP ? m->card_length : 0};
        assert_int_equal(irx__table_join(table, op, &who, 99, &s->result.join, &changed, NULL), 0);
        return changed && op->push;
    }
    for (size_t i = table->count; op->kind == IRX_OP_STRIKE && i-- > 0;) {
        changed |= !irx_id_none(table->rows[i].process) && !is_present(table->rows[i].process) &&
                   irx__table_remove(table, table->rows[i].session);
    }
    if (op->kind == IRX_OP_CLAIM_IF_GONE && status == IRX_RESULT_OK) {
        irx__table_remove(table, former);
    }
    w.evictions += op->kind == IRX_OP_LEAVE && s->election == GROUP && irx__is_eviction(s->engine);
    return changed ||
           ((op->kind == IRX_OP_LEAVE || op->leave) && irx__table_remove(table, op->session));
}

static void serve(const member *m, seat *s)
{
    irx__ledger *ledger = &w.ledgers[s->election];
    const irx__table *table = &w.tables[s->election];
    const irx_id former = ledger->record.session;
    const irx__ledger_facts facts = {
        .epoch = w.epoch,
        .unix_ms = BOOT_UNIX_MS + w.now_ns / MS,
        .label = "",
        .process = s->op.process,
        .sender_present = is_present(s->op.process),
        .holder_gone = !is_present(ledger->record.process),
    };
    bool changed = false;
    const irx_outcome status = irx__ledger_apply(ledger, &s->op, &facts, &changed);
    irx__ledger_answer(ledger, &s->op, status, w.epoch, &s->result);
    if (s->election < GROUP && changed && ledger->record.term > 0) {
        w.renewed_ns[s->election] = w.now_ns;
    }
    changed = changed && s->op.kind != IRX_OP_RENEW;
    changed |= status != IRX_RESULT_EPOCH && change_table(m, s, former, status);
    irx__table_free(&s->arriving);
    for (const irx_member *row = table->rows; row && row < table->rows + table->count; row++) {
        const char *meta = row->meta_length > 0 ? table->metas + row->meta_at : "";
        assert_int_equal(irx__table_put(&s->arriving, row, meta, NULL), 0);
    }
    w.requests += s->election == GROUP && s->op.kind != IRX_OP_RENEW;
    s->op_at_ns = 0;
    s->result_at_ns = w.now_ns + w.distance_ns + 1;
    for (size_t i = 0; changed && i < (size_t)MEMBERS * SEATS; i++) {
        seat *other = &w.members[i / SEATS].seats[i % SEATS];
        other->is_hinted |= other != s && other->election == s->election;
    }
}

/* ---- signs of life, as runtime/signs.c handles them ------------------------------------------ */

static irx__liveness_view view_of(const member *m)
{
    const seat *s = &m->seats[GROUP];
    return (irx__liveness_view){
        .now_ns = w.now_ns,
        .heartbeat_ns = heartbeat_of(m),
        .timeout_ns = TIMEOUT_MS * MS,
        .session = irx_engine_session(s->engine),
        .process = m->process,
        .rows = s->table.rows,
        .row_count = s->table.count,
        .broadcasts = w.count > 0 ? irx__group_has_member : NULL,
        .argument = &m->group,
    };
}

/* To a process; none: to everybody. */
static void send_sign(const irx__liveness_view *view, irx_id process)
{
    const int64_t at_ns = w.now_ns > w.stalled_until_ns ? w.now_ns : w.stalled_until_ns;
    for (member *to = w.members; to < w.members + MEMBERS; to++) {
        if (to->lives && to->is_connected && !to->is_deaf && to->sign_count < SIGNS &&
            (irx_id_none(process) || irx_id_equal(process, to->process))) {
            to->signs[to->sign_count].at_ns = at_ns + 2 * w.distance_ns;
            to->signs[to->sign_count++].message =
                (irx_message){.from = view->session,
                              .presence = irx_presence_digest(view->process),
                              .beat = (uint64_t)w.now_ns,
                              .hold_ns = irx__liveness_timeout(view)};
        }
    }
}

static void hear_signs(member *m, irx_id session)
{
    size_t kept = 0;
    for (size_t i = 0; i < m->sign_count; i++) {
        const irx_message *sign = &m->signs[i].message;
        if (m->signs[i].at_ns > w.now_ns) {
            m->signs[kept++] = m->signs[i];
        } else if (irx_id_equal(sign->from, session)) {
            irx__liveness_hear_own(&m->liveness, sign, w.now_ns);
        } else {
            irx__liveness_hear(&m->liveness, sign, w.now_ns);
        }
    }
    m->sign_count = kept;
}

static bool leads(const member *m, size_t election)
{
    return m->lives && w.now_ns < m->seats[election].snapshot.valid_until_ns;
}

static void exchange_signs(member *m)
{
    seat *s = &m->seats[GROUP];
    if (m->skips_signs || irx_id_none(m->process) || !s->runs) {
        return;
    }
    const irx__liveness_view view = view_of(m);
    hear_signs(m, view.session);
    if (w.count > 0 && w.now_ns - m->broadcast_ns >= irx__liveness_period(&view)) {
        m->broadcast_ns = w.now_ns;
        send_sign(&view, (irx_id){0, 0});
    }
    if (w.count == 0 && !leads(m, GROUP)) {
        if (m->read_ns == w.now_ns && !irx_id_none(m->holder) &&
            irx__liveness_sign_is_due(&m->liveness, &view, m->holder_process)) {
            send_sign(&view, m->holder_process);
        }
        return;
    }
    const irx__liveness_verdict verdict = irx__liveness_check(&m->liveness, &view);
    if (verdict.needs_probe) {
        send_sign(&view, m->process);
    }
    for (size_t i = 0; i < verdict.silent_count; i++) {
        irx__engine_evict(s->engine, verdict.silent[i]);
    }
    if (verdict.silent_count > 0) {
        feed(m, s, (irx_input){.kind = IRX_IN_WAKE});
    }
}

/* ---- a member's runtime ---------------------------------------------------------------------- */

static void receive(member *m, seat *s)
{
    s->result_at_ns = 0;
    irx__table_free(&s->table);
    s->table = s->arriving;
    s->arriving = (irx__table){0};
    if (s == &m->seats[GROUP]) {
        const irx_id holder = s->result.has_record ? s->result.record.session : (irx_id){0, 0};
        m->sees_life |= !irx_id_none(holder) && irx_id_equal(holder, m->holder) &&
                        !irx_id_equal(holder, s->op.session) && s->result.record.beat != m->beat;
        m->beat = s->result.record.beat;
        m->holder = holder;
        m->holder_process = s->result.record.process;
        m->epoch = s->result.epoch;
    }
    const irx_op_kind kind = s->op.kind;
    const bool brings_rows = kind == IRX_OP_READ || kind == IRX_OP_JOIN || kind == IRX_OP_STRIKE;
    if (s == &m->seats[GROUP] && (brings_rows || !m->is_pooled)) {
        m->read_ns = w.now_ns;
        assert_true(irx__group_take(&m->group, s->table.rows, s->table.count, s->table.metas));
    }
    feed(m, s, (irx_input){.kind = IRX_IN_RESULT, .result = &s->result});
}

/* As runtime/deaths.c does. */
static void prove_exit(member *m, seat *s)
{
    for (size_t i = 0; m->is_steady && s->election == GROUP && i < s->table.count; i++) {
        if (irx_id_equal(s->table.rows[i].process, w.exited)) {
            irx__engine_evict(s->engine, s->table.rows[i].session);
        }
    }
    if (irx__engine_note_death(s->engine, w.exited)) {
        feed(m, s, (irx_input){.kind = IRX_IN_WAKE});
    }
}

static void run_seat(member *m, seat *s)
{
    if (!irx_id_none(w.exited)) {
        prove_exit(m, s);
    }
    if (s->result_at_ns != 0 && s->result_at_ns <= w.now_ns) {
        receive(m, s);
    }
    if (s->is_hinted && m->is_connected && !m->is_pooled) {
        feed(m, s, (irx_input){.kind = IRX_IN_HINT});
    }
    s->is_hinted = false;
    if (m->is_connected && !irx_id_none(s->watched) && !is_present(s->watched)) {
        const irx_input gone = {.kind = IRX_IN_GONE, .gone.process = s->watched};
        s->watched = (irx_id){0, 0};
        feed(m, s, gone);
    }
    if (irx_engine_deadline(s->engine) <= w.now_ns) {
        feed(m, s, (irx_input){.kind = IRX_IN_TIMEOUT});
    }
}

static void decide(member *m)
{
    seat *own = &m->seats[GROUP];
    irx__set led = {0}, failing = {0};
    for (size_t p = 0; p < w.count; p++) {
        irx__set_put(&led, p, leads(m, p));
        irx__set_put(&failing, p, leads(m, p) && irx__set_has(&m->broken, p));
    }
    if (m->is_asked && w.now_ns >= m->blocked_until_ns) {
        m->is_asked = false;
        m->responded_ns = w.now_ns;
    }
    const irx__liveness_view view = view_of(m);
    if (!m->is_pooled && m->is_connected) {
        irx__group_listen(&m->group, &m->liveness, &view);
    }
    const irx__group_facts facts = {
        .heartbeat_ns = heartbeat_of(m),
        .now_ns = w.now_ns,
        .timeout_ns = TIMEOUT_MS * MS,
        .wall_ms = BOOT_UNIX_MS + w.now_ns / MS + m->skew_ms,
        .reconnect_ns = m->is_steady ? heartbeat_of(m) : 0,
        .read_ns = m->read_ns,
        .responded_ns = m->responded_ns,
        .session = irx_engine_session(own->engine),
        .process = m->process,
        .epoch = m->epoch,
        .incarnation = irx__engine_incarnation(own->engine),
        .holder = m->holder,
        .term = leads(m, GROUP) ? own->snapshot.token.term : 0,
        .is_holder_alive = m->sees_life,
        .is_connected = m->is_connected,
        .was_cut_off = m->was_cut_off,
        .is_willing = !m->is_unwilling,
        .lacks_handler = m->lacks_handler,
        .leads = &led,
        .failing = &failing,
    };
    char card[IRX__CARD_MAX];
    irx__group_advance(&m->group, &facts);
    m->is_asked |= m->group.needs_response;
    const size_t length =
        m->group.is_card_due ? irx__card_print(&m->group.card, &m->list, card) : 0;
    if (length > 0 && (length != m->card_length || memcmp(card, m->card, length) != 0)) {
        memcpy(m->card, card, length);
        m->card_length = length;
        feed(m, own, (irx_input){.kind = IRX_IN_META});
    }
    if (m->group.needs_read) {
        feed(m, own, (irx_input){.kind = IRX_IN_HINT});
    }
    for (size_t i = 0; i < m->group.peer_count; i++) {
        if (m->group.peers[i].is_silent) {
            irx__engine_evict(own->engine, m->group.peers[i].session);
        }
    }
    m->was_refused = m->group.is_mismatched;
    m->is_stopping = m->was_refused;
}

static void run_member(member *m)
{
    const bool is_connected = w.now_ns >= m->cut_until_ns;
    m->was_cut_off |= !is_connected;
    if (is_connected != m->is_connected) {
        m->is_connected = is_connected;
        m->generation += is_connected;
        m->process = is_connected && !m->is_pooled ? fresh_id() : (irx_id){0, 0};
        m->sign_count = 0;
        if (m->was_cut_off) {
            irx__liveness_disturb(&m->liveness, w.now_ns);
        }
        for (seat *s = m->seats; s < m->seats + SEATS; s++) {
            s->op_at_ns = s->result_at_ns = 0;
            tell_connection(m, s);
        }
    }
    bool runs = false;
    for (seat *s = m->seats; s < m->seats + SEATS; s++) {
        if (s->runs) {
            run_seat(m, s);
        }
        if (m->is_stopping) {
            stop_seat(m, s);
        }
        runs |= s->runs;
    }
    m->lives = runs;
    if (m->has_joined && !m->is_stopping) {
        if (w.count > 0) {
            decide(m);
        }
        exchange_signs(m);
    }
    irx__following_advance(&m->following, &m->group.share, w.now_ns);
    for (size_t p = 0; p < w.count && !m->is_stopping && w.now_ns >= m->blocked_until_ns; p++) {
        if (!irx__set_has(&m->following.runs, p)) {
            stop_seat(m, &m->seats[p]);
        } else if (irx__set_has(&m->refused, p)) {
            m->refusals++;
            irx__following_note_ended(&m->following, p, w.now_ns);
        } else if (!m->seats[p].runs) {
            w.starts++;
            start_seat(m, &m->seats[p], p);
        }
    }
}

/* ---- time ------------------------------------------------------------------------------------ */

static void check_owners(void)
{
    for (size_t p = 0; p < w.count; p++) {
        int owners = 0;
        for (const member *m = w.members; m < w.members + MEMBERS; m++) {
            owners += leads(m, p);
        }
        assert_true(owners <= 1 || w.now_ns < w.overlap_until_ns);
        w.unled_ms[p] += owners == 0 ? TICK_MS : 0;
        if (owners == 0 && w.bound_ns > 0 && w.now_ns - w.renewed_ns[p] > w.bound_ns &&
            w.now_ns - w.disturbed_ns > w.bound_ns) {
            fail_msg("seed %u: partition %zu has no owner %d ms after its last renewal",
                     (unsigned)w.seed, p, (int)((w.now_ns - w.renewed_ns[p]) / MS));
        }
    }
}

static void run(int ms)
{
    for (; ms > 0; ms -= TICK_MS) {
        w.now_ns += TICK_MS * MS;
        for (member *m = w.members; m < w.members + MEMBERS; m++) {
            for (seat *s = m->seats; m->lives && s < m->seats + SEATS; s++) {
                if (s->op_at_ns != 0 && s->op_at_ns <= w.now_ns && w.now_ns >= m->cut_until_ns &&
                    w.now_ns >= w.stalled_until_ns) {
                    serve(m, s);
                }
            }
            if (m->lives && w.now_ns >= m->paused_until_ns) {
                run_member(m);
            }
        }
        check_owners();
    }
}

static void clear_member(member *m)
{
    for (seat *s = m->seats; s < m->seats + SEATS; s++) {
        clear_seat(s);
    }
    irx__group_free(&m->group);
    irx__liveness_free(&m->liveness);
    memset(m, 0, sizeof *m);
}

static member *prepare(size_t index, uint32_t weight, size_t count)
{
    member *m = &w.members[index];
    clear_member(m);
    m->lives = true;
    m->is_steady = w.is_steady;
    m->is_pooled = w.is_pooled;
    m->weight = weight;
    if (count > 0) {
        assert_int_equal(irx__partition_list_make(&m->list, "group", NULL, count, NULL), 0);
        irx__group_begin(&m->group, &m->list, weight, w.prefers_newest);
        m->card_length = irx__card_print(&m->group.card, &m->list, m->card);
    }
    return m;
}

static member *join_with(size_t index, uint32_t weight, size_t count)
{
    member *m = prepare(index, weight, count);
    start_seat(m, &m->seats[GROUP], GROUP);
    return m;
}

static void wipe_store(void)
{
    for (size_t i = 0; i <= GROUP; i++) {
        w.ledgers[i] = (irx__ledger){0};
        irx__table_free(&w.tables[i]);
    }
    w.epoch = fresh_id();
}

static void end_world(void)
{
    for (member *m = w.members; m < w.members + MEMBERS; m++) {
        clear_member(m);
    }
    wipe_store();
}

static void begin_world(uint64_t seed, size_t count, irx_takeover takeover)
{
    end_world();
    memset(&w, 0, sizeof w);
    w.seed = w.random = seed;
    w.has_clock = true;
    w.now_ns = 1000000 * MS;
    w.count = count;
    w.takeover = takeover;
    w.epoch = fresh_id();
}

#endif
