/* Winsock, for the Windows implementations of the OS layer. */
#ifndef IRX_OS_WINDOWS_WINSOCK_H
#define IRX_OS_WINDOWS_WINSOCK_H

/* Call it before creating a socket or resolving a name. From any thread, any number of times. If
 * Winsock cannot start, the call that needs it fails with WSANOTINITIALISED. */
void irx__winsock_start(void);

#endif
