"""What a feed needs of the place that holds its jobs and position. Positions are in stored form."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any, NamedTuple, Protocol

from interrex._feed.item import Jobs
from interrex._types import Token


class Stored(NamedTuple):
    """The answer of core/fence/feed.lua, with "" for what is absent."""

    waiting: int
    stamp: str  # of the last change
    position: str
    election: str
    seek: str = ""  # the number of seeks
    refused: str = ""  # the position of the item that the last write stopped at
    cause: str = ""

    @property
    def seeks(self) -> int:
        return int(self.seek or 0)


class Entry(NamedTuple):
    """An item that is ready to be written."""

    position: str
    jobs: list[Any]
    size: int  # bytes


class Store(Protocol):
    key: str

    async def prepare(self, position: str, jobs: Jobs, token: Token) -> Entry:
        """Serialize an item now, since its source may change it later."""

    async def read(self, token: Token | None = None) -> Stored:
        """With a token, also keep earlier owners out."""

    async def create(self, token: Token) -> Stored: ...

    async def seek(self, position: str, expected: int) -> Stored: ...

    async def write(
        self, entries: Sequence[Entry], stamp: str, expected: str, token: Token
    ) -> Stored:
        """Write if the stored stamp is the expected one; the answer then has ``stamp``."""
