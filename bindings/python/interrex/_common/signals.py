"""Tells what a signal handler has raised from what the interrupted code has raised itself."""

from __future__ import annotations

import itertools
import traceback


def is_from_signal(error: BaseException) -> bool:
    """Recognize a handler by its argument, the frame below it: it may be installed no longer."""
    frames = (frame for frame, _ in traceback.walk_tb(error.__traceback__))
    return isinstance(error, KeyboardInterrupt) or any(
        argument is interrupted
        for interrupted, handler in itertools.pairwise(frames)
        for value in handler.f_locals.values()
        for argument in (value if type(value) is tuple else (value,))
    )
