/* Decides who checks whose liveness Lease, and when a check shows a death. Pure. A liveness Lease must
 * never have the election's label, or every watch would receive its renewals. */
#include "medium/kubernetes/liveness.h"

#include <stdio.h>

/* The row owns it, so the garbage collector removes it with the row, whoever deletes that. */
char *irx__kube_liveness_print(const irx__kube_names *names, irx_id session, const char *row_uid,
                               int64_t unix_ns)
{
    char name[IRX__KUBE_NAME_MAX + 1];
    irx__kube_draft draft = irx__kube_draft_of(NULL);
    irx__kube_put_text(&draft, "apiVersion", IRX__KUBE_API);
    irx__kube_put_text(&draft, "kind", "Lease");
    irx__kube_put_text(&draft, IRX__KUBE_NAME, irx__kube_name_liveness(names, session, name));
    irx__kube_put_owner(&draft, IRX__KUBE_API, "Lease", irx__kube_name_member(names, session, name),
                        row_uid);
    irx__kube_put_time(&draft, IRX__KUBE_RENEWED, unix_ns);
    return irx__kube_print(&draft);
}

/* Members form a ring by their random ids, so those that started together, and tend to die together,
 * are divided among the survivors. Once the next row is deleted, the one behind it is checked. */
irx__kube_sight *irx__kube_liveness_next(const irx__kube_rows *rows, irx_id checker)
{
    irx__kube_sight *next = NULL;
    for (size_t i = 0; i < rows->table.count; i++) {
        irx__kube_sight *each = &rows->sights[i];
        if (each->liveness.lasts_ns > 0 && !irx_id_equal(each->session, checker) &&
            (!next || each->session.hi - checker.hi < next->session.hi - checker.hi)) {
            next = each;
        }
    }
    return next;
}

void irx__kube_liveness_take(irx__kube_sight *sight, yyjson_val *object, int64_t date_s,
                             int64_t now_ns)
{
    irx__kube_liveness *liveness = &sight->liveness;
    const irx__span version = irx__kube_text(object, IRX__KUBE_VERSION);
    const int64_t age_ns = irx__kube_row_age_ns(object, date_s);
    if (irx__span_is(version, liveness->version) || age_ns >= liveness->lasts_ns) {
        sight->dead_ns = 0;
    }
    snprintf(liveness->version, sizeof liveness->version, "%s", version.text);
    liveness->check_ns = now_ns + liveness->lasts_ns - age_ns % liveness->lasts_ns;
}
