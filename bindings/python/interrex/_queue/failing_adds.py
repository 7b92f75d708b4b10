"""Decides when the adds to a queue count as failing, for all views of one election.

It only reports, and must never change an add's result. Node.js keeps the same rules, which
tests/queue/cases.json has.
"""

from __future__ import annotations

import threading
from collections.abc import Callable
from dataclasses import dataclass
from typing import Protocol

from interrex._supervision.slow_failures import FAILURES_MIN
from interrex._types import Token

FAILING_S = 30.0
_FORGOTTEN_S = 300.0
_REVIEW_S = 1.0


class Producer(Protocol):
    """A Queue or FlowProducer, which stands for its connection."""

    is_closed: bool


@dataclass(eq=False, slots=True)
class PendingAdd:
    name: str
    producer: Producer
    token: Token
    began_at: float
    is_over: bool = False


@dataclass
class _Streak:
    """The failures of one queue since its last success."""

    last: PendingAdd
    first_at: float
    last_at: float
    hung: PendingAdd | None = None
    count: int = 0
    is_reported: bool = False


class Host(Protocol):
    def now(self) -> float: ...

    def later(self, seconds: float, call: Callable[[], None]) -> bool:
        """Start a timer that outlives the event loop, and return whether that was possible."""

    def leads_by(self, token: Token) -> bool: ...

    def report(self, name: str, error: BaseException | None) -> None:
        """Begin the problem, without an error if an add hangs."""

    def withdraw(self, name: str) -> None: ...


class FailingAdds:
    """Any thread may call it. While adds are pending, its owner calls `find_hangs`."""

    def __init__(self, host: Host) -> None:
        self._host = host
        self._lock = threading.RLock()
        self._pending: dict[PendingAdd, None] = {}  # oldest first, without those that hang
        self._streaks: dict[str, _Streak] = {}  # by the queue's name
        self._awaits_review = False

    def began(self, name: str, producer: Producer, token: Token) -> PendingAdd:
        """Return what `failed` or `ended` has to be called with."""
        add = PendingAdd(name, producer, token, self._host.now())
        self._pending[add] = None
        return add

    def ended(self, add: PendingAdd, has_succeeded: bool) -> None:
        """An add that neither succeeds nor fails shows nothing about the server, like a bad job."""
        add.is_over = True
        self._pending.pop(add, None)
        if not (has_succeeded and self._streaks):
            return
        with self._lock:
            streak = self._streaks.get(add.name)
            # Another open producer may have a queue of this name on another server.
            if streak and (streak.last.producer is add.producer or streak.last.producer.is_closed):
                self._forget(add.name)

    def failed(self, add: PendingAdd, error: BaseException) -> None:
        self.ended(add, False)
        with self._lock:
            if streak := self._extend(add):
                streak.count += 1
                if streak.count >= FAILURES_MIN and streak.last_at - streak.first_at >= FAILING_S:
                    self._report(streak, error)

    def find_hangs(self) -> float | None:
        """Return the seconds until the next call; None if no add is pending."""
        with self._lock:
            for add in self._pending.copy():
                if (left := add.began_at + FAILING_S - self._host.now()) > 0:
                    return left
                self._pending.pop(add, None)
                if not add.is_over and (streak := self._extend(add)):
                    streak.hung = add
                    self._report(streak, None)
        return None

    def _extend(self, add: PendingAdd) -> _Streak | None:
        """Return None if the add's term is over."""
        if not self._host.leads_by(add.token):
            return None
        now = self._host.now()
        self._expire(add.name, now)
        streak = self._streaks.setdefault(add.name, _Streak(add, now, now))
        streak.last, streak.last_at = add, now
        self._review_soon()
        return streak

    def _report(self, streak: _Streak, error: BaseException | None) -> None:
        if not streak.is_reported:
            streak.is_reported = True
            self._host.report(streak.last.name, error)

    def _forget(self, name: str) -> None:
        if self._streaks.pop(name).is_reported:
            self._host.withdraw(name)

    def _expire(self, name: str, now: float) -> None:
        if (streak := self._streaks.get(name)) is None:
            return
        if streak.hung and not streak.hung.is_over:
            streak.last_at = now
        if now - streak.last_at >= _FORGOTTEN_S or not self._host.leads_by(streak.last.token):
            self._forget(name)

    def _review_soon(self) -> None:
        if self._streaks and not self._awaits_review:
            self._awaits_review = self._host.later(_REVIEW_S, self._review)

    def _review(self) -> None:
        with self._lock:
            self._awaits_review = False
            for name in list(self._streaks):
                self._expire(name, self._host.now())
            self._review_soon()
