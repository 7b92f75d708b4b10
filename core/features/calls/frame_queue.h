/* The frames of calls that wait in an outbox. */
#ifndef IRX_FRAME_QUEUE_H
#define IRX_FRAME_QUEUE_H

#include "runtime/outbox.h"

/* Does the same frame already wait for the same receiver? */
bool irx__frame_queue_has(const irx__requests *queue, const irx__request *frame);

/* `first` has just left the queue. Takes the frames that can share its message of up to `room` bytes,
 * and returns a request that carries and owns them all. Alone or without memory, `first` is returned. */
irx__request *irx__frame_queue_batch(irx__requests *queue, irx__request *first, size_t room);

#endif
