/* Keeps the pauses that the API server asks for with Retry-After. A pause applies to requests that
 * matter no more than the one that was refused: a server that is still filling its watch cache refuses
 * lists and watches, and that must never cost a leader its renewals. */
#include "base/error.h"
#include "medium/kubernetes/internal.h"
#include "os/clock.h"

/* An API server asks for 32 s at most. A gateway's "an hour" would suspend the election as long. */
enum { PAUSE_MAX_S = 60 };

void irx__kube_pause_note(const irx__kube_sent *sent, unsigned status, const irx_error *why)
{
    const int64_t asked_s = irx__http_wait_s(sent->lane->http);
    if (asked_s <= 0 || (status != 429 && status < 500)) {
        return;
    }
    const int64_t wait_s = asked_s < PAUSE_MAX_S ? asked_s : PAUSE_MAX_S;
    const int64_t until_ns = irx__clock_boot_ns() + wait_s * IRX__KUBE_SECOND_NS;
    for (irx__kube_rank rank = IRX_KUBE_WATCH; rank <= sent->rank; rank++) {
        irx__kube_pause *pause = &sent->lane->medium->pauses[rank];
        if (until_ns > pause->until_ns) {
            pause->until_ns = until_ns;
            irx__error_set(&pause->why, IRX_EUNAVAILABLE, "%.320s; waiting %d s for Retry-After",
                           why->text, (int)wait_s);
        }
    }
}
