"""Finds the runs that `retry` and `catch_up` owe by the job ledger, and that no job store has.

The records may be out of date, so it only asks. The ledger refuses a tick that has been run.
"""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Iterable, Iterator
from dataclasses import replace
from datetime import UTC, datetime
from typing import Any

from interrex._apscheduler.run import Run
from interrex._apscheduler.runs import Runs
from interrex._apscheduler.ticks import Ticks, has_schedule
from interrex._apscheduler.triggers import last_missed
from interrex._jobs.once import Once, end_recovery
from interrex._member.life import Life
from interrex._once import JobRecord


class Recovery:
    """The interrupted and missed runs of one scheduler."""

    def __init__(self, life: Life, ticks: Ticks, runs: Runs, bind: Callable[[Run], None]) -> None:
        self._life = life
        self._ticks = ticks
        self._runs = runs
        self._bind = bind
        self._term = 0  # this member's last leadership
        self._reading: Run | None = None  # until the ledger is read in it
        self._recovered: set[str] = set()  # the names of the jobs looked at since

    @contextlib.contextmanager
    def as_leader(self, held: Iterable[Run], is_shared: Callable[[Any], bool]) -> Iterator[None]:
        """Queue the attempts that waiting runs would hide. The block must ask the ledger for them.

        The ledger holds those runs back until then.
        """
        runs = [
            run
            for run in (*held, *self._runs.firsts())
            if run.once.recovery_ms and not run.is_answered
        ]
        runs = runs if runs and self._has_read() else []
        runs = [run for run in runs if run.once.job not in self._recovered]
        for run in runs:
            record = self._runs.record_of(run.once.job)
            if record and (record.tick or 0) < run.once.tick:
                self.look(run.job, record, shared=is_shared(run.job))
        yield
        for run in runs:
            self._recovered.add(run.once.job)
            end_recovery(self._life, run.once.job, self._term)

    def forget(self, name: str) -> None:
        self._recovered.discard(name)

    def _has_read(self) -> bool:
        """Return whether this member leads, and has read the ledger since it does."""
        if not self._life.handle.leads():
            return False
        if (term := self._life.status().term) != self._term:
            self._term, self._recovered = term, set()
            self._reading = self._runs.read_ledger()
        if self._reading and self._reading.is_answered:
            error = self._reading.error
            self._reading = self._runs.read_ledger() if error and error.code == "TIMEOUT" else None
            self._runs.forget_attempts()
        return self._reading is None

    def look(self, job: Any, record: JobRecord, *, shared: bool) -> None:
        """Ask for what a job's record shows to be open."""
        policy, now = self._ticks.policy, datetime.now(UTC)
        # A shared store keeps a missed time due, and a later time of its own replaces one.
        may_miss = not shared and self._runs.next_time(job) > now and has_schedule(record, job)
        is_wanted = may_miss and policy.catches_up(job, shared=shared)
        if is_wanted and (time := last_missed(job.trigger, record, now)):
            self._ask(job, self._ticks.request(job, time, shared=shared, is_past=True)[0], time)
        is_repeated = record.outcome == "failed" and policy.limits(job).get("attempts")
        if not policy.retries(job) or not (
            is_repeated or record.outcome in ("running", "interrupted")
        ):
            return
        if record.tick and self._runs.is_new_attempt(job.id, record):
            time = datetime.fromtimestamp(record.tick / 1000, UTC)
            once = self._ticks.request(job, time, shared=shared, is_past=True)[0]
            self._ask(job, replace(once, tick=record.tick, next=record.next or 0, window=0), time)

    def _ask(self, job: Any, once: Once, time: datetime) -> None:
        run = Run(job, once, time, True, 0.0, is_recovered=True)
        try:
            self._bind(run)
        except KeyError:  # APScheduler reports a missing executor at the job's next run time
            return
        self._runs.add_first(run)
