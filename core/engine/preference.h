/* Who should lead. A preference only decides who tries first, so safety never depends on it.
 *
 * It travels at the end of a member's meta, as spaces and tabs. Every backend stores that already,
 * and the meta is still the same JSON. */
#ifndef IRX_ENGINE_PREFERENCE_H
#define IRX_ENGINE_PREFERENCE_H

#include "interrex_engine.h"

typedef struct irx__preference {
    int32_t priority;
    bool preempts;
    bool is_newest_first;
} irx__preference;

enum { IRX__PREFERENCE_BYTES = 32 };

bool irx__preference_equals(irx__preference a, irx__preference b);
bool irx__preference_is_default(irx__preference preference);
/* The preference of a member whose application has not used its leadership. Its priority is below
 * all that can be set, so every release ranks it last and never hands over to it. */
irx__preference irx__preference_idle(irx__preference given);
bool irx__preference_is_idle(irx__preference preference);
/* What was given, as far as an idle preference keeps it. */
irx__preference irx__preference_given(irx__preference preference);
/* Appends it to a meta of `length` bytes, for which it must fit, and returns the new length. */
size_t irx__preference_append(irx__preference preference, char *meta, size_t length);
/* Appends words of the same form and size, and then the preference, even the default. All must fit. */
size_t irx__preference_append_after(irx__preference preference, const uint32_t *words, size_t count,
                                    char *meta, size_t length);
/* The word that ends at `stored`, or 0. */
uint32_t irx__preference_word(const char *meta, size_t stored);
/* Of a stored meta. *length (may be null) is what precedes it, or 0 if the application has no meta. */
irx__preference irx__preference_read(const char *meta, size_t stored, size_t *length);
/* Of a row whose table has these metas; null: none. */
irx__preference irx__preference_of(const irx_member *row, const char *metas);

/* At any time. In a running engine IRX_IN_META must follow. */
void irx__engine_prefer(irx_engine *engine, irx__preference preference, bool is_candidate);
/* Before each step: the bytes that the rows of its member table refer to. */
void irx__engine_note_metas(irx_engine *engine, const char *metas);

#endif
