"""The job ledger of a test election without the compiled part.

The leader runs each tick once, or again after an interruption if it may retry; a standby waits.
Nothing is caught up or reported as missed: those rules are the core's. The caller holds the lock.
"""

from __future__ import annotations

import time
from collections.abc import Callable
from typing import Any, NamedTuple

from interrex._once import Outcome, Overlap
from interrex._types import RawError, RawToken

Settle = Callable[[int, RawToken | None, int, RawError | None], None]  # ticket, token, attempt


class Tick(NamedTuple):
    job: str
    tick: int
    retry: bool
    next: int
    schedule: str | None
    overlap: int


def _wall_ms() -> int:
    return round(time.time() * 1000)


class Ticks:
    def __init__(self, label: str, settle: Settle) -> None:
        self.records: dict[str, dict[str, Any]] = {}
        self.waiting: dict[int, Tick] = {}
        self.running: dict[int, tuple[dict[str, Any], RawToken]] = {}
        self._label = label
        self._settle = settle

    def advance(self, token: RawToken | None) -> None:
        """Answer what can be; ``token`` is this member's leadership, if it takes new work."""
        for ticket, asked in list(self.waiting.items()):
            last = self.records.get(asked.job, {"tick": -1})
            retried = last if asked.retry and last["tick"] == asked.tick else {}
            if retried.get("outcome") == "running":
                continue
            is_covered = max(last["tick"], last.get("skippedTick") or -1) >= asked.tick
            is_running = any(run["job"] == asked.job for run, _ in self.running.values())
            if is_covered and retried.get("outcome") != "interrupted":
                self.dismiss(ticket)
            elif is_running and asked.overlap != Overlap.ALLOW:
                if asked.overlap != Overlap.WAIT:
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
        if ticket not in self.running:
            return True
        record, token = self.running.pop(ticket)
        if token != held or (is_draining and outcome != Outcome.DONE):
            outcome = Outcome.INTERRUPTED
        record.update(outcome=outcome.name.lower(), durationMs=_wall_ms() - record["startedAt"])
        return outcome == Outcome.INTERRUPTED

    def _run(self, ticket: int, token: RawToken, attempt: int) -> None:
        asked = self.waiting.pop(ticket)
        last = self.records.get(asked.job, {})
        record = self.records[asked.job] = {
            "job": asked.job,
            "tick": asked.tick,
            "outcome": "running",
            "attempt": attempt,
            "runner": self._label,
            "startedAt": _wall_ms(),
            "durationMs": None,
            "since": None,
            "next": asked.next or None,
            "schedule": asked.schedule,
            "skippedTick": last.get("skippedTick"),
            "skips": last.get("skips", 0),
        }
        self.running[ticket] = record, token
        self._settle(ticket, token, attempt, None)
