/* Decides when the state is written, and holds answers back until it is. No answer may show a term or a value
 * that a restart would lose. One write is under way at a time, and the next one covers all changes since. */
#include "base/error.h"
#include "base/written.h"
#include "medium/peers/keeper.h"
#include "os/clock.h"

#include <stdlib.h>

enum { HELD_BYTES_MAX = 16 << 20 };

typedef struct irx__held {
    struct irx__held *next;
    struct irx__held *previous;
    void *guest;
    uint64_t number;
    uint64_t needs; /* so many changes have to be saved */
    irx__written reply;
} irx__held;

/* ---- loading --------------------------------------------------------------------------------- */

static int load(irx__keeper *keeper, irx_error *error)
{
    char *bytes = NULL;
    size_t length = 0;
    int code = irx__disk_read(keeper->disk, &bytes, &length, error);
    if (code == 0 && bytes) {
        code = irx__saved_read(keeper, bytes, length, irx__disk_path(keeper->disk), error);
    }
    free(bytes);
    return code;
}

int irx__keeper_use_directory(irx__keeper *keeper, const char *directory, irx_error *error)
{
    keeper->saves = true;
    int code = irx__disk_open(keeper->config->loop, directory, keeper->owner, irx__keeper_saved,
                              keeper, &keeper->disk, error);
    return code != 0 ? code : load(keeper, error);
}

int irx__keeper_restore(irx__keeper *keeper, const void *state, size_t length, irx_error *error)
{
    if (keeper->disk) {
        return irx__error_set(error, IRX_ECONFIG,
                              "the URL's dir= cannot be combined with a persister: remove one");
    }
    if (keeper->has_answered) {
        return irx__error_set(
            error, IRX_ESTATE,
            "the state must be restored before the first start and the first packet");
    }
    int code = length > 0 ? irx__saved_read(keeper, state, length, "the restored state", error) : 0;
    keeper->saves = keeper->saves || code == 0;
    return code;
}

/* The lock is taken at the first question, as a predecessor may still have been running when the election was
 * opened. It may have written since, so the file is read again. */
bool irx__keeper_has_state(irx__keeper *keeper, irx__reply *reply)
{
    static const irx_error busy = {.code = IRX_EUNAVAILABLE,
                                   .text = "a write from before the stop is still in progress"};
    irx_error why;
    if (!keeper->disk || keeper->has_disk_alone) {
        return true;
    }
    if (keeper->writing != 0) {
        irx__reply_fail(reply, IRX_RESULT_FAILED, &busy);
        return false;
    }
    keeper->has_disk_alone = irx__disk_lock(keeper->disk, &why) == 0 && load(keeper, &why) == 0;
    if (!keeper->has_disk_alone) {
        irx__reply_fail(reply, IRX_RESULT_FAILED, &why);
        irx__keeper_warn(keeper, IRX__CONCERN_UNSAVED, &why);
    }
    return keeper->has_disk_alone;
}

void irx__keeper_leave_disk(irx__keeper *keeper)
{
    keeper->has_disk_alone = false;
    keeper->store.epoch = irx__random_id();
    irx__keeper_empty(keeper);
    if (keeper->writing == 0) {
        irx__disk_unlock(keeper->disk);
    }
}

/* ---- answers that wait ----------------------------------------------------------------------- */

static bool hold(irx__keeper *keeper, void *guest, uint64_t number, irx__reply *reply)
{
    irx__held *held = keeper->held_bytes < HELD_BYTES_MAX ? calloc(1, sizeof *held) : NULL;
    irx__wire wire = {.to = held ? irx__written_begin(&held->reply) : NULL};
    if (wire.to) {
        irx__wire_reply(&wire, reply);
    }
    if (!wire.to || !irx__written_end(&held->reply, wire.to)) {
        free(held);
        return false;
    }
    held->guest = guest;
    held->number = number;
    held->needs = keeper->changes;
    keeper->held_bytes += held->reply.length;
    IRX__QUEUE_APPEND(&keeper->held, held);
    return true;
}

static void drop(irx__keeper *keeper, irx__held *held)
{
    IRX__QUEUE_REMOVE(&keeper->held, held);
    keeper->held_bytes -= held->reply.length;
    free(held->reply.text);
    free(held);
}

static void put_held(irx__wire *wire, void *what)
{
    const irx__held *held = what;
    fwrite(held->reply.text, 1, held->reply.length, wire->to);
}

/* The operations were carried out in memory, and a later write may save them: their outcome is unknown. */
static void fail_all(irx__keeper *keeper, const irx_error *why)
{
    irx_error told;
    irx__reply reply;
    irx__error_set(&told, why->code,
                   "this voter counts as missing until it can save its state: %.300s", why->text);
    irx__keeper_warn(keeper, IRX__CONCERN_UNSAVED, &told);
    irx__reply_fail(&reply, IRX_RESULT_UNKNOWN, &told);
    for (irx__held *held; (held = keeper->held.first); drop(keeper, held)) {
        keeper->say(held->guest, held->number, irx__put_reply, &reply);
    }
}

void irx__keeper_forget(irx__keeper *keeper, const void *guest)
{
    for (irx__held *held = keeper->held.first, *next; held; held = next) {
        next = held->next;
        if (held->guest == guest) {
            drop(keeper, held);
        }
    }
}

/* ---- writing --------------------------------------------------------------------------------- */

static void warn_if_slow(irx__keeper *keeper)
{
    static const irx_error slow = {
        .code = IRX_ETIMEOUT,
        .text = "saving the state takes longer than a heartbeat, and this voter cannot respond "
                "meanwhile: use faster storage, or a longer heartbeat and timeout",
    };
    if (irx__clock_boot_ns() - keeper->writing_since_ns > keeper->config->heartbeat_ns) {
        irx__keeper_warn(keeper, IRX__CONCERN_SLOW, &slow);
    }
}

static void begin_write(irx__keeper *keeper)
{
    const irx_sink *sink = &keeper->config->sink;
    irx_error why = {.code = IRX_ENOMEM, .text = "out of memory"};
    size_t length = 0;
    char *state = irx__saved_write(keeper, &length);
    bool begun = false;
    if (state && keeper->disk) {
        begun = irx__disk_write(keeper->disk, state, length, &why) == 0;
    } else if (state) {
        begun = sink->persist(sink->owner, state, length);
        free(state);
    }
    if (begun) {
        keeper->writing = keeper->changes;
        keeper->writing_since_ns = irx__clock_boot_ns();
    } else {
        fail_all(keeper, &why);
    }
}

/* After a failure the next question begins another write. */
void irx__keeper_saved(void *owner, const irx_error *failure)
{
    irx__keeper *keeper = owner;
    uint64_t written = keeper->writing;
    if (written == 0) {
        return;
    }
    keeper->writing = 0;
    if (keeper->disk && !keeper->has_disk_alone) { /* it was left during this write */
        irx__disk_unlock(keeper->disk);
        return;
    }
    if (failure) {
        fail_all(keeper, failure);
        return;
    }
    warn_if_slow(keeper);
    keeper->saved = written;
    for (irx__held *held; (held = keeper->held.first) && held->needs <= written;
         drop(keeper, held)) {
        keeper->say(held->guest, held->number, put_held, held);
    }
    if (keeper->changes > written) {
        begin_write(keeper);
    }
}

void irx__keeper_answer(irx__keeper *keeper, void *guest, uint64_t number, irx__reply *reply)
{
    static const irx_error crowded = {.code = IRX_EFULL,
                                      .text = "too many responses are waiting for a write"};
    bool may_write = keeper->saves && (!keeper->disk || keeper->has_disk_alone);
    if (!may_write || keeper->saved == keeper->changes) {
        keeper->say(guest, number, irx__put_reply, reply);
    } else if (!hold(keeper, guest, number, reply)) {
        fail_all(keeper, &crowded);
        irx__reply_fail(reply, IRX_RESULT_UNKNOWN, &crowded);
        keeper->say(guest, number, irx__put_reply, reply);
    } else if (keeper->writing == 0) {
        begin_write(keeper);
    } else {
        warn_if_slow(keeper);
    }
}
