"""An API server that is slow, busy, broken or away."""

import itertools
import re
import socket
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from private_servers import eventually

from .between import Webhook
from .namespace import PATIENT, TIMEOUT, labels, stays, successor


def renews(place):
    before = place.read()["spec"]["renewTime"]
    eventually(lambda: place.read()["spec"]["renewTime"] != before)


def goes_on(place, one, two):
    """The first has led all along, and the watch tells the second of its end."""
    renews(place)
    assert place.reasons() == []
    one.stop()
    eventually(two.is_leader)


@pytest.fixture
def pair(place):
    return place.leader(**PATIENT), place.member("two", heartbeat=0.4, timeout=300)


def test_a_restart_deposes_nobody(place, pair):
    place.server.kill()
    try:
        eventually(lambda: "UNREACHABLE" in place.trouble())
    finally:
        place.server.restart()
    goes_on(place, *pair)


@pytest.mark.parametrize("part", ["server", "etcd"])
def test_nobody_leads_while_it_stands_still(place, part):
    one, two = place.leader(), place.member("two")
    term, victim = one.term, place.server.etcd if part == "etcd" else place.server
    victim.freeze()
    try:
        time.sleep(TIMEOUT + 0.1)
        assert not one.is_leader()
        assert not two.is_leader()
    finally:
        victim.thaw()
    successor(term, one, two)


def test_too_many_requests(place, pair):
    """The server's own 429: our requests get a priority level without any share."""
    flow = "/apis/flowcontrol.apiserver.k8s.io/v1"
    named = {"name": place.name}
    limited = {
        "nominalConcurrencyShares": 0,
        "borrowingLimitPercent": 0,
        "limitResponse": {"type": "Reject"},
    }
    level = {"type": "Limited", "limited": limited}
    rule = {
        "subjects": [{"kind": "Group", "group": {"name": f"system:serviceaccounts:{place.name}"}}],
        "resourceRules": [dict.fromkeys(("verbs", "apiGroups", "resources", "namespaces"), ["*"])],
    }
    schema = {"priorityLevelConfiguration": named, "matchingPrecedence": 50, "rules": [rule]}
    place.server.do(
        "POST", f"{flow}/prioritylevelconfigurations", {"metadata": named, "spec": level}
    )
    place.server.do("POST", f"{flow}/flowschemas", {"metadata": named, "spec": schema})
    with Webhook(place) as webhook:
        # Even such a level serves one request at a time, so a slow one takes that place.
        webhook.delay = 1
        probe = ("POST", f"{place.leases}?dryRun=All", {"metadata": {"name": "probe"}}, place.token)
        eventually(lambda: place.server.ask(*probe) and "HTTP 429" in place.trouble(), 60)
        webhook.delay = 0
        place.server.do("DELETE", f"{flow}/flowschemas/{place.name}")
        goes_on(place, *pair)


def test_internal_errors(place, pair):
    with Webhook(place) as webhook:
        webhook.status = 500
        eventually(lambda: "HTTP 500" in place.trouble())
        calls, begun = webhook.calls, time.monotonic()
        time.sleep(3)
        assert webhook.calls - calls < 10 + 5 * (time.monotonic() - begun)
        webhook.status = 200
        goes_on(place, *pair)


def test_a_webhook_of_two_seconds_deposes_nobody_at_the_defaults(place):
    webhook = place.enter_context(Webhook(place))
    one = place.leader(timeout=None)
    webhook.delay = 2
    others = [place.member(label, timeout=None) for label in ("two", "three")]
    stays(one, 22, *others)
    term = one.term
    renews(place)  # and the next renewal is under way
    one.stop()
    assert not place.read()["spec"]["holderIdentity"].startswith("one")
    successor(term, *others)
    webhook.delay = 0


def test_writes_that_land_though_a_gateway_says_otherwise(place, gateway):
    fates = itertools.cycle([502, None, 504, 504])
    gateway.after = lambda request: next(fates) if request.command == "PUT" else None
    one = place.leader()
    stays(one, 2 * TIMEOUT, place.member("two"))


@pytest.mark.parametrize("status", [200, 302, 404, 409, 503])
def test_a_gateways_answer_is_not_the_servers(place, gateway, pair, status):
    gateway.before = lambda request: status
    eventually(lambda: f"HTTP {status}" in place.trouble())
    time.sleep(0.5)
    gateway.before = lambda request: None
    goes_on(place, *pair)


def test_a_watch_that_is_cut_begins_anew(place, gateway, pair):
    time.sleep(1)
    gateway.cut_watches()
    goes_on(place, *pair)


def test_a_watch_that_is_gone_begins_anew(place, gateway):
    def too_old(request):
        request.path = re.sub(r"(watch=1.*resourceVersion=)\d+", r"\g<1>1", request.path)

    def gone():
        return [event for event in gateway.events if event["object"].get("code") == 410]

    gateway.before = too_old
    one, two = place.leader(**PATIENT), place.member("two", heartbeat=0.4, timeout=300)
    eventually(lambda: len(gone()) > 4)
    gateway.before = lambda request: None
    goes_on(place, one, two)


def test_a_member_that_comes_between_two_watches_looks_again(place, gateway):
    gateway.before = lambda request: "watch=" in request.path and 503
    one, two = place.leader(timeout=300), place.member("two", timeout=300)
    one.stop()
    eventually(two.is_leader)


def test_the_poll_is_the_truth(place, gateway):
    gateway.is_deaf = True
    one, two = place.leader(), place.member("two")
    stays(one, 2 * TIMEOUT, two)
    goes_on(place, one, two)


def test_without_the_right_to_watch_it_is_slow_and_says_so(place):
    place.forbid("watch")
    one, two = place.leader(), place.member("two")
    eventually(lambda: labels(one) == ["one", "two"])
    goes_on(place, one, two)
    eventually(lambda: labels(two) == ["two"])
    assert place.trouble().count("cannot watch") == 1


def test_idle_connections_may_be_closed(place, gateway):
    gateway.before = lambda request: request.connection.settimeout(0.5)
    stays(place.leader(heartbeat=2, timeout=300), 5)
    assert place.trouble() == ""


def test_every_answer_may_close_its_connection(place, gateway):
    gateway.before = lambda request: setattr(request, "close_connection", True)
    goes_on(place, place.leader(**PATIENT), place.member("two", **PATIENT))
    assert place.trouble() == ""


def test_a_start_gets_through_where_its_requests_together_take_too_long(place, gateway):
    gateway.before = lambda request: time.sleep(0.55)
    place.leader()


def test_connections_that_fail_after_the_greeting_back_off(place, gateway):
    def hang_up(request):
        if "/leases" in request.path:
            socket.socket.shutdown(request.connection, socket.SHUT_RDWR)

    place.leader(**PATIENT)
    gateway.before = hang_up
    time.sleep(4)
    assert gateway.requests.count(("GET", "/apis/coordination.k8s.io/v1")) < 20


def test_renewals_overtake_values_that_pile_up(place, gateway):
    one = place.leader(timeout=6)
    gateway.before = lambda request: time.sleep(0.2)
    with ThreadPoolExecutor(25) as pool:
        publishes = [pool.submit(one.publish, number) for number in range(250)]
    assert {it.exception() and it.exception().code for it in publishes} == {None, "UNAVAILABLE"}
    assert (place.reasons(), place.trouble()) == ([], "")
