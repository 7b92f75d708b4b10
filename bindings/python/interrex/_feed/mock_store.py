"""For unit tests alone: keeps a feed's position in memory, and gives its jobs to a mocked queue."""

from __future__ import annotations

import asyncio
import copy
import inspect
import json
import math
import uuid
from typing import Any

from interrex._errors import ConfigError
from interrex._feed.item import Jobs
from interrex._feed.store import Batch, Entry, Extent, Mark, Stored
from interrex._types import Token


class MockStore:
    batch_max = 100

    key = "memory"

    def __init__(self, queue: Any, election: str) -> None:
        if not hasattr(queue, "addBulk") and not hasattr(queue, "add"):
            raise ConfigError("a feed's mocked queue needs the method addBulk or add", "CONFIG")
        self._queue = queue
        self._stored = Stored(0, "first", "", election, digest="*")

    async def prepare(self, position: str, jobs: Jobs, token: Token) -> Entry:
        size = len(json.dumps([job.get("data") for job in jobs], allow_nan=False))
        return Entry(position, copy.deepcopy(list(jobs)), size)

    async def read(self, token: Token | None = None) -> Stored:
        await asyncio.sleep(0)  # or an endless source would keep the test from running
        can_count = hasattr(self._queue, "getWaitingCount")
        waiting = await self._call("getWaitingCount") if can_count else 0
        return self._stored._replace(waiting=waiting if isinstance(waiting, int) else 0)

    async def create(self, token: Token) -> Stored:
        return await self.read()

    async def seek(
        self, position: str, expected: int, known: Mark | None, origin: str | None = None
    ) -> Stored:
        stamp = str(uuid.uuid4())
        self._stored = self._stored._replace(
            position=position, stamp=stamp, seek=str(expected + 1), digest="*", stop=""
        )
        return await self.read()

    async def stop(self, reason: str, expected: int, token: Token | None = None) -> Stored:
        if self._stored.seeks == expected:
            self._stored = self._stored._replace(stop=self._stored.stop or reason)
        return await self.read()

    async def unfence(self) -> Stored:
        return await self.read()

    async def release(self) -> None:
        pass

    async def age(self) -> float:
        return math.inf

    async def checkpoints(self, extent: Extent) -> str:
        return ""

    async def write(self, batch: Batch, stamp: str, expected: str, token: Token) -> Stored:
        """Make one call for each item, so that a test's assertions do not depend on the batches."""
        if self._stored.stamp == expected:
            self._stored = self._stored._replace(stamp=stamp)
        for entry in batch.entries:
            if self._stored.stamp == stamp and entry.jobs:
                await self._add(entry.jobs)
            if self._stored.stamp == stamp:  # a seek may have come meanwhile
                moves = entry.position != self._stored.position
                self._stored = self._stored._replace(
                    position=entry.position,
                    counted=str(self._stored.events + moves),
                    starts=str(int(self._stored.starts or 0) + (moves and entry.is_start)),
                    digest=batch.digest if entry is batch.entries[-1] else "",
                )
        return await self.read()

    async def _add(self, jobs: Jobs) -> None:
        if hasattr(self._queue, "addBulk"):
            await self._call("addBulk", jobs)
            return
        for job in jobs:
            await self._call("add", job["name"], job.get("data"), job.get("opts") or {})

    async def _call(self, method: str, *args: object) -> object:
        result = getattr(self._queue, method)(*args)
        return await result if inspect.isawaitable(result) else result
