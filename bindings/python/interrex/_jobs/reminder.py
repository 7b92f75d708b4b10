"""Warns of a job whose election is never started, which nothing else would notice."""

from __future__ import annotations

import contextlib
import os
import threading
import weakref
from collections.abc import Callable

START_WITHIN_S = 10.0

_timers: weakref.WeakSet[threading.Timer] = weakref.WeakSet()


def remind(method: Callable[[], None]) -> threading.Timer:
    """Call a bound method after a while, without keeping its object alive."""
    weak = weakref.WeakMethod(method)

    def call() -> None:
        if found := weak():
            found()

    timer = threading.Timer(START_WITHIN_S, call)
    timer.name, timer.daemon = "interrex-reminder", True
    with contextlib.suppress(RuntimeError):  # a reminder is not worth a failure
        timer.start()
        _timers.add(timer)
    return timer


def _cancel_all() -> None:
    """A server that forks starts the election in its workers, and must not fork with a thread."""
    for timer in list(_timers):
        timer.cancel()
        if timer is not threading.current_thread():
            timer.join(1)


if hasattr(os, "register_at_fork"):
    os.register_at_fork(before=_cancel_all)
