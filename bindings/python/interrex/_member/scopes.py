"""What a leadership needs to know of the features that narrow it to a lock, a call or a key."""

from typing import Any, Protocol


class HeldLock(Protocol):
    key: str

    def remaining(self) -> float: ...
    def is_draining(self) -> bool: ...
    def note_exit(self) -> None: ...


class SupervisedCall(Protocol):
    stalled_at: float | None
    revoked: str | None

    @property
    def is_aborted(self) -> bool: ...
    def note_progress(self) -> None: ...
    def note_report(self) -> None: ...


class OwnedKey(Protocol):
    is_draining: bool
    bell: Any
