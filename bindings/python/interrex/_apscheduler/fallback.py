"""Runs a one-off job in its own process when the leader turns out not to have it.

Nothing says whether a job that was added to a running scheduler is one process's or everybody's.
So it is the leader's until its ``misfire_grace_time`` is over. Any later start needs the lock of
that run time, since several members may have the job.
"""

from __future__ import annotations

import enum
import logging
from collections.abc import Callable

from interrex._apscheduler.policy import RANDOM_ID
from interrex._apscheduler.run import Run
from interrex._common.background import LOGGER
from interrex._errors import InterrexError
from interrex._interrex import now
from interrex._jobs.once import fit
from interrex._locks.lock import Hold
from interrex._locks.options import lock_arguments
from interrex._member.life import Life
from interrex._member.requests import Pending, Request
from interrex._once import JobRecord

EXTRA_GRACE_S = 10.0  # keeps the ledger's request open until the fallback has decided

_RECORD_WITHIN_S = 0.5  # for the leader's record to arrive here
_NEW_LEADER_S = 2.0  # for a leader to record the runs that it has been waiting with
_UNLIMITED_S = 60.0  # stands for a misfire_grace_time of None
_LOCK_KEPT_S = 120.0  # the other members' requests have expired by then


class Verdict(enum.Enum):
    LEDGER = enum.auto()  # its answer applies, as for any job
    WAIT = enum.auto()
    HERE = enum.auto()
    ELSEWHERE = enum.auto()


def _ticks_run(record: JobRecord | None) -> set[int]:
    return {it.tick for it in record.recent if it.outcome != "missed"} if record else set()


class Fallback:
    """The late one-off runs of one scheduler. Nothing here waits."""

    def __init__(
        self,
        life: Life,
        ask: Callable[[Request], Pending],
        record_of: Callable[[str], JobRecord | None],
    ) -> None:
        self._record_of = record_of
        self._life = life
        self._ask = ask
        self._locks: list[tuple[float, Hold]] = []  # each with the time of its release
        self._term = 0  # of the leader that this member is in touch with
        self._term_since = 0.0

    def refresh(self) -> None:
        """Note who leads, and release the locks that are old or would delay a stop."""
        try:
            status = self._life.status()
        except InterrexError:  # closed or forked, which a run reports
            self._term = 0
            return
        term = status.term if status.connected and status.leader else 0
        if term != self._term:
            self._term, self._term_since = term, now()
        while self._locks and (self._locks[0][0] < now() or self._life.is_ending()):
            self._locks.pop(0)[1].end()

    def close(self) -> None:
        while self._locks:
            self._locks.pop()[1].end()

    def judge(self, run: Run) -> Verdict:
        if not run.has_fallback or not self._term or not self._is_overdue(run):
            return Verdict.LEDGER
        try:
            run.lock = run.lock or self._lock(run)
        except InterrexError as error:  # it has stopped, or the backend has no locks
            run.is_sole = error.code == "UNSUPPORTED"
            return Verdict.LEDGER
        answer = run.lock.settled
        if answer is None:
            return Verdict.WAIT
        if answer.error:
            run.lock = None
            return Verdict.LEDGER
        if run.is_granted:
            run.is_sole = answer.token is not None
            return Verdict.LEDGER
        return Verdict.HERE if answer.token else Verdict.ELSEWHERE

    def has_run(self, run: Run) -> bool:
        """Whether the ledger has a run with this very name and time."""
        return run.once.tick in _ticks_run(self._record_of(run.once.job))

    def log_left_out(self, run: Run, reason: str, level: int = logging.WARNING) -> None:
        """Say that a one-off job is given up, if that may be the end of it."""
        if run.may_be_own:
            text = "%s: the one-off job %s is not run in this process: %s. If no other process has "
            text += "it, give it an id that gate's local option names"
            if run.is_at_start:
                text += ". If all have it, add it before scheduler.start()"
            LOGGER.log(level, text, self._life.name, run.once.job, reason)

    def _is_overdue(self, run: Run) -> bool:
        grace: float = run.job.misfire_grace_time or _UNLIMITED_S
        late_by = now() - run.due - grace - self._life.handle.grace_extension(grace)
        if run.is_answered:
            return late_by > 0 if run.is_granted else self._is_passed_over(run)
        is_leader_settled = now() - self._term_since > _NEW_LEADER_S
        return late_by > _RECORD_WITHIN_S and is_leader_settled and not self._life.token_in_force()

    def _is_passed_over(self, run: Run) -> bool:
        """Whether the ledger took another job for it: without ids, names have whole seconds."""
        if run.error or not RANDOM_ID.fullmatch(run.job.id):
            return False
        ran = _ticks_run(self._record_of(run.once.job))
        return bool(ran) and run.once.tick not in ran

    def _lock(self, run: Run) -> Pending:
        key = fit(f"{run.once.job} at {run.once.tick}")
        arguments = lock_arguments({"key": key, "timeout": 0.0, "lease": None, "takeover": None})
        hold = Hold(self._life, arguments)
        pending = self._ask(hold.request)
        self._life.locks.discard(hold.lock)  # it has no block that a shutdown should wait for
        self._locks.append((now() + _LOCK_KEPT_S, hold))
        return pending
