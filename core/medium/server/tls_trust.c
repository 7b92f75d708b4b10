/* Checks the server's certificate. Decides where the authorities come from. A system knows some 150
 * of them, which OpenSSL needs 100 ms to read: too long for the loop. So only those are read whose
 * name a certificate bears as its issuer's, at the moment when it is checked. */
#include "base/digits.h"
#include "base/error.h"
#include "medium/server/tls_internal.h"
#include "os/environment.h"
#include "os/file.h"
#include "os/libc.h"
#include "os/trust.h"

#include <stdlib.h>
#include <string.h>

enum { VERIFY_NOTHING = 0, VERIFY_SERVER = 1, PARTIAL_CHAIN = 0x80000 };

const char *irx__tls_system_bundle(void)
{
    const char *file = irx__environment_get("SSL_CERT_FILE");
    return file && *file != '\0' ? file : irx__trust_system();
}

/* The authorities as PEM text or a path, or null; *folder is one of OpenSSL's kind, or null. */
static const char *authorities(const irx__access *access, const char **folder)
{
    const char *given = irx__shared_text_read(access->tls_ca);
    irx__file_info info;
    *folder = given ? NULL : irx__environment_get("SSL_CERT_DIR");
    if (given && irx__file_stat_at(IRX__FILE_CWD, given, IRX__FILE_FOLLOW, &info) == 0 &&
        info.is_directory) {
        *folder = given;
        return NULL;
    }
    return given ? given : irx__tls_system_bundle();
}

/* The CAs that count in addition to those, as PEM text, or null. */
static const char *default_authorities(const irx__access *access)
{
    return access->tls_ca ? NULL : irx__tls_default_ca();
}

/* Adds the authorities in `text` that may have issued `certificate`. Their own certificates have the name
 * that it gives, in the same bytes. */
static void learn(const irx__openssl *openssl, const char *text, struct x509_store_st *store,
                  const struct x509_st *certificate)
{
    struct bio_st *bio = text ? openssl->BIO_new_mem_buf(text, -1) : NULL;
    unsigned char *name = NULL, *bytes = NULL;
    char *kind = NULL, *header = NULL;
    long size = 0;
    int length = openssl->i2d_X509_NAME(openssl->X509_get_issuer_name(certificate), &name);
    while (bio && length > 0 && openssl->PEM_read_bio(bio, &kind, &header, &bytes, &size)) {
        const unsigned char *at = bytes;
        struct x509_st *authority = memmem(bytes, (size_t)size, name, (size_t)length)
                                        ? openssl->d2i_X509(NULL, &at, size)
                                        : NULL;
        if (authority) {
            openssl->X509_STORE_add_cert(store, authority);
            openssl->X509_free(authority);
        }
        openssl->CRYPTO_free(kind, __FILE__, __LINE__);
        openssl->CRYPTO_free(header, __FILE__, __LINE__);
        openssl->CRYPTO_free(bytes, __FILE__, __LINE__);
    }
    openssl->CRYPTO_free(name, __FILE__, __LINE__);
    openssl->BIO_free(bio);
    openssl->ERR_clear_error(); /* the text's end is none, and the handshake goes on */
}

/* Also called for our own certificate, whose authorities are sent along with it. */
static int on_issuer(struct x509_st **issuer, struct x509_store_ctx_st *context, struct x509_st *of)
{
    const irx__openssl *openssl = irx__openssl_load(NULL);
    struct x509_store_st *store = openssl->X509_STORE_CTX_get0_store(context);
    const irx__tls_client *client = openssl->X509_STORE_get_ex_data(store, 0);
    const char *folder, *from = authorities(client->access, &folder);
    char *text = NULL;
    if (from) {
        irx__tls_pem("tls_ca", from, &text, NULL);
    }
    learn(openssl, text, store, of);
    learn(openssl, default_authorities(client->access), store, of);
    free(text);
    return openssl->X509_STORE_CTX_get1_issuer(issuer, context, of);
}

static int on_verify(int good, struct x509_store_ctx_st *context)
{
    if (!good) {
        irx__tls_refuse(irx__tls_of(irx__openssl_load(NULL), context), context);
    }
    return good;
}

/* An option that names nobody is told at once, and not as a server that nobody vouches for. */
static int check_authorities(const char *from, uint64_t *digest, irx_error *error)
{
    if (!from) {
        return irx__error_option(error, "tls_ca", NULL,
                                 "is missing, and this machine has no CA bundle: install the "
                                 "package ca-certificates, or give the server's CA");
    }
    char *text;
    int failed = irx__tls_pem("tls_ca", from, &text, error);
    if (!failed && !strstr(text, "CERTIFICATE-----")) {
        failed = irx__error_option(error, "tls_ca", NULL, "has no certificate: it must be in PEM");
    }
    if (!failed) {
        *digest = irx__fnv1a(*digest, text, strlen(text));
    }
    free(text);
    return failed;
}

int irx__tls_trust(irx__tls_client *client, struct ssl_ctx_st *context, uint64_t *digest,
                   irx_error *error)
{
    const irx__openssl *openssl = client->openssl;
    if (!client->access->tls_verify) {
        openssl->SSL_CTX_set_verify(context, VERIFY_NOTHING, NULL);
        return 0;
    }
    const char *folder, *from = authorities(client->access, &folder);
    const char *more = default_authorities(client->access);
    int failed = from || !folder ? check_authorities(from, digest, more ? NULL : error) : 0;
    if (failed && !more) { /* a runtime with its own CAs needs none of the system's */
        return failed;
    }
    *digest ^= (uintptr_t)more; /* each such text has an address of its own */
    if (folder) {               /* which is looked into when a certificate is checked, too */
        openssl->SSL_CTX_load_verify_locations(context, NULL, folder);
    }
    openssl->SSL_CTX_set_verify(context, VERIFY_SERVER, on_verify);
    /* A trusted CA ends the server's chain even if it is an intermediate. On the store, this flag
     * would also cut short the chain that is sent with our own certificate. */
    openssl->X509_VERIFY_PARAM_set_flags(openssl->SSL_CTX_get0_param(context), PARTIAL_CHAIN);
    struct x509_store_st *store = openssl->SSL_CTX_get_cert_store(context);
    openssl->X509_STORE_set_get_issuer(store, on_issuer);
    return openssl->X509_STORE_set_ex_data(store, 0, client)
               ? 0
               : irx__error_set(error, IRX_ENOMEM, "out of memory for TLS");
}
