/* Small files in a directory: read whole, replaced whole. */
#ifndef IRX_LOCAL_FILES_H
#define IRX_LOCAL_FILES_H

#include "interrex_types.h"

/* Reads a whole file of at most `most` bytes into *text (malloc, ends with a zero). 1: there is no
 * such file, or it is empty. 0, or IRX_EFOREIGN where it is no plain file, too large or carries a
 * zero byte. `where` is for the error. */
int irx__local_read(int directory, const char *file, size_t most, char **text, const char *where,
                    irx_error *error);

/* Reads the first bytes of a file, `room` - 1 at most, and ends them with a zero. 0, 1 and errors
 * as above, but that it may be of any size. */
int irx__local_read_head(int directory, const char *file, char *text, size_t room,
                         const char *where, irx_error *error);

/* Replaces a file by a rename, or leaves everything as it was. */
int irx__local_replace(int directory, const char *file, const char *text, size_t length,
                       const char *where, irx_error *error);

/* Makes the directory of a name (irx__local_name), which may have two parts, where it is missing. */
int irx__local_make(int directory, const char *name, const char *where, irx_error *error);

#endif
