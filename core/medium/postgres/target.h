/* Which PostgreSQL server and which schema: what a URL says. */
#ifndef IRX_POSTGRES_TARGET_H
#define IRX_POSTGRES_TARGET_H

#include "base/url_query.h"

typedef struct irx__pg_target {
    char schema[64];       /* what `schema=` or else `default_schema=` says, or empty */
    bool is_schema_chosen; /* by `schema=` */
    bool keeps_sessions;   /* pooler=session */
    bool any_certificate;  /* sslaccept=accept_invalid_certs */
    char uri[4096];        /* what libpq is to read, credentials included; never to be shown */
} irx__pg_target;

static inline const irx__pg_target *irx__pg_target_of(const irx_url *url)
{
    return (const irx__pg_target *)url->target;
}

extern const char *const irx__pg_schemes[];
extern const char *const irx__pg_forms[];
extern const irx__url_parameter irx__pg_url_parameters[];

/* The class's read_url. */
int irx__pg_read_url(const char *text, const char *rest, irx_url *url, irx_error *error);

/* Appends to `uri`, with the characters of `escaped` percent-encoded. 0, or IRX_ECONFIG if it is full. */
int irx__pg_append(const irx_url *url, irx__pg_target *target, irx__span text, const char *escaped,
                   irx_error *error);

/* Reads a URL's query, which begins with its '?' or is empty, into *target, whose `uri` holds what
 * stands before it. */
int irx__pg_read_query(const irx_url *url, const char *query, irx__pg_target *target,
                       irx_error *error);

#endif
