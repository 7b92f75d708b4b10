"""Decides whether an item follows the one before it.

Only its jobs tell a redelivered event from another one at the same position.
"""

from __future__ import annotations

import hashlib
import json
import re
from decimal import Decimal
from typing import Literal

from interrex._feed.item import Jobs
from interrex._feed.position import Position

Verdict = Literal["next", "unmoved", "redelivered", "disordered"]

ANY = "*"  # the digest after a seek, which has passed over every event at its position
_encode = json.JSONEncoder(ensure_ascii=False, separators=(",", ":"), default=str).encode
_STRING_OR_FLOAT = re.compile(r'"[^"\\]*(?:\\.[^"\\]*)*"|(-?[0-9]+[.e][0-9e+-]+)')
_INDEX = re.compile("0|[1-9][0-9]{0,9}")
_INDEX_LIMIT = 2**32 - 1


def _text_of(jobs: Jobs) -> str:
    """Other options are left out, because a delay often depends on the clock."""
    return _encode(
        [(it["name"], it.get("data"), (it.get("opts") or {}).get("jobId")) for it in jobs]
    )


def _hashed(text: str) -> str:
    return hashlib.sha256(text.encode(errors="backslashreplace")).hexdigest()[:32]


def _without_zero_fraction(digits: str) -> float:
    return int(number) if (number := float(digits)).is_integer() else number


def _digest_of(text: str) -> str:
    """Stored positions have this digest, so it must not change."""
    return _hashed(_encode(json.loads(text, parse_float=_without_zero_fraction)))


def _float_in_node(found: re.Match[str]) -> str:
    if not found[1]:
        return found[0]
    if 1e-6 <= abs(float(found[1])) < 1e21:
        return format(Decimal(found[1]), "f").removesuffix(".0")
    return found[1].replace("e-0", "e-") if float(found[1]) else "0"


def _object_in_node(pairs: list[tuple[str, object]]) -> dict[str, object]:
    """JavaScript puts the keys that are array indices first, in ascending order."""

    def rank(pair: tuple[str, object]) -> int:
        return min(int(pair[0]), _INDEX_LIMIT) if _INDEX.fullmatch(pair[0]) else _INDEX_LIMIT

    return dict(sorted(pairs, key=rank))


def _digest_in_node(text: str) -> str:
    """Return what Node.js stores for the same jobs, since it may have had the feed before."""
    text = _encode(json.loads(text, object_pairs_hook=_object_in_node))
    return _hashed(_STRING_OR_FLOAT.sub(_float_in_node, text))


class Order:
    def __init__(self, position: Position | None, digest: str) -> None:
        self.position = self._first = position
        self._stored_digest = digest
        self._text: str | None = None  # of the last event; hashed only once for each batch

    @property
    def is_at_start(self) -> bool:
        """Whether no item has followed the feed's creation or its last seek."""
        return self._text is None and self._stored_digest == ANY

    @property
    def digest(self) -> str:
        return self._stored_digest if self._text is None else _digest_of(self._text)

    def follows(self, position: Position) -> bool:
        """Strings have no order, so one goes back only if it is where the source was to start."""
        if self.position is None:
            return True
        if isinstance(position, int) and isinstance(self.position, int):
            return position > self.position
        return position != self._first and str(position) != str(self.position)

    def admit(self, position: Position, jobs: Jobs) -> Verdict:
        if self.follows(position):
            self._text, self.position = _text_of(jobs), position
            return "next"
        if str(position) != str(self.position):
            return "disordered"
        if not jobs:
            return "unmoved"
        # Version 0.5 stored no digest. A second event at this position will differ from this one.
        if not self.digest:
            self._text = _text_of(jobs)
        text, digest = _text_of(jobs), self.digest
        is_same = digest in (ANY, _digest_of(text)) or digest == _digest_in_node(text)
        return "redelivered" if is_same else "disordered"
