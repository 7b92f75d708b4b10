/* Decides when the application is asked who connects, and how long its answer may take: before a
 * connect, unless the last answer is still good, and before that one's lifetime ends. Where there is no
 * answer the attempt has failed; when to try again is the engine's to say. It must never tell a
 * credential, nor keep one but the newest. */
#include "runtime/login.h"

#include "base/error.h"
#include "base/setting.h"
#include "os/clock.h"
#include "runtime/drive.h"
#include "runtime/election.h"

#include <string.h>

enum {
    ANSWER_LIMIT_MS = 10000,
    RENEW_LEAST_MS = 100,
    RETRY_LEAST_MS = 1000,
    RETRY_MOST_MS = 60000
};

static const int64_t MILLISECOND_NS = 1000000;

static void set_timer(irx__hub *hub, int64_t after_ms)
{
    ev_timer *timer = &hub->asking.timer;
    ev_timer_stop(hub->loop->ev, timer);
    ev_now_update(hub->loop->ev);
    ev_timer_set(timer, (double)after_ms * 1e-3, 0.0);
    ev_timer_start(hub->loop->ev, timer);
}

/* Several times before a lifetime is over, of which a quarter is left. */
static int64_t retry_after_ms(int64_t lifetime_ms)
{
    int64_t after_ms = lifetime_ms / 16;
    if (after_ms < RETRY_LEAST_MS) {
        return RETRY_LEAST_MS;
    }
    return after_ms < RETRY_MOST_MS ? after_ms : RETRY_MOST_MS;
}

static void fail(irx__hub *hub, const char *why)
{
    irx__asking *asking = &hub->asking;
    irx_sink sink = irx__hub_sink(hub);
    irx_error error;

    irx__error_set(&error, IRX_EAUTH, "credentials: %.300s", why);
    asking->asked = false;
    if (!asking->awaited) { /* the former ones may still do */
        set_timer(hub, retry_after_ms(asking->lifetime_ms));
        sink.warning(hub, &error);
        return;
    }
    asking->awaited = false;
    ev_timer_stop(hub->loop->ev, &asking->timer);
    for (int channel = 0; channel < 2; channel++) {
        if (hub->channels[channel].state == IRX__HUB_OPENING) {
            sink.down(hub, (irx_channel)channel, hub->channels[channel].generation, &error);
        }
    }
}

/* One election asks for all that share the connection. */
static void ask(irx__hub *hub)
{
    for (irx_election *e = hub->elections; e; e = e->next_in_hub) {
        if (e->active) {
            hub->asking.asked = true;
            set_timer(hub, ANSWER_LIMIT_MS);
            irx__drive_tell(e, &(irx_event){.kind = IRX_LOGIN});
            return;
        }
    }
}

static void on_timer(struct ev_loop *loop, ev_timer *timer, int events)
{
    irx__hub *hub = timer->data;
    (void)loop;
    (void)events;
    irx__hub_begin(hub);
    if (hub->asking.asked) {
        fail(hub, "the application provided none within 10 s");
    } else {
        ask(hub);
    }
    irx__hub_end(hub);
}

void irx__login_init(irx__hub *hub)
{
    ev_init(&hub->asking.timer, on_timer);
    hub->asking.timer.data = hub;
}

void irx__login_close(irx__hub *hub)
{
    ev_timer_stop(hub->loop->ev, &hub->asking.timer);
    irx__login_drop(&hub->asking.login);
}

bool irx__login_defers(irx__hub *hub)
{
    irx__asking *asking = &hub->asking;
    if (!hub->access.asks_login || irx__clock_boot_ns() < asking->renew_at_ns) {
        return false;
    }
    asking->awaited = true;
    if (!asking->asked) {
        set_timer(hub, 0); /* an engine may be in the midst of a step */
    }
    return true;
}

void irx__login_connect(irx__hub *hub, irx_channel channel)
{
    irx__hub_channel *at = &hub->channels[channel];
    at->login = hub->asking.login.count;
    hub->class->connect(hub->medium, channel, at->generation);
}

void irx__login_judge(irx__hub *hub, irx_channel channel, const irx_error *why)
{
    if (why->code == IRX_EAUTH && hub->channels[channel].login == hub->asking.login.count) {
        hub->asking.renew_at_ns = 0;
    }
}

const irx_error *irx__login_explain(const irx__hub *hub, const irx_error *why, irx_error *room)
{
    const char *password = irx__shared_text_read(hub->asking.login.password);
    if (why->code != IRX_EAUTH || !hub->elections) {
        return why;
    }
    const char *oddity = password ? irx__setting_oddity((irx__span){password, strlen(password)})
                                  : hub->elections->password_oddity;
    if (!oddity) {
        return why;
    }
    irx__error_set(room, IRX_EAUTH, "%s (the password %s, and is sent as it is)", why->text,
                   oddity);
    return room;
}

/* ---- the answers ----------------------------------------------------------------------------- */

typedef struct login_call {
    irx_election *election;
    const char *username;
    const char *password;
    int64_t lifetime_ms;
    const char *why;
} login_call;

static bool is_known(const irx__login *login, const char *username, const char *password)
{
    const char *known = irx__shared_text_read(login->username);
    return login->count > 0 && strcmp(password, irx__shared_text_read(login->password)) == 0 &&
           (known && username ? strcmp(username, known) == 0 : !known && !username);
}

static void connect_awaiting(irx__hub *hub)
{
    for (int channel = 0; hub->asking.awaited && channel < 2; channel++) {
        if (hub->channels[channel].state == IRX__HUB_OPENING) {
            irx__login_connect(hub, (irx_channel)channel);
        }
    }
    hub->asking.awaited = false;
}

static int log_in(void *argument)
{
    const login_call *call = argument;
    irx__hub *hub = call->election->hub;
    irx__asking *asking = &hub->asking;

    if (!hub->class->has_login) {
        return IRX_EUNSUPPORTED;
    }
    if (!is_known(&asking->login, call->username, call->password) &&
        !irx__login_set(&asking->login, call->username, call->password)) {
        return IRX_ENOMEM;
    }
    int64_t renew_ms = call->lifetime_ms * 3 / 4;
    asking->asked = false;
    asking->lifetime_ms = call->lifetime_ms;
    asking->renew_at_ns = renew_ms > 0 ? irx__clock_boot_ns() + renew_ms * MILLISECOND_NS : 0;
    ev_timer_stop(hub->loop->ev, &asking->timer);
    if (renew_ms > 0 && hub->access.asks_login) {
        set_timer(hub, renew_ms > RENEW_LEAST_MS ? renew_ms : RENEW_LEAST_MS);
    }
    irx__hub_begin(hub);
    connect_awaiting(hub);
    if (hub->class->log_in) {
        hub->class->log_in(hub->medium);
    }
    irx__hub_end(hub);
    return 0;
}

static int fail_login(void *argument)
{
    const login_call *call = argument;
    irx__hub *hub = call->election->hub;
    irx__hub_begin(hub);
    if (hub->asking.asked) {
        fail(hub, call->why);
    }
    irx__hub_end(hub);
    return 0;
}

static int answer(login_call *call)
{
    return call->password ? log_in(call) : fail_login(call);
}

/* In a cluster child elections have connections of their own, and the same login. */
static int answer_all(void *argument)
{
    login_call *call = argument;
    const int code = answer(call);
    if (code != 0) {
        return code;
    }
    for (irx_election *child = call->election->children.first; child; child = child->next) {
        if (child->hub != call->election->hub) {
            login_call own = *call;
            own.election = child;
            answer(&own);
        }
    }
    return 0;
}

int irx_election_log_in(irx_election *election, const char *username, const char *password,
                        int64_t lifetime_ms)
{
    int failed = irx__enter(election);
    if (failed) {
        return failed;
    }
    if (!password || lifetime_ms < 0) {
        return IRX_ECONFIG;
    }
    lifetime_ms = lifetime_ms < INT64_MAX / MILLISECOND_NS / 3 ? lifetime_ms : 0;
    return irx__loop_call(election->loop, answer_all,
                          &(login_call){election, username, password, lifetime_ms, NULL});
}

int irx_election_login_failed(irx_election *election, const char *why)
{
    int failed = irx__enter(election);
    if (failed) {
        return failed;
    }
    return irx__loop_call(election->loop, answer_all, &(login_call){election, .why = why});
}
