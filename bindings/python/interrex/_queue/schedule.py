"""Whether BullMQ already has a job scheduler exactly as it is asked for.

Writing it again would delete its next job, even one that is due and waits for a worker, and every
new leader does ask again. This only reads. In doubt a schedule counts as changed, which leaves it
to BullMQ.
"""

from __future__ import annotations

import json
from collections.abc import Container, Mapping
from datetime import datetime
from typing import Any, NamedTuple

Options = Mapping[str, Any]

# What BullMQ and the fence set on each job of a schedule, and on its repeat options.
_PER_JOB = {"delay", "interrex", "jobId", "prevMillis", "repeat", "repeatJobKey", "timestamp"}
_PER_JOB |= {"tm", "omc"}  # the telemetry of a Node producer or worker
_PER_ITERATION = {"count", "immediately", "offset"}
_REPEAT = ("pattern", "every", "tz", "limit", "offset", "startDate", "endDate")


class _Schedule(NamedTuple):
    name: str
    data: Any
    opts: Options
    repeat: Options


def _as_stored(value: Any, without: Container[str] = ()) -> Any:
    """Return a value as Redis's JSON encoder does, which keeps 14 digits and writes [] as {}."""
    if isinstance(value, list | tuple):
        value = dict(enumerate(value))
    if isinstance(value, Mapping):
        return {k: _as_stored(v) for k, v in value.items() if v is not None and k not in without}
    return float(f"{value:.14g}") if type(value) in (int, float) else value


def _millis(date: Any) -> Any:
    """Return a date of the repeat options in milliseconds; as it is where it cannot be read."""
    if not isinstance(date, str):
        return date
    try:
        return int(date) if date.isdigit() else int(datetime.fromisoformat(date).timestamp() * 1000)
    except ValueError:
        return date


def _is_past(date: Any, now: float) -> bool:
    millis = _millis(date)
    return isinstance(millis, int | float) and millis <= now


def _essence(schedule: _Schedule, now: float) -> object:
    """Return one form for all the ways to spell a schedule."""
    name, data, opts, repeat = schedule
    start = repeat.get("startDate")
    times = {
        "startDate": None if _is_past(start, now) else _millis(start),  # a past one has no effect
        "endDate": _millis(repeat.get("endDate")),
    }
    # As text, because True == 1. The round trip turns the keys into strings, which can be sorted.
    plain = json.loads(json.dumps({} if data is None else data))
    return (
        name,
        json.dumps(plain, sort_keys=True),
        _as_stored(opts, _PER_JOB),
        _as_stored({**repeat, **times}, _PER_ITERATION),
    )


def _is_same(wanted: _Schedule, stored: _Schedule, now: float) -> bool:
    offset = wanted.repeat.get("offset")
    # Without an offset of the caller's, BullMQ stores one of its own.
    if wanted.repeat.get("every") and offset and offset != stored.repeat.get("offset"):
        return False
    return _essence(wanted, now) == _essence(stored, now)


def _is_spent(count: int | None, limit: int | None) -> bool:
    return count is not None and limit is not None and count >= limit


async def kept_scheduler(
    queue: Any, key: str, repeat: Options | None, name: str | None, data: Any, opts: Options
) -> Any:
    """Return the next job of a job scheduler that is unchanged; else None."""
    from bullmq import Job  # interrex.bullmq says what to install where it is missing

    async def next_time() -> int:
        if queue.client is None:  # on PostgreSQL
            return int((await queue.getJobScheduler(key) or {}).get("next") or 0)
        # Not by getJobScheduler, which raises ValueError for a scheduler that is not there.
        return int(await queue.client.zscore(queue.keys["repeat"], key) or 0)

    # A job that is made and never added spells the options as BullMQ stores them, and tells the
    # time by which BullMQ judges startDate and endDate.
    draft = Job(queue, name or key, data, {k: v for k, v in opts.items() if k != "timestamp"})
    now = draft.timestamp
    if not repeat or _is_past(repeat.get("endDate"), now) or not (due := await next_time()):
        return None
    wanted = _Schedule(draft.name, data, draft.opts, repeat)
    job_id = f"repeat:{key}:{due}"

    async def has_moved_on() -> bool:
        """Whether a worker has run the job, and scheduled the next, since the first read."""
        return await next_time() > due

    job = await Job.fromId(queue, job_id)
    if job is not None:
        # A job carries all of its schedule: the worker makes the next one from it.
        times = job.opts.get("repeat") or {}
        if not _is_same(wanted, _Schedule(job.name, job.data, job.opts, times), now):
            return None
        is_over = await job.getState() in ("completed", "failed", "unknown")
        is_intact = not is_over or _is_spent(times.get("count"), times.get("limit"))
        return job if is_intact or await has_moved_on() else None

    stored = await queue.getJobScheduler(key) or {}
    template = stored.get("template", {})
    # The job was removed when it finished, and the caller still expects one.
    job = Job(queue, stored.get("name"), template.get("data"), template.get("opts", {}), job_id)
    listed = _Schedule(job.name, job.data, job.opts, {it: stored.get(it) for it in _REPEAT})
    if not _is_same(wanted, listed, now):
        return None
    if _is_spent(stored.get("iterationCount"), stored.get("limit")) or await has_moved_on():
        return job
    return None
