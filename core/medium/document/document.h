/* An election as JSON, for stores that are databases of somebody else's: a text for the record and
 * one for the member table. People may read them there. */
#ifndef IRX_DOCUMENT_H
#define IRX_DOCUMENT_H

#include "base/digits.h"
#include "ledger/table.h"

/* The leases of etcd that a record names: a marker, or a beacon with what belongs to it, or nothing. */
typedef struct irx__document_leases {
    irx_id marker;
    irx_id beacon;
    int64_t beacon_s;  /* the TTL of the beacon's lease */
    int64_t stopwatch; /* the id of a lease; 0: none */
} irx__document_leases;

/* Both are the caller's to free, and null without memory. */
char *irx__document_print_record(const irx_record *record, irx__document_leases leases,
                                 size_t *length);
char *irx__document_print_table(const irx__table *table, size_t *length);

/* IRX_EFOREIGN where the text is not ours. A record of a newer format is read as far as its fields
 * are known, with its format number. If `leases` is null, one that names a beacon counts as newer. */
int irx__document_read_record(irx__span text, irx_record *record, irx__document_leases *leases);
/* *table is empty before, and is left as it was unless the answer is 0. IRX_EFOREIGN, IRX_ENOMEM. */
int irx__document_read_table(irx__span text, irx__table *table);

#endif
