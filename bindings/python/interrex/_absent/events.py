"""The event queue of a test election without the compiled part, with its descriptor and timers."""

from __future__ import annotations

import socket
import threading
import weakref
from collections import deque
from collections.abc import Callable
from typing import Any, cast

from interrex._types import RawEvent

_FIELDS = ("token", "reason", "role", "previous", "leader", "error", "rest")
_SLICE_MS = 100  # a longer wait would not see Ctrl-C on Windows


class Events:
    def __init__(self, lock: threading.Condition) -> None:
        self._lock = lock
        self._queue: deque[RawEvent] = deque()
        self._sockets: tuple[socket.socket, socket.socket] | None = None

    def has_events(self) -> bool:
        return bool(self._queue)

    def take(self, timeout_ms: int, into: deque[RawEvent]) -> bool:
        """Move an event, if one comes within a slice of the timeout; the caller asks again."""
        wait_ms = timeout_ms if 0 <= timeout_ms < _SLICE_MS else _SLICE_MS
        with self._lock:
            if not self._lock.wait_for(self.has_events, wait_ms / 1000):
                return False
            into.append(self._queue.popleft())
            if self._sockets and not self._queue:
                self._sockets[0].recv(1)
            return True

    def event_fd(self) -> int:
        """Return a socket that holds one byte while events wait."""
        with self._lock:
            if self._sockets is None:
                self._sockets = socket.socketpair()
                for end in self._sockets:
                    weakref.finalize(self, end.close)
                if self._queue:
                    self._sockets[1].send(b"!")
            return self._sockets[0].fileno()

    def _tell(self, kind: str, **fields: Any) -> None:
        """Queue an event. The lock is held."""
        self._queue.append(cast(RawEvent, (kind, *map(fields.get, _FIELDS))))
        if self._sockets and len(self._queue) == 1:
            self._sockets[1].send(b"!")
        self._lock.notify_all()

    def _later(self, delay_ms: int, action: Callable[[], None]) -> threading.Timer:
        def act() -> None:
            with self._lock:
                action()

        timer = threading.Timer(min(delay_ms / 1000, threading.TIMEOUT_MAX), act)
        timer.daemon = True
        timer.start()
        return timer
