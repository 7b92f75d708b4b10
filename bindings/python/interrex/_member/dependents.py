"""Elections that the library opens beside one of the application's, as for a feed.

Each has its own members and leader, but takes its settings from the parent, and runs only while
that does. None of them refers to the parent's `Election`.
"""

from __future__ import annotations

import asyncio
import contextlib
import contextvars
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any, Generic, Protocol, TypeVar

from interrex._common.background import LOGGER, log_failure_of
from interrex._errors import ConfigError, InterrexError
from interrex._member.base import BaseElection
from interrex._member.tasks import Tasks
from interrex._member.work import Work
from interrex._types import Event

E = TypeVar("E", bound=BaseElection)


class Dependent(Protocol):
    """What an election was opened for."""

    async def _run(self) -> None:
        """Work until the election is stopping."""

    def _note_end(self, error: InterrexError) -> float:
        """Note that the election has ended on an error; return the seconds until its restart."""


@dataclass(eq=False)
class Session(Generic[E]):
    """One start of a dependent election, until it has stopped."""

    election: E
    dismissed: asyncio.Event = field(default_factory=asyncio.Event)
    joined: asyncio.Event = field(default_factory=asyncio.Event)  # also set if it never will
    task: asyncio.Task[None] = field(init=False)

    @property
    def is_wanted(self) -> bool:
        return not self.dismissed.is_set()


class Dependents(Generic[E]):
    is_for_tests = False  # so that a queue may be a mock

    def __init__(self, wait: Tasks, make: Callable[..., E], options: dict[str, Any]) -> None:
        self._wait = wait
        self._make = make
        self.options = options
        self._open: dict[E, Dependent] = {}
        self._sessions: list[Session[E]] = []
        self._is_eligible = True

    def open(self, title: str, name: str, own: dict[str, Any], work: Dependent) -> E:
        """Return a new election, whose ``own`` options replace the parent's."""
        life = self._wait.life
        if any(election.name == name for election in self._open):
            raise ConfigError(f"{title} exists already in this election", "CONFIG")
        if life.transport is not None or life.partition is not None:
            text = f"{title} needs an election of its own, so it cannot use a transport or a group"
            raise ConfigError(text, "CONFIG")
        if not life.is_ending():
            self._wait.bind()
        # The parent's start may give up, but nobody would start this one again.
        options = {**self.options, **own, "name": name, "start_timeout": None}
        try:
            election = self._make(**options)
        except ConfigError as error:
            raise ConfigError(f"{title} cannot open its election: {error}", "CONFIG") from None
        election._handle.note_use()
        self._open[election] = work
        self.set_eligible(self._is_eligible)
        return election

    async def close(self, election: E) -> None:
        self._open.pop(election, None)
        self.ask_to_stop(election)
        await self.until_stopped(election)

    def opened(self) -> set[E]:
        return set(self._open)

    def keep_only(self, kept: set[E]) -> None:
        """Forget the others, which have stopped, so that their names are free again."""
        self._open = {election: work for election, work in self._open.items() if election in kept}

    def start(self) -> None:
        """Start those that do not run, unless the application is starting up or shutting down."""
        life = self._wait.life
        if not self._open or life.is_ending() or life.is_retired or life.conversation.is_withheld:
            return
        if self._observe not in life.observers:
            life.observers = [*life.observers, self._observe]
        for election, work in self._open.items():
            earlier = self._running(election)
            if not any(session.is_wanted for session in earlier):
                session = Session(election)
                # In a new context, because the caller may be inside the parent's leader work.
                session.task = asyncio.create_task(
                    self._live(session, earlier, work),
                    name=f"interrex-{election.name}",
                    context=contextvars.Context(),
                )
                session.task.add_done_callback(log_failure_of)
                self._sessions.append(session)

    def ask_to_stop(self, only: E | None = None) -> None:
        for session in self._running(only):
            session.dismissed.set()
            session.election._life.ask_to_stop()

    async def until_stopped(self, only: E | None = None) -> None:
        for session in self._running(only):
            if not session.is_wanted and not Work.here(session.election._life):
                await asyncio.wait([session.task])

    def set_priority(self, priority: int) -> None:
        self.options["priority"] = priority
        for election in self._candidates():
            election._handle.set_priority(priority)

    def set_eligible(self, is_eligible: bool) -> None:
        self._is_eligible = is_eligible
        for election in self._candidates():
            election._conversation.withhold_candidacy(not is_eligible)

    async def until_handed_over(self) -> None:
        for election in self._candidates():
            if not self._is_eligible:
                await election._wait.until_over(election._life.token_in_force())

    def _candidates(self) -> list[E]:
        return [election for election in self._open if not election._observes]

    def _running(self, only: E | None = None) -> list[Session[E]]:
        self._sessions = [
            it for it in self._sessions if not (it.task.done() or it.task.get_loop().is_closed())
        ]
        return [it for it in self._sessions if only in (None, it.election)]

    def _observe(self, event: Event) -> None:
        if event.kind == "stopped":  # perhaps unasked
            life = self._wait.life
            life.observers = [it for it in life.observers if it != self._observe]
            self.ask_to_stop()

    async def _join(self, election: E) -> None:
        await election.start()

    async def _take_part(self, session: Session[E], work: Dependent) -> InterrexError | None:
        """Return the error on which the election has ended unasked."""
        life = session.election._life
        try:
            await self._join(session.election)
            session.joined.set()
            if session.is_wanted:
                await work._run()
        except InterrexError as error:
            return error if session.is_wanted else None
        return life.why_stopped() if session.is_wanted and life.has_failed() else None

    async def _live(self, session: Session[E], earlier: list[Session[E]], work: Dependent) -> None:
        election = session.election
        try:
            if earlier:
                await asyncio.wait([it.task for it in earlier])
            while session.is_wanted and (ended := await self._take_part(session, work)):
                await election.stop()
                with contextlib.suppress(TimeoutError):
                    async with asyncio.timeout(work._note_end(ended)):
                        await session.dismissed.wait()
        except asyncio.CancelledError:  # its loop is ending
            await election.stop()
            raise
        except Exception as error:
            is_expected = isinstance(error, InterrexError)
            if session.is_wanted or not is_expected:
                LOGGER.error("%s has stopped: %s", election.name, error, exc_info=not is_expected)
        finally:
            session.joined.set()
        await election.stop()
