"""`aio.Election.poll`: each poll makes its passes in a task of its own."""

from __future__ import annotations

import contextvars
from collections.abc import Awaitable, Callable, Iterator
from datetime import timedelta

from interrex._common.background import Guard
from interrex._common.wrappers import awaited, refuse_unstarted, report_blocking
from interrex._interrex import now
from interrex._jobs.awaited_thread import outlasting_its_thread
from interrex._jobs.every import PeriodicJob
from interrex._member.base import BaseElection
from interrex._member.lead_aio import Leadership
from interrex._member.tasks import Tasks
from interrex._member.work import Declared
from interrex._polls.passes import Poll, PollScope, PollSupervisor
from interrex._polls.polls import Polls
from interrex._supervision.tasks import TaskHost, supervise


class _Host(TaskHost[None]):
    def __init__(self, wait: Tasks, poll: Poll) -> None:
        super().__init__(wait, PollScope(wait, poll), self._pass)
        self._poll = poll
        self.job = poll.name
        self._has_blocked = False

    def begin(self) -> bool:
        return not self._poll.is_stopped and super().begin()

    async def pause(self, seconds: float | None) -> None:
        is_due = self._poll.is_due if seconds else lambda: self._poll.is_stopped
        await self._wait.until(lambda: is_due() or self.is_ending(), seconds)
        if seconds:
            await self.outlast_hold()

    async def outlast_hold(self) -> None:
        poll = self._poll
        while not self.is_ending() and (seconds := poll.hold(self._wait.life.handle)):
            await self._wait.until(lambda: poll.is_due() or self.is_ending(), seconds)

    async def _pass(self, leadership: Leadership) -> None:
        with self._poll.answering(self._wait):
            began = now()
            result = self._poll.fn(leadership)
            if not self._has_blocked:
                self._has_blocked = report_blocking(self.scope.what, result, now() - began)
            result = await outlasting_its_thread(awaited(result), self._is_cancelled)
            refuse_unstarted(self._poll.fn, result)

    def _is_cancelled(self, _: object) -> bool:
        return self._body is not None and self._body.is_cancelled_by_others(self._work)


async def _run(wait: Tasks, polls: Polls, poll: Poll) -> None:
    life, host = wait.life, _Host(wait, poll)
    supervisor = PollSupervisor(poll, host, life.handle)
    with Declared(life, poll.name):
        while not poll.is_stopped and not polls.is_ending():
            await wait.until(lambda: poll.is_stopped or polls.is_ending() or life.handle.leads())
            if host.follow():
                await host.outlast_hold()
                await supervise(supervisor, host)
                await host.pause(None)
            poll.decline_calls()


class TaskPolls(BaseElection):
    """The polls of `interrex.aio.Election`."""

    _wait: Tasks
    _polls: Polls

    def poll(
        self,
        name: str,
        interval: float | timedelta,
        fn: Callable[[Leadership], Awaitable[object]],
        *,
        restart_delay: float | timedelta = 0.25,
        max_restart_delay: float | timedelta | None = None,
        resign_after: int | None = 5,
        reset_after: float | timedelta = 60.0,
        progress_timeout: float | timedelta = 300.0,
    ) -> PeriodicJob:
        """Await ``fn`` as soon as this member leads, and again ``interval`` after each pass.

        ``name``, ``restart_delay``, ``max_restart_delay``, ``resign_after``, ``reset_after`` and
        ``progress_timeout`` are as in `interrex.Election.poll`. A pass is cancelled when the
        leadership is lost, and when it makes no progress.
        """
        if not self._life.is_ending():
            self._wait.bind()
        polls = self._polls
        poll = polls.add(name, fn, locals())
        self._start_polls()
        return PeriodicJob(name, lambda: polls.remove(poll))

    def _start_polls(self) -> None:
        def begin(successive: Iterator[Poll]) -> Callable[[], bool]:
            serving = self._serve_polls(successive)
            # In a new context, because the caller may be inside leader work.
            task = contextvars.Context().run(
                self._wait.spawn, serving, f"interrex-poll-{self._life.name}"
            )
            return lambda: not (task.done() or task.get_loop().is_closed())

        self._polls.serve(begin)

    async def _serve_polls(self, successive: Iterator[Poll]) -> None:
        """A method, so that the election outlives the application's last reference to it."""
        wait = self._wait
        for poll in successive:
            guard = Guard(f'{wait.life.name}: poll "{poll.name}"')
            await guard.await_run(_run, wait, self._polls, poll)
            wait.life.status()  # raises once it is closed
