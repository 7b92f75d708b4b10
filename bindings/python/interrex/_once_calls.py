"""`run_once`, `jobs` and `reset_job`, for threads and for asyncio."""

from __future__ import annotations

import inspect
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, Generic, Literal, TypeVar

from interrex._lead import Leadership
from interrex._life import Life
from interrex._once import Call, JobRecord, Mode, Once, Overlap, records
from interrex._threads import Threads
from interrex._types import Token
from interrex._work import Work, running_here

if TYPE_CHECKING:  # asyncio is loaded by those who use it
    from interrex import _lead_aio
    from interrex._tasks import Tasks

L = TypeVar("L", covariant=True)
R = TypeVar("R")

_NO_LOOP = "run_once can't await a coroutine here: use interrex.aio"
_LEDGER_GRACE_S = 30.0
_READ = Once("", mode=Mode.READ, grace=_LEDGER_GRACE_S)


@dataclass(frozen=True, slots=True)
class JobRun(Generic[L]):
    """The argument of the function passed to `run_once`."""

    leadership: L
    tick: int
    attempt: int
    """1, and one more each time ``retry`` runs the tick again."""


@dataclass(frozen=True, slots=True)
class Ran(Generic[R]):
    """The tick was run here, and its function returned ``value``."""

    value: R


def _check_function(fn: object) -> None:
    if not callable(fn) or inspect.isgeneratorfunction(fn) or inspect.isasyncgenfunction(fn):
        raise TypeError(f"run_once takes a function that does its work when called, not {fn!r}")


def _finished(value: R) -> R:
    """Refuse a coroutine as a result: its tick would be recorded as done before it began."""
    if inspect.iscoroutine(value):
        value.close()
        raise TypeError(_NO_LOOP)
    return value


class _Jobs:
    _life: Life

    @property
    def job_conflict(self) -> str | None:
        """Why a job cannot run, while the candidates schedule different jobs; else None."""
        return self._life.handle.job_conflict()

    def _on_not_leader(self) -> None:
        """Note that a run may now quit early; the C module calls this from `is_leader`."""
        for work in running_here():
            work.note_end_seen()


class ThreadJobs(_Jobs):
    """The job ledger's calls of `interrex.Election`."""

    _wait: Threads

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
    ) -> Ran[R] | None:
        """Run one tick of a job once among all members, each of which makes the same call.

        The leader records the tick and calls ``fn`` as leader work. A standby waits until the tick
        is recorded, and runs it if it is elected first.

        Parameters
        ----------
        job : str
            Its name, the same on every member.
        tick : int
            Grows from run to run; normally the scheduled time in Unix milliseconds.
        fn : callable
            Takes a `JobRun`. Its exceptions are recorded, and propagate.
        retry : bool, default False
            False: the tick starts at most once. True: it is run until an attempt has finished.
        grace : float, default 60
            Seconds to wait for any member to run it.
        next : int, optional
            The following tick. With it, a gap is reported even if no member was running.
        overlap : {"allow", "skip", "wait"}, default "allow"
            What becomes of the tick while the job is running, here or on any other member.

        Returns
        -------
        Ran or None
            None where ``fn`` was not called.

        Raises
        ------
        ElectionTimeout
            No member ran it within ``grace``.
        InterrexError
            With the code ``"STOPPED"``, ``"FULL"`` or ``"UNSUPPORTED"``.
        """
        once = Once(job, tick, grace, retry, next=next, overlap=Overlap.named(overlap))
        _check_function(fn)
        if inspect.iscoroutinefunction(fn):
            raise TypeError(_NO_LOOP)
        while True:
            call = Call(self._wait.life, once)
            try:
                ran = self._attempt(call, fn)
            except Exception as error:
                if call.is_for_another_owner(error):
                    return None
                if not (retry and call.was_interrupted and call.has_started):
                    raise
            else:
                if not (retry and call.was_interrupted):
                    return ran

    def jobs(self) -> list[JobRecord]:
        """Return the last run of every job in the ledger."""
        self._wait.request(Call(self._wait.life, _READ).request, None)
        return records(self._wait.life)

    def reset_job(self, job: str) -> None:
        """Delete the record of ``job``, so that any tick can run again. Any member may."""
        once = Once(job, mode=Mode.RESET, grace=_LEDGER_GRACE_S)
        self._wait.request(Call(self._wait.life, once).request, None)

    def _attempt(self, call: Call, fn: Callable[[JobRun[Leadership]], R]) -> Ran[R] | None:
        try:
            pending = self._wait.ask(call.request)
            self._wait.until(lambda: pending.settled)
            granted = call.granted(pending)
            if granted is None:
                return None
            run = JobRun(Leadership(self._wait, granted[0]), call.once.tick, granted[1])
            call.leadership = run.leadership
            return Ran(call.run(lambda: _finished(fn(run))))
        finally:
            call.end()


class TaskJobs(_Jobs):
    """The job ledger's calls of `interrex.aio.Election`."""

    _wait: Tasks

    if TYPE_CHECKING:

        async def _guard(
            self, token: Token, work: Work, make: Callable[[], Awaitable[Any]]
        ) -> Any: ...

    async def run_once(
        self,
        job: str,
        tick: int,
        fn: Callable[[JobRun[_lead_aio.Leadership]], Awaitable[R]],
        retry: bool = False,
        grace: float = 60.0,
        *,
        next: int = 0,
        overlap: Literal["allow", "skip", "wait"] = "allow",
    ) -> Ran[R] | None:
        """Run one ``tick`` of a ``job`` once among all members, by awaiting ``fn``.

        ``retry``, ``grace``, ``next``, ``overlap`` and the result are as in
        `interrex.Election.run_once`. A run is cancelled when the leadership is lost. Without
        ``retry`` that raises LeadershipLost.
        """
        once = Once(job, tick, grace, retry, next=next, overlap=Overlap.named(overlap))
        _check_function(fn)
        while True:
            call = Call(self._wait.life, once)
            try:
                ran = await self._attempt(call, fn)
            except Exception as error:
                if call.is_for_another_owner(error):
                    return None
                if not (retry and call.was_interrupted and call.has_started):
                    raise
            else:
                if not (retry and call.was_interrupted):
                    return ran

    async def jobs(self) -> list[JobRecord]:
        """Return the last run of every job in the ledger."""
        await self._wait.request(Call(self._wait.life, _READ).request, None)
        return records(self._wait.life)

    async def reset_job(self, job: str) -> None:
        """Delete the record of ``job``, so that any tick can run again. Any member may."""
        once = Once(job, mode=Mode.RESET, grace=_LEDGER_GRACE_S)
        await self._wait.request(Call(self._wait.life, once).request, None)

    async def _attempt(
        self, call: Call, fn: Callable[[JobRun[_lead_aio.Leadership]], Awaitable[R]]
    ) -> Ran[R] | None:
        from interrex._lead_aio import Leadership

        try:
            self._wait.bind()
            pending = self._wait.ask(call.request)
            await self._wait.until(lambda: pending.settled)
            granted = call.granted(pending)
            if granted is None:
                return None
            run = JobRun(Leadership(self._wait, granted[0]), call.once.tick, granted[1])
            call.leadership = run.leadership
            return Ran(await self._guard(granted[0], call, lambda: call.await_run(lambda: fn(run))))
        finally:
            call.end()
