"""Ends elections that nobody has stopped. It never releases what running work still needs."""

from __future__ import annotations

import contextlib
from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING

from interrex import _interrex
from interrex._errors import InterrexError

if TYPE_CHECKING:
    from interrex._member.life import Life


def close_idle(lives: Sequence[Life]) -> list[Life]:
    """Close the elections that have no work, all at once, and return the others."""
    closed = _interrex.close_idle(tuple(life.handle for life in lives))
    return [life for life, is_closed in zip(lives, closed, strict=True) if not is_closed]


def close_or_drain(*units: Iterable[Life]) -> None:
    """Close each unit, which is an election or those of one group, or stop it if it has work.

    It takes no lock, because the garbage collector calls it, and a daemon thread may never let go.
    """
    idle: list[Life] = []
    draining: list[Life] = []
    for unit in units:
        # A group's own election first, or the group would start its partitions again.
        lives = sorted(unit, key=lambda life: life.partition is not None)
        # A group takes the events of its partitions only while all of its elections are open.
        (draining if any(life.handle.has_work() for life in lives) else idle).extend(lives)
    _stop(draining)
    _stop(close_idle(idle))


def _stop(draining: list[Life]) -> None:
    for life in draining:  # all first, since a group's stop stops its partitions
        life.handle.note_exit()
    for life in draining:
        with contextlib.suppress(InterrexError):  # closed already
            life.ask_to_stop()
