"""The marks of crashed and removed jobs through an upgrade and a rollback, for `compat.sh all`."""

import contextlib
import time
from pathlib import Path

import pytest

from .marks import leader_with, page, problems, standby_with_a_failed_job
from .processes import until
from .recovery import HOUR, record
from .releases import ROOT
from .sources import Service
from .stores import Redis

PERIOD = 1000


@pytest.fixture
def store(stack: contextlib.ExitStack, tmp_path: Path) -> Redis:
    return Redis(stack, tmp_path)


def run_and_remove(leader: Service, grace: int) -> None:
    """With `wait`, every tick runs that the ledger still owes."""
    now = time.time() * 1000
    leader.call("add", "sync", PERIOD, {"overlap": "wait", "grace": grace})
    until(lambda: (ticks := leader.call("ticks")) and ticks[-1] > now)
    leader.call("remove", "sync")


@pytest.mark.parametrize("step", [1, -1], ids=["upgrade", "rollback"])
@pytest.mark.parametrize("ending", ["stop", "crash"])
def test_a_standbys_mark_tells_its_crash_from_a_removal(
    store: Redis, old_tree: Path, ending: str, step: int
) -> None:
    first, second = [old_tree, ROOT][::step]
    leader, standby = standby_with_a_failed_job(store, second, first)
    if ending == "stop":
        standby.call("close")
    standby.kill()

    for tree, job in ((second, "deployed"), (first, "reverted")):
        leader.call("close")
        leader = leader_with(store, tree, job)  # a new job, so that it writes the page
        until(lambda leader=leader: record(leader, "legacy")["unscheduled"])
        assert problems(leader) == ([("job-failed", "legacy")] if ending == "crash" else [])


def test_a_job_that_is_removed_before_each_deploy_loses_no_tick(
    store: Redis, old_tree: Path
) -> None:
    ticks: list[int] = []
    for tree in (old_tree, ROOT, old_tree):
        leader = Service(store, tree, "leader").leading()
        run_and_remove(leader, HOUR)
        until(lambda: '"removed":' in page(store), lambda: page(store))
        leader.call("close")
        ticks += leader.call("ticks")
        time.sleep(2 * PERIOD / 1000)
    assert ticks == list(range(ticks[0], ticks[-1] + 1, PERIOD))


def test_a_job_that_was_given_up_begins_anew_after_a_rollback(store: Redis, old_tree: Path) -> None:
    new = Service(store, ROOT, "new").leading()
    run_and_remove(new, 3 * PERIOD)
    until(lambda: '"rule":' not in page(store), lambda: page(store))
    given_up = time.time() * 1000
    new.call("close")
    old = Service(store, old_tree, "old").leading()
    assert record(old, "sync")["lastSuccess"] == new.call("ticks")[-1]
    run_and_remove(old, HOUR)
    assert old.call("ticks")[0] > given_up
    assert record(old, "sync")["misses"] == 0
