/* What is right and wrong with an etcd cluster, as the member says that answers. */
#include "cli/visits.h"
#include "medium/etcd/internal.h"
#include "medium/etcd/target.h"
#include "medium/registry.h"
#include "os/clock.h"

#include <string.h>

/* etcd's default, for a node that does not tell its own. */
#define DEFAULT_QUOTA_BYTES (INT64_C(2) << 30)

/* Measured on etcd 3.4 with a short name and label. */
enum { RENEWAL_BYTES = 600 };

typedef struct look {
    irx_medium *medium;
    doctor *doctor;
    int64_t quota_bytes;
    bool is_surveyed;
} look;

static void take_history(void *to, const irx__etcd_history *history)
{
    look *s = to;
    char story[IRX__ETCD_STORY_MAX];
    s->is_surveyed = true;
    if (!history) {
        doctor_tell(s->doctor, "history", DOCTOR_OK,
                    "make sure that etcd runs with " IRX__ETCD_COMPACTION,
                    "not checked: /metrics did not report the quota and the last compaction");
        return;
    }
    s->quota_bytes = history->quota_bytes;
    const double daily_bytes =
        (double)RENEWAL_BYTES * (24 * 3600e3 / (double)s->doctor->pace.heartbeat_ms);
    const double days = (double)(history->quota_bytes - history->used_bytes) / daily_bytes;
    const bool worries = irx__etcd_history_worries(history, irx__clock_wall_ns());
    const char *advice = irx__etcd_history_tell(history, story);
    if (history->is_compacted) {
        doctor_tell(s->doctor, "history", worries ? DOCTOR_WARNING : DOCTOR_OK,
                    worries ? advice : NULL, "%s", story);
    } else { /* a young etcd looks like this with or without automatic compaction */
        doctor_tell(s->doctor, "history", worries ? DOCTOR_WARNING : DOCTOR_OK, advice,
                    "%s; without compaction, one write per heartbeat fills it in "
                    "about %.1f days",
                    story, days > 0 ? days : 0);
    }
}

static void ask_history(look *s)
{
    if (!s->doctor->lost) {
        irx__etcd_survey_begin(s->medium, take_history, s);
        doctor_await(s->doctor, &s->is_surveyed);
    }
}

static void take_status(void *to, const irx__etcd_answer *answer)
{
    doctor *d = ((look *)to)->doctor;
    const irx__span version = irx__etcd_text(answer->root, "version");
    const int64_t size_bytes = irx__etcd_number(answer->root, "dbSize");
    const bool is_large = size_bytes >= ((look *)to)->quota_bytes / 2;
    yyjson_val *error;
    size_t i, count;
    doctor_tell(d, "server", DOCTOR_OK, NULL, "etcd %.*s", (int)version.length,
                version.text ? version.text : "");
    doctor_tell(d, "size", is_large ? DOCTOR_WARNING : DOCTOR_OK,
                is_large ? "compact and defragment it, or raise --quota-backend-bytes" : NULL,
                "the database size is %lld MiB", (long long)(size_bytes >> 20));
    yyjson_arr_foreach(yyjson_obj_get(answer->root, "errors"), i, count, error)
    {
        doctor_tell(d, "alarm", DOCTOR_PROBLEM,
                    "see etcdctl alarm list and etcdctl endpoint status; after a NOSPACE compact, "
                    "defragment, and disarm the alarm",
                    "%s", yyjson_is_str(error) ? yyjson_get_str(error) : "?");
    }
}

/* From 3.6 on, an etcd with users tells its status to root alone. */
static void ask_status(look *s)
{
    doctor *d = s->doctor;
    if (d->lost ||
        cli_ask_etcd(d, s->medium, "/v3/maintenance/status", strdup("{}"), take_status, s)) {
        return;
    }
    if (d->refusals[IRX_CHANNEL_COMMAND].code == IRX_EAUTH) {
        doctor_tell(d, "server", DOCTOR_OK, NULL,
                    "not checked: only root may read the database size and alarms");
    } else {
        doctor_tell(d, "server", DOCTOR_WARNING, "see etcdctl endpoint status",
                    "etcd did not report its database size and alarms");
    }
}

static void pass(void *to, const irx__etcd_answer *answer)
{
    (void)to;
    (void)answer;
}

/* A reading that most of the cluster has to confirm. */
static int64_t ask(doctor *d, void *whom)
{
    char key[IRX__ETCD_KEY_MAX];
    irx_medium *medium = ((look *)whom)->medium;
    irx__etcd_txn txn;
    if (!irx__etcd_txn_begin(&txn)) {
        return -1;
    }
    irx__etcd_key(medium, "epoch", "", key);
    irx__etcd_get(&txn, key, 0);
    char *body = irx__etcd_txn_end(&txn) ? txn.text : NULL;
    return cli_ask_etcd(d, medium, "/v3/kv/txn", body, pass, NULL) ? 0 : -1;
}

/* Warns of each member of a list that lets nobody in. Returns the URL of one that does, or else the list. */
static irx_url try_members(doctor *d, const irx_url *url)
{
    const char *hosts = irx__etcd_target_of(url)->hosts;
    irx__span rest = {hosts, strlen(hosts)}, host;
    irx_url one = *url, well = *url;
    irx__etcd_target *target = (irx__etcd_target *)one.target;
    for (bool more = strchr(hosts, ','); more;) {
        more = irx__span_cut(&rest, ',', &host);
        snprintf(target->hosts, sizeof target->hosts, "%.*s", (int)host.length, host.text);
        snprintf(one.shown, sizeof one.shown, "%s://%.300s", url->scheme, target->hosts);
        irx_medium *medium = doctor_open(d, &irx__medium_etcd, &one, d->settings->namespace_name);
        if (d->refusals[IRX_CHANNEL_COMMAND].code) {
            doctor_tell_error(d, "connection", DOCTOR_WARNING, &d->refusals[IRX_CHANNEL_COMMAND]);
        } else {
            well = one;
        }
        doctor_close(d, &irx__medium_etcd, medium);
    }
    return well;
}

void doctor_etcd(doctor *d, const irx_url *url)
{
    const irx_medium_class *class = &irx__medium_etcd;
    const irx_url member = try_members(d, url);
    irx_medium *medium = doctor_open(d, class, &member, d->settings->namespace_name);
    look s = {.medium = medium, .doctor = d, .quota_bytes = DEFAULT_QUOTA_BYTES};
    if (doctor_reached(d)) {
        doctor_measure(d, ask, &s);
        if (d->refusals[IRX_CHANNEL_PRESENCE].code) {
            doctor_tell_error(d, "presence", DOCTOR_WARNING, &d->refusals[IRX_CHANNEL_PRESENCE]);
        }
        if (medium->lanes[IRX_ETCD_COMMAND].skips_login) {
            doctor_tell(d, "login", DOCTOR_WARNING,
                        "run etcdctl auth enable once every client has its password",
                        "authentication is off: the password is not checked, and anyone may write");
        }
        ask_history(&s);
        ask_status(&s); /* last, for a refusal ends the connection */
        doctor_tell_guarantee(d, class, NULL);
    }
    doctor_close(d, class, medium);
}
