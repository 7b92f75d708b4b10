/* IP addresses, whose functions are nearly the same on every system. */
#include "os/address.h"

#include "os/socket.h"

#include <stdio.h>
#include <string.h>

#ifdef IRX_OS_POSIX
#include <netdb.h>
#endif

enum { LOOPBACK_NET = 127 };

static const char *explain(int status)
{
#ifdef IRX_OS_WINDOWS
    /* Winsock's gai_strerror writes into one buffer for all threads. */
    return status == EAI_AGAIN                            ? "Temporary failure in name resolution"
           : status == EAI_NONAME || status == WSANO_DATA ? "Name or service not known"
                                                          : "Name resolution failed";
#else
    return gai_strerror(status);
#endif
}

static const char *find(const char *host, uint16_t port, int flags, irx__addresses *to)
{
    const struct addrinfo hints = {.ai_flags = flags, .ai_socktype = SOCK_STREAM};
    struct addrinfo *found = NULL;
    char service[8];

    to->count = 0;
    irx__socket_startup();
    snprintf(service, sizeof service, "%u", (unsigned)port);
    /* Winsock and macOS take an empty name for this host. */
    int status = host[0] == '\0' ? EAI_NONAME : getaddrinfo(host, service, &hints, &found);
    if (status != 0) {
        return explain(status);
    }
    for (struct addrinfo *each = found; each && to->count < IRX_ADDRESSES_MAX;
         each = each->ai_next) {
        irx__address *next = &to->list[to->count];
        if (each->ai_addrlen <= sizeof next->address) {
            *next = (irx__address){.length = (socklen_t)each->ai_addrlen};
            memcpy(&next->address, each->ai_addr, each->ai_addrlen);
            to->count++;
        }
    }
    freeaddrinfo(found);
    return to->count > 0 ? NULL : explain(EAI_NONAME);
}

bool irx__address_parse(const char *host, uint16_t port, irx__address *to)
{
    irx__addresses found;
    find(host, port, AI_NUMERICHOST | AI_NUMERICSERV, &found);
    if (found.count > 0) {
        *to = found.list[0];
    }
    return found.count > 0;
}

const char *irx__address_lookup(const char *host, uint16_t port, irx__addresses *to)
{
    return find(host, port, 0, to);
}

static bool is_ip(const irx__address *address)
{
    return address->address.ss_family == AF_INET || address->address.ss_family == AF_INET6;
}

bool irx__address_format(const irx__address *address, char host[IRX__ADDRESS_TEXT_MAX])
{
    irx__socket_startup();
    return is_ip(address) &&
           getnameinfo((const struct sockaddr *)&address->address, address->length, host,
                       IRX__ADDRESS_TEXT_MAX, NULL, 0, NI_NUMERICHOST) == 0;
}

_Static_assert(offsetof(struct sockaddr_in, sin_port) == offsetof(struct sockaddr_in6, sin6_port),
               "both families keep the port in the same place");

uint16_t irx__address_port(const irx__address *address)
{
    return is_ip(address) ? ntohs(((const struct sockaddr_in *)&address->address)->sin_port) : 0;
}

bool irx__address_set_port(irx__address *address, uint16_t port)
{
    if (is_ip(address)) {
        ((struct sockaddr_in *)&address->address)->sin_port = htons(port);
    }
    return is_ip(address);
}

bool irx__address_is_loopback(const irx__address *address)
{
    const struct in_addr *v4 = &((const struct sockaddr_in *)&address->address)->sin_addr;
    const struct in6_addr *v6 = &((const struct sockaddr_in6 *)&address->address)->sin6_addr;
    if (address->address.ss_family == AF_INET) {
        return ntohl(v4->s_addr) >> 24 == LOOPBACK_NET;
    }
    return address->address.ss_family == AF_INET6 &&
           (IN6_IS_ADDR_LOOPBACK(v6) ||
            (IN6_IS_ADDR_V4MAPPED(v6) && v6->s6_addr[12] == LOOPBACK_NET));
}
