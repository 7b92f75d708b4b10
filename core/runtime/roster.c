/* The member table as the application sees it: the last one received, in the order of
 * joining, with what each member says of itself and when it was seen last. It decides nothing about
 * members. */
#include "base/utf8.h"
#include "engine/member.h"
#include "engine/preference.h"
#include "engine/rank.h"
#include "medium/seat.h"
#include "os/clock.h"
#include "os/thread.h"
#include "runtime/election.h"
#include "runtime/state.h"

#include <stdlib.h>
#include <string.h>

static size_t meta_bytes(const irx_member *members, size_t count)
{
    size_t bytes = 0;
    for (size_t i = 0; i < count; i++) {
        bytes += members[i].meta_length;
    }
    return bytes;
}

/* Both are in the order of joining, and a session keeps its number. */
static void keep_heard(irx__roster *next, const irx__roster *last)
{
    for (size_t i = 0, from = 0; i < next->count; i++) {
        uint64_t join = next->members[i].join;
        while (from < last->count && last->members[from].join < join) {
            from++;
        }
        for (size_t j = from; j < last->count && last->members[j].join == join; j++) {
            if (irx_id_equal(last->members[j].session, next->members[i].session)) {
                next->heard_ns[i] = last->heard_ns[j];
            }
        }
    }
}

static bool is_highest(const irx__roster *roster, const irx_member *row)
{
    const irx__preference preference = irx__preference_of(row, roster->table->metas);
    return preference.priority == IRX_PRIORITY_MAX && preference.preempts;
}

/* Behind a pooler no message arrives, and a row without presence preempts nobody: it may be a dead
 * member's. Only a live member changes its row, so the change itself is the request. */
static void heed_preemption(irx_election *e, const irx__roster *last)
{
    const irx__roster *roster = &e->roster;
    if (!e->options.has_presence || roster->omitted > 0 || !irx__holds(e, NULL)) {
        return;
    }
    for (size_t i = 0; i < roster->count; i++) {
        const irx_member *row = &roster->members[i];
        if (!irx_id_none(row->process) || !is_highest(roster, row)) {
            continue;
        }
        const irx_member *before = irx__member_find(last->members, last->count, row->session);
        if (before && !is_highest(last, before) && irx_election_transfer(e, row->session) == 0) {
            return;
        }
    }
}

/* Without memory the application goes on with the table it has. */
bool irx__roster_look(irx_election *e)
{
    irx_seat *seat = &e->seat;
    if (!seat->members_changed) {
        return false;
    }
    seat->members_changed = false;
    irx__features_notify(e, IRX__ON_NEW_ROWS, NULL);
    int64_t *heard_ns = calloc(seat->member_count + 1, sizeof *heard_ns);
    irx__shared_table *table = heard_ns ? irx__seat_hold_members(seat) : NULL;
    if (!table) {
        free(heard_ns);
        return true;
    }
    pthread_mutex_lock(&e->lock);
    irx__roster old = e->roster;
    e->roster.table = table;
    e->roster.members = table->rows;
    e->roster.count = table->count;
    e->roster.heard_ns = heard_ns;
    e->roster.omitted = table->omitted;
    keep_heard(&e->roster, &old);
    e->roster.version++;
    if (table->omitted == 0 && old.awaited_ns != 0) {
        e->roster.awaited_ns = 0;
        pthread_cond_broadcast(&e->quiet_changed);
    }
    pthread_mutex_unlock(&e->lock);
    heed_preemption(e, &old);
    irx__shared_table_drop(old.table);
    free(old.heard_ns);
    return true;
}

/* A leader needs the rows of voters and successors, and a ledger's page those of its writers. The
 * front is chosen by the order of joining, so it must be the order of rank too. */
bool irx__roster_takes_front(irx_election *e)
{
    const int32_t own = e->is_idle ? irx__preference_idle((irx__preference){0}).priority : 0;
    for (size_t i = 0; e->roster.omitted > 0 && i < e->roster.count; i++) {
        if (irx__preference_of(&e->roster.members[i], e->roster.table->metas).priority < own) {
            return false;
        }
    }
    return !atomic_load(&e->wants_list) && !e->owner && !e->options.hidden &&
           irx__preference_is_default(e->standing.preference) && !e->preempts &&
           !irx_id_equal(e->holder, e->session);
}

/* All callers share one time limit, so a silent backend holds the application up only once. */
void irx__roster_complete(irx_election *e)
{
    atomic_store(&e->wants_list, true);
    pthread_mutex_lock(&e->lock);
    const bool is_partial = e->roster.omitted > 0;
    const int64_t now_ns = is_partial ? irx__clock_boot_ns() : 0;
    const bool is_first = is_partial && e->roster.awaited_ns == 0;
    e->roster.awaited_ns = is_first ? now_ns : e->roster.awaited_ns;
    const int64_t left_ns = e->roster.awaited_ns + e->options.timeout_ns / 3 - now_ns;
    pthread_mutex_unlock(&e->lock);
    if (is_first) {
        atomic_store(&e->look_asked, true);
        irx__loop_poke(e->loop, e);
    }
    if (!is_partial || left_ns <= 0 || !atomic_load(&e->connected)) {
        return;
    }
    const struct timespec until = irx__clock_wait_until(left_ns / 1000000);
    pthread_mutex_lock(&e->lock);
    while (e->roster.omitted > 0 && !irx__thread_cond_wait(&e->quiet_changed, &e->lock, &until)) {
        continue;
    }
    pthread_mutex_unlock(&e->lock);
}

void irx__roster_read(irx_election *e)
{
    pthread_mutex_lock(&e->lock);
    e->roster.read_ns = irx__clock_boot_ns();
    pthread_mutex_unlock(&e->lock);
    e->departures -= e->last_op.departures;
    e->last_op.departures = 0;
}

/* If everybody read at each departure, a mass stop would cost a quadratic number of reads. A member
 * can wait for its next poll as long as two standbys are ahead of it, even if all who left were.
 * One that has only the front cannot tell how many are, and always waits. */
bool irx__roster_is_urgent(irx_election *e)
{
    enum { WATCHERS = 2 }; /* as in irx__watch_advance */
    if (e->roster.omitted > 0) {
        return !irx__roster_takes_front(e);
    }
    if (e->departures == 0 || irx_id_equal(e->holder, e->session) ||
        atomic_load(&e->tracks_members)) {
        return e->departures > 0;
    }
    const irx_member *own = irx__roster_find(e, e->session);
    size_t ahead = 0;
    for (size_t i = 0; i < e->roster.count && ahead < e->departures + WATCHERS; i++) {
        const irx_member *row = &e->roster.members[i];
        ahead += row->candidate && !irx_id_none(row->process) &&
                 !irx_id_equal(row->session, e->holder) &&
                 (!own || irx__ranks_before(row, own, e->roster.table->metas));
    }
    return ahead < e->departures + WATCHERS;
}

const irx_member *irx__roster_find(const irx_election *e, irx_id session)
{
    return irx__member_find(e->roster.members, e->roster.count, session);
}

void irx__roster_heard(irx_election *e, irx_id session)
{
    irx__roster *roster = &e->roster;
    pthread_mutex_lock(&e->lock);
    const irx_member *row = irx__roster_find(e, session);
    if (row) {
        roster->heard_ns[row - roster->members] = irx__clock_boot_ns();
    }
    pthread_mutex_unlock(&e->lock);
}

/* A reading vouches for every row that it shows, except for the holder's: only a renewal shows that
 * a leader lives. */
static int64_t seen_ns(const irx_election *e, size_t which)
{
    const irx__roster *roster = &e->roster;
    bool holds = irx_id_equal(roster->members[which].session, roster->holder);
    int64_t shown_ns = holds ? roster->holder_news_ns : roster->read_ns;
    int64_t heard_ns = roster->heard_ns[which];
    return heard_ns > shown_ns ? heard_ns : shown_ns;
}

int64_t irx__state_renewed_ns(irx_election *e)
{
    pthread_mutex_lock(&e->lock);
    const int64_t renewed_ns = e->roster.holder_news_ns;
    pthread_mutex_unlock(&e->lock);
    return renewed_ns;
}

int32_t irx__state_priority(irx_election *e, irx_id session)
{
    pthread_mutex_lock(&e->lock);
    const irx_member *row = irx__roster_find(e, session);
    const int32_t priority =
        row ? irx__preference_given(irx__preference_of(row, e->roster.table->metas)).priority : 0;
    pthread_mutex_unlock(&e->lock);
    return priority;
}

static void describe(const irx_election *e, size_t which, int64_t now_ns, irx_member_info *info)
{
    const irx_member *member = &e->roster.members[which];
    bool self = irx_id_equal(member->session, e->session);
    /* The snapshot is published a moment before `leader` follows. */
    bool leads = irx_id_equal(member->session, e->leader.session) || (self && irx__holds(e, NULL));
    size_t meta_length = 0;
    if (member->meta_length > 0) {
        meta_length =
            irx__work_list_strip(e->roster.table->metas + member->meta_at, member->meta_length);
    }
    *info = (irx_member_info){
        .session = member->session,
        .role = leads ? IRX_ROLE_LEADER : IRX_ROLE_FOLLOWER,
        .candidate = member->candidate,
        .self = self,
        .last_seen_ms = self ? 0 : (now_ns - seen_ns(e, which)) / 1000000,
        .meta_length = meta_length,
    };
    memcpy(info->label, member->label, sizeof info->label);
    irx__make_printable(info->label);
}

/* Under the lock. The metas lie behind the list, so that it is freed in one piece. */
static irx_member_info *describe_rows(const irx_election *e, size_t first, size_t count)
{
    const irx__roster *roster = &e->roster;
    size_t bytes = count > 0 ? meta_bytes(roster->members + first, count) : 0;
    irx_member_info *list = malloc((count + 1) * sizeof *list + bytes);
    if (!list) {
        return NULL;
    }
    int64_t now_ns = irx__clock_boot_ns();
    char *metas = (char *)(list + count + 1);
    for (size_t i = 0; i < count; i++) {
        describe(e, first + i, now_ns, &list[i]);
        if (list[i].meta_length > 0) {
            memcpy(metas, roster->table->metas + roster->members[first + i].meta_at,
                   list[i].meta_length);
            list[i].meta = metas;
            metas += list[i].meta_length;
        }
    }
    return list;
}

int irx_election_members(irx_election *e, irx_member_info **members, size_t *count)
{
    *members = NULL;
    *count = 0;
    int failed = irx__enter(e);
    if (failed) {
        return failed;
    }
    irx__roster_complete(e);
    pthread_mutex_lock(&e->lock);
    *members = describe_rows(e, 0, e->roster.count);
    if (*members) {
        *count = e->roster.count;
    }
    pthread_mutex_unlock(&e->lock);
    return *members ? 0 : IRX_ENOMEM;
}

int irx_election_member(irx_election *e, irx_id session, irx_member_info **member)
{
    *member = NULL;
    const int failed = irx__enter(e);
    if (failed) {
        return failed;
    }
    pthread_mutex_lock(&e->lock);
    const irx_member *row = irx__roster_find(e, session);
    *member = row ? describe_rows(e, (size_t)(row - e->roster.members), 1) : NULL;
    pthread_mutex_unlock(&e->lock);
    return !row ? IRX_ENOMEMBER : *member ? 0 : IRX_ENOMEM;
}

void irx_members_free(irx_member_info *members)
{
    free(members);
}
