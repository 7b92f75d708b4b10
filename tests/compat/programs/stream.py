"""Feeds a queue from the stream `events`, as stream.js does: stream.py CHECKOUT URL."""

import asyncio
import json
import sys

from bullmq import Queue
from redis.asyncio import Redis

import interrex
from interrex.aio import Election
from interrex.bullmq import feed_queue
from interrex.sources import redis_stream

tree, url = sys.argv[1:]
assert interrex.__file__.startswith(f"{tree}/bindings/"), "another checkout was loaded"


def to_jobs(entry):
    return [{"name": entry.fields["name"], "data": {}}]


async def main():
    election, redis = Election("shop", url=url, links="off"), Redis.from_url(url)
    queue = Queue("mail", {"connection": url})
    feed = feed_queue(
        queue,
        election,
        redis_stream(redis, to_jobs, key="events"),
        name="stream",
        require_position=False,
    )
    async with redis, election:
        while await asyncio.to_thread(sys.stdin.readline):
            status = feed.status()
            state = {"isStopped": status.is_stopped, "error": status.last_error}
            print(json.dumps({**state, "position": await feed.position()}))
    await queue.close()


asyncio.run(main())
