/* Decides who is known. What an operation does is the keeper's: one that comes twice, or late, does no harm, as
 * each says what it expects. A guest has no connection: it is here for as long as it was heard of lately. */
#include "medium/peers/desk.h"

#include "base/error.h"
#include "base/queue.h"
#include "os/clock.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { GUESTS_MAX = 4096 };

typedef struct guest {
    struct guest *next;
    struct guest *previous;
    irx__desk *desk;
    irx_id draw, pass;
    uint64_t number; /* the highest of its questions */
    irx_id process;  /* whose presence this is; none: it asks */
    int64_t admitted_ns, heard_ns;
    char name[256]; /* where it is to be reached */
} guest;

struct irx__desk {
    irx__packet_send *send;
    void *sender;
    IRX__QUEUE(guest) guests;
    size_t count;
    irx__keeper *keeper;
    irx__changes *changes;
    const char *name;
};

static void see_off(irx__desk *desk, guest *who)
{
    IRX__QUEUE_REMOVE(&desk->guests, who);
    irx__keeper_forget(desk->keeper, who);
    desk->count--;
    free(who);
}

static bool is_here(const irx__desk *desk, const guest *who)
{
    return irx__clock_boot_ns() - who->heard_ns < desk->keeper->silence_ns;
}

static guest *find_process(const irx__desk *desk, irx_id process)
{
    guest *who = desk->guests.first;
    while (who && !irx_id_equal(who->process, process)) {
        who = who->next;
    }
    return who;
}

static bool is_present(void *owner, irx_id process)
{
    const guest *who = find_process(owner, process);
    return who && is_here(owner, who);
}

/* ---- entering -------------------------------------------------------------------------------- */

static void drop_silent(irx__desk *desk)
{
    for (guest *who = desk->guests.first, *next; who; who = next) {
        next = who->next;
        if (!is_here(desk, who)) {
            see_off(desk, who);
        }
    }
}

static void put_welcome(irx__wire *wire, void *what)
{
    const irx__desk *desk = what;
    irx__wire_id(wire, &desk->keeper->store.epoch);
    irx__wire_edition(wire, &desk->changes->sealed);
}

/* Who enters twice lost the answer, and gets the same. */
static void enter(irx__desk *desk, const char *from, const irx__packet *head, irx__wire *body)
{
    irx_id process;
    irx__wire_id(body, &process);
    drop_silent(desk);
    guest *who = desk->guests.first;
    while (who && !irx_id_equal(who->draw, head->draw)) {
        who = who->next;
    }
    if (body->bad || (!who && desk->count == GUESTS_MAX)) {
        return;
    }
    if (!who) {
        who = calloc(1, sizeof *who);
        if (!who) {
            return;
        }
        who->desk = desk;
        who->draw = head->draw;
        who->pass = irx__random_id();
        who->process = process;
        who->admitted_ns = irx__clock_boot_ns();
        snprintf(who->name, sizeof who->name, "%s", from);
        IRX__QUEUE_APPEND(&desk->guests, who);
        desk->count++;
    }
    who->heard_ns = irx__clock_boot_ns();
    desk->send(desk->sender, from, (irx__packet){IRX__WORD_EPOCH, who->draw, who->pass, 0},
               put_welcome, desk);
}

/* ---- questions ------------------------------------------------------------------------------- */

static void hint(const irx__desk *desk, irx__ask *ask)
{
    for (const guest *who = desk->guests.first; who; who = who->next) {
        if (!irx_id_none(who->process) && !irx_id_equal(who->process, ask->op.process)) {
            desk->send(desk->sender, who->name, (irx__packet){IRX__WORD_HINT, who->draw, {0}, 0},
                       irx__put_name, ask->name);
        }
    }
}

typedef struct saying {
    const guest *to;
    irx__wire_put *put;
    void *what;
} saying;

static void put_answer(irx__wire *wire, void *what)
{
    const saying *said = what;
    said->put(wire, said->what);
    irx__wire_edition(wire, &said->to->desk->changes->sealed);
}

static void say(void *to, uint64_t number, irx__wire_put *put, void *what)
{
    const guest *who = to;
    who->desk->send(who->desk->sender, who->name,
                    (irx__packet){IRX__WORD_ANSWER, who->draw, who->pass, number}, put_answer,
                    &(saying){who, put, what});
}

static void refuse_outdated(const irx__desk *desk, guest *who, uint64_t number)
{
    static const irx_error outdated = {
        .code = IRX_ECONFIG,
        .text = "the voters have changed, and this process cannot lead until it has their list"};
    irx__reply reply;
    irx__reply_fail(&reply, IRX_RESULT_FAILED, &outdated);
    irx__keeper_answer(desk->keeper, who, number, &reply);
}

/* True: everybody should look. */
static bool seal(const irx__desk *desk, const irx__ask *ask)
{
    const irx__kept_election *election =
        ask->stamp.seals ? irx__keeper_find(desk->keeper, desk->name) : NULL;
    return election &&
           irx__changes_seal(desk->changes, &ask->stamp, &ask->op, &election->kept.ledger);
}

static void answer(irx__desk *desk, const char *from, const irx__packet *head, irx__wire *body)
{
    guest *who = desk->guests.first;
    irx__ask ask;
    while (who && !irx_id_equal(who->pass, head->pass)) {
        who = who->next;
    }
    irx__wire_ask(body, &ask);
    if (body->bad || strcmp(ask.name, desk->name) != 0) {
        return;
    }
    ask.admitted_ns = who ? who->admitted_ns : 0;
    if (!who ||
        irx__keeper_doubts(desk->keeper, &ask)) { /* a greeting without a pass: enter again */
        desk->send(desk->sender, from, (irx__packet){IRX__WORD_EPOCH, head->draw, {0}, 0},
                   irx__put_id, &desk->keeper->store.epoch);
        return;
    }
    guest *present = irx_id_none(ask.op.process) ? NULL : find_process(desk, ask.op.process);
    who->heard_ns = irx__clock_boot_ns();
    if (present) {
        present->heard_ns = who->heard_ns;
    }
    ask.is_late = head->number <= who->number;
    who->number = ask.is_late ? who->number : head->number;
    if (ask.has_stamp && !irx__changes_admit(desk->changes, &ask.stamp, ask.op.kind)) {
        refuse_outdated(desk, who, head->number);
        return;
    }
    bool has_sealed = seal(desk, &ask);
    if (irx__keeper_ask(desk->keeper, who, head->number, &ask) || has_sealed) {
        hint(desk, &ask);
    }
}

void irx__desk_take(irx__desk *desk, const char *from, const irx__packet *head, irx__wire *body)
{
    if (head->word == IRX__WORD_ENTER) {
        enter(desk, from, head, body);
    } else {
        answer(desk, from, head, body);
    }
}

/* ---- life ------------------------------------------------------------------------------------ */

irx__desk *irx__desk_begin(irx__keeper *keeper, irx__changes *changes, const char *name,
                           irx__packet_send *send, void *sender)
{
    irx__desk *desk = calloc(1, sizeof *desk);
    if (desk) {
        desk->send = send;
        desk->sender = sender;
        desk->keeper = keeper;
        desk->changes = changes;
        desk->name = name;
        keeper->store.is_present = is_present;
        keeper->store.store = desk;
        keeper->say = say;
        keeper->is_reachable = true;
    }
    return desk;
}

void irx__desk_clear(irx__desk *desk)
{
    while (desk->guests.first) {
        see_off(desk, desk->guests.first);
    }
}

void irx__desk_end(irx__desk *desk)
{
    if (desk) {
        irx__desk_clear(desk);
    }
    free(desk);
}
