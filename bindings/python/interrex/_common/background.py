"""The library's own threads and tasks, which have no caller to raise their errors to."""

from __future__ import annotations

import contextlib
import logging
import threading
from collections.abc import Awaitable, Callable, Iterator
from typing import TYPE_CHECKING

from interrex._common import greenlets
from interrex._common.error_report import mask_credentials
from interrex._common.signals import is_from_signal
from interrex._errors import InterrexError
from interrex._interrex import now

if TYPE_CHECKING:
    import asyncio

LOGGER = logging.getLogger("interrex")
LOGGER.addFilter(mask_credentials)

_PAUSE_MIN_S = 0.05
_PAUSE_MAX_S = 1.0
_LOG_EVERY_S = 60.0


class Guard:
    """Logs the failures of one thread or task, and paces its restarts."""

    def __init__(self, what: str) -> None:
        self._what = what
        self._pause = 0.0
        self._log_at = float("-inf")

    def failed(self, error: BaseException) -> float:
        """Return the seconds until the next try. A lasting failure is logged once a minute."""
        if now() >= self._log_at:
            self._log_at, self._pause = now() + _LOG_EVERY_S, 0.0
            log_unless_closed(self._what, error)
        self._pause = min(max(2 * self._pause, _PAUSE_MIN_S), _PAUSE_MAX_S)
        return self._pause

    def run(self, loop: Callable[..., object], *arguments: object) -> None:
        """Call ``loop`` until it returns, or its election is closed."""
        while True:
            try:
                loop(*arguments)
                return
            except BaseException as error:
                if _is_closed(error):
                    return
                if is_from_signal(error):  # no failure of the loop, which goes on
                    greenlets.raise_in_main(error)
                    continue
                if not isinstance(error, Exception):
                    raise
                pause = self.failed(error)
            threading.Event().wait(pause)

    async def await_run(self, loop: Callable[..., Awaitable[object]], *arguments: object) -> None:
        """The same for a coroutine function."""
        import asyncio  # the blocking API does not load it

        while True:
            try:
                await loop(*arguments)
                return
            except Exception as error:
                if _is_closed(error):
                    return
                pause = self.failed(error)
            await asyncio.sleep(pause)


def spawn(name: str, target: Callable[..., None], *arguments: object) -> None:
    """Start a thread whose failure is logged. Raises RuntimeError if the process has none left."""

    def run() -> None:
        try:
            target(*arguments)
        except BaseException as error:
            if pass_on_signal(error):
                return
            if not isinstance(error, Exception):
                raise
            log_unless_closed(f"the thread {name}", error)

    threading.Thread(target=run, name=name, daemon=True).start()


def log_failure_of(task: asyncio.Task[None]) -> None:
    """Log the error of a task that nobody awaits. An exit goes to whoever runs the loop."""
    if not task.cancelled() and isinstance(error := task.exception(), Exception):
        log_unless_closed(f"the task {task.get_name()}", error)


def is_in_own_thread() -> bool:
    """Whether the library has started the calling thread."""
    return threading.current_thread().name.startswith("interrex-")


def pass_on_signal(error: BaseException) -> bool:
    """Raise in the main greenlet what a signal handler raised in one of ours, and say if it did.

    gevent runs a handler in whichever greenlet is running. Without this, the process would go on.
    """
    is_misplaced = greenlets.has_greenlets() and is_in_own_thread() and is_from_signal(error)
    if is_misplaced:
        greenlets.raise_in_main(error)
    return is_misplaced


def _is_closed(error: BaseException) -> bool:
    return isinstance(error, InterrexError) and error.code in ("STOPPED", "FORKED")


def log_unless_closed(what: str, error: BaseException) -> None:
    """Log an error, unless it only means that the election was closed or is a parent process's."""
    if not _is_closed(error):
        LOGGER.error("%s failed: %s", what, error, exc_info=error)


@contextlib.contextmanager
def until_closed(what: str) -> Iterator[None]:
    """End the block quietly if the election is closed, and log any other `InterrexError`."""
    try:
        yield
    except InterrexError as error:
        log_unless_closed(what, error)
