"""One request for the lock of a key, from its checked arguments to its release.

The core decides who holds a lock. How one waits is in `threads`.
"""

from __future__ import annotations

import re
import threading
import weakref
from collections.abc import Callable
from typing import TypeVar

from interrex._common.option_values import check_text
from interrex._errors import ConfigError, InterrexError, LeadershipLost, LockTaken
from interrex._interrex import now
from interrex._locks.options import Arguments
from interrex._member.life import Life
from interrex._member.requests import Pending, Request
from interrex._member.work import Work, note_watching_drain
from interrex._types import LockHolder, Token

_T = TypeVar("_T")


def _with_value_errors(call: Callable[[], _T]) -> _T:
    try:
        return call()
    except ConfigError as error:
        if error.code == "CONFIG":
            text = re.sub(r"(\d+) ms\b", lambda ms: f"{int(ms[1]) / 1000:g} s", str(error))
            raise ValueError(text) from None
        raise


def holder_request(life: Life, key: str) -> Request:
    check_text("lock's key", key)
    what = f"{life.name}: the holder of the lock {key!r}"
    return Request(what, lambda: _with_value_errors(lambda: life.handle.lock_holder(key)))


class Lock:
    """What is known of a request. The application's `Leadership` may keep it after the release."""

    def __init__(self, life: Life, key: str) -> None:
        self.key = key
        self.tickets: list[tuple[int, int]] = []  # empty, or those of the open request
        self.ended: Pending | None = None
        self.loop: object | None = None  # the event loop in which a blocking call asked for it
        self.on_ended: Callable[[], None] | None = None
        self._life: Life = weakref.proxy(life)  # which keeps this: a cycle would delay its close
        self._stops = life.stops
        self._exit_drain_end: float | None = None

    def note_exit(self) -> None:
        """Tell the block to end, since an exit handler may wait for it. The key stays held."""
        self._exit_drain_end = now() + self._life.drain_limit

    def remaining(self) -> float:
        end = self._exit_drain_end
        # The exit may end a daemon thread at any moment, so it has no time to count on.
        if end is not None and (threading.current_thread().daemon or now() >= end):
            return 0.0
        for tickets in self.tickets[:]:
            return self._life.handle.lock_remaining(*tickets)
        return 0.0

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

    def __init__(self, life: Life, arguments: Arguments) -> None:
        super().__init__(life)
        self.lock = Lock(life, arguments.key)
        self.key = arguments.key
        self.awaits_release = False
        self._begun = self.lock.tickets
        self._arguments = arguments

    def __del__(self) -> None:
        for tickets in getattr(self, "_begun", ()):  # Ctrl-C may have ended __init__
            self._life.handle.unlock(*tickets)

    @property
    def request(self) -> Request:
        name = f"{self._life.name}: the lock {self.lock.key!r}"
        held = Work.tickets_here(self._life, self.lock.key)
        if self._arguments.timeout != 0 and 0 in held:
            raise InterrexError(
                f"{name} is held by the calling code, which would wait for itself: locks are not "
                "re-entrant, so pass the lock on or use interrex.current()"
            )
        return Request(name, lambda: self._ask(max(held, default=0)))

    def _ask(self, run: int) -> int:
        life, lock = self._life, self.lock
        _with_value_errors(lambda: life.handle.lock(self._arguments, run, lock.tickets))
        taken, ended = lock.tickets[0]
        lock.ended = life.conversation.requests.begin(Request("", lambda: ended, lock.tell_ended))
        life.locks.add(lock)
        return taken

    def granted(self, pending: Pending) -> Token:
        """Return the lock's token, or raise why the block must not run."""
        if pending.settled and pending.settled.error and pending.settled.error.code == "STOPPED":
            note_watching_drain()
        settled = pending.answer(None)
        token = settled.token
        if token is None:
            raise self._refusal(settled.holder)
        if not self.lock.remaining():  # this process stood still for longer than the lease
            raise self.loss(token)
        return token

    def _refusal(self, holder: LockHolder | None) -> LockTaken:
        timeout = self._arguments.timeout
        how_long = f"stayed taken for {timeout} s" if timeout else "is taken"
        by = f" by {holder.label}" if holder else ""
        error = LockTaken(f"{self._life.name}: the lock {self.key!r} {how_long}{by}", "TIMEOUT")
        error.holder = holder
        return error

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
