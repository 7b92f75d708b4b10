"""Numbers the adding calls of this process for core/fence/queue_receipt.lua.

That script answers a second copy of a request with the reply to the first.
"""

from __future__ import annotations

import os
import secrets
import threading
from collections import defaultdict
from collections.abc import Sequence
from dataclasses import dataclass, field

from interrex import _interrex, fence

_KEPT_MAX = 100  # beyond this many registers, those without an open call are forgotten


def once(script: str, registers: int) -> str:
    """Return an adding script behind its receipt and its fences."""
    for _ in range(registers):
        script = fence.redis.before(script)
    text = str(_interrex.fence("queue_receipt"))
    return text.replace("{registers}", str(registers)).replace("{script}", script)


@dataclass(slots=True)
class _Lanes:
    count: int = 0
    free: list[int] = field(default_factory=list)


class _Sender:
    def __init__(self) -> None:
        self.name = secrets.token_hex(8)
        self.lock = threading.Lock()  # each thread may have an event loop
        self.lanes: defaultdict[str, _Lanes] = defaultdict(_Lanes)  # by register
        self.latest = 0


_sender = _Sender()


def _renew_sender() -> None:
    global _sender
    _sender = _Sender()


if hasattr(os, "register_at_fork"):  # not on Windows
    os.register_at_fork(after_in_child=_renew_sender)


class Ticket:
    """The lane and the number of one call."""

    __slots__ = ("_lane", "_lanes", "_number", "_parts", "_register", "_sender", "_token")

    def __init__(self, registers: Sequence[str], token: str) -> None:
        sender = self._sender = _sender
        self._register, self._token, self._parts = registers[-1], token, 0
        with sender.lock:
            lanes = self._lanes = sender.lanes[self._register]
            if lanes.free:
                self._lane = lanes.free.pop()
            else:
                self._lane, lanes.count = lanes.count, lanes.count + 1
            self._number = sender.latest = max(sender.latest + 1, int(_interrex.now() * 1e6))

    def word(self, part: str = "") -> bytes:
        """Return the last argument of a call that is one script."""
        return f"{self._number:016}{self._sender.name}{self._lane}{part} {self._token}".encode()

    def next_word(self) -> bytes:
        """Return that of a transaction's next script."""
        self._parts += 1
        return self.word(f".{self._parts}")

    def end(self) -> None:
        """Call this once, when nobody waits for the reply any longer."""
        sender, lanes = self._sender, self._lanes
        lanes.free.append(self._lane)
        # A finalizer may run this while its own thread has the lock. A later call tidies up then.
        if len(sender.lanes) > _KEPT_MAX and sender.lock.acquire(blocking=False):
            if len(lanes.free) == lanes.count and sender.lanes.get(self._register) is lanes:
                del sender.lanes[self._register]
            sender.lock.release()
