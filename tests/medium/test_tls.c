/* A session of TLS without any socket: a server of OpenSSL's in this program talks to it, and what
 * either says arrives in whatever pieces a case wants. */
#include "cmocka_all.h"
#include "medium/server/openssl.h"
#include "medium/server/tls.h"
#include "source_dir.h"
#include "temp.h"

#include <dlfcn.h>
#include <stdio.h>
#include <string.h>

/* What a server needs beside the table of those that a client does. */
#define SERVER_MAP(X)                                                                              \
    X(const struct ssl_method_st *, TLS_server_method, (void))                                     \
    X(int, SSL_CTX_use_certificate_file,                                                           \
      (struct ssl_ctx_st * context, const char *file, int kind))                                   \
    X(int, SSL_CTX_use_PrivateKey_file, (struct ssl_ctx_st * context, const char *file, int kind)) \
    X(void, SSL_set_accept_state, (struct ssl_st * ssl))                                           \
    X(int, SSL_key_update, (struct ssl_st * ssl, int kind))                                        \
    X(int, SSL_renegotiate, (struct ssl_st * ssl))                                                 \
    X(int, SSL_session_reused, (const struct ssl_st *ssl))

#define X(type, name, arguments) static type(*name) arguments;
SERVER_MAP(X)
#undef X

enum { PEM = 1, CTRL_MOST_VERSION = 124, VERSION_1_2 = 0x303, UPDATE_BOTH = 1, PIECE_MAX = 40000 };

static const irx__openssl *openssl;
static char directory[TEMP_PATH_MAX];
static irx__access access;
static irx__tls_client *client;
static struct ssl_ctx_st *context;

typedef struct server {
    struct ssl_st *ssl;
    struct bio_st *in, *out;
} server;

/* ---- both sides ------------------------------------------------------------------------------ */

static int prepare(void **state)
{
    (void)state;
    char path[TEMP_PATH_MAX + 16];
    temp_make(directory);
    temp_shell("%s/tests/support/certificates %s", INTERREX_SOURCE_DIR, directory);
    openssl = irx__openssl_load(NULL);
    assert_non_null(openssl);
    void *library = dlopen("libssl.so.3", RTLD_NOW);
#define X(type, name, arguments)                                                                   \
    *(void **)&name = dlsym(library, #name);                                                       \
    assert_non_null(name);
    SERVER_MAP(X)
#undef X
    context = openssl->SSL_CTX_new(TLS_server_method());
    snprintf(path, sizeof path, "%s/server.pem", directory);
    assert_int_equal(SSL_CTX_use_certificate_file(context, path, PEM), 1);
    snprintf(path, sizeof path, "%s/key.pem", directory);
    assert_int_equal(SSL_CTX_use_PrivateKey_file(context, path, PEM), 1);
    snprintf(path, sizeof path, "%s/ca.pem", directory);
    access.tls_verify = true;
    assert_true(irx__shared_text_set(&access.tls_ca, path));
    return 0;
}

static int end(void **state)
{
    (void)state;
    openssl->SSL_CTX_free(context);
    irx__access_drop(&access);
    temp_remove(directory);
    return 0;
}

static int open_client(void **state)
{
    (void)state;
    irx_error error;
    return irx__tls_client_open(&access, "localhost", &client, &error);
}

static int close_client(void **state)
{
    (void)state;
    irx__tls_client_close(client);
    return 0;
}

static server answer(void)
{
    server s = {openssl->SSL_new(context), openssl->BIO_new(openssl->BIO_s_mem()),
                openssl->BIO_new(openssl->BIO_s_mem())};
    openssl->SSL_set_bio(s.ssl, s.in, s.out);
    SSL_set_accept_state(s.ssl);
    return s;
}

static void hear(server *s, irx__tls *tls)
{
    const void *bytes;
    size_t length = irx__tls_outgoing(tls, &bytes);
    if (length > 0) {
        openssl->BIO_write(s->in, bytes, (int)length);
        irx__tls_sent(tls, length);
    }
}

/* Hands over what the server said, `piece` bytes at a time, and has the client look at each; the
 * number of bytes that it read, -1 where it refused. */
static ssize_t speak(server *s, irx__tls *tls, int piece, bool *shaken, char *to)
{
    char bytes[PIECE_MAX];
    irx_error error;
    ssize_t total = 0;
    for (int length; (length = openssl->BIO_read(s->out, bytes, piece)) > 0;) {
        assert_true(irx__tls_received(tls, bytes, (size_t)length));
        if (!*shaken) {
            int done = irx__tls_shake(tls, &error);
            *shaken = done == 1;
            if (done < 0) {
                return -1;
            }
        }
        for (ssize_t read = *shaken; read > 0;) {
            read = irx__tls_read(tls, to + total, PIECE_MAX - (size_t)total, &error);
            assert_true(read >= 0);
            total += read;
        }
    }
    return total;
}

/* A connection on which both sides agreed, everything arriving in such pieces. */
static irx__tls *meet(server *s, int piece)
{
    irx__tls *tls = NULL;
    irx_error error;
    bool shaken = false;
    char nothing[PIECE_MAX];
    *s = answer();
    assert_int_equal(irx__tls_open(client, &tls, &error), 0);
    assert_int_equal(irx__tls_shake(tls, &error), 0);
    for (int turn = 0; turn < 4; turn++) {
        hear(s, tls);
        openssl->SSL_do_handshake(s->ssl);
        assert_int_equal(speak(s, tls, piece, &shaken, nothing), 0);
    }
    assert_true(shaken);
    return tls;
}

/* `text` in both directions. */
static void talk(server *s, irx__tls *tls, int piece, const char *text, size_t length)
{
    static char heard[PIECE_MAX];
    irx_error error;
    bool shaken = true;
    assert_int_equal(openssl->SSL_write(s->ssl, text, (int)length), length);
    assert_int_equal(speak(s, tls, piece, &shaken, heard), length);
    assert_memory_equal(heard, text, length);
    assert_int_equal(irx__tls_write(tls, text, length, &error), 0);
    hear(s, tls);
    size_t total = 0;
    for (int read; (read = openssl->SSL_read(s->ssl, heard + total, PIECE_MAX)) > 0;) {
        total += (size_t)read;
    }
    assert_int_equal(total, length);
    assert_memory_equal(heard, text, length);
}

static void leave(server *s, irx__tls *tls)
{
    openssl->SSL_free(s->ssl);
    irx__tls_close(tls);
}

/* ---- cases ----------------------------------------------------------------------------------- */

/* Would break: a record that a packet ends in the middle of, at any byte. */
static void records_in_pieces(void **state)
{
    (void)state;
    static const int pieces[] = {1, 2, 3, 5, 7, 1000, PIECE_MAX};
    static char text[30000]; /* two records */
    memset(text, 'x', sizeof text);
    for (size_t i = 0; i < sizeof pieces / sizeof pieces[0]; i++) {
        server s;
        irx__tls *tls = meet(&s, pieces[i]);
        talk(&s, tls, pieces[i], "+OK\r\n", 5);
        talk(&s, tls, pieces[i], text, sizeof text);
        leave(&s, tls);
    }
}

/* The second connection costs no signatures; one whose session the server forgot is made anew. */
static void a_session_is_resumed(void **state)
{
    (void)state;
    server s;
    irx__tls *tls = meet(&s, PIECE_MAX);
    assert_int_equal(SSL_session_reused(s.ssl), 0);
    leave(&s, tls);
    for (int i = 0; i < 2; i++) {
        tls = meet(&s, PIECE_MAX);
        assert_int_equal(SSL_session_reused(s.ssl), 1);
        talk(&s, tls, PIECE_MAX, "again", 5);
        leave(&s, tls);
    }
}

static bool resumes(void)
{
    server s;
    irx__tls *tls = meet(&s, PIECE_MAX);
    const bool reused = SSL_session_reused(s.ssl);
    leave(&s, tls);
    return reused;
}

/* Would break: a session that keeps a replaced client certificate or CA in force. */
static void a_session_ends_with_its_files(void **state)
{
    (void)state;
    char path[TEMP_PATH_MAX + 16];
    snprintf(path, sizeof path, "%s/client.pem", directory);
    assert_true(irx__shared_text_set(&access.tls_cert, path));
    snprintf(path, sizeof path, "%s/key.pem", directory);
    assert_true(irx__shared_text_set(&access.tls_key, path));
    assert_false(resumes());
    assert_true(resumes());
    temp_shell("cd %s && cp nameless.pem client.pem", directory);
    assert_false(resumes());
    assert_true(resumes());
    temp_shell("cd %s && cat elsewhere.pem >>ca.pem", directory);
    assert_false(resumes());
    assert_true(resumes());
    irx__shared_text_drop(&access.tls_cert);
    irx__shared_text_drop(&access.tls_key);
}

static void keys_are_renewed_in_mid_stream(void **state)
{
    (void)state;
    server s;
    irx__tls *tls = meet(&s, PIECE_MAX);
    for (int i = 0; i < 3; i++) {
        assert_int_equal(SSL_key_update(s.ssl, UPDATE_BOTH), 1);
        talk(&s, tls, 1, "under new keys", 14);
    }
    leave(&s, tls);
}

/* TLS 1.2 lets a server ask for a new handshake, which is refused; the connection lives on. */
static void a_renegotiation_is_declined(void **state)
{
    (void)state;
    server s;
    openssl->SSL_CTX_ctrl(context, CTRL_MOST_VERSION, VERSION_1_2, NULL);
    irx__tls *tls = meet(&s, PIECE_MAX);
    talk(&s, tls, PIECE_MAX, "before", 6);
    assert_int_equal(SSL_renegotiate(s.ssl), 1);
    openssl->SSL_do_handshake(s.ssl);
    char heard[PIECE_MAX];
    bool shaken = true;
    assert_int_equal(speak(&s, tls, PIECE_MAX, &shaken, heard), 0);
    irx_error error;
    assert_int_equal(irx__tls_write(tls, "on", 2, &error), 0);
    leave(&s, tls);
    openssl->SSL_CTX_ctrl(context, CTRL_MOST_VERSION, 0, NULL);
}

/* Whatever comes in the place of a server's word ends the connection, and nothing else. */
static void nonsense_is_refused(void **state)
{
    (void)state;
    unsigned char bytes[600];
    for (unsigned seed = 0; seed < 500; seed++) {
        irx__tls *tls = NULL;
        irx_error error;
        unsigned random = seed;
        for (size_t i = 0; i < sizeof bytes; i++) {
            random = random * 1103515245 + 12345;
            bytes[i] = (unsigned char)(random >> 16);
        }
        if (seed % 2) { /* looks like a record of the handshake */
            memcpy(bytes, "\x16\x03\x03\x00\x40\x02\x00\x00\x3c\x03\x03", 11);
        }
        assert_int_equal(irx__tls_open(client, &tls, &error), 0);
        assert_int_equal(irx__tls_shake(tls, &error), 0);
        assert_true(irx__tls_received(tls, bytes, sizeof bytes));
        int done = irx__tls_shake(tls, &error);
        assert_true(done < 0 && error.text[0] != '\0');
        irx__tls_close(tls);
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, open_client, close_client)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(records_in_pieces),
        TEST(a_session_is_resumed),
        TEST(a_session_ends_with_its_files),
        TEST(keys_are_renewed_in_mid_stream),
        TEST(a_renegotiation_is_declined),
        TEST(nonsense_is_refused),
    };
    return cmocka_run_group_tests(tests, prepare, end);
}
