/* What the Windows implementations share: UTF-16, error codes, handles and private objects. */
#ifndef IRX_OS_WINDOWS_SYSTEM_H
#define IRX_OS_WINDOWS_SYSTEM_H

#include "os/platform.h"

#ifdef IRX_OS_WINDOWS
#ifndef WIN32_LEAN_AND_MEAN
#define WIN32_LEAN_AND_MEAN
#endif
#include <stdint.h>
#include <winsock2.h> /* includes <windows.h>, which alone would bring the older Winsock */

/* Sets errno to the equivalent of GetLastError(), and returns -1. */
int irx__windows_fail(void);

/* Convert between UTF-8 and UTF-16. The caller frees the result. Null with errno. */
wchar_t *irx__windows_wide(const char *text);
char *irx__windows_narrow(const wchar_t *text);

/* The absolute form, of any length, of a path as os/file.h takes it. The caller frees it. Null with
 * errno. */
wchar_t *irx__windows_path(int at, const char *path);

/* Only the low 32 bits of a handle are significant. */
static inline HANDLE irx__windows_handle(int fd)
{
    return (HANDLE)(intptr_t)fd; // NOLINT(performance-no-int-to-ptr)
}

/* Attributes that keep other users out of a new file or directory. Null with errno. */
SECURITY_ATTRIBUTES *irx__windows_private(void);

/* As connect, but a refusal on loopback is reported at once. The packages' libpq calls it too. */
int WSAAPI irx__windows_connect(SOCKET fd, const struct sockaddr *to, int length);

/* The getenv of the packages' libpq. It sees what Node.js sets, and keeps the C runtime's encoding, in
 * which libpq opens files. */
const char *irx__windows_getenv(const char *name);
#endif

#endif
