/* Deletes the locks that dead holders and waiters of an election have left. A session becomes present only
 * under the lock file, so while that is held, the kernel proves that nobody uses the lock. A failure here
 * only leaves files for a later pass. */
#include "medium/sweep.h"

#include "medium/local/election.h"
#include "medium/local/escape.h"
#include "os/file.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* After this long, the rest of a pass waits for the election's next operation. */
#define SLICE_NS INT64_C(5000000)

struct irx__local_listed {
    irx__local_listed *next;
    char name[];
};

/* ---- one lock -------------------------------------------------------------------------------- */

static bool has_ended(const irx__local_seat *lock, irx_id session)
{
    return irx__local_presence_ended(&lock->medium->root, lock->path, session, NULL) == 1;
}

static bool is_unheld(irx__local_seat *lock, const irx__local_sweep *sweep)
{
    irx_error why;
    irx__local_work w = {.medium = lock->medium, .seat = lock, .why = &why};
    const irx_record *record = &w.ledger.record;
    const bool is_ours =
        irx__local_read_ledger(&w) == 0 && w.version.term == 0 && irx__local_read_table(&w) == 0;
    irx__local_work_free(&w);
    if (!is_ours || !w.ledger.has_record) {
        return is_ours;
    }
    /* A holder of another epoch may be present in a directory that this one has replaced. */
    const bool is_quarantined = !irx_id_equal(record->epoch, sweep->epoch) &&
                                !irx__sweep_has_expired(record, sweep->epoch_ns);
    return irx__sweep_may_delete(record) && !is_quarantined && has_ended(lock, record->session);
}

typedef struct attendance {
    const irx__local_seat *lock;
    bool is_deserted;
} attendance;

static void clear_if_ended(void *argument, irx_id session)
{
    attendance *found = argument;
    if (has_ended(found->lock, session)) {
        irx__local_presence_clear(&found->lock->medium->root, found->lock->path, session);
    } else {
        found->is_deserted = false;
    }
}

static bool is_attached(const irx_medium *medium, const char *name)
{
    const irx_seat *seat = medium->seats.first;
    while (seat && strcmp(seat->name, name) != 0) {
        seat = seat->next;
    }
    return seat;
}

/* The first look is without the lock file, so that it delays no live holder. */
static void delete_if_abandoned(const irx__local_seat *owner, const char *name)
{
    irx_medium *medium = owner->medium;
    irx_error why;
    irx_seat seat = {0};
    irx__local_seat lock = {.medium = medium, .seat = &seat, .presence.fd = -1, .wd = -1};
    irx__local_name(name, lock.path);
    if (is_attached(medium, name) || !is_unheld(&lock, &owner->sweep) ||
        irx__local_lock(&medium->root, lock.path, &medium->lock_fd, &why) != 0) {
        return;
    }
    attendance found = {&lock, true};
    if (is_unheld(&lock, &owner->sweep) &&
        irx__local_each_session(&medium->root, lock.path, clear_if_ended, &found, &why) == 0 &&
        found.is_deserted) {
        irx__local_remove_files(&(irx__local_work){.medium = medium, .seat = &lock, .why = &why});
    }
    irx__local_unlock(&medium->lock_fd);
    irx__local_remove_if_empty(&lock);
}

/* ---- a pass ---------------------------------------------------------------------------------- */

typedef struct listing {
    irx__local_seat *owner;
    const char *prefix;
    const char *outer; /* the first of a long name's two directories, which ends with '~' */
} listing;

static void note_entry(void *argument, const char *entry)
{
    const listing *list = argument;
    char joined[IRX__LOCAL_NAME_MAX], name[IRX_NAME_MAX + 1];
    if (list->outer) {
        snprintf(joined, sizeof joined, "%.*s%s", (int)strlen(list->outer) - 1, list->outer, entry);
        entry = joined;
    } else if (strchr(entry, '~') && entry[0] != '~') {
        listing inner = {list->owner, list->prefix, entry};
        irx__file_list(list->owner->medium->root.fd, entry, note_entry, &inner);
        return;
    }
    if (!irx__unescape_text(entry, strlen(entry), name, sizeof name) ||
        strncmp(name, list->prefix, strlen(list->prefix)) != 0) {
        return;
    }
    irx__local_listed *listed = malloc(sizeof *listed + strlen(name) + 1);
    if (listed) {
        memcpy(listed->name, name, strlen(name) + 1);
        listed->next = list->owner->sweep.pending;
        list->owner->sweep.pending = listed;
    }
}

static void drop_first(irx__local_sweep *sweep)
{
    irx__local_listed *first = sweep->pending;
    sweep->pending = first->next;
    free(first);
}

void irx__local_sweep_drop(irx__local_seat *seat)
{
    while (seat->sweep.pending) {
        drop_first(&seat->sweep);
    }
}

void irx__local_sweep_if_due(irx__local_seat *seat)
{
    irx__local_sweep *sweep = &seat->sweep;
    const irx__local_root *root = &seat->medium->root;
    if (seat->seat->lock_lease_ns == 0 || !seat->medium->is_checked) {
        return;
    }
    const int64_t now_ns = irx__clock_boot_ns();
    const int64_t next_ns = now_ns + IRX__SWEEP_LEASES * seat->seat->lock_lease_ns;
    if (!irx_id_equal(sweep->epoch, root->epoch)) {
        irx__local_sweep_drop(seat);
        *sweep = (irx__local_sweep){.epoch = root->epoch, .epoch_ns = now_ns, .due_ns = next_ns};
    } else if (!sweep->pending && now_ns >= sweep->due_ns) {
        char prefix[IRX_NAME_MAX + sizeof IRX__SWEEP_INFIX];
        snprintf(prefix, sizeof prefix, "%s" IRX__SWEEP_INFIX, seat->seat->name);
        irx__file_list(root->fd, ".", note_entry, &(listing){seat, prefix, NULL});
        sweep->due_ns = next_ns;
    }
    while (sweep->pending && irx__clock_boot_ns() - now_ns < SLICE_NS) {
        delete_if_abandoned(seat, sweep->pending->name);
        drop_first(sweep);
    }
}
