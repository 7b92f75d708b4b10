"""`Election.fence`: fences a copy of a queue that shares its connection, never the queue."""

from __future__ import annotations

import copy
from collections.abc import Awaitable, Callable
from typing import Any

from interrex._errors import ConfigError
from interrex._member.base import BaseElection
from interrex._queue.fencing import GATE, classes, commands_of, install
from interrex._queue.gate import Gate, Slot
from interrex._queue.postgres import is_postgres
from interrex._types import Token

_MOCKED = ("add", "addBulk", "upsertJobScheduler")


class _NoStore:
    prefix = "bull"
    is_redis = False

    async def claim(self, resource: str, token: Token) -> None:
        pass


class _MockView:
    """Its adds are checked as any are, and reach the mock as they were made."""

    def __init__(self, mock: object, gate: Gate) -> None:
        self._mock = mock
        setattr(self, GATE, gate)

    def __getattr__(self, name: str) -> Any:
        found = getattr(self._mock, name)
        return self._checked(found) if name in _MOCKED else found

    def _checked(self, add: Callable[..., Awaitable[Any]]) -> Callable[..., Awaitable[Any]]:
        gate: Gate = getattr(self, GATE)

        async def checked(*args: Any, **options: Any) -> Any:
            gate.token()
            added = await add(*args, **options)
            gate.note_progress()
            return added

        return checked


def _copy_of(queue: Any) -> Any:
    """Copy each part that fencing changes, and each that keeps such a part."""
    is_on_redis = not is_postgres(queue)
    commands = dict(commands_of(queue)) if is_on_redis else None
    view = copy.copy(queue)
    backend = view.backend = copy.copy(queue.backend)
    view._job_scheduler = None
    if is_on_redis:
        connection = backend.connection = copy.copy(backend.connection)
        scripts = backend.scripts = view.scripts = copy.copy(backend.scripts)
        connection.commands = scripts.commands = commands
        scripts.redisConnection = view.redisConnection = connection
    for name in ("close", "disconnect"):
        if hasattr(queue, name):
            setattr(view, name, getattr(queue, name))
    return view


def _check_same(known: Gate, election: BaseElection, chunk: int | None, slot: Slot | None) -> None:
    """Refuse to fence a view again in another way."""
    if known.election._life is not election._life:  # either may be a proxy
        raise ConfigError(
            "this view is fenced by another election: pass the queue itself", "CONFIG"
        )
    if chunk not in (None, known.bulks.chunk) or slot not in (None, known.slot):
        raise ConfigError(
            "this view is already fenced: to set chunk or slot, pass the queue itself", "CONFIG"
        )


def fenced_view(
    queue: Any, election: BaseElection, chunk: int | None, slot: Slot | None, *, is_for_tests: bool
) -> Any:
    known = getattr(queue, GATE, None)
    if isinstance(known, Gate):
        _check_same(known, election, chunk, slot)
        return queue
    # A mock with a spec passes isinstance().
    if not issubclass(type(queue), classes("Queue", "FlowProducer")):
        if is_for_tests and queue is not None:
            return _MockView(queue, Gate(election, _NoStore(), chunk, slot))
        raise ConfigError(
            f"the queue can't be fenced: {queue!r:.60} is not a Queue or FlowProducer of bullmq. "
            "A mock needs a TestElection or AioTestElection",
            "CONFIG",
        )
    view = _copy_of(queue)
    install(view, queue, election, chunk, slot)
    return view
