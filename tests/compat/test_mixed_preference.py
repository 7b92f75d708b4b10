"""Old members in an election with priorities. One of 504ac8a counts as 0, and ignores them."""

import time

import pytest

from .processes import Member
from .releases import BUILDS, RELEASES, ROOT, WITH_GROUPS
from .stores import Etcd, Kubernetes, Local, Postgres, Redis

OLD = BUILDS / RELEASES[1]
PACE = {"heartbeat": 0.2, "timeout": 1}


def metas(state):
    return {label: meta for label, (_, _, meta) in state["members"].items()}


@pytest.mark.parametrize("backend", [Local, Redis, Postgres, Etcd, Kubernetes])
def test_an_old_member_reads_the_same_meta_and_is_not_preempted(stack, tmp_path, backend):
    store = backend(stack, tmp_path)
    old = Member(store, OLD, "old", **PACE)
    token = old.until(lambda state: state["token"])["token"]
    high = Member(store, ROOT, "high", priority=5, preempt=True, **PACE)
    low = Member(store, ROOT, "low", priority=-5, meta=None, **PACE)
    expected = {"old": {"zone": "Zürich old"}, "high": {"zone": "Zürich high"}, "low": None}
    for member in (old, high, low):
        assert not member.until(lambda state: metas(state) == expected)["errors"]

    time.sleep(9 * PACE["timeout"])  # longer than any first wait for a stable candidate
    assert old.state()["token"] == token

    high.call("set_eligible", False)
    old.until(lambda state: not state["members"]["high"][1])
    old.call("resign")
    low.until(lambda state: state["token"])

    # With `preempt`, this one takes over from "low", and then hands over to priority 0.
    high.call("set_priority", -1)
    high.call("set_eligible", True)
    assert old.until(lambda state: state["token"])["token"] > token


@pytest.mark.parametrize("trees", [(BUILDS / WITH_GROUPS, ROOT), (ROOT, BUILDS / WITH_GROUPS)])
def test_a_later_release_preempts_and_is_preempted(stack, tmp_path, trees):
    store = Redis(stack, tmp_path)
    low = Member(store, trees[0], "low", **PACE)
    token = low.until(lambda state: state["token"])["token"]
    high = Member(store, trees[1], "high", priority=5, preempt=True, **PACE)
    assert high.until(lambda state: state["token"])["token"] > token
