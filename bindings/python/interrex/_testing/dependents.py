"""The dependent elections of a test election, which are elected and deposed with it."""

from __future__ import annotations

from typing import Any

from interrex._member.dependents import Dependents
from interrex._member.tasks import Tasks
from interrex.aio import Election


class DecidedDependents(Dependents[Any]):
    is_for_tests = True

    def __init__(self, wait: Tasks, kind: type[Election], options: dict[str, Any]) -> None:
        def make(name: str, candidate: object = True, **rest: Any) -> Election:
            election = kind(name, label=rest.get("label"), drain_limit=rest.get("drain_limit"))
            election._observes = str(candidate).lower() == "false"
            return election

        super().__init__(wait, make, options)

    async def elect(self) -> None:
        for session in self._running():
            await session.joined.wait()
            if session.is_wanted:
                await self._elect(session.election)

    async def depose(self, reason: str) -> None:
        for session in self._running():
            await session.joined.wait()
            if session.is_wanted:
                await session.election.depose(reason)

    async def _join(self, election: Any) -> None:
        await election.start()
        await self._elect(election)

    async def _elect(self, election: Any) -> None:
        if self._wait.life.handle.leads() and not election._observes and not election.is_leader():
            await election.elect()
