"""A feed's source for a Redis Stream.

It yields no entry of a page before it has checked that the page continues from the position.
"""

from __future__ import annotations

import inspect
from collections.abc import AsyncGenerator, Callable
from typing import Any, NamedTuple

from interrex._feed.item import FeedItem
from interrex._feed.position import Position
from interrex._sources.common import ToJobs, check_to_jobs, jobs_of
from interrex._sources.stream_follower import StreamFollower
from interrex._sources.stream_position import parse, time_of
from interrex._sources.stream_reader import StreamReader


class StreamEntry(NamedTuple):
    """An entry of a Redis Stream."""

    id: str
    fields: dict[str, str]
    """Decoded as UTF-8. ``value.encode(errors="surrogateescape")`` restores binary data."""


def redis_stream(
    redis: Any, to_jobs: ToJobs[StreamEntry], *, key: str
) -> Callable[[Position | None], AsyncGenerator[FeedItem]]:
    """Return a source for ``feed_queue`` that follows a stream on Redis 7 or newer.

    It stops the feed if unread entries are gone or the stream was replaced.

    Parameters
    ----------
    redis
        A client of ``redis.asyncio``. The source opens its own connection with its settings.
    to_jobs
        Returns a list of an entry's jobs. It may be async, and then has 30 s.
    key
        The stream's key.
    """
    is_async = inspect.iscoroutinefunction(getattr(redis, "execute_command", None))
    if not is_async or not hasattr(redis, "xrange"):
        raise TypeError("redis_stream() needs a Redis or a RedisCluster of redis.asyncio")
    if not getattr(getattr(redis, "connection_pool", None), "is_master", True):
        raise ValueError("a replica that lags would stop the feed: use Sentinel's master_for()")
    if not isinstance(key, str) or not key:
        kind = ValueError if isinstance(key, str) else TypeError
        raise kind(f"key is {key!r:.60}: it must be the stream's key, as a str")
    check_to_jobs(to_jobs)

    async def source(after: Position | None) -> AsyncGenerator[FeedItem]:
        start = parse(after)
        reader = StreamReader(redis, key)
        follower = StreamFollower(reader, after)
        try:
            page, position = await follower.open(start)
            if position:
                yield {"position": position, "jobs": []}
            while True:
                for entry in page.entries:
                    position, own = follower.pass_over(entry), follower.cursor.id
                    jobs = await jobs_of(to_jobs, StreamEntry(own, _decode(entry[1])), position)
                    yield {"position": position, "jobs": jobs, "at": time_of(own)}
                if not page.entries:
                    await follower.await_news()
                page = await follower.check(await reader.page(follower.cursor.id))
        finally:
            follower.close()
            await reader.close()

    return source


def _decode(fields: list[bytes]) -> dict[str, str]:
    texts = [field.decode("utf-8", "surrogateescape") for field in fields]
    return dict(zip(texts[::2], texts[1::2], strict=True))
