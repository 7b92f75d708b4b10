"""The policy for supervised work: when a handler is restarted, aborted or given up.

A `Supervisor` belongs to one piece of work. It knows no elections and never waits: its `Host` tells
it about the leadership and acts on its decisions, and a driver (`threads`, `tasks`)
makes the calls. tests/supervisor/cases.json specifies it for all languages.
"""

from __future__ import annotations

import enum
import sys
import threading
from collections.abc import Callable
from dataclasses import dataclass
from typing import Literal, Protocol

from interrex._common import option_values
from interrex._errors import InterrexError
from interrex._interrex import now
from interrex._supervision.slow_failures import Reporter, SlowFailures

Cause = Literal["failures", "stalled"]

_POLL_S = 0.25  # while a call that should have returned is still running
_WATCH_S = 1.0  # while a poll's pass runs, since no host tells it of a new leadership
_LONGEST_TIMER_S = 3600.0  # platforms limit the length of one wait
_LOSSES = ("LOST", "NOT_LEADER", "FENCED")


class Move(enum.IntEnum):
    """What the core makes of too many failures, as irx_move."""

    NOW = 0
    AFTER_JOBS = 1
    NO_RIVAL = 2
    TOO_SOON = 3

    @property
    def is_due(self) -> bool:
        return self in (Move.NOW, Move.AFTER_JOBS)


@dataclass(frozen=True, slots=True)
class Policy:
    """The parameters of a supervisor. Times are seconds; the defaults are those of a group."""

    restart_delay: float = 0.1
    max_restart_delay: float = 30.0
    reset_after: float = 30.0  # a call of this length resets the delay
    restarts_errors: bool = True  # False: they are raised to the application, and stalls are not
    resign_after: int | None = None  # errors in a row
    progress_timeout: float | None = None
    drain_limit: float = 5.0
    patience: float = 0.0  # how long a new leadership waits quietly for the previous one's call
    working_after: float = 5.0
    failing_after: int = 3
    moves_on_failure: bool = True  # to another member
    # Makes it a poll: the handler is called again this long after each call. Progress then ends
    # the count of failures only in a call that has lasted `reset_after`.
    interval: float | None = None

    def __post_init__(self) -> None:
        timeout: object = self.progress_timeout
        if timeout is not None and not is_duration(timeout):
            rule = "it must be a number of seconds above 0, or None for no limit"
            raise option_values.refusal("progress_timeout", timeout, rule)

    @property
    def time_to_return(self) -> float:
        """How long an aborted call may go on before the work is given up."""
        return min(self.progress_timeout or 0.0, self.drain_limit)


def is_duration(value: object) -> bool:
    return option_values.is_number(value) and 0 < value <= sys.float_info.max


class Host(Reporter, Protocol):
    """What a supervisor asks and tells. Timers make these calls too, so none may wait."""

    def is_ending(self) -> bool:
        """Whether the leadership of the latest call is draining or over."""

    def is_awaited(self) -> bool:
        """Whether a newer leadership waits for that call to return."""

    def judge(self) -> Move:
        """Report a failure beyond the limit, and return what follows."""

    def abort(self) -> None:
        """Interrupt the running call."""

    def report_error(self, error: BaseException, delay: float | None) -> None:
        """Report what the handler raised; ``delay`` is None unless that causes a restart."""

    def report_stall(self, timeout: float, delay: float) -> None: ...

    def report_overdue(self) -> None: ...

    def note_working(self, is_working: bool) -> None: ...

    def give_up(self, cause: Cause) -> None: ...

    def keep_away(self) -> None:
        """Pass on a leadership that has come back while the call still hangs."""


class Run:
    """One call of a handler."""

    __slots__ = ("began_at", "progressed_at", "revoked", "stalled_at", "supervisor")

    def __init__(self, supervisor: Supervisor) -> None:
        self.supervisor: Supervisor | None = supervisor  # until the call has ended
        self.began_at = self.progressed_at = now()
        self.stalled_at: float | None = None
        self.revoked: str | None = None  # why its host has ended the call's leadership

    @property
    def is_aborted(self) -> bool:
        return self.stalled_at is not None or self.revoked is not None

    def note_progress(self) -> None:
        if (supervisor := self.supervisor) is not None:
            supervisor.note_progress(self)

    def note_report(self) -> None:
        if (supervisor := self.supervisor) is not None:
            supervisor.note_report(self)


def is_interruption(error: BaseException, has_caller: bool = False) -> bool:
    """Whether the error only says that the work was told to end. A caller gets ``STOPPED``."""
    if isinstance(error, BaseExceptionGroup):
        return all(is_interruption(it, has_caller) for it in error.exceptions)
    if isinstance(error, InterrexError):
        return error.code in _LOSSES or (error.code == "STOPPED" and not has_caller)
    return type(error).__name__ == "CancelledError"  # asyncio's, without importing it


class Supervisor:
    """The state of one piece of supervised work. Any thread may call it."""

    __slots__ = (
        "_awaited_since",
        "_cancel_timer",
        "_delay",
        "_failures",
        "_host",
        "_is_deferred",
        "_is_failing",
        "_is_working",
        "_lock",
        "_run",
        "_slow_failures",
        "is_hung",
        "policy",
        "resume_at",
    )

    def __init__(self, policy: Policy, host: Host, lock: threading.RLock | None = None) -> None:
        self.policy = policy
        self.is_hung = False  # the running call has been given up, or is overdue
        self.resume_at = 0.0  # the end of the back-off after an error, also in a new leadership
        self._delay = 0.0
        self._host = host
        self._lock = lock or threading.RLock()
        self._slow_failures = SlowFailures(
            policy.working_after, policy.progress_timeout, host, self._lock
        )
        self._run: Run | None = None
        self._cancel_timer: Callable[[], None] | None = None
        self._awaited_since: float | None = None
        self._failures = 0  # in a row
        self._is_deferred = False  # this leadership ends once no job is running
        self._is_failing = False
        self._is_working = True  # as the host was last told

    def begin(self) -> Run:
        """Note that the handler is about to be called."""
        with self._lock:
            run = self._run = Run(self)
            self._slow_failures.began(run.began_at)
            self._set_timer(self._next_deadline(run))
            return run

    def end(
        self, run: Run, error: BaseException | None, *, is_cancelled: bool = False
    ) -> float | None:
        """Note how the call ended; return the pause before the next one, or None for no restart.

        ``is_cancelled`` means that the application has cancelled the supervision itself. Without
        ``restarts_errors``, an error that is the application's to handle is raised.
        """
        with self._lock:
            self._forget_run()
            is_ending = is_cancelled or self._host.is_ending()
            was_told_to_end = is_ending or run.is_aborted
            has_caller = not self.policy.restarts_errors
            if error is not None and not (was_told_to_end and is_interruption(error, has_caller)):
                follows_abort = run.is_aborted and isinstance(error, Exception)
                if has_caller and not follows_abort:
                    raise error
                if not was_told_to_end:
                    return self._failed(run, error)
                self._host.report_error(error, None)
            if run.is_aborted and not is_ending:
                self._tell_working()
                return self._after_failure() if self.policy.interval else self._delay
            if self.policy.interval and not was_told_to_end:
                self.forget_failures()
                return self.policy.interval
            if not was_told_to_end:
                self._slow_failures.recovered()
            if not was_told_to_end or now() - run.began_at >= self.policy.reset_after:
                self._delay = 0.0
            return None

    def leave(self) -> None:
        """Note that this leadership has no further call."""
        with self._lock:
            self._forget_run()
            self._slow_failures.ended(now(), has_failed=False)
            self._slow_failures.left(may_have_moved=self.policy.moves_on_failure)
            self._failures, self._is_failing, self._is_deferred = 0, False, False
            if self.policy.interval:
                self._delay = 0.0
            self._tell_working()

    def note_progress(self, run: Run) -> None:
        with self._lock:
            if run is self._run and not run.is_aborted:
                run.progressed_at = now()
                self._slow_failures.progressed(run.progressed_at)
                if self.policy.interval:
                    # A pass that adds the same job and then fails makes progress each time.
                    if run.progressed_at - run.began_at >= self.policy.reset_after:
                        self.forget_failures()
                    return
                self._slow_failures.recovered()
                self._failures, self._is_failing = 0, False
                self._tell_working()

    def note_report(self, run: Run) -> None:
        """Note progress that the function has reported itself, unlike that of a write."""
        self.note_progress(run)

    def forget_failures(self) -> None:
        """Note that the running call has done real work, so that its next failure is the first."""
        with self._lock:
            self._failures, self._delay = 0, 0.0
            self._slow_failures.recovered()

    def is_giving_up(self) -> bool:
        """Whether the failures so far move the work."""
        return self._has_failed_too_often() and self._host.judge().is_due

    def check(self) -> None:
        """Act on the deadlines of the running call. A host that sees a new leadership calls too."""
        with self._lock:
            run, timeout = self._run, self.policy.progress_timeout
            if run is None:
                return
            if self.is_hung:
                self._host.keep_away()
            elif run.stalled_at is not None:
                if now() >= run.stalled_at + self.policy.time_to_return:
                    self._hang()
                    self._host.give_up("stalled")
            elif self._host.is_ending():
                self._check_overdue()
            elif timeout is not None and now() >= run.progressed_at + timeout:
                self._stall(run, timeout)
            elif self._is_failing and now() >= run.began_at + self.policy.working_after:
                self._is_failing = False
                self._tell_working()
            self._set_timer(self._next_deadline(run))

    def _forget_run(self) -> None:
        self._set_timer(None)
        if self._run is not None:
            self._run.supervisor = None
        self._run = self._awaited_since = None
        self.is_hung = False

    def _has_failed_too_often(self) -> bool:
        limit = self.policy.resign_after
        if limit is None:
            return False
        return self._failures >= limit or self._slow_failures.are_too_many(limit)

    def _pause(self) -> float:
        return max(self._delay, self.policy.interval or 0.0)

    def _failed(self, run: Run, error: BaseException) -> float | None:
        self._count_failure(now() - run.began_at)
        self.resume_at = now() + self._delay
        self._host.report_error(error, self._pause())
        self._tell_working()
        return self._after_failure()

    def _after_failure(self) -> float | None:
        if self._is_deferred or not self._has_failed_too_often():
            return self._pause()
        move = self._host.judge()
        if move.is_due:
            self._host.give_up("failures")
        # The work is restarted meanwhile. A job that runs often might be running at each failure.
        self._is_deferred = move is Move.AFTER_JOBS
        return None if move is Move.NOW else self._pause()

    def _stall(self, run: Run, timeout: float) -> None:
        run.stalled_at = now()
        self._count_failure(run.progressed_at - run.began_at)  # silence is no long run
        self._host.report_stall(timeout, self._pause())
        self._tell_working()
        self._host.abort()

    def _count_failure(self, worked_for: float) -> None:
        policy = self.policy
        self._slow_failures.ended(now(), has_failed=True)
        if worked_for >= policy.reset_after and not policy.interval:
            self._failures, self._delay = 0, 0.0
        self._failures += 1
        self._is_failing = self._failures >= policy.failing_after
        self._delay = min(max(2 * self._delay, policy.restart_delay), policy.max_restart_delay)

    def _check_overdue(self) -> None:
        if not self._host.is_awaited():
            self._awaited_since = None
            return
        if self._awaited_since is None:
            self._awaited_since = now()
        if now() >= self._awaited_since + self.policy.patience:
            self._host.report_overdue()
            self._hang()
            self._host.keep_away()

    def _hang(self) -> None:
        self.is_hung = True
        self._tell_working()

    def _tell_working(self) -> None:
        is_working = not (self._is_failing or self.is_hung)
        if is_working != self._is_working:
            self._is_working = is_working
            self._host.note_working(is_working)

    def _next_deadline(self, run: Run) -> float | None:
        """Return when to check again. Work that is healthy and has no timeout needs no timer."""
        policy, deadlines = self.policy, []
        if run.stalled_at is not None and not self.is_hung:
            return run.stalled_at + policy.time_to_return
        if self._awaited_since is not None and not self.is_hung:
            return self._awaited_since + policy.patience
        if self.is_hung or self._host.is_ending():
            return None if policy.progress_timeout is None else now() + _POLL_S
        if policy.progress_timeout is not None:
            deadlines.append(run.progressed_at + policy.progress_timeout)
        if policy.interval:
            deadlines.append(now() + _WATCH_S)
        if self._is_failing:
            deadlines.append(run.began_at + policy.working_after)
        return min(deadlines, default=None)

    def _set_timer(self, deadline: float | None) -> None:
        if self._cancel_timer is not None:
            self._cancel_timer()
            self._cancel_timer = None
        if deadline is not None:
            seconds = min(max(deadline - now(), 0.0), _LONGEST_TIMER_S)
            self._cancel_timer = self._host.later(seconds, self.check)
