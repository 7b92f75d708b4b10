"""One request to the core's job ledger, from its checked arguments to the end of its run.

The core decides who runs a tick, and `ending` what it is told of a run. How one waits is in
`methods`.
"""

from __future__ import annotations

import contextlib
import hashlib
import json
import logging
import math
import threading
from collections.abc import Awaitable, Callable
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from typing import Any, TypeVar

from interrex._common.background import LOGGER, until_closed
from interrex._common.option_values import check_text, checked_number, with_value_errors
from interrex._errors import InterrexError
from interrex._interrex import SIGNAL_GRACE, count_sigterms
from interrex._jobs.ending import Ending, ending_of, watch_cancellation
from interrex._jobs.options import JobOptions
from interrex._member.job_abort import JobAbort, RunToken
from interrex._member.life import Life
from interrex._member.requests import Pending, Request
from interrex._member.work import CurrentWork, Work
from interrex._once import JobFailure, JobRecord, ManualRun, Mode, Outcome, recent_entry
from interrex._types import Token

R = TypeVar("R")

_TICK_MAX = 2**53 - 1
_NAME_MAX = 1024  # bytes
_BEFORE_START = Ending(Outcome.INTERRUPTED)


def records(life: Life) -> list[JobRecord]:
    """Return the ledger as last received."""
    return [_record_of(row) for row in json.loads(life.handle.jobs())]


def _duration_of(run: dict[str, Any]) -> float | None:
    return None if run["durationMs"] is None else float(run["durationMs"]) / 1000


def _record_of(row: dict[str, Any]) -> JobRecord:
    record = JobRecord(
        **{key: row[key] for key in JobRecord._fields if key in row},
        started_at=row["startedAt"],
        duration=_duration_of(row),
    )
    record.skipped_tick, record.skips = row["skippedTick"], row["skips"]
    record.kind, record.name, record.paused_at = row["kind"], row.get("name"), row["pausedAt"]
    record.retry_at = row["retryAt"]
    record.misses = row["misses"]
    record.unscheduled = row["unscheduled"]
    record.paused, record.paused_until = row["paused"], row["pausedUntil"]
    record.last_success = row["lastSuccess"]
    record.last_failure = row["lastFailure"] and JobFailure(**row["lastFailure"])
    record.recent = tuple(
        recent_entry({**each, "duration": _duration_of(each)}) for each in row["recent"]
    )
    if run := row["manual"]:
        record.manual = ManualRun(
            run["outcome"], run["runner"], run["startedAt"], _duration_of(run)
        )
    return record


def fit(text: str) -> str:
    """Return a name that the ledger takes, for a scheduler whose names may be anything."""
    raw = text.encode(errors="backslashreplace")
    if text and text.isprintable() and len(raw) <= _NAME_MAX:
        return text
    head = "".join(each if each.isprintable() else "?" for each in text[:200])
    return f"{head}#{hashlib.sha256(raw).hexdigest()[:16]}"


def _check_tick(name: str, tick: object) -> None:
    rule = f"{name} is {tick!r}: it must be an int from 0 to 2**53 - 1, such as Unix milliseconds"
    if not isinstance(tick, int) or isinstance(tick, bool):
        raise TypeError(rule)
    if not 0 <= tick <= _TICK_MAX:
        raise ValueError(rule)


def end_of_pause(until: object) -> int:
    """Return Unix milliseconds, or 0 for no end. The core refuses a time in the past."""
    rule = f"until is {until!r}: it must be a datetime or Unix milliseconds, in the future"
    if until is None:
        return 0
    ms = math.ceil(until.timestamp() * 1000) if isinstance(until, datetime) else until
    return math.ceil(checked_number(ms, lambda it: 0 < it <= _TICK_MAX, rule))


@dataclass(frozen=True)
class Once(JobOptions):
    """As irx_once_request."""

    job: str
    tick: int = 0
    mode: Mode = Mode.RUN
    next: int = 0
    schedule: str | None = None
    window: int = 0
    trust_leader: bool = False
    catch_up: bool = False

    def __post_init__(self) -> None:
        check_text("job name", self.job)
        _check_tick("the tick", self.tick)
        _check_tick("next", self.next)
        super().__post_init__()

    @property
    def repeats_failures(self) -> bool:
        """Whether a failed run may have another attempt. The ledger knows whether one is left."""
        return bool(self.attempts) and self.mode != Mode.MANUAL

    def send(self, life: Life, tickets: list[int] | None = None) -> None:
        """Hand it to the core. Whoever waits for the answer gives a list for its ticket."""
        if self.mode == Mode.RUN:
            life.check_ledger()  # that is no fault of an argument
        with_value_errors(life.handle.once_begin, self, tickets)


class Call(Work):
    """A request under way, and the run that it may become. The core counts that as leader work."""

    _begun: list[int]  # its ticket, until it has ended

    def __init__(self, life: Life, once: Once, wake: Callable[[], None] | None = None) -> None:
        super().__init__(life)
        self.once = once
        self.key = once.job if once.overlap or once.retry else None
        self.attempt = 0
        self.last_success: int | None = None
        self.ending = _BEFORE_START
        self.was_interrupted = False  # or it has failed with attempts left
        self.is_left_to_scheduler = False  # abandoned, so its runner asks for no further attempt
        self._ends_later = False
        self._is_cut_short = False  # by a drain or a signal, however its function has ended
        self._sigterms: int | None = None  # at its start, if they matter
        self._wake = wake
        self._stops = life.stops
        self.note_job()

    @property
    def has_started(self) -> bool:
        return self.ending is not _BEFORE_START

    @property
    def is_repeated(self) -> bool:
        """Whether its runner has to ask for the next attempt, once the run has ended."""
        return self.once.retry and self.was_interrupted and not self.is_left_to_scheduler

    def run_ticket(self) -> int:
        return next(iter(self._begun), 0)

    def is_abandoned(self) -> bool:
        return self.abort is not None and self.abort.is_abandoned()

    def is_for_another_owner(self, error: BaseException) -> bool:
        """Whether the error only means that this partition of a running group is not here."""
        is_stopped = isinstance(error, InterrexError) and error.code == "STOPPED"
        return is_stopped and not self.has_started and self._life.may_restart()

    @property
    def request(self) -> Request:
        return Request(f"{self._life.name}: the job {self.once.job!r}", self._ask, self._wake)

    def __del__(self) -> None:
        for ticket in getattr(self, "_begun", ()):  # Ctrl-C may have ended __init__
            self._life.handle.once_end(ticket, self.ending.outcome)

    def _ask(self) -> int:
        self.once.send(self._life, self._begun)
        return self._begun[0]

    def granted(self, pending: Pending) -> tuple[Token, int] | None:
        """Return the token and the attempt if the tick is to be run here and now.

        Raises what the request failed with.
        """
        settled = pending.answer(None)
        token, attempt = settled.token, settled.attempt
        if token is None:
            self._begun.clear()
        elif self._life.is_over(token):  # this process stood still for longer than it led
            self.end()
        else:
            self.attempt = attempt
            for ticket in self._begun[:]:
                self.last_success = self._life.handle.once_last_success(ticket)
                self.abort = JobAbort(self._life.handle, ticket)
            return token, attempt
        return None

    def describe(self, outer: CurrentWork | None) -> CurrentWork:
        assert self.leadership is not None
        found = super().describe(outer)
        return replace(
            found,
            leadership=self.leadership,
            tick=self.once.tick,
            attempt=self.attempt,
            last_success=self.last_success,
            job=self.once.job,
        )

    def _start(self) -> None:
        self.ending = Ending(Outcome.INTERRUPTED)  # unless the function ends
        if self.leadership is not None:
            token = self.leadership._token = RunToken(*self.leadership._token)
            self.leadership._job = token.abort = self.abort
        if self.once.retry and self._life.handles_signals:
            self._sigterms = count_sigterms()
        self.check_abort()  # it may have waited for a thread

    def run(self, fn: Callable[[], R]) -> R:
        """Call the job's function, and note how it ended."""
        self._start()
        self.enter()
        try:
            value = fn()
        except BaseException as error:
            try:
                if self._may_precede_drain(error):
                    threading.Event().wait(SIGNAL_GRACE)
            finally:
                self._finish(error)
            raise
        self._finish(None)
        return value

    async def await_run(self, fn: Callable[[], Awaitable[R]]) -> R:
        """The same for a coroutine function."""
        import asyncio  # the blocking API does not load it

        is_cancelled = watch_cancellation()
        self._start()
        try:
            value = await fn()
        except BaseException as error:
            try:
                if self._may_precede_drain(error):
                    await asyncio.sleep(SIGNAL_GRACE)
            finally:
                self._finish(error, is_cancelled=is_cancelled())
            raise
        self._finish(None)
        return value

    def _is_deposed(self) -> bool:
        with contextlib.suppress(InterrexError):  # closed
            return self.leadership is None or self._life.handle.leads() != self.leadership._token
        return True

    def _may_precede_drain(self, error: BaseException) -> bool:
        """Whether to wait: systemd signals a job's child too, which can fail the run first."""
        is_last = self.once.retry and self.attempt >= (self.once.attempts or 0)
        is_aborted = self.leadership is not None and self.leadership._is_aborted()
        return is_last and isinstance(error, Exception) and not (is_aborted or self._is_deposed())

    def _finish(self, error: BaseException | None, *, is_cancelled: bool = False) -> None:
        """Note how the function has ended. An abort replaces its result or its ordinary error."""
        if error is None:
            self.check_abort()
            watches_drain = self.leadership is not None and self.leadership._watches_drain
            self._is_cut_short = watches_drain and self._is_deposed()
        else:  # a server such as uvicorn begins the drain some time after its signal
            self._is_cut_short = self._sigterms is not None and self._sigterms != count_sigterms()
        self.note_end(error, is_cancelled=is_cancelled)
        if isinstance(error, Exception):
            self.check_abort(error)
        elif isinstance(error, SystemExit) and self.once.schedule and not self._is_shut_down():
            self.log(error)  # it would end a scheduler's thread or task without a trace

    def note_end(self, error: BaseException | None, *, is_cancelled: bool = False) -> None:
        """Decide the outcome. That precedes `end`, which can also end the leadership."""
        self.ending = self._judge(error, is_cancelled=is_cancelled)
        if error is None or self.ending.outcome != Outcome.FAILED or self.once.schedule is None:
            return
        with contextlib.suppress(Exception):  # it may be frozen; a scheduler logs its notes
            error.add_note(f"in the job {self.once.job!r}, at tick {self.once.tick}")

    def _judge(self, error: BaseException | None, *, is_cancelled: bool = False) -> Ending:
        is_aborted, is_deposed = False, True
        if error is not None and self.leadership is not None:
            with contextlib.suppress(InterrexError):  # closed
                is_aborted = self.abort is not None and bool(self.abort.reason())
            is_deposed = self._is_deposed()
        return ending_of(
            error, is_aborted=is_aborted, is_deposed=is_deposed, is_cancelled=is_cancelled
        )

    def ending_with(self, error: BaseException) -> Ending:
        """Judge an attempt's error. Unless the function has failed, the library has raised it."""
        if self.ending.outcome == Outcome.FAILED or not isinstance(error, Exception):
            return self.ending
        return self._judge(error)

    def report(self, error: BaseException) -> None:
        """Pass a failed attempt's error to ``on_error``."""
        if self.ending_with(error).is_reported and not self.is_left_to_scheduler:
            self._life.report(error, "job", self.once.job)

    def log(self, error: BaseException) -> None:
        """Log a failed attempt that no caller sees. The ledger reports an interruption."""
        if not self.is_left_to_scheduler:
            sequel = f" (attempt {self.attempt}), to be repeated" if self.is_repeated else ""
            if self.ending_with(error).is_logged:
                self._log_failure(logging.ERROR, sequel, error)
        elif cause := error.__cause__:  # the abort is logged, but not where the function hung
            self._log_failure(logging.WARNING, ", and its abandoned run has now raised", cause)

    def _log_failure(self, level: int, sequel: str, error: BaseException) -> None:
        tick = self.once.tick
        # As in the core's messages: the application's own ticks need not be times.
        is_time = 10**12 <= tick < 10**14
        when = datetime.fromtimestamp(tick / 1000, UTC).isoformat() if is_time else tick
        text = '%s: job "%s" failed at tick %s%s'
        LOGGER.log(level, text, self._life.name, self.once.job, when, sequel, exc_info=error)

    def report_abandoned(self) -> None:
        """Log the abort and pass it to ``on_error``, since the function may never return."""
        try:
            self.check_abort()
        except InterrexError as error:
            self._log_failure(logging.ERROR, f" (attempt {self.attempt})", error)
            self._life.report(error, "job", self.once.job)

    def _is_shut_down(self) -> bool:
        """Whether the application is shutting down. A partition also stops in order to move."""
        life = self._life
        return (life.is_ending() or life.stops != self._stops) and not life.may_restart()

    def end_after(self, wait: Callable[[], None]) -> bool:
        """Leave the end to a thread that calls ``wait`` first; False if none can be started."""

        def end() -> None:
            wait()
            with until_closed(f"{self._life.name}: ending the job {self.once.job!r}"):
                self._end()

        # No daemon, or the exit might find the run still open and count it as a crash.
        thread = threading.Thread(target=end, name=f"interrex-job-{self._life.name}", daemon=False)
        with contextlib.suppress(RuntimeError):
            thread.start()
            self._ends_later = True
        return self._ends_later

    def end(self) -> None:
        """Record ``ending``, or withdraw the request; once."""
        if not self._ends_later:
            self._end()

    def _end(self) -> None:
        for ticket in self._begun[:]:
            if self.abort is not None:
                self.abort.end()
            may_have_quit = self.leadership is None or self.leadership._was_consulted
            outcome = Outcome.INTERRUPTED if self._is_cut_short else self.ending.outcome
            handle = self._life.handle
            is_complete = outcome == Outcome.DONE and not (may_have_quit or self._is_shut_down())
            if outcome == Outcome.FAILED:
                self.was_interrupted = handle.once_fail(ticket, *self.ending.failure)
            else:
                self.was_interrupted = handle.once_end(ticket, outcome, is_complete)
            self.is_complete = is_complete and not self.was_interrupted
            self._begun.clear()
            self.leave()
