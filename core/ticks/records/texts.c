/* Fits a runner's label and a run's error into a record. No text may be cut within a character. */
#include "base/url_shown.h"
#include "base/utf8.h"
#include "ticks/records/records.h"

#include <stdlib.h>
#include <string.h>

void irx__tick_set_runner(char runner[IRX__RUNNER_MAX + 1], const char *label)
{
    size_t length = strnlen(label, IRX__RUNNER_MAX);
    while (length > 0 && ((unsigned char)label[length] & 0xc0) == 0x80) {
        length--;
    }
    memcpy(runner, label, length);
    runner[length] = '\0';
}

void irx__failure_text(char *to, size_t size, const char *text)
{
    size_t length = text ? strnlen(text, size) : 0;
    const bool is_cut = text && length == size;
    length = is_cut ? size - sizeof "..." : length;
    while (is_cut && length > 0 && ((unsigned char)text[length] & 0xc0) == 0x80) {
        length--;
    }
    memcpy(to, text ? text : "", length);
    to[length] = '\0';
    if (is_cut) {
        memcpy(to + length, "...", sizeof "...");
    }
    irx__make_printable(to);
}

static void set_masked(char *to, size_t size, const char *text)
{
    char masked[2 * IRX__MESSAGE_MAX]; /* longer than `to`, since masking cuts within characters */
    irx__url_show_within(text ? text : "", masked, sizeof masked);
    irx__failure_text(to, size, masked);
}

irx__failure *irx__failure_new(const char *name, const char *message)
{
    irx__failure *failure = calloc(1, sizeof *failure);
    if (failure) {
        set_masked(failure->name, sizeof failure->name, name);
        set_masked(failure->message, sizeof failure->message, message);
    }
    return failure;
}
