/* What waits for the connection for commands, in the order of the calls. */
#ifndef IRX_POSTGRES_TASKS_H
#define IRX_POSTGRES_TASKS_H

#include "medium/postgres/internal.h"

struct irx__pg_task {
    irx__pg_task *next;
    irx__pg_task *previous;
    irx_seat *seat;   /* null: detached, nobody is to be told */
    irx__pg_ear *ear; /* of its election, which outlasts the seat while it has others; else null */
    bool is_send;
    bool hurries;                  /* as its seat did */
    bool was_passed;               /* by a hurried transaction */
    struct irx__lock_batch *locks; /* with is_send, since it takes its turn as a message does */
    unsigned preparations; /* how many of their statements have had their turn to be prepared */
    /* an operation */
    irx_op op;
    uint64_t since;    /* medium->answers when it joined the line */
    int64_t limit_ns;  /* the time that it had for its answer then */
    int64_t latest_ns; /* waiting for its turn moves its deadline no further than this */
    bool busy;         /* its row was locked: until all rows of that answer have been taken */
    bool alone;        /* its row was locked, or one was that it went with: it is asked by itself */
    /* At most so many tasks like it leave with it, since one of them was refused; 0: any number. */
    size_t company;
    bool expired; /* its deadline passed while it was under way, and that was told */
    /* a message */
    bool everybody;
    irx_audience audience; /* with `everybody`, of an application's message; else 0 */
    bool refused;          /* too much waits already: told in its turn */
    irx_id process;
    uint64_t ticket;
    char channel[IRX_PG_CHANNEL_MAX];
    char payload[]; /* base64 */
};

/* Bytes of messages that may wait. */
enum { IRX_PG_TALK_MAX = 8 << 20 };
/* Bytes of the values in one statement, which renewals have to wait for. */
enum { IRX_PG_VALUES_BYTES_MAX = 256 << 10 };
/* Elections whose rows come in one answer: with the largest value (64 KiB, as hexadecimal digits)
 * of each it is still one that is taken. */
enum { IRX_PG_READINGS_MAX = 100 };

/* Takes the task, whatever happens to it. */
void irx__pg_append_task(irx_medium *medium, irx__pg_task *task);
void irx__pg_put_back(irx_medium *medium, irx__pg_task *task);
irx__pg_task *irx__pg_take_out(irx_medium *medium, irx__pg_task *task);
/* Moves what the next statement is about into medium->asked: a message or an operation, or as many
 * of a kind that takes many as may go first; false where nothing waits, or (after the connection
 * was failed) memory is out. */
bool irx__pg_gather(irx_medium *medium);
/* Has this kind a statement for many? Else those that go together are a statement each. */
bool irx__pg_takes_many(irx_op_kind kind);
/* Frees the task at this place of medium->asked, which is told. */
void irx__pg_settle_asked(irx_medium *medium, size_t index);

/* hurry.c. True if the line is to wait a moment for further tasks; the pump is then called again. */
bool irx__pg_hurry_pauses(irx_medium *medium);
/* As irx__pg_gather, for tasks of any kinds. False if the line is in no hurry. */
bool irx__pg_hurry_gather(irx_medium *medium);

/* result.c: tells what became of a task that has a seat. */
void irx__pg_tell_failure(irx_medium *medium, const irx__pg_task *task, irx_outcome status,
                          const irx_error *why);
void irx__pg_tell_sent(irx_medium *medium, const irx__pg_task *task, int code);

/* locks.c. The first is false without memory, and the second true if the store has another epoch. */
bool irx__pg_ask_locks(irx_medium *medium, irx__pg_task *task);
bool irx__pg_tell_locks(struct irx__lock_batch *batch, const irx__pg_outcome *outcome);

/* result.c: may a renewal wait for a row that somebody holds? */
bool irx__pg_may_wait(const irx_medium *medium);

#endif
