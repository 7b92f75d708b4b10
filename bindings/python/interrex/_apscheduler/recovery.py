"""Declares a scheduler's recurring jobs to the core, and queues the runs that it finds owed."""

from __future__ import annotations

import collections
import contextlib
import functools
from collections.abc import Callable, Container, Iterator
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from typing import Any

from apscheduler.triggers.date import DateTrigger

from interrex._apscheduler.run import GRACE_S, Run
from interrex._apscheduler.runs import Runs
from interrex._apscheduler.ticks import Ticks
from interrex._apscheduler.triggers import from_ms, last_missed, times_between
from interrex._errors import InterrexError
from interrex._jobs.declaration import Declaration, Owed
from interrex._jobs.once import Once
from interrex._member.process import Waiting
from interrex._member.threads import Threads


class Recovery:
    """The interrupted and missed runs of one scheduler, which no job store has."""

    def __init__(
        self, wait: Waiting, ticks: Ticks, runs: Runs, bind: Callable[[Run], None]
    ) -> None:
        self._wait = wait
        self._ticks = ticks
        self._runs = runs
        self._bind = bind
        self._jobs: dict[str, tuple[Any, bool]] = {}  # with whether its store is shared, by id
        self._declarations: dict[str, Declaration] = {}
        self._answered: collections.deque[str] = collections.deque()  # any thread adds

    def declare(self, job: Any, *, shared: bool) -> None:
        if isinstance(job.trigger, DateTrigger):
            self.forget(job.id)
            return
        self._jobs[job.id] = job, shared
        once, known = self._ticks.declaration(job, shared=shared), self._declarations.get(job.id)
        if known is None or known.once != once:
            self._send(job.id, once)

    def forget(self, job_id: str) -> None:
        self._jobs.pop(job_id, None)
        with contextlib.suppress(KeyError, InterrexError):
            self._declarations.pop(job_id).end()

    def forget_all(self) -> None:
        for job_id in list(self._jobs):
            self.forget(job_id)

    @contextlib.contextmanager
    def serving(self, unanchored: Container[str]) -> Iterator[None]:
        """Queue the owed runs. The block must ask for them, and later ones wait until it ends."""
        if isinstance(self._wait, Threads):  # nobody else may be reading its events
            self._wait.take_ready()
        with contextlib.ExitStack() as renewals:
            for _ in range(len(self._answered)):
                job_id = self._answered.popleft()
                if job_id in unanchored:
                    self._answered.append(job_id)
                elif (known := self._declarations.get(job_id)) and known.is_answered:
                    del self._declarations[job_id]
                    # APScheduler reports a missing executor at the job's next run time.
                    with contextlib.suppress(InterrexError, KeyError):
                        if owed := known.owed():
                            renewals.callback(self._send, job_id, known.once)
                            self._runs.add_owed(list(self._runs_of(*self._jobs[job_id], owed)))
            yield

    def _send(self, job_id: str, once: Once) -> None:
        wake = functools.partial(self._hear, job_id)
        with contextlib.suppress(InterrexError):
            if job_id in self._jobs:  # a job on the scheduler's thread can shut it down
                self._declarations[job_id] = Declaration(self._wait.life, self._wait, once, wake)

    def _hear(self, job_id: str) -> None:
        self._answered.append(job_id)
        self._runs.wake()

    def _runs_of(self, job: Any, shared: bool, owed: Owed) -> Iterator[Run]:
        if owed.again:
            run = self._run_of(job, from_ms(owed.again), shared)
            run.once = replace(run.once, tick=owed.again, next=owed.next, window=0)
            yield run
        # A shared store keeps a missed time due.
        if owed.until and not shared and job.next_run_time:
            yield from (self._run_of(job, time, shared) for time in self._times_of(job, owed))

    def _times_of(self, job: Any, owed: Owed) -> list[datetime]:
        """Return the owed run times that APScheduler's own options for a late run allow."""
        now, own = datetime.now(UTC), self._runs.next_time(job)
        # The ledger keeps milliseconds, so its copy of this very run time would come before it.
        own -= timedelta(microseconds=own.microsecond % 1000)
        limit = self._runs.misfire_limit(job, now)
        since = max(from_ms(owed.since), limit)
        times = times_between(job.trigger, owed.next, since, min(from_ms(owed.until), own))
        if not times and own > now:
            record = self._runs.record_of(self._ticks.name_of(job, shared=False))
            missed = record and last_missed(job.trigger, record, owed.next, now)
            if missed and self._ticks.policy.catches_up(job, shared=False):
                return [missed]
            # A long misfire_grace_time does not ask for that: in memory, it ends with its process.
            is_recent = missed and missed >= max(limit, now - timedelta(seconds=GRACE_S))
            return [missed] if missed and is_recent else []
        return times if not job.coalesce else times[-1:] if own > now else []

    def _run_of(self, job: Any, time: datetime, shared: bool) -> Run:
        once = self._ticks.request(job, time, shared=shared, is_past=True)[0]
        run = Run(job, once, time, True, 0.0, is_recovered=True)
        self._bind(run)
        return run
