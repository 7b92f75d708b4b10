/* Opens a store as an election does, with a loop of its own and no election: what the library finds
 * out by itself, refuses and warns of is then told in its own words. Decides what is slow, and when a
 * clock goes wrong. */
#include "base/error.h"
#include "cli/doctor/doctor.h"
#include "os/clock.h"

#include <stdlib.h>
#include <string.h>

enum {
    LIMIT_MS = 5000,
    ATTEMPTS = 3,
    ROUNDS = 20,
    PAUSE_MS = 50 /* so that they take a second, over which a clock's rate can be told */
};

/* ---- the loop -------------------------------------------------------------------------------- */

static void ring(struct ev_loop *loop, ev_timer *alarm, int events)
{
    (void)loop;
    (void)events;
    *(bool *)alarm->data = true;
}

static void run(doctor *d, const bool *done, int limit_ms)
{
    bool late = false;
    ev_timer alarm;
    ev_now_update(d->loop);
    ev_timer_init(&alarm, ring, limit_ms / 1e3, 0);
    alarm.data = &late;
    ev_timer_start(d->loop, &alarm);
    while (!*done && !d->lost && !late) {
        ev_run(d->loop, EVRUN_ONCE);
    }
    ev_timer_stop(d->loop, &alarm);
}

bool doctor_await(doctor *d, const bool *done)
{
    run(d, done, LIMIT_MS);
    d->lost = d->lost || !*done;
    return *done;
}

/* ---- what a medium tells --------------------------------------------------------------------- */

static void on_up(void *owner, irx_channel channel, uint64_t generation, irx_id id)
{
    doctor *d = owner;
    (void)generation;
    (void)id;
    d->answered[channel] = true;
}

static void on_down(void *owner, irx_channel channel, uint64_t generation, const irx_error *why)
{
    doctor *d = owner;
    (void)generation;
    d->lost = d->lost || (channel == IRX_CHANNEL_COMMAND && d->answered[channel]);
    d->answered[channel] = true;
    d->refusals[channel] = *why;
}

static void on_promise(void *owner, irx_guarantee safe)
{
    ((doctor *)owner)->safe = safe;
}

static void on_warning(void *owner, const irx_error *what)
{
    doctor *d = owner;
    d->may_evict = d->may_evict || what->code == IRX_EFULL;
    doctor_tell_error(d, what->code == IRX_EFULL ? "eviction" : "store", DOCTOR_WARNING, what);
}

/* Strangers may write on our channels. */
static void on_message(void *owner, irx_seat *seat, const void *bytes, size_t length)
{
    (void)owner;
    (void)seat;
    (void)bytes;
    (void)length;
}

/* An election tries again and again, too: of several hosts another one is next. */
static bool comes_up(doctor *d, const irx_medium_class *class, irx_medium *medium,
                     irx_channel channel)
{
    irx_error *why = &d->refusals[channel];
    for (unsigned attempt = 1; attempt <= ATTEMPTS; attempt++) {
        d->answered[channel] = false;
        *why = (irx_error){0};
        class->connect(medium, channel, attempt);
        run(d, &d->answered[channel], LIMIT_MS);
        if (!d->answered[channel]) {
            irx__error_set(why, IRX_EUNREACHABLE, "no response within %d s", LIMIT_MS / 1000);
        }
        if (why->code != IRX_EUNREACHABLE && why->code != IRX_EUNAVAILABLE) {
            break;
        }
    }
    return !why->code;
}

irx_medium *doctor_open(doctor *d, const irx_medium_class *class, const irx_url *url,
                        const char *namespace_name)
{
    irx_medium *medium;
    irx_medium_config config = {
        .url = url,
        .access = &d->settings->access,
        .namespace_name = namespace_name,
        .heartbeat_ns = IRX__FAST_HEARTBEAT_MS * INT64_C(1000000),
        .max_members = d->settings->max_members,
        .loop = d->loop,
        .sink = {.owner = d,
                 .up = on_up,
                 .down = on_down,
                 .promise = on_promise,
                 .warning = on_warning,
                 .message = on_message},
    };
    d->lost = d->may_evict = false;
    memset(d->answered, 0, sizeof d->answered);
    memset(d->refusals, 0, sizeof d->refusals);
    if (class->open(&config, &medium, &d->refusals[IRX_CHANNEL_COMMAND]) != 0) {
        return NULL;
    }
    if (comes_up(d, class, medium, IRX_CHANNEL_COMMAND) && class->has_presence) {
        comes_up(d, class, medium, IRX_CHANNEL_PRESENCE);
    }
    return medium;
}

void doctor_close(doctor *d, const irx_medium_class *class, irx_medium *medium)
{
    if (medium) {
        class->close(medium);
        ev_run(d->loop, EVRUN_NOWAIT);
    }
}

bool doctor_reached(doctor *d)
{
    const irx_error *why = &d->refusals[IRX_CHANNEL_COMMAND];
    if (!why->code) {
        return true;
    }
    doctor_tell_error(d, "connection", d->server ? DOCTOR_WARNING : DOCTOR_PROBLEM, why);
    if (why->code == IRX_EUNREACHABLE && !d->server) {
        d->exit_status = CLI_UNAVAILABLE;
    }
    return false;
}

/* ---- measuring ------------------------------------------------------------------------------- */

typedef struct sample {
    int64_t sent_ns;
    int64_t took_ns;
    int64_t store_us;
} sample;

static int compare(const void *a, const void *b)
{
    int64_t left = *(const int64_t *)a, right = *(const int64_t *)b;
    return (left > right) - (left < right);
}

static void tell_round_trips(doctor *d, const sample samples[ROUNDS])
{
    int64_t took_us[ROUNDS];
    for (int i = 0; i < ROUNDS; i++) {
        took_us[i] = samples[i].took_ns / 1000;
    }
    qsort(took_us, ROUNDS, sizeof *took_us, compare);
    int64_t median = (took_us[ROUNDS / 2 - 1] + took_us[ROUNDS / 2]) / 2;
    int64_t largest = took_us[ROUNDS - 1];
    int64_t operation_us = d->pace.timeout_ms * 1000 / 3; /* then a connection is given up */
    doctor_state state = median > operation_us / 2                   ? DOCTOR_PROBLEM
                         : largest > d->pace.heartbeat_ms * 1000 / 2 ? DOCTOR_WARNING
                                                                     : DOCTOR_OK;
    doctor_tell(d, "round trip", state,
                state == DOCTOR_OK
                    ? NULL
                    : "set a longer heartbeat and timeout on all members, or use a closer server",
                "median %.1f ms, maximum %.1f ms of %d; by default a leader renews every %d ms, "
                "and is replaced after %d ms",
                (double)median / 1e3, (double)largest / 1e3, ROUNDS, (int)d->pace.heartbeat_ms,
                (int)d->pace.timeout_ms);
}

static const sample *quickest(const sample *samples, int count)
{
    const sample *best = samples;
    for (int i = 1; i < count; i++) {
        best = samples[i].took_ns < best->took_ns ? &samples[i] : best;
    }
    return best;
}

/* The store has read its clock at some moment of a round trip: nobody knows at which. */
static void tell_clock(doctor *d, const sample samples[ROUNDS])
{
    const sample *first = quickest(samples, ROUNDS / 4);
    const sample *last = quickest(samples + ROUNDS - ROUNDS / 4, ROUNDS / 4);
    double passed = (double)(last->sent_ns - first->sent_ns);
    double theirs = (double)(last->store_us - first->store_us) * 1e3;
    double ours = passed + (double)(last->took_ns - first->took_ns) / 2;
    double unsure = (double)(last->took_ns + first->took_ns) / 2 / passed;
    double off = theirs / ours - 1;
    double bound = d->settings->drift_ppm / 1e6;
    bool wrong = off - unsure > bound || off + unsure < -bound;
    doctor_tell(
        d, "clock", wrong ? DOCTOR_PROBLEM : DOCTOR_OK,
        wrong ? "run doctor again, in case a clock was just set; then check time synchronization "
                "on both machines (chronyc tracking), or set a larger drift on all members"
              : NULL,
        "the server's clock rate differs from this machine's by %+.2f %%, give or take %.2f %%; an "
        "election tolerates %.2f %%",
        off * 100, unsure * 100, bound * 100);
}

void doctor_measure(doctor *d, int64_t (*ask)(doctor *d, void *whom), void *whom)
{
    sample samples[ROUNDS];
    const bool never = false;
    for (int i = 0; i < ROUNDS; i++) {
        run(d, &never, PAUSE_MS);
        samples[i].sent_ns = irx__clock_boot_ns();
        samples[i].store_us = ask(d, whom);
        samples[i].took_ns = irx__clock_boot_ns() - samples[i].sent_ns;
        if (samples[i].store_us < 0) {
            doctor_tell(d, "round trip", DOCTOR_PROBLEM,
                        "check the server's log and the network path to it",
                        "of %d requests, number %d got no response", ROUNDS, i + 1);
            return;
        }
    }
    tell_round_trips(d, samples);
    if (samples[0].store_us > 0) {
        tell_clock(d, samples);
    }
}
