"""Sends a feed's requests over the queue's client, or over a spare connection.

The spare takes over while that client does not lead to the primary. Making the client reconnect
instead would break the application's commands. The feed's own are safe to repeat.
"""

from __future__ import annotations

import asyncio
import contextlib
import re
from collections.abc import Sequence
from typing import Any

_SILENT_S = 3.0  # soon enough for the spare to answer before the feed counts as failing
_CONNECT_S = 5.0
_SPARE_ANSWER_S = 10.0
_RETRY_S = 1.0
# The caller sets the time limits, and connects again.
_SETTINGS = {
    "socket_timeout": None,
    "health_check_interval": 0,
    "retry": None,
    "retry_on_error": (),
    "retry_on_timeout": False,
}
_DEMOTIONS = ("ReadOnlyError", "MasterDownError", "MovedError")
# Older versions of Redis and redis-py give these no class of their own.
_DEMOTION_TEXT = re.compile(r"\b(READONLY|MASTERDOWN|MOVED \d+)\b")


def new_connection(origin: Any) -> Any:
    """Return an unopened connection with the settings of a pool, or of a cluster's node."""
    return origin.connection_class(**{**origin.connection_kwargs, **_SETTINGS})


def _is_demotion(error: Exception) -> bool:
    return type(error).__name__ in _DEMOTIONS or bool(_DEMOTION_TEXT.search(str(error)))


def _is_silence(error: Exception) -> bool:
    return type(error).__name__ == "TimeoutError"  # redis-py has its own class of that name


async def _evaluate(connection: Any, script: Any, keys: Sequence[str], args: Sequence[Any]) -> Any:
    from redis.exceptions import NoScriptError  # it comes with BullMQ, which is optional

    with contextlib.suppress(NoScriptError):
        await connection.send_command("EVALSHA", script.sha, len(keys), *keys, *args)
        return await connection.read_response()
    await connection.send_command("EVAL", script.script, len(keys), *keys, *args)
    return await connection.read_response()


class Connection:
    def __init__(self, client: Any) -> None:
        from redis.asyncio import Redis

        # On BullMQ's single connection, a source's blocking read would hold writes up.
        is_single = getattr(client, "single_connection_client", False)
        self.client = Redis(connection_pool=client.connection_pool) if is_single else client
        self._is_bypassed = False
        self._spare: Any = None  # while it is idle
        self._probe: asyncio.Task[None] | None = None

    async def send(
        self, script: Any, keys: Sequence[str], args: Sequence[Any], *, is_owner: bool
    ) -> Any:
        """Run a registered script. Only an owner keeps the spare open, until `release`."""
        from redis.exceptions import ConnectionError as Disconnection

        if not hasattr(self.client, "connection_pool"):  # a cluster's client follows a failover
            return await script(keys, args)
        while True:
            if not self._is_bypassed:
                await self.release()
                try:
                    async with asyncio.timeout(_SILENT_S):
                        return await script(keys, args)
                except Exception as error:
                    if not _is_silence(error) and not _is_demotion(error):
                        raise
                    self._is_bypassed = True
                    if _is_silence(error) and self._probe is None:
                        self._probe = asyncio.create_task(self._await_client())
            was_open = self._spare is not None
            try:
                return await self._send_over_spare(script, keys, args, keeps=is_owner)
            except Exception as error:
                if was_open and _is_demotion(error):
                    continue
                if not _is_silence(error) and not isinstance(error, Disconnection | OSError):
                    raise
            if not was_open:
                self._is_bypassed = False
                await asyncio.sleep(_RETRY_S)

    async def release(self) -> None:
        if self._probe is not None:
            self._probe.cancel()
            self._probe, self._is_bypassed = None, False
        spare, self._spare = self._spare, None
        if spare is not None:
            await spare.disconnect(nowait=True)

    async def _await_client(self) -> None:
        """End the bypass when the client's silence does. The next request shows where it leads."""
        with contextlib.suppress(Exception):
            await self.client.ping()
        self._probe, self._is_bypassed = None, False

    async def _send_over_spare(
        self, script: Any, keys: Sequence[str], args: Sequence[Any], *, keeps: bool
    ) -> Any:
        spare, self._spare = self._spare, None
        # A new connection has longer, because the server may only be slow.
        limit = _SPARE_ANSWER_S if spare is None else _SILENT_S
        spare = spare or new_connection(self.client.connection_pool)
        try:
            async with asyncio.timeout(_CONNECT_S):
                await spare.connect()
            async with asyncio.timeout(limit):
                answer = await _evaluate(spare, script, keys, args)
            if keeps and self._spare is None:
                self._spare = spare
            return answer
        finally:
            if self._spare is not spare:
                await spare.disconnect(nowait=True)
