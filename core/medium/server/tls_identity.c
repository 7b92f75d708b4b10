/* Reads the application's own certificate and key. Decides how a setting that may be PEM text or a
 * file's path is read. It must never show a key, nor ask a terminal for its passphrase. */
#include "base/digits.h"
#include "base/error.h"
#include "base/pem.h"
#include "base/written.h"
#include "medium/server/tls_internal.h"
#include "os/file.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { CTRL_CHAIN_CERTIFICATE = 89 };

/* Stops at a zero, which no text has: the path may name an endless device. Returns an errno. */
static int copy_text(FILE *from, FILE *to)
{
    char piece[4096];
    size_t length;
    do {
        length = fread(piece, 1, sizeof piece, from);
        if (ferror(from)) {
            return errno;
        }
        fwrite(piece, 1, length, to);
    } while (!feof(from) && !memchr(piece, '\0', length));
    return 0;
}

static char *read_file(const char *path)
{
    irx__written written;
    FILE *file = irx__file_stream(path);
    if (!file) {
        return NULL;
    }
    FILE *to = irx__written_begin(&written);
    int number = to ? copy_text(file, to) : ENOMEM;
    fclose(file);
    if (to && !irx__written_end(&written, to)) {
        number = ENOMEM;
    }
    if (number == 0 && written.length > 0) {
        return written.text;
    }
    free(written.text);
    errno = number != 0 ? number : ENODATA;
    return NULL;
}

int irx__tls_pem(const char *key, const char *setting, char **text, irx_error *error)
{
    *text = irx__pem_is_text(setting) ? strdup(setting) : read_file(setting);
    if (*text) {
        return irx__pem_restore(key, text, error);
    }
    if (errno == ENOMEM) {
        return irx__error_set(error, IRX_ENOMEM, "out of memory for a certificate");
    }
    /* What can't be opened may be a key without its first line. */
    bool shown = strcmp(key, "tls_key") != 0;
    return irx__error_option(
        error, key, shown ? setting : NULL,
        "%s PEM text, which begins with -----BEGIN, or the path of a file that "
        "can be read (%s)",
        shown ? "it must be" : "must be", strerror(errno));
}

/* OpenSSL's own would ask on the terminal. */
static int no_password(char *to, int size, int writing, void *argument)
{
    (void)to;
    (void)size;
    (void)writing;
    (void)argument;
    return -1;
}

/* The first certificate is ours, the others lead to an authority that the server knows. */
static bool use_certificates(const irx__openssl *openssl, struct ssl_ctx_st *context,
                             const char *text)
{
    struct bio_st *bio = openssl->BIO_new_mem_buf(text, -1);
    struct x509_st *certificate =
        bio ? openssl->PEM_read_bio_X509(bio, NULL, no_password, NULL) : NULL;
    bool good = certificate && openssl->SSL_CTX_use_certificate(context, certificate);
    openssl->X509_free(certificate);
    while (good && (certificate = openssl->PEM_read_bio_X509(bio, NULL, no_password, NULL))) {
        good = openssl->SSL_CTX_ctrl(context, CTRL_CHAIN_CERTIFICATE, 0, certificate) == 1;
        if (!good) {
            openssl->X509_free(certificate);
        }
    }
    openssl->BIO_free(bio);
    return good;
}

static bool use_key(const irx__openssl *openssl, struct ssl_ctx_st *context, const char *text)
{
    struct bio_st *bio = openssl->BIO_new_mem_buf(text, -1);
    struct evp_pkey_st *key =
        bio ? openssl->PEM_read_bio_PrivateKey(bio, NULL, no_password, NULL) : NULL;
    bool good = key && openssl->SSL_CTX_use_PrivateKey(context, key);
    openssl->EVP_PKEY_free(key);
    openssl->BIO_free(bio);
    return good;
}

int irx__tls_identify(const irx__tls_client *client, struct ssl_ctx_st *context, uint64_t *digest,
                      irx_error *error)
{
    const irx__openssl *openssl = client->openssl;
    const char *certificate = irx__shared_text_read(client->access->tls_cert);
    const char *key = irx__shared_text_read(client->access->tls_key);
    if (!certificate && !key) {
        return 0;
    }
    if (!certificate || !key) {
        return irx__error_option(
            error, certificate ? "tls_key" : "tls_cert", NULL,
            "is missing: a client certificate and its key must be given together");
    }
    char *text;
    int failed = irx__tls_pem("tls_cert", certificate, &text, error);
    if (!failed && !use_certificates(openssl, context, text)) {
        failed = irx__error_option(error, "tls_cert", NULL, "has no readable certificate");
    }
    if (!failed) {
        *digest = irx__fnv1a(*digest, text, strlen(text));
    }
    free(text);
    if (failed) {
        return failed;
    }
    failed = irx__tls_pem("tls_key", key, &text, error);
    if (!failed && !use_key(openssl, context, text)) {
        failed = irx__error_option(error, "tls_key", NULL,
                                   "has no readable private key that matches the certificate; a "
                                   "key with a passphrase must be decrypted first");
    }
    free(text);
    return failed;
}
