"""A source that never reports progress, and whose client retries for long before it fails."""

import asyncio
import contextlib

import pytest
from bullmq import Queue
from feeds import Log, until

from interrex import aio
from interrex.bullmq import feed_queue

OPTIONS = {"name": "orders", "resign_after": 2, "reset_after": 1, "restart_delay": 0.02}


class Broken:
    """Its calls fail after these times, and a further one waits."""

    def __init__(self, *seconds):
        self.seconds, self.has_failed = list(seconds), asyncio.Event()

    async def source(self, after):
        await asyncio.sleep(self.seconds.pop(0) if self.seconds else 600)
        if not self.seconds:
            self.has_failed.set()
        for item in ():
            yield item
        raise ConnectionError("too many retries")


@contextlib.asynccontextmanager
async def instance(url, name, source):
    queue = Queue(name, {"connection": url})
    try:
        async with aio.Election(name, url=url, links="off") as election:
            yield feed_queue(queue, election, source, **OPTIONS)
    finally:
        await queue.close()


async def moves(url, name):
    broken = Broken(31, 31)
    async with instance(url, name, broken.source) as first:
        await until(lambda: first.status().is_owner)
        async with instance(url, name, Log(3).source) as second:
            await broken.has_failed.wait()
            await until(second.position, 3)


async def keeps_failing_alone(url, name):
    broken = Broken(22, 22, 22)
    async with instance(url, name, broken.source) as feed:
        await broken.has_failed.wait()
        await asyncio.sleep(34)  # such a silence would otherwise pass for a recovery
        return feed.status().is_failing


@pytest.mark.timeout(240)
async def test_its_feed_moves_or_else_keeps_failing(shared_redis, name):
    """Side by side, because both mostly wait."""
    url = shared_redis.url
    _, is_failing = await asyncio.gather(moves(url, name), keeps_failing_alone(url, f"{name}-2"))
    assert is_failing
