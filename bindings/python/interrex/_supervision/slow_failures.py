"""Notices work whose every call fails, but so late that each call passes for a recovery.

It reports the problem, and says when the work should move.
"""

from __future__ import annotations

import threading
from collections.abc import Callable
from typing import Protocol

FAILURES_MIN = 3
_HEALTHY_S = 300.0  # a call that goes on this long after its last progress has worked
_FAILURE_S = 30.0  # the time that work gets for each failure of `resign_after`
_FORGOTTEN_S = 1800.0  # failures count across leaderships, unless there was no call for this long


class Reporter(Protocol):
    def later(self, seconds: float, call: Callable[[], None]) -> Callable[[], None]:
        """Start a timer, and return the function that cancels it."""

    def note_failing(self, is_failing: bool) -> None:
        """Begin or end the report of a problem."""


class SlowFailures:
    """The slow failures in a row of one piece of work. Its caller holds the lock."""

    __slots__ = (
        "_began_at",
        "_cancel_timer",
        "_count",
        "_ended_at",
        "_healthy_after",
        "_host",
        "_is_reported",
        "_lock",
        "_longest",
        "_slow_after",
    )

    def __init__(
        self,
        slow_after: float,
        progress_timeout: float | None,
        host: Reporter,
        lock: threading.RLock,
    ) -> None:
        self._slow_after = slow_after
        self._healthy_after = _HEALTHY_S + (progress_timeout or 0.0)  # a stall always counts
        self._host = host
        self._lock = lock
        self._count = 0
        self._longest = self._ended_at = 0.0
        self._began_at: float | None = None
        self._is_reported = False
        self._cancel_timer: Callable[[], None] | None = None

    def began(self, at: float) -> None:
        self._began_at = at
        if at - self._ended_at >= _FORGOTTEN_S:
            self.recovered()
        if self._is_reported:
            self._withdraw_after(self._recovery_time())

    def progressed(self, at: float) -> None:
        """Only the time since the last progress makes a failure slow."""
        if self._began_at is not None:
            self._began_at = at

    def ended(self, at: float, *, has_failed: bool) -> None:
        if self._began_at is None:
            return
        lasted = at - self._began_at
        self._began_at, self._ended_at = None, at
        self._clear_timer()
        if lasted >= self._recovery_time():
            self.recovered()
        if has_failed and self._slow_after <= lasted < self._healthy_after:
            # The first call may have worked for most of its time, so the second replaces it.
            self._longest = max(self._longest, lasted) if self._count > 1 else lasted
            self._count += 1
            self._report(self._count >= FAILURES_MIN)

    def are_too_many(self, resign_after: int) -> bool:
        """Whether they have taken as long as that many failures may."""
        return self._count > 1 and self._count * self._longest >= resign_after * _FAILURE_S

    def recovered(self) -> None:
        self._count = 0
        self._report(False)

    def left(self, *, may_have_moved: bool) -> None:
        """Keep the report until the work's next owner could have made its own."""
        if not may_have_moved:
            self.recovered()
        elif self._is_reported:
            self._withdraw_after((FAILURES_MIN + 1) * self._longest)

    def _recovery_time(self) -> float:
        return min(2 * self._longest, self._healthy_after)

    def _withdraw_after(self, seconds: float) -> None:
        def withdraw() -> None:
            with self._lock:
                if self._cancel_timer is cancel:  # else it was cancelled while it waited
                    self._report(False)

        self._clear_timer()
        cancel = self._cancel_timer = self._host.later(seconds, withdraw)

    def _clear_timer(self) -> None:
        if self._cancel_timer is not None:
            self._cancel_timer()
            self._cancel_timer = None

    def _report(self, is_failing: bool) -> None:
        if is_failing != self._is_reported:
            self._is_reported = is_failing
            self._clear_timer()
            self._host.note_failing(is_failing)
