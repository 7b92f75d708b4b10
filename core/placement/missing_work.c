/* Confirms that a leader lacks work. Doubt must never become a takeover or a report. */
#include "placement/missing_work.h"

#include "engine/rules.h"

/* None depends on the election's timeout, which is 15 s under the profile steady. */
enum { LIST_DUE_MS = 2 * IRX__WORK_LIST_AFTER_MS, GRACE_MS = 5000, READ_EVERY_MS = 1000 };

bool irx__missing_work_advance(irx__missing_work *m, const irx__missing_facts *facts)
{
    if (facts->lacking_term == 0) {
        *m = (irx__missing_work){0};
        return false;
    }
    if (m->term == 0 || (m->term != facts->lacking_term && IRX__RULE(TICK_WORK_TERM))) {
        *m = (irx__missing_work){.term = facts->lacking_term,
                                 .since_ms = facts->now_ms,
                                 .wake_ms = facts->now_ms + LIST_DUE_MS};
    }
    if (m->alive_ms == 0 && facts->renewed_ms >= m->since_ms + LIST_DUE_MS) {
        m->alive_ms = facts->renewed_ms;
    }
    /* A leader that was cut off renews first, and writes its row next. */
    const bool could_list = m->alive_ms > 0 && facts->read_ms >= m->alive_ms + READ_EVERY_MS;
    m->is_confirmed = (could_list || IRX__LEFT_OUT(TICK_WORK_ALIVE)) &&
                      (facts->read_ms >= m->since_ms + GRACE_MS || IRX__LEFT_OUT(TICK_WORK_GRACE));
    if (m->is_confirmed) {
        m->wake_ms = 0;
    } else if (facts->now_ms >= m->wake_ms) {
        m->wake_ms = facts->now_ms + READ_EVERY_MS;
        return IRX__RULE(TICK_WORK_READS);
    }
    return false;
}
