/* The store's half of direct locks, as lock_take.lua and lock_free.lua have it. */
#include "engine/rules.h"
#include "ticks_world.h"

bool is_gone(irx_id process)
{
    return irx_id_none(process) || w.members[process.hi - 1].life != process.lo;
}

static uint64_t first_term_of(const stored_lock *lock, int64_t now_ms)
{
    return (uint64_t)(now_ms > lock->least_term ? now_ms : lock->least_term);
}

void note_deletion(stored_lock *lock, uint64_t term)
{
    if ((int64_t)term >= lock->least_term && IRX__RULE(LOCK_LEAST_TERM)) {
        lock->least_term = (int64_t)term + 1;
    }
}

static bool is_unclaimed(const stored_lock *lock, const irx__lock_batch *batch, int64_t now_ms)
{
    const irx_record *record = &lock->ledger.record;
    const int64_t age_ms =
        irx_id_equal(record->epoch, batch->epoch)
            ? (now_ms - lock->ledger.renewed_ms) / (irx_id_none(record->session) ? 1 : 2)
            : batch->epoch_age_ms / 2;
    return age_ms > batch->hold_ns / MS && IRX__RULE(LOCK_UNCLAIMED);
}

static bool is_abandoned(const stored_lock *lock, const irx__lock_batch *batch, int64_t now_ms)
{
    const irx_record *record = &lock->ledger.record;
    const int64_t hold_ms = record->hold_ns / MS + 1;
    bool is_deserted = lock->ledger.has_record && is_gone(record->process);
    for (size_t i = 0; i < lock->table.count && !is_unclaimed(lock, batch, now_ms); i++) {
        const irx_member *row = &lock->table.rows[i];
        is_deserted = is_deserted && (irx_id_equal(row->session, record->session) ||
                                      (!irx_id_none(row->process) && is_gone(row->process)));
    }
    if (!irx_id_equal(record->epoch, batch->epoch)) {
        return is_deserted && batch->epoch_age_ms > hold_ms &&
               batch->epoch_age_ms > batch->hold_ns / MS + 1 &&
               (record->takeover == IRX_TAKEOVER_FAST || batch->clock_age_ms == 0);
    }
    return is_deserted && record->term > 0 && now_ms - lock->ledger.renewed_ms > hold_ms &&
           (irx_id_none(record->session) ||
            ((int64_t)record->beat + hold_ms <= batch->expired_by_ms &&
             batch->clock_age_ms > hold_ms));
}

static irx__item_status take(stored_lock *lock, const irx__lock_batch *batch, int64_t now_ms)
{
    irx_record *record = &lock->ledger.record;
    irx__lock_item *item = batch->items;
    if ((!irx_id_none(record->session) || lock->table.count > 0) &&
        !is_abandoned(lock, batch, now_ms)) {
        item->holder = (irx_leader){.session = record->session, .term = record->term};
        item->beat = record->beat;
        item->hold_ns = record->hold_ns;
        return is_gone(record->process) ? IRX__ITEM_CONTENDED : IRX__ITEM_HELD;
    }
    while (lock->table.count > 0) {
        irx__table_remove(&lock->table, lock->table.rows[0].session);
    }
    const uint64_t first_term = first_term_of(lock, now_ms);
    item->holder.term = record->term < first_term ? first_term : record->term + 1;
    *record = (irx_record){.format = IRX_FORMAT,
                           .protocol = IRX_PROTOCOL_LEASE,
                           .takeover = batch->takeover,
                           .incarnation = item->session,
                           .term = item->holder.term,
                           .session = item->session,
                           .process = batch->process,
                           .beat = (uint64_t)batch->wall_ms,
                           .hold_ns = batch->hold_ns,
                           .epoch = batch->epoch};
    lock->ledger.has_record = true;
    lock->ledger.renewed_ms = now_ms;
    return IRX__ITEM_DONE;
}

static irx__item_status set_free(stored_lock *lock, const irx__lock_batch *batch, int64_t now_ms)
{
    irx_record *record = &lock->ledger.record;
    const irx__lock_item *item = batch->items;
    const bool is_own =
        irx_id_equal(record->session, item->session) &&
        (irx_id_equal(record->epoch, batch->epoch) || item->mode != IRX__FREE_SKIPS);
    if (!irx_id_equal(record->incarnation, item->session) ||
        !(is_own || irx_id_none(record->session))) {
        return IRX__ITEM_DONE;
    }
    if (lock->table.count == 0 && record->term < (uint64_t)now_ms) {
        note_deletion(lock, record->term);
        lock->ledger = (irx__ledger){0};
        return IRX__ITEM_DONE;
    }
    record->session = record->process = (irx_id){0};
    record->epoch = is_own && item->mode == IRX__FREE_CARRIES ? batch->epoch : record->epoch;
    for (member *m = w.members; m < w.members + MEMBERS; m++) {
        m->locks[lock - w.locks].is_hinted |= !w.is_pooled;
    }
    return lock->table.count == 0 && (int64_t)record->term < now_ms + 100 ? IRX__ITEM_EARLY
                                                                          : IRX__ITEM_DONE;
}

static irx__item_status renew(stored_lock *lock, const irx__lock_batch *batch, int64_t now_ms)
{
    irx_record *record = &lock->ledger.record;
    if (!irx_id_equal(record->session, batch->items->session) ||
        record->beat >= (uint64_t)batch->wall_ms) {
        return IRX__ITEM_FAILED;
    }
    record->epoch = batch->epoch;
    record->process = batch->process;
    record->beat = (uint64_t)batch->wall_ms;
    lock->ledger.renewed_ms = now_ms;
    return lock->table.count > 0 ? IRX__ITEM_CONTENDED : IRX__ITEM_DONE;
}

irx__item_status apply_direct(stored_lock *lock, const irx__lock_batch *batch)
{
    const int64_t now_ms = EPOCH_MS + w.now_ms + lock->skew_ms;
    lock->operations++;
    if (batch->epoch.lo != lock->restarts) {
        return IRX__ITEM_EPOCH;
    }
    if (batch->op == IRX__OP_RENEW) {
        return renew(lock, batch, now_ms);
    }
    return (batch->op == IRX__OP_TAKE ? take : set_free)(lock, batch, now_ms);
}
