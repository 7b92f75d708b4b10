/* Checks a list of partitions, names their elections, and maps keys to them. */
#include "partitions/list.h"

#include "base/digits.h"
#include "base/error.h"
#include "base/utf8.h"
#include "interrex.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const char KEY[] = "partitions";

enum { DIGITS_MAX = 24 };

static const char *name_of(const irx__partition_list *list, size_t index, char digits[DIGITS_MAX])
{
    if (list->names) {
        return list->names[index];
    }
    snprintf(digits, DIGITS_MAX, "%zu", index);
    return digits;
}

static int check_name(const char *group, const char *name, size_t index, irx_error *error)
{
    const size_t length = name ? strlen(name) : 0;
    if (length == 0 || !irx__is_printable(name, length)) {
        return irx__error_option(error, KEY, NULL,
                                 "has an invalid name at index %zu: a name must be printable UTF-8 "
                                 "text, and not empty",
                                 index);
    }
    if (strlen(group) + 1 + length > IRX_NAME_MAX) {
        return irx__error_option(error, KEY, NULL,
                                 "has a name that is too long at index %zu: with the group's name "
                                 "it may have %d bytes",
                                 index, IRX_NAME_MAX - 1);
    }
    return 0;
}

static int by_text(const void *left, const void *right)
{
    return strcmp(*(const char *const *)left, *(const char *const *)right);
}

static int check_unique(const char *const *names, size_t count, irx_error *error)
{
    const char **sorted = (const char **)malloc(count * sizeof *sorted);
    if (!sorted) {
        return irx__error_set(error, IRX_ENOMEM, "out of memory for the partitions");
    }
    memcpy((void *)sorted, (const void *)names, count * sizeof *sorted);
    qsort((void *)sorted, count, sizeof *sorted, by_text);
    int failed = 0;
    for (size_t i = 1; i < count && !failed; i++) {
        if (strcmp(sorted[i - 1], sorted[i]) == 0) {
            failed = irx__error_option(error, KEY, NULL,
                                       "has \"%s\" twice: the names must be unique", sorted[i]);
        }
    }
    free((void *)sorted);
    return failed;
}

static int check(const char *group, const char *const *names, size_t count, irx_error *error)
{
    char digits[DIGITS_MAX];
    if (count == 0 || count > IRX_PARTITIONS_MAX) {
        return irx__error_option(error, KEY, NULL, "has %zu partitions: it must have 1 to %d",
                                 count, IRX_PARTITIONS_MAX);
    }
    if (!names) {
        snprintf(digits, sizeof digits, "%zu", count - 1);
        return check_name(group, digits, count - 1, error);
    }
    for (size_t i = 0; i < count; i++) {
        const int failed = check_name(group, names[i], i, error);
        if (failed) {
            return failed;
        }
    }
    return check_unique(names, count, error);
}

int irx__partition_list_make(irx__partition_list *list, const char *group, const char *const *names,
                             size_t count, irx_error *error)
{
    *list = (irx__partition_list){.count = count, .digest = IRX__FNV1A};
    const int failed = check(group, names, count, error);
    if (failed) {
        return failed;
    }
    list->names = names ? calloc(count, sizeof *list->names) : NULL;
    if (names && !list->names) {
        return irx__error_set(error, IRX_ENOMEM, "out of memory for the partitions");
    }
    for (size_t i = 0; i < count; i++) {
        char digits[DIGITS_MAX];
        if (names) {
            memcpy(list->names[i], names[i], strlen(names[i]) + 1);
        }
        const char *name = name_of(list, i, digits);
        list->digest = irx__fnv1a(list->digest, name, strlen(name) + 1);
    }
    return 0;
}

void irx__partition_list_free(irx__partition_list *list)
{
    free(list->names);
    list->names = NULL;
}

void irx__partition_election(const irx__partition_list *list, const char *group, size_t index,
                             char name[IRX_NAME_MAX + 1])
{
    char digits[DIGITS_MAX];
    const char *own = name_of(list, index, digits);
    const size_t length = strlen(group);
    memcpy(name, group, length + 1);
    name[length] = '/';
    memcpy(name + length + 1, own, strlen(own) + 1);
}

/* CRC-32 as in zlib. Stored checkpoints depend on it, so it can never change. */
size_t irx_partition_of(const void *key, size_t length, size_t count)
{
    uint32_t crc = UINT32_MAX;
    for (size_t i = 0; i < length; i++) {
        crc ^= ((const unsigned char *)key)[i];
        for (int bit = 0; bit < 8; bit++) {
            crc = crc >> 1 ^ (crc & 1 ? UINT32_C(0xedb88320) : 0);
        }
    }
    return count == 0 ? 0 : (uint32_t)~crc % count;
}
