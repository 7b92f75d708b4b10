/* Decides how a member lies in a Lease, and from when it counts as dead. Pure. The table gives the
 * order of claims and is shown to people; who may lead never depends on it. */
#include "medium/kubernetes/rows.h"

#include "base/date.h"
#include "medium/document/document.h"

#include <inttypes.h>

#define MEMBER IRX__KUBE_NOTE("member")
#define LIVENESS IRX__KUBE_NOTE("alive") /* seconds that its liveness Lease lasts; 0: it has none */

/* A row's duration grows with the members, so all rows together are renewed at a constant rate: a
 * quarter of the rate of one row in a small election. */
enum { STRETCH_PER_MEMBER = 4 };

bool irx__kube_row_read(yyjson_val *object, const irx__kube_names *names, irx__table *one)
{
    char name[IRX__KUBE_NAME_MAX + 1];
    return irx__document_read_table(irx__kube_text(object, MEMBER), one) == 0 && one->count == 1 &&
           irx__span_is(irx__kube_text(object, IRX__KUBE_NAME),
                        irx__kube_name_member(names, one->rows->session, name));
}

static void put_renewal(irx__kube_draft *draft, size_t members, int64_t timeout_ns, int64_t unix_ns)
{
    const bool is_large = members > IRX__KUBE_FEW;
    const int64_t dead_s = IRX__KUBE_DEAD_TIMEOUTS * timeout_ns / IRX__KUBE_SECOND_NS + 1;
    const int64_t row_s = is_large ? dead_s * STRETCH_PER_MEMBER * (int64_t)members : dead_s;
    char digits[24];
    snprintf(digits, sizeof digits, "%" PRId64, is_large ? dead_s : 0);
    irx__kube_put_text(draft, LIVENESS, digits);
    irx__kube_put_number(draft, IRX__KUBE_DURATION, row_s < INT32_MAX ? row_s : INT32_MAX);
    irx__kube_put_time(draft, IRX__KUBE_RENEWED, unix_ns);
}

char *irx__kube_row_print_renewal(size_t members, int64_t timeout_ns, int64_t unix_ns)
{
    irx__kube_draft draft = irx__kube_draft_of(NULL);
    put_renewal(&draft, members, timeout_ns, unix_ns);
    return irx__kube_print(&draft);
}

char *irx__kube_row_print(const irx__table *one, const irx__kube_names *names,
                          const irx__kube_pod *owner, size_t members, int64_t timeout_ns,
                          int64_t unix_ns)
{
    char name[IRX__KUBE_NAME_MAX + 1];
    size_t length;
    char *row = irx__document_print_table(one, &length);
    irx__kube_draft draft = irx__kube_draft_of(NULL);
    irx__kube_put_lease(&draft, irx__kube_name_member(names, one->rows->session, name), names);
    irx__kube_put_owner(&draft, "v1", "Pod", owner->name, owner->uid);
    irx__kube_put_text(&draft, MEMBER, row);
    irx__kube_put_text(&draft, IRX__KUBE_HOLDER, one->rows->label);
    put_renewal(&draft, members, timeout_ns, unix_ns);
    free(row);
    return irx__kube_print(&draft);
}

/* The server stamps each write in managedFields, in whole seconds. renewTime would not do: it is by
 * the member's clock. */
int64_t irx__kube_row_age_ns(yyjson_val *object, int64_t date_s)
{
    yyjson_arr_iter writers =
        yyjson_arr_iter_with(yyjson_obj_get(yyjson_obj_get(object, "metadata"), "managedFields"));
    int64_t last_s = 0, written_ms;
    for (yyjson_val *writer; (writer = yyjson_arr_iter_next(&writers));) {
        if (irx__date_read_rfc3339(irx__kube_text(writer, "time").text, &written_ms) &&
            written_ms / 1000 > last_s) {
            last_s = written_ms / 1000;
        }
    }
    const int64_t age_s = last_s > 0 && date_s > last_s ? date_s - last_s - 1 : 0;
    return (age_s < INT32_MAX ? age_s : INT32_MAX) * IRX__KUBE_SECOND_NS;
}

irx__kube_sight *irx__kube_rows_find(const irx__kube_rows *rows, irx_id session)
{
    for (size_t i = 0; i < rows->table.count; i++) {
        if (irx_id_equal(rows->sights[i].session, session)) {
            return &rows->sights[i];
        }
    }
    return NULL;
}

void irx__kube_sight_take(irx__kube_sight *sight, yyjson_val *object, int64_t now_ns)
{
    const irx__span version = irx__kube_text(object, IRX__KUBE_VERSION);
    sight->seen_ns = now_ns;
    if (irx__span_is(version, sight->version)) {
        return;
    }
    uint64_t alive_s;
    const bool has_liveness =
        irx__read_number(irx__kube_text(object, LIVENESS), INT32_MAX, &alive_s);
    snprintf(sight->version, sizeof sight->version, "%s", version.text);
    sight->dead_ns = now_ns + irx__kube_number(object, IRX__KUBE_DURATION) * IRX__KUBE_SECOND_NS;
    sight->liveness.lasts_ns = has_liveness ? (int64_t)alive_s * IRX__KUBE_SECOND_NS : 0;
    sight->liveness.check_ns = now_ns + sight->liveness.lasts_ns;
}

void irx__kube_rows_put(irx__kube_rows *rows, const irx__table *one, yyjson_val *object,
                        int64_t now_ns)
{
    const irx_member *row = one->rows;
    irx__kube_sight *sight = irx__kube_rows_find(rows, row->session);
    if (!sight) {
        irx__kube_sight *more = realloc(rows->sights, (rows->table.count + 1) * sizeof *more);
        if (!more) {
            return;
        }
        rows->sights = more;
        sight = &more[rows->table.count];
        *sight = (irx__kube_sight){.session = row->session};
    }
    if (irx__table_put(&rows->table, row, one->metas, NULL) == 0) {
        irx__kube_sight_take(sight, object, now_ns);
    }
}

void irx__kube_rows_remove(irx__kube_rows *rows, irx_id session)
{
    irx__kube_sight *sight = irx__kube_rows_find(rows, session);
    if (sight) {
        *sight = rows->sights[rows->table.count - 1];
        irx__table_remove(&rows->table, session);
    }
}

void irx__kube_rows_free(irx__kube_rows *rows)
{
    irx__table_free(&rows->table);
    free(rows->sights);
    rows->sights = NULL;
}
