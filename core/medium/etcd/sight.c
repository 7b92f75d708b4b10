/* Decides what a seat tells its engine of a record that names a beacon: whether its holder may still
 * renew, has been seen to, or has stopped, and when. Only a reading without the beacon ends the renewals.
 * A lease that is gone must never date them, because etcd can end a lease early. */
#include "medium/etcd/internal.h"
#include "os/clock.h"

#include <stdlib.h>

static const int64_t SECOND_NS = 1000000000;

/* etcd looks for leases that have run out twice a second, and then has to commit their end. */
static const int64_t REVOCATION_NS = 750000000;

static bool is_sighted(const irx__etcd_seat *mine)
{
    return !irx_id_none(mine->leases.beacon) &&
           irx_id_equal(mine->leases.beacon, mine->sight.beacon);
}

static bool has_ended(const irx__etcd_seat *mine)
{
    return is_sighted(mine) && mine->sight.has_ended;
}

/* ---- the beacon ------------------------------------------------------------------------------ */

irx_id irx__etcd_beacon_to_read(const irx__etcd_seat *mine)
{
    return has_ended(mine) ? (irx_id){0} : mine->leases.beacon;
}

void irx__etcd_learn_beacon(irx__etcd_seat *mine, bool exists)
{
    irx__etcd_sight *sight = &mine->sight;
    const int64_t now_ns = irx__clock_boot_ns();
    if (!irx_id_equal(mine->asked_beacon, mine->leases.beacon)) {
        return;
    }
    if (!is_sighted(mine)) {
        *sight = (irx__etcd_sight){.beacon = mine->leases.beacon};
    }
    if (!exists) {
        sight->has_ended = true;
    } else if (sight->since_ns == 0) {
        sight->since_ns = now_ns;
    } else if (now_ns - sight->since_ns >= mine->leases.beacon_s * SECOND_NS + REVOCATION_NS) {
        sight->since_ns = now_ns;
        sight->shows_renewal = true;
    }
}

irx__quiet irx__etcd_take_sight(irx__etcd_seat *mine)
{
    const bool shows_renewal = is_sighted(mine) && mine->sight.shows_renewal;
    mine->sight.shows_renewal = false;
    if (irx_id_none(mine->leases.beacon)) {
        return (irx__quiet){0};
    }
    if (has_ended(mine)) {
        return (irx__quiet){.renewals = IRX__RENEWALS_ENDED, .last_ns = mine->sight.last_ns};
    }
    return (irx__quiet){.renewals = shows_renewal ? IRX__RENEWALS_SEEN : IRX__RENEWALS_POSSIBLE};
}

/* ---- the stopwatch --------------------------------------------------------------------------- */

typedef struct timing_request {
    irx__http_request base;
    irx_id beacon;
    int64_t beacon_s;
} timing_request;

/* etcd rounds the remaining time down. The half second covers refreshes that a deposed node of the
 * cluster has confirmed while the beacon was being revoked. */
static int64_t last_renewal(yyjson_val *answer, int64_t beacon_s, int64_t now_ns)
{
    const int64_t left_s = irx__etcd_number(answer, "TTL");
    if (left_s == 0 || left_s > IRX__ETCD_STOPWATCH_S ||
        irx__etcd_number(answer, "grantedTTL") != IRX__ETCD_STOPWATCH_S) {
        return 0;
    }
    const int64_t silent_s = IRX__ETCD_STOPWATCH_S - left_s - 1 - beacon_s;
    const int64_t last_ns = now_ns - silent_s * IRX__ETCD_LEASE_SECOND_NS + SECOND_NS / 2;
    return last_ns >= now_ns ? 0 : last_ns > 0 ? last_ns : 1;
}

static void timed(void *owner, irx__http_request *request, unsigned status, const char *body,
                  size_t length)
{
    irx_medium *medium = owner;
    const timing_request asked = *(timing_request *)request;
    irx__etcd_answer answer;
    irx__etcd_meaning meaning;
    irx_error why;
    int64_t last_ns = 0;
    medium->is_timing = false;
    if (irx__etcd_read_on(&medium->lanes[IRX_ETCD_COMMAND], status, body, length, &answer, &meaning,
                          &why) == 0) {
        last_ns = last_renewal(answer.root, asked.beacon_s, irx__clock_boot_ns());
        irx__etcd_answer_free(&answer);
    }
    for (irx_seat *seat = irx__server_first(medium); seat; seat = irx__server_next(medium)) {
        irx__etcd_seat *mine = seat->data;
        if (!has_ended(mine) || mine->sight.is_timed ||
            !irx_id_equal(mine->sight.beacon, asked.beacon)) {
            irx__etcd_time_if_due(medium, mine);
            continue;
        }
        mine->sight.is_timed = true;
        mine->sight.last_ns = last_ns;
        if (last_ns != 0 && medium->is_up) {
            irx__server_hear(medium, seat, NULL, 0);
        }
    }
}

void irx__etcd_time_if_due(irx_medium *medium, const irx__etcd_seat *mine)
{
    irx__etcd_lane *lane = &medium->lanes[IRX_ETCD_COMMAND];
    if (!has_ended(mine) || mine->sight.is_timed || mine->leases.stopwatch == 0 ||
        medium->is_timing || !lane->is_ready) {
        return;
    }
    timing_request *request = malloc(sizeof *request);
    if (!request) {
        return;
    }
    *request = (timing_request){
        .base.answer = timed, .beacon = mine->leases.beacon, .beacon_s = mine->leases.beacon_s};
    size_t length = 0;
    char *body = irx__etcd_lease_body("ID", mine->leases.stopwatch, &length);
    medium->is_timing = true;
    irx__etcd_send(lane, &request->base, "/v3/lease/timetolive", body, length);
}
