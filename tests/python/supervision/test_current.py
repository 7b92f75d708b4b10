"""`current` in every kind of leader work."""

import asyncio
import threading

from conftest import LIMIT

from interrex import CurrentWork, current
from interrex.testing import AioTestElection, AioTestPartitions, TestElection, TestPartitions


def details():
    work = current()
    return work.leadership.token, work.tick, work.attempt, work.partition, work.key


def test_in_threads():
    with TestElection() as election:
        election.elect()
        token, only = election.token, election.leader_only()(details)
        assert current() is None
        assert only() == (token, None, None, None, None)
        for fn in (lambda _: details(), lambda _: only()):
            election.reset_job("report")
            assert election.run_once("report", 7, fn).value == (token, 7, 1, None, None)

        def locked(run):
            with election.lock("export") as lock:
                assert details() == (lock.token, 8, 1, None, "export")
            assert current().leadership is run.leadership

        assert election.run_once("report", 8, locked)
        with election.lead() as leadership:
            assert current() == CurrentWork(leadership)
        assert current() is None


async def test_in_tasks():
    async def deep(*_):
        return await asyncio.create_task(asyncio.to_thread(details))

    async def outlast():
        await ended.wait()
        return current()

    ended = asyncio.Event()
    async with AioTestElection() as election:
        token = (await election.elect()).token
        assert await election.leader_only()(deep)() == (token, None, None, None, None)
        assert (await election.run_once("report", 7, deep)).value == (token, 7, 1, None, None)
        async with election.lock("export") as lock:
            assert await deep() == (lock.token, None, None, None, "export")
        async with election.lead() as leadership:
            assert current() == CurrentWork(leadership)
            later = asyncio.create_task(outlast())
        ended.set()
        assert await later is None


def test_in_a_partition_handler():
    seen = []

    def handle(partition, leadership):
        seen.append(current() == CurrentWork(leadership, partition=partition))
        group.stop()

    with TestPartitions(partitions=["eu", "us"]) as group:
        group.assign("us")
        (running := threading.Thread(target=group.run, args=[handle])).start()
        running.join(LIMIT)
    assert seen == [True]


async def test_in_a_partition_task():
    seen = []

    async def handle(partition, leadership):
        seen.append(current() == CurrentWork(leadership, partition=0))
        await group.stop()

    async with AioTestPartitions(partitions=2) as group:
        await group.assign(0)
        await asyncio.wait_for(group.run(handle), LIMIT)
    assert seen == [True]
