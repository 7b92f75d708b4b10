/* Only glibc keeps free pages in the middle of its heap. */
#include "os/memory.h"

#include <stdlib.h>

#ifdef __GLIBC__
#include <malloc.h>
#endif

void irx__memory_trim(void)
{
#ifdef __GLIBC__
    malloc_trim(0);
#endif
}
