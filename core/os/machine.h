/* What tells this process from others: the host's name and the process id. */
#ifndef IRX_OS_MACHINE_H
#define IRX_OS_MACHINE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The host name, terminated. False if there is none. One that does not fit is cut or refused. */
bool irx__machine_name(char *name, size_t size);

int64_t irx__machine_process_id(void);

#endif
