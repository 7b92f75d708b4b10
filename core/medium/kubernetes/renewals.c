/* Decides whether a process's watch may leave out renewals. They serve only to time a holder's silence,
 * for which the first two standbys suffice. A wrong answer costs time and never a leadership. */
#include "engine/rank.h"
#include "medium/kubernetes/internal.h"
#include "os/clock.h"

enum { FRONT = 3 }; /* two standbys, even if the holder ranks among them */

static bool is_in_front(const irx__kube_seat *mine)
{
    const irx__table *table = &mine->rows.table;
    const irx_member *own = irx__table_find(table, mine->session);
    if (!own || !own->candidate) {
        return false;
    }
    size_t ahead = 0;
    for (size_t i = 0; i < table->count && ahead < FRONT; i++) {
        const irx_member *row = &table->rows[i];
        ahead += row != own && row->candidate && irx__ranks_before(row, own, table->metas);
    }
    return ahead < FRONT;
}

/* A holder has to hear of another's write, which keeps the label. So would all later ones of that elector. */
bool irx__kube_needs_renewals(const irx__kube_seat *mine)
{
    const bool holds = !irx_id_none(mine->session) &&
                       irx_id_equal(mine->lease.ledger.record.session, mine->session);
    return holds || is_in_front(mine) || irx__kube_lease_is_mislabelled(&mine->lease);
}

/* Each return to the whole watch costs a list, so a process that takes one lock after another keeps it. */
bool irx__kube_may_skip_renewals(irx_medium *medium)
{
    const int64_t now_ns = irx__clock_boot_ns();
    bool is_large = false;
    for (const irx_seat *seat = medium->server.seats.first; seat; seat = seat->next) {
        const irx__kube_seat *mine = seat->data;
        if (irx__kube_needs_renewals(mine)) {
            medium->hears_renewals_until_ns = now_ns + seat->timeout_ns;
            return false;
        }
        if (!mine->is_watched && !medium->watches_all) {
            return false;
        }
        is_large = is_large || mine->rows.table.count > IRX__KUBE_FEW;
    }
    return is_large && now_ns >= medium->hears_renewals_until_ns;
}
