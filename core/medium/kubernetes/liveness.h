/* Liveness Leases. Every member watches every row, so renewals of rows cost the square of the members.
 * In a large election a member therefore renews a second Lease, which nobody watches and one other
 * member checks. Its row gets a long duration. */
#ifndef IRX_KUBE_LIVENESS_H
#define IRX_KUBE_LIVENESS_H

#include "medium/kubernetes/rows.h"

/* The liveness Lease of the member whose row has that uid: the caller's to free, and null without
 * memory. */
char *irx__kube_liveness_print(const irx__kube_names *names, irx_id session, const char *row_uid,
                               int64_t unix_ns);

/* The row whose liveness Lease `checker` has to check, or null. */
irx__kube_sight *irx__kube_liveness_next(const irx__kube_rows *rows, irx_id checker);

/* Takes the result of a check that was due. `object` is null if there is no such Lease, and `date_s`
 * is the server's time. Either sets the next check or marks the row as dead. */
void irx__kube_liveness_take(irx__kube_sight *sight, yyjson_val *object, int64_t date_s,
                             int64_t now_ns);

#endif
