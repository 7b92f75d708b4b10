"""`lock` for asyncio. Its block is cancelled as that of `lead` is (`_member.lead_aio`)."""

from __future__ import annotations

from typing import Literal

from interrex._errors import LeadershipLost
from interrex._locks.lock import Hold, holder_request
from interrex._locks.options import Arguments, lock_arguments
from interrex._member.halting import halt_task, halting_async
from interrex._member.lead_aio import Body, Leadership
from interrex._member.tasks import Tasks
from interrex._types import LockHolder, Token


class _LockBody(Body):
    """The block of a lock, which ends with that lock and not with the member's leadership."""

    def __init__(self, wait: Tasks, token: Token, hold: Hold) -> None:
        self._hold = hold
        super().__init__(wait, token, hold, hold.lock)
        hold.lock.on_ended = self.cancel_soon

    def leadership_over(self, token: Token) -> None:
        """Do nothing: a lock's token says nothing about the member's leadership."""

    async def _loss(self, *, patient: bool) -> LeadershipLost:
        if self._wait.is_here():
            self._wait.take_ready()  # the event that tells why
        return self._hold.loss(self.leadership.token)

    async def release(self, error: BaseException | None) -> None:
        self._hold.lock.on_ended = None
        await self.leave(error, resign=False)
        if self._hold.awaits_release and isinstance(error, Exception | None):
            await self._wait.until(self._hold.lock.has_ended)


class Locking:
    """The asynchronous context manager that `Election.lock` returns."""

    def __init__(self, wait: Tasks, arguments: Arguments) -> None:
        self._wait = wait
        self._arguments = arguments
        self._bodies: list[_LockBody] = []

    async def __aenter__(self) -> Leadership:
        self._wait.bind()
        await self._wait.join_on_demand()
        hold = Hold(self._wait.life, self._arguments)
        try:
            pending = self._wait.ask(hold.request)
            await self._wait.until(lambda: pending.settled)
            self._bodies.append(_LockBody(self._wait, hold.granted(pending), hold))
            return self._bodies[-1].leadership
        except BaseException as error:
            hold.end()
            await halt_task(error)
            raise

    async def __aexit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        try:
            await self._bodies.pop().release(error)
        finally:
            await halt_task(error)


class TaskLocks:
    """The locks of `interrex.aio.Election`."""

    _wait: Tasks

    def lock(
        self,
        key: str,
        timeout: float | None = 0.0,
        *,
        lease: float | None = None,
        takeover: Literal["fast"] | None = None,
    ) -> Locking:
        """Hold the lock of ``key`` for the length of an ``async with`` block.

        ``timeout``, ``lease``, ``takeover`` and the errors are as in `interrex.Election.lock`. If
        the lock is lost, the block is cancelled at its next ``await``, and LeadershipLost is
        raised in place of that.
        """
        return Locking(self._wait, lock_arguments(locals()))

    @halting_async
    async def lock_holder(self, key: str) -> LockHolder | None:
        """Ask the store who holds the lock of ``key``, without taking it; None if nobody does."""
        self._wait.bind()
        await self._wait.join_on_demand()
        return (await self._wait.request(holder_request(self._wait.life, key), None)).holder
