"""Moves the items of one call of a source into the queue.

One write is in flight at a time, and whatever is read meanwhile makes the next one, so a backlog is
batched and a live event waits for no timer. It never retries: the next call does.
"""

from __future__ import annotations

import asyncio
import contextlib
import inspect
import json
import uuid
from collections.abc import AsyncIterable, Callable, Coroutine, Mapping
from dataclasses import dataclass, field
from typing import Any, Literal, NamedTuple, TypeVar

from interrex._common.signals import failing_on_exit
from interrex._errors import InterrexError
from interrex._feed.activity import Activity
from interrex._feed.checkpoints import CHECKPOINTS, Checkpoints, Derived
from interrex._feed.history import HISTORY, History
from interrex._feed.item import Source, check_jobs, time_of
from interrex._feed.order import ANY, Order
from interrex._feed.position import Position, decode, describe, encode, to_json
from interrex._feed.reach import Reach
from interrex._feed.report import Report
from interrex._feed.state import now_ms
from interrex._feed.stop import FeedStop
from interrex._feed.store import Batch, Entry, Store, Stored
from interrex._member.lead_aio import Leadership

T = TypeVar("T")
# After "moved", the stored position is no longer the transfer's.
Outcome = Literal["ended", "drained", "moved"]

_BATCH_BYTES = 2**20  # so that a batch holds Redis up for milliseconds only
_TURN_ITEMS = 100
_SEND_TURNS = 4  # of the event loop, within which redis-py sends on an open connection
IDLE_POLL_S = 1.0  # between two reviews of the source
# An idle feed looks for a seek or a loss of data ever more rarely.
_REVIEWS_PER_READ_MAX = 16
_FULL_POLL_S = 0.1  # for room
_CLOSE_S = 1.0  # for a cancelled source to end


class Parts(NamedTuple):
    """What the transfers of one feed share."""

    store: Store
    reach: Reach
    report: Report
    activity: Activity
    derived: Derived
    max_waiting: float
    requires_position: bool | None
    warn_once: Callable[[str, str], None]  # a kind, and what follows "the source of the feed"


def prevent_stall(leadership: Leadership) -> None:
    """Restart ``progress_timeout``, without passing for the source's report that it is idle."""
    if leadership._run is not None:
        leadership._run.note_progress()


def _refusal(what: str, position: Position | None, cause: object) -> InterrexError:
    error = InterrexError(f"{what} at {describe(position)} is refused: {cause}", "STATE")
    vars(error)["feed_position"] = position
    return error


async def unless_draining(leadership: Leadership, request: Coroutine[Any, Any, T]) -> T | None:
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
    at_ms: int | None = None


class Transfer:
    def __init__(self, parts: Parts, stored: Stored, leadership: Leadership) -> None:
        self.is_abandoned = False  # the source has outlasted its cancellation
        self.stop = ""  # the reason, if an item was out of order
        self._parts = parts
        self._stored = stored
        self._leadership = leadership
        self._order = Order(decode(stored.position), stored.digest)
        self._checkpoints = Checkpoints(
            parts.store, self._append_checkpoints, parts.derived.at(stored.stamp)
        )
        self._history = History(stored, parts.requires_position)
        self._batch = _Batch()
        self._jobs_in_flight = 0
        self._reviews = 0  # since the last write, or the last reason to look
        self._is_aborted = False
        self._wake_reader = asyncio.Event()
        self._wake_writer = asyncio.Event()

    def look(self, _: object = None) -> None:
        """Read the stored position now, instead of at the next poll."""
        self._reviews = 0
        self._wake_writer.set()

    async def run(self, source: Source) -> Outcome:
        # The source has a task of its own, so that it can be cancelled between two writes.
        reader = asyncio.create_task(self._read(source))
        draining = asyncio.create_task(self._leadership.draining.wait())
        reader.add_done_callback(self.look)
        # After a handover or a seek, nobody asks for its error, and asyncio would log that.
        reader.add_done_callback(lambda it: it.cancelled() or it.exception())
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
        with failing_on_exit("the source"):
            await self._read_items(source)

    async def _read_items(self, source: Source) -> None:
        # After a seek to "now", the source must be asked at once, even if the queue is full.
        is_early = self._stored.seeks > 0 and self._stored.digest == ANY
        if not is_early:
            await self._room()
        CHECKPOINTS.set(self._checkpoints)
        HISTORY.set(self._history)
        items: object = source(self._order.position)
        if not isinstance(items, AsyncIterable):
            if inspect.iscoroutine(items):
                items.close()
            kind = type(items).__name__
            raise TypeError(f"the source returned a {kind}: write it as an async def that yields")
        try:
            async for item in items:
                if self._is_aborted:  # the source has swallowed its cancellation
                    return
                self._parts.activity.note_item()
                entry = await self._prepare(item)
                if is_early and entry.jobs:
                    await self._room()
                is_early = False
                self._append(item, entry)
                self._wake_writer.set()
                await self._room()
                # A large batch must not hold up the application, or the write that is on its way.
                if (count := len(self._batch.entries)) and count % _TURN_ITEMS == 0:
                    await asyncio.sleep(0)
        finally:
            if hasattr(items, "aclose"):
                # A clean-up that hangs must not hide the error of an item.
                with contextlib.suppress(TimeoutError):
                    async with asyncio.timeout(None if self._is_aborted else _CLOSE_S):
                        await items.aclose()

    async def _prepare(self, item: Any) -> Entry:
        position = None
        try:
            if not isinstance(item, Mapping) or "position" not in item:
                raise TypeError('it must be a dict with the keys "position" and "jobs"')
            position = encode(item["position"], like=self._stored.position)
            check_jobs(item.get("jobs"))
            return await self._parts.store.prepare(position, item["jobs"], self._leadership.token)
        except Exception as error:
            if not position:
                text = f"the item after {describe(self._order.position)} is refused: {error}"
                raise InterrexError(text, "STATE") from error
            # A restart would read past it, so its place in the order is what counts.
            if not self._order.follows(item["position"]):
                raise self._stop_at(position) from error
            raise _refusal("the item", item["position"], error) from error

    def _append(self, item: Any, entry: Entry) -> None:
        self._history.check(item)
        if not entry.jobs and item.get("at") is None and self._order.is_at_start:
            entry = entry._replace(is_start=True)
        verdict, batch = self._order.admit(item["position"], item["jobs"]), self._batch
        if verdict == "disordered":
            raise self._stop_at(entry.position)
        if verdict == "unmoved":
            self._parts.activity.note_idle()
        if verdict == "redelivered":
            entry = Entry(entry.position, [], 0)
            self._parts.warn_once(
                "redelivery",
                f"has delivered the event at {describe(item['position'])} again, which gets no "
                "second job. If that was another event, give each item a position of its own",
            )
        if words := self._checkpoints.take(item["position"]):
            entry = Entry(entry.position, entry.jobs, entry.size, entry.is_start, words)
        batch.entries.append(entry)
        batch.jobs += len(entry.jobs)
        batch.size += entry.size
        if item.get("at") is not None:
            batch.at_ms = time_of(item["at"])
            if batch.at_ms is None:
                rule = "a datetime, Unix seconds or an ISO 8601 string"
                self._parts.warn_once("at", f"gives no lag: an item's `at` must be {rule}")

    def _append_checkpoints(self) -> None:
        """An item would pass through the application, which does not expect this position again."""
        position = self._order.position
        if position is not None and (words := self._checkpoints.take(position)):
            stored = encode(position, like=self._stored.position)
            self._batch.entries.append(Entry(stored, [], 0, checkpoints=words))
            self._wake_writer.set()

    def _stop_at(self, position: str) -> FeedStop:
        cause = (
            f"the item at {describe(decode(position))} is refused: it does not follow "
            f"{describe(self._order.position)}. Make the source yield only what comes after its "
            "starting position, and give each item a position of its own. The refused event gets "
            "a job only if you then seek to a position before it"
        )
        advice = "To skip the refused event"
        self.stop = json.dumps({"cause": cause, "position": to_json(position), "advice": advice})
        return FeedStop(cause)

    def _has_room(self) -> bool:
        batch = self._batch
        return (
            max(len(batch.entries), batch.jobs) < self._parts.store.batch_max
            and batch.size < _BATCH_BYTES
            and self._stored.waiting + self._jobs_in_flight + batch.jobs < self._parts.max_waiting
        )

    async def _room(self) -> None:
        while not self._has_room():
            self._wake_reader.clear()
            await self._wake_reader.wait()
            # A backlog fills the next batch without a pause. The write must leave before that, or
            # Redis and this process would work in turns.
            for _ in range(_SEND_TURNS):
                await asyncio.sleep(0)

    async def _write(self, reader: asyncio.Task[None]) -> Outcome:
        while True:
            is_full = self._stored.waiting >= self._parts.max_waiting
            self._parts.report.note(is_full=is_full, untaken_ms=self._stored.untaken_ms)
            if is_full:
                prevent_stall(self._leadership)  # waiting for the workers is no stall
            if not self._batch.entries and not reader.done():
                self._parts.activity.review(is_full)
                with contextlib.suppress(TimeoutError):
                    async with asyncio.timeout(_FULL_POLL_S if is_full else IDLE_POLL_S):
                        await self._wake_writer.wait()
            self._wake_writer.clear()
            if self._leadership.draining:
                return "drained"
            # What the source gave before its end or its error is written first.
            if not self._batch.entries and reader.done():
                reader.result()
                return "ended"
            self._reviews = 0 if self._batch.entries or is_full else self._reviews + 1
            if self._reviews % _REVIEWS_PER_READ_MAX and _REVIEWS_PER_READ_MAX % self._reviews:
                continue
            if not await (self._write_batch() if self._batch.entries else self._poll()):
                return "moved"
            if not self._leadership.draining:
                self._parts.report.note_running()
            self._wake_reader.set()

    async def _poll(self) -> bool:
        """Return False if another write has come between; so does `_write_batch`."""
        before, request = self._stored, self._parts.store.read(self._leadership.token)
        answer = await self._parts.reach.answer(unless_draining(self._leadership, request))
        self._stored = answer or before
        return self._stored.stamp == before.stamp

    async def _write_batch(self) -> bool:
        parts, before = self._parts, self._stored
        batch, self._batch = self._batch, _Batch()
        self._jobs_in_flight = batch.jobs
        self._wake_reader.set()
        stamp, token = str(uuid.uuid4()), self._leadership.token
        whole = Batch(batch.entries, self._order.digest, self.stop)
        request = parts.store.write(whole, stamp, before.stamp, token)
        stored = await parts.reach.answer(request, is_write=True)
        self._stored, self._jobs_in_flight = stored, 0
        if stored.stamp != stamp:
            return False
        parts.report.note_stored(stored, token.term)
        if stored.cause:
            raise _refusal("a job", decode(stored.refused), stored.cause)
        parts.report.note(progress_ms=now_ms())
        if stored.events > before.events:
            parts.activity.note_events(batch.at_ms)
        prevent_stall(self._leadership)
        return True
