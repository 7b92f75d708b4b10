"""One request for the lock of a key, from its checked arguments to its release.

The core decides who holds a lock. How one waits is in `_lock_calls`.
"""

from __future__ import annotations

import math
import weakref
from collections.abc import Callable

from interrex._errors import ConfigError, InterrexError, LeadershipLost, LockTaken
from interrex._life import Life
from interrex._once import check_text
from interrex._requests import Pending, Request
from interrex._types import Token
from interrex._work import Work

_WAIT_MAX_MS = 2**53


def check_arguments(key: str, timeout: float | None) -> None:
    check_text("lock's key", key)
    if timeout is None:
        return
    rule = f"timeout is {timeout!r}: it must be a number of seconds, 0 or more, or None"
    if not isinstance(timeout, int | float) or isinstance(timeout, bool):
        raise TypeError(rule)
    if not timeout >= 0:
        raise ValueError(rule)


class Lock:
    """What is known of a request. The application's `Leadership` may keep it after the release."""

    def __init__(self, life: Life, key: str) -> None:
        self.key = key
        self.tickets: list[tuple[int, int]] = []  # empty, or those of the open request
        self.ended: Pending | None = None
        self.on_ended: Callable[[], None] | None = None
        self._life: Life = weakref.proxy(life)  # which keeps this: a cycle would delay its close
        self._stops = life.stops

    def remaining(self) -> float:
        return sum((self._life.handle.lock_remaining(*each) for each in self.tickets[:]), 0.0)

    def is_draining(self) -> bool:
        return self._life.stops != self._stops or self._life.is_ending() or not self.remaining()

    def has_ended(self) -> bool:
        """Whether the core has reported the release or the loss."""
        return self.ended is None or self.ended.settled is not None

    def tell_ended(self) -> None:
        self._life.locks.discard(self)
        if self.on_ended is not None:
            self.on_ended()
        if self.ended is not None:
            self.ended.wake = None  # it refers to this


class Hold(Work):
    """A request under way, and the block that it may become. A handover does not wait for it."""

    is_leader_work = False

    def __init__(self, life: Life, key: str, timeout: float | None) -> None:
        super().__init__(life)
        self.lock = Lock(life, key)
        self.key = key
        self.awaits_release = False
        self._begun = self.lock.tickets
        self._timeout = timeout

    def __del__(self) -> None:
        for tickets in getattr(self, "_begun", ()):  # Ctrl-C may have ended __init__
            self._life.handle.unlock(*tickets)

    @property
    def request(self) -> Request:
        name = f"{self._life.name}: the lock {self.lock.key!r}"
        if self._timeout != 0 and self.lock.key in Work.keys_here(self._life):
            raise InterrexError(
                f"{name} is held by the calling code, which would wait for itself: locks are not "
                "re-entrant, so pass the lock on or use interrex.current()"
            )
        return Request(name, self._ask)

    def _ask(self) -> int:
        life, lock, timeout = self._life, self.lock, self._timeout
        wait_ms = -1 if timeout is None else math.ceil(min(timeout * 1000, _WAIT_MAX_MS))
        try:
            life.handle.lock(lock.key, wait_ms, lock.tickets)
        except ConfigError as error:
            if error.code == "CONFIG":
                raise ValueError(str(error)) from None
            raise
        taken, ended = lock.tickets[0]
        lock.ended = life.conversation.requests.begin(Request("", lambda: ended, lock.tell_ended))
        life.locks.add(lock)
        return taken

    def granted(self, pending: Pending) -> Token:
        """Return the lock's token, or raise why the block must not run."""
        pending.answer(None)
        assert pending.settled is not None
        token = pending.settled.token
        if token is None:
            how_long = f"stayed taken for {self._timeout} s" if self._timeout else "is taken"
            raise LockTaken(f"{self._life.name}: the lock {self.lock.key!r} {how_long}", "TIMEOUT")
        if not self.lock.remaining():  # this process stood still for longer than the lease
            raise self.loss(token)
        return token

    def end(self) -> None:
        """Release the lock, or withdraw the request; once."""
        for tickets in self._begun[:]:
            self.awaits_release = self._life.handle.unlock(*tickets)
            self._begun.clear()
            self.leave()

    def loss(self, token: Token) -> LeadershipLost:
        settled = self.lock.ended and self.lock.ended.settled
        reason = "forked" if self._life.is_forked() else settled.reason if settled else None
        name = f"{self._life.name}: the lock {self.lock.key!r}"
        return LeadershipLost(name, token, reason or "expired", None)
