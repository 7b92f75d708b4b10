"""Drives a `Supervisor` in the running task. An abort cancels the call, as a loss does."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable
from typing import Generic, Protocol, TypeVar

from interrex._common import db_connections
from interrex._common.background import until_closed
from interrex._common.signals import is_from_signal
from interrex._common.wrappers import name_of
from interrex._member.lead_aio import Body, Leadership
from interrex._member.tasks import Tasks
from interrex._supervision.supervised import ElectionHost, Scope, election_policy
from interrex._supervision.supervisor import Policy, Run, Supervisor
from interrex._types import Token

R = TypeVar("R")
R_co = TypeVar("R_co", covariant=True)


class Handler(Protocol[R_co]):
    """As `threads.Handler`. A call withdraws its own cancellations before it ends."""

    def begin(self) -> bool: ...

    async def call(self, run: Run) -> R_co: ...

    def finish(self) -> None: ...

    def is_ending(self) -> bool: ...

    async def pause(self, seconds: float) -> None: ...


def _ends_task(error: BaseException) -> bool:
    """Work that calls ``sys.exit`` has only failed, or it would end every replica in turn."""
    if isinstance(error, SystemExit):
        return is_from_signal(error)
    return isinstance(error, KeyboardInterrupt | GeneratorExit)


async def supervise(supervisor: Supervisor, handler: Handler[R]) -> tuple[R] | None:
    """Await the handler until it returns its result; None if it is given up or interrupted."""
    task = asyncio.current_task()
    assert task is not None
    cancels_before = task.cancelling()
    try:
        while True:
            try:
                if not handler.begin():
                    return None
                run = supervisor.begin()
                try:
                    with db_connections.checked_async():
                        result = await handler.call(run)
                except BaseException as error:
                    if _ends_task(error):
                        supervisor.end(run, None, is_cancelled=True)
                        raise
                    # A handler that awaits a cancelled task raises CancelledError too.
                    is_cancelled = task.cancelling() > cancels_before
                    pause = supervisor.end(run, error, is_cancelled=is_cancelled)
                    if is_cancelled and isinstance(error, asyncio.CancelledError):
                        raise
                else:
                    is_cancelled = task.cancelling() > cancels_before
                    pause = supervisor.end(run, None, is_cancelled=is_cancelled)
                    if pause is None and not run.is_aborted and not handler.is_ending():
                        return (result,)
            finally:
                handler.finish()
            if is_cancelled:
                raise asyncio.CancelledError
            if pause is None:
                return None
            await handler.pause(pause)
    finally:
        supervisor.leave()


class TaskHost(ElectionHost[Tasks], Generic[R]):
    """The `Host` and `Handler` of a coroutine function that takes a leadership."""

    def __init__(
        self,
        wait: Tasks,
        scope: Scope,
        fn: Callable[[Leadership], Awaitable[R]],
        token: Token | None = None,
    ) -> None:
        super().__init__(wait, scope, token)
        self._fn = fn
        self._loop = asyncio.get_running_loop()
        self._body: Body | None = None

    async def elected(self) -> Token | None:
        """Wait for a leadership, and make it that of the next calls; None once stopped."""
        life = self._wait.life
        found = await self._wait.until(lambda: life.unless_ending(life.handle.leads))
        self.token = life.elected(found, None)
        return self.token

    async def call(self, run: Run) -> R:
        assert self.token is not None
        body = self._body = Body(self._wait, self.token, self._work)
        body.leadership._run = run
        try:
            result = await self._fn(body.leadership)
        finally:
            self._body = None
            body.detach()
        self._returned(run)
        return result

    async def pause(self, seconds: float | None) -> None:
        await self._wait.until(self.is_ending, seconds)

    def later(self, seconds: float, call: Callable[[], None]) -> Callable[[], None]:
        return self._loop.call_later(seconds, self._guarded, call).cancel

    def _guarded(self, call: Callable[[], None]) -> None:
        """Run a timer's function, which has no caller to raise to."""
        with until_closed(f"{self.scope.what}: supervising it"):
            call()

    def abort(self) -> None:
        self._wait.wake()
        if self._body is not None:
            run = self._body.leadership._run
            self._body.cancel_soon((run and run.revoked) or "the work made no progress")


async def run_with_timeout(
    wait: Tasks, fn: Callable[[Leadership], Awaitable[R]], timeout: float
) -> R | None:
    """`aio.Election.run` with a ``progress_timeout``."""
    wait.bind()
    life, host = wait.life, TaskHost(wait, Scope(wait, "the function of run()", name_of(fn)), fn)
    supervisor = Supervisor(election_policy(life, Policy(restarts_errors=False), timeout), host)
    while token := await host.elected():
        try:
            done = await supervise(supervisor, host)
        except BaseException as error:
            host.abandon(error)
            raise
        if done is not None:
            host.scope.resign()
            await wait.until_over(token)
            return done[0]
    return None
