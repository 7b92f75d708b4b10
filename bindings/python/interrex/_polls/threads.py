"""`Election.poll`: each poll makes its passes in a thread of its own."""

from __future__ import annotations

import contextvars
import inspect
import threading
from collections.abc import Callable, Iterator
from datetime import timedelta

from interrex._common.background import Guard, spawn
from interrex._common.wrappers import refuse_unstarted
from interrex._jobs.every import PeriodicJob, refuse_stall_limit
from interrex._member.base import BaseElection
from interrex._member.lead import Leadership
from interrex._member.threads import Threads
from interrex._member.work import Declared
from interrex._polls.passes import Poll, PollScope, PollSupervisor
from interrex._polls.polls import Polls
from interrex._supervision.threads import ThreadHost, supervise


class _Host(ThreadHost[None]):
    def __init__(self, wait: Threads, poll: Poll) -> None:
        super().__init__(wait, PollScope(wait, poll), self._pass)
        self._poll = poll
        self.job = poll.name

    def begin(self) -> bool:
        return not self._poll.is_stopped and super().begin()

    def pause(self, seconds: float | None) -> None:
        is_due = self._poll.is_due if seconds else lambda: self._poll.is_stopped
        self._wait.rest_until(lambda: is_due() or self.is_ending(), seconds)
        if seconds:
            self.outlast_hold()

    def outlast_hold(self) -> None:
        poll = self._poll
        while not self.is_ending() and (seconds := poll.hold(self._wait.life.handle)):
            self._wait.rest_until(lambda: poll.is_due() or self.is_ending(), seconds)

    def _pass(self, leadership: Leadership) -> None:
        with self._poll.answering(self._wait):
            refuse_unstarted(self._poll.fn, self._poll.fn(leadership))


def _run(wait: Threads, polls: Polls, poll: Poll) -> None:
    life, host = wait.life, _Host(wait, poll)
    supervisor = PollSupervisor(poll, host, life.handle)
    with Declared(life, poll.name):
        while not poll.is_stopped and not polls.is_ending():
            wait.rest_until(lambda: poll.is_stopped or polls.is_ending() or life.handle.leads())
            if host.follow():
                host.outlast_hold()
                supervise(supervisor, host)
                host.pause(None)
            poll.decline_calls()


class ThreadPolls(BaseElection):
    """The polls of `interrex.Election`."""

    _wait: Threads
    _polls: Polls
    _stalls_without_calls: bool

    def poll(
        self,
        name: str,
        interval: float | timedelta,
        fn: Callable[[Leadership], object],
        *,
        restart_delay: float | timedelta = 0.25,
        max_restart_delay: float | timedelta | None = None,
        resign_after: int | None = 5,
        reset_after: float | timedelta = 60.0,
        progress_timeout: float | timedelta = 300.0,
    ) -> PeriodicJob:
        """Call ``fn`` as soon as this member leads, and again ``interval`` after each pass.

        Every member makes the same call, which returns at once. Passes never overlap, a shutdown
        waits for one up to ``drain_limit``, and its fenced adds belong to its term. `jobs`,
        `pause_job`, `resume_job`, `run_now` and `abort_job` also take polls.

        Parameters
        ----------
        name : str
            Its name, the same on every member.
        interval : float or timedelta
            Seconds from the end of a pass to the beginning of the next.
        fn : callable
            Takes the `Leadership`, in a thread of the poll's own. Its exceptions are logged.
        restart_delay : float or timedelta, default 0.25
            The least pause after a failure. It doubles with each consecutive failure.
        max_restart_delay : float or timedelta, optional
            Where that doubling ends; 10 s by default, or ``restart_delay`` if that is longer.
        resign_after : int or None, default 5
            The member hands over after this many failures in a row, between two jobs, if another
            has its work. It does so at most once a minute, whichever work fails. None: never.
            Two failures suffice once they have taken this many times 30 s without progress.
        reset_after : float or timedelta, default 60
            A pass that still makes progress after this long resets the count of failures.
        progress_timeout : float or timedelta, default 300
            Seconds without `Leadership.progress`, a publish or a fenced add after which a pass is
            aborted, as in `run`. If it does not return, the member resigns.
        """
        if inspect.iscoroutinefunction(fn):
            raise TypeError("poll can't await a coroutine here: use interrex.aio")
        if self._stalls_without_calls:
            raise refuse_stall_limit(self._life.name, "poll")
        polls = self._polls
        poll = polls.add(name, fn, locals())
        try:
            self._start_polls()
        except RuntimeError:  # the process is out of threads
            polls.remove(poll)
            raise
        return PeriodicJob(name, lambda: polls.remove(poll))

    def _start_polls(self) -> None:
        def begin(successive: Iterator[Poll]) -> Callable[[], bool]:
            name, ended = f"interrex-poll-{self._life.name}", threading.Event()
            # In a new context, because the caller may be inside leader work.
            run = contextvars.Context().run
            run(spawn, name, self._serve_polls, successive, ended)
            return lambda: not ended.is_set()

        self._polls.serve(begin)

    def _serve_polls(self, successive: Iterator[Poll], ended: threading.Event) -> None:
        """A method, so that the election outlives the application's last reference to it."""
        wait = self._wait
        try:
            for poll in successive:
                Guard(f'{wait.life.name}: poll "{poll.name}"').run(_run, wait, self._polls, poll)
                wait.life.status()  # raises once it is closed
        finally:
            ended.set()
