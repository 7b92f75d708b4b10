"""Puts the adding commands of BullMQ's PostgreSQL backend behind the SQL fence.

Each of them is one named query. A command that may add in another way is refused before it is sent.
"""

from __future__ import annotations

import copy
import functools
import itertools
import re
from collections.abc import Awaitable, Sequence
from types import SimpleNamespace
from typing import Any

from interrex import fence
from interrex._errors import ConfigError
from interrex._queue.bypass import add_through, confined, unsupported
from interrex._queue.gate import Gate, _refusing
from interrex._queue.outcomes import note_duplicates
from interrex._queue.postgres_database import Database, filled, passing
from interrex._types import Token

_BULKS = {"add_jobs_bulk", "add_flow"}
_ADDING = {"add_job", *_BULKS, "add_job_scheduler", "update_job_scheduler"}
_MAY_ADD = re.compile(r"add_(?!log$)")
_READS = re.compile(r"(get|has|is)_")
_BUFFER_BYTES = 64 * 1024  # what a socket's buffer takes without a reader
_ROW_BYTES = 30  # what a row of the result needs beside a custom id, or with a generated one
# A job of a bulk, up to its custom id.
_JOB = re.compile(r'\{"queue":"[^"\\]*(?:\\.[^"\\]*)*","id":"?([^"\\]*(?:\\.[^"\\]*)*)')


def is_postgres(queue: Any) -> bool:
    backend = getattr(queue, "backend", None)
    conninfo = getattr(getattr(backend, "connection", None), "conninfo", None)
    return isinstance(conninfo, str) and isinstance(getattr(backend, "schema", None), str)


@functools.lru_cache(16)
def _query_of(sql: str) -> str:
    """Return BullMQ's command as a subquery."""
    query = re.sub(r"(?m)^--.*\n", "", sql).strip().removesuffix(";")
    if not query.startswith("SELECT") or ";" in query:
        raise unsupported("its command is not a single query")
    return query


@functools.lru_cache(64)
def _statement(text: str, query: str, count: int, fences: tuple[str, ...]) -> str:
    """Return a query with so many parameters behind its fences, which take two more."""
    return filled(text, fence=passing(fences, f"${count + 1}", f"${count + 2}"), query=query)


@functools.lru_cache(64)
def _with_nulls(query: str, are_null: tuple[bool, ...]) -> str:
    """Return the query without those parameters, because each costs the driver time."""
    numbers = itertools.count(1)
    words = ["NULL" if is_null else f"${next(numbers)}" for is_null in are_null]
    return re.sub(r"\$(\d+)", lambda found: words[int(found[1]) - 1], query)


def _has_large_result(command: str, params: Sequence[object]) -> bool:
    """Whether the result, an id for each job, may exceed the buffer."""
    jobs = str(params[-1]) if command in _BULKS else ""
    if len(jobs) <= _BUFFER_BYTES:  # a result is smaller than its request
        return False
    if '"dedupId":"' in jobs:  # such a job can get another's id, of any length
        return True
    ids = _JOB.findall(jobs)
    return not ids or _ROW_BYTES * len(ids) + sum(map(len, ids)) > _BUFFER_BYTES


class PostgresFence:
    is_redis = False

    def __init__(self, backend: Any, *, may_create: bool) -> None:
        if not (hasattr(backend, "_run") and hasattr(backend.connection, "run")):
            text = "the queue can't be fenced: its PostgreSQL backend is not that of bullmq 3"
            raise ConfigError(text, "CONFIG")
        self.prefix: str = backend.schema
        self._backend = backend
        self._database = Database(backend, may_create=may_create)

    def install(self, gate: Gate) -> None:
        async def add(command: str, sql: str, params: Sequence[object]) -> Any:
            (resource,), token = gate.proof(self.prefix)
            query = _query_of(sql)
            if _has_large_result(command, params):
                result = await self._send_large(query, params, resource, token)
            elif command == "add_job" or command in _BULKS:
                result = await self._send("queue_add_jobs", query, params, resource, token)
            else:
                return await self._send("queue_add", query, params, resource, token)
            before, *ids, after, tracks = result.rows[0][0]
            if tracks == "on":
                note_duplicates(len(ids) - (int(after) - int(before)))
            result.columns, result.rows = ["id"], [(it,) for it in ids]
            return result

        plain = copy.copy(self._backend)
        fenced = {command: copy.copy(plain) for command in _ADDING}
        for command, backend in fenced.items():
            backend.connection = SimpleNamespace(run=functools.partial(add, command))

        async def run(command: str, params: Sequence[object], *args: Any, **options: Any) -> Any:
            if command in _ADDING:
                return await fenced[command]._run(command, params, *args, **options)
            if _MAY_ADD.match(command) or (gate.awaits_write() and not _READS.match(command)):
                raise unsupported(f"its command {command} is unknown")
            return await plain._run(command, params, *args, **options)

        self._backend._run = run
        add_through(self._backend, confined(self._backend))

    async def claim(self, resource: str, token: Token) -> None:
        await self._send("queue_claim", "", (), resource, fence.print(token))

    def _send(
        self, text: str, query: str, params: Sequence[object], resource: str, token: str
    ) -> Awaitable[Any]:
        given = [it for it in params if it is not None]
        query = _with_nulls(query, tuple([it is None for it in params]))
        sql = functools.partial(_statement, text, query, len(given))
        return _refusing(self._database.query(sql, [*given, resource, token]))

    async def _send_large(
        self, query: str, params: Sequence[object], resource: str, token: str
    ) -> Any:
        def sql(fences: Sequence[str]) -> str:
            condition = passing(fences, f"$1[{len(params) + 1}]", f"$1[{len(params) + 2}]")
            bound = re.sub(r"\$(\d+)", r"($1[\1])", query)  # a bulk's parameters are all texts
            return filled("queue_add_large", fence=condition, query=bound)

        rows = await _refusing(self._database.call(sql, [*params, resource, token]))
        return SimpleNamespace(rows=[tuple(row.values()) for row in rows])
