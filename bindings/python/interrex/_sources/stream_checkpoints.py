"""Knows which entries of a Redis Stream the feed has delivered, as stream-checkpoints.js does.

Two primaries can give different entries the same id and count, so an entry's checkpoint is a digest
of its id and fields. Some entries also have their id stored, from which a search can begin. Each
word begins with a tag of its stream.
"""

from __future__ import annotations

import binascii
import hashlib
from collections.abc import Iterable
from dataclasses import dataclass, field

from interrex._feed.checkpoints import CHECKPOINTS, Checkpoints
from interrex._feed.position import Position
from interrex._feed.store import Extent
from interrex._sources.common import bounded
from interrex._sources.stream_position import Entry, is_after

_ID_EVERY = 100
_CACHED_MAX = 200_000  # nearly twice as many as Redis keeps; beyond that, they are read anew


@dataclass(slots=True)
class Delivered:
    """All checkpoints, and the lowest id among them."""

    oldest: str | None = None
    digests: set[str] = field(default_factory=set)

    def include(self, words: list[str]) -> Delivered:
        for word in words:
            if "-" not in word:
                self.digests.add(word)
            elif not self.oldest or is_after(self.oldest, word):
                self.oldest = word
        return self


def digest_of(entry: Entry) -> str:
    """Return 36 bits, without a hyphen."""
    text = b"%b %b" % (entry[0], b" ".join(entry[1]))
    if not text.isascii():
        text = text.decode(errors="replace").encode()  # as Node.js reads it
    return binascii.b2a_base64(hashlib.sha256(text).digest()[:6])[:6].decode()


class StreamCheckpoints:
    def __init__(self, who: str, after: Position | None) -> None:
        self._tag = binascii.b2a_base64(hashlib.sha256(who.encode()).digest())[:3].decode()
        self._checkpoints = CHECKPOINTS.get(Checkpoints())
        self._pending = self._checkpoints.open(self._tag, after)
        self._noted = 0
        # A feed whose workers delete their entries needs them for each page.
        self._cached: Delivered | None = None

    def are_shared(self) -> bool:
        """Whether they include those of another stream, which has the same name."""
        return self._checkpoints.is_shared(self._pending)

    def close(self) -> None:
        self._checkpoints.close(self._pending)

    def seed(self, position: str, entries: Iterable[Entry]) -> str | None:
        """As `note`, for the position at which the call has started."""
        digest = self.note(position, entries)
        self._checkpoints.on_seeded()
        return digest

    def note(self, position: str, entries: Iterable[Entry]) -> str | None:
        """Note the entries that the item at this position completes. Return the last digest."""
        tag, digest, words = self._tag, None, ""
        for entry in entries:
            digest = digest_of(entry)
            if not self._noted % _ID_EVERY:
                words += f"{tag}{entry[0].decode()} "
            words += f"{tag}{digest} "
            self._noted += 1
        self._pending.note(position, words)
        cached = self._cached
        if cached and len(cached.include(self._of_stream(words.split())).digests) > _CACHED_MAX:
            self._cached = None
        return digest

    async def latest(self) -> str | None:
        """Return the digest of the last entry up to the stored position, if it has one."""
        words = await self._read("latest") or await self._read("all")
        return words[-1] if words else None

    async def end_with(self, entry: Entry) -> bool:
        """Whether the feed has last delivered this entry, under whichever name of its stream."""
        words = await self._read_any("latest")
        return bool(words) and words[-1][len(self._tag) :] == digest_of(entry)

    async def all(self) -> Delivered:
        self._cached = self._cached or Delivered().include(await self._read("all"))
        return self._cached

    async def _read(self, extent: Extent) -> list[str]:
        return self._of_stream(await self._read_any(extent))

    async def _read_any(self, extent: Extent) -> list[str]:
        async with bounded("the queue's Redis"):
            return await self._checkpoints.read(extent, self._pending)

    def _of_stream(self, words: list[str]) -> list[str]:
        return [word.removeprefix(self._tag) for word in words if word.startswith(self._tag)]
