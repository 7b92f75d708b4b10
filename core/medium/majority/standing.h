/* What a member knows of each server, and what that shows together. */
#ifndef IRX_MAJORITY_STANDING_H
#define IRX_MAJORITY_STANDING_H

#include "medium/majority/majority.h"

static inline bool irx__rule_counts(const irx__majority *m, irx__majority_rule rule)
{
    return (m->without & UINT32_C(1) << rule) == 0;
}

static inline int irx__majority_least(const irx__majority *m)
{
    int count = m->count - m->vacant;
    return irx__rule_counts(m, IRX_MAJORITY_HALF) ? count / 2 + 1 : (count + 1) / 2 - 1;
}

/* A server that missed more than one operation is not waited for. */
enum { IRX__MISSED_MOST = 1 };

static inline bool irx__is_awaited(const irx__majority_server *s)
{
    return s->missed <= IRX__MISSED_MOST;
}

/* Somebody has led a later term: a successor, or a leader from before most servers lost their data. */
static inline bool irx__is_outranked(const irx__majority *m, uint64_t term)
{
    return m->highest_led > term && irx__rule_counts(m, IRX_MAJORITY_OUTRANKED);
}

static inline bool irx__is_held(const irx__majority_server *s)
{
    return s->has_record && !irx_id_none(s->record.session);
}

static inline bool irx__is_held_by(const irx__majority_server *s, irx_id session)
{
    return irx__is_held(s) && irx_id_equal(s->record.session, session);
}

static inline bool irx__same_leadership(const irx_record *a, const irx_record *b)
{
    return a->term == b->term && irx_id_equal(a->incarnation, b->incarnation) &&
           irx_id_equal(a->session, b->session);
}

/* The record was written since the server's last restart. */
static inline bool irx__is_current(const irx__majority *m, const irx__majority_server *s)
{
    return s->has_record &&
           (irx_id_equal(s->record.epoch, s->epoch) || !irx__rule_counts(m, IRX_MAJORITY_RESTART));
}

/* Its terms may have begun anew. */
static inline bool irx__has_lost_data(const irx__majority *m, const irx__majority_server *s)
{
    return !irx__is_current(m, s) || s->record.term == 0;
}

bool irx__may_be_taken(const irx__majority *m, const irx__majority_server *s, irx_id self,
                       int64_t now_ns);

/* Takes over what a server said of its record. */
void irx__majority_learn(irx__majority *m, irx__majority_server *s, const irx_result *answer,
                         int64_t now_ns);

/* The record that the engine is shown. */
void irx__majority_show(const irx__majority *m, irx_result *result);

#endif
