/* One TLS connection: a handshake, then bytes in both directions. Decides which versions are spoken
 * and what is resumed. It must never touch a socket. */
#include "medium/server/tls.h"

#include "base/digits.h"
#include "base/error.h"
#include "medium/server/tls_internal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* OpenSSL's own numbers, which are part of its binary interface. */
enum {
    CTRL_INFO = 3, /* of a BIO */
    CTRL_MODE = 33,
    CTRL_SESSION_CACHE = 44,
    CTRL_HOST_NAME = 55,
    CTRL_LEAST_VERSION = 123,
    MODE_RELEASE_BUFFERS = 0x10,
    CACHE_OURS = 0x301, /* a client's sessions, and kept by us alone */
    VERSION_1_2 = 0x303,
    SHUT_DOWN = 3, /* in both directions */
    WANT_READ = 2,
    ENDED = 6,
    USAGE_CLIENT = 0x2,
    USAGE_ANY = 0x100
};
#define NO_RENEGOTIATION (UINT64_C(1) << 30)

/* ---- the client ------------------------------------------------------------------------------ */

static void keep_session(irx__tls_client *client, struct ssl_session_st *session)
{
    if (client->session) {
        client->openssl->SSL_SESSION_free(client->session);
    }
    client->session = session;
}

/* OpenSSL hands over what the next connection may resume. */
static int on_session(struct ssl_st *ssl, struct ssl_session_st *session)
{
    /* The table is known: without it there is no connection to call from. */
    irx__tls *tls = irx__openssl_load(NULL)->SSL_get_ex_data(ssl, 0);
    keep_session(tls->client, session);
    tls->client->session_digest = tls->digest;
    return 1; /* it is ours now */
}

static int make_context(irx__tls_client *client, struct ssl_ctx_st **to, uint64_t *digest,
                        irx_error *error)
{
    const irx__openssl *openssl = client->openssl;
    struct ssl_ctx_st *context = openssl->SSL_CTX_new(openssl->TLS_client_method());
    if (!context) {
        return irx__error_set(error, IRX_ENOMEM, "out of memory for TLS");
    }
    openssl->SSL_CTX_ctrl(context, CTRL_LEAST_VERSION, VERSION_1_2, NULL);
    openssl->SSL_CTX_ctrl(context, CTRL_MODE, MODE_RELEASE_BUFFERS, NULL);
    openssl->SSL_CTX_ctrl(context, CTRL_SESSION_CACHE, CACHE_OURS, NULL);
    openssl->SSL_CTX_set_options(context, NO_RENEGOTIATION);
    openssl->SSL_CTX_sess_set_new_cb(context, on_session);
    *digest = IRX__FNV1A;
    int failed = irx__tls_trust(client, context, digest, error);
    if (!failed) {
        failed = irx__tls_identify(client, context, digest, error);
    }
    if (failed) {
        openssl->SSL_CTX_free(context);
        return failed;
    }
    *to = context;
    return 0;
}

void irx__tls_client_aim(irx__tls_client *client, const char *host)
{
    const char *said = client->access->tls_server_name;
    keep_session(client, NULL);
    snprintf(client->name, sizeof client->name, "%s", said[0] != '\0' ? said : host);
}

int irx__tls_client_open(const irx__access *access, const char *host, irx__tls_client **to,
                         irx_error *error)
{
    const irx__openssl *openssl = irx__openssl_load(error);
    struct ssl_ctx_st *context = NULL;
    if (!openssl) {
        return IRX_EUNSUPPORTED;
    }
    irx__tls_client *client = calloc(1, sizeof *client);
    if (!client) {
        return irx__error_set(error, IRX_ENOMEM, "out of memory for TLS");
    }
    client->openssl = openssl;
    client->access = access;
    irx__tls_client_aim(client, host);
    uint64_t digest;
    /* As a connection will, so that bad options are refused at once. */
    int failed = make_context(client, &context, &digest, error);
    if (failed) {
        free(client);
        return failed;
    }
    openssl->SSL_CTX_free(context);
    *to = client;
    return 0;
}

void irx__tls_client_close(irx__tls_client *client)
{
    if (client) {
        keep_session(client, NULL);
        free(client);
    }
}

/* ---- one connection -------------------------------------------------------------------------- */

irx__tls *irx__tls_of(const irx__openssl *openssl, const struct x509_store_ctx_st *context)
{
    int index = openssl->SSL_get_ex_data_X509_STORE_CTX_idx();
    return openssl->SSL_get_ex_data(openssl->X509_STORE_CTX_get_ex_data(context, index), 0);
}

/* Whom the server has to be. A name is also said to it, since it may have several certificates.
 * A final dot is for the resolver: SNI forbids it, and only some private CAs put it in certificates. */
static bool set_name(const irx__tls *tls)
{
    const irx__openssl *openssl = tls->client->openssl;
    struct X509_VERIFY_PARAM_st *parameters = openssl->SSL_get0_param(tls->ssl);
    char name[sizeof tls->client->name];
    if (openssl->X509_VERIFY_PARAM_set1_ip_asc(parameters, tls->client->name)) {
        return true;
    }
    memcpy(name, tls->client->name, sizeof name);
    const size_t length = strlen(name);
    if (length > 1 && name[length - 1] == '.') {
        name[length - 1] = '\0';
    }
    return openssl->X509_VERIFY_PARAM_set1_host(parameters, name, 0) &&
           openssl->X509_VERIFY_PARAM_add1_host(parameters, tls->client->name, 0) &&
           openssl->SSL_ctrl(tls->ssl, CTRL_HOST_NAME, 0, name);
}

static bool begin(irx__tls *tls)
{
    const irx__openssl *openssl = tls->client->openssl;
    tls->ssl = openssl->SSL_new(tls->context);
    tls->in = openssl->BIO_new(openssl->BIO_s_mem());
    tls->out = openssl->BIO_new(openssl->BIO_s_mem());
    if (!tls->ssl || !tls->in || !tls->out) {
        openssl->BIO_free(tls->in);
        openssl->BIO_free(tls->out);
        return false;
    }
    openssl->SSL_set_bio(tls->ssl, tls->in, tls->out);
    openssl->SSL_set_connect_state(tls->ssl);
    /* A resumed session neither shows a certificate nor checks one, so it would outlive renewed files. */
    if (tls->client->session && tls->client->session_digest == tls->digest) {
        openssl->SSL_set_session(tls->ssl, tls->client->session);
    }
    return openssl->SSL_set_ex_data(tls->ssl, 0, tls) && set_name(tls);
}

int irx__tls_open(irx__tls_client *client, irx__tls **to, irx_error *error)
{
    irx__tls *tls = calloc(1, sizeof *tls);
    if (!tls) {
        return irx__error_set(error, IRX_ENOMEM, "out of memory for TLS");
    }
    tls->client = client;
    int failed = make_context(client, &tls->context, &tls->digest, error);
    if (!failed && !begin(tls)) {
        failed = irx__error_set(error, IRX_ENOMEM, "out of memory for TLS");
    }
    if (failed) {
        irx__tls_close(tls);
        return failed;
    }
    *to = tls;
    return 0;
}

void irx__tls_close(irx__tls *tls)
{
    if (tls) {
        if (tls->ssl) { /* a session without a farewell would be taken for a bad one */
            tls->client->openssl->SSL_set_shutdown(tls->ssl, SHUT_DOWN);
        }
        tls->client->openssl->SSL_free(tls->ssl);
        tls->client->openssl->SSL_CTX_free(tls->context);
        free(tls);
    }
}

bool irx__tls_is_mutual(const irx__tls *tls)
{
    return tls->client->access->tls_cert;
}

bool irx__tls_server_lacks_client_auth(const irx__tls *tls)
{
    const irx__openssl *openssl = tls->client->openssl;
    struct x509_st *certificate = openssl->SSL_get0_peer_certificate(tls->ssl);
    /* A certificate that names no usage has them all. */
    return certificate &&
           !(openssl->X509_get_extended_key_usage(certificate) & (USAGE_CLIENT | USAGE_ANY));
}

/* ---- bytes ----------------------------------------------------------------------------------- */

bool irx__tls_received(irx__tls *tls, const void *bytes, size_t length)
{
    return tls->client->openssl->BIO_write(tls->in, bytes, (int)length) == (int)length;
}

size_t irx__tls_outgoing(irx__tls *tls, const void **bytes)
{
    return (size_t)tls->client->openssl->BIO_ctrl(tls->out, CTRL_INFO, 0, (void *)bytes);
}

void irx__tls_sent(irx__tls *tls, size_t length)
{
    char gone[4096];
    while (length > 0) {
        size_t piece = length < sizeof gone ? length : sizeof gone;
        tls->client->openssl->BIO_read(tls->out, gone, (int)piece);
        length -= piece;
    }
}

int irx__tls_shake(irx__tls *tls, irx_error *error)
{
    const irx__openssl *openssl = tls->client->openssl;
    openssl->ERR_clear_error(); /* or an old one would be taken for this call's */
    int done = openssl->SSL_do_handshake(tls->ssl);
    if (done == 1) {
        return 1;
    }
    if (openssl->SSL_get_error(tls->ssl, done) == WANT_READ) {
        return 0;
    }
    keep_session(tls->client, NULL); /* the next attempt owes nothing to an old one */
    return irx__tls_explain(tls, error);
}

ssize_t irx__tls_read(irx__tls *tls, void *to, size_t room, irx_error *error)
{
    const irx__openssl *openssl = tls->client->openssl;
    openssl->ERR_clear_error();
    int length = openssl->SSL_read(tls->ssl, to, (int)room);
    if (length > 0) {
        return length;
    }
    switch (openssl->SSL_get_error(tls->ssl, length)) {
    case WANT_READ: return 0;
    case ENDED: return irx__error_set(error, IRX_EUNREACHABLE, "the server closed the connection");
    default: return irx__tls_explain(tls, error);
    }
}

int irx__tls_write(irx__tls *tls, const void *bytes, size_t length, irx_error *error)
{
    const irx__openssl *openssl = tls->client->openssl;
    openssl->ERR_clear_error();
    int written = openssl->SSL_write(tls->ssl, bytes, (int)length);
    return written == (int)length ? 0 : irx__tls_explain(tls, error);
}
