/* Where a process is called by TCP (server/links.h). Whoever watches it asks that on the channel of
 * its presence, and is answered on its own:
 *
 *     line? <the asker's process>
 *     line: <the process that was asked> <host> <port>
 *
 * It decides nothing. A question that nobody answers, as by a member without such a line, is asked
 * again by its watch. */
#include "medium/redis/internal.h"

#include <stdio.h>
#include <string.h>

enum { VERB = 6, DIGITS = 32, SAID_MAX = VERB + DIGITS + 2 + IRX__LINE_ADDRESS_MAX };

static void say(irx_medium *medium, irx_id to, const char *text)
{
    char channel[IRX_REDIS_KEY_MAX];
    if (irx__redis_command(medium)->stream.state == IRX_STREAM_READY) {
        irx__redis_presence_channel(medium, to, channel);
        irx__redis_ask(medium, IRX_CHANNEL_COMMAND,
                       (const char *const[]){"PUBLISH", channel, text, NULL}, irx__redis_may_fail,
                       0);
    }
}

void irx__redis_find_line(irx_medium *medium, irx_id process)
{
    char text[SAID_MAX], digits[33];
    irx_id_print(medium->process, digits);
    snprintf(text, sizeof text, "line? %s", digits);
    say(medium, process, text);
}

static void answer(irx_medium *medium, irx_id asker)
{
    char text[SAID_MAX], digits[33], address[IRX__LINE_ADDRESS_MAX];
    if (irx__line_address(&medium->server.lines[1], address)) {
        irx_id_print(medium->process, digits);
        snprintf(text, sizeof text, "line: %s %s", digits, address);
        say(medium, asker, text);
    }
}

bool irx__redis_hear_of_line(irx_medium *medium, const char *bytes, size_t length)
{
    char text[SAID_MAX] = "";
    irx_id process;
    if (length < VERB + DIGITS || length >= sizeof text || memcmp(bytes, "line", 4) != 0) {
        return false;
    }
    memcpy(text, bytes, length);
    text[VERB + DIGITS] = '\0';
    if (!irx_id_parse(text + VERB, &process)) {
        return false;
    }
    if (text[4] == '?') {
        answer(medium, process);
    } else {
        irx__server_call(medium, process, text + VERB + DIGITS + 1);
    }
    return true;
}
