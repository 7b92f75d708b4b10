/* The document of a `file:` store: all of its elections, one behind the other. */
#ifndef IRX_FILE_DOCUMENT_H
#define IRX_FILE_DOCUMENT_H

#include "medium/file/store.h"
#include "medium/inprocess/kept.h"

/* Reads one election; *kept is all zero before, and stays so where the document has none of this
 * key. `*at` and `*size` say where it lies. IRX_EFOREIGN, IRX_ENOMEM; *kept is to be freed. */
int irx__document_read(const unsigned char *document, size_t length, const irx__file_key *key,
                       irx__kept *kept, size_t *at, size_t *size);

/* The document with this election in the place of what lay there; malloc, null without memory. */
unsigned char *irx__document_replace(const unsigned char *document, size_t *length,
                                     const irx__file_key *key, const irx__kept *kept, size_t at,
                                     size_t size);

#endif
