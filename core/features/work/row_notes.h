/* Trouble that only one member can see, which it notes in its row so that all members can report it. A
 * healthy member has no notes, and writes nothing. No decision may depend on a note. */
#ifndef IRX_ROW_NOTES_H
#define IRX_ROW_NOTES_H

#include "ledger/work_list.h"

/* The values are stored. */
enum {
    IRX__NOTE_FAILING = 1,
    IRX__NOTE_LACKING,
    IRX__NOTE_CONFLICT,
    IRX__NOTE_LOSS,
    IRX__NOTE_GROUP_FAILING,
    IRX__NOTE_STALLED /* its name is the Unix time at which it expires, in seconds */
};
enum { IRX__NOTE_FIRST_RELAYED = 16 }; /* from here on, relayed_problems.c defines them */

enum {
    IRX__NOTES_MAX = 8,
    IRX__NOTE_NAME_MAX = 64,
    IRX__CONFLICT_NOTED_AFTER_MS = 60000, /* candidates differ during a rolling deploy */
    IRX__CONFLICT_KEPT_MS = 20000,        /* it has to be found again under each leader */
    IRX__RECOVERED_NOTED_MS = 10000,      /* the work may fail again */
    IRX__MOVED_NOTED_MS = 45000,          /* it may fail on the next leader too */
    IRX__LOSS_NOTED_MS = 300000,          /* a monitor has to see it */
    IRX__STALL_NOTED_AFTER_MS = 30000,    /* beyond the stall limit; a long computation may end */
    IRX__STALL_RENEWED_MS = 20000,
    IRX__STALL_NOTED_MS = 60000 /* a standby reads late, and by another clock */
};

typedef struct irx__row_note {
    uint8_t kind;
    int64_t since_ms; /* Unix time */
    char name[IRX__NOTE_NAME_MAX + 1];

    /* Only its own member knows these. The times are monotonic. */
    size_t causes; /* that have begun and not ended */
    uint64_t term; /* of the leadership in which the last one began */
    int64_t began_ms;
    int64_t ended_ms;
    bool has_recurred; /* it has begun again after its end */
} irx__row_note;

typedef struct irx__row_notes {
    size_t count;
    irx__row_note items[IRX__NOTES_MAX];
} irx__row_notes;

/* A list of notes that found the table full, oldest first. Null is the empty one. */
typedef struct irx__waiting_note irx__waiting_note;

typedef struct irx__note_facts {
    int64_t now_ms; /* monotonic */
    int64_t wall_ms;
    uint64_t term; /* of this member's leadership; 0: none */
} irx__note_facts;

/* The present stall of this member's application. All zero: none. */
typedef struct irx__stall {
    int64_t since_ms; /* Unix time */
    int64_t until_ms; /* likewise, when its note expires; 0: it has none yet */
    int64_t write_ms; /* monotonic, when the note is next written */
} irx__stall;

/* These two cut the name. Null if there is no such note. */
const irx__row_note *irx__row_notes_find(const irx__row_notes *notes, uint8_t kind,
                                         const char *name);
/* Adds an untimed note, unless the table has it or is full. */
void irx__row_notes_add(irx__row_notes *notes, uint8_t kind, const char *name, int64_t since_ms);
/* The queue that a note of failing work is about, or null. Such a note has the name of the work of all
 * fenced queues, a space and the queue's name, so that a release without this rule reports it too. */
const char *irx__row_note_queue(const irx__row_note *note);
/* A name is cut between characters, so a shorter one is whole. */
enum { IRX__NOTE_NAME_CUT_LEAST = IRX__NOTE_NAME_MAX - 3 };

/* Begins or ends one cause of a note. The name is cut, and a full table takes no further note. */
void irx__row_notes_set(irx__row_notes *notes, uint8_t kind, const char *name, bool begins,
                        const irx__note_facts *facts);
/* As irx__row_notes_set, but a note without room waits, because its cause is told only once and may
 * outlast the others. False if out of memory. */
bool irx__row_notes_keep(irx__row_notes *notes, irx__waiting_note **waiting, uint8_t kind,
                         const char *name, bool begins, const irx__note_facts *facts);
/* Moves waiting notes into the table while it has room. True if it has moved any. */
bool irx__row_notes_admit(irx__row_notes *notes, irx__waiting_note **waiting);
void irx__waiting_notes_free(irx__waiting_note *waiting);
/* Drops those that are over, and copies those that are due. Returns when to call again, or INT64_MAX. */
int64_t irx__row_notes_advance(irx__row_notes *notes, const irx__note_facts *facts,
                               irx__row_notes *due);

/* Adds the note of a stall that has lasted. Returns when to call again, or INT64_MAX. */
int64_t irx__stall_advance(irx__stall *stall, bool is_stalled, const irx__note_facts *facts,
                           irx__row_notes *due);
/* A stalled process usually ends by being killed, and its row can stay if nobody leads or if it has no
 * presence. The note of a stall therefore expires unless its member renews it. */
bool irx__stall_has_expired(const irx__row_note *note, int64_t wall_ms);

/* Appends as many as fit, so that the list has at most `room` words. */
void irx__row_notes_append(const irx__row_notes *notes, irx__work_list *list, size_t room);
/* From a list that any member may have written. */
void irx__row_notes_read(irx__row_notes *notes, const irx__work_list *list);

#endif
