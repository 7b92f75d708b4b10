/* The elections that a peer keeps for all of them, in memory. What a peer forgets by a restart counts for
 * nothing, and the others make up for it (medium/majority). A peer with a directory or a persister also
 * saves each election's highest term and published value, which then survive a restart of all peers. */
#ifndef IRX_PEERS_KEEPER_H
#define IRX_PEERS_KEEPER_H

#include "base/queue.h"
#include "medium/inprocess/kept.h"
#include "medium/majority/voters.h"
#include "medium/peers/disk.h"
#include "medium/peers/wire.h"

#include <ev.h>

typedef struct irx__kept_election {
    struct irx__kept_election *next;
    irx__kept kept;
    uint64_t highest_term; /* that its record ever had */
    char name[IRX__FULL_NAME_SIZE];
} irx__kept_election;

/* A process that has asked under a voter's name, known by the epoch of its own store. */
typedef struct irx__bearer {
    irx_id store;
    int64_t first_heard_ns; /* it had started by then */
    int64_t admitted_ns;    /* and was still running after this */
} irx__bearer;

/* The last few of one name. */
typedef struct irx__bearers {
    uint64_t name;
    irx__bearer recent[5]; /* the one that asked last comes first */
    int64_t heard_ns;
    int64_t refused_until_ns;
} irx__bearers;

typedef enum irx__concern {
    IRX__CONCERN_UNSAVED,
    IRX__CONCERN_SLOW,
    IRX__CONCERN_TWIN,
    IRX__CONCERN_VOTERS,
    IRX__CONCERN_CHANGE,
    IRX__CONCERN_STRANDED,
    IRX__CONCERNS
} irx__concern;

/* Sends a guest the answer to its question of this number. It must not call the keeper. */
typedef void irx__keeper_say(void *guest, uint64_t number, irx__wire_put *put, void *what);

typedef struct irx__keeper {
    /* Set by the listener or the desk. */
    irx__kept_store store;
    irx__keeper_say *say;
    bool is_reachable;

    const irx_medium_config *config;
    irx__kept_election *elections;
    size_t count;
    bool has_answered;
    int64_t silence_ns;     /* a member that lives asks several times within this */
    irx_error warning;      /* waits for `turn` */
    struct ev_prepare turn; /* never started, only fed to the loop */
    int64_t quiet_until_ns[IRX__CONCERNS];

    /* identity.c */
    uint64_t self;
    irx__voters voters;
    irx__bearers bearers[IRX_MAJORITY_SERVERS_MAX];
    int64_t abstains_until_ns;
    int64_t differs_since_ns, differed_ns; /* first and last question with another list of voters */

    /* saving.c */
    bool saves;
    uint64_t owner;  /* digest of whose state it is */
    irx__disk *disk; /* null: the application saves it, if anybody does */
    bool has_disk_alone;
    uint64_t changes, saved; /* of the state, counted */
    uint64_t writing;        /* what `saved` will be after the write under way; 0: there is none */
    int64_t writing_since_ns;
    IRX__QUEUE(struct irx__held) held;
    size_t held_bytes;
} irx__keeper;

/* ---- keeper.c -------------------------------------------------------------------------------- */

/* The keeper is all zero before. `config` outlives it. */
void irx__keeper_init(irx__keeper *keeper, const irx_medium_config *config, uint64_t self);
void irx__keeper_free(irx__keeper *keeper);
/* Makes the election if it is new. Null: there is no room. */
irx__kept_election *irx__keeper_find(irx__keeper *keeper, const char *name);
void irx__keeper_empty(irx__keeper *keeper);
/* Carries out what was asked, and answers by `say`: now or later, in the order of the questions. True:
 * everybody else should look. */
bool irx__keeper_ask(irx__keeper *keeper, void *guest, uint64_t number, const irx__ask *ask);
/* The connection of a process was ended by it, or by its kernel, as when it dies: what it held under `fast`
 * is released in its place. Calls `push` for each election that everybody else should look at. */
void irx__keeper_bury(irx__keeper *keeper, irx_id process,
                      void (*push)(void *owner, char *name, irx_id by), void *owner);
/* Tells the application after this call, and of each concern at most once a minute. */
void irx__keeper_warn(irx__keeper *keeper, irx__concern concern, const irx_error *what);

/* ---- identity.c ------------------------------------------------------------------------------ */

uint64_t irx__name_digest(const char *name, uint16_t port);
/* Writes into a question of this process who is asking. */
void irx__keeper_sign(const irx__keeper *keeper, irx__ask *ask);
/* True: the question may be a leftover from before its sender's restart. Drop it and its connection. */
bool irx__keeper_doubts(const irx__keeper *keeper, const irx__ask *ask);
/* False: the sender has a twin, or this process has; *reply is the refusal. */
bool irx__keeper_admits(irx__keeper *keeper, const irx__ask *ask, irx__reply *reply);
/* Some store has said that this process has a twin. */
void irx__keeper_abstain(irx__keeper *keeper);

/* ---- saving.c -------------------------------------------------------------------------------- */

/* Each of these two loads the state, and has it saved from now on: in a directory, or by the sink's
 * `persist`. 0 or a negative IRX_E…. */
int irx__keeper_use_directory(irx__keeper *keeper, const char *directory, irx_error *error);
int irx__keeper_restore(irx__keeper *keeper, const void *state, size_t length, irx_error *error);
/* False: the state is not this process's to change; *reply is the refusal. */
bool irx__keeper_has_state(irx__keeper *keeper, irx__reply *reply);
/* Leaves the file to others, and goes on as another store, as after a restart. It has no guests. */
void irx__keeper_leave_disk(irx__keeper *keeper);
/* Says the reply once all changes so far are saved. */
void irx__keeper_answer(irx__keeper *keeper, void *guest, uint64_t number, irx__reply *reply);
/* The write under way has ended. */
irx__disk_written irx__keeper_saved;
/* Drops the answers that wait for a guest. */
void irx__keeper_forget(irx__keeper *keeper, const void *guest);

/* ---- saved_state.c --------------------------------------------------------------------------- */

/* The state as bytes, malloc'ed; null without memory. */
char *irx__saved_write(irx__keeper *keeper, size_t *length);
/* Replaces the keeper's elections. `where` names the bytes in an error. */
int irx__saved_read(irx__keeper *keeper, const void *bytes, size_t length, const char *where,
                    irx_error *error);

#endif
