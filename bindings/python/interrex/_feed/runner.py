"""Runs a feed's source under the supervisor, whenever this member owns the feed.

It also reports the failures. Only the position in the queue's Redis says where the source starts.
"""

from __future__ import annotations

import json
import logging
import math
import re
import time
from collections.abc import Awaitable, Callable
from typing import Any

from interrex._common.background import LOGGER
from interrex._errors import ConfigError, FencedError, HandlerError, InterrexError
from interrex._feed.activity import Activity
from interrex._feed.checkpoints import Derived
from interrex._feed.options import Plan
from interrex._feed.order import ANY
from interrex._feed.position import decode, describe, encode, to_json
from interrex._feed.reach import Reach, is_outage
from interrex._feed.remedies import Remedies
from interrex._feed.report import Report
from interrex._feed.start import Start
from interrex._feed.state import Trouble
from interrex._feed.stop import PROGRESS_TIMEOUT, REPORT, FeedStop
from interrex._feed.store import Store, Stored
from interrex._feed.transfer import (
    IDLE_POLL_S,
    Outcome,
    Parts,
    Transfer,
    prevent_stall,
    unless_draining,
)
from interrex._interrex import now
from interrex._member.tasks import Tasks
from interrex._supervision.supervised import Scope
from interrex._supervision.supervisor import Cause, Policy, Run, Supervisor
from interrex._supervision.tasks import TaskHost, supervise
from interrex._types import Event
from interrex.aio import Election, Leadership

# The parent reports these itself, because it has the same store.
_OUTAGES = ("OK", "UNREACHABLE", "UNAVAILABLE", "TIMEOUT", "TLS")
_UNOWNED_S = 10.0
_RENEWAL_POLL_S = 0.02


class _Host(TaskHost[None]):
    def __init__(
        self, wait: Tasks, runner: Runner, fn: Callable[[Leadership], Awaitable[None]]
    ) -> None:
        super().__init__(wait, Scope(wait, "its source", runner._plan.name, "feed"), fn)
        self._runner = runner

    async def pause(self, seconds: float | None) -> None:
        """A seek ends the delay after a failure, because its cause may be gone."""
        await self._wait.until(lambda: self.is_ending() or self._runner._is_sought, seconds)

    def report_error(self, error: BaseException, delay: float | None) -> None:
        self._runner.report_failure(error, delay)

    def report_stall(self, timeout: float, delay: float) -> None:
        text = f"its source made no progress for {timeout:g} s (progress_timeout)"
        self._runner.report_failure(InterrexError(text, "TIMEOUT"), delay)

    def note_failing(self, is_failing: bool) -> None:
        self._runner._parts.activity.fails_slowly = is_failing

    def give_up(self, cause: Cause) -> None:
        self._runner.report.publish()
        super().give_up(cause)


class _Supervisor(Supervisor):
    def __init__(self, policy: Policy, host: _Host, activity: Activity) -> None:
        super().__init__(policy, host)
        self._activity = activity

    def note_progress(self, run: Run) -> None:
        """Keep the failures: a source can be idle while every write fails."""
        with self._lock:
            failures = self._failures
            super().note_progress(run)
            self._failures = failures

    def _stall(self, run: Run, timeout: float) -> None:
        super()._stall(run, timeout)
        self._after_failure()

    def note_report(self, run: Run) -> None:
        super().note_report(run)
        if not run.is_aborted:
            self._activity.note_report()


class Runner:
    def __init__(
        self, plan: Plan, store: Store, election: Election, parent: Tasks, remedies: Remedies
    ) -> None:
        self.report = Report(election, store.key, plan.title, self._warn)
        self._plan = plan
        self._store = store
        self._election = election
        self._parent = parent
        self._transfer: Transfer | None = None
        self._remedies = remedies
        self._supervisor: _Supervisor | None = None
        self._host: _Host | None = None
        self._warned: set[str] = set()
        self._is_sought = False
        self._told_stop = ""  # the last one that this owner has warned of
        self._election_delay = 0.0
        activity = Activity(self.report, plan.policy.progress_timeout, self._forget_failures)
        reach = Reach(self.report, self._give_up)
        self._parts = Parts(
            store,
            reach,
            self.report,
            activity,
            Derived(),
            plan.max_waiting,
            plan.requires_position,
            self._warn_once,
        )
        self._start = Start(self._parts, election, remedies)
        election._life.unlogged = frozenset(("connected", "warning", "error"))
        election._life.observers.append(self._forward_trouble)

    async def run(self) -> None:
        """Return once the feed's election is stopping."""
        wait = self._election._wait
        if self._election._observes:
            await self._watch(wait)
            return
        host = self._host = _Host(wait, self, self._lead)
        supervisor = self._supervisor = _Supervisor(self._plan.policy, host, self._parts.activity)
        try:
            while await host.elected():
                self._election_delay = 0.0
                self.report.adopt(self._election.value)
                # A feed that fails everywhere comes back at once.
                if (delay := supervisor.resume_at - now()) > 0:
                    await host.pause(delay)
                await supervise(supervisor, host)
                await self._release()
                await wait.until(host.is_ending)
        finally:
            self.report.rest()
            await self._release()

    async def _release(self) -> None:
        self._parts.reach.reset()
        self._parts.derived.at("")
        await self._store.release()

    def note_end(self, error: InterrexError) -> float:
        """Note that the feed's election has ended on an error; return the delay of its restart."""
        self.report.note_end_of_election(error)
        self._election_delay = self._doubled(self._election_delay)
        return self._election_delay

    async def seek(self, position: str) -> None:
        stored, title, given = await self._store.read(), self._plan.title, decode(position)
        known = decode(stored.position if stored.stamp else self.report.state.position)
        # Until the source has yielded, the type is that of the last seek, which may be wrong.
        is_open = stored.digest == ANY and self.report.state.is_failing
        is_open = is_open and not str(given).removeprefix("-").isdigit()
        if isinstance(given, str) and isinstance(known, int) and not is_open:
            text = f"the position is {given!r}: it must be an integer, as those of {title} are"
            raise TypeError(text)
        # If a concurrent seek has won, this one counts as having come just before it.
        sought = await self._store.seek(position, stored.seeks, self.report.memory.mark)
        if sought.seeks <= stored.seeks:
            raise InterrexError(
                f"the server lost data during a seek of {title}: repeat it", "STATE"
            )
        self.report.note(position=position)
        self._look()

    async def apply_remedy(self, position: str) -> bool:
        """Seek only if that is the current remedy, and return whether it did."""
        stored, report = await self._store.read(), self.report
        if not report.state.is_failing:
            return False
        if not self._remedies.seeks_to(report.state.trouble.remedy, position):
            raise InterrexError(
                f"this is not the current remedy of {self._plan.title}, so nothing was changed. "
                "Run the command without a seek to see the feed's state",
                "STATE",
            )
        sought = await self._store.seek(position, stored.seeks, report.memory.mark, stored.position)
        self._look()
        return sought.seeks > stored.seeks

    def _look(self) -> None:
        self._is_sought = True
        self._election._wait.wake()
        if self._transfer is not None:
            self._transfer.look()

    def is_giving_up(self) -> bool:
        return self._supervisor is not None and self._supervisor.is_giving_up()

    def report_failure(self, error: BaseException, delay: float | None) -> None:
        """Report a failed call. Without a ``delay``, it was ending anyway."""
        trouble, sequel = self._trouble_of(error), ""
        if delay is not None:
            is_of_read = error is self._parts.reach.read_error
            self.report.note_error(trouble.with_innermost(error), needs_progress=not is_of_read)
            moves = self.is_giving_up()
            sequel = (
                ", and moves to another instance" if moves else f", and restarts in {delay:g} s"
            )
        self._warn_of_failure(sequel, trouble, error)

    async def _watch(self, wait: Tasks) -> None:
        if await wait.until(wait.life.is_ending, _UNOWNED_S):
            return
        if self._election.connected and not any(it.candidate for it in self._election.members()):
            text = f"{self._plan.title} does not run: no instance that has it is a candidate"
            self._warn(ConfigError(f"{text}. To run it here, give it candidate=True", "CONFIG"))
        await wait.until(wait.life.is_ending)

    async def _lead(self, leadership: Leadership) -> None:
        delay, self._told_stop = 0.0, ""
        REPORT.set(self.report)
        PROGRESS_TIMEOUT.set(self._plan.policy.progress_timeout or math.inf)
        try:
            while stored := await self._await_position(leadership):
                events = self.report.state.events
                outcome = await self._transfer_once(stored, leadership)
                if outcome is None:
                    await self._poll(IDLE_POLL_S, leadership)
                elif outcome == "ended":
                    had_events = self.report.state.events > events
                    self._parts.activity.note_end(had_events)
                    delay = self._doubled(0.0 if had_events else delay)
                    await self._pause(delay, leadership)
        except FencedError as error:
            if self._store.key not in str(error) or not await self._is_superseded(leadership):
                raise
        finally:
            self.report.withdraw_attempt()
        self.report.publish()

    async def _is_superseded(self, leadership: Leadership) -> bool:
        """A successor may have claimed within this lease.

        Only a renewal sent from now on rules that out, and the second to be confirmed is one.
        """
        end, renewals = time.monotonic() + leadership.remaining(), 0
        while math.isfinite(end) and renewals < 2:
            await self._poll(_RENEWAL_POLL_S, leadership)
            if leadership.draining or not leadership.check():
                return True
            if (latest := time.monotonic() + leadership.remaining()) > end + _RENEWAL_POLL_S:
                end, renewals = latest, renewals + 1
        return False

    async def _await_position(self, leadership: Leadership) -> Stored | None:
        """Return None at a handover. A stopped feed keeps its owner, which answers the command."""
        while not leadership.draining:
            self._is_sought = False
            found = await unless_draining(leadership, self._start.find(leadership))
            if found is None or isinstance(found, Stored):
                return found
            if isinstance(found, Trouble):
                self._report_stop(found, is_of_source=False)
            await self._poll(IDLE_POLL_S if isinstance(found, Trouble) else found, leadership)
        return None

    async def _poll(self, seconds: float, leadership: Leadership) -> None:
        limit = (self._plan.policy.progress_timeout or math.inf) / 3
        prevent_stall(leadership)
        await self._pause(min(seconds, IDLE_POLL_S, limit), leadership)

    def _report_stop(self, trouble: Trouble, *, is_of_source: bool) -> None:
        """A count in the cause can grow at each check, which is worth no further warning."""
        text, state = trouble.with_remedy(re.sub(r"\d+", "", trouble.cause)), self.report.state
        is_new = not state.is_stopped or text != self._told_stop
        if is_new or trouble.cause != state.trouble.cause:
            self.report.note_stop(trouble, needs_progress=is_of_source)
        if is_new:
            self._told_stop, error = text, InterrexError(trouble.cause, "STATE")
            self._warn_of_failure(", and is stopped", trouble, error)

    async def _stop(self, error: FeedStop, seeks: int, leadership: Leadership) -> Outcome | None:
        reach, position = self._parts.reach, self.report.state.position
        stop: dict[str, Any] = {"cause": str(error), "advice": error.advice}
        if error.resume_at is not ...:
            stop["resumeAt"] = error.resume_at and to_json(encode(error.resume_at))
        if error.may_be_hidden:
            stop["cause"] += (
                ". Later events could hide this, so the feed waits for a seek. If you undo the "
                f"cause instead, seek to {describe(decode(position))}"
            )
            request = self._store.stop(json.dumps(stop), seeks, leadership.token)
            await reach.answer(request, is_write=True)
        # A former owner finds a gap where its successor has read on, and a seek may have passed it.
        elif (await reach.answer(self._store.read(leadership.token))).seeks == seeks:
            self._report_stop(self._start.trouble_of(stop, position), is_of_source=True)
            return None
        return "moved"

    async def _transfer_once(self, stored: Stored, leadership: Leadership) -> Outcome | None:
        """Return None if the source cannot continue for now."""
        reach = self._parts.reach
        self.report.note_running()
        self.report.count_attempt(leadership.token.term)
        self._parts.activity.note_start()
        transfer = self._transfer = Transfer(self._parts, stored, leadership)
        try:
            return await transfer.run(self._plan.source)
        except FeedStop as error:
            return "moved" if transfer.stop else await self._stop(error, stored.seeks, leadership)
        finally:
            self._transfer = None
            if transfer.stop:
                self.report.note(stop=(transfer.stop, stored.seeks))
                self.report.publish()
                # Not fenced, because a successor reads past the refused event without seeing it.
                await reach.answer(self._store.stop(transfer.stop, stored.seeks), is_write=True)
            if transfer.is_abandoned:
                self._warn_once(
                    "cancel",
                    "did not end when it was cancelled. It can add no job, but it delays handovers "
                    "and keeps its subscription: let CancelledError pass",
                )

    async def _pause(self, seconds: float, leadership: Leadership) -> None:
        draining = leadership.draining
        await self._election._wait.until(lambda: self._is_sought or draining.is_set(), seconds)

    def _doubled(self, delay: float) -> float:
        policy = self._plan.policy
        return min(max(2 * delay, policy.restart_delay), policy.max_restart_delay)

    def _forget_failures(self) -> None:
        assert self._supervisor is not None
        self._supervisor.forget_failures()

    def _give_up(self, silence: Exception) -> None:
        """Let another instance try to reach the queue."""
        host, trouble = self._host, self._trouble_of(silence)
        if host and self._plan.policy.resign_after and not host.is_ending() and host.judge().is_due:
            self.report.note_error(trouble, needs_progress=False)
            host.give_up("failures")
            self._warn_of_failure(", and moves to another instance", trouble, silence)

    def _trouble_of(self, error: BaseException) -> Trouble:
        cause = (
            str(error) if isinstance(error, InterrexError) else f"{type(error).__name__}: {error}"
        )
        if isinstance(error, FencedError) and self._store.key in cause:
            advice = (
                "If this goes on, the election's store was restored or replaced, or an instance "
                "with another store has run the feed. Once no instance uses the former store"
            )
            return Trouble(cause, "", advice, self._remedies.unfence())
        if (failed_at := getattr(error, "feed_position", None)) is None:
            return Trouble(cause)
        stored = self.report.state.position
        position = encode(failed_at, like=stored)
        remedy = self._remedies.seek(position, stored)
        return Trouble(cause, position, "Deploy a fix, or skip this event", remedy)

    def _warn_of_failure(self, sequel: str, trouble: Trouble, cause: BaseException) -> None:
        self._election._life.handle.work_failed()
        text = trouble.with_remedy(f"{self.report.failed}{sequel}: {trouble.cause}")
        failure = HandlerError(text, "HANDLER_FAILED")
        failure.__cause__ = cause
        self._warn(failure, logging.ERROR)

    def _warn_once(self, kind: str, text: str) -> None:
        if kind not in self._warned:
            self._warned.add(kind)
            self._warn(ConfigError(f"the source of {self._plan.title} {text}", "CONFIG"))

    def _forward_trouble(self, event: Event) -> None:
        if event.kind == "error" and event.error and event.error.code not in _OUTAGES:
            error = InterrexError(f"{self._plan.title}: {event.error}", event.error.code)
            self._warn(error, logging.ERROR)

    def _warn(self, error: InterrexError, level: int = logging.WARNING) -> None:
        if level == logging.ERROR:
            cause = error if error.__cause__ is None else error.__cause__
            self._parent.life.report(cause, "feed", self._plan.name)
        traced = None if is_outage(error.__cause__) else error.__cause__
        LOGGER.log(level, "%s: %s", self._parent.life.name, error, exc_info=traced)
        self._parent.emit(Event("warning", error=error))
