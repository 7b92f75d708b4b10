"""What tasks are lent while they lead: the leadership, and the block of `lead`, which is cancelled.

A body is cancelled as `asyncio.timeout` cancels: the task's own cancellations are counted apart
(`Task.uncancel`), so that one from outside is never swallowed. When it is left, the core is told at
once; only what has to be awaited after that needs the election's loop.
"""

from __future__ import annotations

import asyncio

from interrex._errors import LeadershipLost
from interrex._member.author import Author
from interrex._member.halting import halt_task
from interrex._member.leadership import BaseDraining, BaseLeadership
from interrex._member.scopes import HeldLock
from interrex._member.tasks import Tasks
from interrex._member.work import Work, awaiting_leadership, chain, give_up
from interrex._types import Json, Token, Version

_REASON_WITHIN_S = 1.0  # the event that tells why follows the deadline at once


class Draining(BaseDraining[Tasks]):
    """Whether a leadership takes nothing new any more: a truth value that can be awaited."""

    async def wait(self, timeout: float | None = None) -> bool:
        """Wait until it is draining or over, at most ``timeout`` seconds; say whether it is."""
        return await self._bell().until(self.is_set, timeout)


class Leadership(BaseLeadership[Tasks]):
    """One leadership of this member, as `Election.lead` and `Election.run` lend it; or a lock."""

    @property
    def draining(self) -> Draining:
        """True once the leadership is being given up, or over: begin nothing new."""
        return Draining(self._wait, self._watched_token(), self._lock, self)

    async def publish(self, value: Json, timeout: float | None = None) -> Version:
        """Publish ``value`` for this leadership; ``timeout`` is as in `Election.publish`.

        Raises NotLeaderError once this leadership has ended, even if the member leads again.
        """
        return await publish(self._wait, self._author(), value, timeout)


async def publish(wait: Tasks, author: Author, value: Json, timeout: float | None) -> Version:
    settled = await wait.request(author.publish(value), timeout)
    author.note_progress()
    return settled.version


class Body:
    """A piece of leader work of the running task, which ends with the leadership."""

    def __init__(self, wait: Tasks, token: Token, work: Work, lock: HeldLock | None = None) -> None:
        self.leadership = Leadership(wait, token, lock)
        work.leadership = work.leadership or self.leadership
        self._wait = wait
        self._work = work
        task = asyncio.current_task()
        if task is None:
            raise RuntimeError("leader work must run inside a task")
        self._task = task
        self._cancels_before = task.cancelling()
        self._causes: set[str] = set()  # of its cancellations, one each
        self._left = False
        wait.bodies.add(self)
        work.enter()
        if wait.life.is_over(token):  # its event may have come before this
            self.leadership_over(token)

    def leadership_over(self, token: Token) -> None:
        if token == self.leadership.token:
            self.cancel_soon()

    def cancel_if_aborted(self) -> None:
        if self._work.abort is not None and (reason := self._work.abort.reason()):
            self.cancel_soon(reason)

    def cancel_soon(self, cause: str | None = None) -> None:
        # From the loop, never from the task itself: a running task would keep the cancellation
        # for its next await, which may be long after this body.
        if not self._task.get_loop().is_closed():
            self._task.get_loop().call_soon(self._cancel, cause)

    def _cancel(self, cause: str | None) -> None:
        cause = cause or f"leadership of term {self.leadership._token.term} is over"
        if not self._left and cause not in self._causes:
            self._causes.add(cause)
            self._work.note_end_seen()  # it may catch the cancellation
            self._task.cancel(cause)

    def is_cancelled_by_others(self, work: Work) -> bool:
        ours = self._cancels_before + len(self._causes)
        return work is self._work and self._task.cancelling() > ours

    def detach(self) -> bool:
        """Withdraw its cancellations for good; return whether they were the task's only ones."""
        self._left = True
        self._wait.bodies.discard(self)
        for _ in self._causes:
            self._task.uncancel()
        return bool(self._causes) and self._task.cancelling() <= self._cancels_before

    def end_if_abandoned(self) -> None:
        """End the work of a task that never runs again; a block of one that is done lasts on."""
        if self._task.get_loop().is_closed() and not self._task.done():
            self._work.end()

    async def leave(self, error: BaseException | None, *, resign: bool = True) -> None:
        """End the work, resign if asked to, and raise LeadershipLost if that is what happened."""
        wait, token = self._wait, self.leadership.token
        ours = self.detach() and isinstance(error, asyncio.CancelledError)
        lost = not self.leadership.check()
        self._work.end()
        if ours:
            self._work.check_abort(error)
        if lost and not self._work.is_complete:
            loss = await self._loss(patient=error is None)
            if ours or error is None:
                raise loss from error
            chain(error, loss)
        elif resign:
            give_up(wait.life, after_jobs=error is not None)
            if error is None:
                await wait.until_over(token)

    async def _loss(self, *, patient: bool) -> LeadershipLost:
        """Let the event in that tells why this leadership is over, and return the exception."""
        life, token = self._wait.life, self.leadership.token
        if self._wait.is_here():
            self._wait.take_ready()
        if patient and not life.is_forked():
            await self._wait.until(lambda: token in life.defeats, _REASON_WITHIN_S)
        return life.loss(token)


async def begin(wait: Tasks, timeout: float | None) -> Body | None:
    """Wait for a leadership and begin to work in it; None: stopped."""
    life = wait.life
    work = Work(life)
    try:
        with awaiting_leadership(life, timeout):
            found = await wait.until(lambda: life.unless_ending(work.begin), timeout)
            token = life.elected(found, timeout)
        return None if token is None else Body(wait, token, work)
    except BaseException:
        work.end()
        raise


class Lead:
    """The asynchronous context manager that `Election.lead` returns."""

    def __init__(self, wait: Tasks, timeout: float | None) -> None:
        self._wait = wait
        self._timeout = timeout
        self._bodies: list[Body] = []

    async def __aenter__(self) -> Leadership:
        body = await begin(self._wait, self._timeout)
        if body is None:
            await halt_task(is_outermost=True)
            raise self._wait.life.why_stopped()
        self._bodies.append(body)
        return body.leadership

    async def __aexit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        try:
            await self._bodies.pop().leave(error)
        finally:
            await halt_task(error, is_outermost=True)
