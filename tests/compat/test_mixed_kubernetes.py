"""A large Kubernetes election, in which members of 504ac8a have no liveness Leases."""

import time

import pytest

from .processes import Member, leader_of, until
from .releases import BUILDS, RELEASES, ROOT
from .stores import Kubernetes

TIMEOUT = 3
DEAD_S = 6 * TIMEOUT + 1


@pytest.mark.parametrize("release", RELEASES[1:])
def test_each_side_keeps_the_living_and_loses_the_dead(release, stack, tmp_path):
    store = Kubernetes(stack, tmp_path)

    def uids(kind):
        metadata = [lease["metadata"] for lease in store.dump()]
        return {each["uid"] for each in metadata if f".{kind}-" in each["name"]}

    def agree(members):
        labels = {member.label for member in members}
        for member in members:
            member.until(lambda state: state["members"].keys() == labels)

    old = [Member(store, BUILDS / release, "old0", timeout=TIMEOUT)]
    leader_of(old)
    old += [Member(store, BUILDS / release, f"old{n}", timeout=TIMEOUT) for n in (1, 2)]
    new = [Member(store, ROOT, f"new{n}", timeout=TIMEOUT) for n in range(7)]
    agree(old + new)
    rows = uids("member")
    with_leases = new if release == "504ac8a" else old + new
    until(lambda: len(uids("alive")) == len(with_leases))
    time.sleep(DEAD_S + 2 * TIMEOUT)
    assert uids("member") == rows

    old.pop().kill()
    new.pop().kill()
    agree(old + new)
    assert uids("member") < rows

    for member in old:
        member.call("stop")
    leader_of(new)
    agree(new)
