/* A ring of the last lines the engine traced. It keeps and hands out; it must never fail an
 * election for want of memory, nor grow past its ring. */
#include "runtime/recorder.h"

#include "base/utf8.h"
#include "interrex_types.h"
#include "os/libc.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

int irx__recorder_init(irx__recorder *recorder)
{
    memset(recorder, 0, sizeof *recorder);
    return pthread_mutex_init(&recorder->lock, NULL) ? IRX_ENOMEM : 0;
}

void irx__recorder_free_forked(irx__recorder *recorder)
{
    for (size_t i = 0; recorder->lines && i < IRX__RECORDER_LINES; i++) {
        free(recorder->lines[i]);
    }
    free(recorder->lines);
}

void irx__recorder_free(irx__recorder *recorder)
{
    irx__recorder_free_forked(recorder);
    pthread_mutex_destroy(&recorder->lock);
}

static char *stamped(int64_t wall_ns, const char *line)
{
    enum { STAMP_SIZE = sizeof "2026-02-03T04:05:06.789Z " };
    size_t size = STAMP_SIZE + strlen(line);
    char *copy = malloc(size);
    if (copy) {
        time_t wall_s = (time_t)(wall_ns / 1000000000);
        struct tm utc;
        size_t used = strftime(copy, size, "%Y-%m-%dT%H:%M:%S", gmtime_r(&wall_s, &utc));
        snprintf(copy + used, size - used, ".%03dZ %s", (int)(wall_ns / 1000000 % 1000), line);
        irx__make_printable(copy); /* it may quote a label or a server */
    }
    return copy;
}

void irx__recorder_add(irx__recorder *recorder, int64_t wall_ns, const char *line)
{
    char *copy = recorder->is_off ? NULL : stamped(wall_ns, line);
    if (!copy) {
        return;
    }
    pthread_mutex_lock(&recorder->lock);
    if (!recorder->lines) {
        recorder->lines = calloc(IRX__RECORDER_LINES, sizeof *recorder->lines);
    }
    char *dropped = copy;
    if (recorder->lines) {
        char **slot = &recorder->lines[recorder->count++ % IRX__RECORDER_LINES];
        dropped = *slot;
        *slot = copy;
    }
    pthread_mutex_unlock(&recorder->lock);
    free(dropped);
}

char *irx__recorder_text(irx__recorder *recorder)
{
    pthread_mutex_lock(&recorder->lock);
    size_t first =
        recorder->count > IRX__RECORDER_LINES ? recorder->count - IRX__RECORDER_LINES : 0;
    size_t length = 0;
    for (size_t i = first; i < recorder->count; i++) {
        length += strlen(recorder->lines[i % IRX__RECORDER_LINES]) + 1;
    }
    char *text = malloc(length + 1);
    if (text) {
        char *at = text;
        for (size_t i = first; i < recorder->count; i++) {
            at = stpcpy(at, recorder->lines[i % IRX__RECORDER_LINES]);
            *at++ = '\n';
        }
        *at = '\0';
    }
    pthread_mutex_unlock(&recorder->lock);
    return text;
}
