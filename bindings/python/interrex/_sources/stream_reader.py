"""Reads a Redis Stream. It never repeats a request, and judges nothing that it reads.

It has a connection of its own, because a blocking read would occupy one of the application's pool.
Replies stay undecoded, so that they do not depend on the client's settings.
"""

from __future__ import annotations

import contextlib
import json
from collections.abc import AsyncIterator
from typing import Any

from interrex._errors import ConfigError, InterrexError
from interrex._feed.connection import new_connection
from interrex._interrex import now
from interrex._sources.common import bounded
from interrex._sources.stream_position import ZERO, Entry, Page

_PAGE_MIN = 2  # a page begins with the entry at the position
_PAGE_MAX = 500
_PAGE_BYTES = 2**22
_PAGE_GROWTH = 8
_EARLIER_PAGES = 23
# A former primary goes on answering reads, even if it no longer follows the new one.
_ROLE_CHECK_S = 10.0


def _limit_after(entries: list[Entry]) -> int:
    """XRANGE limits only the number of entries, so that follows from the largest one just read."""
    largest = max((sum(map(len, fields)) for _, fields in entries), default=0)
    limit = min(_PAGE_BYTES // (largest or 1), _PAGE_GROWTH * len(entries), _PAGE_MAX)
    return max(limit, _PAGE_MIN)


def _to_dict(reply: Any) -> dict[bytes, Any]:
    """RESP2 gives a map as its names and values in turn."""
    return dict(zip(reply[::2], reply[1::2], strict=True) if isinstance(reply, list) else reply)


class StreamReader:
    def __init__(self, redis: Any, key: str) -> None:
        self.who = f"the Redis Stream {json.dumps(key, ensure_ascii=False)}"
        self.watched: str | None = None  # the id of an entry that each page looks up too
        self._redis = redis
        self._key = key
        self._limit = _PAGE_MIN
        self._connection: Any = None
        self._role_check_at = 0.0

    async def page(self, after: str) -> Page:
        watched = self.watched
        entries, info, *found = await self._ask(
            ("MULTI",),
            ("XRANGE", self._key, after, "+", "COUNT", self._limit),
            ("XINFO", "STREAM", self._key),
            *([("XRANGE", self._key, watched, watched)] if watched not in (None, after) else []),
            ("EXEC",),
        )
        if isinstance(info, Exception) and "no such key" in str(info):
            return Page([], None, True, length=0, added=0, first=ZERO, last=ZERO, deleted=ZERO)
        for reply in (entries, info):
            if isinstance(reply, Exception):
                raise self._failure(reply) from reply
        info = _to_dict(info)
        if b"entries-added" not in info:
            raise ConfigError(
                f"{self.who} is on a server that does not count its entries, so a trim could lose "
                "events unnoticed: use Redis 7 or newer, or Valkey",
                "CONFIG",
            )
        newest = info[b"last-entry"]
        self._limit = _limit_after([*entries, newest] if newest else [])
        own = entries[0] if entries and entries[0][0].decode() == after else None
        return Page(
            entries=entries[1:] if own else entries,
            own=own,
            watched=own if watched == after else next((it[0] for it in found if it), None),
            newest=newest,
            is_last=not entries or entries[-1][0] == newest[0],
            length=info[b"length"],
            added=info[b"entries-added"],
            first=info[b"first-entry"][0].decode() if info[b"length"] else ZERO,
            first_fields=info[b"first-entry"][1] if info[b"length"] else (),
            last=info[b"last-generated-id"].decode(),
            deleted=info[b"max-deleted-entry-id"].decode(),
        )

    async def count(self, page: Page) -> int:
        """Count what followed the page's id when it was read. Redis has no command for that."""
        count, entries = 0, page.entries
        while entries:
            count += len(entries)
            after = b"(" + entries[-1][0]
            entries = await self._ask(("XRANGE", self._key, after, page.last, "COUNT", self._limit))
            self._limit = _limit_after(entries)
        return count

    async def before(self, last: str) -> AsyncIterator[list[Entry]]:
        """Yield up to about 10,000 entries that end at the id, in pages, the newest first."""
        end, limit = last.encode(), _PAGE_MIN
        for _ in range(_EARLIER_PAGES):
            if entries := await self.up_to(end, limit):
                yield entries
            if len(entries) < limit:
                break
            end, limit = b"(" + entries[0][0], _limit_after(entries)

    async def up_to(self, end: bytes, limit: int) -> list[Entry]:
        """Return the entries that end there, oldest first."""
        entries: list[Entry] = await self._ask(("XREVRANGE", self._key, end, "-", "COUNT", limit))
        return entries[::-1]

    async def wait(self, after: str, seconds: float) -> bool:
        """Return whether an entry follows the id within that time."""
        ms = int(seconds * 1000)
        return bool(
            await self._ask(("XREAD", "COUNT", 1, "BLOCK", ms, "STREAMS", self._key, after))
        )

    async def close(self) -> None:
        if self._connection is not None:
            await self._connection.disconnect(nowait=True)

    async def _ask(self, *commands: tuple[object, ...]) -> Any:
        """Return the last command's reply."""
        async with bounded(self.who):
            try:
                is_due = now() >= self._role_check_at
                if not await self._is_open() or (is_due and await self._is_on_replica()):
                    await self._connect()
                connection = self._connection
                await connection.send_packed_command(connection.pack_commands(commands))
                return [await connection.read_response(disable_decoding=True) for _ in commands][-1]
            except Exception as error:
                raise self._failure(error) from error

    async def _is_open(self) -> bool:
        """Notice, as a pool does, that the server closed an idle connection at a full queue."""
        if (connection := self._connection) is None:
            return False
        can_read = getattr(connection, "can_read", None) or connection.can_read_destructive
        with contextlib.suppress(Exception):
            return not await can_read()
        return False

    async def _is_on_replica(self) -> bool:
        """Unlike ROLE and INFO, HELLO needs no permission."""
        self._role_check_at = now() + _ROLE_CHECK_S
        return _to_dict(await self._unless_refused("HELLO")).get(b"role") == b"replica"

    async def _unless_refused(self, command: str) -> Any:
        from redis.exceptions import ResponseError  # it is optional

        await self._connection.send_command(command)
        with contextlib.suppress(ResponseError):
            return await self._connection.read_response(disable_decoding=True)
        return []

    async def _connect(self) -> None:
        await self.close()
        if hasattr(self._redis, "get_node_from_key"):
            # The client follows a moved slot or a failover only with a command of its own.
            await self._redis.xrange(self._key, ZERO, ZERO)
            origin = self._redis.get_node_from_key(self._key)
        else:
            origin = self._redis.connection_pool
        self._connection = new_connection(origin)
        await self._connection.connect()
        # A replica that follows its primary will do, since an application may have named one.
        if await self._is_on_replica():
            link = (await self._unless_refused("ROLE"))[3:4]
            if link not in ([], [b"connected"]):
                raise ConnectionError(
                    "its server is a replica without a primary, so its data may be old"
                )

    def _failure(self, error: Exception) -> InterrexError:
        return InterrexError(f"cannot read {self.who}: {type(error).__name__}: {error}")
