/* OpenSSL 3, for media that talk TLS. What is published has it linked in and hidden
 * (IRX_STATIC_OPENSSL); any other build loads the system's when TLS is first used, and needs
 * neither its headers nor the library to be compiled. */
#ifndef IRX_MEDIUM_OPENSSL_H
#define IRX_MEDIUM_OPENSSL_H

#include "interrex_types.h"

struct asn1_string_st;
struct bio_method_st;
struct bio_st;
struct evp_md_st;
struct evp_pkey_st;
struct ossl_init_settings_st;
struct ssl_ctx_st;
struct ssl_method_st;
struct ssl_session_st;
struct ssl_st;
struct X509_extension_st;
struct X509_name_st;
struct X509_VERIFY_PARAM_st;
struct x509_st;
struct x509_store_ctx_st;
struct x509_store_st;

typedef int irx__ssl_on_verify(int good, struct x509_store_ctx_st *context);
typedef int irx__ssl_on_issuer(struct x509_st **issuer, struct x509_store_ctx_st *context,
                               struct x509_st *of);
typedef int irx__ssl_on_session(struct ssl_st *ssl, struct ssl_session_st *session);
typedef int irx__ssl_on_password(char *to, int size, int writing, void *argument);

/* Our own declarations of OpenSSL's functions; all of them exist since 3.0. */
#define IRX_OPENSSL_MAP(X)                                                                         \
    X(int, OPENSSL_init_ssl, (uint64_t options, const struct ossl_init_settings_st *settings))     \
    X(const char *, OpenSSL_version, (int kind))                                                   \
    X(void, ERR_clear_error, (void))                                                               \
    X(unsigned long, ERR_peek_error, (void))                                                       \
    X(const char *, ERR_reason_error_string, (unsigned long error))                                \
    X(const struct bio_method_st *, BIO_s_mem, (void))                                             \
    X(struct bio_st *, BIO_new, (const struct bio_method_st *method))                              \
    X(struct bio_st *, BIO_new_mem_buf, (const void *bytes, int length))                           \
    X(int, BIO_free, (struct bio_st * bio))                                                        \
    X(int, BIO_read, (struct bio_st * bio, void *to, int length))                                  \
    X(int, BIO_write, (struct bio_st * bio, const void *from, int length))                         \
    X(long, BIO_ctrl, (struct bio_st * bio, int command, long number, void *pointer))              \
    X(void, CRYPTO_free, (void *memory, const char *file, int line))                               \
    X(int, PEM_read_bio,                                                                           \
      (struct bio_st * bio, char **name, char **header, unsigned char **bytes, long *length))      \
    X(struct x509_st *, PEM_read_bio_X509,                                                         \
      (struct bio_st * bio, struct x509_st * *to, irx__ssl_on_password * password,                 \
       void *argument))                                                                            \
    X(struct evp_pkey_st *, PEM_read_bio_PrivateKey,                                               \
      (struct bio_st * bio, struct evp_pkey_st * *to, irx__ssl_on_password * password,             \
       void *argument))                                                                            \
    X(void, EVP_PKEY_free, (struct evp_pkey_st * key))                                             \
    X(void, X509_free, (struct x509_st * certificate))                                             \
    X(struct x509_st *, d2i_X509, (struct x509_st * *to, const unsigned char **from, long length)) \
    X(struct X509_name_st *, X509_get_issuer_name, (const struct x509_st *certificate))            \
    X(int, i2d_X509_NAME, (const struct X509_name_st *name, unsigned char **to))                   \
    X(int, X509_STORE_add_cert, (struct x509_store_st * store, struct x509_st * certificate))      \
    X(int, X509_STORE_set_ex_data, (struct x509_store_st * store, int index, void *data))          \
    X(void *, X509_STORE_get_ex_data, (const struct x509_store_st *store, int index))              \
    X(void, X509_STORE_set_get_issuer,                                                             \
      (struct x509_store_st * store, irx__ssl_on_issuer * on_issuer))                              \
    X(int, X509_STORE_CTX_get1_issuer,                                                             \
      (struct x509_st * *issuer, struct x509_store_ctx_st * context, struct x509_st * of))         \
    X(struct x509_store_st *, X509_STORE_CTX_get0_store,                                           \
      (const struct x509_store_ctx_st *context))                                                   \
    X(const char *, X509_verify_cert_error_string, (long error))                                   \
    X(int, X509_STORE_CTX_get_error, (const struct x509_store_ctx_st *context))                    \
    X(struct x509_st *, X509_STORE_CTX_get_current_cert,                                           \
      (const struct x509_store_ctx_st *context))                                                   \
    X(void *, X509_STORE_CTX_get_ex_data, (const struct x509_store_ctx_st *context, int index))    \
    X(int, X509_get_ext_by_NID, (const struct x509_st *certificate, int kind, int after))          \
    X(struct X509_extension_st *, X509_get_ext, (const struct x509_st *certificate, int place))    \
    X(int, X509V3_EXT_print,                                                                       \
      (struct bio_st * to, struct X509_extension_st * extension, unsigned long flags, int indent)) \
    X(const struct asn1_string_st *, X509_get0_notBefore, (const struct x509_st *certificate))     \
    X(const struct asn1_string_st *, X509_get0_notAfter, (const struct x509_st *certificate))      \
    X(int, ASN1_TIME_print, (struct bio_st * to, const struct asn1_string_st *time))               \
    X(int, X509_VERIFY_PARAM_set1_host,                                                            \
      (struct X509_VERIFY_PARAM_st * parameters, const char *name, size_t length))                 \
    X(int, X509_VERIFY_PARAM_add1_host,                                                            \
      (struct X509_VERIFY_PARAM_st * parameters, const char *name, size_t length))                 \
    X(int, X509_VERIFY_PARAM_set1_ip_asc,                                                          \
      (struct X509_VERIFY_PARAM_st * parameters, const char *address))                             \
    X(int, X509_VERIFY_PARAM_set_flags,                                                            \
      (struct X509_VERIFY_PARAM_st * parameters, unsigned long flags))                             \
    X(uint32_t, X509_get_extended_key_usage, (struct x509_st * certificate))                       \
    X(const struct ssl_method_st *, TLS_client_method, (void))                                     \
    X(struct ssl_ctx_st *, SSL_CTX_new, (const struct ssl_method_st *method))                      \
    X(void, SSL_CTX_free, (struct ssl_ctx_st * context))                                           \
    X(long, SSL_CTX_ctrl, (struct ssl_ctx_st * context, int command, long number, void *pointer))  \
    X(uint64_t, SSL_CTX_set_options, (struct ssl_ctx_st * context, uint64_t options))              \
    X(void, SSL_CTX_set_verify,                                                                    \
      (struct ssl_ctx_st * context, int mode, irx__ssl_on_verify *on_verify))                      \
    X(int, SSL_CTX_load_verify_locations,                                                          \
      (struct ssl_ctx_st * context, const char *file, const char *folder))                         \
    X(struct x509_store_st *, SSL_CTX_get_cert_store, (const struct ssl_ctx_st *context))          \
    X(struct X509_VERIFY_PARAM_st *, SSL_CTX_get0_param, (struct ssl_ctx_st * context))            \
    X(int, SSL_CTX_use_certificate, (struct ssl_ctx_st * context, struct x509_st * certificate))   \
    X(int, SSL_CTX_use_PrivateKey, (struct ssl_ctx_st * context, struct evp_pkey_st * key))        \
    X(int, SSL_CTX_check_private_key, (const struct ssl_ctx_st *context))                          \
    X(void, SSL_CTX_sess_set_new_cb,                                                               \
      (struct ssl_ctx_st * context, irx__ssl_on_session * on_session))                             \
    X(void, SSL_SESSION_free, (struct ssl_session_st * session))                                   \
    X(struct ssl_st *, SSL_new, (struct ssl_ctx_st * context))                                     \
    X(void, SSL_free, (struct ssl_st * ssl))                                                       \
    X(long, SSL_ctrl, (struct ssl_st * ssl, int command, long number, void *pointer))              \
    X(int, SSL_get_ex_data_X509_STORE_CTX_idx, (void))                                             \
    X(int, SSL_set_ex_data, (struct ssl_st * ssl, int index, void *data))                          \
    X(void *, SSL_get_ex_data, (const struct ssl_st *ssl, int index))                              \
    X(struct X509_VERIFY_PARAM_st *, SSL_get0_param, (struct ssl_st * ssl))                        \
    X(struct x509_st *, SSL_get0_peer_certificate, (const struct ssl_st *ssl))                     \
    X(int, SSL_set_session, (struct ssl_st * ssl, struct ssl_session_st * session))                \
    X(void, SSL_set_bio, (struct ssl_st * ssl, struct bio_st * in, struct bio_st * out))           \
    X(void, SSL_set_connect_state, (struct ssl_st * ssl))                                          \
    X(void, SSL_set_shutdown, (struct ssl_st * ssl, int mode))                                     \
    X(int, SSL_do_handshake, (struct ssl_st * ssl))                                                \
    X(int, SSL_read, (struct ssl_st * ssl, void *to, int length))                                  \
    X(int, SSL_write, (struct ssl_st * ssl, const void *from, int length))                         \
    X(int, SSL_get_error, (const struct ssl_st *ssl, int result))                                  \
    X(const struct evp_md_st *, EVP_sha256, (void))                                                \
    X(unsigned char *, HMAC,                                                                       \
      (const struct evp_md_st *kind, const void *key, int key_length, const unsigned char *bytes,  \
       size_t length, unsigned char *to, unsigned int *written))

typedef struct irx__openssl {
#define X(type, name, arguments) type(*name) arguments;
    IRX_OPENSSL_MAP(X)
#undef X
} irx__openssl;

/* The version that is used, "3.0.11" say; null before a first use of the system's. Any thread. */
const char *irx__openssl_version(void);

/* Finds it once; null with IRX_EUNSUPPORTED and the package to install in *error. The table lives as
 * long as the process. Any thread. */
const irx__openssl *irx__openssl_load(irx_error *error);

#endif
