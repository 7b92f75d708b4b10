/* Reads a feed's published value for the status page, the metrics and the command. Any member can have
 * written it, so a field of the wrong type counts as absent, and nothing is passed on unparsed. */
#include "features/feeds/feed_report.h"

#include "base/json.h"
#include "base/url_shown.h"
#include "features/features.h"
#include "os/clock.h"
#include "runtime/state.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define YEAR_10000_MS INT64_C(253402300800000)

enum {
    BEHIND_MS = 10000,
    CRASH_LOOP_ATTEMPTS = 4 /* three owners that have crashed, and the present one */
};

/* ---- positions ------------------------------------------------------------------------------- */

bool irx__position_is_integer(const char *text, size_t length)
{
    const size_t first = length > 0 && text[0] == '-' ? 1 : 0;
    size_t end = first;
    while (end < length && text[end] >= '0' && text[end] <= '9') {
        end++;
    }
    return end == length && end > first && (text[first] != '0' || length == 1);
}

static bool is_between(yyjson_val *json, int64_t least, int64_t most)
{
    const double number = yyjson_get_num(json);
    return yyjson_is_int(json) && number >= (double)least && number <= (double)most;
}

bool irx__position_read(yyjson_val *json, irx__position *position)
{
    yyjson_val *text = yyjson_is_obj(json) ? yyjson_obj_get(json, "bigint") : json;
    irx__position read = {.text = yyjson_get_str(text), .length = yyjson_get_len(text)};
    if (yyjson_is_str(json)) {
        read.kind = IRX__POSITION_TEXT;
    } else if (read.text && irx__position_is_integer(read.text, read.length)) {
        read.kind = IRX__POSITION_BIGINT;
    } else if (is_between(json, -IRX__POSITION_NUMBER_MAX, IRX__POSITION_NUMBER_MAX)) {
        read.kind = IRX__POSITION_NUMBER;
        read.number = yyjson_get_sint(json);
    } else if (!yyjson_is_null(json)) {
        return false;
    }
    *position = read;
    return true;
}

void irx__position_print(FILE *to, const irx__position *position)
{
    switch (position->kind) {
    case IRX__POSITION_NONE: fputs("null", to); break;
    case IRX__POSITION_TEXT: irx__json_text(to, position->text, position->length); break;
    case IRX__POSITION_NUMBER: fprintf(to, "%" PRId64, position->number); break;
    case IRX__POSITION_BIGINT:
        fprintf(to, "{\"bigint\":\"%.*s\"}", (int)position->length, position->text);
        break;
    }
}

/* ---- reports --------------------------------------------------------------------------------- */

const char *irx__feed_name_in(const char *name, const char *parent)
{
    const size_t length = strlen(parent), infix = strlen(IRX__FEED_INFIX);
    const bool is_feed =
        strncmp(name, parent, length) == 0 && strncmp(name + length, IRX__FEED_INFIX, infix) == 0;
    return is_feed ? name + length + infix : NULL;
}

static int64_t time_in(yyjson_val *object, const char *key)
{
    yyjson_val *time = yyjson_obj_get(object, key);
    return is_between(time, 1, YEAR_10000_MS - 1) ? yyjson_get_sint(time) : 0;
}

static bool count_in(yyjson_val *object, const char *key, int64_t *count)
{
    yyjson_val *number = yyjson_obj_get(object, key);
    *count = yyjson_get_sint(number);
    return is_between(number, 0, IRX__POSITION_NUMBER_MAX);
}

bool irx__feed_report_read(irx_election *e, irx__feed_report *report)
{
    const irx__election_view *v = irx__view_of(e);
    *report = (irx__feed_report){0};
    if (!strstr(v->settings.name, IRX__FEED_INFIX)) {
        return false;
    }
    irx__election_lock(e);
    const bool has_value = v->value && v->value->version.term > 0;
    yyjson_doc *document = has_value ? yyjson_read(v->value->data, v->value->length, 0) : NULL;
    irx__election_unlock(e);
    yyjson_val *root = yyjson_doc_get_root(document);
    if (!is_between(yyjson_obj_get(root, "feed"), 1, 1)) {
        yyjson_doc_free(document);
        return !has_value;
    }
    report->document = document;
    irx__position_read(yyjson_obj_get(root, "position"), &report->position);
    report->progress_at_ms = time_in(root, "progressAt");
    report->is_failing = yyjson_is_true(yyjson_obj_get(root, "isFailing"));
    report->is_full = yyjson_is_true(yyjson_obj_get(root, "isFull"));
    report->is_stopped = yyjson_is_true(yyjson_obj_get(root, "isStopped"));
    report->is_hung = yyjson_is_true(yyjson_obj_get(root, "isHung"));
    report->complete_at_ms = time_in(root, "completeAt");
    report->failing_at_ms = time_in(root, "failingAt");
    report->full_at_ms = time_in(root, "fullAt");
    report->untaken_at_ms = time_in(root, "untakenAt");
    report->lost_at_ms = time_in(root, "lostAt");
    report->source_lost_at_ms = time_in(root, "sourceLostAt");
    report->rewound_at_ms = time_in(root, "rewoundAt");
    if (is_between(yyjson_obj_get(root, "attempts"), CRASH_LOOP_ATTEMPTS, INT32_MAX)) {
        report->crashing_at_ms = time_in(root, "attemptsAt");
    }
    report->has_lag = count_in(root, "lag", &report->lag_ms);
    report->has_events = count_in(root, "events", &report->events);
    yyjson_val *error = yyjson_obj_get(root, "lastError");
    const char *message = yyjson_get_str(yyjson_obj_get(error, "message"));
    if (message) {
        report->error_at_ms = time_in(error, "at");
        irx__url_show_within(message, report->error, sizeof report->error);
        report->cause = irx__url_masked_copy(yyjson_get_str(yyjson_obj_get(error, "cause")));
        irx__position_read(yyjson_obj_get(error, "position"), &report->error_position);
    }
    /* After a recovery, its seek would add jobs again. */
    if (message && report->is_failing) {
        report->remedy = yyjson_get_str(yyjson_obj_get(error, "remedy"));
        report->advice = yyjson_get_str(yyjson_obj_get(error, "advice"));
    }
    return true;
}

void irx__feed_report_free(irx__feed_report *report)
{
    free(report->cause);
    yyjson_doc_free(report->document);
}

int64_t irx__feed_lag_ms(const irx__feed_report *report, const irx_leader *owner)
{
    if (!irx_id_none(owner->session) && !report->is_failing && !report->is_hung &&
        !report->is_full && report->crashing_at_ms == 0) {
        return report->has_lag ? report->lag_ms : -1;
    }
    if (report->complete_at_ms == 0) {
        return -1;
    }
    const int64_t lag_ms = irx__clock_wall_ns() / 1000000 - report->complete_at_ms;
    return lag_ms > 0 ? lag_ms : 0;
}

const char *irx__feed_state(const irx__feed_report *report, const irx_leader *owner)
{
    if (irx_id_none(owner->session)) {
        return "unowned";
    }
    if (report->is_failing || report->crashing_at_ms > 0) {
        return report->is_stopped ? "stopped" : "failing";
    }
    if (report->is_hung || report->is_full) {
        return report->is_hung ? "hung" : "full";
    }
    return irx__feed_lag_ms(report, owner) >= BEHIND_MS ? "behind" : "running";
}

static void print_text(FILE *to, const char *key, const char *text)
{
    if (text) {
        fprintf(to, ",\"%s\":", key);
        irx__json_text(to, text, strlen(text));
    }
}

static void print_count(FILE *to, const char *key, int64_t count)
{
    if (count >= 0) {
        fprintf(to, ",\"%s\":%" PRId64, key, count);
    } else {
        fprintf(to, ",\"%s\":null", key);
    }
}

void irx__feed_report_print(FILE *to, const char *name, const irx_leader *owner,
                            const irx__feed_report *report)
{
    fputs("\"name\":", to);
    irx__json_text(to, name, strlen(name));
    fputs(",\"owner\":", to);
    irx__state_leader(to, owner);
    fputs(",\"position\":", to);
    irx__position_print(to, &report->position);
    print_text(to, "state", irx__feed_state(report, owner));
    print_count(to, "lag", irx__feed_lag_ms(report, owner));
    print_count(to, "events", report->has_events ? report->events : -1);
    print_count(to, "progressAt", report->progress_at_ms > 0 ? report->progress_at_ms : -1);
    if (report->error_at_ms > 0) {
        fputs(",\"lastError\":{\"message\":", to);
        irx__json_text(to, report->error, strlen(report->error));
        fputs(",\"position\":", to);
        irx__position_print(to, &report->error_position);
        print_text(to, "cause", report->cause);
        print_text(to, "remedy", report->remedy);
        fprintf(to, ",\"at\":%" PRId64 "}", report->error_at_ms);
    } else {
        fputs(",\"lastError\":null", to);
    }
    fprintf(to, ",\"isFailing\":%s,\"isFull\":%s", report->is_failing ? "true" : "false",
            report->is_full ? "true" : "false");
    fprintf(to, ",\"isStopped\":%s,\"isHung\":%s", report->is_stopped ? "true" : "false",
            report->is_hung ? "true" : "false");
}
