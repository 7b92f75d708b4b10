/* Whatever a store holds as a page of the job ledger, reading it must not crash, leak or read past an
 * end, and what was read must come back the same after it was printed. */
#include "ticks/state/state.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length);

static char *reprint(irx__ticks *ticks, const char *text, size_t *length)
{
    irx__page *page = &ticks->pages[0];
    const bool is_ledger = irx__page_load(ticks, page, text, *length) && !page->is_foreign;
    return is_ledger ? irx__page_print(ticks, page, length) : NULL;
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length)
{
    irx__ticks *ticks = irx__ticks_new(&(irx__tick_port){0}, SIZE_MAX);
    char *once = reprint(ticks, (const char *)bytes, &length);
    char *twice = once ? reprint(ticks, once, &length) : NULL;
    if (once && (!twice || strcmp(once, twice) != 0)) {
        abort();
    }
    free(once);
    free(twice);
    irx__ticks_free(ticks, NULL);
    return 0;
}
