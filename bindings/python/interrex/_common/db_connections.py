"""Django's database connections around the application's functions that this package calls.

Django keeps a connection per thread, and releases or replaces it only between requests. Our calls
are not requests, so each would leak a pooled connection, or keep a dropped one for ever. A
connection in a transaction is never closed, and Django is never imported here.
"""

from __future__ import annotations

import contextlib
import functools
import sys
from collections.abc import Callable, Iterator
from typing import TYPE_CHECKING, Any

from interrex._common.background import LOGGER
from interrex._common.borrowed import missing, require

if TYPE_CHECKING:
    import asyncio

_checks: dict[asyncio.AbstractEventLoop, asyncio.Task[None]] = {}


@contextlib.contextmanager
def released() -> Iterator[None]:
    """Close the connections that the block opens, and any that it finds broken."""
    borrowed = _open_here()
    try:
        yield
    finally:
        _close(lambda connection: connection not in borrowed or _is_broken(connection))


@contextlib.contextmanager
def checked(*, may_idle: bool = True) -> Iterator[None]:
    """Close only broken connections after the block, in a thread that goes on using the others."""
    try:
        yield
    finally:
        _close(_check_now_and_at_next_use if may_idle else _is_broken)


@contextlib.contextmanager
def checked_async() -> Iterator[None]:
    """As `checked` for a coroutine, whose queries share asgiref's thread with other tasks.

    The check queues there ahead of the next query. Awaiting it would make every answer and every
    drain wait for other tasks' queries.
    """
    import asyncio

    loop = asyncio.get_running_loop()
    try:
        yield
    finally:
        if _handler() is not None and loop.is_running() and loop not in _checks:
            _checks[loop] = loop.create_task(_check_shared_thread(), name="interrex-connections")
            _checks[loop].add_done_callback(lambda _: _checks.pop(loop))


async def _check_shared_thread() -> None:
    with contextlib.suppress(RuntimeError):  # the executor has shut down, with its connections
        await sys.modules["asgiref.sync"].sync_to_async(_close)(_check_now_and_at_next_use)


def _handler() -> Any:
    """Return `django.db.connections` once it is in use; before that it would load the settings."""
    handler = getattr(sys.modules.get("django.db"), "connections", None)
    if handler is None:
        return None
    _check_handler()
    return handler if "settings" in vars(handler) else None


@functools.cache
def _check_handler() -> None:
    """Only log it, because the application's functions may not use the ORM at all."""
    settings = getattr(type(sys.modules["django.db"].connections), "settings", None)
    if settings is None or isinstance(settings, property):
        error = missing("Django", "a cached ConnectionHandler.settings")
        LOGGER.error("database connections are not released: %s", error)


def _open_here() -> list[Any]:
    handler = _handler()
    if handler is None:
        return []
    known = handler.all(initialized_only=True)
    return [each for each in known if getattr(each, "connection", None) is not None]


def _is_broken(connection: Any) -> bool:
    # Without autocommit, a reconnect would hide from the caller that its writes were rolled back.
    if not connection.errors_occurred or not connection.autocommit:
        return False
    connection.errors_occurred = not connection.is_usable()
    return bool(connection.errors_occurred)


def _check_now_and_at_next_use(connection: Any) -> bool:
    """Return whether it is broken, and have Django test it again, as a server may close it idle.

    Closing it, as a request does, would end the cursors and session locks of its other users.
    """
    if _is_broken(connection):
        return True
    if connection.autocommit and sys.modules["django"].VERSION >= (4, 1):
        require("Django", connection, "health_check_enabled", "health_check_done")
        connection.health_check_enabled, connection.health_check_done = True, False
    return False


def _close(is_due: Callable[[Any], bool]) -> None:
    for connection in _open_here():
        try:
            is_in_use = connection.in_atomic_block or connection.allow_thread_sharing
            if not is_in_use and is_due(connection):
                connection.close()
        except Exception as error:  # it must not replace the outcome of the application's function
            LOGGER.warning("Django's connection %r was not closed: %r", connection.alias, error)
