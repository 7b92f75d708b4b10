"""Has a member with an open fenced queue warned if the leader has none, or has them elsewhere."""

from __future__ import annotations

import contextlib
import functools
import weakref
from collections.abc import Callable
from typing import TYPE_CHECKING, Any

from interrex._errors import InterrexError
from interrex._member.base import BaseElection
from interrex._queue.health import WORK
from interrex._queue.postgres import is_postgres
from interrex._queue.prefixes import Prefixes, watch_prefix

if TYPE_CHECKING:
    from interrex._interrex import Handle

_WATCH = "_interrex_watch"


def _declare(handle: Handle, has_work: bool) -> None:
    with contextlib.suppress(InterrexError):  # in a forked child, where no add succeeds either
        handle.work_declare(WORK, has_work)


class Watch:
    """The elections that have views of one queue. BullMQ keeps no sign that it is closed."""

    def __init__(self, queue: Any) -> None:
        self.views: weakref.WeakSet[Any] = weakref.WeakSet()
        self.is_closed = False
        self._queue = queue
        self._before_add: weakref.WeakKeyDictionary[object, Callable[[], None]]
        self._before_add = weakref.WeakKeyDictionary()
        self._watchers: list[Prefixes] = []
        self._withdrawals: list[Callable[[], object]] = []
        self._plain_close = queue.backend.close
        queue.backend.close = self._close

    def add(self, election: BaseElection) -> Callable[[], None]:
        """Return a hook for each add."""
        life = election._life
        if life not in self._before_add:
            self._before_add[life] = self._watch_prefix(election)
            # A partition's owner fences its queue only once it owns the partition.
            if life.group_election() is None:
                _declare(life.handle, True)
                withdraw = weakref.finalize(self._queue, _declare, life.handle, False)
                withdraw.atexit = False
                self._withdrawals.append(withdraw)
        return self._before_add[life]

    def _watch_prefix(self, election: BaseElection) -> Callable[[], None]:
        if is_postgres(self._queue):
            return lambda: None
        watcher, use = watch_prefix(election, self._queue)
        self._watchers.append(watcher)
        return functools.partial(watcher.before_add, use)

    async def _close(self, *args: Any, **options: Any) -> Any:
        self.is_closed = True
        for view in self.views:
            view.closing = True  # a flow producer then adds nothing
        for withdraw in self._withdrawals:
            withdraw()
        for watcher in self._watchers:
            await watcher.discard(self._queue)
        return await self._plain_close(*args, **options)


def watch_of(queue: Any) -> Watch:
    watch: Watch = getattr(queue.backend, _WATCH, None) or Watch(queue)
    setattr(queue.backend, _WATCH, watch)
    return watch
