"""An asyncio election whose loop was closed, or stands still: nobody else speaks for it."""

import asyncio
import contextlib
import gc
import threading
import time

import pytest
from conftest import LASTING, LIMIT, eventually

from interrex import InterrexError, LeadershipLost, aio


def polled(election, look):
    """Polls from this thread until ``look``, and says how often."""
    count = 0
    deadline = time.monotonic() + LIMIT
    while not look():
        assert time.monotonic() < deadline
        election.is_leader()
        election.is_leader(need=0.01)
        count += 1
        time.sleep(0.001)
    return count


def stalled(election):
    return election.metrics()["defeated_by"]["host-stalled"]


def test_a_closed_loop_is_silence_whatever_else_polls(name):
    election = aio.Election(name, url="memory:", stall_limit=1, heartbeat=0.05, timeout=60)

    async def begin():
        await election.start()
        return await election.wait_leader(LIMIT)

    @election.leader_only()
    def job():
        return election.role, election.token, election.leader

    leadership = asyncio.run(begin())
    assert polled(election, lambda: job() is None and not leadership.check()) > 10
    eventually(lambda: stalled(election) == 1)
    for _ in range(300):  # and it stays so, though somebody asks
        assert not election.is_leader()
        assert election.role in ("follower", "candidate")
        time.sleep(0.001)
    after = asyncio.run(election.wait_leader(LIMIT))  # until a loop comes for it
    assert after.term > leadership.term
    asyncio.run(election.stop())


def test_a_loop_that_stands_still_is_silence_whatever_else_polls(name, elsewhere):
    election = aio.Election(name, url="memory:", stall_limit=1, heartbeat=0.05, timeout=60)
    elsewhere(election.start())
    leadership = elsewhere(election.wait_leader(LIMIT))
    leave = threading.Event()
    elsewhere.loop.call_soon_threadsafe(leave.wait)
    assert polled(election, lambda: not leadership.check()) > 10
    eventually(lambda: stalled(election) == 1)
    leave.set()
    assert elsewhere(election.wait_leader(LIMIT)).term > leadership.term
    elsewhere(election.stop())


def test_without_a_limit_a_closed_loop_stops_the_election(shared_url, name):
    election = aio.Election(name, url=shared_url, stall_limit=0, timeout=60)

    async def begin():
        await election.start()
        return await election.wait_leader(LIMIT)

    leadership = asyncio.run(begin())
    eventually(lambda: not leadership.check())
    eventually(lambda: election.role == "stopped")
    assert election.metrics()["defeated_by"]["stopped"] == 1
    with pytest.raises(InterrexError, match="stopped") as caught:
        asyncio.run(election.wait_leader(LIMIT))
    assert caught.value.code == "STOPPED"
    assert asyncio.run(begin()).term > leadership.term
    eventually(lambda: election.role == "stopped")
    asyncio.run(election.stop())


def test_without_a_limit_a_loop_may_stand_still(name):
    election = aio.Election(name, url="memory:", stall_limit=0, **LASTING)

    async def main():
        async with election:
            leadership = await election.wait_leader(LIMIT)
            time.sleep(0.5)  # noqa: ASYNC251
            assert leadership.check()

    asyncio.run(main())


def test_a_loop_that_is_closed_amid_leader_work(name):
    """The block never ends; its leadership does, and another loop may begin."""
    election = aio.Election(
        name, url="memory:", stall_limit=0.5, drain_limit=0.1, heartbeat=0.05, timeout=60
    )
    loop = asyncio.new_event_loop()
    begun = []

    async def block():
        async with election, election.lead(timeout=LIMIT) as leadership:
            begun.append(leadership)
            await asyncio.sleep(3600)

    task = loop.create_task(block())

    async def until_begun():
        while not begun:
            await asyncio.sleep(0.005)

    loop.run_until_complete(until_begun())
    loop.close()
    polled(election, lambda: not begun[0].check())
    asyncio.run(election.stop())
    assert election.role == "stopped"
    task._log_destroy_pending = False
    with contextlib.suppress(RuntimeError):  # its cleaning up has no loop any more
        task.get_coro().close()
    del task
    gc.collect()


@pytest.mark.parametrize("stall_limit", [0, 60])
@pytest.mark.parametrize("kind", ["lead", "leader_only", "run"])
def test_work_that_a_closed_loop_left_is_waited_for_by_nobody(name, kind, stall_limit):
    """Its task never runs again, even if somebody keeps it: no end of a leadership waits for it."""
    election = aio.Election(
        name, url="memory:", stall_limit=stall_limit, drain_limit=600, **LASTING
    )
    loop = asyncio.new_event_loop()
    begun = []

    async def work(leadership=None):
        begun.append(leadership)
        await asyncio.sleep(3600)

    async def block():
        await election.start()
        await election.wait_leader(LIMIT)
        if kind == "run":
            await election.run(work)
        elif kind == "leader_only":
            await election.leader_only()(work)()
        else:
            async with election.lead(timeout=LIMIT):
                await work()

    async def until_begun():
        while not begun:
            await asyncio.sleep(0.005)

    task = loop.create_task(block())
    loop.run_until_complete(until_begun())
    loop.close()
    if stall_limit == 0:
        eventually(lambda: election.role == "stopped")
    else:
        asyncio.run(asyncio.wait_for(election.resign(), LIMIT))

    async def again():
        async with election, election.lead(timeout=LIMIT) as leadership:
            assert leadership.check()

    asyncio.run(asyncio.wait_for(again(), LIMIT))
    task._log_destroy_pending = False
    with contextlib.suppress(RuntimeError):  # its cleaning up has no loop any more
        task.get_coro().close()


async def test_a_loss_while_the_loop_is_left_is_told_by_the_next_one(name):
    """The leadership of a closed loop's block ended; the loop that leaves it says so."""
    election = aio.Election(name, url="memory:", stall_limit=0.2, heartbeat=0.05, timeout=60)
    loop = asyncio.new_event_loop()

    async def begin():
        await election.start()
        block = election.lead(timeout=LIMIT)
        return block, await block.__aenter__()

    block, leadership = await asyncio.to_thread(loop.run_until_complete, begin())
    loop.close()
    await asyncio.to_thread(eventually, lambda: not leadership.check())
    with pytest.raises(LeadershipLost) as caught:
        await block.__aexit__(None, None, None)
    assert caught.value.reason == "host-stalled"
    await election.stop()
