/* Decides whether this library understands a request. It never ignores an option that is set. */
#include "base/sized.h"

#include "base/error.h"

#include <string.h>

enum { SIZE_MOST = 4096 }; /* a larger size was most likely never initialised */

int irx__sized_read(void *copy, size_t size, size_t first_size, const void *given, irx_error *error)
{
    memset(copy, 0, size);
    if (!given) {
        return irx__error_set(error, IRX_ECONFIG, "the request is missing");
    }
    const size_t given_size = *(const size_t *)given;
    if (given_size < first_size || given_size > SIZE_MOST) {
        return irx__error_set(error, IRX_ECONFIG,
                              "the request's size is %zu: set it to the size of its struct",
                              given_size);
    }
    const unsigned char *bytes = given;
    for (size_t at = size; at < given_size; at++) {
        if (bytes[at] != 0) {
            return irx__error_set(error, IRX_EUNSUPPORTED,
                                  "the request sets an option that this library does not know, at "
                                  "byte %zu: upgrade the library, or leave the option zero",
                                  at);
        }
    }
    memcpy(copy, given, given_size < size ? given_size : size);
    return 0;
}
