"""Moves the items of one call of a source into the queue.

One write is in flight at a time, and whatever is read meanwhile makes the next one, so a backlog is
batched and a live event waits for no timer. It never retries: the next call does.
"""

from __future__ import annotations

import asyncio
import contextlib
import inspect
import uuid
from collections.abc import AsyncIterable, Callable, Coroutine, Mapping
from dataclasses import dataclass, field
from typing import Any, Literal

from interrex._errors import InterrexError
from interrex._feed.item import check_item
from interrex._feed.position import Position, decode, describe, encode
from interrex._feed.report import Report
from interrex._feed.store import Entry, Store, Stored
from interrex._interrex import now
from interrex._member.lead_aio import Leadership

Source = Callable[[Any], AsyncIterable[Mapping[str, Any]]]
# After "sought" and "moved" (by anything else), the stored position is no longer the transfer's.
Outcome = Literal["ended", "drained", "sought", "moved"]

# A batch ends at either, so that it holds Redis up for milliseconds only.
_BATCH_MAX = 100
_BATCH_BYTES = 2**20
_IDLE_POLL_S = 1.0  # for a seek or a loss of data
_FULL_POLL_S = 0.1  # for room
_CLOSE_S = 1.0  # for a cancelled source to end
_RECOVERED_S = 5.0  # a source that has run this long without an item is idle, not failing


async def unless_draining(
    leadership: Leadership, request: Coroutine[Any, Any, Stored]
) -> Stored | None:
    """Await a request that adds no job, and so is not worth delaying a handover for."""
    answer = asyncio.create_task(request)
    draining = asyncio.create_task(leadership.draining.wait())
    try:
        await asyncio.wait([answer, draining], return_when=asyncio.FIRST_COMPLETED)
        return answer.result() if answer.done() else None
    finally:
        answer.cancel()
        draining.cancel()


@dataclass(slots=True)
class _Batch:
    entries: list[Entry] = field(default_factory=list)
    jobs: int = 0
    size: int = 0


class Transfer:
    def __init__(
        self,
        store: Store,
        stored: Stored,
        leadership: Leadership,
        report: Report,
        max_waiting: float,
    ) -> None:
        self.is_abandoned = False  # the source has outlasted its cancellation
        self._store = store
        self._stored = stored
        self._leadership = leadership
        self._report = report
        self._max_waiting = max_waiting
        self._first = decode(stored.position)
        self._began_at = now()
        self._batch = _Batch()
        self._jobs_in_flight = 0
        self._is_aborted = False
        self._wake_reader = asyncio.Event()
        self._wake_writer = asyncio.Event()

    def look(self, _: object = None) -> None:
        """Read the stored position now, instead of at the next poll."""
        self._wake_writer.set()

    async def run(self, source: Source) -> Outcome:
        # The source has a task of its own, so that it can be cancelled between two writes.
        reader = asyncio.create_task(self._read(source))
        draining = asyncio.create_task(self._leadership.draining.wait())
        reader.add_done_callback(self.look)
        draining.add_done_callback(self.look)
        try:
            return await self._write(reader)
        finally:
            self._is_aborted, self._batch = True, _Batch()
            draining.cancel()
            if reader.cancel():
                await asyncio.wait([reader], timeout=_CLOSE_S)
                self.is_abandoned = not reader.done()

    async def _read(self, source: Source) -> None:
        after = self._first
        await self._room()
        items: object = source(after)
        if not isinstance(items, AsyncIterable):
            if inspect.iscoroutine(items):
                items.close()
            kind = type(items).__name__
            raise TypeError(f"the source returned a {kind}: write it as an async def that yields")
        try:
            async for item in items:
                if self._is_aborted:  # the source has swallowed its cancellation
                    return
                entry = await self._prepare(item, after)
                after = item["position"]
                self._batch.entries.append(entry)
                self._batch.jobs += len(entry.jobs)
                self._batch.size += entry.size
                self._wake_writer.set()
                await self._room()
        finally:
            if hasattr(items, "aclose"):
                # A clean-up that hangs must not hide the error of an item.
                with contextlib.suppress(TimeoutError):
                    async with asyncio.timeout(None if self._is_aborted else _CLOSE_S):
                        await items.aclose()

    async def _prepare(self, item: Any, after: Position | None) -> Entry:
        position = None
        try:
            if not isinstance(item, Mapping) or "position" not in item:
                raise TypeError('it must be a dict with the keys "position" and "jobs"')
            position = encode(item["position"], like=self._stored.position)
            check_item(item["position"], item.get("jobs"), after, self._first)
            return await self._store.prepare(position, item["jobs"], self._leadership.token)
        except Exception as error:
            where = f"at {describe(item['position'])}" if position else f"after {describe(after)}"
            raise InterrexError(f"the item {where} is refused: {error}", "STATE") from error

    def _has_room(self) -> bool:
        batch = self._batch
        return (
            max(len(batch.entries), batch.jobs) < _BATCH_MAX
            and batch.size < _BATCH_BYTES
            and self._stored.waiting + self._jobs_in_flight + batch.jobs < self._max_waiting
        )

    async def _room(self) -> None:
        while not self._has_room():
            self._wake_reader.clear()
            await self._wake_reader.wait()

    async def _write(self, reader: asyncio.Task[None]) -> Outcome:
        while True:
            is_full = self._stored.waiting >= self._max_waiting
            if is_full != self._report.state.is_full:
                self._report.note(is_full=is_full)
            if is_full:
                self._leadership.progress()  # waiting for the workers is no stall
            if not self._batch.entries and not reader.done():
                with contextlib.suppress(TimeoutError):
                    async with asyncio.timeout(_FULL_POLL_S if is_full else _IDLE_POLL_S):
                        await self._wake_writer.wait()
            self._wake_writer.clear()
            if self._leadership.draining:
                return "drained"
            # What the source gave before its end or its error is written first.
            if not self._batch.entries and reader.done():
                reader.result()
                return "ended"
            seeks = self._stored.seeks
            if not await (self._write_batch() if self._batch.entries else self._poll()):
                return "sought" if self._stored.seeks > seeks else "moved"
            self._wake_reader.set()

    async def _poll(self) -> bool:
        """Return False if another write has come between; so does `_write_batch`."""
        before, request = self._stored, self._store.read(self._leadership.token)
        self._stored = await unless_draining(self._leadership, request) or before
        if now() - self._began_at >= _RECOVERED_S:
            self._report.note(is_failing=False)
        return self._stored.stamp == before.stamp

    async def _write_batch(self) -> bool:
        batch, self._batch = self._batch, _Batch()
        self._jobs_in_flight = batch.jobs
        self._wake_reader.set()
        stamp, token = str(uuid.uuid4()), self._leadership.token
        stored = await self._store.write(batch.entries, stamp, self._stored.stamp, token)
        self._stored, self._jobs_in_flight = stored, 0
        if stored.stamp != stamp:
            return False
        if stored.cause:
            self._report.note(position=stored.position)
            where = describe(decode(stored.refused))
            raise InterrexError(f"a job at {where} is refused: {stored.cause}", "STATE")
        self._report.note_progress(stored.position)
        self._leadership.progress()
        return True
