"""What 8bb99ec added, through an upgrade and a rollback, for `scripts/compat.sh all`."""

import pytest

from .operators import BACKENDS
from .processes import until
from .releases import BUILDS, ROOT
from .stores import STORES, Redis
from .workers import FEEDS, SINCE_FEEDS, Worker

pytestmark = [
    pytest.mark.parametrize("release", SINCE_FEEDS),
    pytest.mark.parametrize("backend", BACKENDS),
]


@pytest.fixture
def store(backend, stack, tmp_path):
    return STORES[backend](stack, tmp_path)


@pytest.fixture
def old(release):
    return BUILDS / release


def deploys(old):
    return [(ROOT, "upgraded"), (old, "rolled back")]


@pytest.mark.parametrize("ending", ["stop", "crash"])
def test_feeds_continue_at_their_positions(store, old, ending, stack, tmp_path):
    port, count = Redis(stack, tmp_path / "queue").server.port, 2
    owner = Worker(store, old, "old")
    owner.call("feed", port, count)
    for tree, label in deploys(old):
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


def test_a_job_keeps_its_history(store, old):
    leader, tick = Worker(store, old, "old").leading(), 1
    assert leader.succeed_and_fail(tick) is None
    for tree, label in deploys(old):
        standby, before = Worker(store, tree, label), leader.history()
        leader.call("close")
        leader, tick = standby.leading(), tick + 2
        assert leader.history() == before
        assert leader.succeed_and_fail(tick) == tick - 2
    assert [run["outcome"] for run in leader.history()[0]["recent"]] == ["done", "failed"] * 3


def test_a_steady_lease_is_waited_out_even_by_a_fast_standby(store, old):
    """A closed connection would end any other lease at once, with another reason."""
    for number, (first, second) in enumerate([(old, ROOT), (ROOT, old)]):
        name = f"shop-{number}"
        leader = Worker(store, first, "steady", name=name, profile="steady").leading()
        standby = Worker(store, second, "fast", name=name, takeover="fast")
        term = leader.call("get", "term")
        leader.kill()
        assert standby.leading().call("get", "term") > term
        standby.expect_succession("fast", "expired", "steady")


def test_a_standby_names_only_the_work_that_its_leader_lacks(store, old):
    """It names the first that is lacking, so it has found the earlier ones in the leader's list."""
    work = ["poll"]
    leader = Worker(store, old, "old", work=work).leading()
    for (tree, label), more in zip(deploys(old), ["sweep", "watch"], strict=True):
        work.append(more)
        standby = Worker(store, tree, label, work=work)
        assert f"Work.{more}" in standby.conflict()
        leader.call("close")
        leader = standby.leading()
        until(lambda it=leader: it.call("get", "jobConflict") is None)
