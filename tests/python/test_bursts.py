"""Many requests at once: they take their turns, and renewals get theirs in between."""

import asyncio

import pytest
from conftest import LIMIT, eventually

from interrex import aio

# A store that writes one thing at a time needs much longer for the burst than one write may take.
TIMING = {"heartbeat": 0.5, "timeout": 4}
COUNT, PADDING = 1000, "x" * 5000


def publishes(election, count):
    return asyncio.gather(
        *(election.publish([number, PADDING]) for number in range(count)), return_exceptions=True
    )


def failures(outcomes):
    return {outcome.code for outcome in outcomes if isinstance(outcome, Exception)}


async def test_all_publishes_are_written_in_order(url, name):
    async with aio.Election(name, url=url, **TIMING) as election, election.lead(LIMIT):
        versions = await publishes(election, COUNT)
        assert not failures(versions)
        assert [version.index for version in versions] == list(range(1, COUNT + 1))


async def test_all_messages_arrive_in_order(url, name):
    async with (
        aio.Election(name, url=url, **TIMING) as sender,
        sender.lead(LIMIT),
        aio.Election(name, url=url, **TIMING) as receiver,
    ):
        events = receiver.events()
        await asyncio.gather(*(sender.send("all", [number, PADDING]) for number in range(COUNT)))
        heard = (event.data[0] async for event in events if event.kind == "message")
        assert [await anext(heard) for _ in range(COUNT)] == list(range(COUNT))


@pytest.mark.parametrize("end", ["resign", "stop"])
async def test_an_end_overtakes_none_of_them(url, name, end):
    async with aio.Election(name, url=url, **TIMING) as election:
        await asyncio.to_thread(eventually, election.is_leader)
        burst = publishes(election, 30)
        await asyncio.sleep(0)  # all are asked for now
        await getattr(election, end)()
        assert not failures(await burst)


async def test_nor_does_the_end_of_a_drain(url, name):
    async with aio.Election(name, url=url, **TIMING) as election:
        events = election.events()
        async with election.lead(LIMIT):
            election._handle.resign()  # from outside of the work
            await anext(event async for event in events if event.kind == "draining")
            burst = publishes(election, 30)
            await asyncio.sleep(0)
        assert not failures(await burst)


async def test_a_store_that_hangs_leaves_none_of_them_waiting(own_etcd, name):
    async with aio.Election(name, url=own_etcd.url, **TIMING) as election:
        await asyncio.to_thread(eventually, election.is_leader)
        own_etcd.freeze()
        sends = asyncio.gather(
            *(election.send("all", 1) for _ in range(99)), return_exceptions=True
        )
        assert failures(await publishes(election, 99))
        assert failures(await sends) == {"UNREACHABLE"}
