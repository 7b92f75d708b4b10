/* What the application carries for an election from one of its processes to another. It decides nothing: it
 * hands bytes to the medium, and the medium's to the application. */
#include "base/error.h"
#include "base/written.h"
#include "runtime/drive.h"
#include "runtime/election.h"

#include <stdlib.h>
#include <string.h>

/* The sender's name, a zero, and the bytes. */
int irx_election_receive(irx_election *e, const char *from, const void *bytes, size_t length)
{
    int failed = irx__enter(e);
    if (failed) {
        return failed;
    }
    if (!e->class->receive) {
        return IRX_EUNSUPPORTED;
    }
    if (length > IRX_PACKET_MAX) {
        return IRX_ETOOLARGE;
    }
    size_t named = strlen(from) + 1;
    char *packet = malloc(named + length);
    if (!packet) {
        return IRX_ENOMEM;
    }
    memcpy(packet, from, named);
    if (length > 0) {
        memcpy(packet + named, bytes, length);
    }
    pthread_mutex_lock(&e->lock);
    failed = irx__messages_put(&e->packets, NULL, packet, named + length);
    pthread_mutex_unlock(&e->lock);
    free(packet);
    irx__loop_poke(e->loop, e);
    return failed;
}

/* ---- calls that the loop thread carries out -------------------------------------------------- */

typedef struct call {
    int (*work)(const struct call *asked, const irx__hub *hub);
    const char *text;
    size_t length;
    bool adds;
    irx_error *error;
    irx_election *election;
} call;

static int in_batch(void *argument)
{
    const call *asked = argument;
    irx__hub *hub = asked->election->hub;
    irx__hub_begin(hub);
    int code = asked->work(asked, hub);
    irx__hub_end(hub);
    return code;
}

static int call_medium(irx_election *e, call asked)
{
    int failed = irx__enter(e);
    if (failed) {
        return irx__error_set(asked.error, failed, "%s", irx_error_text(failed));
    }
    if (!e->class->receive) {
        return irx__error_set(
            asked.error, IRX_EUNSUPPORTED,
            "only host: accepts voters and a saved state from the application; on peers://, "
            "restart each process with another list or with dir= in its URL");
    }
    asked.election = e;
    return irx__loop_call(e->loop, in_batch, &asked);
}

/* ---- voters ---------------------------------------------------------------------------------- */

static int set_voters(const call *asked, const irx__hub *hub)
{
    char *kept = strdup(asked->text);
    int code = kept
                   ? hub->class->set_voters(hub->medium, kept, false, asked->error)
                   : irx__error_set(asked->error, IRX_ENOMEM, "out of memory for a list of voters");
    if (code != 0) {
        free(kept);
        return code;
    }
    free(asked->election->voters);
    asked->election->voters = kept;
    irx__caught_up_reset(asked->election);
    for (irx_election *child = asked->election->children.first; child; child = child->next) {
        irx__hub_begin(child->hub);
        (void)hub->class->set_voters(child->hub->medium, kept, false, NULL);
        irx__caught_up_reset(child);
        irx__hub_end(child->hub);
    }
    return 0;
}

static int change_voter(const call *asked, const irx__hub *hub)
{
    if (*asked->text == '\0' || strchr(asked->text, ',')) {
        return irx__error_set(asked->error, IRX_ECONFIG, "\"%.64s\" is not a single voter's name",
                              asked->text);
    }
    irx__written list;
    FILE *to = irx__written_begin(&list);
    const char *name;
    for (size_t i = 0; to && (name = hub->class->voter(hub->medium, i)); i++) {
        if (strcmp(name, asked->text) != 0) {
            fprintf(to, "%s,", name);
        }
    }
    if (to && asked->adds) {
        fputs(asked->text, to);
    }
    if (!to || !irx__written_end(&list, to)) {
        return irx__error_set(asked->error, IRX_ENOMEM, "out of memory for a list of voters");
    }
    call whole = *asked;
    whole.text = list.text;
    int code = set_voters(&whole, hub);
    free(list.text);
    return code;
}

int irx_election_set_voters(irx_election *e, const char *voters, irx_error *error)
{
    return call_medium(e, (call){.work = set_voters, .text = voters, .error = error});
}

int irx_election_add_voter(irx_election *e, const char *name, irx_error *error)
{
    return call_medium(e, (call){.work = change_voter, .text = name, .adds = true, .error = error});
}

int irx_election_remove_voter(irx_election *e, const char *name, irx_error *error)
{
    return call_medium(e, (call){.work = change_voter, .text = name, .error = error});
}

/* ---- the saved state ------------------------------------------------------------------------- */

static int restore(const call *asked, const irx__hub *hub)
{
    (void)hub;
    return irx__saved_restore(asked->election, asked->text, asked->length, asked->error);
}

static int persisted(const call *asked, const irx__hub *hub)
{
    irx_error why;
    if (asked->text) {
        irx__error_set(&why, IRX_EUNAVAILABLE, "the persister failed: %.200s", asked->text);
    }
    (void)hub;
    irx__saved_answer(asked->election, asked->text ? &why : NULL);
    return 0;
}

int irx_election_restore(irx_election *e, const void *state, size_t length, irx_error *error)
{
    return call_medium(e, (call){.work = restore, .text = state, .length = length, .error = error});
}

int irx_election_persisted(irx_election *e, const char *failure)
{
    return call_medium(e, (call){.work = persisted, .text = failure});
}

/* ---- on the loop thread ---------------------------------------------------------------------- */

/* A packet of a child begins with this, and with its part less one in one byte. */
static const char page_mark[] = "irx-page";
enum { PAGE_HEAD = sizeof page_mark };

/* Every voter keeps the parts, whether its application uses them or not. So the first such packet opens
 * their feature, and is lost as on a network. */
static void deliver(irx_election *e, const char *from, const unsigned char *bytes, size_t length)
{
    if (length < PAGE_HEAD || memcmp(bytes, page_mark, PAGE_HEAD - 1) != 0) {
        e->class->receive(e->hub->medium, from, bytes, length);
        return;
    }
    pthread_mutex_lock(&e->lock);
    const bool is_wanted = e->wanted;
    pthread_mutex_unlock(&e->lock);
    if (is_wanted) {
        irx__features_notify(e, IRX__ON_PART, NULL);
    }
    const irx_election *page = irx__election_part(e, bytes[PAGE_HEAD - 1] + 1u);
    if (page) {
        irx__hub_begin(page->hub);
        e->class->receive(page->hub->medium, from, bytes + PAGE_HEAD, length - PAGE_HEAD);
        irx__hub_end(page->hub);
    }
}

void irx__packets_take(irx_election *e)
{
    irx__messages now = {0};
    pthread_mutex_lock(&e->lock);
    irx__messages_move(&e->packets, &now);
    pthread_mutex_unlock(&e->lock);
    for (irx__message_kept *packet; (packet = irx__messages_take(&now)); free(packet)) {
        const char *from = (const char *)packet->bytes;
        size_t named = strlen(from) + 1;
        deliver(e, from, packet->bytes + named, packet->length - named);
    }
}

/* Without memory it is lost on its way. */
static void carry(irx_election *e, const char *to, const char *head, size_t head_length,
                  const void *bytes, size_t length)
{
    const size_t named = strlen(to) + 1, whole = head_length + length;
    irx__event_slot *slot = irx__event_new(IRX_PACKET, NULL, whole + named);
    if (slot) {
        char *data = (char *)slot->event.data;
        memcpy(data, head, head_length);
        memcpy(data + head_length, bytes, length);
        memcpy(data + whole, to, named);
        slot->event.length = whole;
        slot->event.to = data + whole;
        irx__drive_hand(e, slot);
    }
}

void irx__packets_carry(irx_election *e, const char *to, const void *bytes, size_t length)
{
    carry(e, to, "", 0, bytes, length);
}

void irx__packets_carry_part(const irx_election *child, const irx_event *packet)
{
    char head[PAGE_HEAD];
    memcpy(head, page_mark, PAGE_HEAD - 1);
    head[PAGE_HEAD - 1] = (char)(child->part - 1);
    carry(child->owner, packet->to, head, PAGE_HEAD, packet->data, packet->length);
}
