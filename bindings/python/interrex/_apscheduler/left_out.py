"""Reports a one-off job that this process gives up, although no other may have it."""

from __future__ import annotations

import logging

from interrex._apscheduler.run import Run
from interrex._common.background import LOGGER
from interrex._errors import InterrexError
from interrex._member.life import Life
from interrex._once import JobRecord


def ticks_run(record: JobRecord | None) -> set[int]:
    return {it.tick for it in record.recent if it.outcome != "missed"} if record else set()


def is_paused(run: Run, record: JobRecord | None) -> bool:
    return record is not None and (record.paused or run.once.tick <= (record.paused_until or 0))


class LeftOut:
    """Each such job is logged. It is also an error, unless another run may have been that job."""

    def __init__(self, life: Life) -> None:
        self._life = life
        self._warned: set[str | None] = set()  # functions

    def refused(self, run: Run, record: JobRecord | None) -> None:
        """Report a run by the ledger's answer to it."""
        ran = ticks_run(record)
        if run.is_unrecorded:
            self.dropped(run, "without the job ledger, only the leader runs its jobs")
        elif run.error:
            self.dropped(run, str(run.error))
        elif run.is_granted:
            self.deposed(run)
        elif run.once.tick in ran:
            self.runs_elsewhere(run)
        elif is_paused(run, record):
            self._log(run, "it is paused")
        elif run.is_at_start and ran:
            self._log(run, "it counts as a run at start, which another process has made")
        else:
            self.dropped(run, "another run of that name covers its time")

    def deposed(self, run: Run) -> None:
        if not run.once.retry:
            self.dropped(run, "its leadership ended before it could start")

    def runs_elsewhere(self, run: Run) -> None:
        """Warn once for each function: all members may have loaded thousands of reminders."""
        level = logging.INFO if run.job.func_ref in self._warned else logging.WARNING
        self._warned.add(run.job.func_ref)
        self._log(run, "another member runs a job of that name and time", level)

    def dropped(self, run: Run, reason: str) -> None:
        if run.may_be_own:
            error = InterrexError(self._text(run, reason), "SKIPPED")
            self._life.report(error, "job", run.once.job)
            self._log(run, reason)

    def _log(self, run: Run, reason: str, level: int = logging.WARNING) -> None:
        LOGGER.log(level, "%s", self._text(run, reason))

    def _text(self, run: Run, reason: str) -> str:
        advice = "If no other process has it, give it an id that gate's local option names"
        if run.is_at_start:
            advice += ". If all have it, add it before scheduler.start()"
        job = f"{self._life.name}: the one-off job {run.once.job}"
        return f"{job} is not run in this process: {reason}. {advice}"
