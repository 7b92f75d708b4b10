"""One job of `every`: its checked arguments, and which ticks a member asks the ledger for.

The core computes the ticks, and decides who runs them. Times are Unix milliseconds.
"""

from __future__ import annotations

import math
import time
from collections.abc import Callable, Iterator
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from typing import Any

from interrex import _interrex
from interrex._common.option_values import checked_number
from interrex._errors import error_for
from interrex._jobs.once import RECOVERY_MS, Once, fit
from interrex._once import JobRecord, Mode, Overlap

_PERIOD_MIN_MS = 10
_PERIOD_MAX_MS = 366 * 86_400_000


def now_ms() -> int:
    return int(time.time() * 1000)


def _milliseconds(name: str, value: object, least: int, most: int, limit: str) -> int:
    rule = f"{name} is {value!r}: it must be seconds or a timedelta, {least / 1000:g} s to {limit}"
    seconds = value.total_seconds() if isinstance(value, timedelta) else value
    seconds = checked_number(seconds, lambda it: least <= round(it * 1000, 0) <= most, rule)
    return round(seconds * 1000)


def _unfinished_tick(record: JobRecord | None, latest: int, once: Once) -> int | None:
    if record is None or not record.schedule:  # only a scheduler's tick is certain to be a time
        return None
    was_paused = (record.paused_until or 0) > (record.started_at or 0)
    if was_paused and record.outcome != "running" and record.tick != latest:
        return None  # a pause drops the retry
    is_repeated = record.outcome == "failed" and once.attempts  # the ledger knows if any are left
    return record.tick if is_repeated or record.outcome in {"running", "interrupted"} else None


def _busy_until(record: JobRecord, once: Once) -> float:
    """Return until when the recorded runs may have kept ticks waiting."""
    if record.outcome == "failed" and (once.attempts or 1) > 1:
        return math.inf  # only the ledger knows if any attempts are left
    started_at, duration = record.started_at or 0, record.duration
    if record.manual and record.manual.started_at > started_at:
        started_at, duration = record.manual.started_at, record.manual.duration
    if not started_at:
        return 0
    return math.inf if duration is None else started_at + duration * 1000


class Plan:
    """A job's schedule and options, which outlast a stop of its election."""

    def __init__(
        self,
        election: str,
        once: Once,
        fn: Callable[..., Any],
        period: object,
        jitter: object,
        catch_up: object,
    ) -> None:
        if fit(once.job) != once.job:  # the core would refuse it only at the first tick
            raise ValueError(f"the job name {once.job[:40]!r} must be 1 to 1024 printable bytes")
        if not isinstance(catch_up, bool):
            raise TypeError(f"catch_up is {catch_up!r}: it must be True or False")
        self.fn = fn
        self.catch_up = catch_up
        self.keeps_ticks = once.retry or once.overlap == Overlap.WAIT
        self.period = _milliseconds("period", period, _PERIOD_MIN_MS, _PERIOD_MAX_MS, "366 days")
        jitter_ms = _milliseconds("jitter", jitter, 0, self.period, "the period")
        self._offset = _interrex.jitter_offset(election, once.job, jitter_ms)
        delay = f" +{self._offset} ms" if self._offset else ""
        recovery = RECOVERY_MS if self.keeps_ticks else 0
        self.once = replace(once, schedule=f"every {self.period} ms{delay}", recovery_ms=recovery)
        self.has_blocked = False  # the event loop, which was reported
        self.made_at = now_ms()

    def due(self, now: int, since: int | None = None) -> int:
        """Return the first tick from ``since`` to ``now``, or else the latest."""
        return _interrex.period_due(self.period, self._offset, now if since is None else since, now)

    def request(self, tick: int, mode: Mode) -> Once:
        return replace(self.once, tick=tick, next=tick + self.period, mode=mode)

    def manual_request(self, tick: int | None = None) -> Once:
        if tick is not None and self.due(tick) != tick:
            before = datetime.fromtimestamp(max(self.due(tick), 0) / 1000, UTC).isoformat()
            why = f"{tick} is none of its ticks; the one before is {before}"
            raise error_for("CONFIG", f'job "{self.once.job}" was not started: {why}')
        overlap = self.once.overlap or (Overlap.PREFER_WAIT if self.once.retry else Overlap.ALLOW)
        # A manual run is never repeated, and waits as long as its caller.
        tick = now_ms() if tick is None else tick
        once = replace(self.once, retry=False, attempts=None, grace=float("inf"), overlap=overlap)
        return replace(once, tick=tick, mode=Mode.MANUAL, schedule=None)


class Cursor:
    """How far a job's ticks have been asked for, since its election was started."""

    def __init__(self, plan: Plan, started_at: int, extension: Callable[[float], float]) -> None:
        self._plan = plan
        self._extension = extension
        self.expected = plan.due(max(plan.made_at, started_at)) + plan.period
        self.announced_to: int | None = None  # a leader's term
        self._asked = -1
        self._own_term: int | None = None  # as leader, when `expected` was set

    def _grace_ms(self) -> float:
        grace = self._plan.once.grace
        return (grace + self._extension(grace)) * 1000

    def advance(self, now: int, own_term: int | None, queued: int = 0) -> Iterator[Once]:
        """Yield the requests for the ticks that have become due, oldest first.

        Those from ``queued`` on have waited behind a run, which does not count toward the grace.
        """
        plan = self._plan
        if self.expected <= now:
            since = int(max(self.expected, min(now - self._grace_ms(), queued or now)))
            # A job that blocks its leader for longer than its period would build up a backlog.
            if not plan.keeps_ticks and own_term is not None and own_term == self._own_term:
                since = now
            for tick in range(plan.due(now, since), now + 1, plan.period):
                self._asked = tick
                yield plan.request(tick, Mode.RUN)
        self.expected = plan.due(now) + plan.period
        self._own_term = own_term

    def needs_record(self, *, follows: bool) -> bool:
        """Return whether `announce` uses the job's record."""
        return self._plan.keeps_ticks or (self.announced_to is None and follows)

    def announce(
        self, now: int, term: int, own_term: int | None, record: JobRecord | None, *, follows: bool
    ) -> Iterator[Once]:
        """Declare the job. A leader also makes up the latest tick, or has it reported.

        ``follows`` says that this member is a standby, or joined after another candidate.
        """
        plan, tick = self._plan, self._plan.due(now)
        is_recent = now - tick <= self._grace_ms()
        is_newcomer = self.announced_to is None
        is_new_leader = is_newcomer and own_term is not None
        self.announced_to = term
        next_tick = record.next if record and record.schedule == plan.once.schedule else None
        # After all were down, the tick to catch up must not time out behind an older one.
        may_time_out = plan.catch_up and plan.once.overlap != Overlap.WAIT
        is_replaced = is_new_leader and may_time_out and next_tick and next_tick <= now
        # An unfinished run may be from before this member's start, or from another schedule.
        unfinished = None if is_replaced else _unfinished_tick(record, tick, plan.once)
        if plan.once.retry and unfinished is not None and unfinished <= now:
            yield replace(plan.request(unfinished, Mode.RUN), next=next_tick or tick + plan.period)
        queued = 0
        if record and next_tick and is_newcomer:
            queued = self._rewind_as_newcomer(now, record, next_tick, follows=follows and is_recent)
        elif record and next_tick and own_term is not None:
            # A standby that was frozen or cut off lacks some of the ticks behind the last run.
            queued = record._queued_tick if plan.once.overlap == Overlap.WAIT else 0
            if queued:
                self.expected = min(self.expected, max(queued, next_tick))
        yield from self.advance(now, own_term, queued)
        if not (tick == self._asked and is_recent):
            makes_up = plan.catch_up or is_recent
            yield plan.request(tick, Mode.CATCH_UP if makes_up else Mode.ANNOUNCE)

    def _rewind_as_newcomer(self, now: int, record: JobRecord, first: int, *, follows: bool) -> int:
        """Go back to the first unrecorded tick if it is owed; return the first that has waited."""
        # A leader whose clock is behind may stop before ticks that have already passed here.
        # A leader that has just booted runs the ticks that older candidates wait with, and
        # those that were waiting behind a run when the last candidate stopped.
        once, queued = self._plan.once, 0
        if once.overlap == Overlap.WAIT:
            has_waited = now - self._grace_ms() <= first <= _busy_until(record, once)
            queued = record._queued_tick or (first if has_waited else 0)
        if follows or queued:
            self.expected = min(self.expected, first)
        return queued
