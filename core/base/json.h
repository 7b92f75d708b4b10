/* Writing JSON in one line: texts, and values that others have written. */
#ifndef IRX_JSON_H
#define IRX_JSON_H

#include "os/libc.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>

/* Is this one JSON value in UTF-8, with nothing beside it but white space? One whose lists and
 * objects are nested more than a hundred deep is taken for none, as is any if memory is out. */
bool irx__json_valid(const void *bytes, size_t length);
/* The same with another limit of nesting. */
bool irx__json_valid_within(const void *bytes, size_t length, int depth_max);

/* A text, quoted. What is no UTF-8 in it becomes U+FFFD. */
void irx__json_text(FILE *to, const void *bytes, size_t length);

/* Bytes of somebody else's: as they are where they are JSON, else as a text; null where there are
 * none. */
void irx__json_any(FILE *to, const void *bytes, size_t length);

#endif
