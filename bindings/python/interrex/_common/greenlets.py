"""How greenlets wait: through gevent's hub, so that the others of their thread go on.

They do where gevent has taken the place of `threading`, whenever that was: a server may do so in
its workers, long after this package was imported. Without gevent nothing here does anything.
"""

from __future__ import annotations

import sys
import weakref
from typing import Any, Final

_READ: Final = 1  # of the event loop's own flags


def _gevent() -> Any:
    """Return gevent where threads are greenlets, else None."""
    monkey = sys.modules.get("gevent.monkey")
    return sys.modules["gevent"] if monkey and monkey.is_module_patched("threading") else None


class Descriptor:
    """A duplicate that stays open while it is in use. gevent aborts if it polls a closed one."""

    def __init__(self, original: int) -> None:
        import socket  # only gevent needs it, and has loaded it

        self.number = socket.dup(original)  # on Windows it is a socket
        weakref.finalize(self, socket.close, self.number).atexit = False


def wait_readable(descriptor: Descriptor, timeout: float) -> None:
    """Let the other greenlets go on until it is readable, or ``timeout`` seconds have passed.

    Not by `gevent.select`: its time-out is an exception, which meets whatever the greenlet does
    next where Ctrl-C ended the wait in the same instant.
    """
    from gevent.event import Event  # type: ignore[import-untyped]

    loop = _gevent().get_hub().loop
    woken = Event()
    watchers = loop.io(descriptor.number, _READ), loop.timer(timeout)
    try:
        for watcher in watchers:
            watcher.start(woken.set)
        woken.wait()
    finally:
        for watcher in watchers:
            watcher.stop()
            watcher.close()


def raise_in_main(error: BaseException) -> None:
    """Pass on what a signal handler raised in a greenlet of ours, as gevent's own greenlets do."""
    if gevent := _gevent():
        gevent.get_hub().handle_system_error(type(error), error)


def has_greenlets() -> bool:
    """Whether threads are greenlets, and whoever blocks one of them blocks them all."""
    return _gevent() is not None


def in_hub() -> bool:
    """Whether the hub itself runs this, as it does with signal handlers; it must not wait."""
    gevent = _gevent()
    return gevent is not None and gevent.getcurrent() is gevent.get_hub()
