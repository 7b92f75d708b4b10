/* Decides how an election lies in the document: as this library has it in memory, since all who
 * read it run on this host; the file's title tells other layouts apart. Pure: it must never touch a
 * file, nor trust a length. */
#include "medium/file/document.h"

#include <stdlib.h>
#include <string.h>

/* Behind it: the rows, their metas, the value. */
typedef struct section {
    uint64_t size; /* of all of it */
    irx__file_key key;
    irx__ledger ledger;
    uint64_t last_join;
    uint64_t rows;
    uint64_t metas; /* bytes */
    uint64_t value; /* bytes */
} section;

static bool is_sound(const section *head, size_t room)
{
    if (head->size < sizeof *head || head->size > room) {
        return false;
    }
    uint64_t rest = head->size - sizeof *head;
    return head->rows <= rest / sizeof(irx_member) && head->metas <= rest && head->value <= rest &&
           rest == head->rows * sizeof(irx_member) + head->metas + head->value;
}

static int read_section(const section *head, const unsigned char *from, irx__kept *kept)
{
    const char *metas = (const char *)from + head->rows * sizeof(irx_member);
    kept->ledger = head->ledger;
    for (uint64_t i = 0; i < head->rows; i++) {
        irx_member row;
        memcpy(&row, from + i * sizeof row, sizeof row);
        if (row.meta_at > head->metas || row.meta_length > head->metas - row.meta_at) {
            return IRX_EFOREIGN;
        }
        if (irx__table_put(&kept->table, &row, metas + row.meta_at, NULL) != 0) {
            return IRX_ENOMEM;
        }
    }
    kept->table.last_join = head->last_join;
    kept->value_length = head->value;
    kept->value = malloc(head->value + 1);
    if (!kept->value) {
        return IRX_ENOMEM;
    }
    memcpy(kept->value, metas + head->metas, head->value);
    return 0;
}

int irx__document_read(const unsigned char *document, size_t length, const irx__file_key *key,
                       irx__kept *kept, size_t *at, size_t *size)
{
    section head;
    for (*at = 0; *at < length; *at += head.size) {
        if (length - *at < sizeof head) {
            return IRX_EFOREIGN;
        }
        memcpy(&head, document + *at, sizeof head);
        if (!is_sound(&head, length - *at)) {
            return IRX_EFOREIGN;
        }
        *size = head.size;
        if (memcmp(&head.key, key, sizeof *key) == 0) {
            return read_section(&head, document + *at + sizeof head, kept);
        }
    }
    *size = 0;
    return 0;
}

unsigned char *irx__document_replace(const unsigned char *document, size_t *length,
                                     const irx__file_key *key, const irx__kept *kept, size_t at,
                                     size_t size)
{
    irx_member *rows;
    char *metas;
    section head;
    memset(&head, 0, sizeof head);
    head.key = *key;
    head.ledger = kept->ledger;
    head.last_join = kept->table.last_join;
    head.rows = kept->table.count;
    head.value = kept->value_length;
    if (irx__table_copy(&kept->table, &rows, &metas) != 0) {
        return NULL;
    }
    for (size_t i = 0; i < kept->table.count; i++) {
        head.metas += rows[i].meta_length;
    }
    const size_t row_bytes = kept->table.count * sizeof *rows;
    head.size = sizeof head + row_bytes + head.metas + head.value;
    const struct {
        const void *bytes;
        size_t length;
    } parts[] = {{document, at},
                 {&head, sizeof head},
                 {rows, row_bytes},
                 {metas, head.metas},
                 {kept->value, head.value},
                 {document + at + size, *length - at - size}};
    *length = *length - size + head.size;
    unsigned char *made = malloc(*length), *to = made;
    for (size_t i = 0; made && i < sizeof parts / sizeof *parts; i++) {
        if (parts[i].length > 0) {
            memcpy(to, parts[i].bytes, parts[i].length);
        }
        to += parts[i].length;
    }
    free(rows);
    free(metas);
    return made;
}
