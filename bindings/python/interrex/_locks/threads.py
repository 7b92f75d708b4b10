"""`lock` for threads. Python can't interrupt a thread, so a block goes on until it looks."""

from __future__ import annotations

import sys
from collections.abc import Callable
from typing import Literal

from interrex._errors import InterrexError, LockTaken
from interrex._locks.lock import Hold, Lock, holder_request
from interrex._locks.options import Arguments, lock_arguments
from interrex._member.halting import halt_thread, halting
from interrex._member.lead import Leadership
from interrex._member.threads import Threads
from interrex._member.work import chain
from interrex._types import LockHolder

_USE_AIO = (
    "a blocking lock stops the running event loop while it waits, so no task can release the key: "
    "use `async with` on the lock of an interrex.aio.Election"
)


def _running_loop() -> object | None:
    asyncio = sys.modules.get("asyncio")  # the blocking API does not load it
    return asyncio and asyncio._get_running_loop()


class Locking:
    """The context manager that `Election.lock` returns."""

    def __init__(self, wait: Threads, arguments: Arguments, join: Callable[[], None]) -> None:
        self._join = join
        self._wait = wait
        self._arguments = arguments
        self._held: list[tuple[Hold, Leadership]] = []

    def __enter__(self) -> Leadership:
        self._join()
        hold = Hold(self._wait.life, self._arguments)
        hold.lock.loop = loop = _running_loop()
        try:
            request = hold.request
            if loop is not None and self._arguments.timeout is None:
                self._refuse_deadlock(loop)
            pending = self._wait.ask(request)
            self._wait.until(lambda: pending.settled)
            hold.leadership = leadership = Leadership(self._wait, hold.granted(pending), hold.lock)
            hold.enter()
            self._held.append((hold, leadership))
            return leadership
        except BaseException as error:
            hold.end()
            halt_thread(error)
            if isinstance(error, LockTaken) and loop is not None:
                error.args = (f"{error}; {_USE_AIO}",)
            if isinstance(error, InterrexError) and self._wait.life.is_unused():
                error.add_note("Call start() first. With candidate=False, the first lock does so.")
            raise

    def _refuse_deadlock(self, loop: object) -> None:
        life, key = self._wait.life, self._arguments.key
        held = (it for it in life.locks.copy() if isinstance(it, Lock) and it.tickets)
        if any(it.key == key and it.loop is loop for it in held):
            raise InterrexError(f"{life.name}: the lock {key!r} would never be free; {_USE_AIO}")

    def __exit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        hold, leadership = self._held.pop()
        try:
            is_lost = not leadership.check()
            if is_lost:
                self._wait.take_ready()  # the event that tells why
        finally:
            hold.end()
        halt_thread(error)
        if is_lost and error is None:
            raise hold.loss(leadership.token)
        if is_lost and error is not None:
            chain(error, hold.loss(leadership.token))
        elif hold.awaits_release and isinstance(error, Exception | None):
            self._wait.until(hold.lock.has_ended)


class ThreadLocks:
    """The locks of `interrex.Election`."""

    _wait: Threads

    def lock(
        self,
        key: str,
        timeout: float | None = 0.0,
        *,
        lease: float | None = None,
        takeover: Literal["fast"] | None = None,
    ) -> Locking:
        """Hold the lock of ``key`` for the length of a ``with`` block.

        Any started member may, whether it leads or not. Threads and tasks of one member exclude
        each other too. The lock is renewed in the background, and is not re-entrant.
        A job's run may take the lock of the job's name, which it then shares with the job.
        An election with ``candidate=False`` that was never started starts here.

        Parameters
        ----------
        key : str
            Up to 1024 bytes, without control characters.
        timeout : float or None, default 0.0
            Seconds to wait while the key is taken; None is no limit.
        lease : float, optional
            Seconds that the lock lasts without a renewal, up to 600. On Redis, PostgreSQL and etcd
            the default is 15, unless the election sets ``timeout``. The least is 0.9 there, or
            three heartbeats if the election has other timing.
        takeover : "fast", optional
            End the lock with its holder's connection. A crash then frees it sooner, but a reset
            can let a second caller in.

        Returns
        -------
        Locking
            A context manager; the block gets a `Leadership` of that key.

        Raises
        ------
        LockTaken
            On entry: the key stayed taken. Its ``holder`` says by whom.
        ElectionTimeout
            On entry: the backend did not answer.
        InterrexError
            On entry: the election is stopped (code ``"STOPPED"``), the backend has no locks
            (``"UNSUPPORTED"``), or the wait could never end, because the calling code or a task of
            its event loop holds this key (``"STATE"``). Under asyncio, use `interrex.aio`.
        LeadershipLost
            The lock was lost before the block was over. An exception of the block wins, with this
            one at the end of its chain.
        """
        return Locking(self._wait, lock_arguments(locals()), self._join_for_lock)

    @halting
    def lock_holder(self, key: str) -> LockHolder | None:
        """Ask the store who holds the lock of ``key``, without taking it; None if nobody does."""
        self._join_for_lock()
        return self._wait.request(holder_request(self._wait.life, key), None).holder

    def _join_for_lock(self) -> None:
        """Start the election, if a lock may."""
        raise NotImplementedError
