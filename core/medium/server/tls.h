/* TLS for a connection whose socket, deadlines and loop are its medium's: bytes come and go by
 * memory, and nothing here waits. TLS 1.2 and newer; the server is checked unless the access says
 * otherwise. All on the loop thread. */
#ifndef IRX_MEDIUM_TLS_H
#define IRX_MEDIUM_TLS_H

#include "interrex_types.h"
#include "medium/access.h"

#include <stddef.h>
#include <sys/types.h>

/* What the connections to one server have in common: how it is checked, who we are, and the last
 * session, which the next connection resumes unless our certificate or the CAs have changed. */
typedef struct irx__tls_client irx__tls_client;

/* One connection's. */
typedef struct irx__tls irx__tls;

/* `access` outlives the client. `host` is the name or address that the certificate is for, unless
 * the access names another. 0, or a negative IRX_E… with *error: OpenSSL is missing, or an option
 * will not do. */
int irx__tls_client_open(const irx__access *access, const char *host, irx__tls_client **client,
                         irx_error *error);
/* From now on the server is `host`, unless the access names one. */
void irx__tls_client_aim(irx__tls_client *client, const char *host);
void irx__tls_client_close(irx__tls_client *client); /* after its connections; null is fine */

/* Certificates and keys are read anew for each connection: they may have been replaced. 0, or a
 * negative IRX_E… with *error. */
int irx__tls_open(irx__tls_client *client, irx__tls **tls, irx_error *error);
void irx__tls_close(irx__tls *tls); /* null is fine */

/* Whether we have a client certificate to show. */
bool irx__tls_is_mutual(const irx__tls *tls);
/* After the handshake: whether the extended key usage of the server's certificate excludes clientAuth. */
bool irx__tls_server_lacks_client_auth(const irx__tls *tls);

/* These bytes came from the server. False without memory. */
bool irx__tls_received(irx__tls *tls, const void *bytes, size_t length);
/* The bytes that are to go there: their number, and where they are until the next call. Anything
 * below may make some. */
size_t irx__tls_outgoing(irx__tls *tls, const void **bytes);
void irx__tls_sent(irx__tls *tls, size_t length);

/* 1 once the handshake is done, 0 while the server's word is awaited, or a negative IRX_E… with
 * *error, which does not name the server. */
int irx__tls_shake(irx__tls *tls, irx_error *error);
/* What the server said: the number of bytes, 0 where there are none yet, or negative likewise. Only
 * after 0 has all that was received been read. */
ssize_t irx__tls_read(irx__tls *tls, void *to, size_t room, irx_error *error);
/* Seals all of it: 0, or negative likewise. */
int irx__tls_write(irx__tls *tls, const void *bytes, size_t length, irx_error *error);

/* The authorities that this machine trusts, as a path or PEM text; null if it has none. Needs no
 * OpenSSL. */
const char *irx__tls_system_bundle(void);
/* What irx_set_default_ca was last given, or null. The text lives as long as the process. */
const char *irx__tls_default_ca(void);

#endif
