/* Draws from the system's preferred generator. */
#include "os/random.h"

#include "os/platform.h"

#ifdef IRX_OS_WINDOWS
#include <stdlib.h>
#include <windows.h>
/* needs <windows.h> before it */
#include <bcrypt.h>

void irx__random(void *bytes, size_t length)
{
    if (length > ULONG_MAX ||
        BCryptGenRandom(NULL, bytes, (ULONG)length, BCRYPT_USE_SYSTEM_PREFERRED_RNG) != 0) {
        abort();
    }
}
#endif
