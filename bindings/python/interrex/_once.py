"""The values of the job ledger. Pickles name this module, so they stay here."""

from __future__ import annotations

import enum
from typing import Any, Literal, NamedTuple

MS_MAX = 2**53 - 1  # also stands for an infinite time


class Mode(enum.IntEnum):
    """As irx_once_mode."""

    RUN = 0
    CATCH_UP = 1
    ANNOUNCE = 2
    RESET = 3
    READ = 4
    WITHDRAW = 5
    PAUSE = 6
    RESUME = 7
    MANUAL = 8
    KEEP = 10
    ABORT = 11
    SCHEDULE = 13
    UNSCHEDULE = 14


class Overlap(enum.IntEnum):
    """As irx_overlap."""

    ALLOW = 0
    SKIP = 1
    WAIT = 2
    PREFER_SKIP = 3
    PREFER_WAIT = 4

    @staticmethod
    def named(name: object) -> Overlap:
        rule = f'overlap is {name!r}: it must be "allow", "skip" or "wait"'
        if not isinstance(name, str):
            raise TypeError(rule)
        if name not in ("allow", "skip", "wait"):
            raise ValueError(rule)
        return Overlap[name.upper()]


class Outcome(enum.IntEnum):
    """As irx_job_outcome."""

    UNSTARTED = 0
    DONE = 2
    FAILED = 3
    INTERRUPTED = 4


class _JobFields(NamedTuple):
    job: str
    tick: int | None
    outcome: Literal["none", "running", "done", "failed", "interrupted"]
    attempt: int
    runner: str | None
    started_at: int | None
    duration: float | None
    since: int | None
    next: int | None
    schedule: str | None


class ManualRun(NamedTuple):
    """A job's last run by `run_now`, in the units of `JobRecord`."""

    outcome: Literal["none", "running", "done", "failed", "interrupted"]
    runner: str | None
    started_at: int
    duration: float | None


class _FailureFields(NamedTuple):
    tick: int
    runner: str | None
    name: str | None
    message: str | None


class JobFailure(_FailureFields):
    """A job's last run that raised. The ``tick`` of a manual run is the time of its start."""

    at: int = 0
    """When it failed. This is not part of the tuple, which programs may unpack."""

    def __new__(
        cls, tick: int, runner: str | None, name: str | None, message: str | None, at: int = 0
    ) -> JobFailure:
        """Take all that `_asdict` returns."""
        failure = super().__new__(cls, tick, runner, name, message)
        failure.at = at
        return failure

    def _asdict(self) -> dict[str, Any]:
        return {**super()._asdict(), "at": self.at}


class RecentRun(NamedTuple):
    """One of a job's last runs, in the units of `JobRecord`."""

    tick: int
    outcome: Literal["running", "done", "failed", "interrupted", "missed"]
    duration: float | None


class MissedTicks(RecentRun):
    """An entry of `JobRecord.recent` for ``ticks`` consecutive ticks that no member ran."""

    ticks: int
    cause: Literal["no-leader", "store-failed", "still-running", "not-requested"]
    estimated: bool
    """Whether ``ticks`` assumes even intervals, which a cron expression may not have."""

    def _asdict(self) -> dict[str, Any]:
        return {**super()._asdict(), **vars(self)}


def recent_entry(row: dict[str, Any]) -> RecentRun:
    """Return the entry whose `_asdict` this is."""
    if row["outcome"] != "missed":
        return RecentRun(row["tick"], row["outcome"], row["duration"])
    gap = MissedTicks(row["tick"], "missed", None)
    gap.ticks, gap.cause, gap.estimated = row["ticks"], row["cause"], row["estimated"]
    return gap


def _plain(value: Any) -> Any:
    if isinstance(value, ManualRun | JobFailure | RecentRun):
        return value._asdict()
    return [_plain(each) for each in value] if isinstance(value, tuple) else value


def _typed(kind: type, value: Any) -> Any:
    return kind(**value) if isinstance(value, dict) else value


class JobRecord(_JobFields):
    """A job's last run. Ticks and points in time are Unix milliseconds; ``duration`` is seconds.

    The attributes after ``schedule`` are not part of the tuple, which programs may unpack.
    """

    kind: Literal["job", "poll"] = "job"
    """A poll's record describes its last recorded pass, whose ``tick`` is its start."""
    name: str | None = None
    """A poll's own name. Its ``job`` is ``poll:NAME`` if a job has that name too."""
    retry_at: int | None = None
    """When the failed tick gets its next attempt, if one is planned."""
    skipped_tick: int | None = None
    """The last tick that was skipped, because the job was still running or paused."""
    skips: int = 0
    misses: int = 0
    """How many ticks no member ran, apart from skipped and paused ones."""
    unscheduled: bool = False
    """True if no live member schedules the job. False also where that is unknown."""
    paused: bool = False
    paused_at: int | None = None
    """When the pause began, or when the last one did."""
    paused_until: int | None = None
    """When the pause ends, or when the last one did."""
    manual: ManualRun | None = None
    last_success: int | None = None
    """The latest tick whose run was done."""
    last_failure: JobFailure | None = None
    recent: tuple[RecentRun, ...] = ()
    """Up to 20 runs and `MissedTicks`, oldest first, with the run that this record describes."""

    def __new__(
        cls,
        job: str,
        tick: int | None,
        outcome: Literal["none", "running", "done", "failed", "interrupted"],
        attempt: int,
        runner: str | None,
        started_at: int | None,
        duration: float | None,
        since: int | None,
        next: int | None,
        schedule: str | None,
        **more: Any,
    ) -> JobRecord:
        """Take all that `_asdict` returns."""
        if unknown := more.keys() - JobRecord.__annotations__.keys():
            raise TypeError(f"a JobRecord has no field {min(unknown)!r}")
        record = super().__new__(
            cls, job, tick, outcome, attempt, runner, started_at, duration, since, next, schedule
        )
        vars(record).update(more)
        record.manual = _typed(ManualRun, record.manual)
        record.last_failure = _typed(JobFailure, record.last_failure)
        record.recent = tuple(
            recent_entry(run) if isinstance(run, dict) else run for run in record.recent
        )
        return record

    def _asdict(self) -> dict[str, Any]:
        """Return every attribute, in a form that suits `json.dumps`."""
        names = (*self._fields, *JobRecord.__annotations__)
        return {name: _plain(getattr(self, name)) for name in names}

    def __repr__(self) -> str:
        names = (*self._fields, *JobRecord.__annotations__)
        return f"JobRecord({', '.join(f'{name}={getattr(self, name)!r}' for name in names)})"
