"""Tells what a signal handler has raised from what the interrupted code has raised itself."""

from __future__ import annotations

import contextlib
import itertools
import signal
import traceback
from collections.abc import Iterator
from types import FrameType


def is_from_signal(error: BaseException) -> bool:
    frames = (frame for frame, _ in traceback.walk_tb(error.__traceback__))
    # Either sign may be gone: a handler can delete its arguments, or uninstall itself.
    return isinstance(error, KeyboardInterrupt) or any(
        _has_argument(handler, interrupted) or _is_installed(handler)
        for interrupted, handler in itertools.pairwise(frames)
    )


@contextlib.contextmanager
def failing_on_exit(what: str) -> Iterator[None]:
    """Turn ``sys.exit`` into an error. It would end a thread in silence, or an event loop."""
    try:
        yield
    except SystemExit as error:
        if is_from_signal(error):  # the work is interrupted, as by a deploy
            raise
        raise RuntimeError(f"{what} called sys.exit({error.code!r})") from error


def _has_argument(frame: FrameType, wanted: object) -> bool:
    return any(
        argument is wanted
        for value in frame.f_locals.values()
        for argument in (value if type(value) is tuple else (value,))
    )


def _is_installed(frame: FrameType) -> bool:
    handlers = map(signal.getsignal, signal.valid_signals())
    return any(getattr(handler, "__code__", None) is frame.f_code for handler in handlers)
