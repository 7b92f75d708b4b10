/* The published value among several servers, and invariant 4 for it. */
#ifndef SIM_SEVERAL_VALUE_H
#define SIM_SEVERAL_VALUE_H

#include "medium/majority/heritage.h"

typedef struct sim_world sim_world;
typedef struct sim_post sim_post;

enum { SIM_PUBLISHES_MAX = 8, SIM_REFUSALS_MAX = 16 };

/* What a member's medium keeps of it. */
typedef struct sim_publisher {
    irx_version places[IRX_MAJORITY_SERVERS_MAX]; /* the newest that each server showed */
    size_t count;
    struct {
        uint64_t id;
        irx__majority_publish state;
    } publishes[SIM_PUBLISHES_MAX];
} sim_publisher;

/* What applications were told. */
typedef struct sim_values {
    irx_version told;   /* the newest that was acknowledged or shown */
    irx_version stored; /* the same, as the servers hold it */
    uint64_t term;      /* of the last leader */
    irx_version inherited;
    irx_version refused[SIM_REFUSALS_MAX];
    size_t refusals;
    bool was_wiped;     /* some server lost its data */
    bool lost_a_value;  /* and had a value then */
    bool is_excused;    /* so much was lost that the value may have gone back */
    int64_t doubted_ns; /* when a claim last waited for witnesses */
} sim_values;

/* An operation was split: the leader spreads its value, and its application may publish. */
void sim_value_asked(sim_world *w, int who);
void sim_value_publish(sim_world *w, int who, const irx_op *op);
/* Hands a server's answer to majority.c, and does what follows for the value. */
irx__verdict sim_value_answer(sim_world *w, int who, int server, const irx_result *answer,
                              irx_result *result);
void sim_value_elected(sim_world *w, int who, uint64_t term);
/* A server has lost its data, which was `before`. */
void sim_value_wiped(sim_world *w, const irx_record *before);
/* This member has led for long, in the quiet time. */
void sim_value_settled(sim_world *w, int leader);

#endif
