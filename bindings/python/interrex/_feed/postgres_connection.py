"""Sends a feed's queries over the connection of a BullMQ queue on PostgreSQL, with a time limit."""

from __future__ import annotations

import asyncio
import contextlib
import re
import socket
from collections.abc import Sequence
from types import SimpleNamespace
from typing import Any

from interrex._errors import ConfigError
from interrex._feed.reach import ANSWER_S, silence
from interrex._interrex import now


def _sever(connection: Any, stack: contextlib.AsyncExitStack) -> None:
    """Psycopg answers a cancellation by waiting for the server. BullMQ connects again."""
    stack.callback(connection.pgconn.finish)  # on Windows, libpq takes it for intact
    with (
        contextlib.suppress(Exception),
        socket.socket(fileno=socket.dup(connection.fileno())) as it,
    ):
        it.shutdown(socket.SHUT_RDWR)


class PostgresConnection:
    """Has the method ``run`` of BullMQ's own."""

    def __init__(self, shared: Any) -> None:
        if not (hasattr(shared, "_get_conn") and hasattr(shared, "_conn_lock")):
            raise ConfigError("a feed needs the PostgreSQL backend of bullmq 3", "CONFIG")
        self._shared = shared
        self._running: set[asyncio.Task[Any]] = set()

    async def run(self, sql: str, params: Sequence[object]) -> Any:
        # A handover cancels the caller, and must not end the application's connection.
        task = asyncio.create_task(self._exchange(sql, params))
        self._running.add(task)
        task.add_done_callback(self._forget)
        return await asyncio.shield(task)

    def _forget(self, task: asyncio.Task[Any]) -> None:
        self._running.discard(task)
        if not task.cancelled():
            task.exception()  # its caller may have gone

    async def _exchange(self, sql: str, params: Sequence[object]) -> Any:
        loop, deadline = asyncio.get_running_loop(), now() + ANSWER_S
        try:
            async with contextlib.AsyncExitStack() as stack:
                async with asyncio.timeout(ANSWER_S):
                    await self._shared.wait_until_ready()
                    await stack.enter_async_context(self._shared._conn_lock)
                    connection = await self._shared._get_conn()
                stack.callback(loop.call_later(deadline - now(), _sever, connection, stack).cancel)
                text = re.sub(r"\$\d+::", "%s::", sql) if params else sql
                # A prepared statement would not survive an older pooler.
                cursor = await connection.execute(text, params or None, prepare=False)
                return SimpleNamespace(rows=await cursor.fetchall() if cursor.description else [])
        except Exception:
            if now() >= deadline:
                raise silence() from None
            raise
