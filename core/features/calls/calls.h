/* An election's calls: the state machines of calls/calls.h, joined to its messages and its events. */
#ifndef IRX_RUNTIME_CALLS_H
#define IRX_RUNTIME_CALLS_H

#include "calls/calls.h"
#include "features/features.h"

#include <pthread.h>

/* A frame from this member to itself. */
typedef struct irx__local_frame {
    struct irx__local_frame *next;
    struct irx__local_frame *previous;
    size_t length;
    unsigned char bytes[];
} irx__local_frame;

typedef struct irx__calls {
    irx_election *election;
    irx__call_port port;

    pthread_mutex_t mutex; /* taken before the election's lock */
    irx__caller caller;
    irx__callee callee;
    char **names; /* of the handlers, sorted */
    size_t name_count;
    size_t name_room;

    /* the loop thread's own */
    IRX__QUEUE(irx__local_frame) local;
    size_t unsent_bytes;      /* of frames in the outbox */
    int64_t stop_until_ns;    /* while a stop waits for calls; else 0 */
    bool stops_as_callee;     /* that stop began while others may have been calling this member */
    uint64_t last_connection; /* as in irx__call_facts, but kept through an outage */
    int64_t probed_by_ns;     /* when callers will have probed after the last reconnect */
} irx__calls;

/* From any thread. */

/* The application is about to get this IRX_CALL event. False if it must not start any more. */
bool irx__calls_claim(irx_election *election, uint64_t ticket);
/* Under the mutex. */
bool irx__calls_has_handler(const irx__calls *calls, const char *name, size_t length);
/* call_port.c */
irx__call_port irx__calls_port(irx__calls *calls);

/* On the loop thread: a frame has left the outbox. Its cookie is its id if it is a request, else 0. */
void irx__calls_sent(irx_election *election, const irx__request *frame, int code);

#endif
