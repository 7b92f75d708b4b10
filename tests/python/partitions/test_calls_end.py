"""A call on a partition's election ends when the partition moves, or its group stops or goes."""

import asyncio
import gc
import weakref

import pytest
from conftest import LASTING, LIMIT

from interrex import InterrexError, aio

OPTIONS = {"url": "memory:", "partitions": 1, **LASTING}


async def until(look):
    async with asyncio.timeout(LIMIT):
        while not look():  # noqa: ASYNC110
            await asyncio.sleep(0.005)


async def hold(block, release):
    """Returns a task that is inside the block."""
    inside = asyncio.Event()

    async def work():
        async with block:
            inside.set()
            await release.wait()

    task = asyncio.create_task(work())
    await asyncio.wait_for(inside.wait(), LIMIT)
    return task


@pytest.mark.parametrize("keeps_election", [True, False])
async def test_the_block_of_a_lock_is_left_after_its_group_has_stopped(name, keeps_election):
    release = asyncio.Event()
    async with aio.Partitions(name, drain_limit=3 * LIMIT, **OPTIONS) as group:
        await until(lambda: group.owns(0))
        _kept = group.election(0) if keeps_election else None
        task = await hold(group.election(0).lock("k"), release)
    assert not task.done()
    release.set()
    await asyncio.wait_for(task, LIMIT)


async def test_the_block_of_a_lock_is_left_after_its_partition_has_moved(name):
    release = asyncio.Event()
    async with aio.Partitions(name, drain_limit=3 * LIMIT, **OPTIONS) as group:
        await until(lambda: group.owns(0))
        election = weakref.ref(group.election(0))
        task = await hold(election().lock("k"), release)
        await group.set_eligible(False)
        await until(lambda: election() is None)
        release.set()
        await asyncio.wait_for(task, LIMIT)


async def test_the_wait_to_lead_a_partition_ends_with_the_group(name):
    group = aio.Partitions(name, **OPTIONS)
    await group.set_eligible(False)
    async with group:
        election = weakref.ref(group.election(0))
        task = asyncio.create_task(election().lead().__aenter__())
        await asyncio.sleep(0)  # it waits now
        await group.set_eligible(False)  # the group drops the elections that it does not need
        await until(lambda: election() is None)
        assert not task.done()
    with pytest.raises(InterrexError, match="stopped"):
        await asyncio.wait_for(task, LIMIT)


async def test_a_wait_ends_when_its_group_is_dropped(name):
    group = aio.Partitions(name, **OPTIONS)
    await group.start()
    await until(group.owned)
    events = group.election(0).events()

    async def read_all():
        return [event async for event in events]

    task = asyncio.create_task(read_all())
    await asyncio.sleep(0)  # it waits now
    group = None
    gc.collect()
    with pytest.raises(InterrexError, match="closed"):
        await asyncio.wait_for(task, LIMIT)
