"""Which jobs are catching up on a failover, so that their run times wait and are not skipped."""

from __future__ import annotations

import math
from dataclasses import dataclass
from datetime import datetime

from interrex._interrex import now


@dataclass
class _DelayedRun:
    time: datetime
    delay: float
    end: float = math.inf


class CatchUp:
    """The ids of the jobs whose last run was delayed by a failover, or by its backlog."""

    def __init__(self) -> None:
        self._last: dict[str, _DelayedRun] = {}

    def __contains__(self, job_id: str) -> bool:
        return job_id in self._last

    def started(self, job_id: str, time: datetime, due: float, *, is_late: bool) -> None:
        """Continue only while the delay shrinks, or a slow job's backlog would grow without end."""
        last, run = self._last.get(job_id), _DelayedRun(time, now() - due)
        if is_late or (last and due <= last.end and run.delay < last.delay):
            self._last[job_id] = run
        else:
            self.discard(job_id)

    def ended(self, job_id: str, time: datetime) -> None:
        last = self._last.get(job_id)
        if last and last.time == time:
            last.end = now()

    def discard(self, job_id: str) -> None:
        self._last.pop(job_id, None)
