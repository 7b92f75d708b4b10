"""`run_once` in partitions that move."""

import asyncio
import threading
import time

from conftest import LASTING, LIMIT, eventually
from test_partitions_aio import until

from interrex import Partitions, aio, current
from interrex._jobs import kept
from interrex.testing import AioTestPartitions, TestPartitions


async def test_ticks_that_fall_into_a_move_run_once_and_in_order(url, name):
    runs = []

    async def call(tick):
        for who, group in groups.items():

            async def bill(run, who=who):
                runs.append((run.tick, who, current().partition))

            await group.election(0).run_once("bill", tick, bill)

    groups = {who: aio.Partitions(name, url=url, partitions=1, **LASTING) for who in "ab"}
    await groups["b"].set_eligible(False)
    async with groups["a"] as first, groups["b"] as second:
        await until(lambda: first.owns(0))
        await call(1)
        await first.set_eligible(False)
        for tick in (2, 3, 3):
            await call(tick)
        await second.set_eligible(True)
        await until(lambda: second.owns(0))
        await call(4)
    assert runs == [(1, "a", 0), (2, "b", 0), (3, "b", 0), (4, "b", 0)]


def test_the_next_owner_retries_an_interrupted_tick(name):
    runs, began = [], threading.Event()

    def give_up(run):
        began.set()
        run.leadership.draining.wait(LIMIT)
        raise TimeoutError

    first, second = (Partitions(name, url="memory:", partitions=1, **LASTING) for _ in range(2))
    second.set_eligible(False)
    with first, second:
        eventually(lambda: first.owns(0))
        owner = threading.Thread(target=first.election(0).run_once, args=("bill", 1, give_up, True))
        owner.start()
        assert began.wait(LIMIT)
        assert second.election(0).run_once("bill", 1, runs.append, retry=True) is None
        first.set_eligible(False)
        owner.join(LIMIT)
        second.set_eligible(True)
        eventually(lambda: runs)
    assert [(run.tick, run.attempt) for run in runs] == [(1, 2)]


async def test_a_tick_that_a_move_cut_short_is_retried_when_the_partition_returns():
    attempts = []

    async def bill(run):
        attempts.append(run.attempt)
        if run.attempt == 1:
            await asyncio.Event().wait()

    async with AioTestPartitions(partitions=1) as group:
        await group.assign()
        calling = asyncio.create_task(group.election(0).run_once("bill", 1, bill, retry=True))
        await until(lambda: attempts)
        await group.depose()
        assert await calling is None
        await group.assign()
        await until(lambda: attempts == [1, 2])


def test_late_errors_are_the_groups_and_calls_are_kept_within_limits(monkeypatch):
    monkeypatch.setattr(kept, "KEPT_MAX", 3)
    ran = []

    def fail(run):
        raise KeyError("tenant")

    with TestPartitions(partitions=1) as group:
        events, election = group.events(LIMIT), group.election(0)
        for job in ("dropped", "dropped too", "kept"):
            election.run_once(job, 1, lambda _, job=job: ran.append(job))
        election.run_once("failing", 1, fail)
        election.run_once("expired", 1, ran.append, grace=0.001)
        time.sleep(0.005)
        group.assign()
        problems = (event for event in events if event.error)
        warning, error = next(problems), next(problems)
        eventually(lambda: ran)
    assert (warning.error.code, "'dropped'" in str(warning.error)) == ("OVERFLOW", True)
    assert (error.kind, error.partition, type(error.error.__cause__)) == ("error", 0, KeyError)
    assert (ran, list(problems)) == (["kept"], [])
