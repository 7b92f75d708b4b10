/* The time in which work waits only for a lease or a quarantine to end. All on the loop thread. */
#ifndef IRX_RUNTIME_WAITS_H
#define IRX_RUNTIME_WAITS_H

#include "interrex.h"

typedef struct irx__waits {
    int64_t sight_ns;     /* of the last record in doubt on this connection; 0: none */
    int64_t due_ns;       /* from when a reading confirms that doubt */
    int64_t read_at_ns;   /* when to read that record again; 0: never */
    int64_t locks_end_ns; /* the latest irx__waits_end of its locks */
    _Atomic int64_t
        from_ns; /* of its own or its locks' latest wait; any thread may read these two */
    _Atomic int64_t until_ns;
} irx__waits;

/* After each answer of the store. */
void irx__waits_look(irx_election *election);
/* When the wait for a silent holder or a quarantine ends. 0 if there is none, or the store is away. */
int64_t irx__waits_end(const irx_election *election);
/* From any thread: the length of the last such wait, or 0 if it ended more than `within_ms` ago. */
int64_t irx__waits_length_ms(const irx_election *election, int64_t within_ms);

#endif
