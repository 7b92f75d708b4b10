/* A group for C: one election per partition, which the loop thread starts and stops as the share says.
 * The bindings do the same with elections of their own. */
#include "base/error.h"
#include "features/features.h"
#include "features/groups/grouping.h"
#include "os/clock.h"
#include "os/thread.h"
#include "runtime/close.h"

#include <stdlib.h>

struct irx_partitions {
    size_t count;
    pthread_mutex_t lock;
    pthread_cond_t changed;
    bool is_wanted;
    irx__set started;
    size_t next;               /* whose events are looked at first, so that none starves */
    irx_event *stopped;        /* the group's, held back until its partitions have stopped too */
    irx_election *elections[]; /* the partitions', then the group's own */
};

static void look(void *runner, irx__set *leads)
{
    const irx_partitions *group = runner;
    for (size_t p = 0; p < group->count; p++) {
        irx__set_put(leads, p, irx__holds(group->elections[p], NULL));
    }
}

static bool is_eligible(irx_election *e)
{
    irx__election_lock(e);
    const bool is_asked = irx__view_of(e)->asked.is_eligible;
    irx__election_unlock(e);
    return is_asked;
}

static void follow(void *runner, const irx__set *share)
{
    irx_partitions *group = runner;
    pthread_mutex_lock(&group->lock);
    const bool rebalances = group->is_wanted && is_eligible(group->elections[group->count]);
    for (size_t p = 0; p < group->count; p++) {
        const bool runs = group->is_wanted && irx__set_has(share, p);
        if (runs) {
            irx_election_start(group->elections[p]);
        } else if (!rebalances) {
            irx_election_stop(group->elections[p]);
        } else if (irx__set_has(&group->started, p)) {
            irx_election_move(group->elections[p]);
        }
        irx__set_put(&group->started, p, runs);
    }
    pthread_mutex_unlock(&group->lock);
}

static void note_news(void *argument)
{
    irx_partitions *group = argument;
    pthread_mutex_lock(&group->lock);
    pthread_cond_broadcast(&group->changed);
    pthread_mutex_unlock(&group->lock);
}

/* ---- life ------------------------------------------------------------------------------------ */

static int open_partitions(irx_partitions *group, const char *url, const irx_options *options,
                           irx_error *error)
{
    irx__grouping *g = irx__grouping_of(group->elections[group->count]);
    irx_options own = *options;
    own.settings.start_timeout_ms = 0;
    for (size_t p = 0; p < group->count; p++) {
        irx__partition_election(&g->list, options->settings.name, p, own.settings.name);
        const int failed = irx_election_open(&group->elections[p], url, &own, error);
        if (failed) {
            return failed;
        }
        irx_event *repeated; /* the group's election has given the same warnings */
        while (irx_election_next_event(group->elections[p], &repeated, 0) == 0) {
            irx_event_free(repeated);
        }
    }
    for (size_t p = 0; p <= group->count; p++) {
        irx_election_on_ready(group->elections[p], note_news, group);
    }
    g->look = look;
    g->follow = follow;
    g->runner = group;
    return 0;
}

static irx_partitions *allocate(irx_election *election, size_t count)
{
    irx_partitions *group = calloc(1, sizeof *group + (count + 1) * sizeof(irx_election *));
    if (!group) {
        return NULL;
    }
    group->count = count;
    group->elections[count] = election;
    pthread_mutex_init(&group->lock, NULL);
    irx__thread_cond_init(&group->changed);
    return group;
}

int irx_partitions_open(irx_partitions **group, const char *url, const irx_options *options,
                        const char *const *names, size_t count, uint32_t weight, irx_error *error)
{
    if (!group) {
        return irx__error_set(error, IRX_ECONFIG, "the output pointer for the group is null");
    }
    *group = NULL;
    irx_election *election;
    int failed = irx_election_open(&election, url, options, error);
    failed = failed ? failed : irx_election_divide(election, names, count, weight, error);
    irx_partitions *made = failed ? NULL : allocate(election, count);
    if (!made) {
        irx_election_close(election);
        return failed ? failed : irx__error_set(error, IRX_ENOMEM, "out of memory for a group");
    }
    failed = open_partitions(made, url, options, error);
    if (failed) {
        irx_partitions_close(made);
        return failed;
    }
    *group = made;
    return 0;
}

int irx_partitions_start(irx_partitions *group)
{
    irx_election *election = irx_partitions_election(group, IRX_GROUP);
    int failed = irx__enter(election);
    for (size_t p = 0; !failed && p < group->count; p++) {
        failed = irx__enter(group->elections[p]); /* after a fork, the loop thread could not */
    }
    if (failed) {
        return failed;
    }
    pthread_mutex_lock(&group->lock);
    group->is_wanted = true;
    pthread_mutex_unlock(&group->lock);
    return irx_election_start(election);
}

int irx_partitions_stop(irx_partitions *group)
{
    const int failed = irx_election_stop(irx_partitions_election(group, IRX_GROUP));
    if (failed) {
        return failed;
    }
    pthread_mutex_lock(&group->lock);
    group->is_wanted = false;
    pthread_mutex_unlock(&group->lock);
    follow(group, &(irx__set){{0}});
    return 0;
}

/* The group's election goes first: after that the loop thread leaves the others alone. */
void irx_partitions_close(irx_partitions *group)
{
    if (!group) {
        return;
    }
    const bool is_forked = atomic_load(&irx__view_of(group->elections[group->count])->forked);
    irx_election_close(group->elections[group->count]);
    irx__elections_close(group->elections, group->count);
    if (!is_forked) {
        pthread_mutex_destroy(&group->lock);
        pthread_cond_destroy(&group->changed);
    }
    irx_event_free(group->stopped);
    free(group);
}

/* ---- partitions ------------------------------------------------------------------------------ */

irx_election *irx_partitions_election(const irx_partitions *group, size_t partition)
{
    if (!group || (partition >= group->count && partition != IRX_GROUP)) {
        return NULL;
    }
    return group->elections[partition == IRX_GROUP ? group->count : partition];
}

bool irx_partitions_owns(const irx_partitions *group, size_t partition)
{
    if (!group || partition >= group->count) {
        return false;
    }
    (void)irx__enter(group->elections[group->count]); /* the group needs the pulse too */
    return irx_election_is_leader(group->elections[partition]);
}

/* ---- events ---------------------------------------------------------------------------------- */

/* Under the lock. */
static bool is_at_rest(const irx_partitions *group)
{
    for (size_t p = 0; p < group->count && !group->is_wanted; p++) {
        if (irx__snapshot_read(&irx__view_of(group->elections[p])->snapshot).role !=
            IRX_ROLE_STOPPED) {
            return false;
        }
    }
    return true;
}

/* Under the lock. An IRX_STOPPED may also be from before the latest start. */
static bool has_ended_unasked(const irx_partitions *group, size_t partition)
{
    irx_election *e = group->elections[partition];
    irx__election_lock(e);
    const bool has_ended = !irx__view_of(e)->wanted && irx__set_has(&group->started, partition);
    irx__election_unlock(e);
    return has_ended;
}

/* Under the lock. */
static irx_event *take(irx_partitions *group, size_t *partition)
{
    const bool was_at_rest = is_at_rest(group);
    irx_event *event = NULL;
    for (size_t tried = 0; tried <= group->count; tried++) {
        const size_t p = group->next;
        group->next = (p + 1) % (group->count + 1);
        if ((p == group->count && group->stopped) ||
            irx_election_next_event(group->elections[p], &event, 0) != 0) {
            continue;
        }
        if (p < group->count && event->kind == IRX_STOPPED && has_ended_unasked(group, p)) {
            irx_election_note_ended(group->elections[group->count], p);
        }
        if (p < group->count || event->kind != IRX_STOPPED) {
            *partition = p < group->count ? p : IRX_GROUP;
            return event;
        }
        group->stopped = event;
    }
    event = was_at_rest ? group->stopped : NULL;
    group->stopped = event ? NULL : group->stopped;
    *partition = IRX_GROUP;
    return event;
}

int irx_partitions_next_event(irx_partitions *group, size_t *partition, irx_event **event,
                              int timeout_ms)
{
    *event = NULL;
    int failed = irx__enter(irx_partitions_election(group, IRX_GROUP));
    if (failed) {
        return failed;
    }
    const struct timespec until = irx__clock_wait_until(timeout_ms < 0 ? 0 : timeout_ms);
    pthread_mutex_lock(&group->lock);
    while (!failed && !(*event = take(group, partition))) {
        failed = timeout_ms < 0 ? pthread_cond_wait(&group->changed, &group->lock)
                                : irx__thread_cond_wait(&group->changed, &group->lock, &until);
    }
    pthread_mutex_unlock(&group->lock);
    return failed ? IRX_ETIMEOUT : 0;
}
