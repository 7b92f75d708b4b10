/* Works out who replaced whom, and why. A claimant notes that in its CLAIM (ledger/note.h), so it costs
 * no write, and every member reads it with the record. A label does not fit into a note: a member that
 * never saw the predecessor asks the leader, and only when its application wants to know.
 *
 * The engine never sees a note, and nothing here may fail or delay an election. */
#include "runtime/succession.h"

#include "base/utf8.h"
#include "engine/session.h"
#include "medium/seat.h"
#include "os/clock.h"
#include "runtime/election.h"

#include <stdlib.h>
#include <string.h>

#define ASK_AGAIN_NS INT64_C(400000000)

/* Nobody reads the leaders of a lock, of a ledger's page or of a group's own election. */
static bool is_recorded(const irx_election *e)
{
    return !e->owner && !atomic_load(&e->tracks_members);
}

static void set_label(char to[IRX_LABEL_MAX + 1], const char *label)
{
    snprintf(to, IRX_LABEL_MAX + 1, "%s", label);
    irx__make_printable(to);
}

static void name_predecessor(irx__succession *change, const irx_leader *predecessor)
{
    change->note.predecessor = irx__short_id(predecessor->session);
    set_label(change->predecessor, predecessor->label);
}

/* ---- the list -------------------------------------------------------------------------------- */

static void trace(irx_election *e, const irx__succession *change)
{
    irx_succession told;
    char line[sizeof told.leader.label + sizeof told.text];
    irx__succession_describe(change, &told);
    snprintf(line, sizeof line, "%s %s", told.leader.label, told.text);
    irx__recorder_add(&e->recorder, irx__clock_wall_ns(), line);
}

/* The list grows by one, since most of a process's thousands of elections see a single leader. */
static void keep(irx_election *e, const irx__succession *change)
{
    irx__successions *s = &e->successions;
    pthread_mutex_lock(&e->lock);
    if (s->count == IRX_SUCCESSIONS_MAX) {
        memmove(s->list, s->list + 1, --s->count * sizeof *s->list);
    }
    irx__succession *list = realloc(s->list, (s->count + 1) * sizeof *list);
    if (list) {
        s->list = list;
        s->list[s->count++] = *change;
    }
    pthread_mutex_unlock(&e->lock);
    if (s->is_watching) {
        trace(e, change);
    }
}

static void set_holder(irx__successions *s, const irx_leader *holder, irx_id incarnation)
{
    s->holder = *holder;
    s->incarnation = incarnation;
    s->is_watching = true;
    s->vacancy = IRX_SUCCESSION_UNKNOWN;
}

static bool was_held_as(const irx__successions *s, irx_token token)
{
    return s->holder.term == token.term && irx_id_equal(s->incarnation, token.incarnation);
}

/* ---- writing notes --------------------------------------------------------------------------- */

static irx__succession explain_claim(const irx_election *e, const irx_op *op)
{
    const irx__successions *s = &e->successions;
    const irx_token expected = {op->expected.term, op->expected.incarnation};
    irx__succession change = {0};
    bool follows_holder = true;
    if (expected.term == 0) {
        follows_holder = s->is_watching && s->holder.term > 0;
        change.note.reason = follows_holder ? IRX_SUCCESSION_STORE_CHANGED : IRX_SUCCESSION_FIRST;
    } else if (s->vacancy != IRX_SUCCESSION_UNKNOWN) {
        follows_holder = was_held_as(s, s->vacated);
        change.note.reason = s->vacancy;
        change.note.is_abrupt = s->is_vacancy_abrupt;
    } else if (op->kind == IRX_OP_CLAIM_IF_GONE ||
               (irx__session_is_steady(op->expected.session) &&
                irx__exits_include(&e->loop->exits, e->holder_process))) {
        change.note.reason = IRX_SUCCESSION_PRESENCE_LOST;
    } else if (s->holder.term == 0) {
        change.note.reason = IRX_SUCCESSION_UNKNOWN; /* it has seen only contested records */
    } else if (!irx_id_equal(op->incarnation, expected.incarnation)) {
        change.note.reason = IRX_SUCCESSION_STORE_CHANGED;
    } else {
        const bool is_own = irx_id_equal(s->holder.session, op->session);
        change.note.reason = is_own ? IRX_SUCCESSION_INTERRUPTED : IRX_SUCCESSION_EXPIRED;
    }
    if (follows_holder) {
        name_predecessor(&change, &s->holder);
    }
    return change;
}

static irx_id stamp_claim(irx_election *e, const irx_op *op)
{
    irx__successions *s = &e->successions;
    /* A claim that landed without electing this member has already replaced the predecessor. */
    const bool is_repeated =
        irx_id_equal(op->expected.session, op->session) &&
        !was_held_as(s, (irx_token){op->expected.term, op->expected.incarnation});
    if (!is_repeated) {
        s->claim = explain_claim(e, op);
        s->claims_lost_record =
            op->expected.term == 0 && s->claim.note.reason == IRX_SUCCESSION_STORE_CHANGED;
    }
    s->claim.note.since_ms = irx__clock_wall_ns() / 1000000;
    return irx__note_write(s->claim.note);
}

bool irx__succession_ends_abruptly(irx_election *e)
{
    pthread_mutex_lock(&e->lock);
    const bool is_unstopped = (e->close_asked && e->wanted) || e->exits_unstopped;
    pthread_mutex_unlock(&e->lock);
    return is_unstopped || atomic_load(&e->successions.has_program_failed);
}

irx_id irx__succession_stamp(irx_election *e, const irx_op *op)
{
    const irx__successions *s = &e->successions;
    /* A ledger's page keeps this through leaders that have no jobs. */
    if (e->part > 0 && op->kind == IRX_OP_RELEASE && irx_id_none(op->successor) &&
        irx__succession_ends_abruptly(e->owner)) {
        return irx__note_write((irx__note){.predecessor = IRX__NOTE_ABRUPT});
    }
    if (!is_recorded(e) || !irx_id_none(op->successor)) {
        return op->successor;
    }
    if (op->kind == IRX_OP_RELEASE) {
        const irx_succession_reason unled =
            op->leave ? IRX_SUCCESSION_STOPPED : IRX_SUCCESSION_RELEASED;
        const bool has_led = was_held_as(s, (irx_token){op->term, op->incarnation});
        return irx__note_write((irx__note){
            .reason = has_led ? s->release : unled,
            .predecessor = atomic_load(&s->plans_vacancy) ? IRX__NOTE_PLANNED
                           : s->is_release_abrupt         ? IRX__NOTE_ABRUPT
                                                          : 0,
        });
    }
    const bool is_claim = op->kind == IRX_OP_CLAIM || op->kind == IRX_OP_CLAIM_IF_GONE;
    return is_claim ? stamp_claim(e, op) : op->successor;
}

void irx__succession_event(irx_election *e, const irx_event *event)
{
    irx__successions *s = &e->successions;
    if (event->kind == IRX_ELECTED && is_recorded(e)) {
        s->claim.leader = (irx_leader){.session = e->session, .term = event->token.term};
        set_label(s->claim.leader.label, e->settings.label);
        keep(e, &s->claim);
        set_holder(s, &s->claim.leader, event->token.incarnation);
        if (s->claims_lost_record && !e->options.ephemeral) {
            irx__features_notify(e, IRX__ON_LOSS, NULL);
        }
    } else if (event->kind == IRX_DEFEATED) {
        s->is_release_abrupt = irx__succession_ends_abruptly(e);
        s->release = event->reason == IRX_REASON_STOPPED        ? IRX_SUCCESSION_STOPPED
                     : event->reason == IRX_REASON_RESIGNED     ? IRX_SUCCESSION_RESIGNED
                     : event->reason == IRX_REASON_HOST_STALLED ? IRX_SUCCESSION_HOST_STALLED
                                                                : IRX_SUCCESSION_RELEASED;
    } else if (event->kind == IRX_STOPPED) {
        s->is_watching = false;
        atomic_store(&s->has_program_failed, false);
    }
}

void irx_election_program_failed(irx_election *e)
{
    if (irx__enter(e) == 0) {
        atomic_store(&e->successions.has_program_failed, true);
    }
}

/* ---- reading notes --------------------------------------------------------------------------- */

static bool is_fault(irx__note note)
{
    return note.is_abrupt || note.reason == IRX_SUCCESSION_PRESENCE_LOST ||
           note.reason == IRX_SUCCESSION_EXPIRED || note.reason == IRX_SUCCESSION_HOST_STALLED;
}

bool irx__succession_was_fault(const irx_election *e)
{
    const irx__successions *s = &e->successions;
    return s->count > 0 && is_fault(s->list[s->count - 1].note);
}

/* A release that names its successor has no room for a note, so the members' rows have to tell. */
static bool is_preemption(const irx_election *e, irx_id successor)
{
    const irx_member *from = irx__roster_find(e, e->successions.holder.session);
    const irx_member *to = irx__roster_find(e, successor);
    if (!from || !to) {
        return false;
    }
    const irx__preference low = irx__preference_of(from, e->roster.table->metas);
    const irx__preference high = irx__preference_of(to, e->roster.table->metas);
    return high.priority > low.priority && (high.preempts || low.preempts) &&
           !irx__preference_is_idle(low);
}

static irx_succession_reason explain_vacancy(const irx_election *e, const irx_record *record)
{
    const irx__note note = irx__note_read(record->successor);
    if (note.since_ms != 0) { /* several stores show this member its own claim as a vacancy */
        return IRX_SUCCESSION_INTERRUPTED;
    }
    if (irx_id_none(record->successor) || irx__is_note(record->successor)) {
        return note.reason == IRX_SUCCESSION_UNKNOWN ? IRX_SUCCESSION_RELEASED : note.reason;
    }
    if (irx_id_equal(record->successor, e->session) && e->successions.asked_term == record->term) {
        return e->successions.asked_reason;
    }
    return is_preemption(e, record->successor) ? IRX_SUCCESSION_PREEMPTED
                                               : IRX_SUCCESSION_TRANSFERRED;
}

static const char *find_label(const irx_election *e, uint32_t id)
{
    if (irx__short_id(e->successions.holder.session) == id) {
        return e->successions.holder.label;
    }
    if (irx__short_id(e->seat.former.session) == id) {
        return e->seat.former.label;
    }
    for (size_t i = 0; i < e->roster.count; i++) {
        if (irx__short_id(e->roster.members[i].session) == id) {
            return e->roster.members[i].label;
        }
    }
    return "";
}

/* The record has no note, as under client-go, so only what this member has watched is known. */
static bool explain_unnoted(const irx__successions *s, const irx_record *record,
                            irx__succession *change)
{
    const irx_token before = {record->term - 1, record->incarnation};
    change->note.since_ms = irx__clock_wall_ns() / 1000000;
    change->note.reason = s->vacated.term == before.term ? s->vacancy : IRX_SUCCESSION_UNKNOWN;
    if (was_held_as(s, before)) {
        name_predecessor(change, &s->holder);
    }
    return s->is_watching;
}

static void see_holder(irx_election *e, const irx_record *record)
{
    irx__successions *s = &e->successions;
    if (was_held_as(s, (irx_token){record->term, record->incarnation}) &&
        irx_id_equal(record->session, s->holder.session)) {
        s->is_watching = true;
        s->vacancy = IRX_SUCCESSION_UNKNOWN;
        return;
    }
    irx__succession change = {.leader = {.session = record->session, .term = record->term},
                              .note = irx__note_read(record->successor)};
    set_label(change.leader.label, record->label);
    if (change.note.predecessor != 0) {
        set_label(change.predecessor, find_label(e, change.note.predecessor));
    }
    if (change.note.since_ms != 0 || explain_unnoted(s, record, &change)) {
        keep(e, &change);
    }
    /* A newcomer that finds the store empty cannot know of the loss. A member without a row may have
     * watched a purge. */
    if (change.note.reason == IRX_SUCCESSION_FIRST && s->is_watching && s->holder.term > 0 &&
        !irx_id_equal(s->incarnation, record->incarnation) && !e->options.ephemeral &&
        !e->options.hidden) {
        irx__features_notify(e, IRX__ON_LOSS, NULL);
    }
    set_holder(s, &change.leader, record->incarnation);
}

/* A group keeps no successions, so only a record that starts over shows a loss. */
static void see_group_record(irx_election *e, const irx_record *record)
{
    const bool is_lost = e->successions.is_watching && record->term == 0;
    e->successions.is_watching = record->term > 0;
    if (is_lost && !e->options.ephemeral && !e->options.hidden) {
        irx__features_notify(e, IRX__ON_LOSS, NULL);
    }
}

const irx_result *irx__succession_look(irx_election *e, const irx_result *result, irx_result *plain)
{
    irx__successions *s = &e->successions;
    const irx_record *record = &result->record;
    if (!result->has_record) {
        return result;
    }
    const irx__note note = irx__note_read(record->successor);
    const bool is_abrupt = note.predecessor == IRX__NOTE_ABRUPT;
    atomic_store(&s->is_vacancy_planned,
                 irx_id_none(record->session) && note.predecessor == IRX__NOTE_PLANNED);
    atomic_store(&s->was_given_up, irx_id_none(record->session) && record->term > 0 &&
                                       !record->contested && !is_abrupt && !is_fault(note));
    if (!irx_id_equal(record->session, e->session)) {
        s->is_unreleased = record->term > 0 && !atomic_load(&s->was_given_up);
    }
    if (is_recorded(e) && e->active && !record->contested && record->term > 0) {
        if (irx_id_none(record->session)) {
            s->vacancy = explain_vacancy(e, record);
            s->is_vacancy_abrupt = is_abrupt;
            s->vacated = (irx_token){record->term, record->incarnation};
            s->is_watching = true;
        } else if (!irx_id_equal(record->session, e->session)) {
            see_holder(e, record);
        }
    }
    if (atomic_load(&e->tracks_members) && e->active && !record->contested) {
        see_group_record(e, record);
    }
    if (!irx__is_note(record->successor)) {
        return result;
    }
    *plain = *result;
    plain->record.successor = (irx_id){0, 0};
    return plain;
}

/* ---- asking for a label ---------------------------------------------------------------------- */

static irx__succession *last(const irx_election *e)
{
    const irx__successions *s = &e->successions;
    return s->count > 0 ? &s->list[s->count - 1] : NULL;
}

static void post(irx_election *e, irx_message *message, irx_id process)
{
    message->kind = IRX_MESSAGE_PREDECESSOR;
    irx__post_message(e, message, process);
}

void irx__succession_ask(irx_election *e)
{
    irx__successions *s = &e->successions;
    const irx__succession *change = last(e);
    if (!atomic_exchange(&s->is_label_wanted, false) || !e->active ||
        !irx_id_equal(change->leader.session, e->holder)) {
        return;
    }
    const int64_t now_ns = irx__clock_boot_ns();
    const irx_id process =
        e->class->reply_address ? e->class->reply_address(e->hub->medium) : irx__own_process(e);
    if (s->asked_ns == 0 || now_ns - s->asked_ns >= ASK_AGAIN_NS) {
        s->asked_ns = now_ns;
        post(e, &(irx_message){.to = e->holder, .beat = change->leader.term, .holder = process},
             e->holder_process);
    }
}

void irx__succession_message(irx_election *e, const irx_message *message)
{
    irx__succession *change = last(e);
    if (!change || change->leader.term != message->beat) {
        return;
    }
    const size_t known = strlen(change->predecessor);
    if (message->length == 0 && known > 0 && irx_id_equal(change->leader.session, e->session)) {
        irx_message answer = {.to = message->from,
                              .beat = message->beat,
                              .data = change->predecessor,
                              .length = known};
        post(e, &answer, message->holder);
    } else if (message->length > 0 && known == 0 &&
               irx_id_equal(change->leader.session, message->from)) {
        char label[IRX_LABEL_MAX + 1] = "";
        memcpy(label, message->data, message->length);
        pthread_mutex_lock(&e->lock);
        set_label(change->predecessor, label);
        pthread_mutex_unlock(&e->lock);
    }
}
