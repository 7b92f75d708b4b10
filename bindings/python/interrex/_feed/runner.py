"""Runs a feed's source under the supervisor, whenever this member owns the feed.

This module decides when the source starts and from where, and what is reported. Only the position
in the queue's Redis says where that is.
"""

from __future__ import annotations

import logging
from collections.abc import Awaitable, Callable
from dataclasses import dataclass

from interrex._common.background import LOGGER
from interrex._errors import ConfigError, FencedError, HandlerError, InterrexError
from interrex._feed.position import decode, describe
from interrex._feed.report import Report
from interrex._feed.store import Store, Stored
from interrex._feed.transfer import Outcome, Source, Transfer, unless_draining
from interrex._interrex import now
from interrex._member.tasks import Tasks
from interrex._supervision.supervised import Scope
from interrex._supervision.supervisor import Cause, Policy, Supervisor
from interrex._supervision.tasks import TaskHost, supervise
from interrex._types import Event, Token
from interrex.aio import Election, Leadership

# The parent reports these itself, because it has the same store.
_OUTAGES = ("OK", "UNREACHABLE", "UNAVAILABLE", "TIMEOUT", "TLS")
_UNOWNED_S = 10.0
_REMEDY = "Set the position with seek() or `interrex feeds`"
_AHEAD = (
    ". If this goes on, the election's store was restored or replaced, and has lost the later "
    "terms: delete that key once no earlier owner is running"
)


@dataclass(frozen=True, slots=True)
class Plan:
    """What the application has asked for."""

    name: str
    source: Source
    policy: Policy
    max_waiting: float

    @property
    def title(self) -> str:
        return f'the feed "{self.name}"'


class _Host(TaskHost[None]):
    def __init__(
        self, wait: Tasks, runner: Runner, fn: Callable[[Leadership], Awaitable[None]]
    ) -> None:
        super().__init__(wait, Scope(wait, "its source"), fn)
        self._runner = runner

    def report_error(self, error: BaseException, delay: float | None) -> None:
        self._runner.report_failure(error, delay)

    def report_stall(self, timeout: float, delay: float) -> None:
        text = f"its source made no progress for {timeout:g} s (progress_timeout)"
        self._runner.report_failure(InterrexError(text, "TIMEOUT"), delay)

    def give_up(self, cause: Cause) -> None:
        self._runner.report.publish()
        super().give_up(cause)


class Runner:
    def __init__(self, plan: Plan, store: Store, election: Election, parent: Tasks) -> None:
        self.report = Report(election._wait, store.key, self._warn_of_replay)
        self._plan = plan
        self._store = store
        self._election = election
        self._parent = parent
        self._transfer: Transfer | None = None
        self._has_warned_of_cancel = False
        election._life.unlogged = frozenset(("connected", "warning", "error"))
        election._life.observers.append(self._forward_trouble)

    async def run(self) -> None:
        """Return once the feed's election is stopping."""
        wait = self._election._wait
        if self._election._observes:
            await self._watch(wait)
            return
        host = _Host(wait, self, self._lead)
        supervisor = Supervisor(self._plan.policy, host)
        try:
            while await host.elected():
                self.report.adopt(self._election.value)
                # A feed that fails everywhere comes back at once.
                if (delay := supervisor.resume_at - now()) > 0:
                    await host.pause(delay)
                await supervise(supervisor, host)
                await host.pause(None)
        finally:
            self.report.rest()

    async def seek(self, position: str) -> None:
        stored, title, given = await self._store.read(), self._plan.title, decode(position)
        known = decode(stored.position if stored.stamp else self.report.state.position)
        if isinstance(given, str) and isinstance(known, int):
            text = f"the position is {given!r}: it must be an integer, as those of {title} are"
            raise TypeError(text)
        # If a concurrent seek has won, this one counts as having come just before it.
        if (await self._store.seek(position, stored.seeks)).seeks <= stored.seeks:
            raise InterrexError(f"Redis lost data during a seek of {title}: repeat it", "STATE")
        self.report.note(position=position)
        if self._transfer is not None:
            self._transfer.look()

    def report_failure(self, error: BaseException, delay: float | None) -> None:
        """Report a failed call. Without a ``delay``, it was ending anyway."""
        self._election._life.handle.work_failed()
        story = f"{self._plan.title} failed after {self._place()}"
        why = str(error) if isinstance(error, InterrexError) else f"{type(error).__name__}: {error}"
        if delay is not None:
            self.report.note_error(f"{story}: {why}")
            story += f", and restarts in {delay:g} s"
        hint = _AHEAD if isinstance(error, FencedError) else ""
        failure = HandlerError(f"{story}: {why}{hint}", "HANDLER_FAILED")
        failure.__cause__ = error
        self._warn(failure, logging.ERROR)

    async def _watch(self, wait: Tasks) -> None:
        if await wait.until(wait.life.is_ending, _UNOWNED_S):
            return
        if self._election.connected and not any(it.candidate for it in self._election.members()):
            text = f"{self._plan.title} does not run: no instance that has it is a candidate"
            self._warn(ConfigError(f"{text}. To run it here, give it candidate=True", "CONFIG"))
        await wait.until(wait.life.is_ending)

    async def _lead(self, leadership: Leadership) -> None:
        policy, delay = self._plan.policy, 0.0
        while not leadership.draining:
            before = self.report.state.position
            outcome = await self._transfer_once(leadership)
            if outcome == "moved":
                text = (
                    f"{self._plan.title} restarts, because Redis no longer has {self._place()}. If "
                    "it lost recent writes in a restart or a failover, their jobs are added again"
                )
                self._warn(InterrexError(text, "STATE"))
            elif outcome == "ended":
                self.report.note(is_failing=False)
                delay = 2 * delay if self.report.state.position == before else 0.0
                delay = min(max(delay, policy.restart_delay), policy.max_restart_delay)
                await self._election._wait.until(leadership.draining.is_set, delay)
        self.report.publish()

    async def _transfer_once(self, leadership: Leadership) -> Outcome:
        stored = await unless_draining(leadership, self._take_position(leadership.token))
        if stored is None:
            return "drained"
        self.report.note(position=stored.position)
        self.report.publish_soon()  # an idle feed has no change to publish
        transfer = Transfer(self._store, stored, leadership, self.report, self._plan.max_waiting)
        self._transfer = transfer
        try:
            return await transfer.run(self._plan.source)
        finally:
            self._transfer = None
            if transfer.is_abandoned and not self._has_warned_of_cancel:
                self._has_warned_of_cancel = True
                text = (
                    f"the source of {self._plan.title} did not end when it was cancelled. It can "
                    "add no job, but it delays handovers and keeps its subscription"
                )
                self._warn(ConfigError(f"{text}: let CancelledError pass", "CONFIG"))

    async def _take_position(self, token: Token) -> Stored:
        stored = await self._store.read(token)
        # Only a person knows whether to repeat the whole history or to go on.
        if not stored.stamp and self.report.state.position:
            text = f"Redis has lost its position, and perhaps its waiting jobs. {_REMEDY}"
            raise InterrexError(text, "STATE")
        if not stored.stamp:
            self.report.note_creation()
            stored = await self._store.create(token)
        if stored.election != self._election.name:
            raise ConfigError(
                f'"{stored.election}" has stored {describe(decode(stored.position))} under that '
                f"name for this queue. {_REMEDY} if the election was renamed, or else rename the "
                "feed",
                "CONFIG",
            )
        return stored

    def _place(self) -> str:
        return describe(decode(self.report.state.position))

    def _warn_of_replay(self) -> None:
        text = (
            f"{self._plan.title} had reached {self._place()}, but Redis has lost that, and a new "
            "instance has started from the beginning. Set the position if those jobs must not be "
            "added again"
        )
        self._warn(InterrexError(text, "STATE"))

    def _forward_trouble(self, event: Event) -> None:
        if event.kind == "error" and event.error and event.error.code not in _OUTAGES:
            error = InterrexError(f"{self._plan.title}: {event.error}", event.error.code)
            self._warn(error, logging.ERROR)

    def _warn(self, error: InterrexError, level: int = logging.WARNING) -> None:
        LOGGER.log(level, "%s: %s", self._parent.life.name, error, exc_info=error.__cause__)
        self._parent.emit(Event("warning", error=error))
