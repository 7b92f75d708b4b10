/* Opens libraries with dlopen. A library must never bind to the program's symbols: Node.js contains
 * an OpenSSL, which libpq or libssl would call instead of the one that they were built for. */
#include "os/library.h"

#include "os/platform.h"

#ifdef IRX_OS_POSIX
#include <dlfcn.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdio.h>

#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
#define SANITIZED 1
#elif defined(__has_feature)
#if __has_feature(address_sanitizer) || __has_feature(thread_sanitizer)
#define SANITIZED 1
#endif
#endif

/* A sanitizer replaces functions of the C library and refuses to be bound around. */
#if defined(RTLD_DEEPBIND) && !defined(SANITIZED)
#define FLAGS (RTLD_NOW | RTLD_LOCAL | RTLD_DEEPBIND)
#else
#define FLAGS (RTLD_NOW | RTLD_LOCAL)
#endif

void *irx__library_open(const char *file, char *why, size_t why_size)
{
    void *handle = dlopen(file, FLAGS);
    if (!handle) {
        const char *reason = dlerror();
        snprintf(why, why_size, "%s", reason ? reason : file);
    }
    return handle;
}

void *irx__library_symbol(void *handle, const char *name)
{
    return dlsym(handle, name);
}

/* Without RTLD_LOCAL, macOS would make the module's symbols global. */
void irx__library_pin_self(void)
{
    static atomic_bool is_pinned;
    Dl_info self;
    if (!atomic_exchange(&is_pinned, true) && dladdr(&is_pinned, &self) && self.dli_fname &&
        !dlopen(self.dli_fname, RTLD_LAZY | RTLD_LOCAL | RTLD_NOLOAD | RTLD_NODELETE)) {
        (void)dlerror(); /* an executable: the application must not find this error */
    }
}
#endif
