/* An election's record as a Lease, which electors of other libraries read and write, too. */
#ifndef IRX_KUBE_LEASE_H
#define IRX_KUBE_LEASE_H

#include "ledger/ledger.h"
#include "medium/kubernetes/object.h"

/* An API server has no identity that a namespace's Role could read, so its epoch is always this one.
 * A Lease that can't be trusted has another: the engine waits for a hold before it claims that. */
#define IRX__KUBE_EPOCH ((irx_id){0, 1})

/* All zero is a Lease that does not exist. */
typedef struct irx__kube_lease {
    yyjson_val *object;
    irx__ledger ledger;
    uint64_t our_term; /* the last that a member of Interrex had of it; 0: none */
} irx__kube_lease;

/* `highest_term` is the greatest our_term that the reader has seen before. *lease refers to `object`.
 * Returns null, or why this Lease must be left alone, and what to do about it. */
const char *irx__kube_lease_read(yyjson_val *object, uint64_t highest_term, irx__kube_lease *lease);

/* The ledger after this operation, and its outcome. *changed: the Lease has to be written. */
irx_outcome irx__kube_lease_apply(const irx__kube_lease *lease, const irx_op *op,
                                  const irx__ledger_facts *facts, irx__ledger *after,
                                  bool *changed);

/* The version that follows `lease`, where `op` has made `record` of it. `unix_ns` must go on steadily
 * within a term. The text is the caller's to free, and null without memory. */
char *irx__kube_lease_print(const irx__kube_lease *lease, const irx__kube_names *names,
                            const irx_op *op, const irx_record *record, int64_t unix_ns);

/* The published value, which is the caller's to free. Null where it is damaged, or without memory. */
void *irx__kube_lease_value(const irx__kube_lease *lease, size_t *length);

/* The last holder that a member released or replaced, as irx_seat.former has it; all zero: none. */
irx_leader irx__kube_lease_former(const irx__kube_lease *lease);

/* True if another elector has taken or released the Lease, and has kept the label of our last renewal. */
bool irx__kube_lease_is_mislabelled(const irx__kube_lease *lease);

#endif
