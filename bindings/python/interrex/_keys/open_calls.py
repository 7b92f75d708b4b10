"""The calls that are running in one leadership of a partition.

While there are any, its keys' tasks do not drain, so that a handler can still call another key. All
state is guarded by the lock of `Keys`.
"""

from __future__ import annotations

from collections.abc import Callable

from interrex._types import Token

CALLS_SHARE = 0.8  # of drain_limit, for which a task's drain waits for calls


class OpenCalls:
    def __init__(self, token: Token) -> None:
        self.token = token
        self.running: set[object] = set()
        self._waiting: list[Callable[[], None]] = []

    @property
    def is_open(self) -> bool:
        """Whether the tasks are still waiting for them."""
        return bool(self.running)

    def remove(self, call: object) -> None:
        self.running.discard(call)
        if not self.running:
            self.close()

    def after(self, callback: Callable[[], None]) -> bool:
        """Call back at `close`, or at once if none is running; return whether it has to wait."""
        if self.is_open:
            self._waiting.append(callback)
        else:
            callback()
        return self.is_open

    def close(self) -> None:
        self.running.clear()
        while self._waiting:
            self._waiting.pop()()
