"""Carries the checkpoints of a feed's streams to the queue's Redis, and back.

A checkpoint says that an event has its jobs, so it must be stored with the item of its position,
and never earlier. Only the source interprets them.
"""

from __future__ import annotations

import collections
import re
from contextvars import ContextVar

from interrex._feed.position import Position
from interrex._feed.store import Extent, Store

# An application that wraps or merges streams has their positions within its own.
_ID_AND_COUNT = re.compile(r"\d+-\d+/\d+")
_ITEMS_MAX = 10_000  # more than can be on their way to Redis
_BYTES_MAX = 1_100_000  # more than Redis keeps, so cutting them leaves no hole there

_Pending = collections.OrderedDict[Position, str]


def _compact(pending: _Pending) -> None:
    """Join the older half, as the application leaves their items out."""
    older = [pending.popitem(last=False) for _ in range(_ITEMS_MAX // 2)]
    last, words = older[-1][0], "".join(more for _, more in older)
    pending[last] = words[-_BYTES_MAX:].partition(" ")[2] if len(words) > _BYTES_MAX else words
    pending.move_to_end(last, last=False)


class Checkpoints:
    """Without a store, they last for one call of the source."""

    def __init__(self, store: Store | None = None) -> None:
        self.are_stored = store is not None
        self._store = store
        # By stream and position, those whose item the feed has not taken yet.
        self._pending: dict[str, _Pending] = collections.defaultdict(collections.OrderedDict)
        # The latest that it has taken, which Redis may still lack.
        self._taken: collections.deque[str] = collections.deque(maxlen=_ITEMS_MAX)

    def note(self, stream: str, position: str, words: str) -> None:
        """Keep these words, each of which is followed by a space."""
        pending = self._pending[stream]
        pending[position if position.count("/") == 1 else position.rpartition("/")[0]] = words
        if len(pending) == _ITEMS_MAX:
            _compact(pending)

    def take(self, position: Position) -> str:
        """Return an item's words, with those of earlier items that the application has left out."""
        words = ""
        for pending in self._pending.values():
            for last in (
                (position,) if position in pending else _ID_AND_COUNT.findall(str(position))
            ):
                while last in pending:
                    words += pending.popitem(last=False)[1]
        if words:
            self._taken.append(words)
        return words

    async def read(self, extent: Extent) -> list[str]:
        """Return the words, oldest first."""
        own = "".join([*self._taken, *("".join(it.values()) for it in self._pending.values())])
        stored = await self._store.checkpoints(extent) if self._store else ""
        return (stored + own).split()


CHECKPOINTS: ContextVar[Checkpoints] = ContextVar("the checkpoints of the running source")
