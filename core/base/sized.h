/* Reads a public struct that begins with its size, from a program with an older or a newer header.
 * Fields that are appended to one must leave no padding, because its bytes need not be zero. */
#ifndef IRX_SIZED_H
#define IRX_SIZED_H

#include "interrex.h"

/* Fills `copy`, of `size` bytes, with zero for the fields that `given` lacks. `first_size` is the size
 * with which the struct was first released. IRX_ECONFIG, IRX_EUNSUPPORTED. */
int irx__sized_read(void *copy, size_t size, size_t first_size, const void *given,
                    irx_error *error);

#endif
