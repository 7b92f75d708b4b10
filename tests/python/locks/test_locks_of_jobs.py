"""The lock that a job's run holds, as that run and other callers meet it."""

import asyncio
import contextvars
from concurrent.futures import ThreadPoolExecutor

import pytest
from conftest import LASTING, eventually

from interrex import Election, LockTaken, aio
from interrex.testing import TestElection


@pytest.mark.parametrize("timeout", [0, None])
def test_a_run_takes_its_lock_with_the_token_of_that_key(name, timeout):
    def term(*_):
        with election.lock("report", timeout=timeout) as lock:
            assert lock.check()
            return lock.term

    with Election(name, url="memory:", **LASTING) as election:
        before = term()
        ran = election.run_once("report", 1, lambda _: {term(), term()}, overlap="wait")
        (during,) = ran.value
        assert before < during


def test_only_a_thread_with_the_context_is_part_of_the_run(name, caplog):
    def take():
        with election.lock("report"):
            return True

    def run(_):
        with ThreadPoolExecutor() as pool:
            assert pool.submit(contextvars.copy_context().run, take).result()
            return [type(pool.submit(take).exception()) for _ in range(2)]

    with Election(name, url="memory:", **LASTING) as election:
        assert election.run_once("report", 1, run, overlap="wait").value == [LockTaken] * 2
        eventually(lambda: "Rename the lock" in caplog.text)
    assert caplog.text.count("Rename the lock") == 1


def test_the_tasks_of_a_run_take_turns(name):
    steps = []

    async def main():
        async def part(label):
            async with election.lock("report", timeout=None):
                steps.append(label)
                await asyncio.sleep(0.005)
                steps.append(label)

        async def run(_):
            await asyncio.gather(part("a"), part("b"))

        async with aio.Election(name, url="memory:", **LASTING) as election:
            await election.run_once("report", 1, run, overlap="wait")

    asyncio.run(main())
    assert steps == ["a", "a", "b", "b"]


def test_the_run_of_a_test_election_takes_its_lock():
    def run(_):
        with election.lock("report") as lock:
            return lock.check()

    with TestElection() as election:
        election.elect()
        assert election.run_once("report", 1, run, overlap="wait").value
