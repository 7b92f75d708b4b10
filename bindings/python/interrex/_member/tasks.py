"""How tasks wait for an election: their loop watches the event descriptor (`_common.watching`).

Events are taken when the descriptor is readable, applied, and everyone who waits looks anew at what
they wait for. Bodies that lead hear of the end of their leadership. Nothing here blocks.

An election that is watched, or waited for, belongs to one loop (`_claim`). Another one is refused
at once, as asyncio's own primitives refuse it, for nobody would ever wake who waits there. A closed
loop owns nothing: the next one that awaits the election takes it over.

Only this loop sends pulses, and no other call counts as one: where the loop stands still, or was
closed, for longer than ``stall_limit``, the core steps down, whoever else asks. Without a limit a
closed loop stops the election (`Reader`), since it can never run leader work again.
"""

from __future__ import annotations

import asyncio
import contextlib
import threading
from collections import deque
from collections.abc import Callable, Coroutine
from typing import TYPE_CHECKING, Any, Protocol, TypeVar

from interrex._common.background import LOGGER, log_failure_of, log_unless_closed
from interrex._common.option_values import check_timeout
from interrex._common.watching import watch
from interrex._common.weak import weak_ref
from interrex._errors import InterrexError
from interrex._interrex import now
from interrex._member import process
from interrex._member.life import Life
from interrex._member.login import Login
from interrex._member.requests import Pending, Request, Settled
from interrex._member.work import Work
from interrex._types import Event, RawEvent, Token

if TYPE_CHECKING:
    from interrex._member.lead_aio import Leadership

T = TypeVar("T")


def _may_follow_abort(event: Event) -> bool:
    """Whether this is the warning of an aborted run, or of a queue that may have dropped one."""
    code = event.error.code if event.error else None
    return event.kind == "warning" and code in ("CANCELLED", "OVERFLOW")


class Body(Protocol):
    """A piece of leader work that has to hear of the end of its leadership."""

    def leadership_over(self, token: Token) -> None: ...

    def is_cancelled_by_others(self, work: Work) -> bool:
        """Whether it runs ``work``, and the application has cancelled its task."""

    def cancel_if_aborted(self) -> None: ...
    def end_if_abandoned(self) -> None: ...


class Membership(Protocol):
    async def join(self) -> None: ...
    def refuse_deadlock(self) -> None: ...


class Reader:
    """What a loop calls when events wait. The loop alone keeps it: it goes when that is closed."""

    def __init__(self, tasks: Tasks) -> None:
        self.tasks: Tasks | None = tasks

    def __call__(self) -> None:
        if self.tasks is not None:
            self.tasks.take_ready()

    def __del__(self) -> None:
        if self.tasks is not None and not process.Exit.begun:
            self.tasks._on_closed()


class Tasks:
    """How the tasks of an asyncio loop wait for one election."""

    def __init__(
        self,
        life: Life,
        stall_limit: float,
        login: Login | None,
        lend: Callable[[Tasks, Token], Leadership],
        start_calls: Callable[[Tasks], None],
    ) -> None:
        self.life = life
        self._lend = lend
        self._start_calls = start_calls
        self.membership: Membership | None = None  # while its application starts up or shuts down
        self._login = login
        self._answer: asyncio.Task[None] | None = None  # to who connects; nobody else keeps it
        self.stall_limit = stall_limit  # seconds; 0: none
        self._taken: deque[RawEvent] = deque()  # from the core, and not applied yet
        self.reset()
        process.register(self)

    def reset(self) -> None:
        """Make what waiting needs; after a fork anew, for another thread may have held it."""
        # Collecting the parent's tasks would run their `finally` clauses in the child.
        self._before_fork = vars(self).copy()
        self.bodies: set[Body] = set()
        self._claiming = threading.Lock()
        self._asking = threading.RLock()  # no answer is applied before its request is known
        self._loop: asyncio.AbstractEventLoop | None = None
        self._watched: Callable[[], object] | None = None  # ends the watch, if there is one
        self._reader: Callable[[], Reader | None] = lambda: None
        self._pulse_timer: asyncio.TimerHandle | None = None
        self._spawned: set[asyncio.Task[None]] = set()
        self._last_begun: asyncio.Future[None] | None = None  # of the latest of those
        # Ordered, so that calls whose answers arrive together continue as they were made.
        self._waiters: dict[asyncio.Future[None], None] = {}

    async def until(self, look: Callable[[], T], timeout: float | None = None) -> T:
        """Return what ``look`` finds, once it is true or ``timeout`` seconds have passed."""
        check_timeout(timeout)
        self.bind()
        found = look()
        if found:
            return found
        scope = asyncio.timeout(timeout)
        try:
            async with scope:
                while not found:
                    waiter = self._new_waiter()
                    try:
                        await waiter
                    finally:
                        self._waiters.pop(waiter, None)
                    found = look()
        except TimeoutError:
            if not scope.expired():
                raise
        return found

    async def until_over(self, token: Token | None) -> None:
        """Wait for the end of a leadership, but never inside the work that has to end first."""
        if token is not None and not Work.here(self.life):
            await self.until(lambda: self.life.is_over(token))

    async def until_stopped(self) -> None:
        """Wait for the end of a session, and up to the drain limit for the blocks of locks."""
        life, deadline = self.life, now() + self.life.drain_limit
        if not Work.here(self.life):
            await self.until(lambda: life.phase == "stopped")
            await self.until(lambda: not Work.locks_elsewhere(life), max(deadline - now(), 0.0))

    def leadership(self, token: Token) -> Leadership:
        return self._lend(self, token)

    async def join_on_demand(self) -> None:
        if self.membership is not None:
            await self.membership.join()

    def start_now(self) -> None:
        self.attach()
        self.life.start()

    def ask_to_stop(self, *, is_move: bool = False) -> None:
        self.life.ask_to_stop(is_move=is_move)

    def ask(self, request: Request) -> Pending:
        """Begin a request. Any thread may, while the election is started."""
        self.life.refuse_fork()
        with self._asking:
            return self.life.conversation.requests.begin(request)

    async def request(self, request: Request, timeout: float | None) -> Settled:
        """Begin a request, and return once the core has settled it."""
        check_timeout(timeout)
        self.bind()
        pending = self.ask(request)
        if self.life.phase == "stopped":
            self.attach()  # the core settles it all the same
        try:
            await self.until(lambda: pending.settled, timeout)
        finally:
            self._detach_if_idle()
        return pending.answer(timeout)

    def bind(self) -> None:
        """Refuse, by a RuntimeError, a loop other than the one that the election belongs to."""
        self.life.refuse_fork()
        with self._claiming:
            self._claim(self._running_loop())

    def _running_loop(self) -> asyncio.AbstractEventLoop:
        try:
            return asyncio.get_running_loop()
        except RuntimeError:
            raise RuntimeError(
                f"{self.life.name}: interrex.aio needs a running asyncio loop: under "
                "another event loop, such as trio's, call interrex.Election in a thread"
            ) from None

    def _new_waiter(self) -> asyncio.Future[None]:
        loop = self._running_loop()
        with self._claiming:
            self._claim(loop)
            if self._watched is None:
                self.life.status()  # raises if it is closed, when no event would end the wait
            waiter = loop.create_future()
            self._waiters[waiter] = None
        return waiter

    def attach(self) -> None:
        """Let the running loop watch the descriptor and send pulses."""
        loop = self._running_loop()
        with self._claiming:
            self._claim(loop)
            self._watch(loop)

    def take_over(self) -> None:
        if self.is_here():
            self._detach()
            if not self._is_idle():
                with contextlib.suppress(InterrexError):  # closed, as those who wait will find
                    self.attach()
            self.wake()

    def _claim(self, loop: asyncio.AbstractEventLoop) -> None:
        """Let the election be this loop's, if it is no other's. The lock is held."""
        if self._loop is loop:
            return
        is_open = self._loop is not None and not self._loop.is_closed()
        if is_open and (self._watched is not None or self._waiters):
            raise RuntimeError(
                f"{self.life.name}: the election belongs to another event loop: await it there "
                "(from another thread by asyncio.run_coroutine_threadsafe), or stop it there "
                "before it is started on this one"
            )
        self._detach()
        self._waiters.clear()  # nobody wakes up any more in a closed loop
        self.abandon()
        self.bodies.clear()
        self._loop = loop
        if not self._is_idle():
            self._watch(loop)

    def _watch(self, loop: asyncio.AbstractEventLoop) -> None:
        if self._watched is not None:
            return
        if self.life.is_served():  # the group watches, and sends the pulses
            self._watched = bool
            return
        descriptor = self.life.handle.event_fd()
        reader = Reader(self)
        self._reader = weak_ref(reader)
        self._watched = watch(loop, descriptor, reader)
        self._send_pulse()

    def _detach(self) -> None:
        reader = self._reader()
        if reader is not None:
            reader.tasks = None
        if self._pulse_timer is not None:
            self._pulse_timer.cancel()
            self._pulse_timer = None
        if self._loop is not None and self._watched is not None and not self._loop.is_closed():
            self._watched()
        self._watched = None

    def _is_idle(self) -> bool:
        return self.life.phase == "stopped" and not self.life.conversation.requests

    def _detach_if_idle(self) -> None:
        if self._is_idle():
            self._detach()

    def is_here(self) -> bool:
        """Whether the running loop, if there is one, is the election's."""
        try:
            return self._loop is asyncio.get_running_loop()
        except RuntimeError:
            return False

    def _send_pulse(self) -> None:
        if self.stall_limit > 0.0 and self._loop is not None:
            self.life.handle.pulse()
            self._pulse_timer = self._loop.call_later(self.stall_limit / 4, self._send_pulse)

    def _on_closed(self) -> None:
        """With a limit the silence began; without, there is none that could end the leadership."""
        LOGGER.info("%s: its event loop was closed before the election was stopped", self.life.name)
        with contextlib.suppress(InterrexError):
            self.abandon()
        if self.stall_limit == 0.0:
            with contextlib.suppress(InterrexError):  # closed, or the child of a fork
                self.life.ask_to_stop()

    def abandon(self) -> None:
        """Wait no more for leader work that a closed loop left in its midst."""
        for body in list(self.bodies):
            body.end_if_abandoned()
        self.life.handlers.abandon()

    def take_ready(self, is_retry: bool = False) -> None:
        try:
            while self._taken or self.life.handle.take(0, self._taken):
                with self._asking:
                    event = self.life.apply(self._taken[0])
                kind, token, *_ = self._taken.popleft()
                self.life.log(event)
                if kind in ("overdue", "defeated") and token:
                    for body in list(self.bodies):
                        body.leadership_over(Token(*token))
                elif isinstance(event, Event) and _may_follow_abort(event):
                    for body in list(self.bodies):
                        body.cancel_if_aborted()
            if self.is_here():  # a backlog waits for a pulse after each run that it grants
                self.life.handle.pulse()
            self._start_calls(self)
        except InterrexError as error:
            log_unless_closed(f"{self.life.name}: reading events", error)
            self._detach()
        except BaseException:
            # A signal handler has raised. The descriptor does not tell of what was taken already.
            if self._loop is not None and not is_retry:
                self._loop.call_soon(self.take_ready, True)
            raise
        if self.life.wants_login and self._login is not None and not self.life.is_served():
            self.life.wants_login = False
            self._answer = asyncio.ensure_future(self._login.answer())
        if self.life.transport is not None:
            self.life.transport.send_all()
        self._detach_if_idle()
        self.wake()

    def spawn(self, work: Coroutine[Any, Any, None], name: str) -> asyncio.Task[None]:
        """Run it in a task that nobody awaits."""
        task = self._running_loop().create_task(work, name=name)
        self._spawned.add(task)  # a loop keeps its tasks only weakly
        task.add_done_callback(self._spawned.discard)
        task.add_done_callback(log_failure_of)
        begun = self._last_begun = task.get_loop().create_future()
        task.get_loop().call_soon(begun.set_result, None)  # queued behind the task's first step
        return task

    async def let_spawned_begin(self) -> None:
        """Wait until the tasks that were spawned on this loop have begun."""
        begun = self._last_begun
        if begun is not None and begun.get_loop() is asyncio.get_running_loop():
            await asyncio.shield(begun)

    def emit(self, event: Event) -> None:
        self.life.queues.put(event, 0)
        self.wake()

    def wake(self) -> None:
        for waiter in self._waiters:
            if not waiter.done():
                waiter.set_result(None)
