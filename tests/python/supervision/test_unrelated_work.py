"""Failing work spares running jobs, and a standby reports a leader that lacks its work."""

import asyncio
import contextlib
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest
from conftest import LASTING, LIMIT, eventually

from interrex import Election, aio
from interrex.testing import TestElection


def produce(leadership):
    leadership.draining.wait()


def fail(leadership):
    raise OSError("refused")


async def fail_async(leadership):
    fail(leadership)


async def until(condition):
    await asyncio.to_thread(eventually, condition)


@pytest.fixture
def options(shared_redis, name):
    return {"name": name, "url": shared_redis.url, **LASTING, "drain_limit": 0.05}


@contextlib.contextmanager
def spared_job(election):
    """The leadership outlasts the block, and ends with the job."""
    runs, done = [], threading.Event()
    with ThreadPoolExecutor() as pool:
        pool.submit(election.run_once, "export", 1, lambda run: runs.append(run) or done.wait())
        try:
            eventually(lambda: runs)
            yield
            assert not runs[0].leadership.draining
        finally:
            done.set()
    eventually(lambda: not runs[0].leadership.check())


@pytest.mark.parametrize("timeout", [None, LIMIT])
def test_an_error_resigns_after_the_job(options, timeout):
    with Election(**options) as election:
        with spared_job(election), pytest.raises(OSError, match="refused"):
            election.run(fail, progress_timeout=timeout)
        assert [job.outcome for job in election.jobs()] == ["done"]


def test_a_test_election_does_the_same():
    with TestElection("billing") as election:
        election.elect()
        with spared_job(election), pytest.raises(OSError, match="refused"):
            election.run(fail)


def test_a_hung_call_resigns_after_the_job(options):
    hung = threading.Event()
    with ThreadPoolExecutor() as pool, Election(**options) as election:
        with spared_job(election):
            pool.submit(election.run, lambda _: hung.wait(LIMIT), progress_timeout=0.05)
            eventually(lambda: "resigning once no job is running" in str(election.history()))
        hung.set()


def test_a_call_that_hangs_in_its_own_job_does_not_wait_for_it(options):
    ended = []

    def hang(run):
        eventually(lambda: not run.leadership.check())
        ended.append(True)

    with Election(**options) as election:
        election.run_once("import", 1, lambda _: None)
        election.run(lambda _: ended or election.run_once("import", 2, hang), progress_timeout=0.5)
    assert ended


@pytest.mark.parametrize("in_lifespan", [False, True])
def test_a_failing_coroutine_spares_the_job(options, in_lifespan):
    from interrex.fastapi import lifespan  # here, since Wine cannot import it

    async def main():
        election, runs, failures, done = aio.Election(**options), [], [], asyncio.Event()

        async def export(run):
            runs.append(run)
            await done.wait()

        async def follow(leadership):
            await until(lambda: runs)
            failures.append(leadership)
            fail(leadership)

        async with contextlib.AsyncExitStack() as stack:
            around = lifespan(election, follow if in_lifespan else None)
            await stack.enter_async_context(around(None))
            await until(election.is_leader)
            if in_lifespan:  # a lone worker would only restart it
                await stack.enter_async_context(lifespan(aio.Election(**options), follow)(None))
                await until(lambda: len(election.members()) == 2)
            job = asyncio.create_task(election.run_once("export", 1, export))
            if in_lifespan:
                await until(lambda: len(failures) > 1)
            else:
                with pytest.raises(OSError, match="refused"):
                    await election.run(follow)
            assert not runs[0].leadership.draining
            done.set()
            await job
            await until(lambda: not runs[0].leadership.check())

    asyncio.run(main())


def test_only_a_leader_without_work_is_replaced(
    shared_redis, shared_postgres, shared_etcd, tmp_path, name, caplog
):
    places = [
        {"url": it.url, "profile": "steady"} for it in (shared_redis, shared_postgres, shared_etcd)
    ]
    places.append({"url": f"local://{tmp_path}"})
    with ThreadPoolExecutor(16) as pool, contextlib.ExitStack() as stack:

        def pair(name, place):
            leader = stack.enter_context(Election(name, label="web", meta={"a": 1}, **place))
            eventually(leader.is_leader)
            return leader, stack.enter_context(Election(name, **place))

        sound = [pair(f"{name}-sound", place) for place in places]
        lacking = [pair(name, place) for place in places]
        for member in [*(it for both in sound for it in both), *(it for _, it in lacking)]:
            pool.submit(member.run, produce)
        eventually(lambda: all(standby.is_leader() for _, standby in lacking))
        assert all(leader.is_leader() for leader, _ in sound)
        assert "lacks" not in caplog.text
        for _, standby in sound:
            assert [member.meta for member in standby.members()] == [{"a": 1}, None]


def test_a_lifespan_names_its_job(options):
    from interrex.fastapi import lifespan  # here, since Wine cannot import it

    async def main():
        election = aio.Election(**{**options, "heartbeat": 0.5})
        async with lifespan(election, fail_async)(None):
            await until(lambda: election.job_conflict)
            assert "(fail_async)" in election.job_conflict

    with Election(**{**options, "heartbeat": 0.5}) as leader, leader.lead():
        asyncio.run(main())
