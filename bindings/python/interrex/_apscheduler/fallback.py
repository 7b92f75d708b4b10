"""Runs a one-off job in its own process when the leader turns out not to have it.

Nothing says whether a job that was added to a running scheduler is one process's or everybody's.
So it is the leader's until its ``misfire_grace_time`` is over. Any later start needs the lock of
that run time, since several members may have the job.
"""

from __future__ import annotations

import enum
from collections.abc import Callable

from interrex._apscheduler.left_out import is_paused, ticks_run
from interrex._apscheduler.policy import RANDOM_ID
from interrex._apscheduler.run import Run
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
_RUNS_KEPT = 20  # in `JobRecord.recent`
_LOCK_KEPT_S = 120.0  # the other members' requests have expired by then


class Verdict(enum.Enum):
    LEDGER = enum.auto()  # its answer applies, as for any job
    WAIT = enum.auto()
    HERE = enum.auto()
    ELSEWHERE = enum.auto()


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
        if run.is_requested:
            return Verdict.HERE if self._is_stranded(run) else Verdict.LEDGER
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

    def _is_stranded(self, run: Run) -> bool:
        """Whether a request's job would not run otherwise. It needs no lock: nobody else has it."""
        if not run.is_answered:
            return bool(self._term) and self._is_overdue(run)
        if run.is_granted or run.is_overrun or (run.is_unrecorded and self._life.token_in_force()):
            return False
        record = self._record_of(run.once.job)
        # One id and one time make one job, as when each member's request loads it from a database.
        has_run = not RANDOM_ID.fullmatch(run.job.id) and run.once.tick in ticks_run(record)
        return not has_run and not is_paused(run, record)

    def _is_overdue(self, run: Run) -> bool:
        grace: float = run.job.misfire_grace_time or _UNLIMITED_S
        late_by = now() - run.due - grace - self._life.handle.grace_extension(grace)
        if run.is_answered:
            return late_by > 0 if run.is_granted else self._is_passed_over(run)
        is_leader_settled = now() - self._term_since > _NEW_LEADER_S
        return late_by > _RECORD_WITHIN_S and is_leader_settled and not self._life.token_in_force()

    def _is_passed_over(self, run: Run) -> bool:
        """Whether the ledger took another job with its name for it."""
        if run.error:
            return False
        record = self._record_of(run.once.job)
        ran = ticks_run(record)
        if record is None or not ran or run.once.tick in ran:
            return False
        if RANDOM_ID.fullmatch(run.job.id):  # its name has its time in whole seconds
            return True
        # A fraction of a second may come from each member's own clock, for a job that all have.
        is_skipped = is_paused(run, record) or run.once.tick <= (record.skipped_tick or 0)
        is_remembered = len(record.recent) < _RUNS_KEPT or min(ran) < run.once.tick
        return not run.time.microsecond and is_remembered and not is_skipped

    def _lock(self, run: Run) -> Pending:
        key = fit(f"{run.once.job} at {run.once.tick}")
        arguments = lock_arguments({"key": key, "timeout": 0.0, "lease": None, "takeover": None})
        hold = Hold(self._life, arguments)
        pending = self._ask(hold.request)
        self._life.locks.discard(hold.lock)  # it has no block that a shutdown should wait for
        self._locks.append((now() + _LOCK_KEPT_S, hold))
        return pending
