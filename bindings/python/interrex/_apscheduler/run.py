"""One run time of an APScheduler job, and the ledger's answer to it."""

from __future__ import annotations

import sys
from collections.abc import Callable
from dataclasses import dataclass, field
from datetime import UTC, datetime
from typing import Any

from interrex._errors import InterrexError
from interrex._interrex import now
from interrex._jobs.once import Call, Once
from interrex._member.requests import Pending

_WITHOUT_LEDGER = ("FULL", "FOREIGN")  # the leader runs the job all the same
_DEFAULT_GRACE_S = 1  # APScheduler's, which is shorter than a failover or a deploy
GRACE_S = 60.0


def grace_of(job: Any) -> float | None:
    """Return how late a gated job may start. The job stays as it is, since a store may keep it."""
    grace: float | None = job.misfire_grace_time
    return GRACE_S if grace == _DEFAULT_GRACE_S else grace


class JobView:
    """A job as an executor sees it, with another function."""

    misfire_grace_time: float | None
    max_instances = sys.maxsize  # the gate has applied it; an executor would count abandoned runs

    def __init__(self, job: Any, func: Callable[..., Any]) -> None:
        self._job = job
        self.func = func

    def __getattr__(self, name: str) -> Any:
        return getattr(self._job, name)

    def __str__(self) -> str:
        return str(self._job)


@dataclass
class Run:
    """One run time of a job."""

    job: Any
    once: Once
    time: datetime
    is_late: bool  # it waits for a leader, or for the runs before it
    lag: float  # seconds for which it may have waited for another member's time, and is no misfire
    is_overrun: bool = False  # it fell due while `max_instances` runs were under way
    is_recovered: bool = False  # it is owed by the ledger, and no job store has it
    is_at_start: bool = False
    catches_up: bool = False
    is_strict: bool = False  # after its job's own `misfire_grace_time`, a fallback may have run it
    may_be_own: bool = False  # a one-off job that the other members may lack
    is_requested: bool = False  # they surely lack it, so no run of theirs stands for it
    has_fallback: bool = False  # it runs here if the leader lacks it
    lock: Pending | None = None  # the fallback's request
    is_sole: bool = False  # no fallback can run it elsewhere, so it may start late
    executor: Any = None  # None: its store has not handed it over yet
    submit: Callable[[Any, list[datetime]], None] | None = None
    call: Call | None = None
    pending: Pending | None = None
    refusal: InterrexError | None = None
    since: float = field(default_factory=now)
    due: float = field(default_factory=now)  # `time`, by the clock of `now`

    @property
    def is_answered(self) -> bool:
        return self.refusal is not None or bool(self.pending and self.pending.settled)

    @property
    def is_granted(self) -> bool:
        return bool(self.pending and self.pending.settled and self.pending.settled.token)

    @property
    def error(self) -> InterrexError | None:
        settled = self.pending.settled if self.pending else None
        return settled.error if settled else self.refusal

    @property
    def is_unrecorded(self) -> bool:
        return self.error is not None and self.error.code in _WITHOUT_LEDGER

    @property
    def grace(self) -> float | None:
        return self.job.misfire_grace_time if self.is_strict else grace_of(self.job)

    @property
    def may_misfire(self) -> bool:
        is_latest = not 0 < self.once.next <= datetime.now(UTC).timestamp() * 1000
        is_retry = self.call is not None and self.call.attempt > 1
        # A misfire would be repeated, and that delay would make the next run misfire in turn.
        has_attempts = (self.once.attempts or 1) > 1
        return not (
            self.is_recovered
            or has_attempts
            or self.is_sole
            or self.is_requested
            or is_retry
            or (self.catches_up and is_latest)
        )

    def withdraw(self) -> None:
        if self.call is not None:
            self.call.end()
