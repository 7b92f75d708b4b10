/* Whatever a store holds as a meta, reading its preference must stay within it. The same bytes as an
 * application's meta must come back whole, with that preference and with none. */
#include "engine/preference.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length);

static bool comes_back(irx__preference preference, const uint8_t *bytes, size_t length)
{
    char meta[IRX_META_MAX];
    size_t own;
    memcpy(meta, bytes, length);
    const size_t stored = irx__preference_append(preference, meta, length);
    return irx__preference_equals(irx__preference_read(meta, stored, &own), preference) &&
           own == length && memcmp(meta, bytes, length) == 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length)
{
    size_t own;
    const irx__preference preference = irx__preference_read((const char *)bytes, length, &own);
    if (own > length) {
        abort();
    }
    if (length > 0 && length <= IRX_META_MAX - IRX__PREFERENCE_BYTES &&
        !(comes_back(preference, bytes, length) &&
          comes_back((irx__preference){0}, bytes, length))) {
        abort();
    }
    return 0;
}
