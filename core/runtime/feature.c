/* Calls the hooks of an election's open features, in the order of their table. */
#include "runtime/feature.h"

#include "os/clock.h"
#include "runtime/election.h"

#include <stdlib.h>

enum { TIMER_LEAST_NS = 1000000 };

typedef struct cursor {
    size_t index;
    const irx__feature *feature;
    void *state;
} cursor;

static bool next_open(const irx_election *e, cursor *at)
{
    for (at->state = NULL; !at->state && e->features.table[at->index]; at->index++) {
        at->feature = e->features.table[at->index];
        at->state = atomic_load(&e->features.states[at->index]);
    }
    return at->state;
}

static void free_state(const irx__feature *feature, void *state)
{
    if (feature->destroy) {
        feature->destroy(state);
    }
    free(state);
}

/* Takes no lock, so that a caller may hold the election's. */
void *irx__feature_open(irx_election *e, size_t index)
{
    const irx__feature *feature = e->features.table[index];
    void *state = atomic_load(&e->features.states[index]);
    void *made = state ? NULL : calloc(1, feature->size);
    if (!made || (feature->init && !feature->init(made, e))) {
        free(made);
        return state;
    }
    if (atomic_compare_exchange_strong(&e->features.states[index], &state, made)) {
        return made;
    }
    free_state(feature, made);
    return state;
}

/* A timer that is set for an earlier time stays: most deadlines are withdrawn long before they pass. */
void irx__feature_wake_by(irx_election *e, int64_t at_ns)
{
    irx__features *features = &e->features;
    if (at_ns >= features->wake_ns || features->is_closed) {
        return;
    }
    const int64_t in_ns = at_ns - irx__clock_boot_ns();
    const int64_t wait_ns = in_ns < TIMER_LEAST_NS ? TIMER_LEAST_NS : in_ns;
    features->wake_ns = at_ns;
    ev_timer_stop(e->loop->ev, &features->timer);
    ev_timer_set(&features->timer, in_ns > 0 ? (double)wait_ns / 1e9 : 0., 0.);
    ev_timer_start(e->loop->ev, &features->timer);
}

void irx__features_prepare(irx_election *e)
{
    for (cursor at = {0}; next_open(e, &at);) {
        if (at.feature->prepare) {
            at.feature->prepare(at.state);
        }
    }
}

void irx__features_advance(irx_election *e)
{
    for (cursor at = {0}; next_open(e, &at);) {
        if (at.feature->advance) {
            at.feature->advance(at.state);
        }
    }
}

void irx__features_notify(irx_election *e, irx__notice notice, const void *data)
{
    for (size_t i = 0; e->features.table[i] && !e->features.is_closed; i++) {
        const irx__feature *feature = e->features.table[i];
        void *state = atomic_load(&e->features.states[i]);
        if (!state && (feature->opens_on & notice) &&
            (!feature->is_needed || feature->is_needed(e))) {
            state = irx__feature_open(e, i);
        }
        if (state && feature->notice) {
            feature->notice(state, notice, data);
        }
        if (state && (feature->wakes_on & notice)) {
            irx__loop_poke(e->loop, e);
        }
    }
}

bool irx__features_are_busy(irx_election *e, irx__wait wait)
{
    for (cursor at = {0}; next_open(e, &at);) {
        if (at.feature->is_busy && at.feature->is_busy(at.state, wait)) {
            return true;
        }
    }
    return false;
}

void irx__features_free(irx_election *e)
{
    for (cursor at = {0}; next_open(e, &at);) {
        free_state(at.feature, at.state);
    }
}
