/* Driving one election's engine, on the loop thread. */
#ifndef IRX_DRIVE_H
#define IRX_DRIVE_H

#include "base/heap.h"
#include "interrex.h"
#include "interrex_engine.h"
#include "runtime/events.h"

/* Steps the engine and carries out its outputs. Fills in the fields that all inputs share. */
void irx__drive_feed(irx_election *election, irx_input *input);

/* The election that this belongs to has reached its deadline. */
void irx__drive_due(irx__due *due);

/* What the medium told. */
void irx__drive_up(irx_election *election, irx_channel channel);
void irx__drive_result(irx_election *election, const irx_result *result);
void irx__drive_trouble(irx_election *election, const irx_error *why);
/* The connection for commands came up, or was lost. Tells the application if the election takes
 * part. */
void irx__drive_connected(irx_election *election, bool connected);

/* telling.c: carries out an IRX_OUT_EVENT. */
void irx__drive_event(irx_election *election, const irx_output *output);
/* Tells IRX_STARTED, which `tracks_members` leaves to a feature. */
void irx__drive_started(irx_election *election);

/* turn.c: does what the application and the features have asked for since the last turn. */
void irx__drive_turn(irx_election *election);

/* Queues an event of the runtime's own. A slot belongs to the queue from here on. */
void irx__drive_tell(irx_election *election, const irx_event *event);
void irx__drive_hand(irx_election *election, irx__event_slot *slot);
/* Has the application told, at the end of the batch, that events wait. */
void irx__drive_notify(irx_election *election);

/* At the end of a batch: tells the application if events began to wait, and wakes the thread that
 * closes the handle once nothing is under way any more. */
void irx__drive_finish(irx_election *election);

#endif
