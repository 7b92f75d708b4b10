"""The caught-up signal, for threads and for asyncio."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from interrex._errors import ElectionTimeout
from interrex._member.life import Life
from interrex._member.requests import Pending, Request
from interrex._member.threads import Threads

if TYPE_CHECKING:  # asyncio is loaded by those who use it
    from interrex._member.tasks import Tasks


class _CaughtUp:
    _life: Life

    def is_caught_up(self) -> bool:
        """Return whether this member is connected, knows the leader and has the published value.

        A voter of ``peers://`` or ``host:`` must also hold both in its own store. When every voter
        has caught up, any one of them may restart. The answer can turn false again.
        """
        return self._life.handle.is_caught_up()

    def wait_caught_up(self, timeout: float | None = None) -> Any:
        """Wait until `is_caught_up` is true; after a change of voters, until that is complete.

        Parameters
        ----------
        timeout : float, optional
            Seconds to wait; no limit by default.

        Raises
        ------
        ElectionTimeout
            It has not caught up in time.
        InterrexError
            The election is stopped (code ``"STOPPED"``).
        """

    def _catch_up_request(self) -> Request:
        if self._life.is_ending():
            raise self._life.why_stopped()
        return Request(f"{self._life.name}: catching up", self._life.handle.when_caught_up)

    def _check_caught_up(self, pending: Pending, timeout: float | None) -> None:
        if pending.settled is None:
            raise ElectionTimeout(f"{self._life.name}: not caught up within {timeout} s", "TIMEOUT")
        pending.answer(timeout)


class ThreadCaughtUp(_CaughtUp):
    """A part of `interrex.Election`."""

    _wait: Threads

    def wait_caught_up(self, timeout: float | None = None) -> None:
        if not self.is_caught_up():
            pending = self._wait.ask(self._catch_up_request())
            self._wait.until(lambda: pending.settled, timeout)
            self._check_caught_up(pending, timeout)


class TaskCaughtUp(_CaughtUp):
    """A part of `interrex.aio.Election`."""

    _wait: Tasks

    async def wait_caught_up(self, timeout: float | None = None) -> None:
        self._wait.bind()
        if not self.is_caught_up():
            pending = self._wait.ask(self._catch_up_request())
            await self._wait.until(lambda: pending.settled, timeout)
            self._check_caught_up(pending, timeout)
