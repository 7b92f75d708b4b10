/* A note on a change of leader, in the record's field `successor` where that names nobody. Every
 * backend stores the field already, and a note reads as a successor that is no member.
 *
 *     high half   12 bits of mark, 1 of `is_abrupt`, 7 of reason, 44 of Unix milliseconds
 *     low half    the predecessor's short id, 32 bits of mark
 *
 * A CLAIM notes all three. A RELEASE notes its reason, and may have one of the values below as the predecessor.
 * No decision may depend on a note. */
#ifndef IRX_LEDGER_NOTE_H
#define IRX_LEDGER_NOTE_H

#include "interrex_types.h"

#define IRX__NOTE_MARK_HIGH UINT64_C(0xfff)
#define IRX__NOTE_MARK_LOW UINT32_C(0x5ecc35ed)
#define IRX__NOTE_TIME_MASK ((UINT64_C(1) << 44) - 1)

/* The leader came for one run, so no successor is expected. */
enum { IRX__NOTE_PLANNED = 1 };
/* It was closed without having been stopped, as after an uncaught exception. Likewise ignored. */
enum { IRX__NOTE_ABRUPT = 2 };

typedef struct irx__note {
    irx_succession_reason reason;
    int64_t since_ms;     /* 0 in the note of a RELEASE */
    uint32_t predecessor; /* irx__short_id; 0: unknown */
    bool is_abrupt;       /* a CLAIM follows IRX__NOTE_ABRUPT */
} irx__note;

/* The eight digits by which histories name a member. */
static inline uint32_t irx__short_id(irx_id session)
{
    return (uint32_t)(session.hi >> 32);
}

static inline irx_id irx__note_write(irx__note note)
{
    return (irx_id){IRX__NOTE_MARK_HIGH << 52 | (uint64_t)note.is_abrupt << 51 |
                        (uint64_t)note.reason << 44 |
                        ((uint64_t)note.since_ms & IRX__NOTE_TIME_MASK),
                    (uint64_t)note.predecessor << 32 | IRX__NOTE_MARK_LOW};
}

static inline bool irx__is_note(irx_id field)
{
    return field.hi >> 52 == IRX__NOTE_MARK_HIGH && (uint32_t)field.lo == IRX__NOTE_MARK_LOW;
}

/* All zero if the field is no note. A reason that a later release has added is unknown. */
static inline irx__note irx__note_read(irx_id field)
{
    const uint8_t reason = (uint8_t)(field.hi >> 44) & 0x7f;
    if (!irx__is_note(field)) {
        return (irx__note){0};
    }
    return (irx__note){
        .reason = reason <= IRX_SUCCESSION_LACKED_JOB ? (irx_succession_reason)reason
                                                      : IRX_SUCCESSION_UNKNOWN,
        .since_ms = (int64_t)(field.hi & IRX__NOTE_TIME_MASK),
        .predecessor = (uint32_t)(field.lo >> 32),
        .is_abrupt = field.hi >> 51 & 1,
    };
}

#endif
