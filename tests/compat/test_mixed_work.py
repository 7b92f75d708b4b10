"""Feeds, histories, steady leases and lists of work through an upgrade and a rollback."""

import pytest

from .processes import until
from .releases import ROOT
from .stores import STORES, Redis
from .workers import FEEDS, Worker

# On etcd an old standby cannot see a new leader renew, so all members stop for the upgrade.
pytestmark = pytest.mark.parametrize("backend", ["redis", "postgres"])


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


def test_a_new_standby_takes_over_for_its_work_and_an_old_one_names_it(store, old_tree):
    """The old one names the first that is lacking, so it has found the others in the new list."""
    old = Worker(store, old_tree, "old", work=["poll"]).leading()
    new = Worker(store, ROOT, "upgraded", work=["poll", "sweep"]).leading()
    assert [it.call("get", "jobConflict") for it in (old, new)] == [None, None]
    standby = Worker(store, old_tree, "rolled back", work=["poll", "sweep", "watch"])
    assert "Work.watch" in standby.conflict()
    assert standby.call("problems") == []
    old.call("close")
    new.call("close")
    leader = standby.leading()
    until(lambda: leader.call("get", "jobConflict") is None)


def test_different_jobs_beside_an_old_member_are_reported(store, old_tree):
    for number, trees in enumerate([(old_tree, ROOT), (ROOT, old_tree)]):
        options = {"name": f"shop-{number}", "profile": "steady"}
        leader = Worker(store, trees[0], "api", **options).leading()
        leader.call("schedule", "api", 2000)
        standby, term = Worker(store, trees[1], "worker", **options), leader.call("get", "term")
        standby.call("schedule", "worker", 3000)
        assert all("different jobs" in it.conflict() for it in (standby, leader))
        assert leader.call("get", "term") == term
