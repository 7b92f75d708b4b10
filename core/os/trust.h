/* The certificate authorities that the system trusts, and how they are handed to libpq. */
#ifndef IRX_OS_TRUST_H
#define IRX_OS_TRUST_H

#include <stdbool.h>

/* The path of the system's PEM bundle, or on Windows the PEM text of its certificate store, which is
 * read once. Null if there are none. The result lives as long as the process. */
const char *irx__trust_system(void);

/* Whether libpq finds a file of this name in the user's directory for it, such as root.crt. */
bool irx__trust_has_libpq_file(const char *name);

/* A temporary file for a library that takes authorities only by path. All zero is a closed one. */
typedef struct irx__trust_file {
    int fd; /* for irx__file_write */
    char path[512];
} irx__trust_file;

/* 0, or -1 with errno. */
int irx__trust_file_open(irx__trust_file *file);

/* Call it whenever the library may be about to read the file. A closed one is fine. */
void irx__trust_file_rewind(const irx__trust_file *file);

/* Removes it too. A closed one is fine. */
void irx__trust_file_close(irx__trust_file *file);

#endif
