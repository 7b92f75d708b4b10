"""Runs handlers for a program with threads: one thread takes the events, and each call gets one.

Whoever applies an event only notes the call. Handlers never run in the application's threads, where
they would hold up its waits and be interrupted by its signal handlers.
"""

from __future__ import annotations

import contextvars
import weakref

from interrex._calls.answering import BaseAborted, BaseCall, answering_failure, may_start, succeed
from interrex._common import db_connections
from interrex._common.background import LOGGER, Guard, spawn
from interrex._common.call_data import decode_value
from interrex._common.weak import weak_ref
from interrex._common.wrappers import finished
from interrex._member.handlers import Incoming
from interrex._member.lead import Leadership
from interrex._member.threads import Threads

NO_LOOP = "handle() cannot await a coroutine: use interrex.aio.Election"
_HOLD_S = 0.25  # for so long the dispatcher may keep an election open that nobody else refers to


class Aborted(BaseAborted[Threads]):
    """Whether a call was aborted: a truth value that can be waited for."""

    def wait(self, timeout: float | None = None) -> bool:
        """Wait until it is aborted, at most ``timeout`` seconds; say whether it is."""
        return self._wait.until(self.is_set, timeout)


class Call(BaseCall[Threads, Leadership]):
    """The second argument of a handler of `Election.handle`."""

    @property
    def aborted(self) -> Aborted:
        """True once nobody gets the answer. Python can't interrupt a thread, so check it."""
        return Aborted(self._wait, self._call)


def serve(wait: Threads) -> None:
    """Have a thread dispatch calls until the election has stopped; under the lock of ``wait``."""
    handlers = wait.life.handlers
    if not handlers.has_dispatcher:
        name = wait.life.name
        guard = Guard(f"{name}: dispatching calls")
        spawn(f"interrex-calls-{name}", guard.run, _dispatch_all, weak_ref(wait))
        handlers.has_dispatcher = True  # last: a second one does no harm, but none would


def _dispatch_all(reference: weakref.ref[Threads]) -> None:
    while _dispatch_next(reference()):
        pass


def _dispatch_next(wait: Threads | None) -> bool:
    """Start the calls that arrive next, and say whether more may come."""
    if wait is None:
        return False
    life, handlers = wait.life, wait.life.handlers
    wait.until(lambda: bool(handlers.arrived) or life.phase == "stopped", _HOLD_S)
    handlers.dispatch(lambda call: _start(wait, call))
    with wait.lock:
        handlers.has_dispatcher = bool(handlers.arrived) or life.phase != "stopped"
        return handlers.has_dispatcher


def _start(wait: Threads, call: Incoming) -> None:
    try:
        spawn(f"interrex-call-{wait.life.name}", contextvars.Context().run, _run, wait, call)
    except RuntimeError as error:
        wait.life.handlers.close(call)
        LOGGER.error('%s: the call "%s" is postponed: %s', wait.life.name, call.name, error)


def _run(wait: Threads, call: Incoming) -> None:
    if not call.claim("run", object()):
        return
    life, work = wait.life, None
    try:
        handler = life.handlers.by_name.get(call.name)
        work = handler.begin(wait, call) if handler else None
        if handler and work and may_start(call, work):
            with answering_failure(life, call):
                payload = decode_value("the payload", call.data)
                with db_connections.released():
                    value = handler.fn(payload, Call(wait, call, work.leadership))
                succeed(call, finished(value, NO_LOOP))
    finally:
        life.handlers.close(call)
        if work:
            work.end()
