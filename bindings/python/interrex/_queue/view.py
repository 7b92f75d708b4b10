"""`Election.fence`: fences a copy of a queue that shares its connection, never the queue.

The fenced parts are made once for each election and queue, so a view for each request is cheap.
"""

from __future__ import annotations

import functools
from collections.abc import Awaitable, Callable
from types import FunctionType, MethodType
from typing import Any, NoReturn

from interrex._errors import ConfigError
from interrex._member.base import BaseElection
from interrex._queue.adding import Adding, Slot
from interrex._queue.fencing import ADDING, gate_of, library
from interrex._queue.gate import Gate
from interrex._queue.watch import watch_of
from interrex._types import Token

# An instance's own function is tied to that instance, whatever object it is called through.
_FUNCTIONS = frozenset({FunctionType, MethodType, functools.partial})
_ADDS = frozenset({"add", "addBulk", "upsertJobScheduler", "addNode", "addNodes", "addChildren"})
_MOCKED = ("add", "addBulk", "upsertJobScheduler")


class _NoStore:
    prefix = "bull"
    is_redis = False

    async def claim(self, resource: str, token: Token) -> None:
        pass


class _MockView:
    """Its adds are checked as any are, and reach the mock as they were made."""

    def __init__(self, mock: object, gate: Gate, chunk: int | None, slot: Slot | None) -> None:
        self._mock = mock
        setattr(self, ADDING, Adding(self, gate, chunk, slot))

    def __getattr__(self, name: str) -> Any:
        found = getattr(self._mock, name)
        return self._checked(found) if name in _MOCKED else found

    def _checked(self, add: Callable[..., Awaitable[Any]]) -> Callable[..., Awaitable[Any]]:
        gate = gate_of(self)

        async def checked(*args: Any, **options: Any) -> Any:
            call = gate.begin()
            added = await add(*args, **options)
            call.author.note_progress()
            return added

        return checked


def _refuse(name: str, *_: object, **__: object) -> NoReturn:
    raise ConfigError(
        f"{name} can't be called through a fenced view: it is a function of the queue object "
        "itself, so its adds would go past the fence. Make it a method, or call it on the queue if "
        "it adds nothing",
        "CONFIG",
    )


def _view_of(queue: Any, election: BaseElection, chunk: int | None, slot: Slot | None) -> Any:
    own = vars(queue)
    if replaced := _ADDS.intersection(own):
        raise ConfigError(
            f"the queue can't be fenced: its {min(replaced)} was replaced on the object itself, "
            "and would add past the fence. Wrap or patch the view instead, or override the method "
            "in a subclass",
            "CONFIG",
        )
    watch, queue_class = watch_of(queue), library().Queue
    gate, parts = watch.fenced_by(election)
    view = object.__new__(type(queue))
    vars(view).update(own, **parts, close=queue.close)
    if not _FUNCTIONS.isdisjoint(map(type, own.values())):
        for name, value in own.items():
            if type(value) in _FUNCTIONS and not hasattr(queue_class, name):
                setattr(view, name, functools.partial(_refuse, name))
    adding = Adding(view, gate, chunk, slot)
    setattr(view, ADDING, adding)
    if isinstance(queue, queue_class):
        view.add, view.addBulk, view.upsertJobScheduler = adding.add, adding.add_bulk, adding.upsert
    else:
        view.add, view.addBulk = adding.add_flow, adding.add_flows
        view.disconnect = queue.disconnect
        watch.views.add(view)
    return view


def _check_same(
    known: Adding, election: BaseElection, chunk: int | None, slot: Slot | None
) -> None:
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
    known = getattr(queue, ADDING, None)
    if isinstance(known, Adding):
        _check_same(known, election, chunk, slot)
        return queue
    # A mock with a spec passes isinstance().
    if not ((bullmq := library()) and issubclass(type(queue), (bullmq.Queue, bullmq.FlowProducer))):
        if is_for_tests and queue is not None:
            return _MockView(queue, Gate(election, _NoStore()), chunk, slot)
        raise ConfigError(
            f"the queue can't be fenced: {queue!r:.60} is not a Queue or FlowProducer of bullmq. "
            "A mock needs a TestElection or AioTestElection",
            "CONFIG",
        )
    return _view_of(queue, election, chunk, slot)
