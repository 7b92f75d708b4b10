/* Which certificate authorities libpq is to trust, where a URL was written for another driver. */
#ifndef IRX_POSTGRES_TRUST_H
#define IRX_POSTGRES_TRUST_H

#include "base/url.h"
#include "os/trust.h"

/* What the URL and the environment say of TLS; a text that is not given is null. */
typedef struct irx__pg_tls_settings {
    const char *mode;
    const char *root;        /* the URL's sslrootcert */
    const char *certificate; /* the URL's sslcert */
    bool has_root;           /* in the URL or the environment */
    bool has_key;            /* likewise */
    bool has_service;        /* its file may name either, and only libpq reads it */
} irx__pg_tls_settings;

typedef struct irx__pg_trust {
    bool without_sslcert;   /* the URL's sslcert is no client certificate */
    char authorities[1024]; /* for sslrootcert; empty: libpq chooses */
    irx__trust_file joined; /* what `authorities` names, if it is a file of ours */
} irx__pg_trust;

/* 0, or IRX_ECONFIG if the authorities' file is needed and cannot be read. */
int irx__pg_trust_choose(const irx_url *url, const irx__pg_tls_settings *settings,
                         irx__pg_trust *trust, irx_error *error);
void irx__pg_trust_close(irx__pg_trust *trust); /* also after a failure */

#endif
