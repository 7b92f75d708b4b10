/* Listening sockets that have a name in a directory and that only their user can use: Unix sockets, or on
 * Windows a loopback port with a secret, both of which stand in a private file. */
#ifndef IRX_OS_ENDPOINT_H
#define IRX_OS_ENDPOINT_H

#include <stdbool.h>
#include <stddef.h>

enum { IRX__ENDPOINT_NAME_MAX = 40, IRX__ENDPOINT_SECRET_MAX = 16 };

typedef struct irx__endpoint_place {
    int directory;    /* opened by os/file.h */
    const char *path; /* of that directory: absolute, and of any length */
    char name[IRX__ENDPOINT_NAME_MAX];
} irx__endpoint_place;

typedef struct irx__endpoint {
    /* A caller is a stranger until it has sent these bytes. There may be none. */
    size_t secret_length;
    unsigned char secret[IRX__ENDPOINT_SECRET_MAX];
    int file;
} irx__endpoint;

/* Returns a listening socket of os/socket.h, or -1 with errno. The name appears only once it listens. */
int irx__endpoint_listen(irx__endpoint *endpoint, const irx__endpoint_place *place);

/* Removes the name. The caller closes the socket. */
void irx__endpoint_remove(irx__endpoint *endpoint, const irx__endpoint_place *place);

/* Returns a connected socket, on which the secret has been sent, or -1 with errno. ENOENT and ECONNREFUSED
 * mean that nobody listens there; a listener that is only busy gives neither. */
int irx__endpoint_connect(const irx__endpoint_place *place);

/* Removes the name if its listener has ended. */
void irx__endpoint_sweep(const irx__endpoint_place *place);

/* Whether `bytes` begin with the secret. It takes the same time for every wrong one. */
static inline bool irx__endpoint_admits(const irx__endpoint *endpoint, const unsigned char *bytes)
{
    unsigned difference = 0;
    for (size_t i = 0; i < endpoint->secret_length; i++) {
        difference |= (unsigned)(endpoint->secret[i] ^ bytes[i]);
    }
    return difference == 0;
}

#endif
