"""Keeps a cancelled run or pass open while the thread that it awaited still does its work.

A cancellation cannot stop the thread of ``asyncio.to_thread`` or ``sync_to_async``, and neither
offers a way to wait for it afterwards. But both run it in a copy of the task's context, which the
traceback leads to, and a context cannot be entered twice.
"""

from __future__ import annotations

import contextlib
import contextvars
import time
import traceback
from collections.abc import Awaitable, Callable

_POLL_S = 0.02


def _is_entered(context: contextvars.Context) -> bool:
    try:
        context.run(bool)
    except RuntimeError:
        return True
    return False


def _contexts_of(error: BaseException) -> list[contextvars.Context]:
    """Only those of the two helpers: any other may be this task's own, or unrelated work's."""
    return [
        value
        for frame, _ in traceback.walk_tb(error.__traceback__)
        if frame.f_globals.get("__name__") in ("asyncio.threads", "asgiref.sync")
        for value in frame.f_locals.values()
        if isinstance(value, contextvars.Context)
    ]


def _until_left(contexts: list[contextvars.Context]) -> None:
    while any(map(_is_entered, contexts)):
        time.sleep(_POLL_S)


async def outlasting_its_thread(
    work: Awaitable[object], may_leave: Callable[[Callable[[], None]], bool]
) -> object:
    """Await ``work``. ``may_leave`` gets a function that waits for the thread instead."""
    import asyncio  # the blocking API does not load it

    try:
        return await work
    except asyncio.CancelledError as error:
        contexts = _contexts_of(error)
        while any(map(_is_entered, contexts)):
            # Whoever cancelled the task may tell the thread to return only once the task has ended.
            if may_leave(lambda: _until_left(contexts)):
                break
            with contextlib.suppress(asyncio.CancelledError):
                await asyncio.sleep(_POLL_S)
        raise
