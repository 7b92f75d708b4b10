"""The marks of crashed and removed jobs through an upgrade and a rollback, for `compat.sh all`."""

import contextlib
import time
from pathlib import Path

import pytest

from .processes import until
from .recovery import HOUR, record
from .releases import BUILDS, ROOT, WITH_GUARDS
from .sources import SINCE_GUARDS, Service
from .stores import Redis

YEAR = 365 * 24 * HOUR
PERIOD = 1000

pytestmark = pytest.mark.parametrize("release", SINCE_GUARDS)


@pytest.fixture
def store(stack: contextlib.ExitStack, tmp_path: Path) -> Redis:
    return Redis(stack, tmp_path)


def page(store: Redis) -> str:
    return store.client.hget("interrex:{shop.cron}", "value") or ""


def leader_with(store: Redis, tree: Path, job: str) -> Service:
    leader = Service(store, tree, job).leading()
    leader.call("add", job, YEAR)
    until(lambda: any(row["job"] == job and row["schedule"] for row in leader.call("jobs")))
    return leader


def run_and_remove(leader: Service, grace: int) -> None:
    """With `wait`, every tick runs that the ledger still owes."""
    now = time.time() * 1000
    leader.call("add", "sync", PERIOD, {"overlap": "wait", "grace": grace})
    until(lambda: (ticks := leader.call("ticks")) and ticks[-1] > now)
    # Between two ticks, since 0.7 can lose one that is removed as it starts.
    until(lambda: 0.2 < time.time() - leader.call("ticks")[-1] / 1000 < 0.6)
    leader.call("remove", "sync")


@pytest.mark.parametrize("step", [1, -1], ids=["upgrade", "rollback"])
@pytest.mark.parametrize("ending", ["stop", "crash"])
def test_a_standbys_mark_tells_its_crash_from_a_removal(
    store: Redis, release: str, ending: str, step: int
) -> None:
    first, second = [BUILDS / release, ROOT][::step]
    owner = Service(store, first, "owner").leading()
    owner.call("fail", "legacy", 50 * YEAR)
    owner.call("add", "legacy", YEAR)
    until(lambda: record(owner, "legacy")["schedule"])
    owner.call("close")

    leader = leader_with(store, second, "other")
    standby = Service(store, first, "standby")
    standby.call("add", "legacy", YEAR)
    until(lambda: '"crashed":' in page(store), lambda: page(store))
    if ending == "stop":
        standby.call("close")
    standby.kill()

    for tree, job in ((second, "deployed"), (first, "reverted")):
        leader.call("close")
        leader = leader_with(store, tree, job)  # a new job, so that it writes the page
        until(lambda leader=leader: record(leader, "legacy")["unscheduled"])
        problems = [(it["kind"], it["name"]) for it in leader.call("problems")]
        assert problems == ([("job-failed", "legacy")] if ending == "crash" else [])


def test_a_job_that_is_removed_before_each_deploy_loses_no_tick(store: Redis, release: str) -> None:
    ticks: list[int] = []
    for tree in (BUILDS / release, ROOT, BUILDS / release):
        leader = Service(store, tree, "leader").leading()
        run_and_remove(leader, HOUR)
        mark = '"by":0' if tree == BUILDS / WITH_GUARDS else '"removed":'
        until(lambda mark=mark: mark in page(store), lambda: page(store))
        leader.call("close")
        ticks += leader.call("ticks")
        time.sleep(2 * PERIOD / 1000)
    assert ticks == list(range(ticks[0], ticks[-1] + 1, PERIOD))


def test_a_job_that_was_given_up_begins_anew_after_a_rollback(store: Redis, release: str) -> None:
    new = Service(store, ROOT, "new").leading()
    run_and_remove(new, 3 * PERIOD)
    until(lambda: '"rule":' not in page(store), lambda: page(store))
    given_up = time.time() * 1000
    new.call("close")
    old = Service(store, BUILDS / release, "old").leading()
    assert record(old, "sync")["lastSuccess"] == new.call("ticks")[-1]
    run_and_remove(old, HOUR)
    assert old.call("ticks")[0] > given_up
    assert record(old, "sync")["misses"] == 0
