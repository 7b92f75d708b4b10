/* The life of a handle: open, start, stop, and its second beginning in the child of a fork.
 * It notes what the application wants and lets the loop thread do it. It must never touch the loop
 * thread's own fields, except by a call on that thread. */
#include "runtime/election.h"

#include "base/error.h"
#include "base/setting.h"
#include "engine/glances.h"
#include "engine/steady.h"
#include "medium/registry.h"
#include "medium/seat.h"
#include "os/clock.h"
#include "os/thread.h"
#include "runtime/drive.h"
#include "runtime/fork.h"

#include <stdlib.h>
#include <string.h>

enum { PENDING_MAX = 64 };

static int begin_anew(irx_election *e);

/* ---- open ------------------------------------------------------------------------------------ */

static int read_url(irx_election *e, const char *given, irx_error *error)
{
    const char *url = irx__choose_url(given, error);
    if (!url) {
        return IRX_ECONFIG;
    }
    e->password_oddity = irx__setting_password_oddity(url);
    e->url = calloc(1, sizeof *e->url);
    if (!e->url) {
        return irx__error_set(error, IRX_ENOMEM, "out of memory for an election");
    }
    return irx__medium_read_url(url, e->url, &e->class, error);
}

static int configure(irx_election *e, const char *url, const irx_options *options, irx_error *error)
{
    if (!options) {
        return irx__error_set(error, IRX_ECONFIG, "options are missing: name is required");
    }
    if (options->error.code) {
        if (error) {
            *error = options->error;
        }
        return options->error.code;
    }
    e->settings = options->settings;
    irx__access_hold(&e->settings.access);
    int failed = read_url(e, url, error);
    if (failed) {
        return failed;
    }
    failed = irx__inherit_namespace(&e->settings, error);
    if (failed) {
        return failed;
    }
    failed = irx__options_check_url(&e->settings, e->url, error);
    if (failed) {
        return failed;
    }
    failed = irx__options_resolve(&e->settings, e->class, &e->options, error);
    if (failed) {
        return failed;
    }
    e->is_steady =
        irx__profile_of(&e->settings, e->class) == IRX__PROFILE_STEADY && e->class->has_steady;
    bool fast = e->options.takeover == IRX_TAKEOVER_FAST;
    atomic_store(&e->guarantee, fast ? e->class->guarantee_fast : e->class->guarantee_safe);
    e->label_assumed = e->settings.label[0] == '\0';
    return 0;
}

static void free_shared(irx_election *e)
{
    irx__outbox_free(&e->outbox);
    irx__caught_up_free(e);
    irx__messages_drop(&e->packets, NULL);
    irx__held_back_free(&e->held_back);
    irx__shared_table_drop(e->roster.table);
    free(e->roster.heard_ns);
    free(e->value);
    free(e->voters);
    free(e->successions.list);
    irx__saved_free(e);
    irx__features_free(e);
    if (e->value_event) {
        irx_event_free(&e->value_event->event);
    }
    irx__seat_drop_members(&e->seat);
    free(e->seat.value);
    irx__access_drop(&e->settings.access);
    if (!e->owner) {
        free(e->url);
    }
    free(e->engine);
    free(e);
}

static void make_locks(irx_election *e)
{
    irx__thread_cond_init(&e->quiet_changed);
    pthread_mutex_init(&e->lock, NULL);
}

irx_election *irx__election_allocate(const irx__feature *const *features)
{
    irx_election *e = calloc(1, sizeof *e);
    if (!e) {
        return NULL;
    }
    e->features.table = features;
    e->begin_anew = begin_anew;
    e->engine = malloc(irx_engine_size());
    if (!e->engine || irx__events_init(&e->events)) {
        free_shared(e);
        return NULL;
    }
    make_locks(e);
    irx__snapshot_init(&e->snapshot);
    irx__recorder_init(&e->recorder);
    e->start_deadline_ns = IRX_NEVER;
    return e;
}

static void drop_all(irx_election *first, bool is_forked)
{
    for (irx_election *child = first, *next; child; child = next) {
        next = child->next;
        if (!is_forked) {
            irx__election_detach(child);
        }
        irx__election_release(child, is_forked);
    }
}

/* In a child, locks and waiters belong to threads that were left in the parent. */
void irx__election_release(irx_election *e, bool is_forked)
{
    if (is_forked) {
        drop_all(e->children.first, true);
        drop_all(e->retired.first, true);
        irx__events_free_forked(&e->events);
        irx__recorder_free_forked(&e->recorder);
    } else {
        irx__events_free(&e->events);
        irx__recorder_free(&e->recorder);
        irx__snapshot_free(&e->snapshot);
        pthread_mutex_destroy(&e->lock);
        pthread_cond_destroy(&e->quiet_changed);
    }
    free_shared(e);
}

/* Dropping an election empties the loop's inbox, so it happens here and never within a turn. */
static void on_feature_timer(struct ev_loop *loop, ev_timer *timer, int events)
{
    irx_election *e = timer->data, *retired = e->retired.first;
    (void)loop;
    (void)events;
    e->retired.first = e->retired.last = NULL;
    e->features.wake_ns = IRX_NEVER;
    irx__loop_poke(e->loop, e);
    drop_all(retired, false);
}

int irx__election_attach(irx_election *e, irx_error *error)
{
    const char *voters = e->owner ? e->owner->voters : e->voters;
    ev_init(&e->features.timer, on_feature_timer);
    e->features.timer.data = e;
    e->features.wake_ns = e->due.at_ns = IRX_NEVER;
    if (irx__heap_add(&e->loop->deadlines, &e->due)) {
        return irx__error_set(error, IRX_ENOMEM, "out of memory for an election");
    }
    int failed = irx__hub_join(e, error);
    if (failed) {
        irx__heap_remove(&e->loop->deadlines, &e->due);
    } else if (voters) { /* which the parent's medium, or the owner's, has accepted */
        (void)e->class->set_voters(e->hub->medium, voters, true, NULL);
    }
    return failed;
}

void irx__election_detach(irx_election *e)
{
    irx_election *children = e->children.first;
    e->children.first = e->children.last = NULL;
    e->features.is_closed = true;
    ev_timer_stop(e->loop->ev, &e->features.timer);
    drop_all(children, false);
    drop_all(e->retired.first, false);
    irx__heap_remove(&e->loop->deadlines, &e->due);
    irx__hub_leave(e);
    irx__loop_empty_inbox(e->loop);
}

typedef struct attachment {
    irx_election *election;
    irx_error *error;
} attachment;

static int attach(void *argument)
{
    const attachment *what = argument;
    return irx__election_attach(what->election, what->error);
}

static void prepare_engine(irx_election *e)
{
    uint64_t seed[4];
    irx__random(seed, sizeof seed);
    e->options.phase_ns = e->loop->phase_ns % e->options.heartbeat_ns;
    irx_engine_init(e->engine, &e->options, seed);
    if (e->is_steady) {
        irx__engine_make_steady(e->engine);
    }
    irx__standing_apply(e);
    if (e->class->needs_glances) {
        irx__engine_enable_glances(e->engine);
    } else if (e->class->glances_for_preferences) {
        irx__engine_enable_glances_for_preferences(e->engine);
    }
    if (e->label_assumed) { /* it names this process */
        irx__default_label(e->settings.label);
    }
    memcpy(e->seat.label, e->settings.label, sizeof e->seat.label);
    atomic_store(&e->pulse_ns, irx__clock_boot_ns());
}

static void prepare_seat(irx_election *e)
{
    memcpy(e->seat.name, e->settings.name, sizeof e->seat.name);
    e->seat.owner = e;
    e->seat.meta = e->meta = e->settings.meta;
    e->standing = e->asked = irx__standing_of(&e->settings);
    e->was_given_meta = e->standing.meta_length > 0;
}

void irx__election_prepare(irx_election *e)
{
    prepare_seat(e);
    prepare_engine(e);
}

/* Gives the election this process's background thread, and a seat there. */
static int join(irx_election *e, irx_error *error)
{
    int failed = irx__runtime_enter(e, error);
    if (failed) {
        return failed;
    }
    prepare_engine(e);
    failed = irx__loop_call(e->loop, attach, &(attachment){e, error});
    if (failed) {
        irx__runtime_leave(e);
    }
    return failed;
}

int irx__election_open(irx_election **election, const char *url, const irx_options *options,
                       const irx__feature *const *features, irx_error *error)
{
    if (error) {
        *error = (irx_error){0};
    }
    if (!election) {
        return irx__error_set(error, IRX_ECONFIG, "the output pointer for the election is null");
    }
    *election = NULL;
    irx_election *e = irx__election_allocate(features);
    if (!e) {
        return irx__error_set(error, IRX_ENOMEM, "out of memory for an election");
    }
    int failed = configure(e, url, options, error);
    if (!failed) {
        prepare_seat(e);
        failed = join(e, error);
    }
    if (failed) {
        irx__election_release(e, false);
        return failed;
    }
    irx_event event = {.kind = IRX_WARNING};
    const char *directory = e->class->kernel ? e->hub->class->place(e->hub->medium) : NULL;
    if (irx__options_doubt(&e->settings, directory, &event.error)) {
        irx__events_push(&e->events, &event);
    }
    *election = e;
    return 0;
}

/* ---- in the child of a fork ------------------------------------------------------------------ */

/* Threads of the parent may have held any lock, and been in the middle of anything but a start. */
static void forget_parent(irx_election *e)
{
    make_locks(e);
    irx__events_begin_anew(&e->events);
    irx__outbox_begin_anew(&e->outbox);
    irx__features_notify(e, IRX__ON_FORK, NULL);
    irx__recorder_free_forked(&e->recorder);
    irx__recorder_init(&e->recorder);
    e->hub = NULL;
    irx__saved_free(e);
    e->wanted = e->close_asked = e->exits_unstopped = e->closing = e->quiet = false;
    e->pending = 0;
    atomic_store(&e->work, 0);
    atomic_store(&e->marked, false);
    atomic_store(&e->may_hold, false);
    atomic_store(&e->wake_asked, false);
}

static int begin_anew(irx_election *e)
{
    irx__runtime *runtime = &irx__runtime_state;
    pthread_mutex_lock(&runtime->anew);
    int failed = 0;
    if (!atomic_load(&e->forked)) {
        /* another thread of the child was faster */
    } else if (e->outbox.lives > 0) {
        failed = IRX_EFORKED;
    } else {
        irx_error ignored;
        forget_parent(e);
        failed = join(e, &ignored);
        atomic_store(&e->forked, failed != 0);
    }
    pthread_mutex_unlock(&runtime->anew);
    if (!failed) {
        irx__loop_poke(e->loop, e); /* for what was asked before the fork */
    }
    return failed;
}

/* ---- start, stop ----------------------------------------------------------------------------- */

/* Notes that the application wants to start or to stop. If too many starts and stops wait for the
 * loop thread, two of them cancel out. */
static bool want(irx_election *e, bool wanted)
{
    pthread_mutex_lock(&e->lock);
    bool changed = e->wanted != wanted;
    if (changed) {
        e->wanted = wanted;
        e->exits_unstopped = e->exits_unstopped && !wanted;
        e->outbox.lives += wanted;
        e->pending++;
        if (e->pending > PENDING_MAX) {
            e->pending -= 2;
        }
        if (!wanted) {
            irx__snapshot_withhold(&e->snapshot);
        }
    }
    pthread_mutex_unlock(&e->lock);
    return changed;
}

int irx_election_start(irx_election *election)
{
    int failed = irx__enter(election);
    if (failed) {
        return failed;
    }
    irx__pulse(election, irx__clock_boot_ns());
    if (want(election, true)) {
        irx__loop_poke(election->loop, election);
    }
    return 0;
}

static int stop(irx_election *e, bool is_move)
{
    int failed = irx__enter(e);
    if (failed) {
        return failed;
    }
    const bool ends_move = atomic_exchange(&e->is_moving, is_move) && !is_move;
    if (ends_move) {
        atomic_store(&e->wake_asked, true);
    }
    if (want(e, false) || ends_move) {
        irx__loop_poke(e->loop, e);
    }
    return 0;
}

int irx_election_stop(irx_election *election)
{
    return stop(election, false);
}

int irx_election_move(irx_election *election)
{
    return stop(election, true);
}
