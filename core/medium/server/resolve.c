/* Looks up host names in a background job, since that may block for many seconds and the loop renews
 * leaderships. At most one look-up per medium is under way, however often somebody asks, so a dead
 * name server costs one waiting thread. Numeric addresses need neither a look-up nor a thread.
 * Decides nothing about when to ask. */
#include "medium/server/resolve.h"

#include "base/error.h"
#include "os/job.h"

#include <errno.h>
#include <ev.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The job's own data, which may outlive the resolver. */
typedef struct lookup {
    irx__resolver *resolver;
    char host[256];
    uint16_t port;
    irx__addresses addresses;
    const char *failure; /* null: there are addresses */
} lookup;

struct irx__resolver {
    struct ev_loop *loop;
    ev_io soon; /* fed, never started */
    irx__job_thread *running;
    irx__address numeric; /* what `host` says by itself; without a length: it is a name */
    const char *host;
    uint16_t port;
    irx__resolved *resolved;
    void *owner;
};

static void look_up(void *data)
{
    lookup *job = data;
    job->failure = irx__address_lookup(job->host, job->port, &job->addresses);
}

/* The callback may free the resolver: nothing of it is used after. */
static void looked_up(void *data)
{
    const lookup *job = data;
    irx__resolver *resolver = job->resolver;
    irx_error why;
    resolver->running = NULL;
    if (job->failure) {
        irx__error_set(&why, IRX_EUNREACHABLE, "cannot resolve the host name \"%.200s\": %s",
                       job->host, job->failure);
        resolver->resolved(resolver->owner, NULL, &why);
    } else {
        resolver->resolved(resolver->owner, &job->addresses, NULL);
    }
}

static void tell_numeric(struct ev_loop *loop, ev_io *watcher, int events)
{
    const irx__resolver *resolver = watcher->data;
    const irx__addresses found = {1, {resolver->numeric}};
    (void)loop;
    (void)events;
    resolver->resolved(resolver->owner, &found, NULL);
}

irx__resolver *irx__resolver_new(struct ev_loop *loop, const char *host, uint16_t port,
                                 irx__resolved *resolved, void *owner)
{
    irx__resolver *resolver = calloc(1, sizeof *resolver);
    if (resolver) {
        resolver->loop = loop;
        resolver->host = host;
        resolver->port = port;
        resolver->resolved = resolved;
        resolver->owner = owner;
        if (port == 0 && host[0] == '/') {
            irx__address_of_path(host, &resolver->numeric);
        } else {
            irx__address_parse(host, port, &resolver->numeric);
        }
        ev_init(&resolver->soon, tell_numeric);
        resolver->soon.data = resolver;
    }
    return resolver;
}

int irx__resolver_ask(irx__resolver *resolver, irx_error *error)
{
    static const irx__job_steps steps = {look_up, looked_up, free};

    if (resolver->numeric.length > 0) {
        ev_feed_event(resolver->loop, &resolver->soon, EV_CUSTOM);
        return 0;
    }
    if (resolver->running) {
        return 0;
    }
    lookup *job = calloc(1, sizeof *job);
    int status = ENOMEM;
    if (job) {
        job->resolver = resolver;
        snprintf(job->host, sizeof job->host, "%s", resolver->host);
        job->port = resolver->port;
        status = irx__job_start(resolver->loop, &steps, job, &resolver->running);
    }
    if (status == 0) {
        return 0;
    }
    free(job);
    return irx__error_set(error, status == ENOMEM ? IRX_ENOMEM : IRX_ESYSTEM,
                          "cannot start a lookup of \"%.200s\": %s", resolver->host,
                          strerror(status));
}

void irx__resolver_free(irx__resolver *resolver)
{
    if (resolver) {
        ev_clear_pending(resolver->loop, &resolver->soon);
        irx__job_abandon(resolver->running);
        free(resolver);
    }
}

unsigned irx__user_timeout_ms(int64_t heartbeat_ns)
{
    int64_t ms = heartbeat_ns / 1000000 * 5;
    return (unsigned)(ms < 1000 ? 1000 : ms > 20000 ? 20000 : ms);
}
