/* The medium's renewals without a write, and what a reader is told of them. */
#include "cmocka_all.h"
#include "engine/session.h"
#include "etcd_cluster.h"
#include "medium/registry.h"
#include "os/clock.h"
#include "peer.h"

#include <stdio.h>
#include <string.h>

/* The least heartbeat with a beacon, which then lasts for a second. */
enum { HEARTBEAT_MS = 500, PAUSE_MS = HEARTBEAT_MS / 4 + 5, ROUNDS = PEER_WAIT_MS / PAUSE_MS };

typedef struct holder {
    peer_seat *seat;
    irx_record record;
} holder;

static struct ev_loop *loop;
static etcd_server *server;

static peer *connected(const char *url)
{
    peer *p = peer_new_paced(&irx__medium_etcd, loop, url, "interrex", HEARTBEAT_MS);
    assert_true(peer_up(p, IRX_CHANNEL_COMMAND));
    return p;
}

static peer_seat *reader_of(const char *name)
{
    return peer_sit(connected(etcd_server_url(server)), name, "reader");
}

static holder lead(peer *p, const char *name)
{
    peer_seat *s = peer_sit(p, name, "holder");
    s->session = irx__session_marked(s->session);
    s->session.hi |= IRX__SESSION_STEADY;
    return (holder){s, peer_lead(s)};
}

static irx_outcome try_to_renew(holder *h)
{
    const irx_op op = peer_renew(h->seat, &h->record, ++h->record.beat);
    return peer_do(h->seat, &op).status;
}

static void renew(holder *h)
{
    assert_int_equal(try_to_renew(h), IRX_RESULT_OK);
}

static irx__renewals read_renewals(peer_seat *s)
{
    peer_read(s);
    return s->seat.quiet.renewals;
}

/* The holder goes on renewing until the reader is told this. */
static void renew_until(holder *h, peer_seat *reader, irx__renewals renewals)
{
    for (int round = 0; read_renewals(reader) != renewals; round++) {
        assert_true(round < ROUNDS);
        peer_run_ms(loop, PAUSE_MS);
        renew(h);
    }
}

static void assert_is_written(holder *h, peer_seat *reader)
{
    for (int round = 0; round < 3; round++) {
        peer_run_ms(loop, PAUSE_MS);
        renew(h);
        assert_int_equal(peer_read(reader).beat, h->record.beat);
        assert_int_equal(reader->seat.quiet.renewals, IRX__RENEWALS_WRITTEN);
    }
}

/* Valid until the next call. */
static const char *stored_field(const char *name, const char *field)
{
    static char text[64];
    char start[32];
    snprintf(start, sizeof start, "\"%s\":\"", field);
    const char *found = strstr(etcd_server_say(server, "get interrex/record/%s", name), start);
    assert_non_null(found);
    found += strlen(start);
    snprintf(text, sizeof text, "%.*s", (int)strcspn(found, "\""), found);
    return text;
}

static void a_renewal_is_seen_only_once_the_beacon_has_outlasted_its_lease(void **state)
{
    (void)state;
    holder h = lead(connected(etcd_server_url(server)), "seen");
    peer_seat *reader = reader_of("seen");
    int64_t before_ns = 0;
    for (int round = 0; reader->seat.quiet.renewals == IRX__RENEWALS_WRITTEN; round++) {
        assert_true(round < ROUNDS);
        renew(&h);
        before_ns = irx__clock_boot_ns();
        peer_read(reader);
    }
    renew_until(&h, reader, IRX__RENEWALS_SEEN);
    assert_true(irx__clock_boot_ns() - before_ns > 1500000000);
    assert_int_equal(read_renewals(reader), IRX__RENEWALS_POSSIBLE);

    const irx_op release = peer_release(h.seat, &h.record);
    assert_int_equal(peer_do(h.seat, &release).status, IRX_RESULT_OK);
    assert_string_equal(stored_field("seen", "format"), "1");
    peer_end(reader);
    peer_end(h.seat);
}

/* The lease goes on, so no refresh tells the holder. */
static void without_its_beacon_a_renewal_changes_the_record(void **state)
{
    (void)state;
    holder h = lead(connected(etcd_server_url(server)), "deleted");
    peer_seat *reader = reader_of("deleted");
    renew_until(&h, reader, IRX__RENEWALS_POSSIBLE);
    etcd_server_say(server, "del interrex/news/process/%s", stored_field("deleted", "beacon"));
    assert_int_equal(read_renewals(reader), IRX__RENEWALS_ENDED);
    renew(&h);
    assert_int_equal(peer_read(reader).beat, h.record.beat);
    renew_until(&h, reader, IRX__RENEWALS_POSSIBLE);
    peer_end(reader);
    peer_end(h.seat);
}

static void no_other_election_keeps_a_record_alive(void **state)
{
    const bool leaves = *state;
    const char *name = leaves ? "left" : "stopped";
    peer *p = connected(etcd_server_url(server));
    holder stopped = lead(p, name), other = lead(p, leaves ? "other-1" : "other-2");
    peer_seat *reader = reader_of(name);
    renew_until(&stopped, reader, IRX__RENEWALS_POSSIBLE);
    if (leaves) {
        peer_leave(stopped.seat);
    }
    renew_until(&other, reader, IRX__RENEWALS_ENDED);
    if (!leaves) {
        peer_leave(stopped.seat);
    }
    peer_free(stopped.seat);
    peer_end(reader);
    peer_end(other.seat);
}

static void a_lock_is_renewed_by_writes(void **state)
{
    (void)state;
    holder h = lead(connected(etcd_server_url(server)), "shop.lock.key");
    peer_seat *reader = reader_of("shop.lock.key");
    assert_is_written(&h, reader);
    peer_end(reader);
    peer_end(h.seat);
}

static void so_is_any_lease_if_etcd_would_lengthen_the_beacons(void **state)
{
    (void)state;
    etcd_server *slow = etcd_server_start((const char *[]){"--election-timeout=2500", NULL});
    holder h = lead(connected(etcd_server_url(slow)), "slow");
    peer_seat *reader = peer_sit(connected(etcd_server_url(slow)), "slow", "reader");
    assert_is_written(&h, reader);
    peer_end(reader);
    peer_end(h.seat);
    etcd_server_stop(slow);
}

/* Such a node still refreshes leases and checks conditions, until it notices that it is alone. */
static void a_node_without_its_cluster_confirms_no_renewal(void **state)
{
    (void)state;
    etcd_cluster *all = etcd_cluster_start();
    const int first = etcd_cluster_await_leader(all, -1);
    const char *url = etcd_server_url(all->members[first]);
    holder h = lead(connected(url), "alone");
    peer_seat *reader = peer_sit(connected(url), "alone", "reader");
    renew_until(&h, reader, IRX__RENEWALS_POSSIBLE);
    for (int i = 1; i < ETCD_MEMBERS; i++) {
        etcd_server_kill(all->members[(first + i) % ETCD_MEMBERS]);
    }
    irx_op op = peer_renew(h.seat, &h.record, h.record.beat + 1);
    op.deadline_ns = irx__clock_boot_ns() + INT64_C(300000000);
    const unsigned results = h.seat->results;
    peer_submit(h.seat, &op);
    peer_run_ms(loop, 400);
    assert_true(h.seat->results == results ||
                h.seat->log[h.seat->results % PEER_LOG_MAX].status != IRX_RESULT_OK);
    peer_end(reader);
    peer_end(h.seat);
    etcd_cluster_stop(all);
}

static int start(void **state)
{
    (void)state;
    loop = ev_loop_new(EVFLAG_AUTO);
    server = etcd_server_start(NULL);
    return 0;
}

static int stop(void **state)
{
    (void)state;
    etcd_server_stop(server);
    ev_loop_destroy(loop);
    return 0;
}

int main(void)
{
    static int leaves;
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_renewal_is_seen_only_once_the_beacon_has_outlasted_its_lease),
        cmocka_unit_test(without_its_beacon_a_renewal_changes_the_record),
        cmocka_unit_test(no_other_election_keeps_a_record_alive),
        cmocka_unit_test_prestate(no_other_election_keeps_a_record_alive, &leaves),
        cmocka_unit_test(a_lock_is_renewed_by_writes),
        cmocka_unit_test(so_is_any_lease_if_etcd_would_lengthen_the_beacons),
        cmocka_unit_test(a_node_without_its_cluster_confirms_no_renewal),
    };
    return cmocka_run_group_tests(tests, start, stop);
}
