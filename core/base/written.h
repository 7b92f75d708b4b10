/* A text of any length, written as one writes to a file. */
#ifndef IRX_WRITTEN_H
#define IRX_WRITTEN_H

#include "os/libc.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>

typedef struct irx__written {
    char *text; /* ends with a zero; the caller frees it */
    size_t length;
} irx__written;

/* Null: memory is out. */
FILE *irx__written_begin(irx__written *written);
/* Closes what was begun, and the text is there. False, and there is none, where memory was out
 * meanwhile. */
bool irx__written_end(irx__written *written, FILE *file);

#endif
