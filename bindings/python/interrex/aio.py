"""The election for asyncio: nothing blocks, and leader work is cancelled when leadership ends.

What both APIs share is in `_member.base`, with the documentation of the calls that have none here.
Whatever is awaited belongs to one loop; how that waits, and when another one may, is in
`_member.tasks`.
"""

from __future__ import annotations

import contextlib
from collections.abc import AsyncIterator, Awaitable, Callable
from typing import Any, ClassVar, Self, TypeVar

from interrex._calls.dispatch_aio import Aborted, Call, start_arrived
from interrex._calls.methods import TaskCalls
from interrex._common import db_connections
from interrex._common.option_values import check_timeout
from interrex._common.wrappers import name_of
from interrex._errors import InterrexError, LeadershipLost, NotLeaderError
from interrex._jobs.every import Periods, TaskPeriods
from interrex._locks.tasks import TaskLocks
from interrex._member.author import Author
from interrex._member.base import BaseElection
from interrex._member.dependents import Dependents
from interrex._member.event_queue import EventQueue
from interrex._member.halting import halting_async, halting_async_outermost
from interrex._member.lead_aio import Body, Draining, Lead, Leadership, begin, publish
from interrex._member.tasks import Tasks
from interrex._member.work import Declared, Work
from interrex._partitions.base import refuse_own_life
from interrex._partitions.tasks import TaskPartitions
from interrex._polls.polls import Polls
from interrex._polls.tasks import TaskPolls
from interrex._queue.methods import QueueFencing
from interrex._supervision.tasks import run_with_timeout
from interrex._types import Audience, Event, Json, Token, Version

__all__ = ["Aborted", "Call", "Draining", "Election", "Leadership", "Partitions"]

R = TypeVar("R")


class Events(AsyncIterator[Event]):
    """The asynchronous iterator that `Election.events` returns."""

    def __init__(self, wait: Tasks, queue: EventQueue, timeout: float | None) -> None:
        self._wait = wait
        self._queue = queue
        self._timeout = timeout

    def __aiter__(self) -> Self:
        return self

    @halting_async
    async def __anext__(self) -> Event:
        if self._queue.ended:
            raise StopAsyncIteration
        event = await self._wait.until(self._queue.take_or_warn, self._timeout)
        if event is None:
            raise StopAsyncIteration
        return event


class Election(TaskCalls, TaskPeriods, TaskPolls, TaskLocks, QueueFencing, BaseElection):
    """One member of an election, for asyncio; options as `interrex.Election`.

    Only ``stall_limit`` differs: 30 s by default. If its event loop is blocked for that long, or is
    closed, the member steps down (reason ``host-stalled``), regardless of calls from other threads.
    0 is no limit, but a closed loop still stops it at once.

    The election belongs to the loop that started it, and awaiting it on another raises
    RuntimeError. Once that loop is closed, the next loop to await it takes it over.
    """

    _default_stall_limit: ClassVar[float | None] = 30.0
    _pulses_itself: ClassVar[bool] = True
    _wait: Tasks
    _dependents: Dependents[Election]

    async def __aenter__(self) -> Self:
        await self.start()
        return self

    async def __aexit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        if not self._life.is_forked():
            if isinstance(error, Exception):
                for election in (self, *self._dependents.opened()):
                    election._life.handle.program_failed()
            await self.stop()

    @halting_async
    async def start(self, *, wait: bool = True) -> None:
        life = self._life
        life.refuse_fork()
        if persister := life.unrestored():
            stops, state = life.stops, persister.restore()
            persister.give(life.handle, await state if isinstance(state, Awaitable) else state)
            if stops != life.stops:
                raise life.why_stopped()
        self._wait.attach()
        await self._wait.until(lambda: life.phase != "stopping")
        self._wait.attach()
        try:
            life.start()
            self._dependents.start()
            self._start_periods()
            self._start_polls()
            if not wait:
                return
            await self._wait.until(lambda: life.phase != "starting")
        except BaseException:
            life.ask_to_stop()
            raise
        if life.phase != "started":
            raise life.why_stopped()

    @halting_async_outermost
    async def stop(self) -> None:
        self._wait.bind()
        self._life.ask_to_stop()
        self._dependents.ask_to_stop()
        await self._wait.until_stopped()
        if not Work.here(self._life):
            await self._dependents.until_stopped()

    def lead(self, timeout: float | None = None) -> Lead:
        """Wait until elected, lead for the length of an ``async with`` block, and resign.

        The block is cancelled at its next ``await`` when the leadership ends, and LeadershipLost
        is raised in place of that cancellation.

        Parameters
        ----------
        timeout : float, optional
            Seconds to wait; no limit by default.

        Returns
        -------
        Lead
            An asynchronous context manager; the block gets a `Leadership` and is leader work.

        Raises
        ------
        ConfigError
            At once: this member only observes (``candidate=False``).
        ElectionTimeout
            On entry: not elected in time.
        InterrexError
            On entry: the election is stopped (code ``"STOPPED"``). It stops by itself, with a
            ConfigError here, if other members use different settings.
        LeadershipLost
            On exit: the leadership was over before the block was. Another exception of the block
            wins, with this one at the end of its chain.
        """
        self._refuse_to_lead()
        return Lead(self._wait, timeout)

    @halting_async_outermost
    async def run(
        self, fn: Callable[[Leadership], Awaitable[R]], *, progress_timeout: float | None = None
    ) -> R | None:
        """Await ``fn(leadership)`` each time this member is elected; cancelled on each loss.

        When ``fn`` returns while it still leads (and is not draining), resigns and returns its
        result; when it is cut off, or returns after that, waits for the next time. Its exceptions
        propagate, except those that report the actual end of its leadership.

        Parameters
        ----------
        progress_timeout : float, optional
            Seconds without `Leadership.progress`, a publish or a fenced add after which that
            call is cancelled, its writes are refused, and it is reported.
            It is called again once it has returned. If it does not return, the member resigns.

        Returns
        -------
        object or None
            What ``fn`` returned; None when the election was stopped.

        Raises
        ------
        ConfigError
            At once: this member only observes (``candidate=False``).
        """
        self._refuse_to_lead()
        self._life.warn_skipped(name_of(fn))
        if progress_timeout is not None:
            with Declared(self._life):
                return await run_with_timeout(self._wait, fn, progress_timeout)
        while (body := await begin(self._wait, None)) is not None:
            leadership = body.leadership
            try:
                with db_connections.checked_async():
                    result = await fn(leadership)
                settled = not leadership.draining
            except BaseException as error:
                try:
                    await body.leave(error)
                except LeadershipLost:
                    continue
                if isinstance(error, LeadershipLost) and error.token == leadership.token:
                    continue
                if isinstance(error, NotLeaderError) and not leadership.check():
                    continue  # it asked before the cancellation came
                raise
            with contextlib.suppress(LeadershipLost):
                await body.leave(None)
                if settled:
                    return result
        return None

    @halting_async
    async def wait_leader(self, timeout: float | None = None) -> Leadership:
        """Wait until this member leads; this is not leader work, so nothing is cancelled on loss.

        Parameters
        ----------
        timeout : float, optional
            Seconds to wait; no limit by default.

        Raises
        ------
        ConfigError
            At once: this member only observes (``candidate=False``).
        ElectionTimeout
            Not elected in time.
        InterrexError
            The election is stopped (code ``"STOPPED"``).
        """
        self._refuse_to_lead()
        life = self._life
        found = await self._wait.until(lambda: life.unless_ending(life.handle.leads), timeout)
        token = life.elected(found, timeout)
        if token is None:
            raise life.why_stopped()
        return Leadership(self._wait, token)

    def events(self, timeout: float | None = None) -> Events:
        check_timeout(timeout)
        self._life.refuse_fork()
        self._handle.note_use()
        return Events(self._wait, self._life.queues.open(), timeout)

    @halting_async
    async def resign(self) -> None:
        self._wait.bind()
        token = self._life.token_in_force()
        self._handle.resign()
        await self._wait.until_over(token)

    @halting_async
    async def transfer(self, id: str) -> None:
        self._wait.bind()
        if self._may_be_newcomer(id):
            with contextlib.suppress(InterrexError):  # the stale list decides
                await self._wait.request(self._conversation.refresh_members(), None)
        token = self._life.token_in_force()
        self._handle.transfer(id)
        await self._wait.until_over(token)

    @halting_async
    async def set_meta(self, value: Json, timeout: float | None = None) -> None:
        await self._wait.request(self._conversation.set_meta(value), timeout)

    @halting_async
    async def send(self, to: Audience, value: Json, timeout: float | None = None) -> None:
        await self._wait.request(self._conversation.send(to, value), timeout)

    @halting_async
    async def publish(self, value: Json, timeout: float | None = None) -> Version:
        self._handle.note_use()
        return await publish(self._wait, Author(self._life), value, timeout)

    @halting_async
    async def set_priority(self, priority: int, timeout: float | None = None) -> None:
        check_timeout(timeout)
        request = self._life.conversation.set_priority(priority)
        self._wait.bind()
        self._dependents.set_priority(priority)
        await self._wait.request(request, timeout)

    @halting_async
    async def set_eligible(self, eligible: bool, timeout: float | None = None) -> None:
        check_timeout(timeout)
        token = self._life.token_in_force()
        request = self._life.conversation.set_eligible(eligible)
        self._wait.bind()
        self._dependents.set_eligible(eligible)
        await self._wait.request(request, timeout)
        await self._dependents.until_handed_over()
        await self._wait.until_over(None if eligible else token)

    @halting_async
    async def wait_caught_up(self, timeout: float | None = None) -> None:
        check_timeout(timeout)
        self._wait.bind()
        if not self.is_caught_up():
            pending = self._wait.ask(self._catch_up_request())
            await self._wait.until(lambda: pending.settled, timeout)
            self._check_caught_up(pending, timeout)

    def _begin_to_wait(self, stall_limit: float) -> None:
        self._wait = Tasks(self._life, stall_limit, self._login, Leadership, start_arrived)
        self._periods = Periods(self._life, self._wait)
        self._polls = Polls(self._wait)

    def _keep_arguments(self, arguments: dict[str, Any]) -> None:
        self._dependents = Dependents(self._wait, Election, arguments)

    def _refuse_to_lead(self) -> None:
        super()._refuse_to_lead()
        if self._wait.membership is not None:
            self._wait.membership.refuse_deadlock()

    def _on_ready(self) -> None:
        """Leave the events to the loop; the C module calls this from `is_leader`."""

    async def _guard(self, token: Token, work: Work, make: Callable[[], Awaitable[Any]]) -> Any:
        try:
            self._wait.bind()
            body = Body(self._wait, token, work)
        except BaseException:
            work.end()
            raise
        try:
            result = await make()
        except BaseException as error:
            await body.leave(error, resign=False)
            raise
        await body.leave(None, resign=False)
        return result


class PartitionElection(Election):
    """The election of one partition."""

    _begins_idle = False

    async def start(self, *, wait: bool = True) -> None:
        raise refuse_own_life(self)

    async def stop(self) -> None:
        raise refuse_own_life(self)


class Partitions(TaskPartitions[Election]):
    """One member of a group that shares partitions, for asyncio; see `interrex.Partitions`.

    ``stall_limit`` is 30 s by default: if its event loop is blocked for that long, the member gives
    up its partitions. If the loop is closed, the group stops.
    """

    _own_class = Election
    _partition_class = PartitionElection

    def events(self, timeout: float | None = None) -> Events:
        """Iterate over events; see `interrex.Partitions.events`."""
        check_timeout(timeout)
        self._wait.life.refuse_fork()
        return Events(self._wait, self._group.open_queue(), timeout)
