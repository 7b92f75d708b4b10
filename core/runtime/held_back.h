/* Messages that wait for a newer look at the member table. */
#ifndef IRX_HELD_BACK_H
#define IRX_HELD_BACK_H

#include "base/queue.h"
#include "interrex_engine.h"

#include <stdbool.h>
#include <stddef.h>

/* As many as the event queue holds. */
enum { IRX__HELD_BACK_MAX = 1024, IRX__HELD_BACK_BYTES_MAX = 8 << 20 };

typedef struct irx__held_message {
    struct irx__held_message *next;
    struct irx__held_message *previous;
    irx_id from;
    uint64_t op_id;    /* the last operation sent before it came: a later one brings newer rows */
    bool only_follows; /* it waits only to stay behind its sender's earlier ones */
    size_t length;
    unsigned char bytes[];
} irx__held_message;

/* In the order in which they came. All zero is an empty list. */
typedef struct irx__held_back {
    IRX__QUEUE(irx__held_message);
    size_t count;
    size_t bytes;
} irx__held_back;

/* Keeps a copy; false where there is no room for it, or no memory. */
bool irx__held_back_keep(irx__held_back *held_back, irx_id from, const void *bytes, size_t length,
                         uint64_t op_id);

/* Does a message of this session wait? */
bool irx__held_back_wait(const irx__held_back *held_back, irx_id from);

/* Takes the first one if it came before this operation was sent; else null. The caller frees it. */
irx__held_message *irx__held_back_take(irx__held_back *held_back, uint64_t op_id);

void irx__held_back_free(irx__held_back *held_back); /* empty and usable again */

#endif
