/* What the files of `interrex doctor` share: how a finding is told, and the store while it is open.
 * Whatever a server answers is foreign: doctor_tell makes it printable, and bounds it. */
#ifndef IRX_CLI_DOCTOR_H
#define IRX_CLI_DOCTOR_H

#include "cli/cli.h"
#include "medium/medium.h"
#include "runtime/options.h"

#include <ev.h>

typedef enum doctor_state { DOCTOR_OK, DOCTOR_WARNING, DOCTOR_PROBLEM } doctor_state;

typedef struct doctor {
    const irx__settings *settings;
    bool json;
    bool colours;
    size_t width;       /* of the terminal; 0: there is none */
    bool silent;        /* the store is opened for something else than findings */
    const char *server; /* of several, the one that findings are about; or null */
    bool is_peer;       /* it is no server but a process that takes part */
    int exit_status;
    struct ev_loop *loop;
    /* ---- of the medium that is open */
    irx__pace pace;        /* of elections there, by default */
    bool answered[2];      /* by irx_channel: it is up, or was refused */
    irx_error refusals[2]; /* why; code 0: it is up */
    bool lost;             /* the connection that questions are asked on: no answer will come */
    bool may_evict;        /* the library has warned of it */
    irx_guarantee safe;    /* what an election would report under takeover: safe */
} doctor;

/* ---- doctor.c: findings ---------------------------------------------------------------------- */

/* One finding. `mend` says what to do, in whole; it may be null where all is well. */
void doctor_tell(doctor *d, const char *check, doctor_state state, const char *mend,
                 const char *format, ...) __attribute__((format(printf, 5, 6)));
/* The library's own words for what is wrong. */
void doctor_tell_error(doctor *d, const char *check, doctor_state state, const irx_error *why);
/* What an election would report, and what would raise it. */
void doctor_tell_guarantee(doctor *d, const irx_medium_class *class, const char *raise);

/* ---- visit.c: a store, opened as an election opens it ---------------------------------------- */

/* Connects, and waits until both channels are up or refused. Null, with the error in refusals[0],
 * where the medium can't even be opened. Elections of that namespace hear nothing of it. */
irx_medium *doctor_open(doctor *d, const irx_medium_class *class, const irx_url *url,
                        const char *namespace_name);
void doctor_close(doctor *d, const irx_medium_class *class, irx_medium *medium);
/* Runs the loop until *done. False: the connection was lost, or no answer came for too long, and none
 * is awaited any more. */
bool doctor_await(doctor *d, const bool *done);
/* Tells why there is no connection for commands; true where there is one. */
bool doctor_reached(doctor *d);
/* Asks the store for its time again and again: how long does it take, and how fast does its clock go?
 * `ask` gives its Unix time in microseconds, 0 where it tells none, or -1. */
void doctor_measure(doctor *d, int64_t (*ask)(doctor *d, void *whom), void *whom);

/* ---- by medium ------------------------------------------------------------------------------- */

void doctor_local(doctor *d, const irx_url *url);
void doctor_redis(doctor *d, const irx_url *url);
/* One of several servers; false: it could not be reached. */
bool doctor_redis_part(doctor *d, const irx_url *url);
void doctor_redis_quorum(doctor *d, const irx_url *url);
void doctor_peers(doctor *d, const irx_url *url);
void doctor_postgres(doctor *d, const irx_url *url);
void doctor_etcd(doctor *d, const irx_url *url);
void doctor_kubernetes(doctor *d, const irx_url *url);
void doctor_memory(doctor *d, const irx_url *url);
void doctor_host(doctor *d, const irx_url *url);
void doctor_other(doctor *d, const irx_url *url);

#endif
