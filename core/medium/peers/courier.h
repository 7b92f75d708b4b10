/* A peer's store as a medium of its own, by packets; host.c makes one of several. */
#ifndef IRX_PEERS_COURIER_H
#define IRX_PEERS_COURIER_H

#include "medium/majority/changes.h"
#include "medium/peers/packet.h"

extern const irx_medium_class irx__medium_courier;

/* What that peer's store says. */
void irx__courier_take(irx_medium *courier, const irx__packet *head, irx__wire *body);

/* host.c: the medium that a courier is a part of, and has packets carried for it. */
irx_medium *irx__host_of(const irx_medium_config *courier);
irx__packet_send irx__host_send;
irx__changes *irx__host_changes(const irx_medium *host);

/* The peer has greeted, so it is there: an attempt to connect need not wait out its pause. */
void irx__courier_prompt(irx_medium *medium);

#endif
