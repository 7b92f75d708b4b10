"""A poll through a rolling upgrade and its rollback, for `compat.sh all`."""

import itertools
import time

import pytest

from .processes import until
from .releases import ROOT
from .stores import Postgres, Redis
from .workers import Worker

ALARM_SECONDS = 70  # longer than a poll or a conflict takes to be reported


@pytest.mark.parametrize("kind", [Redis, Postgres])
def test_one_member_polls_and_none_sees_a_problem(old_tree, kind, stack, tmp_path):
    store, passes, members = kind(stack, tmp_path), [], []
    labels = (f"web-{n}" for n in itertools.count())

    def join(tree):
        members.append(Worker(store, tree, next(labels), profile="steady"))
        members[-1].call("produce")
        until(lambda: members[-1].call("get", "leader"))

    def stop_the_oldest():
        member = members.pop(0)
        member.call("close")
        passes.extend(member.call("passes"))

    def stays_healthy(seconds):
        leader = members[0].leading()
        for _ in range(seconds // 2):
            count = len(leader.call("passes"))
            time.sleep(2)
            assert len(leader.call("passes")) > count
            assert [it.call("problems") for it in members] == [[]] * len(members)

    join(old_tree)
    members[0].leading()
    # An old leader beside a new standby, a new one beside an old standby, and an old one after it.
    for tree in (ROOT, old_tree, ROOT):
        join(tree)
        stays_healthy(ALARM_SECONDS)
        stop_the_oldest()

    # An old leader ignores a pause, and keeps it.
    (new,) = members
    new.leading().call("pauseJob", "due")
    join(old_tree)
    stop_the_oldest()
    stays_healthy(4)
    join(ROOT)
    stop_the_oldest()
    (new,) = members
    new.leading()
    time.sleep(3)
    assert new.call("passes") == []
    new.call("resumeJob", "due")
    until(lambda: new.call("passes"))
    stop_the_oldest()

    assert all(a[1] <= b[0] for a, b in itertools.pairwise(sorted(passes)))
