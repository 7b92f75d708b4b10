"""What a feed needs of the place that holds its jobs and position. Positions are in stored form."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any, Literal, NamedTuple, Protocol

from interrex._feed.item import Jobs
from interrex._types import Token

Extent = Literal["latest", "all"]


class Stored(NamedTuple):
    """The answer of core/fence/feed.lua, with "" for what is absent."""

    waiting: int
    stamp: str  # of the last change
    position: str
    election: str
    seek: str = ""  # the number of seeks
    refused: str = ""  # the position of the item that the last write stopped at
    cause: str = ""
    counted: str = ""  # the number of items that have moved the position
    digest: str = ""  # of the jobs of the event at the position; "*" after a seek
    stop: str = ""  # why it waits for a seek: JSON with a cause, and a position or resumeAt
    starts: str = ""  # how many of the counted items only gave a starting position
    untaken_at: str = ""  # since when no worker has taken the jobs that are due, in Unix ms
    created_at: str = ""  # the first start in Unix ms, until a job or a seek

    @property
    def events(self) -> int:
        return int(self.counted or 0)

    @property
    def seeks(self) -> int:
        return int(self.seek or 0)

    @property
    def untaken_ms(self) -> int | None:
        return int(self.untaken_at) if self.untaken_at else None


class Entry(NamedTuple):
    """An item that is ready to be written."""

    position: str
    jobs: list[Any]
    size: int  # bytes
    is_start: bool = False  # it only gives a starting position, and is no event
    checkpoints: str = ""


class Batch(NamedTuple):
    entries: Sequence[Entry]
    digest: str
    stop: str  # stored together with the entries, unless it is empty


class Mark(NamedTuple):
    """Orders the stored states of a feed, also where its positions have no order."""

    seeks: int
    events: int
    position: str


class Store(Protocol):
    key: str
    batch_max: int  # items or jobs of one write

    async def prepare(self, position: str, jobs: Jobs, token: Token) -> Entry:
        """Serialize an item now, since its source may change it later."""

    async def read(self, token: Token | None = None) -> Stored:
        """With a token, also keep earlier owners out."""

    async def create(self, token: Token) -> Stored: ...

    async def seek(
        self, position: str, expected: int, known: Mark | None, origin: str | None = None
    ) -> Stored:
        """Do nothing if the number of seeks is no longer ``expected``; so does `stop`.

        Nor if an ``origin`` is given, and the stored position is another.
        """

    async def stop(self, reason: str, expected: int, token: Token | None = None) -> Stored: ...

    async def unfence(self) -> Stored: ...

    async def release(self) -> None:
        """Close what was opened for an owner."""

    async def age(self) -> float:
        """Return for how many seconds the server has kept its data at least."""

    async def checkpoints(self, extent: Extent) -> str:
        """Return the words that were stored with the entries up to the position, oldest first."""

    async def write(self, batch: Batch, stamp: str, expected: str, token: Token) -> Stored:
        """Write if the stored stamp is the expected one; the answer then has ``stamp``."""
