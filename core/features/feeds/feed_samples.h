/* The metrics of a feed, copied out of its last report. */
#ifndef IRX_FEED_SAMPLES_H
#define IRX_FEED_SAMPLES_H

#include "interrex.h"

/* NAN: there is nothing to tell, as in an election that is no feed. */
typedef struct irx__feed_samples {
    double position;
    double progress; /* Unix seconds */
    double error;    /* Unix seconds */
    double failing;
    double full;
    double stopped;
    double hung;
    double lag; /* seconds */
    double events;
} irx__feed_samples;

irx__feed_samples irx__feed_samples_take(irx_election *election, const irx_leader *owner);

#endif
