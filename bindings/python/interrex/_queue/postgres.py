"""Puts the adding commands of BullMQ's PostgreSQL backend behind the SQL fence.

Each of them is one named query. A command that may add in another way is refused before it is sent.
"""

from __future__ import annotations

import asyncio
import copy
import re
import uuid
from collections.abc import Sequence
from types import SimpleNamespace
from typing import Any

from interrex import _interrex, fence
from interrex._errors import ConfigError
from interrex._queue.gate import Gate, _refusing
from interrex._types import Token

_ADDING = {"add_job", "add_jobs_bulk", "add_flow", "add_job_scheduler", "update_job_scheduler"}
_MAY_ADD = re.compile(r"add_(?!log$)")
_READS = re.compile(r"(get|has|is)_")
# A result is smaller than its request, and a socket's buffer takes this much without a reader.
_LARGE_BYTES = 64 * 1024
_UNDEFINED = ("42883", "42P01")  # the SQLSTATEs of an undefined function and table


def is_postgres(queue: Any) -> bool:
    backend = getattr(queue, "backend", None)
    conninfo = getattr(getattr(backend, "connection", None), "conninfo", None)
    return isinstance(conninfo, str) and isinstance(getattr(backend, "schema", None), str)


def _unsupported(why: str) -> ConfigError:
    text = f"this queue adds jobs in an unsupported way, so none was added: {why}"
    return ConfigError(text, "CONFIG")


class PostgresFence:
    is_redis = False

    def __init__(self, backend: Any) -> None:
        if not (hasattr(backend, "_run") and hasattr(backend.connection, "run")):
            text = "the queue can't be fenced: its PostgreSQL backend is not that of bullmq 3"
            raise ConfigError(text, "CONFIG")
        self.prefix: str = backend.schema
        self._backend = backend
        self._schema: str | None = None  # what qualifies the function's name, once it was found

    def install(self, gate: Gate) -> None:
        async def add(sql: str, params: Sequence[object]) -> Any:
            query = re.sub(r"(?m)^--.*\n", "", sql).strip().removesuffix(";")
            if not query.startswith("SELECT") or ";" in query:
                raise _unsupported("its command is not a single query")
            return await self._send("queue_add", *gate.proof(self.prefix), query, params)

        plain, fenced = copy.copy(self._backend), copy.copy(self._backend)
        fenced.connection = SimpleNamespace(run=add)

        async def run(command: str, *args: Any, **options: Any) -> Any:
            if command in _ADDING:
                return await fenced._run(command, *args, **options)
            if _MAY_ADD.match(command) or (gate.awaits_write() and not _READS.match(command)):
                raise _unsupported(f"its command {command} is unknown")
            return await plain._run(command, *args, **options)

        self._backend._run = run

    async def claim(self, resource: str, token: Token) -> None:
        await self._send("queue_claim", resource, fence.print(token))

    async def _send(
        self, text: str, resource: str, token: str, query: str = "", params: Sequence[object] = ()
    ) -> Any:
        if self._schema is None:
            self._schema = await self._locate()
        sql = str(_interrex.fence(text)).format(
            query=query,
            schema=self._schema,
            resource=f"${len(params) + 1}",
            token=f"${len(params) + 2}",
        )
        is_large = any(isinstance(it, str) and len(it) > _LARGE_BYTES for it in params)
        run = self._run_held if is_large else self._backend.connection.run
        try:
            return await _refusing(run(sql, [*params, resource, token]))
        except Exception as error:
            if getattr(error, "sqlstate", None) in _UNDEFINED and "interrex_fence" in str(error):
                self._schema = None
                raise self._not_installed() from error
            raise

    async def _run_held(self, query: str, params: Sequence[object]) -> Any:
        """Commit a query before its rows are sent."""
        run, cursor = self._backend.connection.run, f"interrex_{uuid.uuid4().hex}"
        await run(str(_interrex.fence("queue_hold")).format(cursor=cursor, query=query), params)
        # A cancellation must not leave the cursor open on the queue's connection.
        return await asyncio.shield(
            run(str(_interrex.fence("queue_fetch")).format(cursor=cursor), [])
        )

    async def _locate(self) -> str:
        found = await self._backend.connection.run(_interrex.fence("queue_locate"), [])
        if not found.rows:
            raise self._not_installed()
        return "public." if found.rows[0][0] else ""

    def _not_installed(self) -> ConfigError:
        return ConfigError(
            f"the queue's database has no fence in the schema public or {self.prefix}, so no job "
            'was added. Install it once: interrex fence postgres | psql "$DATABASE_URL"',
            "CONFIG",
        )
