/* An election as JSON, for stores that are databases of somebody else's: a text for the record and
 * one for the member table. People may read them there. */
#ifndef IRX_DOCUMENT_H
#define IRX_DOCUMENT_H

#include "base/digits.h"
#include "ledger/table.h"

/* Both are the caller's to free, and null without memory. Only etcd has a `marker`. */
char *irx__document_print_record(const irx_record *record, irx_id marker, size_t *length);
char *irx__document_print_table(const irx__table *table, size_t *length);

/* IRX_EFOREIGN where the text is not ours. A record of a newer format is read as far as its fields
 * are known, with its format number. `marker` may be null. */
int irx__document_read_record(irx__span text, irx_record *record, irx_id *marker);
/* *table is empty before, and is left as it was unless the answer is 0. IRX_EFOREIGN, IRX_ENOMEM. */
int irx__document_read_table(irx__span text, irx__table *table);

#endif
