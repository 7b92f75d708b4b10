"""Keeps abandoned functions from using up an executor's threads.

This file alone uses the private fields of `ThreadPoolExecutor`, which has no way to be resized.
"""

from __future__ import annotations

import contextlib
import threading
import weakref
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from interrex._jobs.once import Call


def _pool_of(executor: Any) -> ThreadPoolExecutor | None:
    loop = getattr(executor, "_eventloop", None)
    pool = getattr(executor, "_pool", None) or getattr(loop, "_default_executor", None)
    return pool if isinstance(pool, ThreadPoolExecutor) else None


class Pools:
    """Adds a thread to a pool for each abandoned function.

    A pool never ends a thread, so a semaphore keeps the other runs to its original size.
    """

    def __init__(self) -> None:
        self._slots: weakref.WeakKeyDictionary[ThreadPoolExecutor, threading.Semaphore]
        self._slots = weakref.WeakKeyDictionary()
        self._holders: dict[Call, ThreadPoolExecutor] = {}
        self._lock = threading.Lock()

    @contextlib.contextmanager
    def slot(self, executor: Any, call: Call) -> Iterator[None]:
        """Count the block as one of the runs in the executor's pool."""
        pool = _pool_of(executor)
        if pool is None:
            yield
            return
        with self._lock:
            slots = self._slots.setdefault(pool, threading.Semaphore(pool._max_workers))
        slots.acquire()
        self._holders[call] = pool
        try:
            yield
        finally:
            with self._lock:
                if self._holders.pop(call, None):
                    slots.release()
                else:
                    pool._max_workers -= 1

    def replace_thread(self, call: Call) -> None:
        """Give the slot of an abandoned call to another thread."""
        with self._lock:
            pool = self._holders.pop(call, None)
            if pool is None:
                return
            pool._max_workers += 1
            self._slots[pool].release()
        # A pool that has been full can count busy threads as idle, and would then start none.
        while pool._idle_semaphore.acquire(blocking=False):
            pass
        with contextlib.suppress(RuntimeError):  # it has been shut down
            pool.submit(lambda: None)  # starts the thread, for the runs that are already queued
