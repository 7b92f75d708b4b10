/* An operation as the arguments of its script. */
#ifndef IRX_REDIS_ARGUMENTS_H
#define IRX_REDIS_ARGUMENTS_H

#include "medium/redis/internal.h"

enum {
    IRX_REDIS_ARGUMENTS_MAX = 32,
    IRX_REDIS_IDS_MAX = 8,
    IRX_REDIS_NUMBERS_MAX = 8,
    IRX_REDIS_PROCESSES_MAX = 8,
    IRX_REDIS_COPY_MAX = 3 * 33 + 6 * 24
};

/* Points into itself, into the operation and into the seat: to be used at once, and not copied. */
typedef struct irx__redis_arguments {
    int count;
    int own_at; /* where the operation's own arguments begin, after the keys, namespace and epoch */
    const char *list[IRX_REDIS_ARGUMENTS_MAX];
    size_t lengths[IRX_REDIS_ARGUMENTS_MAX];
    char keys[3][IRX_REDIS_KEY_MAX + 8];
    char ids[IRX_REDIS_IDS_MAX][33];
    int id_count;
    char numbers[IRX_REDIS_NUMBERS_MAX][24];
    int number_count;
    char copy[IRX_REDIS_COPY_MAX];
    char version[2 * 24];
    char reader[1 + 33];
    char voters[IRX_VOTERS_MAX * 32 + 1];
    char processes[IRX_REDIS_PROCESSES_MAX * 33];
    char beat[IRX_MESSAGE_HEADER_MAX];
} irx__redis_arguments;

/* EVALSHA and all that follows it. `copy` is the record that the sender has, null where it has none
 * that the answer may leave out. */
void irx__redis_arguments_of(irx__redis_arguments *to, const irx_medium *medium,
                             const irx_seat *seat, const irx_op *op, const irx_record *copy);

/* One call for a batch (scripts/batch.lua). Points into itself and into the calls that it joins. */
typedef struct irx__redis_joined {
    int count;
    const char *list[IRX_REDIS_BATCH_MAX * IRX_REDIS_ARGUMENTS_MAX];
    size_t lengths[IRX_REDIS_BATCH_MAX * IRX_REDIS_ARGUMENTS_MAX];
    char key_count[24];
    char traits[64];
} irx__redis_joined;

/* The calls are of one kind and one epoch, and have as many arguments each. */
void irx__redis_join_arguments(irx__redis_joined *to, const irx__redis_arguments *calls,
                               size_t count, irx_op_kind kind);

#endif
