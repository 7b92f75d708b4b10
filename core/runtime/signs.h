/* Signs of life: the state machine of liveness/liveness.h, joined to a hub and its elections. All of this
 * runs on the loop thread, inside a batch, and never within an engine's step. */
#ifndef IRX_SIGNS_H
#define IRX_SIGNS_H

#include "runtime/hub.h"

typedef struct irx__signs {
    int64_t checked_ns; /* when this member last looked for silent ones as the leader */
    int64_t evicted_ns; /* when it last found some */
    size_t rows_after;  /* if it found too many for one round: the table's size after that round */
    int64_t broadcast_ns; /* when it last gave its group a sign */
} irx__signs;

/* After an answer of the store: a standby gives its leader a sign, and a leader evicts the silent. */
void irx__signs_answered(irx_election *election);
/* With `tracks_members`, all members do both, at least once per heartbeat. The caller adds to the view
 * who broadcasts, and checks that it can send. Returns when to call again. */
int64_t irx__signs_broadcast(irx_election *election, irx__liveness_view view);
irx__liveness_view irx__signs_broadcast_view(const irx_election *election);
bool irx__signs_can_send(const irx_election *election, const irx__liveness_view *view);
/* False if these bytes are no sign. `seat` is null unless they were broadcast. */
bool irx__signs_take(irx__hub *hub, const irx_seat *seat, const void *bytes, size_t length);
/* Takes the outcome of a probe, and gives a stuck subscription up. False for any other ticket. */
bool irx__signs_sent(irx_election *election, uint64_t ticket, int code);

#endif
