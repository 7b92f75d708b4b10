"""Sends a feed's jobs and position as one call of core/fence/create_feed_function.sql.

The queue's own ``addBulk`` builds each job, with its defaults, on a backend that only records the
command. The queue itself is left as it is. Keys and requests are those of Node's feeds.
"""

from __future__ import annotations

import copy
import functools
import json
import math
import uuid
from collections.abc import Sequence
from types import SimpleNamespace
from typing import Any, NamedTuple

from interrex import fence
from interrex._errors import ConfigError
from interrex._feed.item import Jobs
from interrex._feed.postgres_connection import PostgresConnection
from interrex._feed.state import now_ms
from interrex._feed.store import Batch, Entry, Extent, Mark, Stored
from interrex._queue.bypass import confined
from interrex._queue.gate import _refusing
from interrex._queue.postgres_database import Database, Needs, filled
from interrex._queue.register import encoded
from interrex._types import Token

_INDEPENDENT, _DEPENDENT = "add_jobs_bulk", "add_flow"
# In the order of the fields of Stored, after the first.
_FIELDS = (
    *("stamp", "position", "election", "seek", "refused", "cause", "events", "digest", "stop"),
    *("starts", "untakenAt", "createdAt"),
)


class _Recorded(NamedTuple):
    rows: list[tuple[str]]


async def _record(command: str, params: Sequence[str], **_: object) -> _Recorded:
    """The jobs come back as the id of the first, so overlapping bulks cannot be confused."""
    return _Recorded([(f"{command} {params[-1][1:-1]}",)])


class PostgresStore:
    # A transaction holds no other client up, and its fixed cost is that of some fifty jobs.
    batch_max = 2000

    def __init__(
        self,
        queue: Any,
        name: str,
        election: str,
        *,
        max_waiting: float,
        checks_workers: bool,
        may_create: bool,
        suffix: str = "",
    ) -> None:
        schema = queue.backend.schema
        self.key = f"{schema}:{queue.name}:feed:{encoded(name)}"
        self._election = election
        self._common = {
            "key": self.key,
            # The terms of different elections cannot be compared, so each has its own register.
            "register": f"{self.key}:{encoded(election)}{suffix}",
            "election": election,
            "queue": queue.name,
            "maxWaiting": int(max_waiting) if max_waiting < math.inf else None,
            "checksWorkers": checks_workers,
        }
        connection = PostgresConnection(queue.backend.connection)
        backend = SimpleNamespace(schema=schema, connection=connection)
        self._database = Database(backend, may_create=may_create)
        recording = copy.copy(queue)
        recording.backend = confined(queue.backend, _run=_record)
        # The class's, because the queue may be a view, whose own method is fenced.
        self._add_bulk = functools.partial(type(queue).addBulk, recording)

    async def prepare(self, position: str, jobs: Jobs, token: Token) -> Entry:
        if not jobs:
            return Entry(position, [], 0)
        origin = {"election": self._election, "term": token.term, "incarnation": token.incarnation}
        signed = [{**job, "opts": {**(job.get("opts") or {}), "interrex": origin}} for job in jobs]
        built = await self._add_bulk(signed)
        command, _, text = str(built[0].id).partition(" ")
        if command not in (_INDEPENDENT, _DEPENDENT) or len(built) != len(jobs):
            raise ConfigError("this version of the queue adds jobs in an unsupported way", "CONFIG")
        return Entry(position, [(command, text)] * len(jobs), len(text))

    async def read(self, token: Token | None = None) -> Stored:
        return await self._send({"operation": "read"}, token)

    async def create(self, token: Token) -> Stored:
        return await self._send({"operation": "create", "now": now_ms()}, token)

    async def seek(
        self, position: str, expected: int, known: Mark | None, origin: str | None = None
    ) -> Stored:
        counts = {
            "knownSeeks": known.seeks if known else 0,
            "knownEvents": known.events if known else 0,
        }
        request = {"operation": "seek", "position": position, "seeks": expected, "from": origin}
        return await self._send({**request, **counts})

    async def stop(self, reason: str, expected: int, token: Token | None = None) -> Stored:
        return await self._send({"operation": "stop", "stop": reason, "seeks": expected}, token)

    async def unfence(self) -> Stored:
        return await self._send({"operation": "unfence"})

    async def release(self) -> None:
        """It has no connection of its own."""

    async def age(self) -> float:
        """It does not lose its data together with an election on Redis."""
        return math.inf

    async def checkpoints(self, extent: Extent) -> str:
        return str(
            (await self._call({"operation": "checkpoints", "extent": extent})).get("words", "")
        )

    async def write(self, batch: Batch, stamp: str, expected: str, token: Token) -> Stored:
        recorded = [it.jobs[0] if it.jobs else (_INDEPENDENT, "") for it in batch.entries]
        request = {
            "operation": "write",
            "stamp": stamp,
            "expected": expected,
            "digest": batch.digest,
            "stop": batch.stop,
            "items": [(it.position, it.is_start, it.checkpoints) for it in batch.entries],
            "areIndependent": all(command == _INDEPENDENT for command, _ in recorded),
        }
        return await self._send(request, token, "\n".join([text for _, text in recorded]))

    async def _send(
        self, request: dict[str, Any], token: Token | None = None, jobs: str = ""
    ) -> Stored:
        answer = await self._call(request, token, jobs)
        return Stored(answer.get("waiting", 0), *(str(answer.get(it, "")) for it in _FIELDS))

    async def _call(
        self, request: dict[str, Any], token: Token | None = None, jobs: str = ""
    ) -> Any:
        request = {**self._common, "stamp": str(uuid.uuid4()), **request}
        if token is not None:
            request["token"] = fence.print(token)
        return await _refusing(
            self._database.call(
                lambda fences: filled("queue_feed", schema=fences[0]),
                [json.dumps(request), jobs],
                Needs.FEEDS,
            )
        )
