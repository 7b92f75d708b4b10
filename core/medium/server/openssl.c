/* Fills the table of OpenSSL's functions: with those that are linked in, or with the system's.
 * Decides how the library begins its life in a process that may have others of its kind. */
#include "medium/server/openssl.h"

#include "base/error.h"
#include "os/library.h"
#include "os/library_names.h"

#include <pthread.h>
#include <stdbool.h>

/* OpenSSL's own numbers, which are part of its binary interface. */
enum { INIT_NO_LOAD_CONFIG = 0x80, INIT_NO_ATEXIT = 0x80000, VERSION_STRING = 6 };

static pthread_once_t once = PTHREAD_ONCE_INIT;
static const char *_Atomic version; /* null until it is there */
static char why[160];

#ifdef IRX_STATIC_OPENSSL

#define X(type, name, arguments) extern type name arguments;
IRX_OPENSSL_MAP(X)
#undef X

#define X(type, name, arguments) .name = name,
static const irx__openssl library = {IRX_OPENSSL_MAP(X)};
#undef X

/* A configuration of the system's is not meant for a library that is not. */
enum { INIT = INIT_NO_LOAD_CONFIG | INIT_NO_ATEXIT };

static bool fill(void)
{
    return true;
}

const char *irx__openssl_version(void)
{
    return OpenSSL_version(VERSION_STRING);
}

#else

static irx__openssl library;

/* The system's configuration holds for the system's library. Python may use the same one, and its
 * first user settles for all of them whether it is read. */
enum { INIT = INIT_NO_ATEXIT };

static bool fill(void)
{
#define X(type, name, arguments) {#name, &library.name},
    static const irx__symbol symbols[] = {IRX_OPENSSL_MAP(X)};
#undef X
    return irx__library_load(irx__library_libssl(), "3.0", symbols,
                             sizeof symbols / sizeof symbols[0], why, sizeof why);
}

const char *irx__openssl_version(void)
{
    return version;
}

#endif

static void load(void)
{
    /* Without a clean-up at exit: connections live until the process has ended. */
    if (fill() && library.OPENSSL_init_ssl(INIT, NULL)) {
        version = library.OpenSSL_version(VERSION_STRING);
    }
}

const irx__openssl *irx__openssl_load(irx_error *error)
{
    pthread_once(&once, load);
    if (!version) {
        irx__error_set(error, IRX_EUNSUPPORTED,
                       "TLS needs OpenSSL 3: install the package libssl3 (Debian, Ubuntu, Alpine) "
                       "or openssl@3 (Homebrew), and restart (%s)",
                       why[0] ? why : "initialization failed");
        return NULL;
    }
    return &library;
}
