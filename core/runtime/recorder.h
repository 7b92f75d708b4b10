/* The flight recorder: the last transitions of an election, for people. */
#ifndef IRX_RECORDER_H
#define IRX_RECORDER_H

#include <pthread.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { IRX__RECORDER_LINES = 256 };

typedef struct irx__recorder {
    pthread_mutex_t lock;
    bool is_off;  /* it keeps nothing; set before the first line */
    char **lines; /* a ring of IRX__RECORDER_LINES, from the first line on */
    size_t count; /* lines ever recorded */
} irx__recorder;

int irx__recorder_init(irx__recorder *recorder);
void irx__recorder_free(irx__recorder *recorder);
/* A forked child's: the lock may be held by a thread that no longer exists. */
void irx__recorder_free_forked(irx__recorder *recorder);

/* Keeps a line behind the time of day, "2026-02-03T04:05:06.789Z ". Without memory it is lost, and
 * nothing else. */
void irx__recorder_add(irx__recorder *recorder, int64_t wall_ns, const char *line);

/* All lines, oldest first, each with its line feed; the caller frees it. Null without memory. */
char *irx__recorder_text(irx__recorder *recorder);

#endif
