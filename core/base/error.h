/* Filling an irx_error, and random ids. */
#ifndef IRX_ERROR_H
#define IRX_ERROR_H

#include "interrex_types.h"
#include "os/random.h"

/* Formats into *error (null is fine) and returns `code`, so that a caller can `return
 * irx__error_set(…)`. */
int irx__error_set(irx_error *error, int code, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* Fills *error (null is fine) for the option of this key, a static text, and returns IRX_ECONFIG.
 * `value`: what it was given; null where the rule says all: "has 4097 bytes: at most 4096 fit". Else
 * the rule follows a colon: "it must be true or false". It names no option and no function, which
 * are called otherwise in other languages. */
int irx__error_option(irx_error *error, const char *key, const char *value, const char *rule, ...)
    __attribute__((format(printf, 4, 5)));

/* Fills *error for a failed system call: IRX_EFULL (no room), IRX_EUNAVAILABLE (read-only, no
 * right), IRX_ENOMEM or IRX_ESYSTEM, with what was being done, the path and errno's own words.
 * Returns the code. */
int irx__error_system(irx_error *error, int number, const char *doing, const char *where,
                      const char *file);

irx_id irx__random_id(void);

#endif
