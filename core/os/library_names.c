/* Decides under which names OpenSSL 3 and libpq are looked for. macOS ships neither, and its loader
 * does not search the directories of package managers. */
#include "os/library_names.h"

#include "os/file.h"

/* The first that exists, or else the last, which the loader searches for. */
static const char *choose(const char *const *names)
{
    while (names[1] && !irx__file_allows(names[0], IRX__FILE_READ)) {
        names++;
    }
    return names[0];
}

const char *irx__library_libssl(void)
{
    static const char *const names[] = {
#if defined(IRX_OS_WINDOWS)
        "libssl-3-x64.dll",
#elif defined(IRX_OS_DARWIN)
#ifdef __aarch64__
        "/opt/homebrew/opt/openssl@3/lib/libssl.3.dylib",
#endif
        "/usr/local/opt/openssl@3/lib/libssl.3.dylib", "/opt/local/lib/libssl.3.dylib",
        "libssl.3.dylib",
#else
        "libssl.so.3",
#endif
        NULL};
    return choose(names);
}

const char *irx__library_libpq(void)
{
    static const char *const names[] = {
#if defined(IRX_OS_WINDOWS)
        "libpq.dll",
#elif defined(IRX_OS_DARWIN)
#ifdef __aarch64__
        "/opt/homebrew/opt/libpq/lib/libpq.5.dylib",
#endif
        "/usr/local/opt/libpq/lib/libpq.5.dylib",
        "/Applications/Postgres.app/Contents/Versions/latest/lib/libpq.5.dylib", "libpq.5.dylib",
#else
        "libpq.so.5",
#endif
        NULL};
    return choose(names);
}
