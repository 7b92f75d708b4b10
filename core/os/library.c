/* Resolves a table of functions in a library of the system. */
#include "os/library.h"

#include <stdio.h>
#include <string.h>

void *irx__library_load(const char *file, const char *oldest, const irx__symbol *symbols,
                        size_t count, char *why, size_t why_size)
{
    void *handle = irx__library_open(file, why, why_size);
    for (size_t i = 0; handle && i < count; i++) {
        void *address = irx__library_symbol(handle, symbols[i].name);
        if (!address) {
            snprintf(why, why_size, "%s has no %s: it is older than version %s", file,
                     symbols[i].name, oldest);
            return NULL;
        }
        /* C has no conversion between data and function. */
        memcpy(symbols[i].to, &address, sizeof address);
    }
    return handle;
}
