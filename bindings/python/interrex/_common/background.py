"""The library's own threads and tasks, which have no caller to raise their errors to."""

from __future__ import annotations

import contextlib
import logging
import threading
from collections.abc import Callable, Iterator

from interrex._common.error_report import mask_credentials
from interrex._errors import InterrexError

LOGGER = logging.getLogger("interrex")
LOGGER.addFilter(mask_credentials)

_EXIT_WITHIN_S = 0.5
_START_WITHIN_S = 2.0


class Starts:
    """The threads that are being started. CPython 3.11.2 crashes if it ends during such a start."""

    def __init__(self) -> None:
        self.pending: set[threading.Event] = set()
        self._is_exiting = False

    def start(self, thread: threading.Thread) -> None:
        done = threading.Event()
        try:
            self.pending.add(done)
            if self._is_exiting and threading.current_thread() is not threading.main_thread():
                done.set()
                # The process usually ends meanwhile. If not, an exit handler may need the thread.
                threading.Event().wait(_EXIT_WITHIN_S)
            thread.start()
        finally:
            self.pending.discard(done)
            done.set()

    def prepare_exit(self) -> None:
        """Wait for the starts under way, and delay further ones."""
        self._is_exiting = True
        for done in self.pending.copy():
            done.wait(_START_WITHIN_S)


STARTS = Starts()


def spawn(name: str, target: Callable[..., None], *arguments: object) -> None:
    STARTS.start(threading.Thread(target=target, args=arguments, name=name, daemon=True))


def is_in_own_thread() -> bool:
    """Whether the library has started the calling thread."""
    return threading.current_thread().name.startswith("interrex-")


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
