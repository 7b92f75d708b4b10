/* What a lock's record has no field for. Its holder writes this note as the meta of its member row, in
 * JSON. A note is only shown to people, and must never decide who holds a key. */
#ifndef IRX_LOCK_NOTE_H
#define IRX_LOCK_NOTE_H

#include "interrex.h"
#include "os/libc.h"

#include <stdio.h>

/* All zero is none. */
typedef struct irx__lock_note {
    int64_t since_ms; /* Unix time, by the holder's clock */
    bool is_for_job;
    bool is_implied; /* the holder has no row, so its term stands for the time */
    char key[IRX_JOB_NAME_MAX + 1];
} irx__lock_note;

/* Sets the note in a key's election. Without memory, the lock is listed without one. */
void irx__lock_note_write(irx_election *e, const char *key, int64_t since_ms, bool is_for_job);
/* From the member table as it was last read. */
irx__lock_note irx__lock_note_read(irx_election *e, irx_id holder);
/* One lock of a listing, as JSON. A `since_ms` of 0 is unknown. */
void irx__lock_print(FILE *to, const char *key, const irx_leader *holder, int64_t since_ms);

#endif
