/* What the files of the PostgreSQL medium share. */
#ifndef IRX_POSTGRES_INTERNAL_H
#define IRX_POSTGRES_INTERNAL_H

#include "medium/medium.h"
#include "medium/postgres/answer.h"
#include "medium/postgres/statement.h"
#include "medium/seat.h"
#include "medium/server/server.h"

enum {
    IRX_PG_LINES = 4,          /* connections that wait for the end of one process each */
    IRX_PG_WAIT_MS = 500,      /* a round of such a wait; see watch.c */
    IRX_PG_PAYLOAD_MAX = 7999, /* bytes that NOTIFY takes, base64 */
    IRX_PG_MESSAGE_MAX = 5901  /* of a message's data: what is left of them after its header */
};

typedef enum irx__pg_asked {
    IRX_PG_ASKED_NOTHING,
    IRX_PG_ASKED_LISTEN,
    IRX_PG_ASKED_UNLISTEN
} irx__pg_asked;

/* The member table of an election as this connection last showed it. Its seats share it. */
typedef struct irx__pg_table {
    irx__shared_table *members;     /* null: none yet */
    char version[IRX__VERSION_MAX]; /* empty: none yet */
    bool is_stored;                 /* the election has a row */
    bool is_asked;                  /* by an earlier question of the statement being written */
} irx__pg_table;

/* Channels that this process listens on, one for each election, however many seats it has. */
typedef struct irx__pg_ear {
    struct irx__pg_ear *next;
    struct irx__pg_ear *previous;
    char name[IRX_NAME_MAX + 1];
    char channel[IRX_PG_CHANNEL_MAX];
    size_t seats;        /* 0: to be given up */
    bool listens;        /* the server has confirmed it */
    irx__pg_asked asked; /* in the statement under way */
    bool news;           /* the last such statement began it */
    irx__pg_table table;
} irx__pg_ear;

/* What we keep of an election: seat->data. */
typedef struct irx__pg_seat {
    irx__pg_ear *ear;
    bool waits; /* while a batch is gathered: something of this seat stays behind */
    /* The first and the latest of the operations in a row that have found a lock held; 0: none. */
    int64_t first_blocked_ns;
    int64_t last_blocked_ns;
} irx__pg_seat;

/* An operation, or a message to send, that waits for its turn or for its answer. */
typedef struct irx__pg_task irx__pg_task;

/* A connection of the watch. */
typedef struct irx__pg_line {
    irx_medium *medium;
    irx__pg_connection connection;
    irx_id process; /* whose end it waits for; none: it has nothing to do */
    ev_timer timer; /* tries again after a failure, or closes what has nothing to do */
} irx__pg_line;

/* How far a connection's greeting is. */
typedef enum irx__pg_step {
    IRX_PG_STEP_LOOK,         /* what is there */
    IRX_PG_STEP_CREATE,       /* the table is being made */
    IRX_PG_STEP_CREATE_PLAIN, /* the same, without PL/pgSQL */
    IRX_PG_STEP_LOOK_AGAIN,
    IRX_PG_STEP_SETTINGS, /* of the session */
    IRX_PG_STEP_SIGHTING, /* of the epoch */
    IRX_PG_STEP_PRESENCE, /* lock and listen */
    IRX_PG_STEP_DONE
} irx__pg_step;

struct irx_medium {
    irx__server server;
    irx__pg_place *place;
    irx__pg_texts texts;
    irx__pg_connection connections[2]; /* by irx_channel */
    irx__pg_step steps[2];
    irx__pg_greeting greetings[2];
    bool without_wal[2]; /* by irx_channel: its server refuses WAL functions */
    uint32_t ledger_oid; /* as last seen */
    irx_id epoch;
    irx_id sighted_epoch;  /* the last one whose sighting was read or offered */
    irx_id process;        /* of the present lock */
    bool pooled;           /* as last seen on the connection for commands */
    bool presence_refused; /* to be told: there is none behind a pooler */
    IRX__QUEUE(irx__pg_ear) ears;
    IRX__QUEUE(irx__pg_task) waiting;
    size_t waiting_bytes;
    irx__pg_task **asked; /* the statement under way, by the index of its answer; null: told */
    size_t asked_count;
    bool asked_mixed;    /* they are of any kinds, and each has its own statement */
    bool asked_crowd;    /* they are JOINs or LEAVEs of one election, in one statement */
    size_t readings_max; /* whose rows may come in one answer: fewer after one that was too large */
    bool waited;         /* the last statement may have waited for a row */
    bool was_last_write; /* it went ahead for a member that is stopping, so renewals are next */
    int64_t no_wait_until_ns; /* somebody keeps rows: renewals do not wait for them before that */
    uint64_t answers;         /* of the connection for commands, ever: it moves on */
    int64_t asked_ns;         /* when the last statement left */
    int64_t answered_ns;      /* when the last answer came */
    int64_t told_ns;          /* when a seat last heard that the server had done what it asked */
    unsigned planned;         /* how far plan.c is */
    ev_timer soon;       /* runs once the loop's present round is over, or after a hurry's pause */
    ev_timer deadline;   /* of the task that expires first */
    bool watches_others; /* than the lines know of: they are to be given anew */
    bool asks_for_all;   /* nobody can wait here: there is no PL/pgSQL */
    irx__pg_line lines[IRX_PG_LINES + 1]; /* the last one asks for all who have none */
};

static inline irx__pg_connection *irx__pg_command(irx_medium *medium)
{
    return &medium->connections[IRX_CHANNEL_COMMAND];
}

static inline irx__pg_connection *irx__pg_presence(irx_medium *medium)
{
    return &medium->connections[IRX_CHANNEL_PRESENCE];
}

static inline irx__pg_seat *irx__pg_seat_of(const irx_seat *seat)
{
    return seat->data;
}

static inline irx__pg_statement irx__pg_statement_for(const irx_medium *medium, irx_channel channel,
                                                      unsigned number)
{
    const irx__pg_texts *texts = &medium->texts;
    const char *text =
        medium->without_wal[channel] ? texts->without_wal[number] : texts->text[number];
    return (irx__pg_statement){.number = number, .text = text};
}

static inline irx__pg_statement irx__pg_statement_of(const irx_medium *medium, unsigned number)
{
    return irx__pg_statement_for(medium, IRX_CHANNEL_COMMAND, number);
}

/* ---- postgres.c ------------------------------------------------------------------------------ */

/* What the loop does once its present round is over. */
void irx__pg_later(irx_medium *medium);

/* ---- greeting.c: from an open connection to `up` --------------------------------------------- */

void irx__pg_greet(irx_medium *medium, irx_channel channel);
/* Why there is no presence: what leads there is a pooler. */
void irx__pg_pooler_error(const irx_medium *medium, irx_error *error);
void irx__pg_greeted(irx_medium *medium, irx_channel channel, const irx__pg_outcome *outcome);
/* Says what every session of ours is set to; locks are waited for that long. */
void irx__pg_settle(irx_medium *medium, irx__pg_connection *connection, int64_t lock_ms);

/* ---- operation.c: operations, messages out, and what became of them -------------------------- */

void irx__pg_submit(irx_medium *medium, irx_seat *seat, const irx_op *op);
void irx__pg_submit_locks(irx_medium *medium, irx_seat *seat, struct irx__lock_batch *batch);
void irx__pg_send(irx_medium *medium, irx_seat *seat, irx_id to, irx_id process, uint64_t ticket,
                  const void *bytes, size_t length);
/* Asks the next of what waits, if nothing is under way. */
void irx__pg_pump(irx_medium *medium);
/* result.c: the statement under way has ended. */
void irx__pg_answered(irx_medium *medium, const irx__pg_outcome *outcome);
/* plan.c: while there is nothing else to ask. */
void irx__pg_plan_ahead(irx_medium *medium);
void irx__pg_operations_init(irx_medium *medium);
/* tasks.c: tasks under way are not to tell this seat, or anybody, anything. */
void irx__pg_forget_seat(irx_medium *medium, const irx_seat *seat);
void irx__pg_drop_tasks(irx_medium *medium);

/* ---- table.c: one member table for the seats of an election ---------------------------------- */

/* Takes the member table out of an answer that has one. False when memory is out. */
bool irx__pg_table_keep(irx__pg_table *table, irx__answer *answer);
/* Gives the seat the table that the answer names. False if that is not the one that was kept. */
bool irx__pg_table_hand(const irx__pg_table *table, const irx__answer *answer, irx_seat *seat);
void irx__pg_table_forget(irx__pg_table *table);

/* ---- ears.c: what is heard ------------------------------------------------------------------- */

/* The ear for this election, with one seat more; null when memory is out. */
irx__pg_ear *irx__pg_ear_open(irx_medium *medium, const char *name);
void irx__pg_ear_close(irx_medium *medium, irx__pg_ear *ear);
/* The table is another one, and so are the channels. */
void irx__pg_ears_rename(irx_medium *medium);
/* Locks the process's presence and listens on all channels, in one statement. */
void irx__pg_listen_all(irx_medium *medium);
/* Listens, or ceases to, where that is due and nothing is under way. */
void irx__pg_listen(irx_medium *medium);
/* The statement of either has succeeded. */
void irx__pg_listening(irx_medium *medium, bool first);
void irx__pg_heard(irx_medium *medium, const char *channel, const char *payload);
/* The connection is gone, and with it what it listened on. */
void irx__pg_ears_forget(irx_medium *medium);
void irx__pg_ears_free(irx_medium *medium);

/* ---- watch.c: the ends of other processes ---------------------------------------------------- */

void irx__pg_watch(irx_medium *medium, irx_seat *seat, irx_id process, int64_t every_ns);
void irx__pg_unwatch(irx_medium *medium, irx_seat *seat);
/* Gives the lines to those who are watched now. */
void irx__pg_share_lines(irx_medium *medium);
void irx__pg_watch_init(irx_medium *medium);
void irx__pg_watch_close(irx_medium *medium);
void irx__pg_watch_forked(irx_medium *medium);

#endif
