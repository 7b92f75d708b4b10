/* Socket addresses and name resolution. This header also declares the system's address types,
 * htons and inet_pton, so no other file needs a platform's network headers. */
#ifndef IRX_OS_ADDRESS_H
#define IRX_OS_ADDRESS_H

#include "os/platform.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#ifdef IRX_OS_WINDOWS
#ifndef WIN32_LEAN_AND_MEAN
#define WIN32_LEAN_AND_MEAN
#endif
#include <winsock2.h>
#include <ws2tcpip.h>
#else
#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>
#endif

enum {
    IRX_ADDRESSES_MAX = 8,
    IRX__ADDRESS_TEXT_MAX = 72 /* a numeric host with its zone and final zero */
};

typedef struct irx__address {
    struct sockaddr_storage address;
    socklen_t length;
} irx__address;

typedef struct irx__addresses {
    size_t count;
    irx__address list[IRX_ADDRESSES_MAX];
} irx__addresses;

/* Reads a numeric IPv4 or IPv6 host, without brackets. False if it is neither. Never blocks. */
bool irx__address_parse(const char *host, uint16_t port, irx__address *to);

/* Resolves a host name, which may block for many seconds. Returns null on success, with at least
 * one address, or else a static text that gives the reason. */
const char *irx__address_lookup(const char *host, uint16_t port, irx__addresses *to);

/* Writes the numeric host. False if the address is not IPv4 or IPv6. */
bool irx__address_format(const irx__address *address, char host[IRX__ADDRESS_TEXT_MAX]);

/* 0 and false, respectively, if the address is not IPv4 or IPv6. */
uint16_t irx__address_port(const irx__address *address);
bool irx__address_set_port(irx__address *address, uint16_t port);

/* Whether it is in 127.0.0.0/8, also mapped to IPv6, or is ::1. */
bool irx__address_is_loopback(const irx__address *address);

/* The length of the longest path of a Unix socket; 0 where there are none (Windows). */
size_t irx__address_path_max(void);

/* The address of a Unix socket. False with errno: ENAMETOOLONG, or EAFNOSUPPORT on Windows. */
bool irx__address_of_path(const char *path, irx__address *to);

#endif
