/* Decides whom a message reaches: one session by the line that its presence file names, or every
 * session that is present at an election, each process once, which hands it to all its seats there.
 * What comes in waits for the loop's next turn, bounded. At most once: it must never say anything a
 * second time. */
#include "medium/local/election.h"
#include "medium/local/frame.h"
#include "medium/local/internal.h"

#include <stdlib.h>
#include <string.h>

static bool is_at(const irx_seat *seat, const char *election, size_t length)
{
    const char *path = irx__local_seat_of(seat)->path;
    return strlen(path) == length && memcmp(path, election, length) == 0;
}

static bool has_presence(const irx_medium *medium)
{
    return medium->turn.channels[IRX_CHANNEL_PRESENCE].up;
}

/* To all seats of this process at an election. */
static void take_broadcast(irx_medium *medium, const char *election, size_t election_length,
                           const void *bytes, size_t length)
{
    for (irx_seat *seat = medium->seats.first; seat && has_presence(medium); seat = seat->next) {
        if (is_at(seat, election, election_length)) {
            irx__messages_put(&medium->turn.inbox, seat, bytes, length);
        }
    }
    irx__turn_wake(medium);
}

void irx__local_take_frame(irx_medium *medium, const irx__frame *frame)
{
    if (frame->election_length > 0) {
        take_broadcast(medium, frame->election, frame->election_length, frame->bytes,
                       frame->length);
        return;
    }
    irx__messages_put(&medium->turn.inbox, NULL, frame->bytes, frame->length);
    irx__turn_wake(medium);
}

/* To a session of this process. */
static int send_here(irx_medium *medium, const irx__call *call, const char *election)
{
    const bool is_here = irx_id_equal(call->process, medium->line) ||
                         irx__local_is_ours(medium, election, call->process);
    if (!has_presence(medium) || !is_here) {
        return IRX_ENOMEMBER;
    }
    irx__turn_wake(medium);
    return irx__messages_put(&medium->turn.inbox, NULL, call->bytes, call->length);
}

static int send_to_one(irx_medium *medium, const irx__call *call, const char *election,
                       unsigned char *frame)
{
    /* Presence is a session's here. */
    irx_id line;
    int code = irx__local_presence_line(&medium->root, election, call->process, &line);
    if (code == 1 && !irx_id_equal(call->process, call->to)) {
        line = call->process; /* a reply address */
    } else if (code != 0) {
        return code == 1 ? IRX_ENOMEMBER : code;
    }
    if (irx_id_equal(line, medium->line)) {
        return send_here(medium, call, election);
    }
    size_t size = irx__frame_write(NULL, call->bytes, call->length, frame);
    return irx__local_link_say(medium, line, 0, frame, size);
}

typedef struct broadcast {
    irx_medium *medium;
    const char *election;
    const unsigned char *frame;
    size_t size;
} broadcast;

static void say_to_process_of(void *argument, irx_id session)
{
    const broadcast *b = argument;
    irx_medium *medium = b->medium;
    if (irx__local_is_ours(medium, b->election, session)) {
        return;
    }
    irx_id line;
    if (irx__local_presence_line(&medium->root, b->election, session, &line) == 0 &&
        !irx_id_equal(line, medium->line)) {
        irx__local_link_say(medium, line, medium->round, b->frame, b->size);
    }
}

static int send_to_all(irx_medium *medium, const irx__call *call, const char *election,
                       unsigned char *frame)
{
    broadcast b = {.medium = medium, .election = election, .frame = frame};
    b.size = irx__frame_write(election, call->bytes, call->length, frame);
    medium->round++;
    take_broadcast(medium, election, strlen(election), call->bytes, call->length);
    irx_error why;
    return irx__local_each_session(&medium->root, election, say_to_process_of, &b, &why);
}

int irx__local_send(irx_medium *medium, const irx__call *call)
{
    const irx__local_seat *seat = call->seat->data;
    irx_error why;
    int code = medium->is_checked ? 0 : irx__local_check(medium, &why);
    if (code != 0) {
        return code;
    }
    unsigned char *frame = malloc(IRX__FRAME_MAX);
    if (!frame) {
        return IRX_ENOMEM;
    }
    if (irx_id_none(call->to)) {
        code = send_to_all(medium, call, seat->path, frame);
    } else {
        code = send_to_one(medium, call, seat->path, frame);
    }
    free(frame);
    return code;
}
