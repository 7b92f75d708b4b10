/* The process's heap. */
#ifndef IRX_OS_MEMORY_H
#define IRX_OS_MEMORY_H

/* Returns freed memory to the system, where the C library would keep it. It may take milliseconds. */
void irx__memory_trim(void);

#endif
