/* For a binding, whose group maps keys to partitions without the core. */
#ifndef IRX_KEY_MAP_H
#define IRX_KEY_MAP_H

#include "interrex.h"

/* The application has asked for the partition of a key. Any thread; null is allowed. */
void irx__key_map_note_use(irx_election *group);

#endif
