"""The timers and long loops of one `run_keys`, and the queue of tasks that wait to start.

One thread or task works through the agenda a slice at a time, so 100,000 keys need no timer threads
and do not block an event loop. Loops take turns, so a drain never waits for all starts.
"""

from __future__ import annotations

import functools
import heapq
import itertools
import threading
from collections import OrderedDict, deque
from collections.abc import Callable, Iterator
from typing import Any, Protocol

from interrex._interrex import now

Steps = Iterator[bool]  # each says whether it has started or woken a task

_SLICE_S = 0.004
_WAKES_PER_SLICE = 64  # an event loop runs those tasks right after the slice
_IDLE_S = 1.0


class Bell(Protocol):
    """What one thread or task waits on. Any thread may ring it."""

    def ring(self) -> None: ...


class Agenda:
    """Only `wake` and `soon` may be called without the lock."""

    def __init__(self, lock: threading.RLock, bell: Bell) -> None:
        self.is_due = False
        self._lock = lock
        self._bell = bell
        self._calls: deque[Callable[[], None]] = deque()
        self._timers: list[list[Any]] = []  # a heap of time, order, and function unless cancelled
        self._order = itertools.count()
        self._loops: deque[Steps] = deque()

    def wake(self) -> None:
        self.is_due = True
        self._bell.ring()

    def soon(self, call: Callable[..., None], *arguments: object) -> None:
        self._calls.append(functools.partial(call, *arguments))
        self.wake()

    def later(self, seconds: float, call: Callable[[], None]) -> Callable[[], None]:
        """Start a timer, and return the function that cancels it."""
        timer: list[Any] = [now() + seconds, next(self._order), call]
        heapq.heappush(self._timers, timer)
        if self._timers[0] is timer:
            self.wake()
        return functools.partial(timer.__setitem__, 2, None)

    def run(self, steps: Steps) -> None:
        self._loops.append(steps)
        self.wake()

    def step(self) -> float:
        """Work for one slice; return the seconds until there is more to do."""
        with self._lock:
            self.is_due, wakes, end = False, 0, now() + _SLICE_S
            while wakes < _WAKES_PER_SLICE and (moment := now()) < end:
                if self._calls:
                    self._calls.popleft()()
                elif self._timers and self._timers[0][0] <= moment:
                    if call := heapq.heappop(self._timers)[2]:
                        call()
                        wakes += 1
                elif self._loops:
                    steps = self._loops.popleft()
                    if (has_woken := next(steps, None)) is not None:
                        self._loops.append(steps)
                        wakes += has_woken
                else:
                    return min(self._timers[0][0] - moment, _IDLE_S) if self._timers else _IDLE_S
            self.is_due = False  # the caller returns by its timer, so others run in between
            return 0.0


class Starter(Protocol):
    is_awaited_by_call: bool

    def take_turn(self) -> None: ...


class Pacer:
    """Lets a limited number of tasks start at a time: in order, but first those with a call."""

    def __init__(self, limit: float, agenda: Agenda) -> None:
        self.starting: set[Starter] = set()
        self._limit = limit
        self._agenda = agenda
        self._waiting: OrderedDict[Starter, None] = OrderedDict()
        self._urgent: OrderedDict[Starter, None] = OrderedDict()
        self._is_admitting = False

    def enter(self, starter: Starter) -> None:
        (self._urgent if starter.is_awaited_by_call else self._waiting)[starter] = None
        self._admit_soon()

    def hurry(self, starter: Starter) -> None:
        if starter in self._waiting:
            self._urgent[starter] = self._waiting.pop(starter)

    def leave(self, starter: Starter) -> None:
        """Note that it has started, failed or been stopped."""
        self._waiting.pop(starter, None)
        self._urgent.pop(starter, None)
        self.starting.discard(starter)
        self._admit_soon()

    def _may_admit(self) -> bool:
        return bool(self._urgent or self._waiting) and len(self.starting) < self._limit

    def _admit_soon(self) -> None:
        if not self._is_admitting and self._may_admit():
            self._is_admitting = True
            self._agenda.run(self._admit())

    def _admit(self) -> Steps:
        while self._may_admit():
            starter = (self._urgent or self._waiting).popitem(last=False)[0]
            self.starting.add(starter)
            starter.take_turn()
            yield True
        self._is_admitting = False
