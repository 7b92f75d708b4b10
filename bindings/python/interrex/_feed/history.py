"""Keeps a feed that was given no position from beginning in its source's history.

Those events may have had their jobs already.
"""

from __future__ import annotations

from collections.abc import Mapping
from contextvars import ContextVar
from typing import Any

from interrex._feed.item import time_of
from interrex._feed.position import describe
from interrex._feed.state import now_ms
from interrex._feed.stop import FeedStop
from interrex._feed.store import Stored

# Covers the events of a deploy that starts their producer first, and a difference between clocks.
_RECENT_MS = 600_000
SEEK_ADVICE = (
    "If events were handled before, give the position of the last one with --seek POSITION in "
    "place of --reset"
)
RESET_ADVICE = "To start from the beginning, with jobs for all past events"


class History:
    def __init__(self, stored: Stored, requires_position: bool | None) -> None:
        is_open = requires_position is False or not stored.created_at
        self._first_start_ms = None if is_open else int(stored.created_at)

    @property
    def age_ms(self) -> int | None:
        """The time since the feed's first start, which a source can compare on its own clock.

        None if anything may be read.
        """
        return None if self._first_start_ms is None else max(now_ms() - self._first_start_ms, 0)

    def check(self, item: Mapping[str, Any]) -> None:
        """Only the first item that has jobs decides."""
        if self._first_start_ms is None or not item["jobs"]:
            return
        at_ms = time_of(item.get("at"))
        if at_ms is not None and at_ms < self._first_start_ms - _RECENT_MS:
            cause = (
                f"it was given no position, and its first event, at {describe(item['position'])}, "
                f"is over ten minutes older than the feed. {SEEK_ADVICE}"
            )
            raise FeedStop(cause, None, RESET_ADVICE)
        self._first_start_ms = None


HISTORY: ContextVar[History] = ContextVar("for a source that knows what was read before")
