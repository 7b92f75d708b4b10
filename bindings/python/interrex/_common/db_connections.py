"""Django's database connections around the application's functions that this package calls.

Django keeps a connection per thread, and releases or replaces it only between requests. Our calls
are not requests, so each would leak a pooled connection, or keep a dropped one for ever. A
connection in a transaction is never closed, and Django is never imported here.
"""

from __future__ import annotations

import contextlib
import sys
from collections.abc import Callable, Iterator
from typing import TYPE_CHECKING, Any

from interrex._common.background import LOGGER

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
def checked() -> Iterator[None]:
    """Close only broken connections after the block, in a thread that goes on using the others."""
    try:
        yield
    finally:
        _close(_is_broken)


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
        await sys.modules["asgiref.sync"].sync_to_async(_close)(_is_broken)


def _handler() -> Any:
    """Return `django.db.connections` once it is in use; before that it would load the settings."""
    handler = getattr(sys.modules.get("django.db"), "connections", None)
    return handler if handler is not None and "settings" in vars(handler) else None


def _open_here() -> list[Any]:
    handler = _handler()
    if handler is None:
        return []
    try:
        known = handler.all(initialized_only=True)
    except TypeError:  # before Django 4.1
        known = handler.all()
    return [each for each in known if getattr(each, "connection", None) is not None]


def _is_broken(connection: Any) -> bool:
    # Without autocommit, a reconnect would hide from the caller that its writes were rolled back.
    if not connection.errors_occurred or not connection.autocommit:
        return False
    connection.errors_occurred = not connection.is_usable()
    return bool(connection.errors_occurred)


def _close(is_due: Callable[[Any], bool]) -> None:
    for connection in _open_here():
        try:
            is_in_use = connection.in_atomic_block or connection.allow_thread_sharing
            if not is_in_use and is_due(connection):
                connection.close()
        except Exception as error:  # it must not replace the outcome of the application's function
            LOGGER.warning("Django's connection %r was not closed: %r", connection.alias, error)
