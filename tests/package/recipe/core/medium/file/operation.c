/* Decides nothing itself: reads the document, has the ledger's rules applied to one election of it,
 * and commits the new document together with the notes that tell the others. What is only read
 * needs no lock: it was whole if the head is the same afterwards. */
#include "base/error.h"
#include "medium/file/internal.h"

#include <stdlib.h>

static bool is_present(void *store, irx_id process)
{
    return irx__file_is_present(store, process);
}

static int note_down(irx_medium *medium, const irx__file_seat *mine, irx_id to, void *bytes,
                     size_t length, irx_error *why)
{
    irx__file_note note = {length, to, mine->id, mine->key};
    return irx__file_note_down(&medium->store, &note, bytes, why);
}

/* One election, and the document that it was found in. */
typedef struct work {
    irx__kept kept;
    unsigned char *document;
    size_t at, size;
} work;

static int find(irx_medium *medium, const irx__file_seat *mine, work *w, irx_error *why)
{
    irx__file_store *store = &medium->store;
    int code = irx__file_store_read(store, &w->document, why);
    if (code != 0) {
        return code;
    }
    code =
        irx__document_read(w->document, store->head.length, &mine->key, &w->kept, &w->at, &w->size);
    return code ? irx__error_set(why, code,
                                 "%s can not be read: it is damaged, or no memory is left",
                                 store->path)
                : 0;
}

static int put_back(irx_medium *medium, const irx__file_seat *mine, const irx_op *op, work *w,
                    const irx__kept_effect *effect, irx_error *why)
{
    const irx_id everybody = {0, 0};
    unsigned char beat[IRX_MESSAGE_HEADER_MAX];
    size_t length = medium->store.head.length;
    unsigned char *made =
        irx__document_replace(w->document, &length, &mine->key, &w->kept, w->at, w->size);
    if (!made) {
        return irx__error_set(why, IRX_ENOMEM, "no memory for %s", medium->store.path);
    }
    int code = irx__file_store_write(&medium->store, made, length, why);
    if (code == 0 && effect->pushes) {
        code = note_down(medium, mine, everybody, NULL, 0, why);
    }
    if (code == 0 && effect->beats) {
        code = note_down(medium, mine, everybody, beat, irx__kept_beat(&w->kept, op, beat), why);
    }
    if (code == 0) {
        code = irx__file_commit(&medium->store, why);
    }
    free(made);
    return code;
}

static int begin(irx_medium *medium, bool writes, irx_error *why)
{
    int code = irx__file_store_open(&medium->store, why);
    if (code == 0) {
        code = writes ? irx__file_store_lock(&medium->store, why) : irx__file_look(&medium->store);
    }
    return code;
}

static void refuse(irx_medium *medium, const irx_op *op, int code, irx_result *result)
{
    const irx__ledger none = {0};
    irx__ledger_answer(&none, op, IRX_RESULT_FAILED, medium->store.head.epoch, result);
    result->error_code = code;
}

int irx__file_operate(irx_medium *medium, irx_seat *seat, const irx_op *op, irx_result *result,
                      irx_error *why)
{
    const irx__file_seat *mine = seat->data;
    const bool writes = op->kind != IRX_OP_READ;
    irx__kept_effect effect;
    work w = {0};
    int code = begin(medium, writes, why);
    bool locked = writes && code == 0;
    if (code == 0) {
        code = find(medium, mine, &w, why);
    }
    if (code == 0) {
        const irx__kept_store facts = {medium->store.head.epoch, medium->turn.config.max_members,
                                       is_present, &medium->store};
        irx__kept_operate(&w.kept, seat, op, &facts, result, &effect, why);
        if (effect.record || effect.rows) {
            code = put_back(medium, mine, op, &w, &effect, why);
        }
    }
    if (locked) {
        irx__file_store_unlock(&medium->store);
    }
    if (code == 0) {
        irx__kept_hand(&w.kept, seat, result, why);
    } else if (code < 0) {
        refuse(medium, op, code, result);
    }
    irx__kept_free(&w.kept);
    free(w.document);
    return code == 1;
}

void irx__file_give_up(irx_medium *medium, irx_seat *seat, const irx_op *op, irx_result *result,
                       irx_error *why)
{
    (void)seat;
    irx__error_set(why, IRX_EUNAVAILABLE,
                   "%s is held by another process, which does not go on (is it stopped?)",
                   medium->store.path);
    refuse(medium, op, IRX_EUNAVAILABLE, result);
}

int irx__file_send(irx_medium *medium, const irx__call *call)
{
    irx_error why;
    int code = begin(medium, true, &why);
    if (code != 0) {
        return code;
    }
    const bool to_one = !irx_id_none(call->to);
    if (to_one &&
        (irx_id_none(call->process) || !irx__file_is_present(&medium->store, call->process))) {
        code = IRX_ENOMEMBER;
    }
    if (code == 0) {
        code = note_down(medium, call->seat->data, to_one ? call->process : call->to,
                         (void *)call->bytes, call->length, &why);
    }
    if (code == 0) {
        code = irx__file_commit(&medium->store, &why);
    }
    irx__file_store_unlock(&medium->store);
    return code;
}
