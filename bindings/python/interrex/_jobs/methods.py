"""`run_once`, `jobs` and the changes to a job's record, for threads and for asyncio."""

from __future__ import annotations

import contextlib
import contextvars
import functools
import inspect
from collections.abc import Awaitable, Callable
from datetime import datetime, timedelta
from typing import TYPE_CHECKING, Any, Literal, TypeVar

from interrex._common import db_connections
from interrex._common.background import spawn
from interrex._common.signals import failing_on_exit
from interrex._common.wrappers import finished, report_unstarted
from interrex._errors import InterrexError
from interrex._jobs.attempts import Attempts, Unattended
from interrex._jobs.kept import Kept
from interrex._jobs.once import Call, Once, end_of_pause, records
from interrex._jobs.options import job_options
from interrex._member.halting import (
    halting,
    halting_async,
    halting_async_outermost,
    halting_outermost,
)
from interrex._member.lead import Leadership
from interrex._member.life import Life
from interrex._member.requests import Pending
from interrex._member.threads import Threads
from interrex._member.work import Work, note_watching_drain
from interrex._once import JobRecord, Mode
from interrex._once_calls import JobRun, Ran
from interrex._problems import Problem, hides_problems, is_cut_off, known_problems
from interrex._types import Token

if TYPE_CHECKING:  # asyncio is loaded by those who use it
    from interrex._member import lead_aio
    from interrex._member.tasks import Tasks

R = TypeVar("R")

_NO_LOOP = "run_once can't await a coroutine here: use interrex.aio"
_LEDGER_GRACE_S = 30.0
_READ = Once("", mode=Mode.READ, grace=_LEDGER_GRACE_S)
# It follows the ledger for longer than a monitor's interval, so that its calls share one reading.
_READ_BRIEFLY = Once("", mode=Mode.READ, grace=_LEDGER_GRACE_S, time_limit=300)


def follow_ledger(life: Life) -> None:
    """Begin to follow the job ledger. This neither waits nor fails."""
    with contextlib.suppress(InterrexError):
        _READ_BRIEFLY.send(life)


def check_function(fn: object, caller: str = "run_once") -> None:
    if not callable(fn) or inspect.isgeneratorfunction(fn) or inspect.isasyncgenfunction(fn):
        raise TypeError(f"{caller} takes a function that does its work when called, not {fn!r}")


def _raise(error: Exception, _run: object) -> None:
    raise error


class _Jobs:
    _life: Life

    @property
    def job_conflict(self) -> str | None:
        """Why work cannot run, while candidates differ in jobs or supervised work; else None."""
        return self._life.handle.job_conflict()

    def _on_not_leader(self) -> None:
        """Note that a run may now quit early; the C module calls this from `is_leader`."""
        note_watching_drain()

    def _edit(self, job: str, mode: Mode, until: object = None) -> Call:
        return Call(self._life, Once(job, end_of_pause(until), grace=_LEDGER_GRACE_S, mode=mode))

    def _start_earlier(self) -> None:
        """Start the kept calls before this one, so that ticks start oldest first."""
        if kept_calls := self._life.kept_calls():
            kept_calls.start_granted()

    def _keep(self, once: Once, fn: Callable[..., Any]) -> None:
        if kept_calls := self._life.kept_calls():
            kept_calls.keep(self, once, fn)

    def _attempts(
        self, once: Once, fn: Callable[..., Any], unattended: Unattended | None
    ) -> Attempts:
        self._life.handle.note_use()
        return Attempts(self._life, once, lambda: self._keep(once, fn), unattended)

    def _unattended(self, kept: Kept) -> Unattended:
        def log(call: Call, error: BaseException) -> None:
            """Report a kept call's error as the group's."""
            if call.ending_with(error).is_logged and (kept_calls := self._life.kept_calls()):
                kept_calls.failed(self._life.index, kept.once, error)

        return Unattended(kept.call, kept.pending, log)


class ThreadJobs(_Jobs):
    """The job ledger's calls of `interrex.Election`."""

    _wait: Threads

    @halting_outermost
    def run_once(
        self,
        job: str,
        tick: int,
        fn: Callable[[JobRun[Leadership]], R],
        retry: bool = False,
        grace: float = 60.0,
        *,
        next: int = 0,
        overlap: Literal["allow", "skip", "wait"] = "allow",
        attempts: int | None = None,
        retry_delay: float | timedelta = 1.0,
        time_limit: float | timedelta | None = None,
    ) -> Ran[R] | None:
        """Run one tick of a job once among all members, each of which makes the same call.

        The leader records the tick and calls ``fn`` as leader work. A standby waits until the tick
        is recorded, and runs it if it is elected first. For a partition that is elsewhere the call
        returns at once; the tick runs in the background if the partition comes within ``grace``.

        Parameters
        ----------
        job : str
            Its name, the same on every member.
        tick : int
            Grows from run to run; normally the scheduled time in Unix milliseconds.
        fn : callable
            Takes a `JobRun`. Its exceptions are recorded, and propagate.
        retry : bool, default False
            False: the tick starts at most once. True: an interrupted run is repeated, until five
            runners have died.
        grace : float, default 60
            Seconds to wait for any member to run it.
        next : int, optional
            The following tick. With it, a gap is reported even if no member was running.
        overlap : {"allow", "skip", "wait"}, default "allow"
            What becomes of the tick while the job is running, here or on any other member.
        attempts : int, optional
            The most attempts, counting the first. It implies ``retry``, and also repeats a run
            that raises.
        retry_delay : float or timedelta, default 1
            Seconds from the first failure to the next attempt. It doubles up to an hour.
        time_limit : float or timedelta, optional
            Seconds after which an attempt has failed, and its ``leadership.check()`` is false.

        Returns
        -------
        Ran or None
            None where ``fn`` was not called.

        Raises
        ------
        ElectionTimeout
            No member ran it within ``grace``.
        InterrexError
            With the code ``"STOPPED"``, ``"FULL"`` or ``"UNSUPPORTED"``; ``"CANCELLED"`` if the run
            was aborted.
        """
        once = Once(job, tick, next=next, **job_options(locals()))
        check_function(fn)
        if inspect.iscoroutinefunction(fn):
            raise TypeError(_NO_LOOP)
        return self._run_once(once, fn)

    @halting
    def jobs(self) -> list[JobRecord]:
        """Return the last run of every job in the ledger."""
        self._wait.request(Call(self._wait.life, _READ).request, None)
        return records(self._wait.life)

    @halting
    def problems(self) -> list[Problem]:
        """Return what keeps the election's work from getting done; empty when all is well."""
        life = self._wait.life
        try:
            if not is_cut_off(life.handle):
                self._wait.request(Call(life, _READ_BRIEFLY).request, None)
        except InterrexError as error:
            if hides_problems(life.handle, error):
                raise
        return known_problems(life.handle)

    @halting
    def reset_job(self, job: str) -> None:
        """Delete the record of ``job``, so that any tick can run again. Any member may."""
        self._wait.request(self._edit(job, Mode.RESET).request, None)

    @halting
    def pause_job(self, job: str, *, until: datetime | float | None = None) -> None:
        """Let no member start a tick of ``job`` until it is resumed, or until ``until``.

        That is a datetime, or Unix milliseconds. An unknown job raises the code ``"STATE"``.
        """
        self._wait.request(self._edit(job, Mode.PAUSE, until).request, None)

    @halting
    def resume_job(self, job: str) -> None:
        """End the pause of ``job``. Its ticks are not made up."""
        self._wait.request(self._edit(job, Mode.RESUME).request, None)

    @halting
    def abort_job(self, job: str) -> None:
        """Abort the runs of ``job`` on any member, as ``time_limit`` does, and end its attempts."""
        self._wait.request(self._edit(job, Mode.ABORT).request, None)

    def _run_once(
        self,
        once: Once,
        fn: Callable[[JobRun[Leadership]], R],
        unattended: Unattended | None = None,
    ) -> Ran[R] | None:
        attempts = self._attempts(once, fn, unattended)
        while True:
            try:
                with attempts.watching():
                    ran = self._attempt(attempts.call, fn, attempts.pending)
            except BaseException as error:
                if not attempts.handles(error):
                    raise
                ran = None
            if not attempts.continues():
                return ran

    def _run_kept(self, asked: Kept) -> None:
        """Run a kept call that the ledger has answered, in a thread."""
        self._run_in_thread(asked.once, asked.fn, self._unattended(asked))

    def _run_in_thread(self, once: Once, fn: Callable[..., Any], unattended: Unattended) -> None:
        """Start a granted run. Without a thread it fails here, or it would stay open for good."""

        def run() -> None:
            with db_connections.released():
                self._run_once(once, fn, unattended)

        try:
            spawn(f"interrex-job-{self._life.name}", contextvars.copy_context().run, run)
        except RuntimeError as error:
            # This thread serves other runs too, so it must not wait for the next attempt.
            repeat = unattended.repeat or functools.partial(self._keep, once, fn)
            fail = functools.partial(_raise, error)
            self._run_once(once, fail, unattended._replace(repeat=repeat))

    def _attempt(
        self, call: Call, fn: Callable[[JobRun[Leadership]], R], asked: Pending | None
    ) -> Ran[R] | None:
        try:
            pending = asked or self._wait.ask(call.request)
            self._wait.until(lambda: pending.settled)
            if asked is None:
                self._start_earlier()
            granted = call.granted(pending)
            if granted is None:
                return None
            leadership, once = self._wait.leadership(granted[0]), call.once
            run = JobRun(leadership, once.tick, granted[1], call.last_success, once.job)
            call.leadership = run.leadership
            with db_connections.checked():
                value = call.run(lambda: finished(fn(run), _NO_LOOP))
            return Ran(report_unstarted(f"{self._life.name}: the job {call.once.job!r}", fn, value))
        finally:
            call.end()


class TaskJobs(_Jobs):
    """The job ledger's calls of `interrex.aio.Election`."""

    _wait: Tasks

    if TYPE_CHECKING:

        async def _guard(
            self, token: Token, work: Work, make: Callable[[], Awaitable[Any]]
        ) -> Any: ...

    @halting_async_outermost
    async def run_once(
        self,
        job: str,
        tick: int,
        fn: Callable[[JobRun[lead_aio.Leadership]], Awaitable[R]],
        retry: bool = False,
        grace: float = 60.0,
        *,
        next: int = 0,
        overlap: Literal["allow", "skip", "wait"] = "allow",
        attempts: int | None = None,
        retry_delay: float | timedelta = 1.0,
        time_limit: float | timedelta | None = None,
    ) -> Ran[R] | None:
        """Run one ``tick`` of a ``job`` once among all members, by awaiting ``fn``.

        ``retry``, ``grace``, ``next``, ``overlap``, ``attempts``, ``retry_delay``, ``time_limit``
        and the result are as in `interrex.Election.run_once`. A run is cancelled when it is aborted
        or the leadership is lost. Without ``retry`` the latter raises LeadershipLost.
        """
        once = Once(job, tick, next=next, **job_options(locals()))
        check_function(fn)
        return await self._run_once(once, fn)

    @halting_async
    async def jobs(self) -> list[JobRecord]:
        """Return the last run of every job in the ledger."""
        await self._wait.request(Call(self._wait.life, _READ).request, None)
        return records(self._wait.life)

    @halting_async
    async def problems(self) -> list[Problem]:
        """Return what keeps the election's work from getting done; empty when all is well."""
        life = self._wait.life
        try:
            if not is_cut_off(life.handle):
                await self._wait.request(Call(life, _READ_BRIEFLY).request, None)
        except InterrexError as error:
            if hides_problems(life.handle, error):
                raise
        return known_problems(life.handle)

    @halting_async
    async def reset_job(self, job: str) -> None:
        """Delete the record of ``job``, so that any tick can run again. Any member may."""
        await self._wait.request(self._edit(job, Mode.RESET).request, None)

    @halting_async
    async def pause_job(self, job: str, *, until: datetime | float | None = None) -> None:
        """Pause ``job`` on all members. ``until`` is as in `interrex.Election.pause_job`."""
        await self._wait.request(self._edit(job, Mode.PAUSE, until).request, None)

    @halting_async
    async def resume_job(self, job: str) -> None:
        """End the pause of ``job``. Its ticks are not made up."""
        await self._wait.request(self._edit(job, Mode.RESUME).request, None)

    @halting_async
    async def abort_job(self, job: str) -> None:
        """Abort the runs of ``job`` on any member, as ``time_limit`` does, and end its attempts."""
        await self._wait.request(self._edit(job, Mode.ABORT).request, None)

    async def _run_once(
        self,
        once: Once,
        fn: Callable[[JobRun[lead_aio.Leadership]], Awaitable[R]],
        unattended: Unattended | None = None,
    ) -> Ran[R] | None:
        attempts = self._attempts(once, fn, unattended)
        while True:
            try:
                with attempts.watching():
                    ran = await self._attempt(attempts.call, fn, attempts.pending)
            except BaseException as error:
                if not attempts.handles(error):
                    raise
                ran = None
            if not attempts.continues():
                return ran

    def _run_kept(self, asked: Kept) -> None:
        """Run a kept call that the ledger has answered, in a task."""

        async def call(run: object) -> object:
            with failing_on_exit("the job"):
                return await asked.fn(run)

        async def run() -> None:
            await self._run_once(asked.once, call, self._unattended(asked))

        self._wait.spawn(run(), f"interrex-job-{self._life.name}")

    async def _attempt(
        self,
        call: Call,
        fn: Callable[[JobRun[lead_aio.Leadership]], Awaitable[R]],
        asked: Pending | None,
    ) -> Ran[R] | None:
        try:
            self._wait.bind()
            pending = asked or self._wait.ask(call.request)
            await self._wait.until(lambda: pending.settled)
            if asked is None:
                self._start_earlier()
                await self._wait.let_spawned_begin()
            granted = call.granted(pending)
            if granted is None:
                return None
            leadership, once = self._wait.leadership(granted[0]), call.once
            run = JobRun(leadership, once.tick, granted[1], call.last_success, once.job)
            call.leadership = run.leadership
            with db_connections.checked_async():
                value = await self._guard(granted[0], call, lambda: call.await_run(lambda: fn(run)))
            return Ran(value)
        finally:
            call.end()
