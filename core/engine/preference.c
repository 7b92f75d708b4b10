/* A preference as 32 bits behind a meta, a tab for 1 and a space for 0, highest first: an 8-bit mark,
 * then "there is no meta", "preempts" and "newest first", then the priority plus 2^20. The default
 * is not written. */
#include "engine/preference.h"

#include <string.h>

enum {
    MARK = 0xb4,
    MARK_SHIFT = 24,
    BARE = 1 << 23,
    PREEMPTS = 1 << 22,
    NEWEST = 1 << 21,
    ZERO = 1 << 20
};
_Static_assert(IRX_PRIORITY_MAX < (long)ZERO, "a priority has 21 bits");

/* Idle members keep their order within the priorities that are left below -IRX_PRIORITY_MAX. */
enum { IDLE_SPAN = 24000, IDLE_ZERO = -IRX_PRIORITY_MAX - IDLE_SPAN - 1 };
_Static_assert(IDLE_ZERO - IDLE_SPAN >= -ZERO, "an idle priority has 21 bits too");

/* Whitespace alone is no JSON. */
static const char NOTHING[4] = {'n', 'u', 'l', 'l'};

bool irx__preference_equals(irx__preference a, irx__preference b)
{
    return a.priority == b.priority && a.preempts == b.preempts &&
           a.is_newest_first == b.is_newest_first;
}

bool irx__preference_is_default(irx__preference preference)
{
    return irx__preference_equals(preference, (irx__preference){0});
}

irx__preference irx__preference_idle(irx__preference given)
{
    const int32_t kept = given.priority > IDLE_SPAN    ? IDLE_SPAN
                         : given.priority < -IDLE_SPAN ? -IDLE_SPAN
                                                       : given.priority;
    return (irx__preference){.priority = IDLE_ZERO + kept,
                             .is_newest_first = given.is_newest_first};
}

bool irx__preference_is_idle(irx__preference preference)
{
    return preference.priority < -IRX_PRIORITY_MAX;
}

irx__preference irx__preference_given(irx__preference preference)
{
    preference.priority -= irx__preference_is_idle(preference) ? IDLE_ZERO : 0;
    return preference;
}

uint32_t irx__preference_word(const char *meta, size_t stored)
{
    uint32_t bits = 0;
    for (size_t left = IRX__PREFERENCE_BYTES; left > 0; left--) {
        if (stored < left || (meta[stored - left] != ' ' && meta[stored - left] != '\t')) {
            return 0;
        }
        bits = bits << 1 | (meta[stored - left] == '\t');
    }
    return bits;
}

/* The bits at the end of a meta, or 0 if there is no mark. */
static uint32_t read_bits(const char *meta, size_t stored)
{
    const uint32_t bits = irx__preference_word(meta, stored);
    return bits >> MARK_SHIFT == MARK ? bits : 0;
}

static size_t append_word(uint32_t bits, char *meta, size_t length)
{
    for (int bit = IRX__PREFERENCE_BYTES - 1; bit >= 0; bit--) {
        meta[length++] = bits >> bit & 1 ? '\t' : ' ';
    }
    return length;
}

size_t irx__preference_append(irx__preference preference, char *meta, size_t length)
{
    /* An application's bytes that look like a preference get a real one behind them. */
    const bool is_ambiguous =
        read_bits(meta, length) != 0 && length <= IRX_META_MAX - IRX__PREFERENCE_BYTES;
    if (irx__preference_is_default(preference) && !is_ambiguous) {
        return length;
    }
    return irx__preference_append_after(preference, NULL, 0, meta, length);
}

size_t irx__preference_append_after(irx__preference preference, const uint32_t *words, size_t count,
                                    char *meta, size_t length)
{
    const uint32_t bits = (uint32_t)MARK << MARK_SHIFT | (length == 0 ? BARE : 0U) |
                          (preference.preempts ? PREEMPTS : 0U) |
                          (preference.is_newest_first ? NEWEST : 0U) |
                          (uint32_t)(preference.priority + ZERO);
    if (length == 0) {
        memcpy(meta, NOTHING, sizeof NOTHING);
        length = sizeof NOTHING;
    }
    for (size_t i = 0; i < count; i++) {
        length = append_word(words[i], meta, length);
    }
    return append_word(bits, meta, length);
}

irx__preference irx__preference_read(const char *meta, size_t stored, size_t *length)
{
    const uint32_t bits = read_bits(meta, stored);
    if (length) {
        *length = bits == 0 ? stored : bits & BARE ? 0 : stored - IRX__PREFERENCE_BYTES;
    }
    return (irx__preference){
        .priority = bits == 0 ? 0 : (int32_t)(bits & (2 * ZERO - 1)) - ZERO,
        .preempts = bits & PREEMPTS,
        .is_newest_first = bits & NEWEST,
    };
}

irx__preference irx__preference_of(const irx_member *row, const char *metas)
{
    return metas && row->meta_length > IRX__PREFERENCE_BYTES
               ? irx__preference_read(metas + row->meta_at, row->meta_length, NULL)
               : (irx__preference){0};
}
