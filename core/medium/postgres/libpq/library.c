/* Fills the table of libpq's functions: with those that are linked in, or with the system's. Decides
 * what a person is told who lacks it. */
#include "medium/postgres/libpq/library.h"

#include "base/error.h"
#include "os/library.h"
#include "os/library_names.h"

#include <pthread.h>
#include <stdio.h>
#include <string.h>

static pthread_once_t once = PTHREAD_ONCE_INIT;
static char version[16];
static const char *_Atomic loaded_version; /* null until a library is there */
static char why[160];

#ifdef IRX_STATIC_LIBPQ

#define X(type, name, arguments) extern type PQ##name arguments;
IRX_LIBPQ_MAP(X)
#undef X
extern int SSL_pending(const void *ssl);

#define X(type, name, arguments) .name = PQ##name,
static const irx__libpq library = {IRX_LIBPQ_MAP(X).ssl_pending = SSL_pending};
#undef X

static bool fill(void)
{
    return true;
}

#else

static irx__libpq library;

static bool fill(void)
{
#define X(type, name, arguments) {"PQ" #name, &library.name},
    static const irx__symbol symbols[] = {IRX_LIBPQ_MAP(X)};
#undef X
    void *handle = irx__library_load(irx__library_libpq(), "12", symbols,
                                     sizeof symbols / sizeof symbols[0], why, sizeof why);
    if (!handle) {
        return false;
    }
    void *pending = irx__library_symbol(handle, "SSL_pending");
    memcpy(&library.ssl_pending, &pending, sizeof pending);
    return true;
}

#endif

static void load(void)
{
    if (fill()) {
        int number = library.libVersion(); /* 150014 is 15.14 */
        snprintf(version, sizeof version, "%d.%d", number / 10000, number % 10000);
        loaded_version = version;
    }
}

const char *irx__libpq_version(void)
{
#ifdef IRX_STATIC_LIBPQ
    pthread_once(&once, load);
#endif
    return loaded_version;
}

const irx__libpq *irx__libpq_load(irx_error *error)
{
    pthread_once(&once, load);
    if (!loaded_version) {
        irx__error_set(
            error, IRX_EUNSUPPORTED,
            "postgres:// needs libpq, the PostgreSQL client library: install the package libpq5 "
            "(Debian, Ubuntu) or libpq (Alpine, Homebrew), and restart (%s)",
            why);
        return NULL;
    }
    return &library;
}
