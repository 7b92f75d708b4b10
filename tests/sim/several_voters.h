/* Successive changes of the voters, carried out by changes.c as on host:. */
#ifndef SIM_SEVERAL_VOTERS_H
#define SIM_SEVERAL_VOTERS_H

#include "medium/majority/changes.h"
#include "sim.h"

typedef struct sim_world sim_world;
typedef struct sim_post sim_post;

enum { SIM_COURSES = 6 };

/* A process, as far as its voters go. */
typedef struct sim_voting {
    irx__changes changes;
    int told; /* the last list of the plan's course that it was given */
} sim_voting;

/* Gives a plan a course of lists, the calls that tell each process of them, and partitions. */
void sim_voters_draw(sim_plan *plan, uint64_t *random);
/* The servers that are voters in the end, as a set. */
uint32_t sim_voters_last(const sim_plan *plan);

/* Each of these does nothing in a plan without a course. */
void sim_voters_begin(sim_world *w);
void sim_voters_start(sim_world *w, int who);
void sim_voters_tell(sim_world *w, int who);
void sim_voters_calm(sim_world *w);
void sim_voters_stamp(sim_world *w, sim_post *request);
/* False: the server refuses it. */
bool sim_voters_serve(sim_world *w, const sim_post *request);
void sim_voters_restart(sim_world *w, int server);
/* After majority.c has taken the answer. */
void sim_voters_answered(sim_world *w, const sim_post *reply);
/* Somebody has led for long, in the quiet time. */
void sim_voters_settled(sim_world *w);

#endif
