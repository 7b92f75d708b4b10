"""What jobs and keys know of the group of partitions, which is built on top of them."""

from __future__ import annotations

import threading
from typing import Any, Literal, Protocol

from interrex._errors import InterrexError
from interrex._types import Key, Partition


class GroupView(Protocol):
    own: Any
    partitions: tuple[Partition, ...]
    elections: dict[int, Any]
    lock: threading.RLock
    is_active: bool
    lives: int

    def is_running(self) -> bool: ...
    def ring(self) -> None: ...
    def note_handled(self) -> None: ...
    def note_ability(self) -> None: ...
    def warn(self, text: str, code: str, index: int = ..., key: Key | None = None) -> None: ...
    def report(
        self, kind: Literal["error"], error: InterrexError, index: int = ..., key: Key | None = None
    ) -> None: ...
