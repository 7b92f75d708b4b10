"""Has an asyncio loop call back when the event descriptor is readable.

A loop that has `add_reader` does that itself. Windows' default, the proactor loop, has none: there
a thread waits for the descriptor, which is a socket, and never reads it.

Either way only the loop keeps the callback alive, so its finalizer tells that the loop was closed.
"""

from __future__ import annotations

import asyncio
import contextlib
import selectors
import threading
from collections.abc import Callable

from interrex._common.background import spawn
from interrex._common.weak import weak_ref

_LOOK_UP_S = 0.1  # how soon the thread notices that it is done
_HOLD_S = 3600.0


def watch(
    loop: asyncio.AbstractEventLoop, descriptor: int, callback: Callable[[], None]
) -> Callable[[], object]:
    """Begin to watch, and return the function that ends it while the loop is open."""
    try:
        loop.add_reader(descriptor, callback)
    except NotImplementedError:
        return _Watcher(loop, descriptor, callback).cancel
    return lambda: loop.remove_reader(descriptor)


class _Watcher:
    """`add_reader` by a thread."""

    def __init__(
        self, loop: asyncio.AbstractEventLoop, descriptor: int, callback: Callable[[], None]
    ) -> None:
        self._loop = weak_ref(loop)
        self._callback = weak_ref(callback)
        self._is_cancelled = False
        self._served = threading.Event()
        self._hold(callback)
        selector = selectors.DefaultSelector()
        selector.register(descriptor, selectors.EVENT_READ)
        spawn("interrex-asyncio", self._run, selector)

    def cancel(self) -> None:
        self._is_cancelled = True
        self._served.set()
        if timer := self._timer():
            timer.cancel()

    def _hold(self, callback: Callable[[], None]) -> None:
        """Let a timer keep the callback: a loop drops its timers when it is closed."""
        if loop := self._loop():
            self._timer = weak_ref(loop.call_later(_HOLD_S, self._hold, callback))

    def _is_wanted(self) -> bool:
        return not self._is_cancelled and self._callback() is not None

    def _run(self, selector: selectors.BaseSelector) -> None:
        # OSError: the election was closed. RuntimeError: the loop was.
        with selector, contextlib.suppress(OSError, RuntimeError):
            while self._is_wanted():
                if selector.select(_LOOK_UP_S):
                    self._call_back()

    def _call_back(self) -> None:
        """Return when the loop has taken the events; until then the descriptor stays readable."""
        self._served.clear()
        if loop := self._loop():
            loop.call_soon_threadsafe(self._serve)
        del loop
        while self._is_wanted() and not self._served.wait(_LOOK_UP_S):
            pass

    def _serve(self) -> None:
        try:
            if not self._is_cancelled and (callback := self._callback()):
                callback()
        finally:
            self._served.set()
