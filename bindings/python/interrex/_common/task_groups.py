"""Withdraws the cancellation that `asyncio.TaskGroup` leaves on its task before Python 3.13.

A group cancels its own task when a member fails, and does not call `uncancel` if it was already
waiting in `__aexit__` (CPython issue 95289). The task then looks cancelled from outside for good.
"""

from __future__ import annotations

import gc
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
            thrown = None
        try:
            sent = yield waited
        except BaseException as error:
            _withdraw(work)
            # Thrown outside this block, or it would be every later error's context.
            thrown = error.with_traceback(error.__traceback__ and error.__traceback__.tb_next)


def _withdraw(work: object) -> None:
    """Call it before the work's next step, in which an `asyncio.timeout` may note the count."""
    frame = _innermost_frame(work)
    if frame is None or frame.f_globals.get("__name__") != "asyncio.taskgroups":
        return
    group: Any = frame.f_locals.get("self")
    has_withdrawn = frame.f_locals.get("et", True) is not None  # its body was still running
    if not has_withdrawn and getattr(group, "_parent_cancel_requested", False):
        group._parent_cancel_requested = False
        group._parent_task.uncancel()


def _innermost_frame(work: object) -> types.FrameType | None:
    frame = None
    while work is not None:
        if isinstance(work, types.CoroutineType):
            frame, work = work.cr_frame, work.cr_await
        elif isinstance(work, types.AsyncGeneratorType):
            frame, work = work.ag_frame, work.ag_await
        elif isinstance(work, types.GeneratorType):
            frame, work = work.gi_frame, work.gi_yieldfrom
        else:  # a step of an asynchronous generator has no attribute for that generator
            running = (types.AsyncGeneratorType, types.CoroutineType)
            work = next((it for it in gc.get_referents(work) if isinstance(it, running)), None)
    return frame
