"""The error that stops a feed on every instance until a seek, since a restart could pass events."""

from __future__ import annotations

from types import EllipsisType

from interrex._errors import InterrexError
from interrex._feed.position import Position


class FeedStop(InterrexError):
    """The message is the cause, to which the feed adds a command that seeks to ``resume_at``.

    None is the beginning, and the default is the stored position.
    """

    def __init__(self, message: str, resume_at: Position | EllipsisType | None = ...) -> None:
        super().__init__(message, "STATE")
        self.resume_at = resume_at
