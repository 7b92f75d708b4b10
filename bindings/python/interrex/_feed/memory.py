"""How far this instance knows its feed to have got.

That shows when Redis has lost writes; a feed never resumes from it.
"""

from __future__ import annotations

import contextlib
from typing import Any

from interrex._common.json_values import encode
from interrex._errors import InterrexError
from interrex._feed.position import to_json
from interrex._feed.state import position_in
from interrex._feed.store import Mark
from interrex._member.tasks import Tasks
from interrex._types import Json

_META_MAX = 3072  # as IRX_OWN_META_MAX


def _read(value: Json) -> Mark | None:
    match value:
        case {"seeks": int(seeks), "events": int(events)}:
            return Mark(seeks, events, position_in(value))
    return None


def _written(mark: Mark | None) -> Json:
    return mark and {**mark._asdict(), "position": to_json(mark.position)}


def _is_before(mark: Mark, other: Mark) -> bool:
    return (mark.seeks, mark.events) < (other.seeks, other.events)


class Memory:
    def __init__(self, wait: Tasks, key: str, meta: Json) -> None:
        self.mark: Mark | None = None
        # What the owner of the term found stored. A standby that knew more sees the loss by it.
        self._start: Mark | None = None
        self._answers: dict[str, Json] = {}  # to the command, by the ids of its requests
        self._term = 0
        self._is_own = self._is_shared = False
        self._wait = wait
        self._key = key
        self._meta = meta if isinstance(meta, dict) else {}

    def note(self, mark: Mark, term: int) -> Mark | None:
        """Take what this owner has read; return the earlier mark if Redis has gone back from it."""
        known, is_continued = self.mark, self._is_own and term == self._term
        if not is_continued:
            self._start = mark
        self._keep(mark, term, is_own=True)
        if known is None or known.position == mark.position or _is_before(known, mark):
            return None
        # A stored report without counts may lag, so equal counts show a loss only within a term.
        return known if is_continued or _is_before(mark, known) else None

    def adopt(self, report: dict[str, Any]) -> tuple[Mark, Mark] | None:
        """Take an owner's report; return the marks before and after a loss that it reveals."""
        told, known = report.get("memory"), self.mark
        if not isinstance(told, dict):  # a report that version 0.5 stored has only the position
            self._keep(Mark(0, 0, position_in(report)), 0, is_own=False)
            return None
        mark, start, term = _read(told.get("mark")), _read(told.get("start")), told.get("term")
        if mark is None or start is None or not isinstance(term, int):
            return None
        if term < self._term or (term == self._term and self._is_own):
            return None
        is_new_term, self._start = term > self._term, start
        self._keep(mark, term, is_own=False)
        if is_new_term and known and _is_before(start, known) and start.position != known.position:
            return known, start
        return None

    def gather(self) -> Mark | None:
        """Take the latest mark of any member, which writes its metadata again when it rejoins."""
        for member in self._wait.life.conversation.members():
            match member.meta:
                case {"interrexFeed": {"key": self._key, "mark": told}} if mark := _read(told):
                    if self.mark is None or _is_before(self.mark, mark):
                        self.mark = mark
        return self.mark

    def published(self) -> Json:
        start = self._start or self.mark
        return {"term": self._term, "start": _written(start), "mark": _written(self.mark)}

    def share_answers(self, answers: dict[str, Json]) -> None:
        """They go with the mark, because a member's metadata is one value."""
        self._answers = answers
        self.share()

    def share(self) -> None:
        mark = self.mark if self.mark and self.mark.position else None
        if not mark and not self._answers:
            return
        ours = {"key": self._key, "mark": _written(mark), "answers": self._answers}
        # The application's own metadata gives way first, and then the mark, which is shared later.
        choices: list[Json] = [{**self._meta, "interrexFeed": ours}, {"interrexFeed": ours}]
        whole = next((it for it in choices if len(encode("meta", it)) <= _META_MAX), None)
        meta = whole or {"interrexFeed": {**ours, "mark": None}}
        with contextlib.suppress(InterrexError):
            self._wait.ask(self._wait.life.conversation.set_meta(meta))
            self._is_shared = mark is not None and whole is not None

    def _keep(self, mark: Mark, term: int, *, is_own: bool) -> None:
        self.mark, self._term, self._is_own = mark, term, is_own
        if not self._is_shared and mark.position:
            self.share()
