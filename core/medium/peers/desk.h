/* A peer's own store, which the others reach by packets. */
#ifndef IRX_PEERS_DESK_H
#define IRX_PEERS_DESK_H

#include "medium/majority/changes.h"
#include "medium/peers/keeper.h"
#include "medium/peers/packet.h"

typedef struct irx__desk irx__desk;

/* Answers for the election of this full name alone. Its first three arguments outlive it. Null without memory. */
irx__desk *irx__desk_begin(irx__keeper *keeper, irx__changes *changes, const char *name,
                           irx__packet_send *send, void *sender);
void irx__desk_end(irx__desk *desk); /* null is fine */
/* Answers a member's packet; of one that makes no sense nothing comes. */
void irx__desk_take(irx__desk *desk, const char *from, const irx__packet *head, irx__wire *body);
/* Every guest has to enter again. */
void irx__desk_clear(irx__desk *desk);

#endif
