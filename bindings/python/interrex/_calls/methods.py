"""`ask`, `handle` and `run_now`, for threads and for asyncio."""

from __future__ import annotations

import contextlib
import inspect
import threading
from collections.abc import Callable
from datetime import datetime
from typing import TYPE_CHECKING, Any, TypeVar, overload

from interrex._calls import dispatch
from interrex._calls.answering import CallWork
from interrex._calls.ask import Outgoing
from interrex._calls.run_now import run_data
from interrex._common.call_data import RUN_NOW
from interrex._common.option_values import check_text
from interrex._common.wrappers import report_bypassed
from interrex._errors import error_for
from interrex._member.halting import halting, halting_async
from interrex._member.handlers import Handler, Incoming
from interrex._member.life import Life
from interrex._member.process import Waiting
from interrex._member.threads import Threads
from interrex._member.work import Work
from interrex._types import Json

if TYPE_CHECKING:  # asyncio is loaded by those who use it
    from interrex._calls import dispatch_aio
    from interrex._member.tasks import Tasks

ThreadHandler = Callable[[Json, dispatch.Call], Json]
TaskHandler = Callable[[Json, "dispatch_aio.Call"], Json]
T = TypeVar("T", bound=ThreadHandler)
A = TypeVar("A", bound=TaskHandler)


def under_leadership(wait: Waiting, call: Incoming) -> Work | None:
    """Begin a call as work of the leadership that accepted it."""
    if call.token is None:
        return None
    work = CallWork(wait.life, call)
    work.leadership = wait.leadership(call.token)
    work.enter()
    return work


def _checking_order(election: str, name: str, fn: Any, begin: Any) -> Any:
    """Look for decorators above `@handle` at the first call, when they have been applied."""
    first = threading.Lock()

    def begin_checked(wait: Waiting, call: Incoming) -> Any:
        if first.acquire(blocking=False):
            with contextlib.suppress(Exception):  # a lazy proxy may raise on any attribute
                report_bypassed(election, name, fn)
        return begin(wait, call)

    return begin_checked


class Calls:
    """What both surfaces share."""

    _life: Life

    def ask(self, name: str, payload: Json = None, timeout: float = 30.0) -> Any:
        """Run a handler on the leader, at most once, and return its answer.

        The call waits through a failover. If the wait is interrupted or cancelled, so is the call.

        Parameters
        ----------
        name : str
            As the candidates gave it to `handle`, in any language.
        payload : Json, optional
            With the name, at most 65504 bytes of JSON; on PostgreSQL 5869. So is the answer.
        timeout : float, default 30
            Seconds after which the call fails, and its handler is aborted.

        Raises
        ------
        HandlerError
            The handler raised, or its answer is not serializable as JSON.
        NoHandlerError
            The leader has no handler of this name.
        OutcomeUnknownError
            The leader was lost in mid-call, so the handler may have run.
        ElectionTimeout
            No answer came in time; the handler may have run.
        TypeError
            The payload is not serializable as JSON.
        InterrexError
            With the code ``"TOO_LARGE"``, ``"FULL"``, ``"UNSUPPORTED"`` or ``"STOPPED"``.
        """

    def run_now(
        self, job: str, timeout: float = 30.0, *, tick: datetime | int | None = None
    ) -> Any:
        """Start a scheduler's job on the leader, outside its schedule; return once it has started.

        Parameters
        ----------
        job : str
            Its name in `jobs`.
        timeout : float, default 30
            Seconds to wait for the start.
        tick : datetime or int, optional
            A past tick of the job (Unix milliseconds), which the run gets in place of the present.

        Raises
        ------
        NoHandlerError
            The leader does not schedule this job.
        InterrexError
            It is still running and must not overlap (code ``"SKIPPED"``), or as `ask` does.
        """

    def _handle_or_decorate(self, name: str, fn: Any, begin: Any = under_leadership) -> Any:
        check_text("call's name", name)

        def add(fn: Any, begin: Any = begin) -> Callable[[], None]:
            is_generator = inspect.isgeneratorfunction(fn) or inspect.isasyncgenfunction(fn)
            if not callable(fn) or is_generator:
                raise TypeError(f"handle() takes a function that returns its answer, not {fn!r}")
            self._life.refuse_fork()
            return self._add_handler(name, Handler(fn, begin))

        def decorate(fn: Any) -> Any:
            add(fn, _checking_order(self._life.name, name, fn, begin))
            return fn

        return decorate if fn is None else add(fn)

    def _add_handler(self, name: str, handler: Handler) -> Callable[[], None]:
        return self._life.handlers.add(name, handler)


class ThreadCalls(Calls):
    """A part of `interrex.Election`."""

    _wait: Threads
    _stalls_without_calls = False  # any call on the election resets its stall_limit

    @halting
    def ask(self, name: str, payload: Json = None, timeout: float = 30.0) -> Json:
        return Outgoing(self._life, name, payload, timeout).in_thread(self._wait)

    @halting
    def run_now(
        self, job: str, timeout: float = 30.0, *, tick: datetime | int | None = None
    ) -> None:
        self.ask(RUN_NOW, run_data(job, tick), timeout)

    @overload
    def handle(self, name: str) -> Callable[[T], T]: ...

    @overload
    def handle(self, name: str, fn: ThreadHandler) -> Callable[[], None]: ...

    def handle(self, name: str, fn: ThreadHandler | None = None) -> Any:
        """Answer `ask` whenever this member leads; register on every candidate, before the start.

        Each call is leader work, in a thread of its own. A handler that refers to its election
        keeps that open until it is stopped.

        Parameters
        ----------
        name : str
            Names that begin with ``interrex:`` are reserved.
        fn : callable, optional
            Takes the payload and a `Call`, and returns the answer. Its exceptions go to the caller.

        Returns
        -------
        callable
            A function that removes the handler; without ``fn``, a decorator.

        Raises
        ------
        InterrexError
            The name has a handler (code ``"STATE"``).
        ConfigError
            The election has a ``stall_limit``, which needs `interrex.aio` here.
        """
        return self._handle_or_decorate(name, fn)

    def _add_handler(self, name: str, handler: Handler) -> Callable[[], None]:
        if inspect.iscoroutinefunction(handler.fn):
            raise TypeError(dispatch.NO_LOOP)
        if self._stalls_without_calls:
            text = f"{self._life.name}: handle() cannot be combined with stall_limit, because its "
            text += "thread hides stalls: use interrex.aio, or remove stall_limit"
            raise error_for("CONFIG", text, "stall_limit")
        with self._wait.lock:
            if self._life.phase != "stopped":
                dispatch.serve(self._wait)
            return super()._add_handler(name, handler)


class TaskCalls(Calls):
    """A part of `interrex.aio.Election`."""

    _wait: Tasks

    @halting_async
    async def ask(self, name: str, payload: Json = None, timeout: float = 30.0) -> Json:
        return await Outgoing(self._life, name, payload, timeout).in_task(self._wait)

    @halting_async
    async def run_now(
        self, job: str, timeout: float = 30.0, *, tick: datetime | int | None = None
    ) -> None:
        await self.ask(RUN_NOW, run_data(job, tick), timeout)

    @overload
    def handle(self, name: str) -> Callable[[A], A]: ...

    @overload
    def handle(self, name: str, fn: TaskHandler) -> Callable[[], None]: ...

    def handle(self, name: str, fn: TaskHandler | None = None) -> Any:
        """Answer `ask` whenever this member leads, by awaiting ``fn(payload, call)`` in a task.

        ``name`` and the result are as in `interrex.Election.handle`. The task is cancelled when the
        caller cancels or times out, or the leadership is lost. A plain function runs on the loop.
        """
        return self._handle_or_decorate(name, fn)
