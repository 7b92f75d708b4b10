/* Lets every cmocka program run only the cases that $INTERREX_CASE names, with * and ? as wildcards. */
#include "cmocka_all.h"

#include <stdlib.h>

void select_cases(void);

__attribute__((constructor)) void select_cases(void)
{
    const char *pattern = getenv("INTERREX_CASE");
    if (pattern && *pattern) {
        cmocka_set_test_filter(pattern);
    }
}
