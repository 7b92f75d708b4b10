"""APScheduler 3: each run time of a job is run once among all members, as leader work.

Every member runs a scheduler. With jobs in memory, each asks the job ledger for every run time, so
a standby has the ones of a failover waiting. A job store that the members share is processed only
by the leader, and a job stays due there until its run is recorded. A standby asks for such a job
only when it is overdue, in case the leader has no scheduler.
"""

from __future__ import annotations

import contextlib
import functools
import weakref
from collections.abc import Callable, Iterable, Mapping
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from typing import Any, TypeVar

from interrex._calls.run_now import Offer, RunRequest
from interrex._common.background import LOGGER
from interrex._errors import InterrexError
from interrex._jobs.once import Once, records
from interrex._member.base import BaseElection
from interrex._once import Mode

try:
    from apscheduler import events
    from apscheduler.executors.base import BaseExecutor
    from apscheduler.executors.pool import ProcessPoolExecutor
    from apscheduler.jobstores.base import BaseJobStore
    from apscheduler.schedulers.base import STATE_PAUSED, STATE_RUNNING, STATE_STOPPED
except ImportError as error:
    raise ImportError(
        "interrex.apscheduler needs APScheduler 3: pip install 'interrex[apscheduler]'; "
        "with APScheduler 4 decorate the jobs with @election.leader_only()"
    ) from error

from interrex._apscheduler.fallback import EXTRA_GRACE_S
from interrex._apscheduler.internals import check_executor, check_scheduler, check_store
from interrex._apscheduler.policy import (
    DEFAULTS,
    PREFIX,
    RANDOM_ID,
    Options,
    Policy,
    limits,
    selection,
)
from interrex._apscheduler.recovery import Recovery
from interrex._apscheduler.reporting import reporting
from interrex._apscheduler.run import JobView, Run
from interrex._apscheduler.runs import Runs
from interrex._apscheduler.schedule import Schedule, is_shared, peek
from interrex._apscheduler.ticks import SAME_START_S, Ticks, to_ms

__all__ = ["gate"]

Scheduler = TypeVar("Scheduler")

# Well within any misfire_grace_time, for a job that another member adds for right now.
_LOOK_UP = timedelta(seconds=0.5)
_SWEEP = timedelta(seconds=60)
_KEEP_MS = 120_000  # a standby may still ask for a tick during its grace period
_BACKLOG_MAX = 100  # run times of one job that stay in a shared store; earlier ones wait in memory
_OVERDUE = timedelta(seconds=0.5)  # a leader with a scheduler has looked by then
_JOB_CHANGED = events.EVENT_JOB_ADDED | events.EVENT_JOB_MODIFIED | events.EVENT_JOB_REMOVED
_ALL_CHANGED = (
    events.EVENT_SCHEDULER_STARTED
    | events.EVENT_SCHEDULER_RESUMED
    | events.EVENT_JOBSTORE_ADDED
    | events.EVENT_JOBSTORE_REMOVED
    | events.EVENT_ALL_JOBS_REMOVED
)
_RUN_ENDED = events.EVENT_JOB_EXECUTED | events.EVENT_JOB_ERROR | events.EVENT_JOB_MISSED


def gate(
    scheduler: Scheduler,
    election: BaseElection,
    *,
    local: bool | Iterable[str] = False,
    retry: bool | Iterable[str] = False,
    catch_up: bool | Iterable[str] = False,
    attempts: int | Mapping[str, int] | None = None,
    retry_delay: float | Mapping[str, float] | None = None,
    time_limit: float | Mapping[str, float] | None = None,
) -> Scheduler:
    """Let the jobs of a scheduler run only where this member leads; return the scheduler.

    A ``misfire_grace_time`` of 1, which is APScheduler's default, counts as 60, so that a failover
    or a deploy drops no run. Local jobs keep it, and so do one-off jobs that are added to the
    memory store of a running scheduler.

    Parameters
    ----------
    scheduler : apscheduler.schedulers.base.BaseScheduler
        Not started yet. Gating it again with the same election has no effect.
    election : interrex.Election or interrex.aio.Election
        The caller starts and stops it.
    local : bool or list of str
        The ids of the jobs in memory that run in every process, as without the gate. Here and
        below, ``*`` in an id matches any text, and True means all jobs.
    retry : bool or list of str
        The jobs whose interrupted run is run again by the next leader.
    catch_up : bool or list of str
        The jobs whose latest missed run time is run, however late it is.
    attempts, retry_delay, time_limit : number or dict, optional
        As in `interrex.Election.run_once`: one value for all jobs, or a value for each id.

    Raises
    ------
    TypeError
        The scheduler runs jobs in separate processes, which cannot check leadership. Its
        ``add_executor`` and ``configure`` refuse a process pool in the same way from now on.
    """
    options = Options(
        selection("local", local),
        selection("retry", retry),
        selection("catch_up", catch_up),
        limits(attempts=attempts, retry_delay=retry_delay, time_limit=time_limit),
    )
    made: Any = scheduler
    known = getattr(made, "_interrex_election", None)
    if known is not None and known._life is election._life:  # either may be a proxy
        if options not in (DEFAULTS, made._interrex_options):
            raise ValueError("the scheduler is already gated with other options: gate it once")
        return scheduler
    if made.running:
        raise RuntimeError(
            "gate a scheduler before it is started: its jobs are already running on every instance"
        )
    if known is not None:
        LOGGER.error(
            "%s: the scheduler is already gated by %s, so its jobs run only while this process "
            "leads both: use one scheduler for each election",
            election.name,
            known.name,
        )
    check_scheduler(made)
    election._life.check_ledger()
    election._handle.note_use()
    _Gate(made, election, Policy(options))
    made._interrex_election, made._interrex_options = election, options
    return scheduler


def _is_overdue(time: datetime | None, now: datetime) -> bool:
    return time is not None and time <= now - _OVERDUE


class _Gate:
    """What is changed of one scheduler. Its runs are guarded by the scheduler's lock of stores."""

    def __init__(self, scheduler: Any, election: BaseElection, policy: Policy) -> None:
        self._scheduler = scheduler
        self._election = election
        self._policy = policy
        self._local: set[str] = set()  # ids of the local jobs submitted in this pass
        self._ticks = Ticks(policy)
        self._runs = Runs(election, self._wake)
        self._held: dict[str, Run] = {}  # due in a shared store, by job id
        self._backlogs: dict[str, datetime] = {}  # the last run time that such a job catches up on
        self._recovery = Recovery(election._wait, self._ticks, self._runs, self._bind)
        self._schedule = Schedule(election._life, self._ticks, self._runs, self._recovery)
        self._offer = Offer(election._life, self._find, self._wake)
        self._submits: dict[Any, Any] = {}  # each executor's own `submit_job`
        self._now = datetime.fromtimestamp(0, UTC)  # when the scheduler last looked for due jobs
        self._swept = self._now
        self._led = False  # at that time
        self._over: set[str] = set()  # at the last sweep; the application may yet add them
        self._gated: weakref.WeakSet[Any] = weakref.WeakSet()  # `configure` may add one again
        for executor in scheduler._executors.values():
            self._gate_once(self._gate_executor, executor)
        for store in scheduler._jobstores.values():
            self._gate_once(self._gate_store, store)
        self._gate_additions()
        scheduler._real_add_job = functools.partial(self._add_job, scheduler._real_add_job)
        scheduler._process_jobs = functools.partial(self._process, scheduler._process_jobs)
        self._dispatch, scheduler._dispatch_event = scheduler._dispatch_event, self._pass_on
        scheduler.add_listener(self._hear)

    def _gate_additions(self) -> None:
        """Gate executors and stores before the scheduler has them, also for `configure`.

        A listener would come too late for a running scheduler, and what it raises is only logged.
        """
        scheduler = self._scheduler
        add_executor, add_jobstore = scheduler.add_executor, scheduler.add_jobstore

        @functools.wraps(add_executor)
        def add_gated_executor(executor: Any, alias: str = "default", **options: Any) -> None:
            if isinstance(executor, str):
                executor = scheduler._create_plugin_instance("executor", executor, options)
            if isinstance(executor, BaseExecutor):  # the scheduler refuses anything else
                self._gate_once(self._gate_executor, executor)
            add_executor(executor, alias, **options)

        @functools.wraps(add_jobstore)
        def add_gated_jobstore(jobstore: Any, alias: str = "default", **options: Any) -> None:
            if isinstance(jobstore, str):
                jobstore = scheduler._create_plugin_instance("jobstore", jobstore, options)
            if isinstance(jobstore, BaseJobStore):
                self._gate_once(self._gate_store, jobstore)
            add_jobstore(jobstore, alias, **options)

        scheduler.add_executor, scheduler.add_jobstore = add_gated_executor, add_gated_jobstore

    def _add_job(self, add: Any, job: Any, alias: str, replace_existing: bool) -> None:
        store = self._scheduler._lookup_jobstore(alias)
        if is_shared(store) or replace_existing or not store.lookup_job(job.id):
            is_running, leads = self._scheduler.running, self._election.is_leader
            self._policy.add(job, shared=is_shared(store), is_running=is_running, leads=leads)
        add(job, alias, replace_existing)

    def _gate_once(self, gate_part: Callable[[Any], None], part: Any) -> None:
        if part not in self._gated:
            gate_part(part)
            self._gated.add(part)

    def _pass_on(self, event: Any) -> None:
        # What the scheduler takes for submitted has only begun to wait for the ledger.
        if event.code != events.EVENT_JOB_SUBMITTED or event.job_id in self._local:
            self._dispatch(event)

    def _wake(self) -> None:
        # A scheduler that is shutting down may have lost its event loop already.
        with contextlib.suppress(RuntimeError, AttributeError):
            if self._scheduler.running:
                self._scheduler.wakeup()

    def _hear(self, event: Any) -> None:
        if event.code & _JOB_CHANGED:
            self._schedule.changed.add(event.job_id)
            if event.code == events.EVENT_JOB_REMOVED:
                self._backlogs.pop(event.job_id, None)
        elif event.code & _ALL_CHANGED:
            self._schedule.renew()
            if event.code == events.EVENT_SCHEDULER_STARTED:
                self._policy.started()
                self._offer.open()
        elif event.code & _RUN_ENDED:
            is_misfire = event.code == events.EVENT_JOB_MISSED
            self._runs.ended(event.job_id, event.scheduled_run_time, is_misfire=is_misfire)
        elif event.code == events.EVENT_SCHEDULER_SHUTDOWN:
            with self._scheduler._jobstores_lock:
                self._offer.close()
                self._runs.shut_down()
                self._withdraw_held()
                self._schedule.leave()

    def _process(self, process_jobs: Any) -> float:
        seconds = None
        self._local.clear()
        try:
            self._declare()
            self._advance()  # first: a run that is answered must not be coalesced with the next
            seconds = process_jobs()
            self._advance()
            self._sweep()
            for warning in self._policy.warnings(self._scheduler.get_jobs):
                LOGGER.warning("%s: %s", self._election.name, warning)
        except Exception as error:  # it would end the scheduler's thread, but not the leadership
            self._election._life.report(error, "scheduler", "apscheduler")
            LOGGER.exception("%s: the scheduler failed; retrying", self._election.name)
        return min(_LOOK_UP.total_seconds(), float("inf") if seconds is None else seconds)

    def _advance(self) -> None:
        with self._scheduler._jobstores_lock:
            if self._scheduler.state == STATE_STOPPED:
                return
            if self._scheduler.state == STATE_PAUSED:
                self._runs.pause()
                self._withdraw_held()
                self._schedule.withdraw_all()
            for request, job in self._offer.take():
                self._run_manually(request, job)
            with self._recovery.serving(self._schedule.new):
                submitted, skipped = self._runs.advance()
        for run in submitted:
            self._tell(events.EVENT_JOB_SUBMITTED, run)
        for run in skipped:  # to the logger that APScheduler reports this to
            text = 'Job "%s" is skipped at %s: it is still running (max_instances=%d)'
            self._scheduler._logger.warning(text, run.job, run.time, run.job.max_instances)
            self._tell(events.EVENT_JOB_MAX_INSTANCES, run)

    def _withdraw_held(self) -> None:
        while self._held:
            self._held.popitem()[1].withdraw()

    def _find(self, name: str) -> Any:
        """Return the job that has this name in the ledger, or None."""
        ids = [job_id for job_id, known in self._schedule.names.copy().items() if known == name]
        if name.startswith(PREFIX):
            ids.append(name.removeprefix(PREFIX))
        jobs = map(self._scheduler.get_job, ids)
        return next((job for job in jobs if job and not self._is_local(job)), None)

    def _bind(self, run: Run) -> None:
        run.executor = self._scheduler._lookup_executor(run.job.executor)
        run.submit = self._submits[run.executor]

    def _run_manually(self, request: RunRequest, job: Any) -> None:
        run = self._schedule.manual_run(job, request.tick, shared=self._is_shared(job))
        try:
            self._bind(run)
        except KeyError as error:
            request.fail(error)
            return
        run.is_overrun = self._runs.is_busy(run.executor, job)
        self._runs.add_manual(request, run)

    def _tell(self, code: int, run: Run) -> None:
        job = run.job
        self._dispatch(events.JobSubmissionEvent(code, job.id, job._jobstore_alias, [run.time]))

    def _declare(self) -> None:
        """Tell the ledger of the jobs that have changed."""
        with self._scheduler._jobstores_lock:
            if self._scheduler.state == STATE_RUNNING:
                self._schedule.update(self._scheduler._jobstores.values())

    def _gate_executor(self, executor: Any) -> None:
        if isinstance(executor, ProcessPoolExecutor):
            raise TypeError(
                f"{self._election.name}: a job in a separate process cannot be leader work: use "
                "a thread pool or asyncio executor for this scheduler"
            )
        check_executor(executor)
        submit = self._submits[executor] = executor.submit_job

        @functools.wraps(submit)
        def submit_job(job: Any, run_times: list[datetime]) -> None:
            if self._is_local(job):
                self._local.add(job.id)
                submit(self._reporting(job), run_times)
                return
            held = self._held.pop(job.id, None)
            is_overrun = held is None and self._runs.is_overrun(executor, job)
            if held is not None:
                self._leave_due(held, run_times)
            first = held or self._run_of(job, run_times[0])
            # A deposed leader's last write may have set the store back behind the recorded time.
            # It may also have moved the store on, to a time that the ledger has not been asked for.
            stands_for_it = job.coalesce and (first.is_granted or first.is_unrecorded)
            if first.time < run_times[0] and not stands_for_it:
                later = run_times
            else:
                first.time, later = max(first.time, run_times[0]), run_times[1:]
            first.job = job
            for run in (first, *(self._run_of(job, time, is_late=True) for time in later)):
                run.executor, run.submit, run.is_overrun = executor, submit, is_overrun
                self._runs.add(run)

        executor.submit_job = submit_job

    def _reporting(self, job: Any) -> Any:
        """Return a local job, with a function that calls ``on_error`` if there is one."""
        life = self._election._life
        if life.on_error is None:
            return job
        name = PREFIX + (job.name if RANDOM_ID.fullmatch(job.id) else job.id)
        view = JobView(job, reporting(life, name, job.func))
        view.max_instances = job.max_instances
        return view

    def _leave_due(self, held: Run, run_times: list[datetime]) -> None:
        """Keep later run times in the shared store, where a successor finds them.

        The scheduler goes on from the last time of this list, and computes the rest anew each time.
        """
        end = self._backlogs.pop(held.job.id, run_times[-1] if run_times[1:] else None)
        if end is not None and run_times[0] <= end:
            self._backlogs[held.job.id], held.is_late = end, True
        if run_times[1:]:
            excess = len(run_times) - _BACKLOG_MAX if self._election.is_leader() else 0
            del run_times[max(excess, 1) :]
            self._wake()

    def _is_shared(self, job: Any) -> bool:
        return is_shared(self._scheduler._jobstores.get(job._jobstore_alias))

    def _is_local(self, job: Any) -> bool:
        return self._policy.is_local(job, shared=self._is_shared(job))

    def _run_of(self, job: Any, time: datetime, *, is_late: bool = False) -> Run:
        once, lag = self._ticks.request(job, time, shared=self._is_shared(job))
        self._schedule.names[job.id] = once.job
        if self._scheduler.state == STATE_RUNNING:
            self._recovery.declare(job, shared=self._is_shared(job))
        stands_by = not self._election.is_leader()
        run = Run(job, once, time, is_late or stands_by, lag if stands_by else 0.0)
        run.catches_up = self._policy.catches_up(job, shared=self._is_shared(job))
        if time == self._policy.start_time(job):  # waiting for the first election is no misfire
            run.is_at_start, run.lag = True, max(run.lag, SAME_START_S)
        late_by = self._now.timestamp() - time.timestamp()
        run.due -= late_by
        is_on_time = late_by <= (job.misfire_grace_time or late_by)
        run.is_strict = self._policy.may_be_own(job)
        run.may_be_own = is_on_time and run.is_strict
        run.is_requested = run.may_be_own and self._policy.is_requested(job)
        if run.may_be_own and not (run.is_at_start or self._policy.may_be_reloaded(job)):
            run.has_fallback, run.once = True, replace(once, grace=once.grace + EXTRA_GRACE_S)
        return run

    def _gate_store(self, store: Any) -> None:
        check_store(store)
        get_due_jobs, get_next_run_time = store.get_due_jobs, store.get_next_run_time
        shared = is_shared(store)

        @functools.wraps(get_due_jobs)
        def due_jobs(now: datetime) -> Any:
            self._now = now
            if not shared:
                return get_due_jobs(now)
            if self._scheduler.state == STATE_STOPPED:  # its thread looks once more before it ends
                return []
            life = self._election._life
            if life.why_never_leads() and not life.has_warned() and (skipped := get_due_jobs(now)):
                life.warn_skipped(skipped[0])
            due = []
            if self._election.is_leader():
                due = get_due_jobs(now)
            elif self._held or (self._follows() and _is_overdue(get_next_run_time(), now)):
                due = peek(store, lambda: get_due_jobs(now))
            ids = {job.id for job in due}
            for job_id, run in list(self._held.items()):
                if (
                    job_id not in ids
                    and self._scheduler._jobstores.get(run.job._jobstore_alias) is store
                ):
                    self._held.pop(job_id).withdraw()
            return [job for job in due if self._is_ready(job, now)]

        @functools.wraps(get_next_run_time)
        def next_run_time() -> Any:
            if not shared:
                return get_next_run_time()
            due = get_next_run_time() if self._election.is_leader() else None
            return due if due is not None and due > self._now else self._now + _LOOK_UP

        store.get_due_jobs, store.get_next_run_time = due_jobs, next_run_time

    def _follows(self) -> bool:
        life = self._election._life
        return not life.why_never_leads() and life.status().leader is not None

    def _is_ready(self, job: Any, now: datetime) -> bool:
        """Whether a due job of a shared store may move on: the ledger has answered for it."""
        run, leads = self._held.get(job.id), self._election.is_leader()
        if run is None:
            if not (leads or (self._follows() and _is_overdue(job.next_run_time, now))):
                return False
            executor = self._scheduler._executors.get(job.executor)
            if executor is None or self._runs.is_overrun(executor, job):
                return leads  # APScheduler reports the one, and the ledger skips the other
            if self._runs.is_behind(job.id) or self._runs.is_busy(executor, job):
                return False
            time = job._get_run_times(now)[-1] if job.coalesce else job.next_run_time
            run = self._held[job.id] = self._run_of(job, time)
            self._runs.ask(run)
        if not run.is_answered:
            return False
        # A member that leads no more would write to the store beside its successor.
        if run.is_granted or (leads and (run.error is None or run.is_unrecorded)):
            return True
        self._runs.report(self._held.pop(job.id))  # it stays due, for whoever leads
        return False

    def _sweep(self) -> None:
        """Announce the jobs when elected, and delete the records of those that are over."""
        now, leads = self._now, self._election.is_leader()
        is_due = leads != self._led or now >= self._swept + _SWEEP
        if not is_due or self._scheduler.state == STATE_STOPPED:
            return
        if leads and not self._led:
            self._schedule.renew()
        self._schedule.has_all_changed = True  # other members change a shared store
        self._swept, self._led, life = now, leads, self._election._life
        live = {
            self._ticks.name_of(job, shared=self._is_shared(job))
            for alias, store in list(self._scheduler._jobstores.items())
            if leads or not is_shared(store)
            for job in self._scheduler.get_jobs(alias)
            if getattr(job, "next_run_time", None) and not self._is_local(job)
        }
        self._ticks.keep_only(live)
        self._runs.failures.keep_only(live if leads else ())
        was_over, self._over = self._over, set()
        if not leads:
            return
        with contextlib.suppress(InterrexError):  # a run reports the same trouble
            for record in records(life):
                last = max(record.started_at or record.since or 0, record.next or 0)
                last = max(last, record.manual.started_at if record.manual else 0)
                is_old = last < to_ms(now) - _KEEP_MS
                is_running = "running" in (record.outcome, record.manual and record.manual.outcome)
                is_over = record.job not in live and not is_running and not record.paused
                if is_over:
                    self._over.add(record.job)
                if record.job.startswith(PREFIX) and is_old and is_over and record.job in was_over:
                    Once(record.job, mode=Mode.RESET).send(life)
