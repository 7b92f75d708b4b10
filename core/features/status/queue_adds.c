/* Counts the adds to each queue by their outcome, under the election's lock. */
#include "features/status/queue_adds.h"

#include "base/digits.h"
#include "base/utf8.h"
#include "features/features.h"

#include <stdlib.h>
#include <string.h>

/* Each queue is four series, and an application may have one for each tenant. */
enum { QUEUES_MAX = 1000, BUCKETS = 256, OUTCOMES = IRX_ADD_FAILED + 1 };

typedef struct queue {
    struct queue *next;
    uint64_t counts[OUTCOMES];
    char name[];
} queue;

typedef struct queue_adds {
    queue *buckets[BUCKETS];
    size_t count;
} queue_adds;

static queue **link_of(queue_adds *adds, const char *name)
{
    queue **link = &adds->buckets[irx__fnv1a(IRX__FNV1A, name, strlen(name)) % BUCKETS];
    while (*link && strcmp((*link)->name, name) != 0) {
        link = &(*link)->next;
    }
    return link;
}

/* Null without memory. */
static queue *queue_named(queue_adds *adds, const char *name)
{
    queue **link = link_of(adds, name);
    if (!*link && (adds->count >= QUEUES_MAX || !*name || !irx__is_printable(name, strlen(name)))) {
        name = "(other)";
        link = link_of(adds, name);
    }
    const size_t size = strlen(name) + 1;
    if (!*link && (*link = calloc(1, sizeof **link + size))) {
        memcpy((*link)->name, name, size);
        adds->count++;
    }
    return *link;
}

void irx_election_count_adds(irx_election *e, const char *name, irx_add_outcome outcome,
                             uint64_t count)
{
    const bool is_valid = e && name && (unsigned)outcome < OUTCOMES;
    queue_adds *adds = is_valid && !atomic_load(&irx__view_of(e)->forked)
                           ? irx__feature_open(e, IRX__FEATURE_ADDS)
                           : nullptr;
    if (!adds) {
        return;
    }
    irx__election_lock(e);
    queue *found = queue_named(adds, name);
    if (found) {
        found->counts[outcome] += count;
    }
    irx__election_unlock(e);
}

void irx__queue_adds_take(const irx_election *e, irx__labelled *rows)
{
    static const char *const words[OUTCOMES] = {"added", "duplicate", "fenced", "failed"};
    const queue_adds *adds = irx__feature_state(e, IRX__FEATURE_ADDS);
    for (size_t i = 0; adds && i < BUCKETS; i++) {
        for (const queue *at = adds->buckets[i]; at; at = at->next) {
            for (size_t outcome = 0; outcome < OUTCOMES; outcome++) {
                irx__labelled_add(rows, at->name, words[outcome], (double)at->counts[outcome]);
            }
        }
    }
}

static void destroy(void *state)
{
    queue_adds *adds = state;
    for (size_t i = 0; i < BUCKETS; i++) {
        for (queue *at = adds->buckets[i], *next; at; at = next) {
            next = at->next;
            free(at);
        }
    }
}

const irx__feature irx__adds_feature = {.size = sizeof(queue_adds), .destroy = destroy};
