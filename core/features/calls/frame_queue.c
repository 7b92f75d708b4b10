/* Bounds the messages that a backlog of frames needs. Late replies cause probes, and probes cause more
 * replies, so at one write per frame a slow store would never catch up. A frame must never pass
 * another for its receiver, nor a request of the application. */
#include "features/calls/frame_queue.h"

#include "calls/frame.h"

#include <stdlib.h>
#include <string.h>

static bool has_same_route(const irx__request *one, const irx__request *other)
{
    return one->life == other->life && irx_id_equal(one->to, other->to) &&
           irx_id_equal(one->process, other->process);
}

bool irx__frame_queue_has(const irx__requests *queue, const irx__request *frame)
{
    for (const irx__request *at = queue->first; at; at = at->next) {
        if (at->is_frame && at->length == frame->length && has_same_route(at, frame) &&
            memcmp(at->data, frame->data, frame->length) == 0) {
            return true;
        }
    }
    return false;
}

static irx__request *next_part(irx__request *from, const irx__request *first)
{
    while (from && from->is_frame && !irx_id_equal(from->to, first->to)) {
        from = from->next;
    }
    return from && from->is_frame && has_same_route(from, first) ? from : NULL;
}

static void add_part(irx__request *batch, irx__request *part)
{
    batch->length = irx__frame_batch_add(batch->data, batch->length, part->data, part->length);
    IRX__QUEUE_APPEND(&batch->parts, part);
}

irx__request *irx__frame_queue_batch(irx__requests *queue, irx__request *first, size_t room)
{
    size_t size = irx__frame_batch_size(0, first->length);
    irx__request *second = next_part(queue->first, first), *end = second;
    while (end && irx__frame_batch_size(size, end->length) <= room) {
        size = irx__frame_batch_size(size, end->length);
        end = next_part(end->next, first);
    }
    irx__request *batch = end != second ? malloc(sizeof *batch + size) : NULL;
    if (!batch) {
        return first;
    }
    *batch = *first;
    batch->length = 0;
    add_part(batch, first);
    for (irx__request *part = second, *next; part != end; part = next) {
        next = next_part(part->next, first);
        IRX__QUEUE_REMOVE(queue, part);
        add_part(batch, part);
    }
    return batch;
}
