/* The work that a member lists in its row of the member table, which every backend has. */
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

/* The status of a list, which version 0.10 does not write. */
enum {
    IRX__WORK_IS_CURRENT = 0x80, /* the list also holds while its member stands by */
    IRX__WORK_KEEPS_QUEUE = 1,   /* a queue was fenced outside the leader's own code */
    IRX__WORK_KEEPS_UNNAMED =
        4, /* likewise for unnamed work, which a wait with a timeout declares only on success */
    IRX__WORK_REQUESTS = 2 /* its member asks for the leadership */
};

typedef struct irx__work_list {
    size_t count; /* above IRX__WORK_LISTED_MAX: it may have any work */
    /* The names did not fit. The first words are those of work_summary.h. */
    bool is_summary;
    uint32_t digests[IRX__WORK_LISTED_MAX];
} irx__work_list;

/* A member's own work. */
typedef struct irx__work_set {
    const uint32_t *digests;
    size_t count;
    bool has_queue;
    bool keeps_queue;
    bool keeps_unnamed;
} irx__work_set;

typedef struct irx__work_difference {
    bool other_lacks;
    bool other_has_more;
    bool other_may_have_more; /* it has unnamed work that this member may declare once it leads */
    bool
        is_certain; /* false if a summary differs in an unknown way; it then lacks work, and has more */
    bool has_lone_queue; /* the other lists nothing but a queue, and this member has none */
    uint32_t lacking;    /* the first that the other lacks */
} irx__work_difference;

/* `name` is empty for unnamed work. */
uint32_t irx__work_digest(const char *name);
uint32_t irx__work_digest_of(const char *name, size_t length);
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

/* Begins a list that is to have `room` words, of which notes need `spared`. */
irx__work_list irx__work_list_begin(const irx__work_set *work, size_t room, size_t spared);
/* Ends it, with at most IRX__WORK_END_WORDS. A request is for the leader of `requested_term`; 0: none. */
enum { IRX__WORK_END_WORDS = 2 };
void irx__work_list_end(irx__work_list *list, const irx__work_set *work, uint64_t requested_term);
bool irx__work_list_has_status(const irx__work_list *list, unsigned status);
bool irx__work_list_requests(const irx__work_list *list, uint64_t term);
irx__work_difference irx__work_compare(const irx__work_set *own, const irx__work_list *other);

#endif
