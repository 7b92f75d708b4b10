"""Partitions for asyncio: the loop watches one descriptor, and each running handler is a task."""

from __future__ import annotations

import asyncio
import contextlib
import functools
import weakref
from collections.abc import AsyncIterable, Awaitable, Callable, Iterable, Sequence
from typing import Any, Self, cast, overload

from interrex._calls.methods import A, TaskHandler
from interrex._common.background import Guard, log_unless_closed
from interrex._common.watching import watch
from interrex._common.weak import weak_ref
from interrex._errors import InterrexError
from interrex._keys.calls import outgoing
from interrex._keys.runner import REFRESH
from interrex._keys.tasks import TaskRunner, admit
from interrex._member import process
from interrex._member.halting import halting_async, halting_async_outermost
from interrex._member.lead_aio import Leadership
from interrex._member.tasks import Tasks
from interrex._partitions.base import BasePartitions, Calls, E, wanted_login
from interrex._partitions.group import TICK_S, Group
from interrex._supervision.supervisor import Supervisor
from interrex._supervision.tasks import TaskHost, supervise
from interrex._types import Json, Key

Handler = Callable[[Any, Leadership], Awaitable[object]]
Listed = Iterable[Key] | AsyncIterable[Key]


class _Server:
    """Steps a group and sends its pulses. Only the loop keeps it, so it notices a closed one."""

    def __init__(self, group: Group[Any], stall_limit: float) -> None:
        self._group = group
        self._tick_s = min(stall_limit / 4, TICK_S) or TICK_S
        self._logins: set[asyncio.Task[None]] = set()
        self._is_done = False
        loop = asyncio.get_running_loop()
        self._unwatch = watch(loop, group.own._handle.bell_fd(), self)
        self._tick()

    def __call__(self) -> None:
        group = self._group
        try:
            group.step()
        except InterrexError as error:
            log_unless_closed(f"{group.own.name}: the group", error)
        if login := wanted_login(group):
            task = asyncio.ensure_future(login.answer())
            self._logins.add(task)
            task.add_done_callback(self._logins.discard)
        if not group.is_active and not self._is_done:
            self._is_done = True
            self._unwatch()

    def _tick(self) -> None:
        if not self._is_done:
            for election in self._group.all():
                election._handle.pulse()
            self._group.ring()
            asyncio.get_running_loop().call_later(self._tick_s, _tick, weak_ref(self))

    def __del__(self) -> None:
        """No handler can run again, so the partitions go to other members."""
        if not self._is_done and not process.Exit.begun:
            with contextlib.suppress(InterrexError):
                for election in self._group.all():
                    election._wait.abandon()
                self._group.ask_to_stop()


def _tick(known: weakref.ref[_Server]) -> None:
    if server := known():
        server._tick()


class TaskPartitions(BasePartitions[E]):
    """The calls of `interrex.aio.Partitions`."""

    def __init__(
        self, name: str, *, partitions: int | Sequence[str], weight: int = 1, **options: Any
    ) -> None:
        super().__init__(name, partitions=partitions, weight=weight, **options)
        self._wait = cast(Tasks, self._group.own._wait)
        self._stall_limit = self._wait.stall_limit
        self._server: Callable[[], _Server | None] = lambda: None

    async def __aenter__(self) -> Self:
        await self.start()
        return self

    async def __aexit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        if not self._wait.life.is_forked():
            await self.stop()

    @halting_async
    async def start(self, *, wait: bool = True) -> None:
        """Join the group; see `interrex.Partitions.start`."""
        group, life = self._group, self._wait.life
        self._bind()
        await self._wait.until(lambda: group.is_running() or not group.is_active)
        try:
            if group.start():
                self._server = weak_ref(_Server(group, self._stall_limit))
            if not wait:
                return
            await self._wait.until(lambda: life.phase == "started" or not group.is_active)
        except BaseException:
            group.ask_to_stop()
            raise
        if life.phase != "started":
            raise life.why_stopped()

    @halting_async_outermost
    async def stop(self) -> None:
        """Drain all partitions, leave, and return once that is done; inside a handler, at once."""
        self._bind()
        self._group.ask_to_stop()
        await self._until_ended(lambda: not self._group.is_active)

    @halting_async
    async def set_eligible(self, eligible: bool, timeout: float | None = None) -> None:
        """With False, give up all partitions but remain a member; return once they have drained."""
        self._bind()
        request = self._wait.life.conversation.set_eligible(eligible)
        await self._wait.request(self._group.followed(request, is_eligible=eligible), timeout)
        if not eligible:
            await self._until_ended(self._drained())

    @halting_async_outermost
    async def run(self, fn: Handler, *, progress_timeout: float | None = None) -> None:
        """Await ``fn(partition, leadership)`` in a task at each assignment, until the group stops.

        As `interrex.Partitions.run`, but a handler is cancelled when its leadership ends or its
        ``progress_timeout`` passes, and all are cancelled with this call.
        """
        self._check_run(fn)
        self._bind()
        group, calls = self._group, Calls(self._group, progress_timeout)
        tasks: set[asyncio.Task[None]] = set()

        async def handle(index: int, supervisor: Supervisor, host: TaskHost[object]) -> None:
            try:
                await Guard(f"{host.scope.what}: calling it").await_run(supervise, supervisor, host)
            finally:
                calls.end(index)

        try:
            while group.is_active:
                await self._wait.until(calls.is_due)
                for index, election, token in calls.take():
                    work = functools.partial(fn, group.partitions[index])
                    host = TaskHost(election._wait, calls.scope(index, election), work, token)
                    handling = handle(index, calls.begin(index, host), host)
                    task = asyncio.create_task(handling, name=f"interrex-{election.name}")
                    tasks.add(task)
                    task.add_done_callback(tasks.discard)
        except BaseException:
            for task in tasks:
                task.cancel()
            raise
        finally:
            if tasks:
                await asyncio.wait(tasks)
        self._raise_failure()

    @halting_async_outermost
    async def run_keys(
        self,
        fn: Handler,
        *,
        keys: Callable[[], Listed | Awaitable[Listed]],
        refresh: float = 10.0,
        concurrency: int | None = None,
        start_limit: float = 5.0,
        progress_timeout: float | None = None,
    ) -> None:
        """Await ``fn(key, leadership)`` in a task for each key owned here, until the group stops.

        As `interrex.Partitions.run_keys`, for up to 1,000,000 keys. ``keys`` runs on the loop, and
        may return an awaitable or an asynchronous iterable. A task is cancelled when its leadership
        ends, ``drain_limit`` after its key's removal, at its ``progress_timeout``, and with this
        call.
        """
        self._check_run(fn, "run_keys")
        self._bind()
        settings = fn, keys, refresh, concurrency, start_limit, progress_timeout
        runner = TaskRunner(self._group, *settings)
        if self._group.is_active:
            await runner.run(self._wait)
        self._raise_failure()

    @halting_async
    async def refresh_keys(self) -> None:
        """Have every member list its keys; return once this one has applied or reported its own."""
        self._bind()
        has_listed = self._group.keys.refresh()
        await self._group.own.send("all", REFRESH)
        await self._wait.until(has_listed)

    @halting_async
    async def ask(self, key: Key, name: str, payload: Json = None, timeout: float = 30.0) -> Json:
        """Run a handler on the owner of ``key``, at most once; see `interrex.Partitions.ask`."""
        self._bind()
        return await outgoing(self._group, key, name, payload, timeout).in_task(self._wait)

    @overload
    def handle(self, name: str) -> Callable[[A], A]: ...

    @overload
    def handle(self, name: str, fn: TaskHandler) -> Callable[[], None]: ...

    def handle(self, name: str, fn: TaskHandler | None = None) -> Any:
        """Answer `ask` for the keys that this member owns; see `interrex.aio.Election.handle`.

        Each call is work of its key's partition, and its `Call` has ``key`` and ``partition``.
        """
        return self._add_handler(name, fn, admit)

    def _bind(self) -> None:
        """Refuse another loop; take over from a closed one."""
        self._wait.bind()
        if self._group.is_active and self._server() is None:
            self._server = weak_ref(_Server(self._group, self._stall_limit))

    async def _until_ended(self, look: Callable[[], bool]) -> None:
        if not self._is_inside_work():
            await self._wait.until(look)
