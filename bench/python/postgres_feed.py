"""postgres_feed.py URL ours|theirs: a contender of bench/harness/postgres_feeds.py."""

from __future__ import annotations

import asyncio
import itertools
import json
import os
import sys
import time
from collections.abc import AsyncIterator
from typing import Any

from bullmq import Queue
from psycopg import AsyncConnection

from interrex.aio import Election
from interrex.bullmq import FeedItem, feed_queue

URL, SIDE = sys.argv[1:]
NUMBERS = itertools.count(1)


def job_of(n: int, text: str = "") -> Any:
    return {"name": "order", "data": {"n": n, "customer": f"customer-{n}", "text": text}}


class Contender:
    def __init__(self, election: Election, listener: AsyncConnection[Any]) -> None:
        self._election = election
        self._listener = listener
        self._queue = Queue(SIDE, {"backend": "postgres", "connection": URL})
        self._events: asyncio.Queue[int] = asyncio.Queue()
        self._follower: object = None

    async def backlog(self, total: int, size: int, bulk: int) -> list[float]:
        """Return the microseconds for each event."""
        await self._queue.getJobCounts()
        await self._listener.execute("TRUNCATE bullmq.job, bullmq.event CASCADE")
        text, begun = "x" * size, time.perf_counter()

        async def source(_: object) -> AsyncIterator[FeedItem]:
            nonlocal begun
            begun = time.perf_counter()
            for n in range(1, total + 1):
                yield FeedItem(position=n, jobs=[job_of(n, text)])
            await asyncio.Event().wait()

        if SIDE == "theirs":
            for first in range(0, total, bulk):
                await self._queue.addBulk([job_of(first + n, text) for n in range(bulk)])
            return [1e6 * (time.perf_counter() - begun) / total]
        feed = feed_queue(self._queue, self._election, source, name=f"{next(NUMBERS)}")
        while feed.status().position != total:  # noqa: ASYNC110
            await asyncio.sleep(0.002)
        each = 1e6 * (time.perf_counter() - begun) / total
        await feed.stop()
        return [each]

    async def live(self, samples: int) -> list[float]:
        """Return the microseconds from each event until its job is announced."""
        self._follower = self._follower or asyncio.create_task(self._follow())
        await self._listener.execute("LISTEN bullmq_jobs")
        times = []
        for _ in range(samples):
            await asyncio.sleep(0.005)
            begun = time.perf_counter()
            self._events.put_nowait(next(NUMBERS))
            async for notice in self._listener.notifies():
                if notice.payload == SIDE:
                    break
            times.append(1e6 * (time.perf_counter() - begun))
        return times

    async def _follow(self) -> None:
        async def source(_: object) -> AsyncIterator[FeedItem]:
            while n := await self._events.get():
                yield FeedItem(position=n, jobs=[job_of(n)])

        if SIDE == "ours":
            feed_queue(self._queue, self._election, source, name="live")
            return
        while n := await self._events.get():
            await self._queue.add("order", job_of(n)["data"])


async def main() -> None:
    async with Election(f"bench-{SIDE}", url=URL, links="off") as election:
        contender = Contender(election, await AsyncConnection.connect(URL, autocommit=True))
        while line := await asyncio.to_thread(sys.stdin.readline):
            task, *args = json.loads(line)
            print(json.dumps(await getattr(contender, task)(*args)), flush=True)
        os._exit(0)


if __name__ == "__main__":
    asyncio.run(main())
