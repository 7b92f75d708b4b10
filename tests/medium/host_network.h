/* A network for tests of host:. It loses, doubles and reorders packets as each test says. */
#ifndef HOST_NETWORK_H
#define HOST_NETWORK_H

#include "cmocka_all.h"
#include "handles.h"
#include "temp.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { MEMBERS = 4, WAITING = 64 };

typedef struct packet {
    int from, to;
    irx_event *event;
} packet;

typedef struct network {
    irx_election *members[MEMBERS];
    bool cut[MEMBERS]; /* nothing comes from there, nor gets there */
    unsigned lost;     /* of a hundred */
    unsigned doubled;  /* of a hundred */
    bool shuffled;
    char dir[TEMP_PATH_MAX]; /* where the voters save their state; empty: nowhere */
    packet waiting[WAITING];
    int count;
    int settled;              /* the last */
    uint64_t ticket;          /* of that one */
    char said[MEMBERS][4096]; /* its warnings and errors */
    /* Sees each event first; true: it has dealt with it. May be null. */
    bool (*intercept)(struct network *n, int from, const irx_event *event);
} network;

static const char *const names[MEMBERS] = {"a", "b", "c", "d"};

static inline irx_election *join(const char *url)
{
    irx_election *e =
        open_election(url, "billing", "heartbeat_ms", "50", "timeout_ms", "500", NULL);
    assert_int_equal(irx_election_start(e), 0);
    return e;
}

/* `d` has no vote. */
static inline void begin(network *n)
{
    static const char *const urls[MEMBERS] = {"host:a,b,c?self=a", "host:a,b,c?self=b",
                                              "host:a,b,c?self=c", "host:a,b,c?self=d"};
    for (int i = 0; i < MEMBERS; i++) {
        char url[2 * TEMP_PATH_MAX];
        snprintf(url, sizeof url, "%s%s%s", urls[i], n->dir[0] && i < 3 ? "&dir=" : "",
                 i < 3 ? n->dir : "");
        n->members[i] = join(url);
    }
}

static inline void deliver(network *n, packet *p, unsigned times)
{
    for (; times > 0 && n->members[p->to]; times--) {
        assert_int_equal(irx_election_receive(n->members[p->to], names[p->from], p->event->data,
                                              p->event->length),
                         0);
    }
    irx_event_free(p->event);
}

static inline void take(network *n, int from, irx_event *event)
{
    int to = event->kind == IRX_PACKET ? event->to[0] - 'a' : 0;
    if (event->kind == IRX_SETTLED) {
        n->settled = event->error.code;
        n->ticket = event->ticket;
    } else if (event->kind == IRX_WARNING || event->kind == IRX_ERROR) {
        size_t used = strlen(n->said[from]);
        snprintf(n->said[from] + used, sizeof n->said[from] - used, "%s\n", event->error.text);
    }
    if ((n->intercept && n->intercept(n, from, event)) || event->kind != IRX_PACKET ||
        n->cut[from] || n->cut[to] || (unsigned)rand() % 100 < n->lost) {
        irx_event_free(event);
        return;
    }
    packet p = {from, to, event};
    if (n->shuffled && n->count < WAITING) {
        n->waiting[n->count++] = p;
        return;
    }
    deliver(n, &p, (unsigned)rand() % 100 < n->doubled ? 2 : 1);
}

static inline void run(network *n, int ms)
{
    for (int64_t until = now_ms() + ms; now_ms() < until; sleep_ms(1)) {
        for (int i = 0; i < MEMBERS; i++) {
            irx_event *event;
            while (n->members[i] && irx_election_next_event(n->members[i], &event, 0) == 0) {
                take(n, i, event);
            }
        }
        while (n->count > 0) {
            int at = rand() % n->count;
            packet p = n->waiting[at];
            n->waiting[at] = n->waiting[--n->count];
            deliver(n, &p, (unsigned)rand() % 100 < n->doubled ? 2 : 1);
        }
    }
}

static inline int count_leaders(const network *n)
{
    int count = 0;
    for (int i = 0; i < MEMBERS; i++) {
        count += n->members[i] && irx_election_is_leader(n->members[i]) ? 1 : 0;
    }
    return count;
}

static inline int find_leader(network *n)
{
    for (int64_t since_ms = now_ms(); now_ms() - since_ms < PATIENCE_MS; run(n, 5)) {
        assert_true(count_leaders(n) <= 1);
        for (int i = 0; i < MEMBERS; i++) {
            if (n->members[i] && irx_election_is_leader(n->members[i])) {
                return i;
            }
        }
    }
    fail_msg("nobody leads");
    return -1;
}

static inline void end(network *n)
{
    for (int i = 0; i < MEMBERS; i++) {
        irx_election_close(n->members[i]);
    }
}

#define RUN_UNTIL(n, condition)                                                                    \
    for (int64_t began_ms = now_ms(); !(condition); run(n, 5)) {                                   \
        assert_true(now_ms() - began_ms < PATIENCE_MS);                                            \
    }

/* Returns what came of it. */
static inline int publish(network *n, int who, const void *data, size_t length)
{
    uint64_t ticket;
    int code = irx_election_publish(n->members[who], data, length, &ticket);
    n->ticket = 0;
    RUN_UNTIL(n, code != 0 || n->ticket == ticket);
    return code != 0 ? code : n->settled;
}

static inline bool has_value(const network *n, int who, const void *data, size_t length)
{
    irx_value *value;
    assert_int_equal(irx_election_value(n->members[who], &value), 0);
    bool has = value->length == length && memcmp(value->data, data, length) == 0;
    irx_value_free(value);
    return has;
}

/* A successor that is held up loses its turn, so one attempt may miss. */
static inline bool transfer(network *n, int to)
{
    irx_status status;
    int leader = find_leader(n);
    assert_int_equal(irx_election_status(n->members[to], &status), 0);
    return (leader == to || irx_election_transfer(n->members[leader], status.session) == 0) &&
           find_leader(n) == to;
}

/* Against the order of joining, in which they would follow each other anyway. */
static inline void transfer_to_each(network *n)
{
    RUN_UNTIL(n, transfer(n, 2) && transfer(n, 1) && transfer(n, 0) && transfer(n, 2));
}

#endif
