/* Lists the locks that a member holds or waits for. It must never ask the store. */
#include "features/locks/lock_note.h"
#include "features/locks/lock_table.h"

#include <string.h>

/* It has no session if this member knows of no holder. */
static irx_leader holder_of(const irx__lock_key *key, int64_t *since_ms)
{
    const irx__lock *first = key->requests.first;
    if (!first || key->is_query || first->is_lost || first->is_unlocked) {
        return (irx_leader){0};
    }
    if (first->term == 0) {
        *since_ms = key->awaited_since_ms;
        return key->awaited;
    }
    irx_leader own = {.session = first->session, .term = first->term};
    memcpy(own.label, irx__view_of(key->locks->owner)->settings.label, sizeof own.label);
    *since_ms = first->since_ms;
    return own;
}

size_t irx__locks_print(FILE *to, irx_election *e, size_t most)
{
    irx__locks *locks = irx__feature_state(e, IRX__FEATURE_LOCKS);
    size_t count = 0;
    fputc('[', to);
    if (locks) {
        pthread_mutex_lock(&locks->mutex);
        for (const irx__lock_key *key = locks->keys.first; key; key = key->next) {
            int64_t since_ms = 0;
            const irx_leader holder = holder_of(key, &since_ms);
            if (!irx_id_none(holder.session) && count++ < most) {
                fputs(count == 1 ? "" : ",", to);
                irx__lock_print(to, key->text, &holder, since_ms);
            }
        }
        pthread_mutex_unlock(&locks->mutex);
    }
    fputc(']', to);
    return count;
}
