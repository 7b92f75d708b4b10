/* The way to a server that another one has named: a sentinel, or a node of a cluster. It decides
 * nothing; whether the server is the right one it tells itself. */
#include "base/error.h"
#include "medium/redis/internal.h"

#include <stdio.h>

void irx__redis_lead(irx_medium *medium, const irx__place *place, const char *role)
{
    irx_error why;

    if (!irx__place_equal(&medium->place, place)) {
        irx__resolver_free(medium->resolver);
        medium->resolver = NULL;
        medium->place = *place;
        if (medium->tls) {
            irx__tls_client_aim(medium->tls, place->host);
        }
        snprintf(medium->place_shown, sizeof medium->place_shown, "%s:%u, %s of %.160s",
                 place->host, (unsigned)place->port, role, medium->server.config.url->shown);
    }
    for (int channel = 0; channel < 2; channel++) {
        medium->connections[channel].stream.shown = medium->place_shown;
    }
    if (!medium->resolver) {
        medium->resolver = irx__resolver_new(medium->server.config.loop, medium->place.host,
                                             medium->place.port, irx__redis_located, medium);
    }
    if (!medium->resolver) {
        irx__error_set(&why, IRX_ENOMEM, "out of memory for a lookup");
        irx__redis_located(medium, NULL, &why);
    } else if (irx__resolver_ask(medium->resolver, &why) != 0) {
        irx__redis_located(medium, NULL, &why);
    }
}
