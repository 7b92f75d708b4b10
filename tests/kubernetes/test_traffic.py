"""What the API server sends to idle members, and the liveness Leases of large elections."""

import json
import signal
import time

from private_servers import eventually

from .namespace import PATIENT, labels
from .test_elections import other_process

TIMEOUT = 2
DEAD_S = 6 * TIMEOUT + 1
LARGE = 9


def direct(place):
    return place.url.replace(place.address, place.server.address)


def crowd(place, count=LARGE):
    """Members of a large election, whose rows all say so. Only the last uses the gateway."""
    urls = [direct(place)] * (count - 1) + [place.url]
    members = [place.member(f"m{n}", url=url, timeout=TIMEOUT) for n, url in enumerate(urls)]
    eventually(lambda: all(len(member.members()) >= count for member in members))
    eventually(lambda: all(row["spec"]["leaseDurationSeconds"] > DEAD_S for row in leases(place)))
    return members


def leases(place, kind="member"):
    items = place.server.do("GET", place.leases)["items"]
    return [item for item in items if item["metadata"]["name"].startswith(f"billing.{kind}-")]


def uids(place):
    return {row["metadata"]["name"]: row["metadata"]["uid"] for row in leases(place)}


def skips_renewals(gateway):
    return "%21interrex/renewal" in [path for _, path in gateway.requests if "watch=" in path][-1]


def test_a_large_election_sends_its_last_member_no_events(place, gateway):
    members = crowd(place, 12)
    eventually(lambda: skips_renewals(gateway))
    eventually(lambda: len(leases(place, "alive")) == len(members))
    rows = uids(place)
    gateway.events.clear()
    gateway.requests.clear()

    def checks():
        return [path for verb, path in gateway.requests if verb == "GET" and ".alive-" in path]

    begun = time.monotonic()
    eventually(checks, 3 * DEAD_S)
    time.sleep(DEAD_S)
    # A Lease is checked when it would expire, which is at least three timeouts after the last time.
    assert len(checks()) <= 1 + (time.monotonic() - begun) / (3 * TIMEOUT)
    assert len(set(checks())) == 1
    assert {event["type"] for event in gateway.events} <= {"BOOKMARK"}
    assert len(json.dumps(place.read(), separators=",:")) < 1000
    assert uids(place) == rows
    owners = [lease["metadata"]["ownerReferences"][0] for lease in leases(place, "alive")]
    assert {owner["name"]: owner["uid"] for owner in owners} == rows


def test_joins_changes_and_departures_reach_a_large_election_by_the_watch(place):
    members = [place.member(f"m{number}", **PATIENT) for number in range(LARGE + 1)]
    members.pop().stop()
    members[0].set_meta("new")
    metas = ["new"] + [None] * (LARGE - 1)
    for member in members:
        eventually(lambda it=member: [each.meta for each in it.members()] == metas)


def patient_crowd(place, gateway):
    """The first leads. The last uses the gateway, and its watch leaves out renewals."""
    members = [place.leader("m0", url=direct(place), **PATIENT)]
    members += [place.member(f"m{n}", url=direct(place), **PATIENT) for n in range(1, LARGE)]
    members.append(place.member("last", **PATIENT))
    eventually(lambda: gateway.watches and skips_renewals(gateway))
    return members


def test_values_and_handovers_reach_a_member_that_hears_no_renewals(place, gateway):
    leader, successor, *_, last = patient_crowd(place, gateway)
    for value in ("first", "second"):
        leader.publish(value)
        eventually(lambda it=value: last.value == it)
        eventually(lambda: "interrex/renewal" in place.read()["metadata"]["labels"])
    leader.stop()
    eventually(lambda: last.leader and last.leader.id == successor.id)
    assert skips_renewals(gateway)


def test_a_member_that_moves_up_hears_renewals_again(place, gateway):
    _, *between, _, _ = patient_crowd(place, gateway)
    for member in between:
        assert skips_renewals(gateway)
        member.stop()
    eventually(lambda: not skips_renewals(gateway))


def test_so_does_one_that_reads_of_a_holder_who_has_kept_the_label(place, gateway):
    leader, *_ = patient_crowd(place, gateway)
    place.edit(spec={"holderIdentity": "go", "leaseTransitions": 9})
    eventually(lambda: not leader.is_leader())
    leader.set_meta("a reason to read")
    eventually(lambda: not skips_renewals(gateway))


def test_a_large_election_replaces_a_frozen_leader_as_soon_as_a_small_one(place):
    frozen = other_process(place, "frozen", f"{TIMEOUT}s")
    eventually(lambda: "interrex/renewal" in json.dumps(place.server.do("GET", place.leases)))
    members = crowd(place)
    frozen.send_signal(signal.SIGSTOP)
    begun = time.monotonic()
    eventually(lambda: any(member.is_leader() for member in members))
    assert time.monotonic() - begun < 1.5 * TIMEOUT


def test_one_survivor_removes_all_the_dead(place):
    others = [other_process(place, f"other{number}", f"{TIMEOUT}s") for number in range(LARGE)]
    eventually(lambda: len(leases(place, "alive")) == LARGE)
    (survivor,) = crowd(place, 1)
    frozen, *killed = others
    frozen.send_signal(signal.SIGSTOP)
    for process in killed:
        process.kill()
    eventually(lambda: labels(survivor) == ["m0"], 4 * DEAD_S)  # far less than DEAD_S for each
    frozen.send_signal(signal.SIGCONT)
    eventually(lambda: labels(survivor) == ["m0", "other0"])


def test_a_member_that_dies_before_its_first_renewal_is_removed(place):
    members = crowd(place)
    brief = other_process(place, "brief", f"{TIMEOUT}s")
    eventually(lambda: "brief" in labels(members[0]))
    brief.kill()
    eventually(lambda: "brief" not in labels(members[0]), 3 * DEAD_S)


def test_a_member_that_missed_the_deletion_of_its_row_joins_again(place, gateway):
    last = crowd(place)[-1]
    names = uids(place).keys()
    gateway.is_deaf = True
    place.server.do("DELETE", f"{place.lease}.member-{last.id[:16]}")
    eventually(lambda: any(event["type"] == "DELETED" for event in gateway.events))
    gateway.cut_watches()
    gateway.is_deaf = False
    eventually(lambda: uids(place).keys() == names)


def test_a_member_that_may_not_create_a_second_lease_renews_its_row(place, gateway):
    gateway.before = lambda request: request.command != "GET" and ".alive-" in request.path and 403
    crowd(place)
    rows = uids(place)
    time.sleep(DEAD_S + 2 * TIMEOUT)
    assert uids(place) == rows
    assert len(leases(place, "alive")) == LARGE - 1


def test_fields_that_somebody_applied_keep_their_manager(place):
    place.leader()
    assert "managedFields" not in place.read()["metadata"]
    manifest = "{apiVersion: coordination.k8s.io/v1, kind: Lease, metadata: {labels: {team: a}}}"
    headers = {
        "Authorization": f"Bearer {place.token}",
        "Content-Type": "application/apply-patch+yaml",
    }
    connection = place.server.connect()
    place.callback(connection.close)
    connection.request("PATCH", f"{place.lease}?fieldManager=helm", manifest, headers)
    assert connection.getresponse().status == 200
    before = place.read()["spec"]["renewTime"]
    eventually(lambda: place.read()["spec"]["renewTime"] != before)
    assert "helm" in [writer["manager"] for writer in place.read()["metadata"]["managedFields"]]


def test_a_watch_that_runs_out_continues_without_a_list(place, gateway):
    def shorten(request):
        request.path += "&timeoutSeconds=2" * ("watch=" in request.path)

    def lists():
        return sum("resourceVersion=0" in path for _, path in gateway.requests)

    gateway.before = shorten
    one = place.leader(url=direct(place), **PATIENT)
    two = place.member("two", **PATIENT)
    eventually(lambda: gateway.watches)
    before = lists()
    eventually(lambda: len(gateway.watches) > 3)
    one.stop()
    eventually(two.is_leader)
    assert lists() == before
