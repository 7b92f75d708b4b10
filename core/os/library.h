/* Libraries of the system that are loaded when they are first needed: nothing is to be installed
 * for a build, nor by those who do without them. */
#ifndef IRX_OS_LIBRARY_H
#define IRX_OS_LIBRARY_H

#include <stddef.h>

/* A function of such a library: its name there, and the pointer that is to hold its address. */
typedef struct irx__symbol {
    const char *name;
    void *to;
} irx__symbol;

/* Loads the library of this file name and fills the pointers. Returns the handle, or null with
 * the reason in `why`; `oldest` is the version that the functions need, for people. */
void *irx__library_load(const char *file, const char *oldest, const irx__symbol *symbols,
                        size_t count, char *why, size_t why_size);

/* The two steps of irx__library_load. Both return null on failure. */
void *irx__library_open(const char *file, char *why, size_t why_size);
void *irx__library_symbol(void *handle, const char *name);

/* Keeps the shared library or addon that contains the core loaded until the process ends. Only the
 * first call does anything, and nothing in an executable, which is never unloaded. */
void irx__library_pin_self(void);

#endif
