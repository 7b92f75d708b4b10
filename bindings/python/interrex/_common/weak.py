"""What is known weakly, and may go or come in any thread at any moment."""

from __future__ import annotations

import weakref
from typing import TypeVar

T = TypeVar("T")


def weak_ref(target: T) -> weakref.ref[T]:
    """Return a reference that is dead as soon as the collector has condemned its target.

    One without a callback lives on while finalizers run. Another thread could then revive an
    object that weak sets have dropped, and that may have been finalized.
    """
    return weakref.ref(target, id)


def those_alive(known: weakref.WeakSet[T]) -> list[T]:
    """Return what is in it now; to iterate over it fails where another thread changes it."""
    while True:
        try:
            return list(known)
        except RuntimeError:  # it changed meanwhile
            continue
