"""Keys for asyncio: one task per key, one for the agenda, and one per listing."""

from __future__ import annotations

import asyncio
import contextlib
import itertools
from collections.abc import AsyncIterable, Callable, Collection
from typing import Any

from interrex._common import db_connections
from interrex._common.background import Guard
from interrex._common.option_values import check_timeout
from interrex._common.signals import failing_on_exit
from interrex._common.wrappers import awaited
from interrex._keys.calls import OwnerWork
from interrex._keys.listing import Done, iterate
from interrex._keys.runner import Runner
from interrex._keys.task import KeyTask
from interrex._member.lead_aio import Body
from interrex._member.tasks import Tasks
from interrex._supervision.supervisor import Run
from interrex._supervision.tasks import supervise

_ITEMS_PER_SLICE = 1000


class _Bell:
    """Unlike the election's own, it wakes only the waiters of one key."""

    __slots__ = ("_waiters",)

    def __init__(self) -> None:
        self._waiters: list[asyncio.Future[None]] = []

    def ring(self) -> None:
        for waiter in self._waiters.copy():
            if waiter.get_loop() is asyncio._get_running_loop():
                _release(waiter)
            else:
                with contextlib.suppress(RuntimeError):  # the loop is closed
                    waiter.get_loop().call_soon_threadsafe(_release, waiter)

    async def until(self, look: Callable[[], bool], timeout: float | None = None) -> bool:
        check_timeout(timeout)
        try:
            async with asyncio.timeout(timeout):
                await self._until(look)
        except TimeoutError:
            return False
        return True

    async def _until(self, look: Callable[[], bool]) -> None:
        while True:
            waiter = asyncio.get_running_loop().create_future()
            self._waiters.append(waiter)  # before the look, since any thread may ring
            try:
                if look():
                    return
                await waiter
            finally:
                self._waiters.remove(waiter)


def _release(waiter: asyncio.Future[None]) -> None:
    if not waiter.done():
        waiter.set_result(None)


class _AioKeyTask(KeyTask[Tasks]):
    bell: _Bell
    bell_class = _Bell
    _body: Body | None = None

    def spawn(self) -> None:
        name = f"interrex-key-{self._wait.life.name}"
        self._task = asyncio.create_task(self._supervise(), name=name)
        self._task.add_done_callback(self._done)

    async def call(self, run: Run) -> None:
        body = self._body = Body(self._wait, self._shard.token, self._work)
        try:
            self.attach(run, body.leadership)
            await self._runner.fn(self.key, body.leadership)
        finally:
            self._body = None
            body.detach()
        self._returned(run)

    async def pause(self, seconds: float) -> None:
        self.queue_after(seconds)
        await self.bell.until(self.may_restart)

    def abort(self) -> None:
        super().abort()
        # At the end of the leadership the body cancels itself, and twice would cut cleanup short.
        if self._body is not None and not self._wait.life.is_over(self._shard.token):
            self._body.cancel_soon("the task of its key was aborted")

    async def _supervise(self) -> None:
        await Guard(f"{self.scope.what}: calling it").await_run(supervise, self.supervisor, self)

    def _done(self, _: asyncio.Task[None]) -> None:
        self.exited()


class TaskRunner(Runner):
    keys_max = 1_000_000
    task_class = _AioKeyTask

    def __init__(self, *settings: Any) -> None:
        self._bell = _Bell()
        self._fetching: asyncio.Task[None] | None = None
        super().__init__(self._bell, *settings)

    async def run(self, wait: Tasks) -> None:
        self.open()
        server = asyncio.create_task(self._serve(), name=f"interrex-keys-{self.group.own.name}")
        server.add_done_callback(lambda _: self.leave())
        try:
            await wait.until(self.has_outlived_group)
        finally:
            self.close(aborts=True)
            await asyncio.wait([server])
        server.result()

    def fetch(self, done: Done) -> None:
        name = f"interrex-listing-{self.group.own.name}"
        self._fetching = asyncio.create_task(self._fetch(done), name=name)

    def abandon_fetch(self) -> None:
        if self._fetching is not None:
            self._fetching.cancel()

    async def _fetch(self, done: Done) -> None:
        try:
            with db_connections.checked_async(), failing_on_exit("the listing of keys"):
                done(await self._collect(await awaited(self.keys())))
        except (Exception, asyncio.CancelledError) as error:  # ignored if it was abandoned
            done(error)

    async def _collect(self, result: object) -> list[Any]:
        keys: list[Any] = []
        if isinstance(result, AsyncIterable):  # first: a Django query must not block the loop
            async for key in result:
                keys.append(key)
                if len(keys) > self.keys_max:
                    break
                if len(keys) % _ITEMS_PER_SLICE == 0:
                    await self._next_slice()
            return keys
        items = itertools.islice(iterate(result), self.keys_max + 1)
        if isinstance(result, Collection):  # at once, since the application may change it
            return list(items)
        while part := list(itertools.islice(items, _ITEMS_PER_SLICE)):
            keys += part
            await self._next_slice()
        return keys

    async def _next_slice(self) -> None:
        begun = asyncio.get_running_loop().create_future()
        self.agenda.soon(_release, begun)
        await begun

    async def _serve(self) -> None:
        await Guard(f"{self.group.own.name}: running its keys").await_run(self._step_all)

    async def _step_all(self) -> None:
        loop = asyncio.get_running_loop()
        while (pause := self.step()) is not None:
            timer = loop.call_later(pause, self.agenda.wake)
            try:
                await self._bell.until(lambda: self.agenda.is_due)
            finally:
                timer.cancel()


async def admit(wait: Tasks, work: OwnerWork) -> OwnerWork | None:
    try:
        await wait.until(work.decide)
    finally:
        if not work.is_admitted:
            work.end()
    return work if work.is_admitted else None
