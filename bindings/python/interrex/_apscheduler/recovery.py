"""Finds the runs that `retry` and `catch_up` owe by the job ledger, and that no job store has.

The records may be out of date, so it only asks. The ledger refuses a tick that has been run.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from datetime import UTC, datetime
from typing import Any

from interrex._apscheduler.run import Run
from interrex._apscheduler.runs import Runs
from interrex._apscheduler.ticks import Ticks, has_schedule
from interrex._apscheduler.triggers import last_missed
from interrex._jobs.once import Once
from interrex._once import JobRecord


class Recovery:
    """The interrupted and missed runs of one scheduler."""

    def __init__(self, ticks: Ticks, runs: Runs, bind: Callable[[Run], None]) -> None:
        self._ticks = ticks
        self._runs = runs
        self._bind = bind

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
