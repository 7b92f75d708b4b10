"""`is_caught_up` and `wait_caught_up`, for threads and for asyncio."""

import asyncio

import pytest
from conftest import LIMIT

from interrex import Election, ElectionTimeout, InterrexError, aio
from interrex.testing import AioTestElection, TestElection


def test_an_observer_has_caught_up_once_it_knows_a_leader_and_the_value():
    observer = Election("caught-up", url="memory:", candidate=False)
    with pytest.raises(InterrexError, match="stopped"):
        observer.wait_caught_up()
    with observer:
        for _ in range(1100):  # more than the core allows requests
            with pytest.raises(ElectionTimeout, match="not caught up within 0 s"):
                observer.wait_caught_up(0)
    with Election("caught-up", url="memory:") as leader, leader.lead(LIMIT):
        leader.publish("kept")
        with observer:
            observer.wait_caught_up(LIMIT)
            assert observer.is_caught_up()
            assert observer.value == "kept"
        assert not observer.is_caught_up()


def test_tasks_share_a_wait_and_a_stop_ends_it():
    async def main():
        async with aio.Election("caught-up-aio", url="memory:", candidate=False) as observer:
            waits = [asyncio.create_task(observer.wait_caught_up()) for _ in range(3)]
            with pytest.raises(ElectionTimeout):
                await observer.wait_caught_up(0.01)
            waits.pop().cancel()
            async with aio.Election("caught-up-aio", url="memory:"):
                await asyncio.wait_for(asyncio.gather(*waits), LIMIT)
            async with asyncio.timeout(LIMIT):
                while observer.is_caught_up():
                    await asyncio.sleep(0.005)
            last = asyncio.create_task(observer.wait_caught_up(LIMIT))
            await asyncio.sleep(0)
        with pytest.raises(InterrexError) as caught:
            await last
        assert caught.value.code == "STOPPED"

    asyncio.run(main())


def test_the_test_doubles_have_caught_up_while_they_run():
    async def main():
        async with AioTestElection() as election:
            await election.wait_caught_up(LIMIT)
        assert not election.is_caught_up()

    with TestElection() as election:
        election.wait_caught_up(LIMIT)
    assert not election.is_caught_up()
    asyncio.run(main())
