/* Says in a sentence why TLS failed, and what to do about it. Decides by two tables, of what can be
 * wrong with a certificate and of what a server may answer; anything else is told in OpenSSL's
 * words. */
#include "base/error.h"
#include "medium/server/tls_internal.h"

#include <string.h>

enum {
    SUBJECT_NAMES = 85, /* the extension that holds them */
    REASON_BITS = 0x7fffff,
    STORY_MAX = 161
};

/* What a certificate says, as text that fits into a sentence. */
static void print(const irx__openssl *openssl, char to[STORY_MAX],
                  const struct asn1_string_st *time, const struct x509_st *names)
{
    struct bio_st *bio = openssl->BIO_new(openssl->BIO_s_mem());
    int place = names ? openssl->X509_get_ext_by_NID(names, SUBJECT_NAMES, -1) : -1;
    int length = 0;
    if (bio && time) {
        openssl->ASN1_TIME_print(bio, time);
    } else if (bio && place >= 0) {
        openssl->X509V3_EXT_print(bio, openssl->X509_get_ext(names, place), 0, 0);
    }
    if (bio) {
        length = openssl->BIO_read(bio, to, STORY_MAX - 1);
        openssl->BIO_free(bio);
    }
    to[length > 0 ? length : 0] = '\0';
    for (char *at = to; *at; at++) { /* it comes from somebody who is not known */
        if (*at < ' ' || *at > '~') {
            *at = '?';
        }
    }
}

void irx__tls_refuse(irx__tls *tls, const struct x509_store_ctx_st *context)
{
    const irx__openssl *openssl = tls->client->openssl;
    const struct x509_st *certificate = openssl->X509_STORE_CTX_get_current_cert(context);
    int number = openssl->X509_STORE_CTX_get_error(context);
    char said[STORY_MAX] = "";
    irx_error *error = &tls->refusal;

    switch (number) {
    case 9: /* X509_V_ERR_CERT_NOT_YET_VALID */
        print(openssl, said, openssl->X509_get0_notBefore(certificate), NULL);
        irx__error_set(error, IRX_ETLS,
                       "the server's certificate is not valid until %s: check this machine's clock",
                       said);
        break;
    case 10: /* X509_V_ERR_CERT_HAS_EXPIRED */
        print(openssl, said, openssl->X509_get0_notAfter(certificate), NULL);
        irx__error_set(error, IRX_ETLS, "the server's certificate expired on %s: renew it", said);
        break;
    case 62: /* X509_V_ERR_HOSTNAME_MISMATCH */
    case 64: /* X509_V_ERR_IP_ADDRESS_MISMATCH */
        print(openssl, said, NULL, certificate);
        irx__error_set(error, IRX_ETLS,
                       "the server's certificate is not for %.80s, but for %.100s: connect by that "
                       "name, or set the expected one (tls server name)",
                       tls->client->name, said[0] ? said : "another name");
        break;
    case 2:  /* X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT */
    case 18: /* X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT */
    case 19: /* X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN */
    case 20: /* X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY */
    case 21: /* X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE */
        irx__error_set(error, IRX_ETLS,
                       "the server's certificate is signed by an unknown authority: give that "
                       "authority's certificate (tls ca)");
        break;
    default:
        irx__error_set(error, IRX_ETLS, "the server's certificate was rejected: %s",
                       openssl->X509_verify_cert_error_string(number));
    }
}

/* clang-format off */
static const struct {
    int reason; /* SSL_R_…; an alert of the server's is 1000 and its number */
    int code;
    const char *story;
} stories[] = {
    {155, IRX_ETLS, "the server does not use TLS on this port: use its TLS port, or a URL without TLS"}, /* HTTPS_PROXY_REQUEST */
    {156, IRX_ETLS, "the server does not use TLS on this port: use its TLS port, or a URL without TLS"}, /* HTTP_REQUEST */
    {198, IRX_ETLS, "the server does not use TLS on this port: use its TLS port, or a URL without TLS"}, /* PACKET_LENGTH_TOO_LONG */
    {267, IRX_ETLS, "the server does not use TLS on this port: use its TLS port, or a URL without TLS"}, /* WRONG_VERSION_NUMBER */
    {258, IRX_ETLS, "the server does not support TLS 1.2 or newer, which is required"}, /* UNSUPPORTED_PROTOCOL */
    {1070, IRX_ETLS, "the server does not support TLS 1.2 or newer, which is required"}, /* protocol_version */
    {1040, IRX_EAUTH, "the server refused the handshake: it may require a client certificate (tls cert, tls key)"}, /* handshake_failure */
    {1042, IRX_EAUTH, "the server rejected the client certificate (tls cert)"}, /* bad_certificate */
    {1043, IRX_EAUTH, "the server rejected the client certificate (tls cert)"}, /* unsupported_certificate */
    {1044, IRX_EAUTH, "the client certificate was revoked (tls cert)"}, /* certificate_revoked */
    {1045, IRX_EAUTH, "the client certificate has expired (tls cert): renew it"}, /* certificate_expired */
    {1046, IRX_EAUTH, "the server rejected the client certificate (tls cert)"}, /* certificate_unknown */
    {1048, IRX_EAUTH, "the client certificate (tls cert) is signed by an authority that the server does not know"}, /* unknown_ca */
    {1049, IRX_EAUTH, "the server rejected the client certificate (tls cert)"}, /* access_denied */
    {1112, IRX_ETLS, "the server does not recognize the requested name: set the right one (tls server name)"}, /* unrecognized_name */
    {1116, IRX_EAUTH, "the server requires a client certificate: give one with its key (tls cert, tls key)"}, /* certificate_required */
};
/* clang-format on */

int irx__tls_explain(const irx__tls *tls, irx_error *error)
{
    const irx__openssl *openssl = tls->client->openssl;
    unsigned long number = openssl->ERR_peek_error();
    if (tls->refusal.code != 0) {
        *error = tls->refusal;
        return error->code;
    }
    for (size_t i = 0; i < sizeof stories / sizeof stories[0]; i++) {
        if ((number & REASON_BITS) == (unsigned long)stories[i].reason) {
            return irx__error_set(error, stories[i].code, "%s", stories[i].story);
        }
    }
    const char *words = openssl->ERR_reason_error_string(number);
    return irx__error_set(error, IRX_ETLS, "TLS failed: %s", words ? words : "unknown reason");
}
