"""Changes of leader beside old members, which note nothing and must not trip over a note."""

import pytest

from .processes import Member, leader_of, until
from .releases import BUILDS, RELEASES, ROOT, WITH_LOCKS
from .stores import STORES


@pytest.mark.parametrize("backend", ["local", "redis", "postgres", "etcd"])
@pytest.mark.parametrize("release", RELEASES[1 : RELEASES.index(WITH_LOCKS)])
def test_old_members_replace_and_are_replaced(release, backend, stack, tmp_path):
    store = STORES[backend](stack, tmp_path)
    old = Member(store, BUILDS / release, "old")
    leader_of([old])
    new = Member(store, ROOT, "new")
    table = new.until(lambda state: len(state["members"]) == 2)["members"]
    for leader, successor in ((old, new), (new, old)):
        leader.expect(members=table)
        leader.call("resign")
        leader.expect(leader=leader_of([successor]).state()["leader"])
    assert old.state()["members"] == table
    assert old.state()["errors"] == []
    old.call("stop")
    leader_of([new])
    assert new.call("successions")["successions"] == [
        ["new", "released", "old"],
        ["old", "resigned", "new"],
        ["new", "released", "old"],
    ]

    later = Member(store, ROOT, "later")
    until(lambda: later.call("successions")["successions"] == [["new", "released", "old"]])
