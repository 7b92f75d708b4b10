"""What the job ledger needs to know of an APScheduler trigger: its text, and its past times."""

from __future__ import annotations

import copy
from datetime import UTC, datetime, timedelta
from typing import Any

from apscheduler.triggers.combining import AndTrigger, OrTrigger
from apscheduler.triggers.cron import CronTrigger
from apscheduler.triggers.date import DateTrigger
from apscheduler.triggers.interval import IntervalTrigger

from interrex._jobs.schedule_text import ADDRESS, state_of, zone_suffix
from interrex._once import JobRecord

_STEPS_MAX = 10_000  # the scheduler's thread computes them


def _is_built_in(value: Any) -> bool:
    return str(getattr(value, "__module__", "")).startswith("apscheduler.triggers.")


def _known(value: Any) -> str | None:
    return text_of(value, is_part=True) if _is_built_in(value) else None


def text_of(trigger: Any, *, is_part: bool = False) -> str:
    """Return a text that differs between members only if their schedules do.

    A time with a fraction of a second comes from the process's clock. The gate makes up for that,
    except in a part of another trigger.
    """
    kind, text = type(trigger), str(trigger)
    if not _is_built_in(kind.__str__):
        return state_of(trigger, _known) if ADDRESS.search(text) else text
    if isinstance(trigger, AndTrigger | OrTrigger):
        parts = sorted(text_of(each, is_part=True) for each in trigger.triggers)
        text = f"{'or' if isinstance(trigger, OrTrigger) else 'and'}[{', '.join(parts)}]"
    elif isinstance(trigger, DateTrigger):
        is_own = trigger.run_date.microsecond and not is_part
        text = "once" if is_own else str(DateTrigger(trigger.run_date.astimezone(UTC), UTC))
    elif not isinstance(trigger, IntervalTrigger):
        text += zone_suffix(getattr(trigger, "timezone", UTC))
    is_phase = is_part and isinstance(trigger, IntervalTrigger)
    for word, field in (("from", "start_date"), ("until", "end_date")):
        limit = getattr(trigger, field, None)
        if isinstance(limit, datetime) and (is_phase or not limit.microsecond):
            text += f" {word} {limit.astimezone(UTC).isoformat()}"
    if jitter := getattr(trigger, "jitter", None):
        text += f" with jitter {jitter:g}"
    if not _is_built_in(kind):
        bases = filter(_is_built_in, kind.__mro__)
        inherited = {name for base in bases for name in dir(base)}
        text += f" as {state_of(trigger, _known, inherited)}"
    return text


def from_ms(time: int) -> datetime:
    return datetime.fromtimestamp(time / 1000, UTC)


def times_between(trigger: Any, first: int, since: datetime, until: datetime) -> list[datetime]:
    """Return the run times in this span, counting from the ledger's next tick if it has one."""
    due, times = from_ms(first) if first else None, []
    if due and due < since and type(trigger) in (CronTrigger, IntervalTrigger):
        due = _skip_ahead(trigger, due, since)
    for _ in range(_STEPS_MAX):
        if due is None or due >= until:
            break
        if due >= since:
            times.append(due)
        following = trigger.get_next_fire_time(due, until)
        due = following if following and following > due else None
    return times


def moved_into_past(trigger: Any, record: JobRecord, now: datetime) -> datetime | None:
    """Return the time of a new cron that has passed in place of the former one's next run.

    The ledger finds that by the recorded next run, which a cron with jitter does not have.
    """
    is_known = record.next is not None and not getattr(trigger, "jitter", None)
    if is_known or not record.tick or not isinstance(trigger, CronTrigger):
        return None
    exact, last, second = copy.copy(trigger), from_ms(record.tick), timedelta(seconds=1)
    exact.jitter = None
    due: datetime | None = exact.get_next_fire_time(None, last + second)
    following = due and exact.get_next_fire_time(None, due.astimezone(UTC) + second)
    if not (due and following and due <= now < following):
        return None
    return due if 2 * (due - last) >= following - due else None


def last_missed(trigger: Any, record: JobRecord, first: int, now: datetime) -> datetime | None:
    """Return the latest run time that has passed since the record was written."""
    if jitter := getattr(trigger, "jitter", None):
        trigger, now = copy.copy(trigger), now - timedelta(seconds=jitter)
        trigger.jitter = None
    last = max(record.tick or 0, record.skipped_tick or 0) or record.since
    due: datetime | None = None
    if first:
        due = from_ms(first)
    elif jitter and last:
        due = trigger.get_next_fire_time(datetime.fromtimestamp(last / 1000, UTC), now)
    if due is None or due > now:
        return None
    if type(trigger) in (CronTrigger, IntervalTrigger):
        due = _skip_ahead(trigger, due, now)
    for _ in range(_STEPS_MAX):
        following = trigger.get_next_fire_time(due, now)
        if following is None or not due < following <= now:
            break
        due = following
    return due


def _skip_ahead(trigger: Any, due: datetime, now: datetime) -> datetime:
    """Return a recent run time, without going through all those of a long outage."""
    if isinstance(trigger, IntervalTrigger):
        length: timedelta = trigger.interval
        return due + (now - due.astimezone(UTC)) // length * length
    span = timedelta(seconds=1)
    while now - span > due:
        start = (now - span).astimezone(trigger.timezone)
        found: datetime | None = trigger.get_next_fire_time(None, start)
        if found and found <= now:
            return found
        span *= 2
    return due
