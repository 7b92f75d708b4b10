"""Ends elections that nobody has stopped. It never releases what running work still needs."""

from __future__ import annotations

import contextlib
from collections.abc import Iterable

from interrex._errors import InterrexError
from interrex._member.life import Life


def close_or_drain(lives: Iterable[Life]) -> list[Life]:
    """Close an election, or those of one group; if there is work, stop and return them instead.

    It takes no lock, because the garbage collector calls it, and a daemon thread may never let go.
    """
    # A group's own election first, or the group would start its partitions again.
    draining = sorted(lives, key=lambda life: life.partition is not None)
    # A group takes the events of its partitions only while all of its elections are open.
    if not any(life.handle.has_work() for life in draining):
        draining = [life for life in draining if not life.handle.close_if_idle()]
    for life in draining:  # all first, since a group's stop stops its partitions
        life.handle.note_exit()
    for life in draining:
        with contextlib.suppress(InterrexError):  # closed already
            life.ask_to_stop()
    return draining
