"""The calls of a group's handle, for test partitions without the compiled part."""

from __future__ import annotations

import contextlib
import socket
import threading
import weakref
from typing import Any

from interrex._absent.events import Events
from interrex._errors import error_for


class Grouped(Events):
    """As the only member of its group, it has every partition while it is eligible."""

    def __init__(self, lock: threading.Condition) -> None:
        super().__init__(lock)
        self._is_eligible = True
        self._count = 0
        self._group: Grouped | None = None
        self._bell: tuple[socket.socket, socket.socket] | None = None

    def divide(self, names: tuple[str, ...] | None, count: int, weight: int) -> None:
        if count == 0 or (names and len(set(names)) < count):
            rule = "option partitions must have at least one partition, and no name twice"
            raise error_for("CONFIG", rule, "partitions")
        self._count = count

    def share(self) -> bytes:
        return bytes([self._is_eligible]) * self._count

    def note_owned(self, index: int, is_owned: bool) -> None:
        """Do nothing: there is no other member to tell."""

    note_working = note_keys = note_owned

    def join_group(self, group: Grouped) -> None:
        self._group = group

    def bell_fd(self) -> int:
        if self._bell is None:
            ends = socket.socketpair()
            for end in ends:
                end.setblocking(False)
                weakref.finalize(self, end.close)
            self._bell = ends
        return self._bell[0].fileno()

    def ring(self, is_ringing: bool) -> None:
        with contextlib.suppress(OSError):  # rung already, silent already, or closed at exit
            if self._bell and is_ringing:
                self._bell[1].send(b"!")
            elif self._bell:
                self._bell[0].recv(4096)

    def _tell(self, kind: str, **fields: Any) -> None:
        super()._tell(kind, **fields)
        (self._group or self).ring(True)
