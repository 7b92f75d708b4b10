"""Feeds, histories, steady leases and lists of work through an upgrade and a rollback."""

import pytest

from .operators import BACKENDS
from .processes import until
from .releases import ROOT
from .stores import STORES, Redis
from .workers import FEEDS, Worker

pytestmark = pytest.mark.parametrize("backend", BACKENDS)


@pytest.fixture
def store(backend, stack, tmp_path):
    return STORES[backend](stack, tmp_path)


def deploys(old_tree):
    return [(ROOT, "upgraded"), (old_tree, "rolled back")]


@pytest.mark.parametrize("ending", ["stop", "crash"])
def test_feeds_continue_at_their_positions(store, old_tree, ending, stack, tmp_path):
    port, count = Redis(stack, tmp_path / "queue").server.port, 2
    owner = Worker(store, old_tree, "old")
    owner.call("feed", port, count)
    for tree, label in deploys(old_tree):
        owner.expect_events(count)
        standby, count = Worker(store, tree, label), count + 2
        standby.call("feed", port, count)
        reports = [[owner.label, kind] for kind in FEEDS]
        until(lambda it=standby, reports=reports: it.call("feeds") == reports)
        if ending == "stop":
            owner.call("close")
        owner.kill()
        owner = standby
    owner.expect_events(count)


def test_a_job_keeps_its_history(store, old_tree):
    leader, tick = Worker(store, old_tree, "old").leading(), 1
    assert leader.succeed_and_fail(tick) is None
    for tree, label in deploys(old_tree):
        standby, before = Worker(store, tree, label), leader.history()
        leader.call("close")
        leader, tick = standby.leading(), tick + 2
        assert leader.history() == before
        assert leader.succeed_and_fail(tick) == tick - 2
    assert [run["outcome"] for run in leader.history()[0]["recent"]] == ["done", "failed"] * 3


def test_a_steady_lease_is_waited_out_even_by_a_fast_standby(store, old_tree):
    """A closed connection would end any other lease at once, with another reason."""
    for number, (first, second) in enumerate([(old_tree, ROOT), (ROOT, old_tree)]):
        name = f"shop-{number}"
        leader = Worker(store, first, "steady", name=name, profile="steady").leading()
        standby = Worker(store, second, "fast", name=name, takeover="fast")
        term = leader.call("get", "term")
        leader.kill()
        assert standby.leading().call("get", "term") > term
        standby.expect_succession("fast", "expired", "steady")


def test_a_standby_names_only_the_work_that_its_leader_lacks(store, old_tree):
    """It names the first that is lacking, so it has found the earlier ones in the leader's list."""
    work = ["poll"]
    leader = Worker(store, old_tree, "old", work=work).leading()
    for (tree, label), more in zip(deploys(old_tree), ["sweep", "watch"], strict=True):
        work.append(more)
        standby = Worker(store, tree, label, work=work)
        assert f"Work.{more}" in standby.conflict()
        leader.call("close")
        leader = standby.leading()
        until(lambda it=leader: it.call("get", "jobConflict") is None)
