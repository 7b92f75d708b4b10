"""Keeps the stop that follows SIGTERM from the application's own code.

That code was written for a signal that ends the process, and would take a return for success or
crash on an error. Leader work, the blocks of locks and the library's own threads and tasks are
never halted, because the drain waits for them. Such work may also wait for a call that no context
shows to be its own, as in a pool of threads. So a call that has succeeded is halted only if no
work is left, or if it is *outermost*, as `lead`, `run` and `run_once` are.
"""

from __future__ import annotations

import functools
import threading
from collections.abc import Awaitable, Callable
from typing import Any, Never, TypeVar, cast

from interrex._common.background import LOGGER, is_in_own_thread
from interrex._errors import InterrexError
from interrex._interrex import is_terminating
from interrex._member.termination import has_running_work
from interrex._member.work import running_here

F = TypeVar("F", bound=Callable[..., Any])
A = TypeVar("A", bound=Callable[..., Awaitable[Any]])

_PAUSE_S = 60.0

_awaited: list[object] = []  # a task that is collected would run its `finally` clauses


def await_termination() -> Never:
    while True:
        threading.Event().wait(_PAUSE_S)  # gevent refuses a wait that nothing could end


def _must_halt(error: object, is_outermost: bool) -> bool:
    if not is_terminating() or is_in_own_thread() or any(running_here()):
        return False
    return is_outermost or error is not None or not has_running_work()


def _log(error: object) -> None:
    if isinstance(error, Exception) and not isinstance(error, InterrexError):
        LOGGER.error("work failed after SIGTERM: %s", error, exc_info=error)


def halt_thread(error: object = None, *, is_outermost: bool = False) -> None:
    """Never return after SIGTERM. ``error`` is what the caller would have raised."""
    if _must_halt(error, is_outermost):
        _log(error)
        await_termination()


def halt_unless_in_loop(error: object) -> None:
    """The same for a call that a task may make, since other work drains on that task's loop."""
    if _must_halt(error, is_outermost=False):
        import asyncio  # the blocking API does not load it

        if asyncio._get_running_loop() is None:
            halt_thread(error)


async def halt_task(error: object = None, *, is_outermost: bool = False) -> None:
    """The same for a task."""
    if _must_halt(error, is_outermost):
        import asyncio  # the blocking API does not load it

        task = asyncio.current_task()
        if task is not None and task.get_name().startswith("interrex"):
            return
        _log(error)
        never = asyncio.get_running_loop().create_future()
        _awaited.append(never)
        await never


def halting(method: F, *, is_outermost: bool = False) -> F:
    """Decorate a blocking call that neither returns nor raises after SIGTERM."""

    @functools.wraps(method)
    def call(*args: Any, **kwargs: Any) -> Any:
        try:
            result = method(*args, **kwargs)
        except Exception as error:
            halt_thread(error)
            raise
        halt_thread(is_outermost=is_outermost)
        return result

    return cast("F", call)


def halting_async(method: A, *, is_outermost: bool = False) -> A:
    """The same for a coroutine function."""

    @functools.wraps(method)
    async def call(*args: Any, **kwargs: Any) -> Any:
        try:
            result = await method(*args, **kwargs)
        except Exception as error:
            await halt_task(error)
            raise
        await halt_task(is_outermost=is_outermost)
        return result

    return cast("A", call)


def halting_outermost(method: F) -> F:
    return halting(method, is_outermost=True)


def halting_async_outermost(method: A) -> A:
    return halting_async(method, is_outermost=True)
