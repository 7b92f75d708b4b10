/* Finds the election that an operation is about, and has kept.c decide. */
#include "medium/peers/keeper.h"

#include "base/error.h"
#include "os/clock.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Names cost memory, and whoever may ask may make them up. */
enum { ELECTIONS_MAX = 100000 };

/* A leader asks at every heartbeat, and a follower about once per hold. */
enum { SILENCE_BEATS = 30, SILENCE_HOLDS = 3 };

#define HOLD_MOST_NS (2 * IRX_TIMEOUT_MOST_MS * INT64_C(1000000))
#define QUIET_NS (60 * INT64_C(1000000000))

irx__kept_election *irx__keeper_find(irx__keeper *keeper, const char *name)
{
    irx__kept_election *election = keeper->elections;
    while (election && strcmp(election->name, name) != 0) {
        election = election->next;
    }
    if (!election && keeper->count < ELECTIONS_MAX && (election = calloc(1, sizeof *election))) {
        keeper->count++;
        snprintf(election->name, sizeof election->name, "%s", name);
        election->next = keeper->elections;
        keeper->elections = election;
    }
    return election;
}

/* True: everybody else should look. What the reply points to is the keeper's. */
static bool operate(irx__keeper *keeper, const irx__ask *ask, irx__reply *reply)
{
    static const irx_error full = {.code = IRX_EFULL,
                                   .text = "that peer cannot accept another election"};
    irx__kept_election *election = irx__keeper_find(keeper, ask->name);
    if (!election) {
        irx__reply_fail(reply, IRX_RESULT_FAILED, &full);
        return false;
    }
    *reply = (irx__reply){0};
    irx_seat seat = {.meta = ask->meta, .meta_length = ask->meta_length};
    memcpy(seat.name, ask->name, sizeof seat.name - 1);
    memcpy(seat.label, ask->label, sizeof seat.label);
    irx__kept_effect effect;
    irx_error why = {0};
    irx__kept_operate(&election->kept, &seat, &ask->op, &keeper->store, &reply->result, &effect,
                      &why);
    memcpy(reply->why, why.text, sizeof reply->why);
    const irx__table *table = &election->kept.table;
    reply->table = irx__wire_digest(table->rows, table->count, table->metas);
    reply->has_table = reply->table != ask->table;
    reply->members = table->rows;
    reply->member_count = table->count;
    reply->metas = table->metas;
    const irx_record *record = &reply->result.record;
    reply->has_value = reply->result.has_record && irx__version_is_newer(record->value, ask->value);
    reply->value = election->kept.value;
    reply->value_length = election->kept.value_length;
    if (record->term > election->highest_term) {
        election->highest_term = record->term;
        keeper->changes++;
    } else if (effect.record && ask->op.kind == IRX_OP_PUBLISH) {
        keeper->changes++;
    }
    return effect.pushes;
}

bool irx__keeper_ask(irx__keeper *keeper, void *guest, uint64_t number, const irx__ask *ask)
{
    irx__reply reply;
    bool pushes = irx__keeper_admits(keeper, ask, &reply) &&
                  irx__keeper_has_state(keeper, &reply) && operate(keeper, ask, &reply);
    keeper->has_answered = true;
    if (ask->op.hold_ns <= HOLD_MOST_NS && SILENCE_HOLDS * ask->op.hold_ns > keeper->silence_ns) {
        keeper->silence_ns = SILENCE_HOLDS * ask->op.hold_ns;
    }
    irx__keeper_answer(keeper, guest, number, &reply);
    return pushes;
}

void irx__keeper_bury(irx__keeper *keeper, irx_id process,
                      void (*push)(void *owner, char *name, irx_id by), void *owner)
{
    for (irx__kept_election *election = keeper->elections; election; election = election->next) {
        const irx_seat nobody = {0};
        irx_op release;
        irx_result result;
        irx__kept_effect effect;
        irx_error why;
        if (!irx__ledger_bury(&election->kept.ledger, process, keeper->store.epoch, &release)) {
            continue;
        }
        irx__kept_operate(&election->kept, &nobody, &release, &keeper->store, &result, &effect,
                          &why);
        if (effect.pushes) {
            push(owner, election->name, process);
        }
    }
}

/* ---- warnings -------------------------------------------------------------------------------- */

/* Whoever is told may close the medium, and the keeper with it. */
static void on_turn(struct ev_loop *loop, struct ev_prepare *turn, int events)
{
    const irx__keeper *keeper = turn->data;
    const irx_error warning = keeper->warning;
    (void)loop;
    (void)events;
    keeper->config->sink.warning(keeper->config->sink.owner, &warning);
}

void irx__keeper_warn(irx__keeper *keeper, irx__concern concern, const irx_error *what)
{
    int64_t now_ns = irx__clock_boot_ns();
    if (now_ns >= keeper->quiet_until_ns[concern] && !ev_is_pending(&keeper->turn)) {
        keeper->quiet_until_ns[concern] = now_ns + QUIET_NS;
        keeper->warning = *what;
        ev_feed_event(keeper->config->loop, &keeper->turn, EV_CUSTOM);
    }
}

/* ---- life ------------------------------------------------------------------------------------ */

void irx__keeper_init(irx__keeper *keeper, const irx_medium_config *config, uint64_t self)
{
    keeper->config = config;
    keeper->silence_ns = SILENCE_BEATS * config->heartbeat_ns;
    keeper->self = keeper->owner = self;
    keeper->store.epoch = irx__random_id();
    keeper->store.max_members = config->max_members;
    ev_init(&keeper->turn, on_turn);
    keeper->turn.data = keeper;
}

void irx__keeper_free(irx__keeper *keeper)
{
    ev_clear_pending(keeper->config->loop, &keeper->turn);
    irx__disk_close(keeper->disk);
    irx__keeper_empty(keeper);
}

void irx__keeper_empty(irx__keeper *keeper)
{
    keeper->count = 0;
    while (keeper->elections) {
        irx__kept_election *election = keeper->elections;
        keeper->elections = election->next;
        irx__kept_free(&election->kept);
        free(election);
    }
}
