"""Withdraws the cancellation that `asyncio.TaskGroup` leaves on its task before Python 3.13.

A group cancels its own task when a member fails, and does not call `uncancel` if it was already
waiting in `__aexit__` (CPython issue 95289). The task then looks cancelled from outside for good.
"""

from __future__ import annotations

import sys
import types
from collections.abc import Awaitable, Coroutine, Generator
from typing import Any, TypeVar

R = TypeVar("R")


def without_stale_cancellation(work: Awaitable[R]) -> Awaitable[R]:
    """Wrap the application's code wherever `Task.cancelling` decides what its end means."""
    return work if sys.version_info >= (3, 13) else _drive(_as_coroutine(work))


async def _as_coroutine(work: Awaitable[R]) -> R:
    return await work


@types.coroutine
def _drive(work: Coroutine[Any, Any, R]) -> Generator[Any, Any, R]:
    thrown: BaseException | None = None
    sent = None
    while True:
        try:
            waited = work.send(sent) if thrown is None else work.throw(thrown)
        except StopIteration as end:
            result: R = end.value
            return result
        finally:
            if thrown is not None:
                _withdraw(thrown)
                thrown = None
        try:
            sent = yield waited
        except BaseException as error:
            thrown = error  # thrown outside this block, or it would be every later error's context


def _withdraw(thrown: BaseException) -> None:
    """A traceback begins at the frame that has caught its exception."""
    trace = thrown.__traceback__
    if trace is None or trace.tb_frame.f_globals.get("__name__") != "asyncio.taskgroups":
        return
    names = trace.tb_frame.f_locals
    group: Any = names.get("self")
    if names.get("et", True) is None and getattr(group, "_parent_cancel_requested", False):
        group._parent_cancel_requested = False
        group._parent_task.uncancel()
