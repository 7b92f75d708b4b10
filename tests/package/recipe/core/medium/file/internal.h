/* The parts of the file medium: what they share. */
#ifndef IRX_FILE_H
#define IRX_FILE_H

#include "base/queue.h"
#include "medium/file/document.h"
#include "medium/file/store.h"
#include "medium/inprocess/turn.h"

#include <ev.h>

/* seat->data */
typedef struct irx__file_seat {
    irx_medium *medium;
    irx_seat *seat;
    irx__file_key key;
    irx_id id; /* in notes */
    bool hinted;
    struct ev_timer watch;
} irx__file_seat;

struct irx_medium {
    irx__turn turn;
    irx__file_store store;
    IRX__QUEUE(irx_seat) seats;
    struct ev_io heard;
};

/* operation.c: what the turn does; see turn.h. */
int irx__file_operate(irx_medium *medium, irx_seat *seat, const irx_op *op, irx_result *result,
                      irx_error *why);
void irx__file_give_up(irx_medium *medium, irx_seat *seat, const irx_op *op, irx_result *result,
                       irx_error *why);
int irx__file_send(irx_medium *medium, const irx__call *call);

/* notes.c: likewise. */
void irx__file_gather(irx_medium *medium);
void irx__file_tell_hints(irx_medium *medium, const bool *closed);

#endif
