/* Feeds and partitions are elections of their own, which other members do not follow. A member that has
 * them judges them periodically, and notes their problems in its row. It must never read the store, nor
 * write while nothing changes. */
#include "features/problems/relay.h"

#include "features/groups/grouping.h"
#include "features/problems/problem_rules.h"
#include "features/problems/problems.h"
#include "features/work/declared_work.h"
#include "os/clock.h"
#include "runtime/fork.h"

#include <string.h>

/* Each survey visits every handle of the process, so many handles make surveys rarer. */
enum { SURVEY_NS = 1000000000, PER_HANDLE_NS = 5000000, RETRY_NS = 50000000 };

typedef struct relay {
    irx_election *election;
    int64_t survey_at_ns;
    _Atomic int64_t keys_failing_ms;
    irx__row_notes notes;
    irx__row_notes earlier; /* of the survey before */
} relay;

void irx__relay_add(irx_election *feed)
{
    if (irx__view_of(feed)->settings.hidden ||
        !strstr(irx__view_of(feed)->settings.name, IRX__FEED_INFIX)) {
        return;
    }
    pthread_mutex_lock(&irx__runtime_state.lock);
    for (irx_election *e = irx__runtime_state.handles; e; e = irx__view_of(e)->next_handle) {
        /* A handle in this list may be closing, so it is not woken: its next answer does that. */
        if (irx__feed_name_in(irx__view_of(feed)->settings.name, irx__view_of(e)->settings.name) &&
            !irx__view_of(e)->settings.hidden && irx__election_is_beside(feed, e)) {
            (void)irx__feature_open(e, IRX__FEATURE_RELAY);
        }
    }
    pthread_mutex_unlock(&irx__runtime_state.lock);
}

/* A note keeps its first time, because that of a lagging feed moves with every event. */
static void note(relay *r, irx__problem_kind problem, const char *name, int64_t since_ms)
{
    const uint8_t kind = irx__relayed_kind(problem);
    const irx__row_note *earlier = irx__row_notes_find(&r->earlier, kind, name);
    irx__row_notes_add(&r->notes, kind, name, earlier ? earlier->since_ms : since_ms);
}

static void note_all(relay *r, irx__problems list, const char *name)
{
    for (size_t i = 0; i < list.count; i++) {
        note(r, list.items[i].kind, name, list.items[i].since_ms);
    }
    irx__problems_free(&list);
}

static void note_keys(relay *r, const irx__grouping *g)
{
    irx__election_lock(r->election);
    const bool are_failing = g->keys.failing > 0;
    irx__election_unlock(r->election);
    irx__onset_set(&r->keys_failing_ms, are_failing);
    const int64_t now_ms = irx__clock_wall_ns() / 1000000;
    if (are_failing && now_ms - atomic_load(&r->keys_failing_ms) >= IRX__KEYS_FAILING_MS) {
        note(r, IRX__PROBLEM_WORK_FAILING, "", now_ms);
    }
}

/* Under the runtime's lock. Returns the time until the next one. */
static int64_t survey(relay *r)
{
    const char *parent = irx__view_of(r->election)->settings.name;
    const size_t length = strlen(parent);
    const irx__grouping *g = irx__grouping_of(r->election);
    int64_t pause_ns = SURVEY_NS;
    r->earlier = r->notes;
    r->notes.count = 0;
    if (g) {
        note_keys(r, g);
    }
    for (irx_election *e = irx__runtime_state.handles; e; e = irx__view_of(e)->next_handle) {
        const char *name = irx__view_of(e)->settings.name;
        pause_ns += PER_HANDLE_NS;
        if (strncmp(name, parent, length) != 0 || !irx__election_is_beside(e, r->election)) {
            continue;
        }
        const char *feed = irx__feed_name_in(name, parent);
        if (feed) {
            note_all(r, irx__problems_of_handle(e), feed);
        } else if (g && name[length] == '/' && irx__feature_state(e, IRX__FEATURE_JOBS)) {
            note_all(r, irx__problems_of_partition(e), name + length + 1);
        }
    }
    return pause_ns;
}

static void advance(void *state)
{
    relay *r = state;
    irx_election *e = r->election;
    const int64_t now_ns = irx__clock_boot_ns();
    if (!irx__view_of(e)->started) {
        r->notes.count = 0;
        r->survey_at_ns = 0;
        irx__onset_set(&r->keys_failing_ms, false);
        return;
    }
    if (now_ns >= r->survey_at_ns) {
        r->survey_at_ns = now_ns + RETRY_NS;
        /* The holder of this lock may be waiting for the loop thread. */
        if (pthread_mutex_trylock(&irx__runtime_state.lock) == 0) {
            r->survey_at_ns = now_ns + survey(r);
            pthread_mutex_unlock(&irx__runtime_state.lock);
        }
    }
    if (r->notes.count > 0) {
        irx__declared_work_relay(e, &r->notes);
    }
    if (!irx__grouping_of(e)) { /* a group has a turn every heartbeat */
        irx__feature_wake_by(e, r->survey_at_ns);
    }
}

static void notice(void *state, irx__notice what, const void *data)
{
    const relay *r = state;
    (void)data;
    if (r->survey_at_ns == 0 && (what == IRX__ON_ANSWER || what == IRX__ON_EVENT)) {
        irx__election_wake(r->election);
    }
}

static bool init(void *state, irx_election *e)
{
    ((relay *)state)->election = e;
    return true;
}

const irx__feature irx__relay_feature = {
    .size = sizeof(relay),
    .opens_on = IRX__ON_JOINED,
    .init = init,
    .advance = advance,
    .notice = notice,
};
