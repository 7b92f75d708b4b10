/* Randomized backoff for members that write the ledger without leading. A claim of a page always succeeds
 * and fails the last owner's write, so two members that kept claiming at once might never write. */
#include "base/digits.h"
#include "ticks/rules/rules.h"

enum { BACKOFF_LEAST_MS = 50, BACKOFF_DOUBLINGS = 2 };

/* The wait is one to three times the least. Members can share a label and a clock, but never a term. */
static int64_t backoff_ms(const irx__ticks *ticks, const irx__page *page)
{
    const uint64_t seed[] = {page->term, (uint64_t)(page - ticks->pages),
                             (uint64_t)ticks->facts.now_ms};
    const uint64_t least_ms = (uint64_t)BACKOFF_LEAST_MS << (page->losses - 1);
    return (int64_t)(least_ms + irx__fnv1a(IRX__FNV1A, seed, sizeof seed) % (2 * least_ms));
}

void irx__contention_note_loss(irx__ticks *ticks, irx__page *page)
{
    if (ticks->facts.now_ms < ticks->claims_at_ms) {
        return;
    }
    /* One loss can be an outage or a change of leader, whose recovery must not be delayed. */
    if (page->losses > 0 && IRX__RULE(TICK_CONTENTION)) {
        ticks->claims_at_ms = ticks->facts.now_ms + backoff_ms(ticks, page);
    }
    page->losses += page->losses <= BACKOFF_DOUBLINGS;
}

bool irx__contention_claims(irx__ticks *ticks, bool needs_pages)
{
    /* A stopping member has no time to wait. */
    if (!needs_pages || ticks->facts.holds || ticks->facts.is_stopping) {
        ticks->claims_at_ms = 0;
        for (size_t i = 0; i < ticks->page_count; i++) {
            ticks->pages[i].losses = 0;
        }
    }
    return !irx__ticks_await(ticks, ticks->claims_at_ms) && needs_pages;
}
