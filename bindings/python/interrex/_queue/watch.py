"""Declares an open fenced queue as work of its election."""

from __future__ import annotations

import contextlib
import weakref
from typing import Any

from interrex._errors import InterrexError
from interrex._member.base import BaseElection
from interrex._member.life import Life
from interrex._queue.fencing import Fenced, fenced
from interrex._queue.health import WORK

_WATCH = "_interrex_watch"


def _withdraw(lives: weakref.WeakSet[Life]) -> None:
    for life in list(lives):
        _declare(life, False)
    lives.clear()


def _declare(life: Life, has_work: bool) -> None:
    with contextlib.suppress(InterrexError):  # in a forked child, where no add succeeds either
        life.handle.work_declare(WORK, has_work)


class Watch:
    """The elections that have views of one queue, none of which it keeps alive.

    BullMQ keeps no sign that a queue is closed.
    """

    def __init__(self, queue: Any) -> None:
        self.views: weakref.WeakSet[Any] = weakref.WeakSet()
        self.is_closed = False
        self._queue = queue
        self._fenced: weakref.WeakKeyDictionary[BaseElection, Fenced] = weakref.WeakKeyDictionary()
        self._declared: weakref.WeakSet[Life] = weakref.WeakSet()
        weakref.finalize(queue, _withdraw, self._declared).atexit = False
        self._plain_close = queue.backend.close
        queue.backend.close = self._close

    def fenced_by(self, election: BaseElection) -> Fenced:
        if (known := self._fenced.get(election)) is not None:
            return known
        gate, _ = made = fenced(self._queue, election)
        gate.producer, gate.queue_name = self, getattr(self._queue, "name", None)
        # A partition's owner fences its queue only once it owns the partition.
        if election._life.group_election() is None and election._life not in self._declared:
            self._declared.add(election._life)
            _declare(election._life, True)
        return self._fenced.setdefault(election, made)

    async def _close(self, *args: Any, **options: Any) -> Any:
        self.is_closed = True
        for view in self.views:
            view.closing = True  # a flow producer then adds nothing
        _withdraw(self._declared)
        return await self._plain_close(*args, **options)


def watch_of(queue: Any) -> Watch:
    if (watch := getattr(queue.backend, _WATCH, None)) is None:
        setattr(queue.backend, _WATCH, watch := Watch(queue))
    return watch
