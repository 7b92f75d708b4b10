/* Carries hints where the kernel reports no changes of directories: a process that changes an election says so
 * on every line of the namespace, once per turn. Such news is a frame for the election "~<path>", which no
 * election is called. It must never be needed for safety: without it the members' polls suffice. */
#include "medium/local/internal.h"

#include <stdio.h>
#include <string.h>

static void hint(irx__local_seat *seat)
{
    seat->hinted = seat->medium->is_hinted = true;
    irx__local_watch_look(seat);
    irx__turn_wake(seat->medium);
}

static void hint_election(const irx_medium *medium, const char *path, size_t length)
{
    for (const irx_seat *seat = medium->seats.first; seat; seat = seat->next) {
        irx__local_seat *mine = seat->data;
        if (strncmp(mine->path, path, length) == 0 && strlen(mine->path) == length) {
            hint(mine);
        }
    }
}

void irx__local_news_note(irx__local_seat *seat)
{
    if (seat->medium->spreads_news) {
        seat->has_news = seat->medium->has_news = true;
    }
}

static void tell_line(irx_medium *medium, irx_id line)
{
    char election[1 + IRX__LOCAL_NAME_MAX];
    unsigned char frame[IRX__FRAME_HEAD + sizeof election];
    if (irx_id_equal(line, medium->line)) {
        return;
    }
    for (const irx_seat *seat = medium->seats.first; seat; seat = seat->next) {
        const irx__local_seat *mine = seat->data;
        if (!mine->has_news) {
            continue;
        }
        snprintf(election, sizeof election, "~%s", mine->path);
        const size_t size = irx__frame_write(election, "!", 1, frame);
        if (irx__local_link_say(medium, line, 0, frame, size) != 0) {
            return;
        }
    }
}

void irx__local_news_spread(irx_medium *medium)
{
    if (!medium->has_news) {
        return;
    }
    medium->has_news = false;
    irx__local_each_line(medium, tell_line);
    for (const irx_seat *seat = medium->seats.first; seat; seat = seat->next) {
        irx__local_seat *mine = seat->data;
        if (mine->has_news) {
            mine->has_news = false;
            hint_election(medium, mine->path, strlen(mine->path));
        }
    }
}

bool irx__local_news_take(irx_medium *medium, const irx__frame *frame)
{
    if (!medium->spreads_news || frame->election_length == 0 || frame->election[0] != '~') {
        return false;
    }
    hint_election(medium, frame->election + 1, frame->election_length - 1);
    return true;
}

void irx__local_news_lost(irx_medium *medium)
{
    for (const irx_seat *seat = medium->seats.first; seat && medium->spreads_news;
         seat = seat->next) {
        hint(seat->data);
    }
}
