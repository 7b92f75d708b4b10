"""Calls the application's ``on_error``, whose own failure must not affect the work."""

from __future__ import annotations

import inspect
from collections.abc import Awaitable, Callable
from typing import TypeAlias

from interrex._common.background import LOGGER, spawn
from interrex._common.signals import failing_on_exit, is_from_signal
from interrex._types import FailedWork

OnError: TypeAlias = Callable[[BaseException, FailedWork], object]

_FAILED = "%s: on_error failed"
_tasks: set[object] = set()  # a loop keeps its tasks only weakly


def is_hook(hook: object) -> bool:
    """Tell whether it takes two arguments. Otherwise, only the first lost error would show that."""
    if not callable(hook):
        return False
    try:
        signature = inspect.signature(hook, follow_wrapped=False)
    except TypeError, ValueError:  # some built-in functions have no signature
        return True
    try:
        signature.bind(None, None)
    except TypeError:
        return False
    return True


def call_hook(election: str, hook: OnError, error: BaseException, work: FailedWork) -> None:
    try:
        result = hook(error, work)
        if inspect.isawaitable(result):
            _await_in_background(election, result)
    except BaseException as raised:  # it may raise what it was given, which can be a SystemExit
        if raised is not error and not isinstance(raised, Exception) and is_from_signal(raised):
            raise
        LOGGER.exception(_FAILED, election)


def _await_in_background(election: str, result: Awaitable[object]) -> None:
    import asyncio

    async def finish() -> None:
        try:
            with failing_on_exit("on_error"):
                await result
        except Exception, asyncio.CancelledError:
            if (task := asyncio.current_task()) and task.cancelling():
                raise
            LOGGER.exception(_FAILED, election)

    try:
        loop = asyncio.get_running_loop()
    except RuntimeError:
        spawn("interrex-on-error", asyncio.run, finish())
    else:
        task = loop.create_task(finish(), name="interrex-on-error")
        _tasks.add(task)
        task.add_done_callback(_tasks.discard)
