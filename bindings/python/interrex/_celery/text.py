"""The text of a Celery schedule, which differs between beats only if their schedules do."""

from __future__ import annotations

from typing import Any

from celery.schedules import crontab
from celery.schedules import schedule as interval

from interrex._jobs.schedule_text import ADDRESS, state_of, zone_suffix

_CRON_FIELDS = ("minute", "hour", "day_of_week", "day_of_month", "month_of_year")
_OF_ALL = {"_app", "app", "nowfun", "tz", "utc_enabled"}
_INHERITED = {"run_every", "relative", "_orig_kwargs", *_OF_ALL, *_CRON_FIELDS}
_INHERITED |= {f"_orig_{field}" for field in _CRON_FIELDS}


def _is_built_in(value: Any) -> bool:
    return getattr(value, "__module__", None) == "celery.schedules"


def _known(value: Any) -> str | None:
    return text_of(value) if _is_built_in(value) else None


def text_of(schedule: Any) -> str:
    """Return its repr, with what that leaves out."""
    kind, text = type(schedule), repr(schedule)
    if not _is_built_in(kind.__repr__):
        return state_of(schedule, _known, _OF_ALL) if ADDRESS.search(text) else text
    if isinstance(schedule, crontab):
        text += zone_suffix(schedule.tz)
    elif isinstance(schedule, interval):
        seconds = schedule.seconds
        unit = next((each for each in (86400, 3600, 60) if seconds >= each), 1)
        if seconds < 1 or round(seconds / unit, 2) != seconds / unit:  # as the repr rounds it
            text += f" exactly {schedule.run_every}"
        text += " relative" if schedule.relative else ""
    return text if _is_built_in(kind) else f"{text} as {state_of(schedule, _known, _INHERITED)}"
