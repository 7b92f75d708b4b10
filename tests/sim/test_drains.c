/* Partitions that drain at random times under a stream of calls, whose handlers call each other. Every
 * drain ends by itself, each handler finds its key's task, and only a call that cannot move on fails. */
#include "cmocka_all.h"
#include "interrex.h"
#include "partitions/routes.h"

#include <string.h>

enum { PARTITIONS = 3, KEYS = 8, CALLS = 4096, DEPTH = 2, STEPS = 400, SEEDS = 300 };

typedef enum phase { LEADING, FINISHING_CALLS, ENDING_TASKS, MOVED } phase;

typedef struct partition {
    phase phase;
    int running;
    irx_key_state keys[KEYS];
} partition;

typedef struct call {
    enum { SENT, WAITING, RUNNING, DONE } state;
    partition *from, *to; /* `from` is null for a caller outside the group */
    irx_key_state *key;
    const struct call *awaited;
    int depth;
    bool has_waited;
} call;

static struct {
    uint64_t random;
    partition partitions[PARTITIONS];
    call calls[CALLS];
    size_t count;
} w;

static uint64_t draw(uint64_t below)
{
    w.random = w.random * 6364136223846793005U + 1442695040888963407U;
    return (w.random >> 24) % below;
}

/* A key without a task needs the next owner. Drains that need each other's end only at their limit, so
 * such calls go in one direction here. */
static const call *ask(partition *from, int depth)
{
    partition *to = &w.partitions[draw(PARTITIONS)];
    irx_key_state *key = &to->keys[draw(KEYS)];
    if (*key >= IRX_KEY_STOPPED && from && from != to && (from > to || depth > 1)) {
        return NULL;
    }
    assert_true(w.count < CALLS);
    w.calls[w.count] = (call){.from = from, .to = to, .key = key, .depth = depth};
    return &w.calls[w.count++];
}

static irx_admission admit(call *c)
{
    const bool is_nested = c->from == c->to, has_calls = c->to->phase == FINISHING_CALLS;
    if (c->to->phase == LEADING) {
        c->has_waited = true;
        return *c->key == IRX_KEY_READY ? IRX_ADMIT_RUN : IRX_ADMIT_WAIT;
    }
    if (c->state == SENT &&
        !irx__drain_is_reached(is_nested, c->from && c->from->phase != LEADING)) {
        return IRX_ADMIT_DECLINE;
    }
    const irx_admission verdict = irx_drain_admit(*c->key, is_nested, c->has_waited, has_calls);
    if (verdict == IRX_ADMIT_RUN) {
        assert_true(c->from && has_calls);
        assert_true(*c->key == IRX_KEY_READY || (is_nested && *c->key == IRX_KEY_UNKNOWN));
    } else if (verdict == IRX_ADMIT_REFUSE) {
        assert_true(is_nested && *c->key == IRX_KEY_STOPPED);
    }
    return verdict;
}

static void offer(call *c)
{
    switch (admit(c)) {
    case IRX_ADMIT_RUN:
        c->state = RUNNING;
        c->to->running++;
        break;
    case IRX_ADMIT_WAIT:
        c->state = WAITING;
        *c->key = *c->key == IRX_KEY_STARTING && draw(4) == 0 ? IRX_KEY_READY : *c->key;
        break;
    case IRX_ADMIT_DECLINE:
        c->state = SENT;
        c->has_waited = false;
        break;
    case IRX_ADMIT_REFUSE: c->state = DONE; break;
    }
}

static void advance_call(call *c)
{
    if (c->to->phase == MOVED) {
        c->state = DONE; /* on the next owner */
    } else if (c->state < RUNNING) {
        offer(c);
    } else if (!c->awaited && c->depth < DEPTH) {
        c->awaited = ask(c->to, c->depth + 1);
    } else if (!c->awaited || c->awaited->state == DONE) {
        c->state = DONE;
        c->to->running--;
    }
}

static void advance_partition(partition *p)
{
    if ((p->phase == LEADING || p->phase == ENDING_TASKS) && draw(12) == 0) {
        p->phase++;
    }
    if (p->phase == FINISHING_CALLS && p->running == 0) {
        p->phase = ENDING_TASKS;
    }
}

static void every_drain_ends_and_each_handler_finds_its_task(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        memset(&w, 0, sizeof w);
        w.random = seed;
        for (int i = 0; i < PARTITIONS * KEYS; i++) {
            w.partitions[i / KEYS].keys[i % KEYS] =
                draw(2) ? IRX_KEY_READY : (irx_key_state)draw(4);
        }
        for (int step = 0, moved = 0; moved < PARTITIONS; step++) {
            assert_true(step < STEPS);
            ask(NULL, 0);
            for (call *c = w.calls; c < w.calls + w.count; c++) {
                if (c->state != DONE && draw(2) == 0) {
                    advance_call(c);
                }
            }
            moved = 0;
            for (partition *p = w.partitions; p < w.partitions + PARTITIONS; p++) {
                advance_partition(p);
                moved += p->phase == MOVED;
            }
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_drain_ends_and_each_handler_finds_its_task),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
