"""Decides what a page of a Redis Stream says about a position, by the rules of stream-position.js.

A trim leaves no trace but in the stream's counters, so a position is ``ID/COUNT``: exactly
``entries-added`` minus COUNT entries must follow ID. A third part is the highest id ahead that had
been deleted before the feed was told to start there.
"""

from __future__ import annotations

import hashlib
import re
from collections.abc import Sequence
from dataclasses import dataclass

from interrex._feed.position import Position
from interrex._feed.stop import FeedStop

ZERO = "0-0"
_PART_MAX = 2**64 - 1
_FORM = re.compile(r"(\d{1,20})(?:-(\d{1,20})(?:/(force)|/(\d{1,15})(?:/(\d+-\d+))?)?)?", re.ASCII)
_TIME_DIGITS = 13
# A seek voids the checkpoints, and an entry that returns without one ends the search.
_NO_REPEAT = (
    "which repeats no job (except those from before a seek or from version 0.7, or if deleted "
    "entries have returned)"
)

Entry = tuple[bytes, list[bytes]]


def rank(entry: str) -> list[int]:
    return [*map(int, entry.split("-"))]


def is_after(one: str, other: str) -> bool:
    return one != ZERO and rank(one) > rank(other)


@dataclass(frozen=True, slots=True)
class Page:
    """The entries after an id, and the stream's counters at the same instant."""

    entries: list[Entry]
    own: Entry | None  # the entry with that id
    is_last: bool  # no entry follows these
    length: int
    added: int  # how many entries were ever added
    first: str  # the lowest id that exists
    last: str  # the highest id that was ever added
    deleted: str  # the highest id that XDEL has removed
    first_fields: Sequence[bytes] = ()
    watched: Entry | None = None  # the entry with the id that the reader watches
    newest: Entry | None = None

    def origin(self) -> str:
        """Return the first id, the number of dropped entries, and a digest if ids can be reused."""
        digest = ""
        if not time_of(self.first):
            text = b" ".join(self.first_fields).decode(errors="replace")  # as Node.js reads it
            digest = hashlib.sha256(text.encode()).hexdigest()[:16]
        return f"{self.first} {self.added - self.length} {digest}" if self.length else ""

    def rewound_origin(self, own: str, kept: int) -> str:
        """Return the origin of a stream that has gone back, with its checkpoint's count."""
        return f"{self.origin()} {own}/{kept}"

    def has_origin(self, origin: str) -> bool | None:
        """Whether the stream is the one with that origin. Trims can leave that open."""
        if not self.length or not (found := re.match(r"(\d+-\d+) (\d+)( \w*)", origin)):
            return None
        if found[1] == self.first:
            return self.origin().endswith(found[3])
        trimmed = self.added - self.length - int(found[2])
        return None if (trimmed > 0 if is_after(self.first, found[1]) else trimmed < 0) else False

    def has_older(self, entry: str) -> bool:
        return self.length > 0 and is_after(entry, self.first)

    def remaining(self, after: str) -> int | None:
        """Return how many entries follow the id, if this page shows that."""
        if self.is_last:
            return len(self.entries)
        return self.length if is_after(self.first, after) else None


@dataclass(slots=True)
class Cursor:
    id: str
    count: int
    deleted: str

    def __str__(self) -> str:
        ahead = f"/{self.deleted}" if is_after(self.deleted, self.id) else ""
        return f"{self.id}/{self.count}{ahead}"


@dataclass(frozen=True, slots=True)
class Start:
    """A position without a count."""

    id: str
    is_forced: bool


def parse(position: Position | None) -> Cursor | Start:
    if position == "$":
        return Start(f"{_PART_MAX}-0", is_forced=True)
    found = _FORM.fullmatch(ZERO if position is None else str(position))
    if not found or max(int(found[1]), int(found[2] or 0)) > _PART_MAX:
        raise ValueError(
            f"the position is {position!r:.80}: it must be an entry's id such as 1700000000000-0, "
            "a time in Unix milliseconds, or $"
        )
    ms, sequence, force, count, deleted = found.groups()
    entry = f"{int(ms)}-{int(sequence or 0)}"
    if count:
        return Cursor(entry, int(count), deleted or ZERO)
    return Start(entry, is_forced=bool(force) or not sequence or entry == ZERO)


def awaits_entry(position: Position | None, page: Page, now: float) -> bool:
    """A forced id from the past must not move back to the end of what may be a wrong stream."""
    own = parse(position).id
    is_past = (time_of(own) or now) < now
    return str(position).endswith("/force") and is_after(own, page.last) and is_past


def kept_count(origin: str, own: str) -> int | None:
    """Return the count in a rewound origin, if it has one for this position."""
    kept = origin.partition(f" {own}/")[2]
    return int(kept) if kept.isdecimal() else None


def recount(cursor: Cursor, page: Page, origin: str) -> None:
    """Take that count once a trim has passed the position, since the losses could cancel out."""
    kept = kept_count(origin, cursor.id)
    if kept is not None and is_after(page.first if page.length else page.last, cursor.id):
        cursor.count = kept


def is_replaced(cursor: Cursor, page: Page, origin: str) -> bool:
    """Whether the stream has reused its ids, since its first entry is another."""
    return not time_of(cursor.id) and page.has_origin(origin) is False


def confirms(start: Cursor | Start, page: Page) -> bool:
    """Whether the page leaves no doubt that the stream has had the entry at the position."""
    if isinstance(start, Start) and start.is_forced:
        return True
    own, is_accepted = start.id, isinstance(start, Start) or page.deleted == start.deleted
    is_deleted = page.deleted == own or (is_after(page.deleted, own) and is_accepted)
    if is_after(own, page.last) or (page.has_older(own) and not page.own and not is_deleted):
        return False
    found = page.remaining(own) or len(page.entries)
    return isinstance(start, Start) or found <= page.added - start.count


def unconfirmed(who: str, start: Cursor | Start, page: Page, origin: str, kept: int) -> FeedStop:
    """Return the stop for a stream that confirms no checkpoint, and has `kept` entries so far."""
    own, count = start.id, start.count if isinstance(start, Cursor) else 0
    cause = f"{who} was deleted or replaced, or has gone back: it does not continue from {own}"
    may_regrow = not time_of(own) and is_after(own, page.last)
    # Without older entries, further trims would make the counts agree for a moment.
    may_be_hidden = kept > 0 and (may_regrow or (not page.has_older(own) and kept < count))
    if not time_of(own) and count and not (page.has_older(own) and page.has_origin(origin)):
        return FeedStop(cause, None, may_be_hidden=may_be_hidden)
    return _of_other_copy(cause, page.last if may_regrow else own, may_be_hidden=may_be_hidden)


def _of_other_copy(cause: str, end: str, *, may_be_hidden: bool = False) -> FeedStop:
    advice = "If it is the wrong database, correct that. "
    advice += f"To skip its entries up to {end}, even those without a job, {_NO_REPEAT}"
    return FeedStop(cause, f"{end}/force", advice, may_be_hidden=may_be_hidden)


def check_gap(who: str, start: Cursor | Start, page: Page) -> None:
    """Raise the stop if unread entries are gone."""
    if isinstance(start, Start) and start.is_forced:
        return
    own = start.id

    def lost(problem: str) -> FeedStop:
        return FeedStop(
            f"{who} {problem}. Entries that are trimmed while the feed is stopped are lost too",
            f"{own}/force",
            f"To skip the lost entries, {_NO_REPEAT}",
        )

    if isinstance(start, Cursor):
        due, found = page.added - start.count, page.remaining(own)
        if found is not None and found < due:
            loss = f"has lost {due - found} of its unread entries to a trim or XDEL"
            # Neither has left a trace, so the entries may just as well stand before the position.
            if (page.own or page.has_older(own)) and not is_after(page.deleted, own):
                cause = f"{who} {loss}, or is another copy that has them before {own}"
                raise _of_other_copy(cause, own)
            raise lost(loss)
    elif not page.own and not page.has_older(own) and page.last != own:
        raise lost(f"no longer has the entry {own}, so entries after it may have been trimmed too")
    accepted = start.deleted if isinstance(start, Cursor) else ZERO
    if is_after(page.deleted, own) and page.deleted != accepted:
        raise lost(f"has lost its unread entry {page.deleted} to XDEL")


def time_of(entry: str) -> float | None:
    """Return the Unix time in an id, unless the application numbers its entries in another way."""
    return int(entry[:_TIME_DIGITS]) / 1000 if entry.find("-") == _TIME_DIGITS else None
