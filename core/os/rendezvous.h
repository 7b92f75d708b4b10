/* Sockets that the processes of one host find by a name: abstract sockets on Linux, socket files of
 * the user on macOS, and loopback ports on Windows. A name has at most 32 letters and digits. */
#ifndef IRX_OS_RENDEZVOUS_H
#define IRX_OS_RENDEZVOUS_H

#include <stdbool.h>
#include <stdint.h>

/* A listening socket of os/socket.h, or -1. */
int irx__rendezvous_listen(const char *name);

/* Gives the name up, once its socket is closed. */
void irx__rendezvous_release(const char *name);

/* A connected socket, or -1 if nobody listens there. */
int irx__rendezvous_connect(const char *name);

/* What irx__rendezvous_has_exited needs to know of the listening process. */
typedef struct irx__rendezvous_owner {
    uint32_t pid; /* only on Windows */
} irx__rendezvous_owner;

/* Whether the listener behind a socket that is connected to `name` is this user's. */
bool irx__rendezvous_is_trusted(const char *name, int fd, irx__rendezvous_owner *owner);

/* Whether the owner's exit ended a connection that it never closes unannounced. The last read gave
 * either an end of file or an error. */
bool irx__rendezvous_has_exited(irx__rendezvous_owner owner, bool is_end_of_file);

#endif
