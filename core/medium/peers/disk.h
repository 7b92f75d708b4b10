/* A file that is replaced whole and durably, beside the loop. */
#ifndef IRX_PEERS_DISK_H
#define IRX_PEERS_DISK_H

#include "interrex_types.h"

struct ev_loop;
typedef struct irx__disk irx__disk;

enum { IRX__DIRECTORY_SIZE = 1024 };

/* Called on the loop. `failure` is null where the bytes are safe. */
typedef void irx__disk_written(void *owner, const irx_error *failure);

/* Those that return an int return 0 or a negative IRX_E…. */

/* Makes the directory if it is missing. The file is called after `name`. */
int irx__disk_open(struct ev_loop *loop, const char *directory, uint64_t name,
                   irx__disk_written *written, void *owner, irx__disk **disk, irx_error *error);
const char *irx__disk_path(const irx__disk *disk);
/* Keeps other writers out until the disk is closed and its last write has ended. Never waits. */
int irx__disk_lock(irx__disk *disk, irx_error *error);
/* Only while no write is under way. */
void irx__disk_unlock(irx__disk *disk);
/* The caller frees *bytes, after an error too. It stays null where there is no file. */
int irx__disk_read(const irx__disk *disk, char **bytes, size_t *length, irx_error *error);
/* Begins a write, while no other is under way. Frees `bytes` in any case. */
int irx__disk_write(irx__disk *disk, char *bytes, size_t length, irx_error *error);
/* A write under way ends by itself and tells nobody. Null is fine. */
void irx__disk_close(irx__disk *disk);
/* In a forked child: closes its descriptors, and only that. Null is fine. */
void irx__disk_forked(const irx__disk *disk);

#endif
