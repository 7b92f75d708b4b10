/* A card is what a member of a group says about itself. It is that member's meta, as JSON. */
#ifndef IRX_PARTITIONS_CARD_H
#define IRX_PARTITIONS_CARD_H

#include "partitions/list.h"
#include "partitions/set.h"

enum { IRX__DOWN_MAX = 48, IRX__CARD_MAX = IRX_META_MAX - 32 /* leaves room for a preference */ };

/* A report that a member has stopped answering. It holds until that member begins another life. */
typedef struct irx__down {
    uint64_t session; /* its low half */
    uint32_t life;
} irx__down;

typedef struct irx__card {
    size_t count; /* of partitions */
    uint64_t digest;
    uint32_t weight;
    uint32_t life;
    irx__set claims;
    irx__set leads;
    size_t down_count;
    irx__down down[IRX__DOWN_MAX];
} irx__card;

/* Returns the length. The names are included if they are few, for those who show the group. */
size_t irx__card_print(const irx__card *card, const irx__partition_list *list,
                       char text[IRX__CARD_MAX]);
/* False for anything that is no card. Unknown keys are ignored. */
bool irx__card_read(const char *text, size_t length, irx__card *card);

bool irx__card_reports(const irx__card *card, irx_id session, uint32_t life);

#endif
