/* The medium `memory:` or `memory:name`: elections inside this process, for tests, simulations and
 * single processes that want one interface. It decides nothing; it carries operations to a store
 * (store.c) and tells what came of them, always in its own loop's turn and never from within a
 * call. */
#include "base/error.h"
#include "base/url_parts.h"
#include "base/url_query.h"
#include "medium/inprocess/turn.h"
#include "medium/memory/store.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct irx_medium {
    irx__turn turn;
    irx__memory_user user;
};

static int open_channel(irx_medium *medium, irx_channel which, irx_id *id, irx_error *why)
{
    (void)why;
    if (which == IRX_CHANNEL_COMMAND) {
        *id = irx__memory_epoch(&medium->user);
        return 0;
    }
    *id = irx__random_id();
    irx__memory_presence(&medium->user, *id);
    return 0;
}

static int operate(irx_medium *medium, irx_seat *seat, const irx_op *op, irx_result *result,
                   irx_error *why)
{
    irx__memory_apply(&medium->user, seat, op, medium->turn.config.max_members, result, why);
    return 0;
}

static int send_message(irx_medium *medium, const irx__call *call)
{
    return irx__memory_send(&medium->user, call->seat, call->to, call->process, call->bytes,
                            call->length);
}

static void gather(irx_medium *medium)
{
    irx__memory_take_messages(&medium->user, &medium->turn.inbox);
}

static void tell_marks(irx_medium *medium, const bool *closed)
{
    const irx_sink *sink = &medium->turn.config.sink;
    irx_seat *seat;
    irx_id process;
    while (!*closed && irx__memory_take_mark(&medium->user, &seat, &process)) {
        if (!irx_id_none(process)) {
            sink->gone(sink->owner, seat, process);
        } else if (medium->turn.channels[IRX_CHANNEL_COMMAND].up) {
            sink->hint(sink->owner, seat);
        }
    }
}

/* Nothing waits here: give_up is never asked. */
static const irx__turn_work work = {
    .open = open_channel,
    .operate = operate,
    .send = send_message,
    .gather = gather,
    .tell = tell_marks,
};

/* What a URL says: which of the stores of this process. */
typedef struct memory_target {
    char name[256];
} memory_target;

_Static_assert(sizeof(memory_target) <= IRX_TARGET_MAX, "a URL has room for it");

static int memory_read_url(const char *text, const char *rest, irx_url *url, irx_error *error)
{
    memory_target *target = (memory_target *)url->target;
    irx__span name;
    (void)text;
    int failed = irx__url_split_query(url, rest, &name, NULL, NULL, error);
    if (failed) {
        return failed;
    }
    if (memchr(name.text, '/', name.length)) {
        return irx__error_set(error, IRX_ECONFIG,
                              "url \"%s\": it must be memory: or memory:name, without a '/'",
                              url->shown);
    }
    return irx__url_decode(url, "name", name, target->name, sizeof target->name, error);
}

static int memory_open(const irx_medium_config *config, irx_medium **medium, irx_error *error)
{
    const memory_target *target = (const memory_target *)config->url->target;
    char key[sizeof target->name + IRX_NAMESPACE_MAX + 2];
    irx_medium *made = calloc(1, sizeof *made);
    if (!made) {
        return irx__error_set(error, IRX_ENOMEM, "out of memory for a backend");
    }
    int code = irx__turn_begin(made, config, &work, error);
    if (code != 0) {
        free(made);
        return code;
    }
    made->user.medium = made;
    snprintf(key, sizeof key, "%.*s\n%s", (int)sizeof target->name - 1, target->name,
             config->namespace_name);
    code = irx__memory_open(&made->user, key, error);
    if (code != 0) {
        irx__turn_close(made);
        free(made);
        return code;
    }
    *medium = made;
    return 0;
}

static void memory_disconnect(irx_medium *medium, irx_channel which)
{
    irx__turn_disconnect(medium, which);
    if (which == IRX_CHANNEL_PRESENCE) {
        irx__memory_presence(&medium->user, (irx_id){0, 0});
    }
}

static int memory_attach(irx_medium *medium, irx_seat *seat, irx_error *error)
{
    return irx__memory_attach(&medium->user, seat, error);
}

static void memory_detach(irx_medium *medium, irx_seat *seat)
{
    irx__turn_detach(medium, seat);
    irx__memory_detach(&medium->user, seat);
}

static void memory_watch(irx_medium *medium, irx_seat *seat, irx_id process, int64_t every_ns)
{
    (void)every_ns; /* the end of a presence is marked at once */
    irx__memory_watch(&medium->user, seat, process);
}

static void memory_unwatch(irx_medium *medium, irx_seat *seat)
{
    irx__memory_watch(&medium->user, seat, (irx_id){0, 0});
}

static void memory_close(irx_medium *medium)
{
    irx__memory_leave(&medium->user); /* before what others wake it by is closed */
    irx__turn_close(medium);
    free(medium);
}

static void memory_forked(irx_medium *medium)
{
    irx__turn_forked(medium);
    irx__memory_forget(&medium->user);
}

void irx__memory_restart(irx_medium *medium, bool keep_data)
{
    irx__memory_restart_store(&medium->user, keep_data);
}

static const char *const schemes[] = {"memory", NULL};
static const char *const forms[] = {"memory:", NULL};

const irx_medium_class irx__medium_memory = {
    .schemes = schemes,
    .forms = forms,
    .read_url = memory_read_url,
    .has_presence = true,
    .has_value = true,
    .forgets = true,
    .kernel = false,
    .has_quorum = true,
    .guarantee_fast = IRX_GUARANTEE_EXCLUSIVE,
    .guarantee_safe = IRX_GUARANTEE_EXCLUSIVE,
    .open = memory_open,
    .connect = irx__turn_connect,
    .disconnect = memory_disconnect,
    .attach = memory_attach,
    .detach = memory_detach,
    .submit = irx__turn_submit,
    .watch = memory_watch,
    .unwatch = memory_unwatch,
    .send = irx__turn_send,
    .close = memory_close,
    .forked = memory_forked,
};
