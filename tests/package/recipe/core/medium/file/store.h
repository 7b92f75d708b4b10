/* The file that a `file:` medium's processes share: a head, a ring of notes, two places for the
 * document, and locks on bytes far behind its end. */
#ifndef IRX_FILE_STORE_H
#define IRX_FILE_STORE_H

#include "interrex_types.h"

enum { IRX__FILE_PATH_MAX = 1024 };

/* All that changes at once: what it does not name was never written. */
typedef struct irx__file_head {
    char title[32];  /* format, and the sizes of what the document is made of */
    char boot[40];   /* the kernel's id of the boot in which the file was made */
    uint64_t device; /* of the file: a copy is another one */
    uint64_t inode;
    irx_id epoch;
    uint64_t slot;    /* the place of the document, 0 or 1 */
    uint64_t length;  /* of the document */
    uint64_t noted;   /* bytes of notes that were ever written */
    uint64_t commits; /* so far: no two heads are the same */
    uint64_t check;   /* of all above */
} irx__file_head;

typedef struct irx__file_store {
    char path[IRX__FILE_PATH_MAX];
    int fd;         /* -1: not open */
    int inotify_fd; /* readable when somebody has written; -1 */
    int wd;
    irx__file_head head; /* as last read */
    uint64_t heard;      /* how many bytes of notes were looked at */
    irx_id process;      /* present under this id; none: not present */
} irx__file_store;

/* Which election; all bytes behind the texts are zero. */
typedef struct irx__file_key {
    char namespace_name[IRX_NAMESPACE_MAX + 1];
    char name[IRX_NAME_MAX + 1];
} irx__file_key;

/* A note to who listens. The bytes of the message follow it. */
typedef struct irx__file_note {
    uint64_t length; /* of the message; 0: something may have changed */
    irx_id to;       /* a process; none: all at the election */
    irx_id from;     /* the seat that wrote it */
    irx__file_key election;
} irx__file_note;

/* Opens the file where it is not open, or another one lies there now, and makes it where it is
 * missing. *store needs its path and -1 three times. */
int irx__file_store_open(irx__file_store *store, irx_error *error);
/* Which ends the presence, unless it is a forked child that closes its copy. */
void irx__file_store_close(irx__file_store *store);

/* Reads the head. `look` takes no lock, and `lock` keeps all others from writing; 1: somebody is
 * writing. */
int irx__file_look(irx__file_store *store);
int irx__file_store_lock(irx__file_store *store, irx_error *error);
void irx__file_store_unlock(irx__file_store *store);

/* The document of the head, the caller's to free; 1: it is another one already (without
 * the lock). */
int irx__file_store_read(irx__file_store *store, unsigned char **bytes, irx_error *error);

/* With the lock held. What note and write have put beside counts from the commit on. */
int irx__file_store_write(irx__file_store *store, void *bytes, size_t length, irx_error *error);
int irx__file_note_down(irx__file_store *store, irx__file_note *note, void *bytes,
                        irx_error *error);
int irx__file_commit(irx__file_store *store, irx_error *error);

/* The notes since the last time, the caller's to free, 1 where some were lost. What is not yet
 * readable will be heard. */
int irx__file_listen(irx__file_store *store, unsigned char **notes, size_t *length);

/* Presence is a lock, which the kernel takes back when its process ends. */
int irx__file_appear(irx__file_store *store, irx_id process, irx_error *error);
void irx__file_vanish(irx__file_store *store);
bool irx__file_is_present(const irx__file_store *store, irx_id process);

#endif
