/* Prints which of OpenSSL and libpq the core cannot load on this machine, for packaging/native.sh.
 * It uses the core's own names and loader, so that the two cannot disagree. */
#include "os/library.h"
#include "os/library_names.h"

#include <stdio.h>

int main(void)
{
    char why[256];
    if (!irx__library_open(irx__library_libssl(), why, sizeof why)) {
        puts("OpenSSL");
    }
    if (!irx__library_open(irx__library_libpq(), why, sizeof why)) {
        puts("libpq");
    }
    return 0;
}
