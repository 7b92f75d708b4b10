/* Starts Winsock on first use, because that is not allowed while a DLL is being loaded. It is never
 * cleaned up: a detached thread may still be resolving a name when the process exits. */
#include "os/windows/winsock.h"

#include "os/platform.h"

#ifdef IRX_OS_WINDOWS
#include <pthread.h>
#include <winsock2.h>

static void start(void)
{
    WSADATA ignored;
    WSAStartup(MAKEWORD(2, 2), &ignored);
}

void irx__winsock_start(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, start);
}
#endif
