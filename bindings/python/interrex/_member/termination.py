"""Stops the running elections at a SIGTERM for which the application has no handler.

The extension catches the signal, calls `_drain` on a new thread, and ends the process when that
returns or takes too long. It must never be a handler of the module `signal`: that needs the main
thread, is inherited by forked children, and would look like the application's own to a server.
"""

from __future__ import annotations

import contextlib
import math
import sys
import threading
import weakref
from typing import TYPE_CHECKING

from interrex import _interrex
from interrex._common.background import LOGGER
from interrex._errors import InterrexError
from interrex._member.closing import close_idle

if TYPE_CHECKING:
    from interrex._member.life import Life

_POLL_S = 0.005
_ABORT_S = 0.4  # for aborted work to end, of the two seconds that remain after the drain limit
_REPORT_S = 0.05  # the failure of work is logged just after the work has ended

_limits: dict[weakref.ref[Life], float] = {}  # the drain limits of the running elections


def note_started(life: Life) -> None:
    if life.handles_signals:
        _limits[weakref.ref(life, _forget)] = life.drain_limit
        _renew_watch()
        _interrex.catch_termination()


def note_stopped(life: Life) -> None:
    _forget(weakref.ref(life))


def forget_all() -> None:
    """Leave SIGTERM to its default action, as a forked child and the interpreter's exit must."""
    if not _interrex.is_terminating():
        _limits.clear()
        _renew_watch()


def _forget(life: weakref.ref[Life]) -> None:
    # The drain still waits for the locks of an election that has stopped.
    if not _interrex.is_terminating() and _limits.pop(life, None) is not None:
        _renew_watch()


def _longest_limit() -> float | None:
    return max(_limits.copy().values(), default=None)


def _renew_watch() -> None:
    # The garbage collector calls this, so it takes no lock, and whoever writes last looks again.
    while True:
        limit = _longest_limit()
        try:
            if limit is None:
                _interrex.unwatch_termination()
            else:
                _interrex.watch_termination(math.ceil(limit * 1000), _drain)
        except OSError as error:
            LOGGER.warning("interrex cannot drain its elections on SIGTERM: %s", error)
        if limit == _longest_limit():
            return


def _is_drained(life: Life) -> bool:
    """Ask the core, because the thread or event loop that takes the events may be blocked."""
    try:
        if life.phase in ("starting", "started"):
            life.ask_to_stop()
        return life.token_in_force() is None and not life.handle.has_work()
    except InterrexError:  # closed
        return True


def _running() -> list[Life]:
    """Return a group's own election first, or the group would start its partitions again."""
    lives = (life for known in _limits.copy() if (life := known()) is not None)
    return sorted(lives, key=lambda life: life.partition is not None)


def has_running_work() -> bool:
    """Whether the drain still waits for any leader work or lock."""
    for life in _running():
        with contextlib.suppress(InterrexError):  # closed
            if life.handle.has_work():
                return True
    return False


def _flush() -> None:
    for stream in (sys.stdout, sys.stderr):
        with contextlib.suppress(AttributeError, OSError, ValueError):  # None, broken or closed
            stream.flush()


def _drain() -> None:
    """Wait for the work, and leave the locks of what outlasts its limit to the extension."""
    deadline = _interrex.now() + (_longest_limit() or 0.0) + _ABORT_S
    while [life for life in _running() if not _is_drained(life)] and _interrex.now() < deadline:
        _flush()
        threading.Event().wait(_POLL_S)
    for life in close_idle(_running()):  # waits for the last releases
        life.handle.close_after_exit()
    threading.Event().wait(_REPORT_S)
    _flush()
