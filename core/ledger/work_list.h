/* The work that a leader lists in its row of the member table, which every backend has. */
#ifndef IRX_WORK_LIST_H
#define IRX_WORK_LIST_H

#include "engine/preference.h"

enum { IRX__WORK_LISTED_MAX = 64, IRX__WORK_UNNAMED = 0 /* its digest */ };

/* A word with this low byte is part of a note on its member's trouble. No digest has it. */
enum { IRX__WORK_NOTE_MARK = 2 };

/* The bindings declare every fenced queue under this name. Its word has the mark of a note, so that no
 * release takes it for the unnamed work of a waiting lead(). It is listed last, where it is too short to
 * be read as a note. */
#define IRX__WORK_QUEUE_NAME "fenced queue"
#define IRX__WORK_QUEUE (UINT32_C(0xffffff00) | IRX__WORK_NOTE_MARK)

static inline bool irx__work_is_note(uint32_t word)
{
    return (word & 0xff) == IRX__WORK_NOTE_MARK;
}

typedef struct irx__work_list {
    size_t count; /* above IRX__WORK_LISTED_MAX: it may have any work */
    uint32_t digests[IRX__WORK_LISTED_MAX];
} irx__work_list;

/* `name` is empty for unnamed work. */
uint32_t irx__work_digest(const char *name);
/* How many words a list can have behind a meta of this length. */
size_t irx__work_list_room(size_t length);
/* As irx__preference_append, with the list (may be null) in between. */
size_t irx__work_list_append(const irx__work_list *list, irx__preference preference, char *meta,
                             size_t length);
/* The length of the application's part of a stored meta. */
size_t irx__work_list_strip(const char *meta, size_t stored);
irx__work_list irx__work_list_of(const irx_member *row, const char *metas);
/* Unnamed work is lacking only where there is no work at all. */
bool irx__work_list_lacks(const irx__work_list *list, uint32_t digest);

#endif
