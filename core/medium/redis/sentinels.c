/* Where the primary is, as its sentinels know it. All are asked at once, anew for every attempt to
 * connect, and the newest configuration counts: so one is out-voted that was cut off from the others
 * and names a server of before. Then they tell of fail-overs, and whoever is at another server
 * leaves it at once. What they say is a hint: whether a server is a primary it tells itself. Nobody
 * is asked again here, but where a sentinel ended a subscription that had lasted. */
#include "base/error.h"
#include "medium/redis/sentinel.h"
#include "medium/redis/target.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct irx__sentinels {
    bool asked;     /* a question is under way */
    uint64_t epoch; /* the newest that is known */
    irx_error why;  /* of a sentinel without an answer */
    size_t count;
    irx__sentinel list[];
};

static const char *shown_url(const irx_medium *medium)
{
    return medium->server.config.url->shown;
}

/* ---- the answer ------------------------------------------------------------------------------ */

/* The question is over when half of the sentinels have answered, and one of them knows all that was
 * known before; or when nobody is left who might. */
static void count_answers(irx_medium *medium)
{
    irx__sentinels *all = medium->sentinels;
    const irx__sentinel *best = NULL;
    size_t awaited = 0, answers = 0;
    irx_error why;

    for (const irx__sentinel *one = all->list; one < all->list + all->count; one++) {
        bool answered = !one->awaited && one->primary.port != 0;
        awaited += one->awaited;
        answers += answered;
        if (answered && (!best || one->epoch > best->epoch)) {
            best = one;
        }
    }
    bool enough = best && best->epoch >= all->epoch && 2 * answers >= all->count;
    if (awaited > 0 && !enough) {
        return;
    }
    all->asked = false;
    if (best) {
        all->epoch = best->epoch;
        irx__redis_lead(medium, &best->primary, "the primary");
    } else {
        irx__error_set(&why, all->why.code,
                       "%.120s: no sentinel reports the primary's address: %.200s",
                       shown_url(medium), all->why.text);
        irx__redis_located(medium, NULL, &why);
    }
}

void irx__sentinel_answered(irx__sentinel *one)
{
    irx_medium *medium = one->medium;
    irx__sentinels *all = medium->sentinels;
    irx_error why;

    one->awaited = false;
    if (all->asked) {
        count_answers(medium);
    } else if (one->epoch > all->epoch && !irx__place_equal(&one->primary, &medium->place)) {
        all->epoch = one->epoch;
        irx__error_set(&why, IRX_EUNAVAILABLE, "%.160s: there was a failover to %.180s:%u",
                       shown_url(medium), one->primary.host, (unsigned)one->primary.port);
        for (int channel = 0; channel < 2; channel++) {
            if (medium->connections[channel].stream.state > IRX_STREAM_RESOLVING) {
                irx__stream_fail(&medium->connections[channel].stream, &why);
            }
        }
    }
}

void irx__sentinel_saw_failover(irx__sentinel *one, const irx__place *primary)
{
    one->primary = *primary;
    one->epoch = one->medium->sentinels->epoch + 1; /* it says none, and it is a new one */
    irx__sentinel_answered(one);
}

/* ---- without sentinels ----------------------------------------------------------------------- */

static void warn(irx_medium *medium, const irx_error *why)
{
    const irx_sink *sink = &medium->server.config.sink;
    irx_error what;
    irx__error_set(&what, why->code,
                   "%.120s: no sentinel answers (%.100s); elections continue, but a failover will "
                   "be noticed late, and a lost connection cannot be restored",
                   shown_url(medium), why->text);
    sink->warning(sink->owner, &what);
}

void irx__sentinel_lost(irx__sentinel *one, bool lasted, const irx_error *why)
{
    irx_medium *medium = one->medium;
    irx__sentinels *all = medium->sentinels;
    size_t closed = 0;

    if (all->asked) {
        if (one->awaited) {
            one->awaited = false;
            one->primary.port = 0;
        }
        if (all->why.code == 0 || why->code != IRX_EUNREACHABLE) {
            all->why = *why; /* a refusal says more than silence */
        }
        count_answers(medium);
        return;
    }
    for (irx__sentinel *each = all->list; each < all->list + all->count; each++) {
        if (lasted && each->link.stream.state == IRX_STREAM_CLOSED) {
            irx__sentinel_ask(each);
        }
        closed += each->link.stream.state == IRX_STREAM_CLOSED;
    }
    if (closed == all->count && irx__redis_command(medium)->stream.state == IRX_STREAM_READY) {
        warn(medium, why);
    }
}

/* ---- life ------------------------------------------------------------------------------------ */

int irx__sentinels_open(irx_medium *medium, irx_error *error)
{
    const irx_url *url = medium->server.config.url;
    const char *hosts = irx__redis_target_of(url)->hosts;
    irx__span rest = {hosts, strlen(hosts)};
    irx__url_server server;
    size_t most = 1;
    int failed = 0;

    for (const char *at = hosts; *at; at++) {
        most += *at == ',';
    }
    irx__sentinels *all = calloc(1, sizeof *all + most * sizeof *all->list);
    if (!all) {
        return irx__error_set(error, IRX_ENOMEM, "out of memory for a backend");
    }
    medium->sentinels = all;
    while (!failed && rest.length > 0) {
        failed = irx__redis_next_host(url, &rest, &server, error);
        if (!failed) {
            failed = irx__sentinel_begin(&all->list[all->count++], medium, &server, error);
        }
    }
    return failed;
}

void irx__sentinels_ask(irx_medium *medium)
{
    irx__sentinels *all = medium->sentinels;
    if (all->asked) {
        return;
    }
    all->asked = true;
    all->why.code = 0;
    for (irx__sentinel *one = all->list; one < all->list + all->count; one++) {
        one->awaited = true;
        irx__sentinel_ask(one);
    }
}

void irx__sentinels_close(irx_medium *medium)
{
    irx__sentinels *all = medium->sentinels;
    if (all) {
        for (irx__sentinel *one = all->list; one < all->list + all->count; one++) {
            irx__sentinel_end(one);
        }
        free(all);
    }
}

void irx__sentinels_forked(irx_medium *medium)
{
    irx__sentinels *all = medium->sentinels;
    for (size_t i = 0; all && i < all->count; i++) {
        irx__stream_forked(&all->list[i].link.stream);
    }
}
