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
    """It has made no progress since it last failed."""
    is_full: bool
    """It is not reading, because of ``max_waiting``."""
    is_stopped: bool = False
    """It cannot continue from its position, and counts as failing."""
    is_hung: bool = False
    """A source that reports progress while idle has been silent for 30 s."""
    lag: float | None = None
    """Seconds behind its source: 0 if it has caught up, and None if the source does not tell."""
    events: int = 0
    """How many events it has stored, on all instances."""
    last_error_position: Position | None = None
    """Of the event that failed, or else the stored one."""
    last_error_cause: str | None = None
    last_error_remedy: str | None = None
    """The command that resolves the error, if that needs an operator."""
