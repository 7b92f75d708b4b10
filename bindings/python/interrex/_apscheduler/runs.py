"""APScheduler's runs on their way through the job ledger to an executor.

Nothing here waits: a scheduler may share its thread with an event loop. It is woken when the ledger
has answered, and `Runs.advance` goes on in the scheduler's own thread.
"""

from __future__ import annotations

import collections
import contextlib
import functools
import inspect
import threading
import weakref
from collections.abc import Callable
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from typing import Any

from apscheduler.executors.debug import DebugExecutor
from apscheduler.executors.pool import ThreadPoolExecutor
from apscheduler.util import iscoroutinefunction_partial

from interrex._apscheduler.catch_up import CatchUp
from interrex._apscheduler.failed_runs import FailedRuns
from interrex._apscheduler.fallback import Fallback, Verdict
from interrex._apscheduler.left_out import LeftOut
from interrex._apscheduler.pools import Pools
from interrex._apscheduler.reporting import reporting
from interrex._apscheduler.run import JobView, Run, grace_of
from interrex._calls.run_now import RunRequest
from interrex._common import db_connections
from interrex._common.background import LOGGER, Guard, spawn
from interrex._common.wrappers import refuse_unstarted
from interrex._errors import InterrexError, NotLeaderError
from interrex._interrex import now
from interrex._jobs.ending import Ending
from interrex._jobs.once import Call, Once, records
from interrex._jobs.running import Running
from interrex._member.base import BaseElection
from interrex._member.requests import Pending, Request
from interrex._member.threads import Threads
from interrex._once import JobRecord, Mode, Outcome, Overlap
from interrex._types import Token


class Runs:
    """The runs of one scheduler that wait for the ledger, oldest first for each job."""

    def __init__(self, election: BaseElection, wake: Callable[[], None]) -> None:
        self._election = election
        self.wake = wake
        self.failures = FailedRuns(election._life)
        self._queues: dict[str, collections.deque[Run]] = {}
        # Weakly: a run that its executor drops without an event ends as interrupted.
        self._submitted: weakref.WeakValueDictionary[tuple[str, datetime], Call]
        self._submitted = weakref.WeakValueDictionary()
        self._catching_up = CatchUp()
        self._unrecorded: set[str] = set()  # the ids of jobs that were logged as such
        self._manual: collections.deque[tuple[RunRequest, Run]] = collections.deque()
        self._interrupted: collections.deque[Run] = collections.deque()  # any thread adds
        self._records: dict[str, JobRecord] | None = None  # until the next `advance`
        self._lock = threading.Lock()
        self._listened: collections.deque[Pending] = collections.deque()
        self._is_listening = False
        self._listener = Guard(f"{election.name}: waiting for the job ledger")
        self._running: Running[Run] = Running()
        self._pools = Pools()
        self._fallback = Fallback(election._life, self._ask_for, self.record_of)
        self._has_fallen_back = False
        self._left_out = LeftOut(election._life)

    def add(self, run: Run) -> None:
        queue = self._queues.setdefault(run.job.id, collections.deque())
        if run.job.coalesce and not run.may_be_own:  # an earlier job with its id is another job
            self._coalesce(queue, run)
        queue.append(run)
        if run.is_overrun:  # the record of a skipped tick covers the earlier ones
            for each in queue:
                each.is_overrun = True

    def add_first(self, run: Run) -> None:
        queue = self._queues.setdefault(run.job.id, collections.deque())
        if all(each.once.tick != run.once.tick for each in queue):
            queue.insert(sum(each.once.tick < run.once.tick for each in queue), run)

    def add_owed(self, runs: list[Run]) -> None:
        """Queue one job's runs, oldest first, while the ledger holds back its waiting ones."""
        queue = self._queues.get(runs[0].job.id, ()) if runs[1:] else ()
        for later in queue:  # its request would pass all but the first
            if not later.is_answered:
                later.withdraw()
                later.call = later.pending = None
        for run in reversed(runs):
            self.add_first(run)

    def misfire_limit(self, job: Any, time: datetime) -> datetime:
        """Return the earliest run time that may still start."""
        if (grace := grace_of(job)) is None:
            return datetime.fromtimestamp(0, UTC)
        return time - timedelta(seconds=grace + self._grace_extension(grace))

    def record_of(self, name: str) -> JobRecord | None:
        if self._records is None:
            self._records = {}
            with contextlib.suppress(InterrexError):  # a run reports the same trouble
                found = records(self._election._life)
                self._records = {it.job: it for it in found if it.kind == "job"}
        return self._records.get(name)

    def add_manual(self, request: RunRequest, run: Run) -> None:
        self._manual.append((request, run))

    def _grace_extension(self, grace: float) -> float:
        return self._election._life.handle.grace_extension(grace)

    def _coalesce(self, queue: collections.deque[Run], run: Run) -> None:
        """Let a run stand for those that wait."""
        record = self.record_of(run.once.job) if queue and run.once.retry else None
        started = [queue.popleft()] if record and record.tick == queue[0].once.tick else []
        run.since = min((each.since for each in self._drop_unrecorded(queue)), default=run.since)
        queue.extendleft(started)  # it may need another attempt
        if now() - run.since > run.once.grace + self._grace_extension(run.once.grace):
            text = "%s: %s was not run for %d s: check that there is a leader with this job"
            LOGGER.warning(text, self._election.name, run.job, now() - run.since)
            run.since = now()

    def drop(self, job_id: str) -> None:
        """Withdraw the runs of a job that is gone, unless it only has no further run time."""
        self._catching_up.discard(job_id)
        self._unrecorded.discard(job_id)
        queue = self._queues.get(job_id)
        if queue and queue[-1].job.trigger.get_next_fire_time(queue[-1].time, queue[-1].time):
            self._drop_unrecorded(queue)

    def is_behind(self, job_id: str) -> bool:
        """Whether earlier runs of the job are still waiting, as after a failover."""
        return job_id in self._queues

    def next_time(self, job: Any) -> datetime:
        """Return the job's earliest run time that has not been submitted."""
        queue = self._queues.get(job.id)
        time: datetime = queue[0].time if queue else job.next_run_time
        return time

    def is_busy(self, executor: Any, job: Any) -> bool:
        """Whether `max_instances` runs are under way, apart from abandoned ones."""
        count = executor._instances.get(job.id, 0)
        abandoned = self._running.abandoned()
        count -= sum(run.executor is executor and run.job.id == job.id for run in abandoned)
        return bool(count >= job.max_instances)

    def is_overrun(self, executor: Any, job: Any) -> bool:
        """Whether `max_instances` skips a run time. Catching up on a failover costs none."""
        return self.is_busy(executor, job) and job.id not in self._catching_up

    def ask(self, run: Run) -> None:
        wait = self._election._wait
        once = replace(run.once, overlap=Overlap.PREFER_SKIP) if run.is_overrun else run.once
        run.call = Call(wait.life, once)
        try:
            run.pending = self._ask_for(run.call.request)
        except InterrexError as error:
            run.refusal = error

    def read_ledger(self) -> Run:
        """Return a request that is answered once the records are current."""
        reading = Run(None, Once("", mode=Mode.READ), datetime.now(UTC), False, 0.0)
        self.ask(reading)
        return reading

    def _ask_for(self, request: Request) -> Pending:
        wait = self._election._wait
        pending = wait.ask(request._replace(wake=self.wake))
        if isinstance(wait, Threads):
            with self._lock:
                self._listened.append(pending)
            self._listen(wait)
        return pending

    def _listen(self, wait: Threads) -> None:
        """Have a thread take the election's events, which otherwise nobody may be waiting for."""

        def is_over() -> bool:
            with self._lock:
                while self._listened and self._listened[0].settled:
                    self._listened.popleft()
                self._is_listening = bool(self._listened)
                return not self._is_listening

        with self._lock:
            if self._is_listening or not self._listened:
                return
            self._is_listening = True
        try:
            spawn("interrex-apscheduler", self._listener.run, wait.until, is_over)
        except RuntimeError as error:  # the next `advance` tries again
            self._is_listening = False
            self._listener.failed(error)

    def _release_abandoned(self) -> None:
        for call, run in self._running.take_abandoned():
            self._pools.replace_thread(call)
            self._catching_up.ended(run.job.id, run.time)
            if run.once.repeats_failures:
                self._ask_again(run)

    def advance(self) -> tuple[list[Run], list[Run]]:
        """Take each job as far as it can go; return the runs that were submitted, and skipped."""
        self._records = None
        if isinstance(self._election._wait, Threads):
            self._listen(self._election._wait)
        self._release_abandoned()
        self._fallback.refresh()
        while self._interrupted:
            self.add_first(self._interrupted.popleft())
        submitted = self._advance_manual()
        others: list[Run] = []
        for job_id, queue in list(self._queues.items()):
            while queue and (_is_superseded(queue) or self._has_joined_late(queue[0])):
                self._left_out.dropped(queue[0], "it counts as a run at start")
                queue.popleft().withdraw()
            while queue and (verdict := self._judge(queue[0])) is not Verdict.WAIT:
                run = queue.popleft()
                try:
                    if verdict is Verdict.ELSEWHERE:
                        self._left_out.runs_elsewhere(run)
                        run.withdraw()
                    elif verdict is Verdict.HERE:
                        self._submit_here(run)
                        submitted.append(run)
                    else:
                        (submitted if self._submit(run) else others).append(run)
                except Exception as error:
                    self._election._life.report(error, "job", run.once.job)
                    LOGGER.exception("%s: %s could not be submitted", self._election.name, run.job)
                    self.ended(job_id, run.time)
            if not queue:
                del self._queues[job_id]
        return submitted, self._skipped([run for run in others if not run.is_recovered])

    def _judge(self, run: Run) -> Verdict:
        is_answered = self._is_answered(run)
        if is_answered and run.may_be_own and not run.is_granted:
            known = self.record_of(run.once.job)
            if known is None or known.tick != run.once.tick:
                self._records = None  # the answer may be newer
        verdict = self._fallback.judge(run) if run.call else Verdict.WAIT
        return Verdict.WAIT if verdict is Verdict.LEDGER and not is_answered else verdict

    def _submit_here(self, run: Run) -> None:
        """Run a one-off job that the leader lacks as a local job."""
        assert run.submit is not None
        run.withdraw()
        if not self._has_fallen_back:
            self._has_fallen_back = True
            text = "%s: the leader lacks the one-off job %s, so it runs late in this process. To "
            text += "run such jobs on time, give them ids that gate's local option names"
            LOGGER.warning(text, self._election.name, run.job.name)
        job = JobView(run.job, reporting(self._election._life, run.once.job, _as_job(run)))
        job.misfire_grace_time = None
        run.submit(job, [run.time])

    def _has_joined_late(self, run: Run) -> bool:
        """Whether a standby's run at start is about to expire, under a leader that had its own."""
        if run.is_requested or not run.is_at_start:
            return False
        if run.is_answered or now() - run.since < run.once.grace * 0.9:
            return False
        record, election = self.record_of(run.once.job), self._election
        return bool(record and record.schedule and election.leader and not election.is_leader())

    def _advance_manual(self) -> list[Run]:
        submitted = []
        for _ in range(len(self._manual)):
            request, run = self._manual.popleft()
            try:
                is_dropped = request.is_aborted and not run.is_granted
                if not is_dropped and not self._is_answered(run):
                    self._manual.append((request, run))
                elif not is_dropped and self._submit_manual(request, run):
                    request.started()
                    submitted.append(run)
                else:
                    run.withdraw()
                    request.close()
            except Exception as error:
                self.ended(run.job.id, run.time)
                run.withdraw()
                request.fail(error)
        return submitted

    def _submit_manual(self, request: RunRequest, run: Run) -> bool:
        """As `_submit`, but raise why the ledger has refused it."""
        assert run.call is not None
        assert run.submit is not None
        if run.error is not None:
            raise run.error
        granted = run.pending and run.call.granted(run.pending)
        if not granted or not request.commit():
            return False
        job = JobView(run.job, self._func(run, granted[0]))
        job.misfire_grace_time = None  # its caller is told that it runs
        self._submitted[run.job.id, run.time] = run.call
        run.submit(job, [run.time])
        return True

    def _skipped(self, runs: list[Run]) -> list[Run]:
        """Return those that this member left out because their job was running, here or not."""
        if not runs or self._election._life.token_in_force() is None:
            return []
        known = records(self._election._life)
        paused = {record.job for record in known if record.paused}
        last = {record.job: record.skipped_tick or -1 for record in known if record.skips}
        return [
            run
            for run in runs
            if run.once.job not in paused
            and (
                (run.is_overrun and (run.is_unrecorded or not run.error))
                or (not run.error and last.get(run.once.job, -1) >= run.once.tick)
            )
        ]

    def _is_answered(self, run: Run) -> bool:
        # A tick that is recorded has to start, so it is not asked for until it can, unless the
        # ledger is to skip it. That grants it after all if the job's function has just returned.
        is_free = not self.is_busy(run.executor, run.job)
        if run.call is None and (is_free or run.is_overrun):
            self.ask(run)
        return run.is_answered and (is_free or not run.is_granted)

    def report(self, run: Run) -> None:
        """Log the error that a run was answered with, if it is news."""
        if run.error is not None and run.error.code in ("STOPPED", "FORKED"):
            self._election._life.warn_skipped(run.job)
        elif run.is_unrecorded:
            if run.job.id not in self._unrecorded:
                self._unrecorded.add(run.job.id)
                text = "%s: %s is run unrecorded: %s. A handover can lose or double a run"
                LOGGER.error(text, self._election.name, run.job, run.error)
        elif run.error is not None:
            LOGGER.warning("%s: %s is not run: %s", self._election.name, run.job, run.error)
        else:
            self._unrecorded.discard(run.job.id)
            self.failures.clear(run.once.job)

    def _submit(self, run: Run) -> bool:
        """Hand a run that was answered to its executor, if it is this member's."""
        assert run.call is not None
        assert run.submit is not None
        election = self._election
        self.report(run)
        if run.is_unrecorded and election.is_leader() and not run.is_overrun:
            func = reporting(election._life, run.once.job, _as_job(run), self.failures)
            func = election.leader_only(otherwise=_deposed(election))(func)
        elif run.pending and not run.error and (granted := run.call.granted(run.pending)):
            func = self._func(run, granted[0])
            self._submitted[run.job.id, run.time] = run.call
        else:
            if run.is_granted:  # to a leadership that is over
                self._retry(run)
            if run.may_be_own:
                self._left_out.refused(run, self.record_of(run.once.job))
            return False
        self._catching_up.started(run.job.id, run.time, run.due, is_late=run.is_late)
        job = JobView(run.job, func)
        job.misfire_grace_time = None
        if run.may_misfire and run.grace is not None:
            grace = run.grace + run.lag
            job.misfire_grace_time = grace + self._grace_extension(grace)
        run.submit(job, [run.time])
        return True

    def _func(self, run: Run, token: Token) -> Callable[..., Any]:
        election, call, func = self._election, run.call, _as_job(run)
        assert call is not None
        call.leadership = election._wait.leadership(token)

        def check() -> None:
            if election._life.is_over(token):  # it waited for a free thread
                call.end()
                self._retry(run)
                self._left_out.deposed(run)
                raise _deposed(election)

        async def awaited(*args: Any, **kwargs: Any) -> Any:
            check()
            work = functools.partial(func, *args, **kwargs)
            try:
                with self._running.watching(call, run):
                    return await election._guard(token, call, lambda: call.await_run(work))
            except BaseException as error:
                call.report(error)
                raise
            finally:
                self._retry(run)

        def called(*args: Any, **kwargs: Any) -> Any:
            with self._pools.slot(run.executor, call):
                check()
                try:
                    with self._running.watching(call, run):
                        return call.run(functools.partial(func, *args, **kwargs))
                except BaseException as error:
                    call.end()  # first, because the hook may take long
                    call.report(error)
                    raise
                finally:
                    call.end()
                    self._retry(run)

        return awaited if inspect.iscoroutinefunction(func) else called

    def _retry(self, run: Run) -> None:
        if run.call and run.call.is_repeated:
            self._ask_again(run)

    def _ask_again(self, run: Run) -> None:
        """Ask for a tick's next attempt. Events tell its attempts apart by their times."""
        time = run.time + timedelta.resolution
        again = Run(run.job, run.once, time, True, 0.0, is_recovered=True)
        again.executor, again.submit = run.executor, run.submit
        self._interrupted.append(again)
        self.wake()

    def ended(self, job_id: str, time: datetime, *, is_misfire: bool = False) -> None:
        """Take note that an executor is done with a run; one that it did not start has failed."""
        self._catching_up.ended(job_id, time)
        call = self._submitted.pop((job_id, time), None)
        if call is not None:
            call.ending = Ending(Outcome.FAILED)
            if is_misfire:
                error = TimeoutError("the run did not start within misfire_grace_time")
                call.note_end(error)
                call.report(error)
            call.end()
        if job_id in self._queues or job_id in self._catching_up or self._manual:
            self.wake()

    def _drop_unrecorded(
        self, queue: collections.deque[Run], reason: str = "its id went to another job"
    ) -> list[Run]:
        """Withdraw and return a job's runs, but for one that may be recorded by now."""
        leads, dropped = self._election.is_leader(), []
        while queue and (queue[-1].call is None or not (leads or queue[-1].is_answered)):
            dropped.append(queue.pop())
            dropped[-1].withdraw()
            self._left_out.dropped(dropped[-1], reason)
        return dropped

    def pause(self) -> None:
        self.failures.keep_only(())
        self._release_abandoned()
        self._interrupted.clear()
        for queue in self._queues.values():
            why = "the scheduler was paused while it waited"
            for run in self._drop_unrecorded(queue, why):
                if not run.may_be_own and self._election.is_leader():
                    text = "%s: %s is not run here at %s: %s"
                    LOGGER.warning(text, self._election.name, run.job, run.time, why)

    def shut_down(self) -> None:
        self.failures.keep_only(())
        self._fallback.close()
        for queue in self._queues.values():
            while queue:
                self._left_out.dropped(queue[-1], "the scheduler shut down while it waited")
                queue.pop().withdraw()
        while self._manual:
            request, run = self._manual.pop()
            run.withdraw()
            request.close()


def _is_superseded(queue: collections.deque[Run]) -> bool:
    """Whether a recovered run would wait for a run that is recorded, and queued behind it."""
    first = queue[0]
    return first.is_recovered and any(each.is_granted for each in queue) and not first.is_granted


def _as_job(run: Run) -> Callable[..., Any]:
    """Wrap a job's function, as a coroutine function exactly if its executor would await it."""
    func = run.job.func

    async def awaited(*args: Any, **kwargs: Any) -> Any:
        with db_connections.checked_async():
            return await func(*args, **kwargs)

    def called(*args: Any, **kwargs: Any) -> Any:
        with db_connections.released():
            return refuse_unstarted(func, func(*args, **kwargs))

    has_loop = type(run.executor) not in (ThreadPoolExecutor, DebugExecutor)  # a subclass may
    return awaited if has_loop and iscoroutinefunction_partial(func) else called


def _deposed(election: BaseElection) -> NotLeaderError:
    return NotLeaderError(
        f"{election.name}: not run, this member is no longer the leader", "NOT_LEADER"
    )
