/* Observes each listed lock until it is free. Like the verb locks, it names a holder only after a sign of
 * life. A store can list any number of locks, so only as many are observed at once as the page shows. */
#include "cli/monitor_locks.h"

#include "base/written.h"
#include "cli/lock_keys.h"
#include "runtime/state.h"
#include "runtime/view.h"

#include <stdlib.h>

enum { OBSERVED_MAX = 100 };

/* A listing that has not been worked through stays, so that its last names get their turn. */
void cli_monitor_locks_take(cli_monitor_locks *locks, cli_names names)
{
    if (locks->next < locks->names.count) {
        free(names.names);
        return;
    }
    free(locks->names.names);
    locks->names = names;
    locks->next = 0;
}

/* Returns how many remain. */
static size_t close_free(cli_observer **link)
{
    size_t count = 0;
    while (*link) {
        cli_discard_events((*link)->election, 0);
        if (atomic_load(&irx__view_of((*link)->election)->onsets.leaderless_ms) > 0) {
            cli_observers_close_first(link);
        } else {
            link = &(*link)->next;
            count++;
        }
    }
    return count;
}

/* Null without memory. */
static char *print_held(const cli_observer *observers, const char *owner)
{
    irx__written written = {0};
    FILE *to = irx__written_begin(&written);
    if (!to) {
        return NULL;
    }
    size_t count = 0;
    fputs("\"locks\":[", to);
    for (const cli_observer *at = observers; at; at = at->next) {
        irx_election *lock = at->election;
        irx_status status;
        irx_election_status(lock, &status);
        const irx_id holder = status.leader.session;
        if (irx_id_none(holder)) {
            continue;
        }
        const irx__lock_note note = irx__lock_note_read(lock, holder);
        const bool lives = irx__view_of(lock)->class->kernel || irx__state_sees_life(lock);
        if (!lives || note.since_ms == 0 || note.is_implied) {
            uint64_t ticket; /* by itself, an observer may read only once in a lease */
            (void)irx_election_refresh_members(lock, &ticket);
        }
        if (lives) {
            fputs(count++ > 0 ? "," : "", to);
            irx__lock_print(to, cli_lock_key_of(irx__view_of(lock)->settings.name, owner, &note),
                            &status.leader, note.since_ms);
        }
    }
    fprintf(to, "],\"lockCount\":%zu", count);
    irx__written_end(&written, to);
    return written.text;
}

static void show(cli_monitor_locks *locks, irx_election *election, char *fields)
{
    irx__election_lock(election);
    irx__monitoring_of(election)->observed_locks = fields;
    irx__election_unlock(election);
    free(locks->shown);
    locks->shown = fields;
}

void cli_monitor_locks_advance(cli_monitor_locks *locks, const cli_arguments *arguments,
                               irx_election *election)
{
    const char *owner = irx__view_of(election)->settings.name;
    size_t count = close_free(&locks->observers);
    show(locks, election, print_held(locks->observers, owner));
    while (count < OBSERVED_MAX && locks->next < locks->names.count) {
        const char *name = locks->names.names[locks->next++];
        if (cli_lock_key_in(name, owner)) {
            count += cli_observers_add(&locks->observers, arguments, cli_url(arguments), name);
        }
    }
}

void cli_monitor_locks_clear(cli_monitor_locks *locks, irx_election *election)
{
    show(locks, election, NULL);
    cli_observers_close(&locks->observers);
    free(locks->names.names);
    *locks = (cli_monitor_locks){0};
}
