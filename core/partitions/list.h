/* A group's partitions: numbered from 0, or named. */
#ifndef IRX_PARTITIONS_LIST_H
#define IRX_PARTITIONS_LIST_H

#include "interrex_types.h"

typedef struct irx__partition_list {
    size_t count;
    uint64_t digest;                 /* of the names, in their order */
    char (*names)[IRX_NAME_MAX + 1]; /* null: numbered */
} irx__partition_list;

/* Checks and copies the names, which may be null. 0, IRX_ECONFIG or IRX_ENOMEM. */
int irx__partition_list_make(irx__partition_list *list, const char *group, const char *const *names,
                             size_t count, irx_error *error);
void irx__partition_list_free(irx__partition_list *list);

/* The name of a partition's election: "<group>/<partition>". */
void irx__partition_election(const irx__partition_list *list, const char *group, size_t index,
                             char name[IRX_NAME_MAX + 1]);

#endif
