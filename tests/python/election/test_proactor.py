"""On a loop without add_reader, as Windows' default is, a thread watches the event descriptor."""

import asyncio
import threading

import pytest
from conftest import LASTING, LIMIT, eventually

from interrex import Election, LeadershipLost, aio
from interrex.testing import AioTestElection


class WithoutAddReader(asyncio.SelectorEventLoop):
    add_reader = asyncio.AbstractEventLoop.add_reader  # raises NotImplementedError
    remove_reader = asyncio.AbstractEventLoop.remove_reader


def run(coroutine):
    with asyncio.Runner(loop_factory=WithoutAddReader) as runner:
        return runner.run(asyncio.wait_for(coroutine, LIMIT))


def watchers():
    return [thread for thread in threading.enumerate() if thread.name == "interrex-asyncio"]


@pytest.fixture(autouse=True)
def _no_thread_is_left():
    yield
    eventually(lambda: not watchers())


def test_members_hand_over_and_hear_of_it_in_order(name):
    async def main():
        async with aio.Election(name, url="memory:", **LASTING) as first:
            await first.wait_leader()
            async with aio.Election(name, url="memory:", **LASTING) as second:
                assert len(watchers()) == 2
                events = second.events()
                for number in range(50):
                    await first.send("followers", number)
                received = []
                while len(received) < 50:
                    event = await anext(events)
                    received += [event.data] if event.kind == "message" else []
                assert received == list(range(50))
                await first.stop()
                assert (await second.wait_leader()).check()
                await first.start()
                assert first.leader.id == second.id

    run(main())


def test_a_loss_cancels_leader_work():
    async def main():
        async with AioTestElection() as election:
            await election.elect()
            with pytest.raises(LeadershipLost):
                async with election.lead():
                    deposing = asyncio.create_task(election.depose())
                    await asyncio.Event().wait()
            await deposing

    run(main())


def test_a_closed_loop_stops_an_election_without_a_stall_limit(name):
    election = aio.Election(name, url="memory:", stall_limit=0, **LASTING)

    async def lead():
        await election.start()
        await election.wait_leader()

    run(lead())
    with Election(name, url="memory:", **LASTING) as successor:
        eventually(successor.is_leader)


def test_the_next_loop_takes_an_election_over_from_a_closed_one(name):
    election = aio.Election(name, url="memory:", **LASTING)
    run(election.start())
    assert run(election.wait_leader()).check()
    run(election.stop())
    assert election.role == "stopped"
