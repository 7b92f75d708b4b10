"""Drives a `Supervisor` in the calling thread.

Python cannot interrupt a thread, so an abort only sets the call's ``draining``. A timer thread
exists only while the supervisor has a deadline.
"""

from __future__ import annotations

import contextvars
import threading
from collections.abc import Callable
from typing import Generic, Protocol, TypeVar

from interrex._common import db_connections
from interrex._common.background import Guard, pass_on_signal
from interrex._common.wrappers import name_of, report_unstarted
from interrex._member.lead import Leadership
from interrex._member.threads import Threads
from interrex._supervision.supervised import ElectionHost, Scope, election_policy
from interrex._supervision.supervisor import Policy, Run, Supervisor
from interrex._types import Token

R = TypeVar("R")
R_co = TypeVar("R_co", covariant=True)


class _NoTimerError(RuntimeError):
    """The process is out of threads, which is no error of the supervised function."""


class Handler(Protocol[R_co]):
    """The calls of supervised work under one leadership."""

    def begin(self) -> bool:
        """Prepare a call; False if the leadership is ending."""

    def call(self, run: Run) -> R_co: ...

    def finish(self) -> None:
        """Undo `begin`, whatever that returned."""

    def is_ending(self) -> bool: ...

    def pause(self, seconds: float) -> None:
        """Wait that long, or until the leadership is ending."""


def supervise(supervisor: Supervisor, handler: Handler[R]) -> tuple[R] | None:
    """Call the handler until it returns its result; None if it is given up or interrupted."""
    try:
        while True:
            try:
                if not handler.begin():
                    return None
                run = supervisor.begin()
                try:
                    result = handler.call(run)
                except BaseException as error:  # SystemExit would end a handler's thread silently
                    pause = supervisor.end(run, error)
                    pass_on_signal(error)
                else:
                    pause = supervisor.end(run, None)
                    if pause is None and not handler.is_ending():
                        return (result,)
            finally:
                handler.finish()
            if pause is None:
                return None
            handler.pause(pause)
    finally:
        supervisor.leave()


class ThreadHost(ElectionHost[Threads], Generic[R]):
    """The `Host` and `Handler` of a function that takes a leadership."""

    def __init__(
        self, wait: Threads, scope: Scope, fn: Callable[[Leadership], R], token: Token | None = None
    ) -> None:
        super().__init__(wait, scope, token)
        self._fn = fn
        self._leadership: Leadership | None = None

    def call(self, run: Run) -> R:
        assert self.token is not None
        leadership = self._leadership
        # A restart after an error gets the same object, on which programs may keep state.
        if leadership is None or leadership._is_aborted() or leadership._token != self.token:
            leadership = self._leadership = Leadership(self._wait, self.token)
        leadership._run = run
        self._work.leadership = leadership
        with db_connections.checked():
            result = report_unstarted(self._wait.life.name, self._fn, self._fn(leadership))
        self._returned(run)
        return result

    def pause(self, seconds: float) -> None:
        self._wait.until(self.is_ending, seconds)

    def later(self, seconds: float, call: Callable[[], None]) -> Callable[[], None]:
        # If the next timer gets no thread, the guard repeats the call in this one.
        guard = Guard(f"{self.scope.what}: supervising it")
        run = contextvars.copy_context().run  # so that `current` names the work in the log
        # Under gevent on Windows, a timer below a millisecond gives a warning.
        timer = threading.Timer(max(seconds, 0.001), run, (guard.run, call))
        timer.name, timer.daemon = f"interrex-supervisor-{self._wait.life.name}", True
        try:
            timer.start()
        except RuntimeError as error:
            raise _NoTimerError(*error.args) from error
        return timer.cancel

    def abort(self) -> None:
        self._wait.wake()


def run_with_timeout(wait: Threads, fn: Callable[[Leadership], R], timeout: float) -> R | None:
    """`Election.run` with a ``progress_timeout``."""
    life, host = wait.life, ThreadHost(wait, Scope(wait, "the function of run()", name_of(fn)), fn)
    supervisor = Supervisor(election_policy(life, Policy(restarts_errors=False), timeout), host)
    guard = Guard(f"{host.scope.what}: supervising it")
    while token := wait.until_elected(life.handle.leads):
        host.token = token
        try:
            done = supervise(supervisor, host)
        except _NoTimerError as error:
            host.pause(guard.failed(error))
            continue
        except BaseException as error:
            host.abandon(error)
            raise
        if done is not None:
            host.scope.resign()
            wait.until_over(token)
            return done[0]
    return None
