/* A draining leader starts no tick, so its drain must cost no tick its grace period. Only that leader knows of
 * the drain, and notes it on the first page for the standbys and for members that start later. The note must
 * never prolong a drain, or delay a quick handover. */
#include "interrex_engine.h"
#include "ticks/rules/rules.h"

enum { NOTED_AFTER_MS = 250, RENEW_MS = 1000, LAST_WRITES = 2 };

/* In a rolling deploy, a leader can begin to drain before it has run the ticks of its predecessor's drain. A
 * page has one note, so the new one begins earlier by the length of that drain. */
static int64_t noted_from(const irx__ticks *ticks)
{
    const irx__drain_note *last = &ticks->pages[0].drain;
    const int64_t began_ms = irx__wall_time(&ticks->facts, ticks->drain.began_ms);
    if (last->term == ticks->facts.token.term) {
        return last->from_ms;
    }
    return IRX__RULE(TICK_DRAIN_CHAINED)
               ? began_ms - irx__ticks_drained_ms(ticks, began_ms, IRX_GRACE_DEFAULT_MS)
               : began_ms;
}

/* A run's end has to wait for the write before it, and might then miss the drain limit. */
static bool would_delay_ends(const irx__ticks *ticks)
{
    const irx__tick_facts *facts = &ticks->facts;
    const int64_t left_ms = ticks->drain.began_ms + facts->drain_limit_ms - facts->now_ms;
    return ticks->pages[0].drain.term == facts->token.term && left_ms > 0 &&
           left_ms < LAST_WRITES * ticks->pages[0].last_write_ms && IRX__RULE(TICK_DRAIN_YIELDS);
}

irx__drain_verdict irx__drain_judge(irx__ticks *ticks)
{
    const irx__tick_facts *facts = &ticks->facts;
    irx__drain_verdict verdict = {0};
    if (!facts->holds || facts->leads) {
        return verdict;
    }
    if (ticks->drain.term != facts->token.term) {
        ticks->drain.term = facts->token.term;
        ticks->drain.began_ms = facts->now_ms;
        ticks->drain.notes_at_ms = facts->now_ms + NOTED_AFTER_MS;
    }
    const bool goes_on = ticks->busy > 0 || (facts->has_other_work && IRX__RULE(TICK_DRAIN_WORK));
    if (!ticks->schedules || !goes_on || facts->is_closing || IRX__LEFT_OUT(TICK_DRAIN_NOTED)) {
        return verdict;
    }
    /* The page cannot time the renewals, because a full one drops the note. */
    if (facts->now_ms >= ticks->drain.notes_at_ms && irx__page_is_writable(ticks, ticks->pages)) {
        ticks->drain.notes_at_ms = facts->now_ms + RENEW_MS;
        if (!would_delay_ends(ticks)) {
            verdict.note = (irx__drain_note){facts->token.term, noted_from(ticks), facts->wall_ms};
        }
    }
    irx__ticks_await(ticks, ticks->drain.notes_at_ms);
    verdict.needs_page = facts->now_ms >= ticks->drain.began_ms + NOTED_AFTER_MS;
    return verdict;
}

/* A drain ends only with its leadership, so this needs no clock. */
bool irx__drain_is_on(const irx__ticks *ticks)
{
    const irx__tick_facts *facts = &ticks->facts;
    return facts->holds
               ? !facts->leads
               : facts->leader_term > 0 && ticks->pages[0].drain.term == facts->leader_term;
}

int64_t irx__ticks_drained_ms(const irx__ticks *ticks, int64_t wall_ms, int64_t within_ms)
{
    const irx__drain_note *note = &ticks->pages[0].drain;
    const bool goes_on = note->term == ticks->facts.leader_term;
    const int64_t until_ms = goes_on || wall_ms < note->until_ms ? wall_ms : note->until_ms;
    const int64_t ms = until_ms - note->from_ms;
    if (note->term == 0 || ms < 0 || wall_ms - until_ms > within_ms ||
        IRX__LEFT_OUT(TICK_DRAIN_OWED)) {
        return 0;
    }
    return ms < IRX_DRAIN_LIMIT_MOST_MS ? ms : IRX_DRAIN_LIMIT_MOST_MS;
}
