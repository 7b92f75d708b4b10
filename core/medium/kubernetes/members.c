/* Keeps a seat's member table: by a list at first, then by what the watch tells. Kubernetes has no
 * presence, so members renew their Leases and delete those of the dead. These chores go beside the
 * engine's operations and at their pace: they must never hold up a renewal. */
#include "medium/kubernetes/internal.h"
#include "os/clock.h"

#define CHORE_LIMIT_NS (10 * IRX__KUBE_SECOND_NS)

/* ---- what is heard --------------------------------------------------------------------------- */

/* What was heard after `since_ns` is newer than this. Of our own row only our own writes count, since
 * lists and the watch may lag behind those. */
static void take_other(irx__kube_seat *mine, const irx__table *one, yyjson_val *object,
                       int64_t since_ns)
{
    const irx__kube_sight *sight = irx__kube_rows_find(&mine->rows, one->rows->session);
    const bool has_room = mine->rows.table.count < mine->medium->server.config.max_members;
    if (!irx_id_equal(one->rows->session, mine->session) &&
        (sight ? sight->seen_ns < since_ns : has_room)) {
        irx__kube_rows_put(&mine->rows, one, object, irx__clock_boot_ns());
    }
}

void irx__kube_take_own(irx_seat *seat, yyjson_val *object)
{
    irx__kube_seat *mine = seat->data;
    irx__table one = {0};
    if (irx__kube_row_read(object, &mine->names, &one)) {
        irx__kube_rows_put(&mine->rows, &one, object, irx__clock_boot_ns());
        mine->is_row_sure = true;
    }
    irx__table_free(&one);
}

static void drop_unseen(irx__kube_seat *mine, int64_t since_ns)
{
    for (size_t i = mine->rows.table.count; i-- > 0;) {
        const irx__kube_sight *sight = &mine->rows.sights[i];
        if (sight->seen_ns < since_ns && !irx_id_equal(sight->session, mine->session)) {
            irx__kube_rows_remove(&mine->rows, sight->session);
        }
    }
}

/* A Lease that we meet for the first time has aged already. Otherwise members that each run for less
 * than its duration would never delete it. */
static void take_listed(irx__kube_seat *mine, const irx__table *one, yyjson_val *object,
                        int64_t date_s)
{
    const bool is_known = irx__kube_rows_find(&mine->rows, one->rows->session);
    take_other(mine, one, object, mine->listed_ns);
    irx__kube_sight *sight = irx__kube_rows_find(&mine->rows, one->rows->session);
    if (sight && !is_known) {
        sight->dead_ns -= irx__kube_row_age_ns(object, date_s);
    }
}

void irx__kube_take_list(irx_seat *seat, const irx__kube_answer *list)
{
    irx__kube_seat *mine = seat->data;
    yyjson_arr_iter items = yyjson_arr_iter_with(yyjson_obj_get(list->root, "items"));
    for (yyjson_val *object; (object = yyjson_arr_iter_next(&items));) {
        irx__table one = {0};
        if (irx__kube_row_read(object, &mine->names, &one)) {
            take_listed(mine, &one, object, list->date_s);
        }
        irx__table_free(&one);
    }
    drop_unseen(mine, mine->listed_ns);
    mine->has_list = true;
}

/* A seat gets its table with the result of an operation, so it has to ask for one. */
static void hint_if_changed(irx_seat *seat)
{
    const irx__kube_seat *mine = seat->data;
    if (!mine->calls.first &&
        !irx__table_equals(&mine->rows.table, seat->members, seat->member_count, seat->metas)) {
        irx__server_hear(mine->medium, seat, NULL, 0);
    }
}

void irx__kube_member_heard(irx_seat *seat, yyjson_val *object, bool is_deleted)
{
    irx__kube_seat *mine = seat->data;
    irx__table one = {0};
    if (irx__kube_row_read(object, &mine->names, &one)) {
        if (is_deleted) {
            irx__kube_rows_remove(&mine->rows, one.rows->session);
        } else {
            take_other(mine, &one, object, IRX_NEVER);
        }
    }
    irx__table_free(&one);
    hint_if_changed(seat);
}

void irx__kube_members_heard(irx_seat *seat, int64_t since_ns)
{
    drop_unseen(seat->data, since_ns);
    hint_if_changed(seat);
}

/* ---- what is asked --------------------------------------------------------------------------- */

static void ask_member(irx__kube_seat *mine, irx__kube_request *request,
                       irx__kube_answered *answered, irx__kube_verb verb, char *body,
                       irx_id session)
{
    char name[IRX__KUBE_NAME_MAX + 1];
    irx__kube_ask(mine->medium, request, answered, verb, body, "%s/%s%s", mine->medium->leases,
                  irx__kube_name_member(&mine->names, session, name),
                  verb == IRX_KUBE_APPLY ? "?fieldManager=interrex&force=true" : "");
}

/* Version 0 is answered from the server's cache: any other list has etcd read the whole namespace. */
void irx__kube_list(irx_seat *seat, irx__kube_answered *answered)
{
    irx__kube_seat *mine = seat->data;
    mine->listed_ns = irx__clock_boot_ns();
    irx__kube_ask(mine->medium, &mine->request, answered, IRX_KUBE_GET, NULL,
                  "%s?resourceVersion=0&labelSelector=" IRX__KUBE_ELECTION "%%3D%s",
                  mine->medium->leases, mine->names.label);
}

void irx__kube_join(irx_seat *seat, const irx_op *op, irx__kube_answered *answered)
{
    irx__kube_seat *mine = seat->data;
    const irx__joiner who = {op->process, seat->label, seat->meta, seat->meta_length};
    irx__table one = {.last_join = mine->rows.table.last_join};
    uint64_t join;
    bool changed;
    char *body = irx__table_join(&one, op, &who, 1, &join, &changed, NULL) == 0
                     ? irx__kube_row_print(&one, &mine->names, &mine->medium->cluster.pod,
                                           seat->timeout_ns, irx__clock_wall_ns())
                     : NULL;
    irx__table_free(&one);
    mine->is_row_sure = false;
    ask_member(mine, &mine->request, answered, IRX_KUBE_APPLY, body, op->session);
}

void irx__kube_leave(irx_seat *seat, const irx_op *op, irx__kube_answered *answered)
{
    irx__kube_seat *mine = seat->data;
    irx__kube_cancel(mine->medium, &mine->chore);
    irx__kube_rows_remove(&mine->rows, op->session);
    mine->session = (irx_id){0, 0};
    mine->has_list = false;
    ask_member(mine, &mine->request, answered, IRX_KUBE_DELETE, strdup("{}"), op->session);
}

/* ---- chores ---------------------------------------------------------------------------------- */

/* A chore that failed is still due at the next operation. */
static void end_chore(irx_seat *seat, const irx__kube_answer *answer)
{
    if (answer->meaning != IRX_KUBE_REFUSED && answer->meaning != IRX_KUBE_UNCLEAR) {
        irx__kube_tend(seat);
        hint_if_changed(seat);
    }
}

static void renewed(void *owner, irx__kube_answer *answer)
{
    irx_seat *seat = owner;
    irx__kube_seat *mine = seat->data;
    irx__kube_sight *own = irx__kube_rows_find(&mine->rows, mine->session);
    if (answer->meaning == IRX_KUBE_DONE && own) {
        own->seen_ns = irx__clock_boot_ns();
    } else if (answer->meaning == IRX_KUBE_ABSENT || answer->meaning == IRX_KUBE_CONFLICT) {
        irx__kube_rows_remove(&mine->rows, mine->session); /* the engine joins again */
    }
    end_chore(seat, answer);
}

static void struck(void *owner, irx__kube_answer *answer)
{
    irx_seat *seat = owner;
    irx__kube_seat *mine = seat->data;
    irx__kube_sight *sight = irx__kube_rows_find(&mine->rows, mine->struck);
    if (answer->meaning == IRX_KUBE_DONE || answer->meaning == IRX_KUBE_ABSENT) {
        irx__kube_rows_remove(&mine->rows, mine->struck);
    } else if (sight) { /* it may live, and we have missed its renewal */
        sight->dead_ns = irx__clock_boot_ns() + IRX__KUBE_DEAD_TIMEOUTS * seat->timeout_ns;
    }
    end_chore(seat, answer);
}

static const irx__kube_sight *find_dead(const irx__kube_seat *mine, int64_t now_ns)
{
    for (size_t i = 0; i < mine->rows.table.count; i++) {
        const irx__kube_sight *sight = &mine->rows.sights[i];
        if (sight->dead_ns <= now_ns && !irx_id_equal(sight->session, mine->session)) {
            return sight;
        }
    }
    return NULL;
}

/* Every member strikes the dead, because the leader may be an elector of another library. */
void irx__kube_tend(irx_seat *seat)
{
    irx__kube_seat *mine = seat->data;
    if (mine->chore.answered || !mine->has_list) {
        return;
    }
    const int64_t now_ns = irx__clock_boot_ns();
    const irx__kube_sight *own = irx__kube_rows_find(&mine->rows, mine->session);
    const irx__kube_sight *dead = find_dead(mine, now_ns);
    mine->chore.latest_ns = now_ns + CHORE_LIMIT_NS / 2;
    mine->chore.deadline_ns = now_ns + CHORE_LIMIT_NS;
    if (own && now_ns - own->seen_ns >= IRX__KUBE_RENEW_TIMEOUTS * seat->timeout_ns) {
        irx__kube_draft draft = irx__kube_draft_of(NULL);
        irx__kube_put_time(&draft, IRX__KUBE_RENEWED, irx__clock_wall_ns());
        ask_member(mine, &mine->chore, renewed, IRX_KUBE_PATCH, irx__kube_print(&draft),
                   own->session);
    } else if (dead && !irx_id_none(mine->session)) {
        mine->struck = dead->session;
        ask_member(mine, &mine->chore, struck, IRX_KUBE_DELETE,
                   irx__kube_print_condition(dead->version), dead->session);
    }
}
