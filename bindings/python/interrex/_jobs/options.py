"""The one definition of a job's options, which every request to the job ledger carries.

`run_once` and `every` name them in their signatures, for `help` and for Python's own check of
keywords, and pass them on whole. A test compares those signatures with this definition.
"""

from __future__ import annotations

import math
from collections.abc import Mapping
from dataclasses import dataclass, field, fields, replace
from datetime import timedelta
from typing import Any, Self

from interrex._common.option_values import checked_number
from interrex._once import MS_MAX, Overlap

_ATTEMPTS_MAX = 1_000_000  # IRX_ATTEMPTS_MAX
DELAY_NEEDS_ATTEMPTS = "retry_delay has no effect without attempts: set both"


def _ms(name: str, time: float | timedelta) -> int:
    seconds = time.total_seconds() if isinstance(time, timedelta) else time
    rule = f"{name} is {time!r}: it must be a number of seconds above 0"
    return math.ceil(min(checked_number(seconds, lambda it: it > 0, rule) * 1000, MS_MAX))


@dataclass(frozen=True, kw_only=True)
class JobOptions:
    """Times are in seconds. The C module reads the attributes by name.

    A field's `manual` replaces the job's value in a manual run.
    """

    overlap: Overlap = Overlap.ALLOW
    retry: bool = field(default=False, metadata={"manual": False})
    grace: float = field(default=60.0, metadata={"manual": math.inf})
    attempts: int | None = field(default=None, metadata={"manual": None})
    retry_delay: float | timedelta = 1.0
    time_limit: float | timedelta | None = None

    def __post_init__(self) -> None:
        if not isinstance(self.retry, bool):
            is_count = isinstance(self.retry, int) and self.retry > 1
            advice = "; for a number of runs, use attempts" if is_count else ""
            raise TypeError(f"retry is {self.retry!r}: it must be True or False{advice}")
        rule = f"grace is {self.grace!r}: it must be a number of seconds above 0"
        checked_number(self.grace, lambda it: it > 0, rule)
        _ms("retry_delay", self.retry_delay)
        if self.time_limit is not None:
            _ms("time_limit", self.time_limit)
        if self.attempts is not None:
            rule = f"attempts is {self.attempts!r}: it must be an int from 1 to {_ATTEMPTS_MAX}"
            checked_number(self.attempts, lambda it: 1 <= it <= _ATTEMPTS_MAX and it % 1 == 0, rule)
            object.__setattr__(self, "retry", True)

    def for_manual_run(self) -> Self:
        """Return the options of a run that is never repeated, and waits as long as its caller."""
        manual = {it.name: it.metadata["manual"] for it in fields(self) if "manual" in it.metadata}
        # A job with `retry` never overlaps, and neither does its manual run.
        overlap = self.overlap or (Overlap.PREFER_WAIT if self.retry else Overlap.ALLOW)
        return replace(self, overlap=overlap, **manual)

    @property
    def attempt_limit(self) -> int:
        return int(self.attempts or 0)

    @property
    def retry_delay_ms(self) -> int:
        return _ms("retry_delay", self.retry_delay)

    @property
    def time_limit_ms(self) -> int:
        return 0 if self.time_limit is None else _ms("time_limit", self.time_limit)

    @property
    def grace_ms(self) -> int:
        return math.ceil(min(self.grace * 1000, MS_MAX))


def job_options(arguments: Mapping[str, Any]) -> dict[str, Any]:
    """Return the fields of `JobOptions` from the arguments of a public method."""
    given = {it.name: arguments[it.name] for it in fields(JobOptions)}
    if given["attempts"] is None and given["retry_delay"] != JobOptions.retry_delay:
        _ms("retry_delay", given["retry_delay"])  # a bad value is refused as such
        raise ValueError(DELAY_NEEDS_ATTEMPTS)
    return {**given, "overlap": Overlap.named(given["overlap"])}


def schedule_options(arguments: Mapping[str, Any]) -> dict[str, Any]:
    """Likewise for `every`, whose job must say whether it may be repeated, and never overlaps."""
    job, retry, attempts, overlap = map(arguments.get, ("job", "retry", "attempts", "overlap"))
    if retry is None and attempts is None:
        raise TypeError(
            f"job {job!r}: it must say whether a run that a deploy or a crash has interrupted may "
            "be repeated. Add retry=True if its work is safe to do twice, or retry=False if the "
            "rest of such a run is better left undone"
        )
    if retry is False and attempts is not None:
        raise ValueError(
            f"job {job!r}: attempts repeats a run, and retry=False forbids that: remove one"
        )
    retry = True if retry is None else retry
    if overlap is not None:
        return job_options({**arguments, "retry": retry})
    # Unlike "wait", the preference accepts a backend without locks.
    given = job_options({**arguments, "retry": retry, "overlap": "wait"})
    return {**given, "overlap": Overlap.PREFER_WAIT}
