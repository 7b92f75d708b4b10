/* What is right and wrong with an etcd cluster, as the member says that answers. */
#include "cli/visits.h"
#include "medium/etcd/internal.h"
#include "medium/etcd/target.h"
#include "medium/registry.h"

#include <string.h>

/* Before compaction was ever asked for, the history of a year's renewals is larger. */
enum { LARGE_MIB = 1024 };

typedef struct look {
    irx_medium *medium;
    doctor *doctor;
} look;

static void take_status(void *to, const irx__etcd_answer *answer)
{
    doctor *d = ((look *)to)->doctor;
    const irx__span version = irx__etcd_text(answer->root, "version");
    const int64_t size_mib = irx__etcd_number(answer->root, "dbSize") >> 20;
    yyjson_val *error;
    size_t i, count;
    doctor_tell(d, "server", DOCTOR_OK, NULL, "etcd %.*s", (int)version.length,
                version.text ? version.text : "");
    doctor_tell(d, "size", size_mib < LARGE_MIB ? DOCTOR_OK : DOCTOR_WARNING,
                size_mib < LARGE_MIB
                    ? NULL
                    : "start etcd with --auto-compaction-retention=1h, and defragment "
                      "it: each renewal is kept until it is compacted",
                "its database has %lld MiB", (long long)size_mib);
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
                    "not checked: only root may ask for its size and its alarms");
    } else {
        doctor_tell(d, "server", DOCTOR_WARNING, "see etcdctl endpoint status",
                    "it did not tell its size and its alarms");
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
    look s = {medium, d};
    if (doctor_reached(d)) {
        doctor_measure(d, ask, &s);
        if (d->refusals[IRX_CHANNEL_PRESENCE].code) {
            doctor_tell_error(d, "presence", DOCTOR_WARNING, &d->refusals[IRX_CHANNEL_PRESENCE]);
        }
        ask_status(&s); /* last, for a refusal ends the connection */
        doctor_tell_guarantee(d, class, NULL);
    }
    doctor_close(d, class, medium);
}
