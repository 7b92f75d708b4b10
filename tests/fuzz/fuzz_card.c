/* Whatever a member has as its meta, reading it as a card must not crash, and a card must come back
 * the same after it was printed. */
#include "partitions/card.h"

#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length);

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length)
{
    irx__card card, again;
    char text[IRX__CARD_MAX], twice[IRX__CARD_MAX];
    if (!irx__card_read((const char *)bytes, length, &card)) {
        return 0;
    }
    const irx__partition_list list = {.count = card.count};
    length = irx__card_print(&card, &list, text);
    if (!irx__card_read(text, length, &again) || irx__card_print(&again, &list, twice) != length ||
        memcmp(text, twice, length) != 0) {
        abort();
    }
    return 0;
}
