/* A transaction of etcd, as its JSON gateway takes it: conditions, what is done if all of them hold,
 * and what is done otherwise. Each is one moment of the whole cluster. */
#ifndef IRX_ETCD_TXN_H
#define IRX_ETCD_TXN_H

#include "interrex_types.h"
#include "os/libc.h"

#include <stdio.h>

enum { IRX__ETCD_KEY_MAX = IRX_NAMESPACE_MAX + IRX_NAME_MAX + 32 };

typedef struct irx__etcd_bytes {
    const void *at;
    size_t length;
} irx__etcd_bytes;

/* The body of a request while it is written: conditions first, then changes and questions. */
typedef struct irx__etcd_txn {
    FILE *to;
    char *text; /* once it is ended */
    size_t length;
    unsigned part;
    unsigned items; /* of that part */
    bool failed;    /* memory was out for a part of it */
} irx__etcd_txn;

/* False without memory. */
bool irx__etcd_txn_begin(irx__etcd_txn *txn);
/* Its text is the caller's to free; false without memory. */
bool irx__etcd_txn_end(irx__etcd_txn *txn);

/* The key was last written at this revision; 0: there is none. */
void irx__etcd_if_revision(irx__etcd_txn *txn, const char *key, int64_t revision);
void irx__etcd_if_exists(irx__etcd_txn *txn, const char *key, bool exists);

/* The conditions are complete, as they are with the first change or question. */
void irx__etcd_then(irx__etcd_txn *txn);
/* What follows is done where a condition does not hold. */
void irx__etcd_else(irx__etcd_txn *txn);

/* A transaction as an item of another, to which nothing is added until irx__etcd_unnest. */
irx__etcd_txn irx__etcd_nest(irx__etcd_txn *txn);
void irx__etcd_unnest(irx__etcd_txn *txn, const irx__etcd_txn *inner);

/* `lease` 0: none. */
void irx__etcd_put(irx__etcd_txn *txn, const char *key, irx__etcd_bytes value, int64_t lease);
void irx__etcd_delete(irx__etcd_txn *txn, const char *key);

/* Only if it was written after this revision; 0: in any case. */
void irx__etcd_get(irx__etcd_txn *txn, const char *key, int64_t after);
/* The names of all keys that begin so. */
void irx__etcd_list(irx__etcd_txn *txn, const char *prefix);
/* The first keys with this prefix that follow the key `after`, and their values. */
void irx__etcd_get_page(irx__etcd_txn *txn, const char *prefix, const char *after, size_t limit);

/* The body of a request for two watches, which is no transaction: of all changes under one prefix, and
 * of deletions under another. The caller frees it; false without memory. */
enum { IRX__ETCD_WATCHES = 2 };
bool irx__etcd_watch_body(const char *changed, const char *deleted, char **text, size_t *length);

#endif
