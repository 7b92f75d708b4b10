/* Whatever text a store holds, reading it as a record or a member table must not crash, leak or read past
 * an end, and what was read must come back the same after it was printed. */
#include "medium/document/document.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length);

static char *reprint_record(irx__span text, size_t *length)
{
    irx_record record;
    irx__document_leases leases;
    const bool ours =
        irx__document_read_record(text, &record, &leases) == 0 && record.format <= IRX_FORMAT;
    return ours ? irx__document_print_record(&record, leases, length) : NULL;
}

static char *reprint_table(irx__span text, size_t *length)
{
    irx__table table = {0};
    const bool ours = irx__document_read_table(text, &table) == 0;
    char *printed = ours ? irx__document_print_table(&table, length) : NULL;
    irx__table_free(&table);
    return printed;
}

static void check(irx__span text, char *(*reprint)(irx__span text, size_t *length))
{
    size_t length = 0;
    char *once = reprint(text, &length);
    char *twice = once ? reprint((irx__span){once, length}, &length) : NULL;
    if (once && (!twice || strcmp(once, twice) != 0)) {
        abort();
    }
    free(once);
    free(twice);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length)
{
    check((irx__span){(const char *)bytes, length}, reprint_record);
    check((irx__span){(const char *)bytes, length}, reprint_table);
    return 0;
}
