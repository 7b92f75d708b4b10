"""The calls that are running in one leadership of a partition.

While there are any, its keys' tasks do not drain, so that a handler can still call another key. All
state is guarded by the lock of `Keys`.
"""

from __future__ import annotations

import contextlib
from collections.abc import Callable
from typing import Any

from interrex._errors import InterrexError
from interrex._member.life import Life
from interrex._member.work import release
from interrex._types import Token

CALLS_SHARE = 0.8  # of drain_limit, for which a task's drain waits for calls


class OpenCalls:
    def __init__(self, life: Life, token: Token) -> None:
        self.token = token
        self._handle = life.handle
        self._count = 0
        self._held: list[Any] = []  # one piece of the partition's work, for all of them
        self._sharers = 0  # tasks that have started under that hold
        self._kept: list[list[Any]] = []  # the hold, while they outlast the calls
        self._waiting: list[Callable[[], None]] = []

    @property
    def is_open(self) -> bool:
        """Whether a drain would wait for them, so that another may join."""
        return bool(self._held)

    def hold(self) -> bool:
        if self._handle.work_begin(self._held) != self.token:
            self._release()
        return self.is_open

    def share(self) -> None:
        """Keep the hold for a task that starts during the drain, when the core gives no new one."""
        self._sharers += 1

    def unshare(self) -> None:
        self._sharers -= 1
        self._release_kept()

    def add(self, count: int) -> None:
        self._count += count
        if not self._count:
            self.close()

    def after(self, callback: Callable[[], None]) -> bool:
        """Call back at `close`, or at once if none is running; return whether it has to wait."""
        if self.is_open:
            self._waiting.append(callback)
        else:
            callback()
        return self.is_open

    def close(self) -> None:
        self._release()
        while self._waiting:
            self._waiting.pop()()

    def _release(self) -> None:
        self._kept.append(self._held)
        self._held = []
        self._release_kept()

    def _release_kept(self) -> None:
        while self._kept and not self._sharers:
            with contextlib.suppress(InterrexError):  # closed
                release(self._handle, self._kept.pop())
