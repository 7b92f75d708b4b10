/* Warns, long before the quota is exhausted, of an etcd that keeps every write. Decides how often a
 * process that renews a leadership reads the metrics, and how often it repeats the warning. Whatever
 * becomes of that reading must never affect an election. */
#include "base/error.h"
#include "medium/etcd/internal.h"
#include "os/clock.h"

#include <stdlib.h>

enum {
    LEAST_REVISIONS = 500, /* before the first survey, and between two that growth brings forward */
    SURVEYS = 32,          /* at least, while the quota fills at REVISION_BYTES each */
    REVISION_BYTES = 1024,
    WARNINGS = 8 /* at most, while it fills */
};

#define INTERVAL_NS (INT64_C(600) * 1000000000)

/* ---- one survey ------------------------------------------------------------------------------ */

void irx__etcd_survey_begin(irx_medium *medium, irx__etcd_surveyed *tell, void *owner)
{
    irx__etcd_close_lane(&medium->lanes[IRX_ETCD_METRICS]);
    medium->survey.tell = tell;
    medium->survey.owner = owner;
    irx__etcd_open_lane(&medium->lanes[IRX_ETCD_METRICS]);
}

void irx__etcd_survey_end(irx_medium *medium, const irx__etcd_history *history)
{
    irx__etcd_surveyed *tell = medium->survey.tell;
    medium->survey.tell = NULL;
    irx__etcd_close_lane(&medium->lanes[IRX_ETCD_METRICS]);
    tell(medium->survey.owner, history);
}

static void answered(void *owner, irx__http_request *request, unsigned status, const char *body,
                     size_t length)
{
    irx__etcd_history history;
    (void)request;
    const bool is_read =
        status == 200 && irx__etcd_history_read((irx__span){body, length}, &history);
    irx__etcd_survey_end(owner, is_read ? &history : NULL);
}

static void expire(void *owner, irx__http_request *request)
{
    (void)request;
    irx__etcd_survey_end(owner, NULL);
}

void irx__etcd_survey_opened(irx_medium *medium)
{
    irx__etcd_lane *lane = &medium->lanes[IRX_ETCD_METRICS];
    irx__http_request *request = calloc(1, sizeof *request);
    if (!request) {
        irx__etcd_fail(lane, IRX_ENOMEM, "out of memory");
        return;
    }
    request->answer = answered;
    request->expire = expire;
    request->deadline_ns = irx__clock_boot_ns() + 2 * IRX_CONNECT_LIMIT_NS;
    irx__http_send(lane->http, request, "GET", "/metrics", "", NULL, 0);
}

/* ---- at run time ----------------------------------------------------------------------------- */

static void warn(void *owner, const irx__etcd_history *history)
{
    irx_medium *medium = owner;
    irx__etcd_survey *survey = &medium->survey;
    const irx_medium_config *config = &medium->server.config;
    char story[IRX__ETCD_STORY_MAX];
    irx_error what;
    if (!history) {
        return;
    }
    const int64_t step = history->quota_bytes / SURVEYS / REVISION_BYTES;
    survey->step = step > LEAST_REVISIONS ? step : LEAST_REVISIONS;
    if (!irx__etcd_history_worries(history, irx__clock_wall_ns())) {
        survey->warned_bytes = 0;
    } else if (survey->warned_bytes == 0 ||
               history->used_bytes - survey->warned_bytes >= history->quota_bytes / WARNINGS) {
        survey->warned_bytes = history->used_bytes;
        const char *advice = irx__etcd_history_tell(history, story);
        irx__error_set(&what, IRX_EFULL,
                       "%.120s: %s; every write adds to that, and no member can be elected once it "
                       "is full: %s",
                       config->url->shown, story, advice);
        config->sink.warning(config->sink.owner, &what);
    }
}

void irx__etcd_survey_if_due(irx_medium *medium)
{
    irx__etcd_survey *survey = &medium->survey;
    if (medium->revision < LEAST_REVISIONS || survey->tell) {
        return;
    }
    const int64_t now_ns = irx__clock_boot_ns();
    if (medium->revision - survey->revision >= survey->step || now_ns >= survey->due_ns) {
        survey->revision = medium->revision;
        survey->step = INT64_MAX; /* a node without metrics is asked by time alone */
        survey->due_ns = now_ns + INTERVAL_NS;
        irx__etcd_survey_begin(medium, warn, medium);
    }
}
