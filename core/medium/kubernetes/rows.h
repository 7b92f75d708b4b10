/* The member table, made of Leases: each member has a small one of its own. So members come and go
 * without a write to the election's Lease, which would make its holder's next renewal fail. */
#ifndef IRX_KUBE_ROWS_H
#define IRX_KUBE_ROWS_H

#include "ledger/table.h"
#include "medium/kubernetes/pod.h"

/* A member renews its Lease after so many time-outs, and counts as dead after so many without that. */
enum { IRX__KUBE_RENEW_TIMEOUTS = 2, IRX__KUBE_DEAD_TIMEOUTS = 6 };

/* With more members than this, each proves that it lives by a second Lease: see liveness.h. */
enum { IRX__KUBE_FEW = 8 };

typedef struct irx__kube_liveness {
    int64_t lasts_ns; /* without a renewal; 0: the member renews only its row */
    int64_t check_ns; /* when that has passed, unless it was renewed */
    char version[40]; /* at the last check; empty: there was no such Lease */
} irx__kube_liveness;

/* A member's Lease as it was seen last. Times are by our boot clock. */
typedef struct irx__kube_sight {
    irx_id session;
    char version[40];
    int64_t seen_ns;
    int64_t dead_ns; /* unless there is another version by then */
    irx__kube_liveness liveness;
} irx__kube_sight;

/* All zero is an empty one. */
typedef struct irx__kube_rows {
    irx__table table;
    irx__kube_sight *sights; /* one for each row, in any order */
} irx__kube_rows;

/* Reads a member's Lease into an empty table, which is to be freed. False for any other object. */
bool irx__kube_row_read(yyjson_val *object, const irx__kube_names *names, irx__table *one);
/* The Lease of the one member in this table, for an election of so many `members`: the caller's to
 * free, and null without memory. */
char *irx__kube_row_print(const irx__table *one, const irx__kube_names *names,
                          const irx__kube_pod *owner, size_t members, int64_t timeout_ns,
                          int64_t unix_ns);
/* The patch that renews it; likewise. */
char *irx__kube_row_print_renewal(size_t members, int64_t timeout_ns, int64_t unix_ns);
/* How long before `date_s` that Lease was last written, at least. Both times are the server's, in Unix
 * seconds. 0 if that is unknown. */
int64_t irx__kube_row_age_ns(yyjson_val *object, int64_t date_s);

/* Adds or replaces the row that was read from `object`. Without memory all stays as it was. */
void irx__kube_rows_put(irx__kube_rows *rows, const irx__table *one, yyjson_val *object,
                        int64_t now_ns);
/* Notes a version of a row's Lease, and nothing of the member that it describes. */
void irx__kube_sight_take(irx__kube_sight *sight, yyjson_val *object, int64_t now_ns);
void irx__kube_rows_remove(irx__kube_rows *rows, irx_id session);
/* Null where that member has no row. */
irx__kube_sight *irx__kube_rows_find(const irx__kube_rows *rows, irx_id session);
void irx__kube_rows_free(irx__kube_rows *rows);

#endif
