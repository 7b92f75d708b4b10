/* Any sequence of messages, each after a byte of its length, must neither crash a caller or a callee nor start a
 * request twice. Whatever they send must decode again. */
#include "calls/calls.h"
#include "engine/session.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length);

static const irx_id PEER = {IRX__REVISION_MARK | IRX__REVISION, IRX__SESSION_MARK};
static uint64_t last_started;
static int settled;

static void must(bool good)
{
    if (!good) {
        abort();
    }
}

static void send_frame(void *owner, irx__call_address to, const irx__call_frame *frame)
{
    (void)owner;
    (void)to;
    const size_t size = irx__frame_size(frame);
    void *bytes = malloc(size);
    irx__call_frame again;
    must(bytes);
    irx__frame_encode(frame, bytes);
    must(irx__frame_decode(bytes, size, &again));
    must(again.kind == frame->kind && again.id == frame->id && again.length == frame->length);
    free(bytes);
}

static irx__call_target locate(void *owner, irx__call_frame *request)
{
    (void)owner;
    (void)request;
    return (irx__call_target){{PEER, PEER}, 1};
}

static bool is_current(void *owner, irx__call_target *target)
{
    (void)owner;
    return target->term == 1;
}

static void settle(void *owner, const irx__outgoing *call, const irx_error *error,
                   const irx__call_frame *reply)
{
    (void)owner;
    must(call->ticket == 1 && ++settled == 1 && (reply || error->code != 0));
}

static irx__reply start(void *owner, const irx__incoming *call, const irx__call_frame *request)
{
    (void)owner;
    must(call->id > last_started && !memchr(request->name, '\0', request->name_length));
    last_started = call->id;
    return IRX__REPLY_DONE;
}

static void abort_call(void *owner, const irx__incoming *call, int code)
{
    (void)owner;
    must(call->state == IRX__RUNNING && code < 0);
}

static void finish(void *owner)
{
    (void)owner;
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length)
{
    static const irx__call_port port = {NULL,   send_frame, locate,     is_current,
                                        settle, start,      abort_call, finish};
    irx__caller caller = {.port = &port};
    irx__callee callee = {.port = &port};
    irx__call_facts facts = {.heartbeat_ns = 300000000,
                             .timeout_ns = 1500000000,
                             .session = {1, 1},
                             .connection = 1,
                             .term = 1,
                             .frame_max = 100,
                             .is_active = true};
    last_started = 0;
    settled = 0;
    must(irx__caller_add(
        &caller, &(irx__call_frame){.kind = IRX__FRAME_REQUEST, .name = "n", .name_length = 1},
        5000, 0));
    while (length > 0) {
        facts.now_ns += 100000000;
        irx__caller_advance(&caller, &facts);
        const size_t size = *bytes < length - 1 ? *bytes : length - 1;
        void *exact = malloc(size + (size == 0)); /* so that a read past the frame is seen */
        must(exact);
        memcpy(exact, bytes + 1, size);
        irx__call_frame frame;
        bool has_frame = false;
        for (size_t offset = 0; irx__frame_next(exact, size, &offset, &frame); has_frame = true) {
            if (frame.kind == IRX__FRAME_REPLY || frame.kind == IRX__FRAME_CLOSE) {
                irx__caller_receive(&caller, &facts, PEER, &frame);
            } else {
                irx__callee_receive(&callee, &facts, (irx__call_address){PEER, PEER}, &frame);
            }
        }
        irx__incoming *open = has_frame ? NULL : callee.open.first;
        if (open && open->state == IRX__QUEUED) {
            open->state = IRX__RUNNING;
        } else if (open) {
            irx__callee_answer(open, IRX__REPLY_DONE, exact, size);
        }
        irx__callee_advance(&callee, &facts);
        free(exact);
        bytes += size + 1;
        length -= size + 1;
    }
    irx__callee_close(&callee, &facts, 1);
    irx__caller_free(&caller);
    irx__callee_free(&callee);
    return 0;
}
