"""Feeds whose source wraps `redis_stream`, as in checkpoints.test.js."""

import asyncio
import contextlib
import json

import pytest
from feeds import until
from redis.asyncio import Redis
from test_feeds import QUICK, added, election, queue  # noqa: F401

from interrex.bullmq import feed_queue
from interrex.sources import redis_stream

BASE = 1700000000000


def to_jobs(entry):
    return [{"name": "event", "data": entry.fields["job"]}]


@pytest.fixture
async def redis(shared_redis):
    async with Redis.from_url(shared_redis.url) as client:
        yield client


@pytest.fixture
def start(queue, election):  # noqa: F811
    return lambda source: feed_queue(queue, election, source, require_position=False, **QUICK)


@pytest.fixture
def jobs(queue):  # noqa: F811
    return lambda: added(queue)


async def add(client, key, *jobs, first=1):
    for n, job in enumerate(jobs, first):
        await client.xadd(key, {"job": job}, id=f"{BASE + n}-0")


async def test_an_entry_that_was_not_yielded_gets_its_job_at_a_second_call(
    redis, name, start, jobs, caplog
):
    failures = [OSError("reset")]

    def fail_once(entry):
        if entry.fields["job"] == "b" and failures:
            raise failures.pop()
        return to_jobs(entry)

    source = redis_stream(redis, fail_once, key=name)

    async def retried(after):
        with contextlib.suppress(Exception):
            async for item in source(after):
                yield item
                after = item["position"]
        async for item in source(after):
            yield item

    await add(redis, name, *"abc")
    await until(start(retried).position, f"{BASE + 3}-0/3")
    assert (await jobs(), caplog.text) == (["a", "b", "c"], "")


@pytest.mark.parametrize(("db", "suffix"), [(0, ":refunds"), (1, "")], ids=["keys", "databases"])
async def test_streams_with_equal_positions_are_merged_exactly_through_restarts(
    shared_redis, redis, name, start, jobs, caplog, db, suffix
):
    expected = [f"{stream}{n}" for n in range(1, 5) for stream in "ab"]

    async def merged(after):
        """Reads an entry of each stream, and yields only one."""
        positions = json.loads(after or "[null, null]")
        streams = [source(at) for source, at in zip(sources, positions, strict=True)]
        try:
            item = (await asyncio.gather(*map(anext, streams)))[turn]
            positions[turn] = item["position"]
            yield {**item, "position": json.dumps(positions)}
            await asyncio.Event().wait()
        finally:
            for stream in streams:
                await stream.aclose()

    async def count():
        return len(await jobs())

    async with Redis(host="127.0.0.1", port=shared_redis.port, db=db) as other:
        await add(redis, name, *expected[::2])
        await add(other, name + suffix, *expected[1::2], "counted, and not in the first stream")
        sources = [
            redis_stream(redis, to_jobs, key=name),
            redis_stream(other, to_jobs, key=name + suffix),
        ]
        for done in range(len(expected) - 1):
            turn = done % 2
            feed = start(merged)
            await until(count, done + 1)
            await feed.stop()
    assert (await jobs(), caplog.text) == (expected[:-1], "")


async def test_a_position_without_checkpoints_gets_them_without_an_item(redis, name, start, jobs):
    async def audited(after):
        async for item in redis_stream(redis, to_jobs, key=name)(after):
            yield {**item, "jobs": [*item["jobs"], {"name": "audit", "data": "audit"}]}

    stored = f"bull:{name}:interrex:feed:orders:position"
    await add(redis, name, "a")
    first = start(audited)
    await until(jobs, ["a", "audit"])
    await first.stop()
    assert await redis.hdel(stored, "checkpoints") == 1
    start(audited)
    await until(lambda: redis.hexists(stored, "checkpoints"))
    await add(redis, name, "b", first=2)
    await until(jobs, ["a", "audit", "b", "audit"])
