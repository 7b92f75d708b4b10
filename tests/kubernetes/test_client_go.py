"""One Lease, with client-go's own elector."""

import itertools
import random
import time

from private_servers import eventually

from .namespace import PATIENT, TIMEOUT, stays, successor

EAGER = ("-lease", "4s", "-renew", "2s", "-retry", "200ms")


def test_its_default_duration_is_waited_for(place):
    go = place.go()
    eventually(go.is_leader)
    one = place.member("one")
    assert one.leader.label == f"go-{go.pid}"
    assert f"go-{go.pid}" in place.command("status", "--name", "billing").stdout
    before, last = time.monotonic(), place.read()
    eventually(lambda: place.read() != last)
    go.kill()
    eventually(one.is_leader, 40)
    assert time.monotonic() - before > 15


def test_a_go_leader_stays_while_it_renews(place):
    go = place.go(*EAGER)
    eventually(go.is_leader)
    place.member("one")
    time.sleep(3 * TIMEOUT)
    assert place.read()["spec"]["leaseTransitions"] == 0


def test_our_leader_stays_while_it_renews(place):
    stays(place.leader(), 3 * TIMEOUT, place.go(*EAGER))


def test_releases_count_both_ways(place):
    one, go = place.leader(**PATIENT), place.go("-lease", "300s", "-retry", "200ms")
    term = one.term
    one.publish("kept")
    one.stop()
    eventually(go.is_leader)
    two = place.member("two", **PATIENT)
    assert two.leader.term == term + 1
    go.terminate()
    assert successor(term, two).term == term + 2
    assert two.value == "kept"


def test_go_waits_for_the_renewals_that_it_can_not_tell_apart(place, gateway):
    """It sees the first renewal of a second, and our leader is cut off after the last one."""
    one = place.leader(heartbeat=0.05, timeout=2.98)
    go = place.go(*EAGER)
    time.sleep(2)
    second = time.time() // 1
    eventually(lambda: time.time() > second + 1.9)
    gateway.before = lambda request: 503
    eventually(go.is_leader)
    assert not one.is_leader()


def test_they_never_lead_together(place, gateway):
    """Whoever leads is killed, stopped or cut off, again and again."""
    one, go, spans = place.leader(), place.go(*EAGER), []
    for fate in random.sample(["hard", "soft"] * 2, 4):
        begun = ended = time.monotonic()
        time.sleep(random.random())
        if fate == "hard":
            gateway.before = lambda request: 503
            while (now := time.monotonic()) and one.is_leader():
                ended = now
                time.sleep(0.001)
        else:
            ended = time.monotonic()
            one.stop()
        spans.append((begun, ended))
        eventually(go.is_leader)
        gateway.before = lambda request: None
        one.start()
        time.sleep(random.random())
        assert not one.is_leader()
        (go.kill if fate == "hard" else go.terminate)()
        killed = time.monotonic()
        eventually(one.is_leader)
        spans.append((go.times("leader")[0], (go.times("defeated") or [killed])[0]))
        go = place.go(*EAGER)
    assert all(first[1] < second[0] for first, second in itertools.pairwise(spans))
