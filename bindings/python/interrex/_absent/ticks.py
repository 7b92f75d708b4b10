"""The job ledger of a test election without the compiled part.

The leader runs each tick once, or again after an interruption if it may retry; a standby waits.
Nothing is caught up or reported as missed: those rules are the core's. Nor are errors masked or
cut. The caller holds the lock.
"""

from __future__ import annotations

import math
import time
from collections.abc import Callable
from typing import Any, Protocol

from interrex._errors import error_for
from interrex._once import MS_MAX, Mode, Outcome, Overlap
from interrex._types import RawError, RawToken

Settle = Callable[[int, RawToken | None, int, RawError | None], None]  # ticket, token, attempt
_RUNS_KEPT = 20
_NO_CORE = "without the extension module, which is not loaded"


class Tick(Protocol):
    """What the stand-in reads of a request."""

    job: str
    tick: int
    grace_ms: int
    retry: bool
    attempt_limit: int
    time_limit_ms: int
    next: int
    schedule: str | None
    overlap: int
    mode: int


def waits_behind_runs(asked: Tick) -> bool:
    """A job with ``retry`` never overlaps, whatever its ``overlap`` is."""
    waits = asked.overlap in (Overlap.WAIT, Overlap.PREFER_WAIT)
    return waits or (asked.overlap == Overlap.ALLOW and asked.retry)


def _wall_ms() -> int:
    return round(time.time() * 1000)


def _new_record(job: str) -> dict[str, Any]:
    unknown = "tick runner startedAt durationMs next schedule skippedTick pausedUntil manual"
    known = {"job": job, "outcome": "none", "attempt": 0, "skips": 0, "paused": False}
    history: dict[str, Any] = {"lastSuccess": None, "lastFailure": None, "recent": [], "misses": 0}
    return {
        **dict.fromkeys(unknown.split()),
        **known,
        **history,
        "since": _wall_ms(),
        "retryAt": None,
        "unscheduled": False,
    }


def _is_paused(record: dict[str, Any]) -> bool:
    return bool(record["paused"]) and _wall_ms() < (record["pausedUntil"] or math.inf)


class Ticks:
    def __init__(self, label: str, settle: Settle) -> None:
        self.records: dict[str, dict[str, Any]] = {}
        self.waiting: dict[int, Tick] = {}
        self.running: dict[int, tuple[dict[str, Any], RawToken]] = {}
        self.errors: dict[int, tuple[str, str]] = {}  # of runs that are about to end
        self._scheduled: set[str] = set()
        self._warned: set[str] = set()
        self._label = label
        self._settle = settle

    def listed(self) -> list[dict[str, Any]]:
        return [{**record, "paused": _is_paused(record)} for record in self.records.values()]

    def warning_for(self, asked: Tick) -> RawError | None:
        """Return a warning, once per job, if it has limits that only the core applies."""
        has_limit = asked.attempt_limit or 0 < asked.time_limit_ms < MS_MAX
        if not (asked.job and has_limit) or asked.job in self._warned:
            return None
        self._warned.add(asked.job)
        effect = "attempts only means retry, and time_limit has no effect"
        return "UNSUPPORTED", f'job "{asked.job}": {effect}, {_NO_CORE}', None, "", None

    def edit(self, job: str, mode: int, until: int) -> None:
        """Carry out a request that runs nothing."""
        if mode < Mode.RESET or mode == Mode.SCHEDULE:
            self._scheduled.add(job)
        elif mode == Mode.ABORT:
            raise error_for("UNSUPPORTED", f"a job cannot be aborted {_NO_CORE}")
        elif mode == Mode.RESET:
            self.records.pop(job, None)
        elif mode in (Mode.PAUSE, Mode.RESUME):
            if job not in self.records and job not in self._scheduled:
                raise error_for("STATE", f'no job is named "{job}" in the job ledger')
            record = self.records.setdefault(job, _new_record(job))
            if mode == Mode.PAUSE:
                record.update(paused=True, pausedUntil=until or None)
            elif _is_paused(record):
                record.update(paused=False, pausedUntil=_wall_ms())

    def advance(self, token: RawToken | None) -> None:
        """Answer what can be; ``token`` is this member's leadership, if it takes new work."""
        for ticket, asked in sorted(self.waiting.items(), key=lambda it: it[1].tick):
            last = self.records.get(asked.job) or _new_record(asked.job)
            is_running = any(run["job"] == asked.job for run, _ in self.running.values())
            if asked.mode == Mode.MANUAL:
                self._run_manually(ticket, token, is_running)
                continue
            retried = last if asked.retry and last["tick"] == asked.tick else {}
            if retried.get("outcome") == "running":
                continue
            seen = (last["tick"], last["skippedTick"])
            is_covered = any(tick is not None and tick >= asked.tick for tick in seen)
            if is_covered and retried.get("outcome") != "interrupted":
                self.dismiss(ticket)
            elif _is_paused(last):
                last["skippedTick"] = asked.tick
                self.dismiss(ticket)
            elif is_running and (asked.overlap != Overlap.ALLOW or asked.retry):
                if not waits_behind_runs(asked):
                    last.update(skippedTick=asked.tick, skips=last.get("skips", 0) + 1)
                    self.dismiss(ticket)
            elif token:
                self._run(ticket, token, retried.get("attempt", 0) + 1)

    def dismiss(self, ticket: int, error: RawError | None = None) -> None:
        """Answer a request that still waits, without a run."""
        if self.waiting.pop(ticket, None):
            self._settle(ticket, None, 0, error)

    def end(self, ticket: int, outcome: Outcome, held: RawToken | None, is_draining: bool) -> bool:
        """End a run, or withdraw a request; return whether it counts as interrupted."""
        self.dismiss(ticket)
        error = self.errors.pop(ticket, ("", ""))
        if ticket not in self.running:
            return True
        record, token = self.running.pop(ticket)
        if token != held or not outcome or (is_draining and outcome != Outcome.DONE):
            outcome = Outcome.INTERRUPTED
        record.update(outcome=outcome.name.lower(), durationMs=_wall_ms() - record["startedAt"])
        if record["job"] in self.records:
            self._note_end(record, *error)
        return outcome == Outcome.INTERRUPTED

    def last_success(self, ticket: int) -> int | None:
        job = self.running[ticket][0]["job"] if ticket in self.running else ""
        return self.records.get(job, {}).get("lastSuccess")

    def _note_end(self, run: dict[str, Any], name: str, message: str) -> None:
        record, tick = self.records[run["job"]], run.get("tick")
        for each in record["recent"]:
            if (each["tick"], each["outcome"]) == (tick, "running"):
                each.update(outcome=run["outcome"], durationMs=run["durationMs"])
        if run["outcome"] == "done" and tick is not None:
            record["lastSuccess"] = max(tick, record["lastSuccess"] or 0)
        elif run["outcome"] == "failed":
            record["lastFailure"] = {
                "tick": run.get("tick", run["startedAt"]),
                "at": _wall_ms(),
                "runner": self._label,
                "name": name or None,
                "message": message or None,
            }

    def _run_manually(self, ticket: int, token: RawToken | None, is_running: bool) -> None:
        job, overlap = self.waiting[ticket].job, self.waiting[ticket].overlap
        story = f'job "{job}" was not started'
        if token is None:
            self.dismiss(
                ticket, ("NOT_LEADER", f"{story}: this member does not lead", None, "", None)
            )
        elif is_running and overlap in (Overlap.SKIP, Overlap.PREFER_SKIP):
            self.dismiss(
                ticket, ("SKIPPED", f"{story}, because it is still running", None, "", None)
            )
        elif not is_running or overlap == Overlap.ALLOW:
            run = {"job": job, "outcome": "running", "runner": self._label, "durationMs": None}
            record = self.records.setdefault(job, _new_record(job))
            record["manual"] = {**run, "startedAt": _wall_ms()}
            del self.waiting[ticket]
            self.running[ticket] = record["manual"], token
            self._settle(ticket, token, 1, None)

    def _run(self, ticket: int, token: RawToken, attempt: int) -> None:
        asked = self.waiting.pop(ticket)
        record = self.records[asked.job] = {
            **(self.records.get(asked.job) or _new_record(asked.job)),
            "tick": asked.tick,
            "outcome": "running",
            "attempt": attempt,
            "runner": self._label,
            "startedAt": _wall_ms(),
            "durationMs": None,
            "since": None,
            "next": asked.next or None,
            "schedule": asked.schedule,
        }
        run = {"tick": asked.tick, "outcome": "running", "durationMs": None}
        record["recent"] = [*record["recent"], run][-_RUNS_KEPT:]
        self.running[ticket] = record, token
        self._settle(ticket, token, attempt, None)
