/* Random bits from the operating system. */
#ifndef IRX_OS_RANDOM_H
#define IRX_OS_RANDOM_H

#include <stddef.h>

/* Aborts if the system has none, because a repeated session id would mean two leaders. */
void irx__random(void *bytes, size_t length);

#endif
