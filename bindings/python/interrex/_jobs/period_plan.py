"""One job of `every`: its checked arguments, and its calendar.

The core decides which ticks are owed. Times are Unix milliseconds.
"""

from __future__ import annotations

import re
import time
from collections.abc import Callable, Iterator
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from typing import Any

from interrex import _interrex
from interrex._common.option_values import checked_number
from interrex._errors import error_for
from interrex._jobs.cron_calendar import CronCalendar
from interrex._jobs.cron_expression import is_expression
from interrex._jobs.declaration import Owed
from interrex._jobs.once import Once
from interrex._once import Mode

_PERIOD_MIN_MS = 10
_PERIOD_MAX_MS = 366 * 86_400_000
_NAME_MAX = 1024  # bytes
_CONTROL = re.compile(r"[\x00-\x1f\x7f-\x9f]")
_EXPRESSION = 'a cron expression such as "0 3 * * *"'


def now_ms() -> int:
    return int(time.time() * 1000)


def check_name(job: str, what: str = "job name") -> None:
    """Apply the core's rule, because the core would refuse the name only at the first tick."""
    if not 0 < len(job.encode()) <= _NAME_MAX or _CONTROL.search(job):
        rule = f"1 to {_NAME_MAX} bytes, without control characters"
        raise ValueError(f"the {what} {job[:40]!r} must be {rule}")


def _milliseconds(name: str, value: object, least: int, most: int, limit: str) -> int:
    rule = f"{name} is {value!r}: it must be seconds or a timedelta, {least / 1000:g} s to {limit}"
    seconds = value.total_seconds() if isinstance(value, timedelta) else value
    seconds = checked_number(seconds, lambda it: least <= round(it * 1000, 0) <= most, rule)
    return round(seconds * 1000)


class _Period:
    """As `CronCalendar`, for a job that is due once per period."""

    def __init__(self, ms: int, delay: int) -> None:
        self._ms, self._delay = ms, delay
        self.text = f"every {ms} ms"

    def ticks_at(self, now: int) -> tuple[int, int]:
        tick = _interrex.period_due(self._ms, self._delay, now, now)
        return tick, tick + self._ms

    def between(self, since: int, until: int, now: int) -> list[int]:
        first = _interrex.period_due(self._ms, self._delay, since, now)
        return [tick for tick in range(first, min(until, now + 1), self._ms) if tick >= since]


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
        time_zone: object = None,
    ) -> None:
        check_name(once.job)
        # Catching up can repeat a tick after the store has lost writes.
        catch_up = once.retry if catch_up is None else catch_up
        if not isinstance(catch_up, bool):
            raise TypeError(f"catch_up is {catch_up!r}: it must be True or False")
        self.fn = fn

        def offset(most: int, limit: str) -> int:
            ms = _milliseconds("jitter", jitter, 0, most, limit)
            return _interrex.jitter_offset(election, once.job, ms)

        self._calendar: CronCalendar | _Period
        if isinstance(period, str) and is_expression(period):
            delay = offset(_PERIOD_MAX_MS, "366 days")
            self._calendar = CronCalendar(period, time_zone, delay)
        else:
            limit = f"366 days, or {_EXPRESSION}"
            ms = _milliseconds("period", period, _PERIOD_MIN_MS, _PERIOD_MAX_MS, limit)
            if time_zone:
                raise ValueError(f"a period has no time_zone: for a local time, pass {_EXPRESSION}")
            delay = offset(ms, "the period")
            self._calendar = _Period(ms, delay)
        schedule = self._calendar.text + (f" +{delay} ms" if delay else "")
        self.once = replace(once, schedule=schedule, catch_up=catch_up)
        self.has_blocked = False  # the event loop, which was reported
        self.made_at = now_ms()

    def due(self, now: int) -> int:
        """Return the latest tick."""
        return self._calendar.ticks_at(now)[0]

    def after(self, now: int) -> int:
        return self._calendar.ticks_at(now)[1]

    def request(self, tick: int) -> Once:
        return replace(self.once, tick=tick, next=self.after(tick))

    def requests(self, owed: Owed, now: int) -> Iterator[Once]:
        """Yield the requests for what is owed, oldest first."""
        if owed.again:
            yield replace(self.once, tick=owed.again, next=owed.next or self.after(now))
        yield from map(self.request, self._calendar.between(owed.since, owed.until, now))

    def manual_request(self, tick: int | None = None) -> Once:
        if tick is not None and self.due(tick) != tick:
            before = datetime.fromtimestamp(max(self.due(tick), 0) / 1000, UTC).isoformat()
            why = f"{tick} is none of its ticks; the one before is {before}"
            raise error_for("CONFIG", f'job "{self.once.job}" was not started: {why}')
        tick = now_ms() if tick is None else tick
        return replace(self.once.for_manual_run(), tick=tick, mode=Mode.MANUAL, schedule=None)
