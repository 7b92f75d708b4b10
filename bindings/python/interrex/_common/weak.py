"""What is known weakly, and may go or come in any thread at any moment."""

from __future__ import annotations

import weakref
from typing import TypeVar

T = TypeVar("T")


def those_alive(known: weakref.WeakSet[T]) -> list[T]:
    """Return what is in it now; to iterate over it fails where another thread changes it."""
    while True:
        try:
            return list(known)
        except RuntimeError:  # it changed meanwhile
            continue
