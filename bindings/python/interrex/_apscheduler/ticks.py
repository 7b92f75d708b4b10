"""Which job and tick of the core's ledger a run time of APScheduler is. All members must agree."""

from __future__ import annotations

import copy
import hashlib
import json
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from typing import Any

from apscheduler.triggers.cron import CronTrigger
from apscheduler.triggers.date import DateTrigger
from apscheduler.triggers.interval import IntervalTrigger

from interrex._apscheduler.policy import PREFIX, RANDOM_ID, Policy
from interrex._apscheduler.run import GRACE_S
from interrex._apscheduler.triggers import text_of
from interrex._jobs.once import Once, fit
from interrex._jobs.schedule_text import ADDRESS
from interrex._once import JobRecord, Mode, Overlap

SAME_START_S = 60  # processes that start within this time share one run at start


def to_ms(moment: datetime) -> int:
    return round(moment.timestamp() * 1000)


def schedule_of(job: Any) -> str:
    text = text_of(job.trigger)
    if text == "once":  # the ledger may take two jobs with one schedule for a renamed one
        text += f"[{job.name if RANDOM_ID.fullmatch(job.id) else job.id}]"
    return fit(text)


def has_schedule(record: JobRecord, job: Any) -> bool:
    """Whether the record has the job's schedule, also as 0.4 wrote it."""
    return record.schedule in (schedule_of(job), fit(str(job.trigger)))


def _describe(job: Any, *, is_at_start: bool) -> str:
    """Return what tells a job without an id from others. Its arguments may be secrets."""
    trigger = str(job.trigger)  # as 0.4 names it, unless that differs in each process
    if ADDRESS.search(trigger) or (is_at_start and isinstance(job.trigger, DateTrigger)):
        trigger = text_of(job.trigger)
    text = f"{PREFIX}{job.name} {trigger}"
    if not job.args and not job.kwargs:
        return text
    try:  # not by repr, which has addresses
        arguments = json.dumps([job.args, job.kwargs], default=lambda each: type(each).__name__)
    except TypeError, ValueError:
        return text
    return f"{text} {hashlib.sha256(arguments.encode()).hexdigest()[:8]}"


def _without_jitter(trigger: Any, time: datetime) -> datetime:
    """Return the last time of a cron's own up to this one."""
    exact = copy.copy(trigger)
    exact.jitter = None
    found, end = time, time.astimezone(UTC)
    start = end - timedelta(seconds=trigger.jitter)
    while (due := exact.get_next_fire_time(None, start)) and start <= due <= end:
        found, start = due, due.astimezone(UTC) + timedelta(seconds=1)
    return found


class Ticks:
    """The ledger's names and ticks of one scheduler's jobs."""

    def __init__(self, policy: Policy | None = None) -> None:
        self.policy = policy or Policy()
        self._names: dict[str, str] = {}  # of jobs without an id
        self._taken: set[str] = set()
        self._last: dict[str, int] = {}  # the tick that each job in memory asked for, by name

    def name_of(self, job: Any, *, shared: bool) -> str:
        """Return its name. Each member draws another id for a job in memory that has none."""
        if shared or not RANDOM_ID.fullmatch(job.id):
            return fit(PREFIX + job.id)
        if job.id not in self._names:
            name = wanted = fit(_describe(job, is_at_start=bool(self.policy.start_time(job))))
            count = 1
            while name in self._taken:
                count += 1
                name = fit(f"{wanted} #{count}")
            self._taken.add(name)
            self._names[job.id] = name
        return self._names[job.id]

    def forget(self, job_id: str) -> None:
        self._taken.discard(self._names.pop(job_id, ""))

    def keep_only(self, names: set[str]) -> None:
        """Forget the ticks of all other jobs."""
        self._last = {name: tick for name, tick in self._last.items() if name in names}

    def request(
        self, job: Any, time: datetime, *, shared: bool, is_past: bool = False
    ) -> tuple[Once, float]:
        """Return the request for a run time, and how many seconds later a peer's may be due."""
        name, trigger = self.name_of(job, shared=shared), job.trigger
        tick, window, lag_ms = to_ms(time), 0, 0
        jitter_ms = round((getattr(trigger, "jitter", None) or 0) * 1000)
        following = None if jitter_ms else trigger.get_next_fire_time(time, time)
        due_again = to_ms(following) if following else 0
        if isinstance(trigger, CronTrigger) and jitter_ms:
            tick, lag_ms = to_ms(_without_jitter(trigger, time)), jitter_ms
        elif isinstance(trigger, IntervalTrigger) and not shared:
            length = max(round(trigger.interval_length * 1000), 1)
            if jitter_ms:
                window, lag_ms = length - 1, length + jitter_ms
            else:  # members may count from different starts: the tick is the interval around it
                tick -= tick % length
                # A start in whole seconds was given, and so is everybody's.
                lag_ms = tick + length - to_ms(time) if trigger.start_date.microsecond else 0
        elif not shared:
            window = lag_ms = jitter_ms
        if time == self.policy.start_time(job) and not isinstance(trigger, IntervalTrigger):
            window = max(window, SAME_START_S * 1000)
        if not shared and not is_past:
            # A run is never covered by this member's own last one, as after `modify_job`.
            last = self._last.get(name, -1)
            tick = self._last[name] = tick if tick > last else max(to_ms(time), last + 1)
            window = min(window, tick - last - 1)
        once = self._options(job, name, lag_ms)
        return replace(once, tick=max(tick, 0), next=due_again, window=window), lag_ms / 1000

    def declaration(self, job: Any, *, shared: bool) -> Once:
        once = self._options(job, self.name_of(job, shared=shared), 0)
        # Otherwise the core says nothing of a downtime. `Recovery` decides how late is too late.
        return replace(once, mode=Mode.SCHEDULE, catch_up=not shared)

    def _options(self, job: Any, name: str, lag_ms: int) -> Once:
        grace = max(job.misfire_grace_time or 0, GRACE_S) + lag_ms / 1000
        rest: dict[str, Any] = {**self.policy.limits(job), "retry": self.policy.retries(job)}
        if job.max_instances == 1:
            rest["overlap"] = Overlap.PREFER_SKIP
        return Once(name, grace=grace, trust_leader=True, schedule=schedule_of(job), **rest)
