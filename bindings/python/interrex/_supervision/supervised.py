"""Connects a supervisor to an election or a partition: the part of a `Host` that never waits."""

from __future__ import annotations

from dataclasses import replace
from typing import Generic, TypeVar

from interrex._common.background import LOGGER
from interrex._errors import ElectionTimeout, InterrexError
from interrex._member.life import Life
from interrex._member.process import Waiting
from interrex._member.work import Work, chain, give_up
from interrex._supervision.supervisor import Cause, Move, Policy, Run
from interrex._types import Event, FailedWork, Token, WorkKind

W = TypeVar("W", bound=Waiting)


def election_policy(life: Life, base: Policy, progress_timeout: float | None) -> Policy:
    """Return the policy on a plain election, where an overdue call makes the member resign."""
    policy = replace(base, progress_timeout=progress_timeout, drain_limit=life.drain_limit)
    return replace(policy, patience=policy.time_to_return)


class Scope:
    """What supervised work belongs to. This one is a plain election, which resigns to give up."""

    def __init__(self, wait: Waiting, what: str, name: str, kind: WorkKind = "leader") -> None:
        self.work = FailedWork(kind, name)
        self.what = f"{wait.life.name}: {what}"
        self._wait = wait

    def emit(self, error: InterrexError) -> None:
        self._wait.emit(Event("error", error=error))

    def log_failure(self, error: InterrexError, delay: float | None) -> None:
        restart = "" if delay is None else f"; restarting it in {delay:g} s"
        LOGGER.error("%s%s", error, restart, exc_info=error.__cause__)

    def note_working(self, is_working: bool) -> None:
        """Let all members report work that keeps failing. A feed publishes that itself."""
        if self.work.kind == "leader":
            self._wait.life.handle.work_failing(self.work.name, not is_working)

    def note_failing(self, is_failing: bool) -> None:
        """Report slow failures in the same way: the core counts the causes."""
        self.note_working(not is_failing)

    def note_early_return(self) -> None:
        """Do nothing: an election's work may be done before its leadership is."""

    def judge(self, *, is_hung: bool) -> Move:
        return Move(self._wait.life.handle.judge_failure(is_hung))

    def resign(self, *, after_jobs: bool = False) -> None:
        give_up(self._wait.life, after_jobs=after_jobs)


class ElectionHost(Generic[W]):
    """Makes a handler's calls leader work of one election, and acts for their supervisor."""

    job: str | None = None  # what `current` calls the work

    def __init__(self, wait: W, scope: Scope, token: Token | None = None) -> None:
        self.token = token  # of the leadership that the calls belong to
        self.scope = scope
        self._wait = wait
        self._work = Work(wait.life)

    def follow(self) -> bool:
        """Make the present leadership that of the next calls; False if there is none."""
        found = self._wait.life.handle.leads()
        self.token = Token(*found) if found else None
        return found is not None

    def begin(self) -> bool:
        """Begin the work of one call, unless the leadership is ending."""
        self._work = Work(self._wait.life)
        self._work.job_name = self.job
        return self._work.begin() == self.token

    def finish(self) -> None:
        self._work.end()

    def is_ending(self) -> bool:
        return self._wait.life.handle.leads() != self.token

    def is_awaited(self) -> bool:
        return self._wait.life.handle.leads() not in (None, self.token)

    def judge(self) -> Move:
        return self.scope.judge(is_hung=False)

    def report_error(self, error: BaseException, delay: float | None) -> None:
        self._wait.life.status()  # raises if it is closed, which is not the handler's fault
        failure = InterrexError(f"{self.scope.what} raised {error!r}", "STATE")
        failure.__cause__ = error
        self.report(failure, delay)

    def report_stall(self, timeout: float, delay: float) -> None:
        text = (
            f"{self.scope.what} made no progress for {timeout:g} s (progress_timeout), so it is "
            "aborted, and restarts once it has returned. Work that is only idle must call "
            "leadership.progress()"
        )
        self.report(ElectionTimeout(text, "TIMEOUT"), None)

    def report_overdue(self) -> None:
        life = self._wait.life
        earlier = "leadership" if life.partition is None else "assignment"
        LOGGER.warning("%s: idle until the handler of its previous %s returns", life.name, earlier)

    def note_working(self, is_working: bool) -> None:
        self.scope.note_working(is_working)

    def note_failing(self, is_failing: bool) -> None:
        self.scope.note_failing(is_failing)

    def give_up(self, cause: Cause) -> None:
        if cause == "stalled":
            LOGGER.error("%s has not returned after its abort; giving the work up", self.scope.what)
            self._work.release()  # it has had its time to drain
            if self.scope.judge(is_hung=True).is_due:
                self._resign()
        else:
            self.scope.resign(after_jobs=True)

    def keep_away(self) -> None:
        self._work.release()
        if self._wait.life.handle.leads() and self.judge().is_due:
            self._resign()

    def abandon(self, error: BaseException) -> None:
        """Resign because the application gets this error, or add the loss to its chain."""
        life = self._wait.life
        assert self.token is not None
        if not life.is_over(self.token):
            self._resign()
        elif isinstance(error, Exception) and not life.is_forked():
            self._wait.take_ready()  # the event that tells why
            chain(error, life.loss(self.token))

    def _resign(self) -> None:
        # A call that hangs in a job of its own would wait for itself.
        self.scope.resign(after_jobs=not self._work.is_inside_job())

    def _returned(self, run: Run) -> None:
        if not run.is_aborted and not self.is_ending():
            self.scope.note_early_return()

    def report(self, error: InterrexError, delay: float | None) -> None:
        self._wait.life.handle.work_failed()
        cause = error if error.__cause__ is None else error.__cause__
        self._wait.life.report(cause, self.scope.work.kind, self.scope.work.name)
        self.scope.log_failure(error, delay)
        self.scope.emit(error)
