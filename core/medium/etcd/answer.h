/* What etcd answers by its JSON gateway. */
#ifndef IRX_ETCD_ANSWER_H
#define IRX_ETCD_ANSWER_H

#include "base/digits.h"

#include <yyjson/yyjson.h>

/* An error: what it means for the request that it answers. */
typedef enum irx__etcd_meaning {
    IRX_ETCD_REFUSED,  /* surely nothing was applied */
    IRX_ETCD_UNCLEAR,  /* it may have been */
    IRX_ETCD_LOGIN,    /* REFUSED, and whom we logged in as counts no longer */
    IRX_ETCD_NAMELESS, /* REFUSED, because authentication is on and we have not logged in */
    IRX_ETCD_AUTH_OFF, /* REFUSED: a login, while authentication is off */
    IRX_ETCD_TOO_MANY, /* REFUSED, and a transaction of fewer items may do better */
    IRX_ETCD_AILING    /* UNCLEAR, and another member of the cluster may do better */
} irx__etcd_meaning;

typedef struct irx__etcd_answer {
    yyjson_doc *document;
    yyjson_val *root;
    irx_id cluster;   /* as every answer says it; none: this one does not */
    int64_t revision; /* of the store, likewise; 0 */
    size_t first;     /* the item of a transaction from which questions are counted */
} irx__etcd_answer;

/* A value with its revision, as one of a transaction's questions was answered. */
typedef struct irx__etcd_found {
    size_t count; /* keys that there are, whether they are told or not */
    bool told;    /* what follows */
    int64_t revision;
    char *value; /* the caller's to free, with a zero at its end; null where memory is out */
    size_t length;
} irx__etcd_found;

/* Reads an answer, which is to be freed if this returns 0. Otherwise *error has what it says, and
 * *meaning what follows from it. */
int irx__etcd_read(const char *shown, unsigned status, const char *body, size_t length,
                   irx__etcd_answer *answer, irx__etcd_meaning *meaning, irx_error *error);
void irx__etcd_answer_free(irx__etcd_answer *answer);

/* Texts and numbers as the gateway has them: a number is a text, and what is not said is 0. */
irx__span irx__etcd_text(yyjson_val *object, const char *name);
int64_t irx__etcd_number(yyjson_val *object, const char *name);

/* Were the conditions of the transaction met? */
bool irx__etcd_succeeded(const irx__etcd_answer *answer);
/* The answer to the nested transaction that is its first item; without a root where that is none. It
 * is not to be freed. */
irx__etcd_answer irx__etcd_nested(const irx__etcd_answer *answer);
/* What its question number `index` found; false where it did not ask one. */
bool irx__etcd_find(const irx__etcd_answer *answer, size_t index, irx__etcd_found *found);
/* The same, but a value of this revision is not told. */
bool irx__etcd_find_newer(const irx__etcd_answer *answer, size_t index, int64_t known,
                          irx__etcd_found *found);
/* The whole answer to question number `index`, or null. */
yyjson_val *irx__etcd_range(const irx__etcd_answer *answer, size_t index);
/* How many keys question number `index` lists. */
size_t irx__etcd_listed(const irx__etcd_answer *answer, size_t index);
/* Calls `each` with what follows the prefix in each of them. False where any is missing or could not
 * be read. */
bool irx__etcd_each(const irx__etcd_answer *answer, size_t index, size_t prefix_length,
                    void (*each)(void *owner, irx__span rest), void *owner);

/* The bytes that a text in base64 means, with a zero behind them; null without memory, or where it
 * means none. */
char *irx__etcd_bytes_of(irx__span letters, size_t *length);

#endif
