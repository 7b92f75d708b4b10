/* Who the peers are: what a URL says. */
#ifndef IRX_PEERS_TARGET_H
#define IRX_PEERS_TARGET_H

#include "base/url_parts.h"
#include "base/url_query.h"
#include "medium/medium.h"
#include "medium/peers/disk.h"

typedef struct irx__peers_target {
    char hosts[1024];                    /* "a:7000,b:7000": all of them */
    irx__url_server self;                /* the one that this process is; no host: none of them */
    char secret[256];                    /* empty: none */
    irx__url_server other;               /* of one peer's medium: the one that it reaches */
    char directory[IRX__DIRECTORY_SIZE]; /* of the saved state; empty: none */
} irx__peers_target;

static inline const irx__peers_target *irx__peers_target_of(const irx_url *url)
{
    return (const irx__peers_target *)url->target;
}

/* Errors quote the list's names, so it must not hold what may be a user and a password. */
int irx__peers_refuse_login(const irx_url *url, irx__span list, irx_error *error);

/* For a URL's &secret=. */
int irx__peers_take_secret(const irx_url *url, const irx__url_parameter *parameter, irx__span value,
                           void *into, irx_error *error);

/* For a URL's &dir=. */
irx__url_take irx__peers_take_directory;

/* On peers+unix: a peer's `host` is the path of its socket. */
static inline bool irx__peers_is_path(const irx__url_server *peer)
{
    return peer->host[0] == '/';
}

bool irx__peers_is_loopback(const char *host);

#endif
