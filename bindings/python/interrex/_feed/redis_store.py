"""Sends a feed's jobs and position as one call of core/fence/feed.lua.

The queue's own ``addBulk`` builds each job, with its defaults, on a backend that only records the
calls of scripts. The queue itself is left as it is. Keys and arguments are those of Node's feeds.
"""

from __future__ import annotations

import asyncio
import copy
import functools
import uuid
from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple

from interrex import _interrex, fence
from interrex._errors import ConfigError
from interrex._feed.connection import Connection
from interrex._feed.item import Jobs
from interrex._feed.reach import ANSWER_S, silence
from interrex._feed.state import now_ms
from interrex._feed.store import Batch, Entry, Extent, Mark, Stored
from interrex._queue.gate import _refusing
from interrex._queue.one_script import adders_of, packed
from interrex._queue.register import encoded
from interrex._types import Token

_TEXT = (str, bytes)


class _Call(NamedTuple):
    script: str
    keys: Sequence[str]
    args: Sequence[Any]


async def _record(script: str, keys: Sequence[str], args: Sequence[Any], client: object) -> _Call:
    return _Call(script, keys, args)


class _RecordingBackend:
    """It has no connection. Each call comes back as the id of its job."""

    def __init__(self, scripts: Any) -> None:
        self._scripts = copy.copy(scripts)
        self._scripts.redisClient = self._scripts.redisConnection = None
        self._scripts.commands = {it: functools.partial(_record, it) for it in scripts.commands}

    async def addJobs(self, jobs: Sequence[Any]) -> list[Any]:
        for job in jobs:
            job.id = await self._scripts.addJob(job)
        return [job.id for job in jobs]


class RedisStore:
    batch_max = 100  # Redis serves nobody during a write

    def __init__(
        self,
        queue: Any,
        commands: Mapping[str, Any],
        name: str,
        election: str,
        *,
        checks_workers: bool = False,
        suffix: str = "",
    ) -> None:
        self._checks_workers = checks_workers
        self.key: str = queue.toKey(f"interrex:feed:{encoded(name)}:position")
        self._keys = [self.key, *map(queue.toKey, ("wait", "paused", "prioritized"))]
        self._register = f"{self.key}:fence:{encoded(election)}{suffix}"
        self._election = election
        self._commands = commands
        self._connection = Connection(queue.backend.connection.conn)
        self._scripts: dict[tuple[object, ...], Any] = {}
        recording = copy.copy(queue)
        recording.backend = _RecordingBackend(queue.backend.scripts)
        recording.client = recording.scripts = recording.redisConnection = None
        # The class's, because the queue may be a view, whose own method is fenced.
        self._add_bulk = functools.partial(type(queue).addBulk, recording)

    async def prepare(self, position: str, jobs: Jobs, token: Token) -> Entry:
        origin = {"election": self._election, "term": token.term, "incarnation": token.incarnation}
        signed = [{**job, "opts": {**(job.get("opts") or {}), "interrex": origin}} for job in jobs]
        calls = [job.id for job in await self._add_bulk(signed) if isinstance(job.id, _Call)]
        if len(calls) != len(jobs):
            raise ConfigError("this version of the queue adds jobs in an unsupported way", "CONFIG")
        size = sum([len(it) for call in calls for it in call.args if isinstance(it, _TEXT)])
        return Entry(position, calls, size)

    async def read(self, token: Token | None = None) -> Stored:
        return await self._send(["read"], token, {})

    async def create(self, token: Token) -> Stored:
        return await self._send(["create", self._election, str(uuid.uuid4()), now_ms()], token, {})

    async def seek(
        self, position: str, expected: int, known: Mark | None, origin: str | None = None
    ) -> Stored:
        counts = (known.seeks, known.events) if known else (0, 0)
        words = ["seek", self._election, str(uuid.uuid4()), position, expected, *counts]
        return await self._send(words if origin is None else [*words, origin], None, {})

    async def stop(self, reason: str, expected: int, token: Token | None = None) -> Stored:
        words = ["stop", self._election, str(uuid.uuid4()), reason, expected]
        return await self._send(words, token, {})

    async def unfence(self) -> Stored:
        return await self._send(["unfence"], None, {})

    async def release(self) -> None:
        await self._connection.release()

    async def age(self) -> float:
        return float(await self._evaluate(["age"], None, {}))

    async def checkpoints(self, extent: Extent) -> str:
        words: str | bytes = await self._evaluate(["checkpoints", extent], None, {})
        return words.decode() if isinstance(words, bytes) else words

    async def write(self, batch: Batch, stamp: str, expected: str, token: Token) -> Stored:
        adders: dict[str, Sequence[str]] = {}  # a script's keys depend only on the queue
        numbers: dict[str, str] = {}
        lists: list[Sequence[object]] = []
        for position, jobs, _, is_start, checkpoints in batch.entries:
            lists.append((position, checkpoints, -1 if is_start else len(jobs)))
            for script, keys, args in jobs:
                if script not in adders:
                    adders[script], numbers[script] = keys, str(len(adders) + 1)
                lists.append((*args, numbers[script]))
        words = ["write", self._election, stamp, expected, batch.digest, batch.stop]
        return await self._send([*words, packed(lists)], token, adders)

    async def _send(
        self, words: list[object], token: Token | None, adders: Mapping[str, Sequence[str]]
    ) -> Stored:
        waiting, *texts = await self._evaluate(words, token, adders)
        return Stored(waiting, *(it.decode() if isinstance(it, bytes) else it for it in texts))

    async def _evaluate(
        self, words: list[object], token: Token | None, adders: Mapping[str, Sequence[str]]
    ) -> Any:
        """Run the script. A write that lands after it was given up shows as a foreign stamp."""
        keys = [*self._keys, *(key for its in adders.values() for key in its), self._register]
        if token is not None:
            words.append(fence.print(token))
            if self._checks_workers:
                words[0] = f"{words[0]} {now_ms()}"
        script = self._script(adders, is_fenced=token is not None)
        try:
            async with asyncio.timeout(ANSWER_S):
                sent = self._connection.send(script, keys, words, is_owner=token is not None)
                return await _refusing(sent)
        except TimeoutError:
            raise silence() from None

    def _script(self, adders: Mapping[str, Sequence[str]], *, is_fenced: bool) -> Any:
        parts = (is_fenced, *adders)
        if parts not in self._scripts:
            scripts = ((len(keys), self._commands[name].script) for name, keys in adders.items())
            text = f"{adders_of(scripts)}{_interrex.fence('feed')}"
            lua = fence.redis.before(text) if is_fenced else text
            self._scripts[parts] = self._connection.client.register_script(lua)
        return self._scripts[parts]
