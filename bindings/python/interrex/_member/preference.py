"""The calls that change a member's priority and eligibility, for threads and for asyncio."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from interrex._member.life import Life
from interrex._member.threads import Threads

if TYPE_CHECKING:  # asyncio is loaded by those who use it
    from interrex._member.dependents import Dependents
    from interrex._member.tasks import Tasks


class _Preference:
    _life: Life

    def set_priority(self, priority: int, timeout: float | None = None) -> Any:
        """Change the option ``priority``; return once it is written. Allowed at any time.

        Parameters
        ----------
        priority : int
            From -1,000,000 to 1,000,000; higher is elected first.
        timeout : float, optional
            Seconds to wait; no limit by default.

        Raises
        ------
        ConfigError
            It is not a whole number in that range.
        ElectionTimeout
            It was not confirmed in time; it may still complete.
        """

    def set_eligible(self, eligible: bool, timeout: float | None = None) -> Any:
        """Say whether this member may lead. Allowed at any time, and kept across starts.

        Returns once the change is written and any leadership that it ends has drained; inside
        leader work, it does not wait for the drain.

        Parameters
        ----------
        eligible : bool
            False: drain, resign and remain a member without competing, until a call with True.
        timeout : float, optional
            Seconds to wait for the write; no limit by default.

        Raises
        ------
        ElectionTimeout
            It was not confirmed in time; it may still complete.
        InterrexError
            This member only observes (code ``"STATE"``).
        """


class ThreadPreference(_Preference):
    """A part of `interrex.Election`."""

    _wait: Threads

    def set_priority(self, priority: int, timeout: float | None = None) -> None:
        self._wait.request(self._life.conversation.set_priority(priority), timeout)

    def set_eligible(self, eligible: bool, timeout: float | None = None) -> None:
        token = self._life.token_in_force()
        self._wait.request(self._life.conversation.set_eligible(eligible), timeout)
        self._wait.until_over(None if eligible else token)


class TaskPreference(_Preference):
    """A part of `interrex.aio.Election`."""

    _wait: Tasks
    _dependents: Dependents

    async def set_priority(self, priority: int, timeout: float | None = None) -> None:
        request = self._life.conversation.set_priority(priority)
        self._wait.bind()
        self._dependents.set_priority(priority)
        await self._wait.request(request, timeout)

    async def set_eligible(self, eligible: bool, timeout: float | None = None) -> None:
        token = self._life.token_in_force()
        request = self._life.conversation.set_eligible(eligible)
        self._wait.bind()
        self._dependents.set_eligible(eligible)
        await self._wait.request(request, timeout)
        await self._dependents.until_handed_over()
        await self._wait.until_over(None if eligible else token)
