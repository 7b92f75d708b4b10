"""The library's own threads and tasks, which have no caller to raise their errors to."""

from __future__ import annotations

import contextlib
import logging
import threading
from collections.abc import Callable, Iterator

from interrex._errors import InterrexError

LOGGER = logging.getLogger("interrex")


def spawn(name: str, target: Callable[..., None], *arguments: object) -> None:
    threading.Thread(target=target, args=arguments, name=name, daemon=True).start()


def log_unless_closed(what: str, error: InterrexError) -> None:
    """Log an error, unless it only means that the election was closed or is a parent process's."""
    if error.code not in ("STOPPED", "FORKED"):
        LOGGER.error("%s failed: %s", what, error, exc_info=error)


@contextlib.contextmanager
def until_closed(what: str) -> Iterator[None]:
    """End the block quietly if the election is closed, and log any other `InterrexError`."""
    try:
        yield
    except InterrexError as error:
        log_unless_closed(what, error)
