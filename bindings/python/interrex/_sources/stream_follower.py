"""Keeps the place of one call of `redis_stream`, as stream-follower.js does.

It continues after the newest checkpoint that the stream confirms, and otherwise stops, so it never
passes an entry that has no job.
"""

from __future__ import annotations

import functools
import itertools
import re
from collections.abc import Callable
from typing import NamedTuple

from interrex._feed.position import Position
from interrex._feed.state import now_ms
from interrex._feed.stop import PROGRESS_TIMEOUT, REPORT, FeedStop
from interrex._sources import stream_position as rules
from interrex._sources.common import IDLE_S, report_caught_up
from interrex._sources.stream_checkpoints import StreamCheckpoints, digest_of
from interrex._sources.stream_position import ZERO, Cursor, Entry, Page, Start
from interrex._sources.stream_reader import StreamReader

# A new entry ends a wait at once, so an idle stream needs few. A page shows that it was replaced.
_WAIT_MAX_S = 8.0
_WAITS_PER_PAGE_MAX = 4


class _Found(NamedTuple):
    cursor: Cursor
    digest: str
    page: Page


class StreamFollower:
    def __init__(self, reader: StreamReader, after: Position | None) -> None:
        self.cursor = Cursor(ZERO, 0, ZERO)
        self._reader = reader
        self._empty_pages = 0
        self._after = after
        self._checkpoints = StreamCheckpoints(reader.who, after)
        self._report = REPORT.get(None)
        self._origin = self._report.state.origin if self._report else ""
        self._digest: str | None = None  # of the entry at the cursor, if that is known
        self._position = ""  # of the last item
        self._counted = 0, ""  # the count and digest of the entry that the reader watches
        counted = self._report.state.counted if self._report else ""
        found = re.fullmatch(r"(\d+-\d+)/(\d+) (\S+) (.*)", counted)
        if found and found[4] == reader.who:
            reader.watched, self._counted = found[1], (int(found[2]), found[3])

    async def open(self, start: Cursor | Start) -> tuple[Page, str | None]:
        """Return the first page, and a position to be stored although no entry follows it."""
        self._digest = await self._checkpoints.latest()
        page = await self._reader.page(start.id)
        while rules.awaits_entry(self._after, page, now_ms() / 1000):
            await self._wait(start.id)
            page = await self._reader.page(start.id)
        self.cursor = start if isinstance(start, Cursor) else await self._locate(start, page)
        has_count = self.cursor is start
        self._position = str(self._after if has_count else self.cursor)
        if await self._ends_elsewhere(page):
            self._digest = None
        if not self._digest:
            await self._seed(start, page)
        if has_count:
            page = await self.check(page)
        else:
            self._accept(page)
        # Without a stored count, a trim before the next start could not be judged.
        return page, None if has_count or page.entries else self._position

    def close(self) -> None:
        self._checkpoints.close()

    def pass_over(self, entry: Entry) -> str:
        """Move on to the next entry of a checked page, and return its position."""
        self._empty_pages = 0
        self.cursor.id = entry[0].decode()
        self.cursor.count += 1
        position = str(self.cursor)
        # A stream that has gone back can reuse an id and its count, and a feed refuses a position
        # that repeats.
        while position in (self._position, self._after):
            position = position.replace("/", "/0", 1)
        self._position, self._digest = position, self._checkpoints.note(position, entry)
        return position

    async def check(self, page: Page) -> Page:
        """Return a page that continues from the cursor, which may have gone back."""
        if not await self._is_confirmed(page):
            page = await self._recover(page)
        rules.check_gap(self._reader.who, self.cursor, page)
        self._report_loss(page)
        self._accept(page)
        return page

    async def await_news(self) -> None:
        """After an empty page, return when the next one is worth reading."""
        self._empty_pages += 1
        idle_s = 2 ** min(self._empty_pages - 1, 10) * IDLE_S
        seconds = max(min(idle_s, _WAIT_MAX_S, PROGRESS_TIMEOUT.get() / 3), IDLE_S)
        for _ in range(_WAITS_PER_PAGE_MAX if idle_s > _WAIT_MAX_S else 1):
            if await self._wait(self.cursor.id, seconds):
                return

    async def _wait(self, after: str, seconds: float = IDLE_S) -> bool:
        report_caught_up()
        return await self._reader.wait(after, seconds)

    async def _ends_elsewhere(self, page: Page) -> bool:
        """Whether the latest checkpoint is not the position's, though nothing has gone back.

        Those of merged streams can lag or be another stream's, and a key that has its former name
        again finds those from before it was renamed.
        """
        if not self._digest or await self._is_confirmed(page):
            return False
        if self._checkpoints.are_shared():
            return True
        own = page.own
        if own and digest_of(own) != self._digest and await self._checkpoints.end_with(own):
            return True
        delivered = await self._checkpoints.all()
        since = delivered.oldest
        found = await self._search(since, delivered.has_digest_of) if since else None
        return bool(found and found.digest == self._digest and found.cursor.id != self.cursor.id)

    async def _locate(self, start: Start, page: Page) -> Cursor:
        """Give a position its count."""
        if not rules.confirms(start, page):
            raise await self._unconfirmed(start, page)
        rules.check_gap(self._reader.who, start, page)
        count = await self._count_up_to(start.id, page)
        return Cursor(start.id if page.entries else page.last, count, page.deleted)

    async def _seed(self, start: Cursor | Start, page: Page) -> None:
        """After a seek or an upgrade, make the entries before the position its checkpoints.

        The stream must confirm the position, or be as it was when version 0.7 found it to have
        gone back.
        """
        own = self.cursor.id
        if not page.own and not page.has_older(own):
            return
        if isinstance(start, Cursor) and not await self._is_confirmed(page):
            kept = rules.kept_count(self._origin, own)
            if kept is None or kept != await self._count_up_to(own, page):
                return
        self._digest = await self._checkpoints.seed(self._position, self._reader.before(own))

    async def _is_confirmed(self, page: Page) -> bool:
        rules.recount(self.cursor, page, self._origin)
        if not rules.confirms(self.cursor, page) or await self._is_replaced(page):
            return False
        if not self._digest:
            return True
        if page.own:
            return digest_of(page.own) == self._digest
        return await self._neighbours_agree(page)

    async def _neighbours_agree(self, page: Page) -> bool:
        """Whether the entry before the cursor has a job, and the next one has none.

        Another copy that lacks the cursor's entry can have the same counts.
        """
        own = self.cursor.id
        earlier = await self._reader.up_to(own.encode(), 1) if page.has_older(own) else []
        if not page.entries and not earlier:
            return True
        delivered = await self._checkpoints.all()
        if page.entries and delivered.has(page.entries[0], own):
            return False
        if not earlier or delivered.has(earlier[-1], own):
            return True
        return rules.is_after(delivered.oldest or own, earlier[-1][0].decode())

    async def _is_replaced(self, page: Page) -> bool:
        """Differently trimmed copies have other origins too, but begin with a delivered entry."""
        if not rules.is_replaced(self.cursor, page, self._origin):
            return False
        first = page.first.encode(), [*page.first_fields]
        return not (await self._checkpoints.all()).has(first, self.cursor.id)

    async def _recover(self, page: Page) -> Page:
        """Keep the cursor until a new entry comes, so nothing repeats if the lost ones return."""
        own, last, delivered = self.cursor.id, None, await self._checkpoints.all()
        is_delivered = functools.partial(delivered.has, cursor=own)
        while not await self._is_confirmed(page):
            found = None
            for since in () if await self._is_replaced(page) else (last, delivered.oldest):
                found = found or (await self._search(since, is_delivered) if since else None)
            if not found:
                raise await self._unconfirmed(self.cursor, page)
            rules.check_gap(self._reader.who, found.cursor, found.page)
            if not last and found.cursor.id != own:
                self._report_rewind(found.cursor)
            self._report_loss(found.page)
            if found.page.entries or found.cursor.id == own:
                if rules.is_after(own, found.cursor.id):
                    self._checkpoints.leave(own)
                self.cursor, self._digest = found.cursor, found.digest
                return found.page
            self._origin, last = page.rewound_origin(own, found.cursor.count), found.cursor.id
            if report := self._report:
                report.note(origin=self._origin, rewound_ms=report.state.rewound_ms or now_ms())
            await self._wait(last)
            page = await self._reader.page(own)
        return page

    async def _search(self, since: str, is_delivered: Callable[[Entry], bool]) -> _Found | None:
        """Find the end of the unbroken run of delivered entries that begins at an id."""
        last = since
        while True:
            page = await self._reader.page(last)
            digest = digest_of(page.own) if page.own else None
            if not (is_delivered(page.own) if page.own else last == since):
                return None
            known = list(itertools.takewhile(is_delivered, page.entries))
            if not known:
                break
            last = known[-1][0].decode()
        if not digest:
            return None
        # An entry that was deleted after the cursor had no job.
        is_unread = rules.is_after(page.deleted, self.cursor.id)
        deleted = self.cursor.deleted if is_unread else page.deleted
        return _Found(Cursor(last, await self._count_up_to(last, page), deleted), digest, page)

    async def _unconfirmed(self, start: Cursor | Start, page: Page) -> FeedStop:
        kept = await self._count_up_to(start.id, page)
        return rules.unconfirmed(self._reader.who, start, page, self._origin, kept)

    async def _count_up_to(self, entry: str, page: Page) -> int:
        remaining = page.remaining(entry)
        return page.added - (await self._reader.count(page) if remaining is None else remaining)

    def _report_rewind(self, found: Cursor) -> None:
        count = self.cursor.count - found.count
        if self._report:
            self._report.note_warning(
                f"{self._reader.who} has gone back to {found.id}, as in a failover. It has lost "
                f"{count if count > 0 else 'the'} entries up to {self.cursor.id}, which have their "
                "jobs, and any later ones that the feed had not read. The feed continues by "
                "itself. It repeats no job, except those from before a seek or from version 0.7, "
                "or if deleted entries have returned"
            )

    def _report_loss(self, page: Page) -> None:
        watched, self._reader.watched = self._reader.watched, None
        count, digest = self._counted
        if not self._report or not watched or count <= self.cursor.count:
            return
        if not page.watched or digest_of(page.watched) != digest:
            self._report.note(source_lost_ms=now_ms(), counted="")
            self._report.note_warning(
                f"{self._reader.who} has lost entries up to {watched} that the feed had counted "
                "and not delivered, so they get no job. They are among the "
                f"{count - self.cursor.count} that followed {self.cursor.id}"
            )

    def _accept(self, page: Page) -> None:
        ahead = page.newest if page.entries else None
        watched, digest = (ahead[0].decode(), digest_of(ahead)) if ahead else (None, "")
        self._reader.watched, self._counted = watched, (page.added, digest)
        self._origin = page.origin()
        if self._report:
            is_own = ahead and not self._checkpoints.are_shared()
            counted = f"{watched}/{page.added} {digest} {self._reader.who}" if is_own else ""
            self._report.note(origin=self._origin, counted=counted, rewound_ms=None)
