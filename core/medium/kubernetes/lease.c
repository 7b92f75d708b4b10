/* Decides what a Lease means as a record, and the other way round. Its spec is what all electors go by,
 * and an annotation has the rest of our record. client-go replaces the spec and keeps annotations, so
 * ours counts only while the spec is the one that was written with it. Pure. It must never read a time
 * that a Lease has: those are by another machine's clock. */
#include "medium/kubernetes/lease.h"

#include "base/base64.h"
#include "engine/session.h"
#include "medium/document/document.h"

#include <inttypes.h>

#define RECORD IRX__KUBE_NOTE("record")
#define VALUE IRX__KUBE_NOTE("value")
#define FORMER IRX__KUBE_NOTE("former-holder")
#define TRANSITIONS "spec leaseTransitions"
#define OUR_TRANSITIONS IRX__KUBE_NOTE("transitions") /* as they were when we wrote last */

#define DOUBTFUL ((irx_id){0, 2})

enum {
    RELEASED_S = 1,  /* the duration by which client-go marks a release */
    USUAL_S = 15,    /* of a holder that names no duration */
    LONGEST_S = 720, /* the engine waits for no hold that is much longer */
    IDENTITY_MAX = IRX_LABEL_MAX + 10
};

/* client-go compares renewTime in whole seconds, so it may miss the renewals of one second. The quarter
 * is for the largest drift that can be set. */
#define UNSEEN_NS (IRX__KUBE_SECOND_NS * 5 / 4)

static irx_id digest(irx__span text)
{
    const uint64_t high = irx__fnv1a(IRX__FNV1A, text.text, text.length);
    return (irx_id){high | 1, irx__fnv1a(high, text.text, text.length)};
}

/* "web-7d9f:1_5be0c1a2", or empty where the record is vacant. */
static const char *identity(const irx_record *record, char text[IDENTITY_MAX])
{
    snprintf(text, IDENTITY_MAX, "%s_%08" PRIx64, record->label, record->session.hi >> 32);
    return irx_id_none(record->session) ? "" : text;
}

static const char *short_id(const irx_record *record, char text[IDENTITY_MAX])
{
    snprintf(text, IDENTITY_MAX, "%08" PRIx64, record->session.hi >> 32);
    return text;
}

/* ---- reading --------------------------------------------------------------------------------- */

static void name_holder(irx__span holder, irx_record *record)
{
    memset(record->label, 0, sizeof record->label);
    for (size_t i = 0; i < holder.length && i < IRX_LABEL_MAX; i++) {
        record->label[i] = holder.text[i] >= ' ' && holder.text[i] <= '~' ? holder.text[i] : '?';
    }
    record->session = holder.length > 0 ? irx__session_foreign(digest(holder)) : (irx_id){0, 0};
    record->successor = (irx_id){0, 0};
}

/* Somebody else wrote the spec, `taken` transitions after us. *record is ours of then, and becomes
 * theirs. Every version of the Lease counts as a renewal. */
static void read_foreign(yyjson_val *object, int64_t taken, irx_record *record)
{
    const irx__span holder = irx__kube_text(object, IRX__KUBE_HOLDER);
    const int64_t said_s = irx__kube_number(object, IRX__KUBE_DURATION);
    const int64_t seconds = said_s == 0 && holder.length > 0 ? USUAL_S : said_s;

    /* client-go may outlast its duration: one that is cut off tries to release before it stops, and at
     * its defaults leads for 22 s instead of 15. */
    const int64_t hold_ns = seconds * IRX__KUBE_SECOND_NS / 2 * 3;

    /* Only who has taken a Lease can release it. Any other way of emptying it leaves a leader that has
     * not heard of that yet. */
    if (holder.length == 0 && !(taken > 0 && said_s == RELEASED_S)) {
        record->epoch = DOUBTFUL;
    }
    name_holder(holder, record);
    record->term += taken > 0 ? (uint64_t)taken : 1;
    record->beat = digest(irx__kube_text(object, IRX__KUBE_VERSION)).lo % (UINT64_C(1) << 48);
    record->hold_ns = hold_ns > record->hold_ns ? hold_ns : record->hold_ns;
}

const char *irx__kube_lease_read(yyjson_val *object, uint64_t highest_term, irx__kube_lease *lease)
{
    const irx_id uid = digest(irx__kube_text(object, IRX__KUBE_UID));
    const irx__span note = irx__kube_text(object, RECORD);
    irx_record record = {.format = IRX_FORMAT,
                         .protocol = IRX_PROTOCOL_LEASE,
                         .takeover = IRX_TAKEOVER_SAFE,
                         .incarnation = uid};
    uint64_t ours = 0;
    char holder[IDENTITY_MAX];
    if (irx__kube_text(object, IRX__KUBE_VERSION).length == 0) {
        return "came without a resourceVersion: is this an API server?";
    }
    if (irx__kube_text(object, "spec strategy").length > 0) {
        return "has a strategy, so the API server chooses its holder: use another name";
    }
    if (irx__kube_number(object, IRX__KUBE_DURATION) > LONGEST_S) {
        return "lasts longer than 12 minutes, so it does not belong to an election: use another "
               "name";
    }
    if (note.length > 0 &&
        (irx__document_read_record(note, &record, NULL) != 0 ||
         !irx__read_number(irx__kube_text(object, OUR_TRANSITIONS), INT32_MAX, &ours))) {
        return "has annotations that Interrex did not write: remove interrex/record from it";
    }
    *lease = (irx__kube_lease){.object = object, .our_term = record.term};

    /* Our first claim notes the uid: a copy from a backup has another one. A store that went back has
     * an older term. */
    const bool is_copy = record.term > 0 && !irx_id_equal(record.epoch, uid);
    record.epoch = is_copy || record.term < highest_term ? DOUBTFUL : IRX__KUBE_EPOCH;

    /* client-go counts no transition for a Lease that it creates. */
    const int64_t taken =
        irx__kube_number(object, TRANSITIONS) - (note.length > 0 ? (int64_t)ours : -1);
    if (taken != 0 ||
        !irx__span_is(irx__kube_text(object, IRX__KUBE_HOLDER), identity(&record, holder))) {
        read_foreign(object, taken, &record);
    }
    lease->ledger = (irx__ledger){.has_record = true, .record = record};
    return NULL;
}

bool irx__kube_lease_is_mislabelled(const irx__kube_lease *lease)
{
    char holder[IDENTITY_MAX];
    const irx__span label = irx__kube_text(lease->object, IRX__KUBE_RENEWAL_LABEL);
    return label.length > 0 && !irx__span_is(label, short_id(&lease->ledger.record, holder));
}

void *irx__kube_lease_value(const irx__kube_lease *lease, size_t *length)
{
    const irx__span letters = irx__kube_text(lease->object, VALUE);
    const size_t room = letters.length < IRX_VALUE_MAX ? letters.length : IRX_VALUE_MAX;
    void *value = malloc(room + 1);
    if (value && !irx__base64_decode(letters.text, value, room, length)) {
        free(value);
        return NULL;
    }
    return value;
}

irx_leader irx__kube_lease_former(const irx__kube_lease *lease)
{
    enum { SUFFIX = sizeof "_5be0c1a2" - 1 };
    const irx__span text = irx__kube_text(lease->object, FORMER);
    char digits[] = "00000000000000000000000000000000";
    irx_leader former = {0};
    if (text.length > SUFFIX && text.length - SUFFIX <= IRX_LABEL_MAX) {
        memcpy(digits, text.text + text.length - (SUFFIX - 1), SUFFIX - 1);
        memcpy(former.label, text.text, text.length - SUFFIX);
    }
    return irx_id_parse(digits, &former.session) ? former : (irx_leader){0};
}

/* ---- writing --------------------------------------------------------------------------------- */

irx_outcome irx__kube_lease_apply(const irx__kube_lease *lease, const irx_op *op,
                                  const irx__ledger_facts *facts, irx__ledger *after, bool *changed)
{
    /* Nothing shows a newcomer that a Lease was overwritten by its own past. So every term is at least
     * the clock's milliseconds, as elsewhere only the first one is. */
    irx_op meant = *op;
    meant.first_term = true;
    *after = lease->ledger;
    return irx__ledger_apply(after, &meant, facts, changed);
}

static void put_record(irx__kube_draft *draft, const irx__kube_lease *lease, irx_record record)
{
    size_t length;
    if (irx_id_equal(record.epoch, IRX__KUBE_EPOCH)) {
        record.epoch = digest(irx__kube_text(lease->object, IRX__KUBE_UID));
    }
    char *text = irx__document_print_record(&record, (irx__document_leases){0}, &length);
    irx__kube_put_text(draft, RECORD, text);
    free(text);
}

static void put_value(irx__kube_draft *draft, const irx_op *op)
{
    char *letters = malloc(IRX_BASE64_LENGTH(op->length) + 1);
    if (letters) {
        irx__base64_encode(op->data, op->length, letters);
    }
    irx__kube_put_text(draft, VALUE, letters);
    free(letters);
}

static int64_t duration_s(const irx_record *record)
{
    const uint64_t span_ns = (uint64_t)record->hold_ns + UNSEEN_NS;
    return irx_id_none(record->session) ? RELEASED_S
                                        : (int64_t)((span_ns - 1) / IRX__KUBE_SECOND_NS + 1);
}

char *irx__kube_lease_print(const irx__kube_lease *lease, const irx__kube_names *names,
                            const irx_op *op, const irx_record *record, int64_t unix_ns)
{
    irx__kube_draft draft = irx__kube_draft_of(lease->object);
    int64_t transitions = irx__kube_number(lease->object, TRANSITIONS);
    char holder[IDENTITY_MAX], digits[24];
    if (op->kind == IRX_OP_CLAIM) {
        transitions = (transitions + 1) & INT32_MAX;
        irx__kube_put_time(&draft, "spec acquireTime", unix_ns);
    } else if (op->kind == IRX_OP_PUBLISH) {
        put_value(&draft, op);
    }
    const irx_record *before = &lease->ledger.record;
    if (!irx_id_none(before->session) && !irx_id_equal(before->session, record->session)) {
        irx__kube_put_text(&draft, FORMER, identity(before, holder));
    }
    snprintf(digits, sizeof digits, "%" PRId64, transitions);
    irx__kube_put_lease(&draft, names->lease, names);
    if (names->lock_of[0] != '\0') {
        irx__kube_put_text(&draft, IRX__KUBE_LOCK_LABEL, names->lock_of);
    }
    if (op->kind == IRX_OP_RENEW) {
        irx__kube_put_text(&draft, IRX__KUBE_RENEWAL_LABEL, short_id(record, holder));
    } else {
        irx__kube_remove_label(&draft, IRX__KUBE_RENEWAL);
    }
    irx__kube_put_untracked(&draft, lease->object); /* every poll receives the whole Lease */
    put_record(&draft, lease, *record);
    irx__kube_put_text(&draft, OUR_TRANSITIONS, digits);
    irx__kube_put_number(&draft, TRANSITIONS, transitions);
    irx__kube_put_text(&draft, IRX__KUBE_HOLDER, identity(record, holder));
    irx__kube_put_number(&draft, IRX__KUBE_DURATION, duration_s(record));
    irx__kube_put_time(&draft, IRX__KUBE_RENEWED, unix_ns);
    return irx__kube_print(&draft);
}
