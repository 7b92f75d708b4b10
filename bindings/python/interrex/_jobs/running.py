"""A scheduler's runs in progress, so that it can go on when the core abandons one."""

from __future__ import annotations

import contextlib
import threading
from collections.abc import Iterator
from typing import Generic, TypeVar

from interrex._jobs.once import Call

T = TypeVar("T")


class Running(Generic[T]):
    """The calls whose functions have not returned, each with what its scheduler knows of it.

    An abandoned call is not ended here, because the fence helpers must still recognize it.
    """

    def __init__(self) -> None:
        self._watched: dict[Call, T] = {}
        self._abandoned: dict[Call, T] = {}
        self._lock = threading.RLock()  # the garbage collector may close a coroutine anywhere

    @contextlib.contextmanager
    def watching(self, call: Call, item: T) -> Iterator[None]:
        self._watched[call] = item
        try:
            yield
        finally:
            with self._lock:
                self._watched.pop(call, None)
                self._abandoned.pop(call, None)

    def take_abandoned(self) -> list[tuple[Call, T]]:
        """Return each abandoned call once. The caller must ask for its next attempt."""
        with self._lock:
            taken = [(call, it) for call, it in self._watched.copy().items() if call.is_abandoned()]
            for call, item in taken:
                call.is_left_to_scheduler = True
                self._abandoned[call] = item
                self._watched.pop(call, None)
        for call, _ in taken:
            call.report_abandoned()
        return taken

    def abandoned(self) -> list[T]:
        """Return those that were taken, and have still not returned."""
        return list(self._abandoned.copy().values())
