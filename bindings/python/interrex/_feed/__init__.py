"""Feeds from a source into a queue. Pickles name this module, so `FeedStatus` stays here."""

from dataclasses import dataclass

from interrex._feed.position import Position
from interrex._types import Leader


@dataclass(frozen=True, slots=True)
class FeedStatus:
    """What `Feed.status` returns. Times are Unix times in seconds."""

    name: str
    owner: Leader | None
    is_owner: bool
    position: Position | None
    progress_at: float | None
    """When an item was last stored."""
    last_error: str | None
    """It stays after the feed has recovered."""
    last_error_at: float | None
    is_failing: bool
    """It has not recovered from ``last_error``."""
    is_full: bool
    """It is not reading, because of ``max_waiting``."""
