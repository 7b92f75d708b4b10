"""The work of `every` for one tick or one change does not grow with the number of other jobs."""

import asyncio
import gc
import sys
import threading
import uuid
import weakref

import pytest
from conftest import LASTING, LIMIT, eventually

from interrex import Election, aio
from interrex._jobs.once import Once
from interrex._jobs.period_agenda import Agenda
from interrex._jobs.period_plan import Plan
from interrex._jobs.period_timers import Timers
from interrex._member.lead_aio import Body

YEAR_S = 365 * 86_400


def plan(name, period):
    return Plan("billing", Once(name), id, period, 0, catch_up=False)


async def count_lines(fn):
    """Return how many lines of Python the loop's thread runs meanwhile."""
    count, before = 0, sys.gettrace()

    def trace(*_):
        nonlocal count
        count += 1
        return trace

    sys.settrace(trace)
    try:
        await fn()
    finally:
        sys.settrace(before)
    return count


async def tick_thrice(election):
    """Under a new name, because a job that returns first makes up the ticks of its absence."""
    runs = asyncio.Queue()
    job = election.every(f"new-{uuid.uuid4()}", 0.05, runs.put, retry=False)
    for _ in range(3):
        await runs.get()
    job.stop()


@pytest.mark.parametrize("idle_period", [YEAR_S, "0 0 29 2 *"])
@pytest.mark.share("0 0 29 2 *")
async def test_a_new_job_and_its_ticks_visit_no_idle_job(name, idle_period):
    async with asyncio.timeout(90), aio.Election(name, url="memory:", **LASTING) as election:
        await election.wait_leader()
        alone = await count_lines(lambda: tick_thrice(election))
        for index in range(1000):
            election.every(f"idle-{index}", idle_period, asyncio.sleep, retry=False)
        while len(await election.jobs()) <= 1000:  # noqa: ASYNC110
            await asyncio.sleep(0.05)
        for _ in range(100):  # until the answers for the idle jobs have arrived
            if (beside := await count_lines(lambda: tick_thrice(election))) < 3 * alone:
                break
        assert beside < 3 * alone


def test_a_removed_job_is_freed_before_its_next_tick(name):
    with Election(name, url="memory:", **LASTING) as election:
        election.every("stays", YEAR_S, id, retry=False)
        functions = weakref.WeakSet()
        for _ in range(100):
            functions.add(fn := lambda _: None)
            job = election.every("replaced", YEAR_S, fn, retry=False)
            election.run_now("stays")  # lets the scheduler see it
            job.stop()
        del fn, job
        eventually(lambda: (gc.collect(), len(functions))[1] <= 1)


def test_a_removal_is_recorded_if_its_replacement_is_removed_unseen(name, monkeypatch):
    """The scheduler drops the first job while the second exists, and never declares the second."""
    drop, is_replaced, replacement = Agenda._drop, threading.Event(), []

    def drop_between(agenda, dropped):
        assert is_replaced.wait(LIMIT)
        drop(agenda, dropped)
        replacement.pop().stop()

    monkeypatch.setattr(Agenda, "_drop", drop_between)
    with Election(name, url="memory:", **LASTING) as election:
        election.every("stays", YEAR_S, id, retry=False)
        job = election.every("digest", YEAR_S, id, retry=False)
        eventually(lambda: len(election.jobs()) == 2)
        job.stop()
        replacement.append(election.every("digest", YEAR_S, id, retry=False))
        is_replaced.set()
        eventually(lambda: [it.job for it in election.jobs() if it.unscheduled] == ["digest"])


def test_the_timers_of_removed_jobs_do_not_pile_up():
    timers, stays = Timers(), plan("stays", 1)
    timers.add(stays, 0)
    for _ in range(100):
        timers.add(removed := plan("replaced", 2), 0)
        timers.remove(removed)
        assert len(timers._heap) <= 2
    assert timers.take_due(2000) == [stays]


@pytest.mark.parametrize("period", [60, "* * * * *"])
def test_timers_follow_steps_of_the_clock(period):
    timers, plans = Timers(), [plan(name, period) for name in "abc"]
    for each in plans:
        timers.add(each, 600_000)
    assert (timers.take_due(60_001), timers.earliest()) == ([], 120_000)
    assert timers.take_due(120_000) == plans
    assert (timers.take_due(6_000_001), timers.earliest()) == (plans, 6_060_000)
    assert (timers.take_due(179_999), timers.earliest()) == ([], 180_000)


@pytest.mark.parametrize("state", ["running", "waiting"])
async def test_a_new_job_and_its_ticks_visit_no_busy_job(name, state):
    """Each answer is an event, so jobs that are due together would take quadratic time."""
    started, may_end = asyncio.Queue(), asyncio.Event()

    async def hold(_):
        started.put_nowait(None)
        await may_end.wait()

    async with asyncio.timeout(90), aio.Election(name, url="memory:", **LASTING) as election:
        await election.wait_leader()
        alone = await count_lines(lambda: tick_thrice(election))
        jobs = [election.every(f"busy-{index}", 1, hold, retry=False) for index in range(300)]
        for _ in jobs:
            await started.get()
        if state == "running":
            for job in jobs:
                job.stop()
        else:
            await asyncio.sleep(1.1)  # the next tick of each waits for its run
        least = min([await count_lines(lambda: tick_thrice(election)) for _ in range(5)])
        for job in jobs:
            job.stop()
        may_end.set()
        assert least < 2 * alone


async def test_a_warning_that_is_no_abort_visits_no_run(name, monkeypatch):
    visits = []
    monkeypatch.setattr(Body, "cancel_if_aborted", lambda body: visits.append(body))

    async def fail(_):
        raise OSError("down")

    async with asyncio.timeout(90), aio.Election(name, url="memory:", **LASTING) as election:
        async with election.lead():
            events = election.events()
            election.every("fails", 0.05, fail, attempts=2, retry_delay=0.01)
            async for event in events:
                if event.kind == "warning":
                    break
            assert (event.error.code, visits) == ("HANDLER_FAILED", [])
