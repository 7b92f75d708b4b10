"""The command that a stopped feed prints works although Kubernetes carries no calls."""

import asyncio
import os
import pathlib

from bullmq import Queue
from private_servers import RedisServer, eventually

from interrex import aio
from interrex.bullmq import feed_queue

BUILD = pathlib.Path(__file__).parents[2] / "build"


async def orders(after):
    if after is None:
        yield {"position": 1, "jobs": [{"name": "invoice", "data": 1}]}


async def test_the_printed_command_starts_a_feed_on_default_settings(place, tmp_path):
    redis = RedisServer(tmp_path)
    place.callback(redis.end)
    queue = Queue("invoices", {"connection": redis.url})
    async with aio.Election("billing", url=place.url) as election:
        feed = feed_queue(queue, election, orders, name="orders", require_position=True)
        await asyncio.to_thread(eventually, lambda: feed.status().is_stopped)
        shell = await asyncio.create_subprocess_shell(
            feed.status().last_error_remedy, env={"PATH": f"{BUILD}:{os.environ['PATH']}"}
        )
        assert await shell.wait() == 0
        await asyncio.to_thread(eventually, lambda: feed.status().position == 1)
    assert [job.data for job in await queue.getWaiting()] == [1]
    await queue.close()
