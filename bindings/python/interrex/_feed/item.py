"""Refuses an item that would lose or repeat a job, before any of it is sent."""

import math
import re
from collections.abc import AsyncIterable, Callable, Mapping, Sequence
from datetime import datetime
from typing import Any, NotRequired, TypedDict

from interrex._common.option_values import is_number
from interrex._feed.position import Position

Jobs = Sequence[Mapping[str, Any]]
Source = Callable[[Any], AsyncIterable[Mapping[str, Any]]]

_JOBS_MAX = 5000  # an item is never split, and Redis serves nobody while it is written
_PRIORITY_MAX = 2**21


class FeedItem(TypedDict):
    """One event of a feed's source."""

    position: Position
    jobs: Jobs
    """As ``addBulk`` takes them; empty for an event that needs no job."""
    at: NotRequired[datetime | float | str | None]
    """When the event happened, for ``lag``; a number is in Unix seconds."""


def check_jobs(jobs: object) -> None:
    if not isinstance(jobs, list | tuple):
        raise _wrong_type("jobs", jobs, "a list, which may be empty")
    if len(jobs) > _JOBS_MAX:
        raise ValueError(f"it has {len(jobs)} jobs: it must have at most {_JOBS_MAX}")
    for job in jobs:
        _check_job(job)


def time_of(at: object) -> int | None:
    """Return Unix milliseconds; None for what is no time, or is in another unit than seconds."""
    try:
        at = datetime.fromisoformat(at) if isinstance(at, str) else at
        at = at.timestamp() if isinstance(at, datetime) else at
    except ValueError, OverflowError, OSError:
        return None
    return round(at * 1000) if isinstance(at, int | float) and 1e8 < at < 1e11 else None


def _wrong_type(what: str, value: object, rule: str) -> TypeError:
    """Name only the type, because the message is published and the value may be private."""
    return TypeError(f"{what} is of type {type(value).__name__}: it must be {rule}")


def _check_job(job: object) -> None:
    if not isinstance(job, Mapping):
        raise _wrong_type("a job", job, "a dict of name, data and opts")
    for key in job:
        if key not in ("name", "data", "opts"):
            raise TypeError(f"a job has no key {key!r:.60}: its keys are name, data and opts")
    if not isinstance(job.get("name"), str):
        raise _wrong_type("a job's name", job.get("name"), "a str")
    if job.get("opts") is not None:
        _check_options(job["opts"])


def _check_options(opts: object) -> None:
    """Check also what BullMQ checks only in Node; its script would fail halfway or drop the job."""
    if not isinstance(opts, Mapping):
        raise _wrong_type("a job's opts", opts, "a dict")
    if opts.get("repeat"):
        raise ValueError("a feed cannot add a repeatable job")
    for name in ("delay", "priority", "timestamp"):
        value = opts.get(name, 0)
        if value is None and name != "timestamp":
            continue
        if not is_number(value) or not math.isfinite(value):
            raise ValueError(f"a job's {name} is {value!r:.60}: it must be a finite number")
    if not 0 <= (opts.get("priority") or 0) <= _PRIORITY_MAX:
        raise ValueError(f"a job's priority must be from 0 to {_PRIORITY_MAX}")
    job_id = opts.get("jobId")
    if job_id is not None and (not isinstance(job_id, str) or re.fullmatch(r"0|[1-9]\d*", job_id)):
        raise ValueError(
            f"a job's jobId is {job_id!r:.60}: it must be a str that is not a number, because "
            "BullMQ numbers other jobs itself"
        )
