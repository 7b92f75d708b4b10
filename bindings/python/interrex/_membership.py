"""An asyncio election's membership while its application starts up and shuts down.

Locks and outgoing calls work in both phases, and the member is a candidate only between them. In
those phases it is joined only on demand: startup code may still be preparing the credentials or the
transport, and shutdown code may be waiting for the ``stopped`` event.
"""

from __future__ import annotations

import asyncio
import contextlib
from typing import Self

from interrex._errors import InterrexError
from interrex._interrex import now
from interrex._member.work import Work
from interrex.aio import Election


class Membership:
    """A context around the application's whole life, which calls `compete` and `retire` inside."""

    def __init__(self, election: Election) -> None:
        self._election = election
        self._life = election._life
        self._wait = election._wait
        self._changing = asyncio.Lock()  # a join must not overtake a stop
        self._leaving: asyncio.Task[None] | None = None
        self._startup = asyncio.current_task()
        self._earlier_feeds = election._dependents.opened()

    async def __aenter__(self) -> Self:
        self._wait.membership = self
        return self

    async def __aexit__(self, *_: object) -> None:
        self._wait.membership = None
        if self._leaving is not None:
            self._leaving.cancel()
        try:
            async with self._changing:
                await self._election.stop()
        finally:
            # The next startup, as in the next test, makes its feeds again.
            self._election._dependents.keep_only(self._earlier_feeds)
            self._life.is_retired = False
            with contextlib.suppress(InterrexError):  # closed
                self._withhold(False)

    async def join(self) -> None:
        """Join without competing, for a lock or a call, unless it is a member already."""
        if not self._life.is_ending():
            return
        async with self._changing:
            if self._wait.membership is self and self._life.is_ending():
                self._withhold(True)
                await self._election.start(wait=False)

    def refuse_deadlock(self) -> None:
        """Refuse startup code that waits for a leadership, which in turn waits for the startup."""
        is_starting = self._life.conversation.is_withheld and not self._life.is_retired
        if is_starting and self._wait.is_here() and asyncio.current_task() is self._startup:
            raise InterrexError(
                f"{self._life.name}: this member cannot lead before the application has started: "
                "take a lock here, or move the work into the lifespan's job",
                "STATE",
            )

    async def compete(self) -> None:
        """Become a candidate, and return once joined."""
        async with self._changing:
            self._wait.membership = None
            self._withhold(False)
        await self._election.start(wait=False)
        # Not in start(), whose cancellation would stop the election and fail the waiting locks.
        await self._wait.until(lambda: self._life.phase != "starting")
        if self._life.phase != "started":
            raise self._life.why_stopped()

    async def retire(self) -> None:
        """End the candidacy, and wait up to the drain limit for leader work and the open locks."""
        life, deadline = self._life, now() + self._life.drain_limit
        locks = {lock for lock in life.locks if lock.key not in Work.keys_here(life)}
        self._wait.membership = self
        life.is_retired = True
        life.stops += 1  # sets `draining` on those locks, as a stop does
        try:
            self._withhold(True)
        except InterrexError:  # its request queue is full, and a stop needs no room there
            life.ask_to_stop()
        self._election._dependents.ask_to_stop()
        self._wait.wake()
        await self._wait.until(lambda: life.token_in_force() is None or Work.here(life))
        await self._wait.until(lambda: locks.isdisjoint(life.locks), max(deadline - now(), 0.0))
        await self._election._dependents.until_stopped()

    async def leave_when_idle(self) -> None:
        """Stop now if that fails no lock and no call, and otherwise in the background later."""
        if self._is_idle():
            await self._leave()
        else:
            self._leaving = asyncio.create_task(self._leave())

    async def _leave(self) -> None:
        await self._wait.until(self._is_idle)
        async with self._changing:
            if self._is_idle():
                await self._election.stop()

    def _is_idle(self) -> bool:
        return not self._life.locks and not self._life.conversation.requests.has_calls()

    def _withhold(self, is_withheld: bool) -> None:
        if not self._election._observes:
            self._life.conversation.withhold_candidacy(is_withheld)
