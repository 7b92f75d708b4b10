"""Runs handlers for asyncio: each call gets a task, which is cancelled when the call is aborted."""

from __future__ import annotations

import asyncio
import contextvars
from typing import Any

from interrex._calls.answering import BaseAborted, BaseCall, answering_failure, may_start, succeed
from interrex._common import db_connections
from interrex._common.background import log_failure_of
from interrex._common.call_data import decode_value
from interrex._common.signals import failing_on_exit
from interrex._common.wrappers import awaited
from interrex._member.handlers import Incoming
from interrex._member.lead_aio import Leadership
from interrex._member.tasks import Tasks


class Aborted(BaseAborted[Tasks]):
    """Whether a call was aborted: a truth value that can be awaited."""

    async def wait(self) -> None:
        """Wait until it is aborted."""
        await self._wait.until(self.is_set)


class Call(BaseCall[Tasks, Leadership]):
    """The second argument of a handler of `Election.handle`."""

    @property
    def aborted(self) -> Aborted:
        """True once nobody gets the answer; the handler's task is then cancelled."""
        return Aborted(self._wait, self._call)


def start_arrived(wait: Tasks) -> None:
    wait.life.handlers.dispatch(lambda call: start(wait, call))


def start(wait: Tasks, call: Incoming) -> None:
    """Run the handler in a new context: whoever takes the events may be inside other work."""

    def close(task: asyncio.Task[None]) -> None:
        if call.claim("run", task):  # also if it was cancelled before its first step
            wait.life.handlers.close(call)

    name, context = f"interrex-call-{wait.life.name}", contextvars.Context()
    task = asyncio.get_running_loop().create_task(_run(wait, call), name=name, context=context)
    task.add_done_callback(close)
    task.add_done_callback(log_failure_of)
    call.runner = task


async def _run(wait: Tasks, call: Incoming) -> None:
    task = asyncio.current_task()
    if task is None or not call.claim("run", task):
        return
    life, work = wait.life, None
    try:
        handler = life.handlers.by_name.get(call.name)
        work = await awaited(handler.begin(wait, call)) if handler else None
        call.on_abort = lambda: _cancel_soon(task, call)
        if handler and work and may_start(call, work):
            with answering_failure(life, call), db_connections.checked_async():
                payload = decode_value("the payload", call.data)
                try:
                    with failing_on_exit("the handler"):
                        answer = handler.fn(payload, Call(wait, call, work.leadership))
                        value = await awaited(answer)
                except asyncio.CancelledError:
                    if task.cancelling():  # else the handler awaited something that was cancelled
                        call.release()
                    raise
                succeed(call, value)
    finally:
        life.handlers.close(call)
        if work:
            work.end()


def _cancel_soon(task: asyncio.Task[Any], call: Incoming) -> None:
    """Cancel once, so that cleanup is not cut short, and from the loop, as `Body` does."""

    def cancel() -> None:
        if call.claim("cancel", object()):
            task.cancel(str(call.reason))

    if not task.get_loop().is_closed():
        task.get_loop().call_soon(cancel)
