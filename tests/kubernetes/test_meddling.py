"""What people and other programs do to a Lease."""

import time

import pytest
from private_servers import eventually

from .namespace import PATIENT, TIMEOUT, stays, successor


def delete(place):
    place.server.do("DELETE", place.lease)


def edit(**patch):
    return lambda place: place.edit(**patch)


def note(text):
    return {"annotations": {"interrex/record": text}}


MEDDLINGS = {
    "deleted": (delete, "record-lost"),
    "emptied": (edit(spec={"holderIdentity": None}), "superseded"),
    "released for it": (edit(spec={"holderIdentity": "", "leaseDurationSeconds": 1}), "superseded"),
    "taken": (edit(spec={"holderIdentity": "me", "leaseDurationSeconds": 1}), "superseded"),
    "counted anew": (edit(spec={"leaseTransitions": 0}), "superseded"),
    "stripped": (edit(metadata=note(None)), "superseded"),
    "blanked": (edit(metadata=note(None), spec=None), "superseded"),
}


@pytest.mark.parametrize(("meddle", "reason"), MEDDLINGS.values(), ids=MEDDLINGS)
def test_nobody_claims_before_the_leader_must_have_ended(place, meddle, reason):
    one = place.leader()
    term, begun = one.term, time.monotonic()
    meddle(place)
    successor(term, one, place.member("newcomer"))
    assert time.monotonic() - begun > TIMEOUT
    assert place.reasons() == [reason]


def test_a_renewal_brings_no_deleted_lease_back(place):
    place.forbid("watch")
    place.leader(**PATIENT)
    delete(place)
    eventually(lambda: place.reasons() == ["record-lost"])


@pytest.mark.parametrize("how", ["as a copy", "in place"])
def test_a_restored_lease_hands_out_no_term_twice(place, how):
    one = place.leader()
    one.stop()
    backup = place.read()
    one.start()
    term, begun = successor(0, one).term, time.monotonic()
    if how == "in place":
        place.edit(metadata={"annotations": backup["metadata"]["annotations"]}, spec=backup["spec"])
    else:
        one.stop()
        delete(place)
        del backup["metadata"]["resourceVersion"], backup["metadata"]["uid"]
        place.server.do("POST", place.leases, backup)
        one = place.member("newcomer")
    successor(term, one)
    assert time.monotonic() - begun > TIMEOUT


def test_what_others_add_is_kept_and_deposes_nobody(place):
    one = place.leader()
    place.edit(metadata={"labels": {"team": "a"}, "annotations": {"why": "because"}})
    stays(one, 1.2 * TIMEOUT)
    metadata = place.read()["metadata"]
    assert (metadata["labels"]["team"], metadata["annotations"]["why"]) == ("a", "because")


def test_a_damaged_record_is_told_and_left_alone(place):
    one = place.leader()
    term = one.term
    place.edit(metadata=note("{oops"))
    damaged = place.read()
    eventually(place.reasons)
    assert "FOREIGN" in place.trouble()
    assert "remove interrex/record" in place.trouble()
    assert place.read() == damaged
    place.edit(metadata=note(None))
    successor(term, one)


@pytest.mark.parametrize("year", [1999, 2999])
def test_the_holders_clock_counts_for_nothing(place, year):
    renewed = f"{year}-01-01T00:00:00.000000Z"
    place.create(holderIdentity="other", leaseDurationSeconds=4, renewTime=renewed)
    begun = time.monotonic()
    eventually(place.member("one").is_leader)
    assert time.monotonic() - begun > 4
