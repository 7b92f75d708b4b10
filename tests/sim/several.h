/* A store made of several independent servers, each with faults of its own. */
#ifndef SIM_SEVERAL_H
#define SIM_SEVERAL_H

#include "ledger/ledger.h"
#include "medium/majority/majority.h"
#include "several_voters.h"

typedef struct sim_world sim_world;
typedef struct sim_post sim_post;

enum { SIM_SERVER_HISTORY = 64 };

typedef struct sim_server {
    irx__ledger ledger;
    irx_id epoch;
    sim_voting voting;
    int64_t clock_ahead_ms;
    uint64_t led_term; /* the highest that it saw renewed, since it last lost its data */
    int64_t down_until_ns;
    int64_t refuse_until_ns;
    int64_t no_values_until_ns;
    int64_t apart_until_ns[SIM_MEMBERS_MAX]; /* nothing passes between it and the member */
    size_t history_count;
    struct {
        int64_t at_ns;
        irx__ledger ledger;
    } history[SIM_SERVER_HISTORY];
} sim_server;

void sim_several_begin(sim_world *w);
void sim_several_count_by(sim_world *w, int who, uint32_t voters);
void sim_several_calm(sim_world *w);
void sim_several_forget(sim_world *w, int who);
void sim_several_submit(sim_world *w, int who, const irx_op *op);
void sim_several_send(sim_world *w, int who, int server, const irx_op *op);
void sim_several_serve(sim_world *w, const sim_post *request);
/* The store saw this presence end. */
void sim_several_mourn(sim_world *w, irx_id process);
void sim_several_bury(sim_world *w, const sim_post *post);
/* False: the answer decides nothing. True: post->result is for the engine. */
bool sim_several_answer(sim_world *w, sim_post *post);
/* False: the fault is none of a server. */
bool sim_several_fault(sim_world *w, const sim_fault *fault);
/* Terms begin at the wall clock after a loss of data, and one clock is ahead. */
bool sim_several_may_go_back(const sim_world *w);
/* What a member decided just now. */
void sim_several_check(sim_world *w, int who, const irx_outputs *outputs);

#endif
