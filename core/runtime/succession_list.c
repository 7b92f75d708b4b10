/* The changes of leader as applications, logs and the status page get them, in the same words. */
#include "base/json.h"
#include "base/written.h"
#include "runtime/election.h"
#include "runtime/succession.h"

#include <inttypes.h>
#include <string.h>

/* What the predecessor did; null: that is unknown. */
static const char *cause(irx_succession_reason reason)
{
    switch (reason) {
    case IRX_SUCCESSION_UNKNOWN:
    case IRX_SUCCESSION_FIRST: break;
    case IRX_SUCCESSION_PRESENCE_LOST: return "died or lost its connection";
    case IRX_SUCCESSION_EXPIRED: return "stopped renewing its lease";
    case IRX_SUCCESSION_STOPPED: return "shut down";
    case IRX_SUCCESSION_RESIGNED: return "resigned";
    case IRX_SUCCESSION_TRANSFERRED: return "transferred the leadership";
    case IRX_SUCCESSION_PREEMPTED: return "handed over to a higher priority";
    case IRX_SUCCESSION_LACKED_JOB: return "handed over because it lacked a job or other work";
    case IRX_SUCCESSION_HOST_STALLED: return "gave up because its application stalled";
    case IRX_SUCCESSION_RELEASED: return "released the leadership";
    case IRX_SUCCESSION_STORE_CHANGED: return "lost the leadership in a change of the backend";
    case IRX_SUCCESSION_INTERRUPTED: return "lost its lease or its connection";
    }
    return NULL;
}

void irx__succession_describe(const irx__succession *kept, irx_succession *told)
{
    *told = (irx_succession){
        .leader = kept->leader, .since_ms = kept->note.since_ms, .reason = kept->note.reason};
    if (kept->note.predecessor != 0) {
        snprintf(told->predecessor_id, sizeof told->predecessor_id, "%08" PRIx32,
                 kept->note.predecessor);
        memcpy(told->predecessor_label, kept->predecessor, sizeof told->predecessor_label);
    }
    const char *why = cause(told->reason);
    const char *whom = kept->predecessor[0]     ? kept->predecessor
                       : kept->note.predecessor ? told->predecessor_id
                                                : "an earlier leader";
    char text[sizeof told->text];
    if (told->reason == IRX_SUCCESSION_FIRST) {
        snprintf(text, sizeof text, "became the first leader");
    } else if (why && kept->note.predecessor == irx__short_id(kept->leader.session)) {
        snprintf(text, sizeof text, "was elected again after it %s", why);
    } else {
        snprintf(text, sizeof text, "replaced %s%s%s", whom, why ? ", which " : "", why ? why : "");
    }
    memcpy(told->text, text, strlen(text) + 1);
}

bool irx__succession_awaits_label(const irx_election *e, const irx_succession *told)
{
    return told->predecessor_id[0] && !told->predecessor_label[0] &&
           (e->class->send || e->class->send_sign);
}

static size_t copy(irx_election *e, bool has_labels, irx_succession list[IRX_SUCCESSIONS_MAX])
{
    irx__successions *s = &e->successions;
    pthread_mutex_lock(&e->lock);
    const size_t count = s->count;
    for (size_t i = 0; i < count; i++) {
        irx__succession change = s->list[i];
        if (!has_labels) {
            change.predecessor[0] = '\0';
        }
        irx__succession_describe(&change, &list[i]);
    }
    pthread_mutex_unlock(&e->lock);
    if (has_labels && count > 0 && irx__succession_awaits_label(e, &list[count - 1])) {
        atomic_store(&s->is_label_wanted, true);
        irx__loop_poke(e->loop, e);
    }
    return count;
}

int irx_election_succession(irx_election *e, uint64_t term, irx_succession *succession)
{
    *succession = (irx_succession){0};
    const int failed = irx__enter(e);
    if (failed) {
        return failed;
    }
    irx_succession list[IRX_SUCCESSIONS_MAX];
    for (size_t i = copy(e, true, list); i > 0; i--) {
        if (list[i - 1].leader.term == term) {
            *succession = list[i - 1];
            return 0;
        }
    }
    return IRX_ESTATE;
}

static void print_text(FILE *to, const char *before, const char *text)
{
    fputs(before, to);
    if (text[0]) {
        irx__json_text(to, text, strlen(text));
    } else {
        fputs("null", to);
    }
}

void irx__succession_print(FILE *to, const irx_succession *told)
{
    char id[33];
    irx_id_print(told->leader.session, id);
    fprintf(to, "{\"id\":\"%s\",\"label\":", id);
    irx__json_text(to, told->leader.label, strlen(told->leader.label));
    fprintf(to, ",\"term\":%" PRIu64 ",\"since\":%" PRId64 ",\"reason\":\"%s\"", told->leader.term,
            told->since_ms, irx_succession_reason_text(told->reason));
    print_text(to, ",\"predecessorId\":", told->predecessor_id);
    print_text(to, ",\"predecessor\":", told->predecessor_label);
    print_text(to, ",\"text\":", told->text);
    fputc('}', to);
}

void irx__successions_print(FILE *to, irx_election *e, bool has_labels)
{
    irx_succession list[IRX_SUCCESSIONS_MAX];
    const size_t count = copy(e, has_labels, list);
    fputc('[', to);
    for (size_t i = 0; i < count; i++) {
        fputs(i == 0 ? "" : ",", to);
        irx__succession_print(to, &list[i]);
    }
    fputc(']', to);
}

int irx_election_successions(irx_election *e, char **json)
{
    *json = NULL;
    const int failed = irx__enter(e);
    irx__written written = {0};
    FILE *to = failed ? NULL : irx__written_begin(&written);
    if (to) {
        irx__successions_print(to, e, true);
        irx__written_end(&written, to);
        *json = written.text;
    }
    return failed || *json ? failed : IRX_ENOMEM;
}
