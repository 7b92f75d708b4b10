"""Tells the job ledger which jobs a scheduler has, so that leadership can go where they can run.

It also anchors intervals in the ledger. APScheduler counts one from the start of its process, so an
interval that is longer than processes live would never pass.
"""

from __future__ import annotations

import contextlib
import threading
import weakref
from collections.abc import Callable, Iterable
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from typing import Any

from apscheduler.jobstores.memory import MemoryJobStore
from apscheduler.triggers.date import DateTrigger
from apscheduler.triggers.interval import IntervalTrigger

from interrex._apscheduler.recovery import Recovery
from interrex._apscheduler.run import Run
from interrex._apscheduler.runs import Runs
from interrex._apscheduler.ticks import Ticks, has_schedule, schedule_of, to_ms
from interrex._apscheduler.triggers import moved_into_past
from interrex._common.background import LOGGER
from interrex._errors import InterrexError
from interrex._interrex import now
from interrex._jobs.once import Once, records
from interrex._member.life import Life
from interrex._once import JobRecord, Mode, Overlap

_EXIT_WITHIN_S = 1.0
_READ_AGAIN_S = 0.5

_schedules: weakref.WeakValueDictionary[int, Schedule] = weakref.WeakValueDictionary()


def is_shared(store: Any) -> bool:
    return not isinstance(store, MemoryJobStore)


def peek(store: Any, read: Callable[[], list[Any]]) -> list[Any]:
    """Return the jobs that ``read`` finds, without the store's deleting those it cannot restore.

    A standby may run older code than the leader. The caller holds the scheduler's lock of stores.
    """
    restore = getattr(store, "_reconstitute_job", None)
    if restore is None:
        return read()

    def restore_or_omit(state: Any) -> Any:
        try:
            return restore(state)
        except Exception:
            return None

    store._reconstitute_job = restore_or_omit
    try:
        return [job for job in read() if job is not None]
    finally:
        store._reconstitute_job = restore


def _read(store: Any, ids: set[str] | None) -> list[Any]:
    """Return the store's jobs with these ids, or all."""
    if ids is None:
        return peek(store, store.get_all_jobs)
    return peek(store, lambda: [job for job in map(store.lookup_job, ids) if job])


def _anchored_time(job: Any, record: JobRecord, time: datetime) -> datetime | None:
    """Return when an interval that counts from this process's start is due by the ledger."""
    trigger = job.trigger
    if not isinstance(trigger, IntervalTrigger) or (
        record.schedule and not has_schedule(record, job)
    ):
        return None
    start, length = trigger.start_date.astimezone(UTC), trigger.interval
    is_first = start <= job.next_run_time <= start + timedelta(seconds=trigger.jitter or 0)
    last = (record.tick if trigger.jitter else record.started_at) or record.since
    # A start in whole seconds, or beyond one interval from now, is the application's choice.
    if not (is_first and start.microsecond and start <= time + length and last):
        return None
    due = datetime.fromtimestamp((record.next or last) / 1000, UTC)
    if record.next is None:
        due += length
    if due < time:  # as for any job in memory, earlier run times are lost
        due += (time - due) // length * length
    return due.astimezone(trigger.timezone) if due < start else None


class Schedule:
    """The jobs that the core takes this member to have."""

    def __init__(self, life: Life, ticks: Ticks, runs: Runs, recovery: Recovery) -> None:
        self.names: dict[str, str] = {}  # of those announced or asked for, by job id
        self.changed: set[str] = set()  # ids of jobs to look at again; any thread adds
        self.has_all_changed = True
        self._life = life
        self._ticks = ticks
        self._runs = runs
        self._recovery = recovery
        self._announced: dict[str, str] = {}  # schedules, by job id
        self.new: dict[str, tuple[Any, Any]] = {}  # job and store, until the ledger is read
        self._gone: set[str] = set()  # until their last runs are answered
        self._recurring: set[str] = set()  # ids of the jobs that keep their place if removed
        self._kept: dict[str, str] = {}  # `names`, while the scheduler is paused
        self._reading: Run | None = None
        self._leaving: threading.Timer | None = None
        self._last_manual = datetime.fromtimestamp(0, UTC)
        _schedules[id(self)] = self

    def renew(self) -> None:
        """Announce every job again."""
        self._announced, self.has_all_changed = {}, True
        if self._leaving is not None:
            self._leaving.cancel()

    def update(self, stores: Iterable[Any]) -> None:
        """Tell the ledger what has changed. The caller holds the scheduler's lock of stores."""
        ids = {self.changed.pop() for _ in range(len(self.changed))}
        is_all, self.has_all_changed = self.has_all_changed, False
        try:
            stored = {
                job.id: (job, store)
                for store in stores
                for job in _read(store, None if is_all else ids)
                if not self._ticks.policy.is_local(job, shared=is_shared(store))
            }
        except Exception as error:  # the leader's scheduler reports it, and a sweep tries again
            LOGGER.debug("%s: the jobs could not be read: %s", self._life.name, error)
            return
        found = {job_id: pair for job_id, pair in stored.items() if pair[0].next_run_time}
        self.names |= {job_id: name for job_id, name in self._kept.items() if job_id in stored}
        self._kept = {}
        self._recurring -= stored.keys()  # a paused job owes nothing when it resumes
        for job_id in (ids | {*self.names, *self.new} if is_all else ids) - found.keys():
            self.new.pop(job_id, None)
            self._recovery.forget(job_id)
            self._ticks.forget(job_id)
            self._runs.drop(job_id)
            self._gone.add(job_id)
        self._gone -= found.keys()
        self._withdraw([job_id for job_id in self._gone if not self._runs.is_behind(job_id)])
        for job_id, (job, store) in found.items():
            self._recovery.declare(job, shared=is_shared(store))
            # Jobs that run once may be many, and would fill the ledger long before they are due.
            if isinstance(job.trigger, DateTrigger):
                continue
            self._recurring.add(job_id)
            self.names[job_id] = self._ticks.name_of(job, shared=is_shared(store))
            if self._announced.get(job_id) != schedule_of(job):
                self.new[job_id] = job, store
        if self._has_read() and self.new:
            self._announce()

    def manual_run(self, job: Any, tick: int | None, *, shared: bool) -> Run:
        """Return a run for now. Its time is unique, since events tell runs apart by that."""
        time = self._last_manual = max(datetime.now(UTC), self._last_manual + timedelta.resolution)
        is_single = job.max_instances == 1 or self._ticks.policy.retries(job)
        overlap = Overlap.PREFER_SKIP if is_single else Overlap.ALLOW
        name = self._ticks.name_of(job, shared=shared)
        tick = to_ms(time) if tick is None else tick
        once = Once(name, tick, mode=Mode.MANUAL, overlap=overlap, **self._ticks.policy.limits(job))
        once = replace(once.for_manual_run(), grace=once.grace)
        return Run(job, once, time, False, 0.0)

    def withdraw_all(self) -> None:
        self._recovery.forget_all()
        self._kept |= self.names
        self._withdraw(list(self.names))

    def leave(self) -> None:
        """Withdraw all jobs, unless the member is exiting: its jobs must stay due for the next."""
        self.renew()
        self._recovery.forget_all()
        self._leaving = threading.Timer(_EXIT_WITHIN_S, self.withdraw_all)
        self._leaving.daemon = True
        with contextlib.suppress(RuntimeError):  # no thread starts while the interpreter exits
            self._leaving.start()

    def _has_read(self) -> bool:
        reading = self._reading
        if reading is None or (reading.error and now() - reading.since > _READ_AGAIN_S):
            reading = self._reading = self._runs.read_ledger()
        return reading.is_answered and not reading.error

    def _announce(self) -> None:
        known, time = {record.job: record for record in records(self._life)}, datetime.now(UTC)
        while self.new:
            job_id, (job, store) = self.new.popitem()
            if not job.next_run_time:  # paused since it was read
                continue
            name = self._ticks.name_of(job, shared=is_shared(store))
            record, schedule = known.get(name), schedule_of(job)
            if record and not is_shared(store) and (due := _anchored_time(job, record, time)):
                job._modify(next_run_time=due)
                store.update_job(job)
            self._recovery.declare(job, shared=is_shared(store))
            # Tick 0 is never overdue. A gap is reported by the next run, since ticks may wait here.
            tick = 0
            if not record or record.schedule not in (schedule, None):
                # A run may be recorded first. The ledger then gives up the rest up to this tick.
                tick = max(min(to_ms(time), to_ms(self._runs.next_time(job)) - 1), 0)
            is_changed = record and record.schedule not in (schedule, None)
            if record and is_changed and (moved := moved_into_past(job.trigger, record, time)):
                text = '%s: job "%s": the run at %s was missed, because its schedule has changed'
                LOGGER.warning(text, self._life.name, name, moved)
            # With jitter, each member draws another time.
            following = 0 if getattr(job.trigger, "jitter", None) else to_ms(job.next_run_time)
            self.names[job_id], self._announced[job_id] = name, schedule
            self._send(
                Once(name, tick, mode=Mode.ANNOUNCE, next=max(following, 0), schedule=schedule)
            )

    def _withdraw(self, job_ids: list[str]) -> None:
        modes = {}
        for job_id in job_ids:
            if name := self.names.pop(job_id, ""):
                modes[name] = Mode.UNSCHEDULE if job_id in self._recurring else Mode.WITHDRAW
            self._recurring.discard(job_id)
            self._gone.discard(job_id)
            self._announced.pop(job_id, None)
        for name in modes and modes.keys() - self._names_in_use():
            self._send(Once(name, mode=modes[name]))

    def _names_in_use(self) -> set[str]:
        """Return those of all of the election's schedulers, since another may replace this one."""
        found = (ref() for ref in _schedules.valuerefs())
        tables = [it.names.copy() for it in found if it and it._life is self._life]
        return {name for table in tables for name in table.values()}

    def _send(self, once: Once) -> None:
        with contextlib.suppress(InterrexError):  # a run reports the same trouble
            once.send(self._life)
