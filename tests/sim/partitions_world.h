/* A simulated group: real engines for the group, its partitions and its sentries, the real state
 * machine of partitions/group.h, and one store with the ledger's rules. Included by its one test. */
#ifndef PARTITIONS_WORLD_H
#define PARTITIONS_WORLD_H

#include "cmocka_all.h"
#include "engine/glances.h"
#include "engine/preference.h"
#include "ledger/ledger.h"
#include "ledger/table.h"
#include "partitions/group.h"

#include <stdlib.h>

#define MS INT64_C(1000000)

enum { MEMBERS = 6, MOST = 12, GROUP = MOST, SENTRY, SEATS, TICK_MS = 5, TIMEOUT_MS = 1500 };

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
    int64_t paused_until_ns, cut_until_ns;
    uint64_t generation;
    irx_id process, epoch, holder;
    uint32_t weight;
    irx__partition_list list;
    irx__group group;
    char card[IRX__CARD_MAX];
    size_t card_length;
    seat seats[SEATS];
} member;

static struct world {
    uint64_t random;
    int64_t now_ns;
    irx_takeover takeover;
    size_t count;
    irx_id epoch;
    irx__ledger ledgers[GROUP + 1];
    irx__table tables[GROUP + 1];
    member members[MEMBERS];
    uint64_t terms[MOST];
    int64_t overlap_until_ns; /* the guarantee of `fast` allows two leaders until then */
    unsigned elected;         /* leaderships of partitions so far */
    int unled_ms[MOST];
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
    input.now_ns = input.wall_ns = input.pulse_ns = w.now_ns;
    input.members = s->table.rows;
    input.member_count = s->table.count;
    irx_engine_step(s->engine, &input, &outputs);
    for (const irx_output *o = outputs.list; o < outputs.list + outputs.count; o++) {
        if (o->kind == IRX_OUT_OP) {
            s->op = o->op;
            s->op_at_ns = w.now_ns + (int64_t)draw((uint64_t)TICK_MS * 2) * MS + 1;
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
        irx_input input = {.kind = m->is_connected ? IRX_IN_MEDIUM_UP : IRX_IN_MEDIUM_DOWN};
        if (m->is_connected) {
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
    const bool is_sentry = s == &m->seats[SENTRY];
    const irx_engine_options options = {
        .protocol = IRX_PROTOCOL_LEASE,
        .takeover = w.takeover,
        .heartbeat_ns = 300 * MS,
        .timeout_ns = TIMEOUT_MS * MS,
        .probe_ns = 25 * MS,
        .drift_ppm = 5000,
        .candidate = !is_sentry,
        .hidden = is_sentry,
        .has_presence = true,
    };
    const uint64_t seed[4] = {draw(UINT32_MAX), draw(UINT32_MAX), 3, 4};
    clear_seat(s);
    *s = (seat){.engine = irx_engine_init(malloc(irx_engine_size()), &options, seed),
                .election = election,
                .runs = true};
    irx__engine_enable_glances(s->engine);
    if (is_sentry) {
        irx__engine_make_sentry(s->engine);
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
        changed |=
            !is_present(table->rows[i].process) && irx__table_remove(table, table->rows[i].session);
    }
    if (op->kind == IRX_OP_CLAIM_IF_GONE && status == IRX_RESULT_OK) {
        irx__table_remove(table, former);
    }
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
        .unix_ms = w.now_ns / MS,
        .label = "",
        .process = s->op.process,
        .sender_present = is_present(s->op.process),
        .holder_gone = !is_present(ledger->record.process),
    };
    bool changed = false;
    const irx_outcome status = irx__ledger_apply(ledger, &s->op, &facts, &changed);
    irx__ledger_answer(ledger, &s->op, status, w.epoch, &s->result);
    changed = changed && s->op.kind != IRX_OP_RENEW;
    changed |= status != IRX_RESULT_EPOCH && change_table(m, s, former, status);
    irx__table_free(&s->arriving);
    for (const irx_member *row = table->rows; row && row < table->rows + table->count; row++) {
        const char *meta = row->meta_length > 0 ? table->metas + row->meta_at : "";
        assert_int_equal(irx__table_put(&s->arriving, row, meta, NULL), 0);
    }
    s->op_at_ns = 0;
    s->result_at_ns = w.now_ns + 1;
    for (size_t i = 0; changed && i < (size_t)MEMBERS * SEATS; i++) {
        seat *other = &w.members[i / SEATS].seats[i % SEATS];
        other->is_hinted |= other != s && other->election == s->election;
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
                        is_present(s->result.record.process);
        m->holder = holder;
        m->epoch = s->result.epoch;
        assert_true(irx__group_take(&m->group, s->table.rows, s->table.count, s->table.metas));
    }
    feed(m, s, (irx_input){.kind = IRX_IN_RESULT, .result = &s->result});
}

static void run_seat(member *m, seat *s)
{
    if (s->result_at_ns != 0 && s->result_at_ns <= w.now_ns) {
        receive(m, s);
    }
    if (s->is_hinted && m->is_connected) {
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

static bool leads(const member *m, size_t partition)
{
    return m->lives && w.now_ns < m->seats[partition].snapshot.valid_until_ns;
}

static void decide(member *m)
{
    seat *own = &m->seats[GROUP], *sentry = &m->seats[SENTRY];
    irx__set led = {0};
    for (size_t p = 0; p < w.count; p++) {
        irx__set_put(&led, p, leads(m, p));
    }
    const irx__group_facts facts = {
        .now_ns = w.now_ns,
        .timeout_ns = TIMEOUT_MS * MS,
        .session = irx_engine_session(own->engine),
        .process = m->is_connected ? m->process : (irx_id){0, 0},
        .epoch = m->epoch,
        .holder = m->holder,
        .is_holder_alive = m->sees_life,
        .is_connected = m->is_connected,
        .is_willing = !m->is_unwilling,
        .leads = &led,
        .verdict = sentry->runs ? irx__engine_verdict(sentry->engine) : IRX__VERDICT_NONE,
    };
    char card[IRX__CARD_MAX];
    irx__group_advance(&m->group, &facts);
    const size_t length =
        m->group.is_card_due ? irx__card_print(&m->group.card, &m->list, card) : 0;
    if (length > 0 && (length != m->card_length || memcmp(card, m->card, length) != 0)) {
        memcpy(m->card, card, length);
        m->card_length = length;
        feed(m, own, (irx_input){.kind = IRX_IN_META});
    }
    if (m->group.watched == m->list.count) {
        clear_seat(sentry);
    } else if (!sentry->runs || sentry->election != m->group.watched) {
        start_seat(m, sentry, m->group.watched);
    }
    m->was_refused = m->group.is_mismatched;
    m->is_stopping = m->was_refused;
}

static void run_member(member *m)
{
    const bool is_connected = w.now_ns >= m->cut_until_ns;
    if (is_connected != m->is_connected) {
        m->is_connected = is_connected;
        m->generation += is_connected;
        m->process = is_connected ? fresh_id() : (irx_id){0, 0};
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
        decide(m);
    }
    for (size_t p = 0; p < w.count && !m->is_stopping; p++) {
        if (!irx__set_has(&m->group.share, p)) {
            stop_seat(m, &m->seats[p]);
        } else if (!m->seats[p].runs) {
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
    }
}

static void run(int ms)
{
    for (; ms > 0; ms -= TICK_MS) {
        w.now_ns += TICK_MS * MS;
        for (member *m = w.members; m < w.members + MEMBERS; m++) {
            for (seat *s = m->seats; m->lives && s < m->seats + SEATS; s++) {
                if (s->op_at_ns != 0 && s->op_at_ns <= w.now_ns && w.now_ns >= m->cut_until_ns) {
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
    memset(m, 0, sizeof *m);
}

static member *join_with(size_t index, uint32_t weight, size_t count)
{
    member *m = &w.members[index];
    clear_member(m);
    m->lives = true;
    m->weight = weight;
    assert_int_equal(irx__partition_list_make(&m->list, "group", NULL, count, NULL), 0);
    irx__group_begin(&m->group, &m->list, weight);
    m->card_length = irx__card_print(&m->group.card, &m->list, m->card);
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
    w.random = seed;
    w.now_ns = 1000000 * MS;
    w.count = count;
    w.takeover = takeover;
    w.epoch = fresh_id();
}

#endif
