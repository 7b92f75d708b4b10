"""`every`, for threads and asyncio: one thread or task keeps the time, and each run has its own."""

from __future__ import annotations

import contextlib
import contextvars
import functools
import inspect
import threading
from collections.abc import Awaitable, Callable
from datetime import timedelta, tzinfo
from typing import TYPE_CHECKING, Any, Literal, TypedDict, Unpack, overload

from interrex._common.background import LOGGER, Guard, spawn
from interrex._common.signals import failing_on_exit
from interrex._common.wrappers import awaited, report_blocking
from interrex._errors import InterrexError, error_for
from interrex._interrex import now
from interrex._jobs.awaited_thread import outlasting_its_thread
from interrex._jobs.methods import TaskJobs, ThreadJobs, check_function
from interrex._jobs.once import Call, Once
from interrex._jobs.options import schedule_options
from interrex._jobs.period_agenda import Agenda
from interrex._jobs.period_plan import Plan
from interrex._jobs.period_turns import Turn
from interrex._jobs.reminder import remind
from interrex._member.lead import Leadership
from interrex._member.life import Life
from interrex._member.threads import Threads
from interrex._once_calls import JobRun

if TYPE_CHECKING:  # asyncio is loaded by those who use it
    from interrex._member import lead_aio
    from interrex._member.tasks import Tasks


class _Options(TypedDict, total=False):
    """The other keywords of `every`, whose overloads require ``retry`` or ``attempts``."""

    overlap: Literal["allow", "skip", "wait"] | None
    catch_up: bool | None
    grace: float | timedelta
    jitter: float | timedelta
    retry_delay: float | timedelta
    time_limit: float | timedelta | None
    time_zone: str | tzinfo | None


def _seconds(value: float | timedelta) -> float:
    return value.total_seconds() if isinstance(value, timedelta) else value


def refuse_stall_limit(election: str, method: str) -> InterrexError:
    text = f"{election}: {method}() cannot be combined with stall_limit, because its "
    text += "thread hides stalls: use interrex.aio, or remove stall_limit"
    return error_for("CONFIG", text, "stall_limit")


def check_unary(fn: Callable[..., object], method: str, argument: str) -> None:
    check_function(fn, method)
    try:
        signature = inspect.signature(fn, follow_wrapped=False)  # a decorator may add arguments
    except TypeError, ValueError:  # some built-in functions have none
        return
    except NameError, AttributeError:  # it evaluates lazy annotations
        return
    try:
        signature.bind(None)
    except TypeError as error:
        raise TypeError(f"{method} calls {fn!r} with one argument, {argument}: {error}") from None


def _failing_on_exit(fn: Callable[[Any], object]) -> Callable[[Any], object]:
    @functools.wraps(fn, updated=())
    def call(run: object) -> object:
        with failing_on_exit("the job"):
            return fn(run)

    return call


class PeriodicJob:
    """A job of `every`, or a poll."""

    def __init__(self, name: str, remove: Callable[[], None]) -> None:
        self.name = name
        self._remove = remove

    def stop(self) -> None:
        """Remove it from this member. A run or pass in progress continues."""
        self._remove()


class Periods:
    """The periodic jobs of one election, which outlast a stop."""

    def __init__(self, life: Life, wait: Threads | Tasks) -> None:
        self._life = life
        self._wait = wait
        self._plans: dict[str, Plan] = {}
        self._added_at_stop: dict[str, int] = {}
        self._agenda: Agenda | None = None
        self._reminder: threading.Timer | None = None
        self._lock = threading.RLock()  # a signal handler may stop a job

    def add(self, plan: Plan) -> PeriodicJob:
        life, job = self._life, plan.once.job
        life.refuse_fork()
        life.handle.note_use()
        if life.partition is not None:
            raise error_for("CONFIG", "a partition's election has no every(): use run_once()")
        life.check_ledger()
        with self._lock:
            # After a stop, an application's next startup adds its jobs again.
            if self._added_at_stop.get(job) == life.stops:
                advice = "stop it first, or use another name"
                raise ValueError(f"every() already has a job named {job!r}: {advice}")
            replaced = self._plans.get(job)
            self._plans[job], self._added_at_stop[job] = plan, life.stops
            if self._reminder is None and life.why_never_leads():
                self._reminder = remind(self._warn_of_no_start)
        if replaced is not None:
            self._changed(replaced)
        self._changed(plan)
        return PeriodicJob(job, lambda: self._remove(plan))

    def new_agenda(self) -> Agenda | None:
        """Return an agenda for the caller to serve, if one is needed and there is none."""
        if not self._plans or self._life.is_ending():
            return None
        with self._lock:
            if self._reminder is not None:
                self._reminder.cancel()
            if self._agenda is not None and not self._agenda.is_over():
                return None
            self._agenda = Agenda(self._life, self._wait, self._plans)
            return self._agenda

    def declare(self, plan: Plan) -> None:
        if self._agenda is not None:
            self._agenda.declare(plan)

    def _warn_of_no_start(self) -> None:
        jobs, why = list(self._plans), self._life.why_never_leads()
        if jobs and why:
            LOGGER.warning('%s: job "%s" cannot run: %s', self._life.name, jobs[0], why)

    def _remove(self, plan: Plan) -> None:
        with self._lock:
            if self._plans.get(plan.once.job) is plan:
                del self._plans[plan.once.job], self._added_at_stop[plan.once.job]
        self._changed(plan)

    def _changed(self, plan: Plan) -> None:
        if self._agenda is not None:
            self._agenda.note_change(plan)
            self._wait.wake()


class ThreadPeriods(ThreadJobs):
    """The periodic jobs of `interrex.Election`."""

    _periods: Periods
    _stalls_without_calls: bool

    @overload
    def every(
        self,
        job: str,
        period: float | timedelta | str,
        fn: Callable[[JobRun[Leadership]], object],
        *,
        retry: bool,
        attempts: None = None,
        **options: Unpack[_Options],
    ) -> PeriodicJob: ...
    @overload
    def every(
        self,
        job: str,
        period: float | timedelta | str,
        fn: Callable[[JobRun[Leadership]], object],
        *,
        attempts: int,
        retry: Literal[True] | None = None,
        **options: Unpack[_Options],
    ) -> PeriodicJob: ...
    def every(
        self,
        job: str,
        period: float | timedelta | str,
        fn: Callable[[JobRun[Leadership]], object],
        *,
        retry: bool | None = None,
        overlap: Literal["allow", "skip", "wait"] | None = None,
        catch_up: bool | None = None,
        grace: float | timedelta = 60.0,
        jitter: float | timedelta = 0.0,
        attempts: int | None = None,
        retry_delay: float | timedelta = 1.0,
        time_limit: float | timedelta | None = None,
        time_zone: str | tzinfo | None = None,
    ) -> PeriodicJob:
        """Run a job on the leader once per period, while the election is started.

        Every member makes the same call, which returns at once. ``grace``, ``attempts`` and
        ``retry_delay`` are as in `run_once`, but ``grace`` may also be a timedelta.

        Parameters
        ----------
        job : str
            Its name, the same on every member.
        period : float, timedelta or str
            Seconds. The job is due at each multiple of it in Unix time. Or a cron expression of
            five fields, or six with the seconds first, which needs the extra ``[cron]``.
        fn : callable
            Takes a `JobRun`, in a thread of its own. Its exceptions are recorded and logged.
        retry : bool
            Whether a run that a deploy or a crash has interrupted is repeated. It is required
            unless ``attempts`` is given. Choose True if the job's work is safe to do twice.
        overlap : {"allow", "skip", "wait"}, default "wait"
            What becomes of a tick that is due during a run on any member.
        catch_up : bool, optional
            Whether the next leader runs the latest missed tick, however late. By default it does if
            the job may be repeated.
        time_limit : float or timedelta, optional
            Seconds after which an attempt is aborted; it may be ``math.inf``. By default, a run
            that holds up ticks is a problem after an hour, and is aborted after a day.
        jitter : float or timedelta, default 0
            Delays all ticks by one offset below this many seconds, the same on every member.
        time_zone : str or ZoneInfo, default UTC
            The IANA time zone of a cron expression, such as "Europe/Vienna".
        """
        grace = _seconds(grace)
        once = Once(job, **schedule_options(locals()))
        check_unary(fn, "every", "the run")
        if inspect.iscoroutinefunction(fn):
            raise TypeError("every can't await a coroutine here: use interrex.aio")
        if self._stalls_without_calls:
            raise refuse_stall_limit(self._life.name, "every")
        added = self._periods.add(
            Plan(self._life.name, once, fn, period, jitter, catch_up, time_zone)
        )
        try:
            self._start_periods()
        except RuntimeError:  # the process is out of threads
            added.stop()
            raise
        return added

    def _start_periods(self) -> None:
        if agenda := self._periods.new_agenda():
            name = f"interrex-every-{self._life.name}"
            try:
                contextvars.Context().run(spawn, name, self._keep_time, agenda)
            except RuntimeError:
                agenda.close()
                raise

    def _keep_time(self, agenda: Agenda) -> None:
        with contextlib.closing(agenda):
            Guard(f"{self._life.name}: scheduling").run(self._start_turns, agenda)

    def _start_turns(self, agenda: Agenda) -> None:
        while not agenda.is_done():
            self._wait.until(agenda.has_work, agenda.sleep_s())
            for turn in agenda.step():
                fn = _failing_on_exit(turn.plan.fn)
                self._run_in_thread(turn.call.once, fn, agenda.unattended(turn))


class TaskPeriods(TaskJobs):
    """The periodic jobs of `interrex.aio.Election`."""

    _periods: Periods

    @overload
    def every(
        self,
        job: str,
        period: float | timedelta | str,
        fn: Callable[[JobRun[lead_aio.Leadership]], Awaitable[object]],
        *,
        retry: bool,
        attempts: None = None,
        **options: Unpack[_Options],
    ) -> PeriodicJob: ...
    @overload
    def every(
        self,
        job: str,
        period: float | timedelta | str,
        fn: Callable[[JobRun[lead_aio.Leadership]], Awaitable[object]],
        *,
        attempts: int,
        retry: Literal[True] | None = None,
        **options: Unpack[_Options],
    ) -> PeriodicJob: ...
    def every(
        self,
        job: str,
        period: float | timedelta | str,
        fn: Callable[[JobRun[lead_aio.Leadership]], Awaitable[object]],
        *,
        retry: bool | None = None,
        overlap: Literal["allow", "skip", "wait"] | None = None,
        catch_up: bool | None = None,
        grace: float | timedelta = 60.0,
        jitter: float | timedelta = 0.0,
        attempts: int | None = None,
        retry_delay: float | timedelta = 1.0,
        time_limit: float | timedelta | None = None,
        time_zone: str | tzinfo | None = None,
    ) -> PeriodicJob:
        """Await ``fn`` on the leader once per ``period``, while the election is started.

        ``job``, ``overlap``, ``retry``, ``catch_up``, ``grace``, ``jitter``, ``attempts``,
        ``retry_delay``, ``time_limit`` and ``time_zone`` are as in `interrex.Election.every`, and
        so is a cron expression. Each run is a task, and is cancelled when the leadership is lost.
        """
        grace = _seconds(grace)
        once = Once(job, **schedule_options(locals()))
        check_unary(fn, "every", "the run")
        if not self._life.is_ending():
            self._wait.bind()
        plan = Plan(self._life.name, once, fn, period, jitter, catch_up, time_zone)
        added = self._periods.add(plan)
        self._start_periods()
        self._periods.declare(plan)  # the caller may block the event loop next
        return added

    def _start_periods(self) -> None:
        if agenda := self._periods.new_agenda():
            # In a new context, because the caller may be inside leader work.
            name = f"interrex-every-{self._life.name}"
            contextvars.Context().run(self._wait.spawn, self._keep_time(agenda), name)

    async def _keep_time(self, agenda: Agenda) -> None:
        with contextlib.closing(agenda):
            await Guard(f"{self._life.name}: scheduling").await_run(self._start_turns, agenda)

    async def _start_turns(self, agenda: Agenda) -> None:
        while not agenda.is_done():
            await self._wait.until(agenda.has_work, agenda.sleep_s())
            for turn in agenda.step():
                self._wait.spawn(self._take_turn(agenda, turn), f"interrex-job-{self._life.name}")

    async def _take_turn(self, agenda: Agenda, turn: Turn) -> None:
        fn = functools.partial(self._call_job, turn.plan, turn.call)
        await self._run_once(turn.call.once, fn, agenda.unattended(turn))

    async def _call_job(self, plan: Plan, call: Call, run: object) -> object:
        """Only a call tells a function that blocks from one that returns a coroutine."""
        with failing_on_exit("the job"):
            began = now()
            result = plan.fn(run)
            if not plan.has_blocked:
                what = f'{self._life.name}: job "{plan.once.job}"'
                plan.has_blocked = report_blocking(what, result, now() - began)
            return await outlasting_its_thread(
                awaited(result), lambda wait: self._is_cancelled(call) and call.end_after(wait)
            )

    def _is_cancelled(self, call: Call) -> bool:
        return any(body.is_cancelled_by_others(call) for body in self._wait.bodies)
