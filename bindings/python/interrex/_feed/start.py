"""Decides whether an owner may read on from the stored position, or has to wait for a seek."""

from __future__ import annotations

import contextlib
import json
import re
from typing import Any

from interrex._errors import InterrexError
from interrex._feed.history import RESET_ADVICE, SEEK_ADVICE
from interrex._feed.position import decode, describe, from_json
from interrex._feed.remedies import Remedies, url_of
from interrex._feed.state import Trouble, now_ms, position_in
from interrex._feed.store import Stored
from interrex._feed.transfer import Parts
from interrex._interrex import now
from interrex._types import Event
from interrex.aio import Election, Leadership

# After an outage a member reconnects within its lease, but at most this long, and then rejoins.
_RECONNECT_MAX_S = 5.0
_REJOIN_S = 0.5


def _can_recheck(stored: Stored) -> bool:
    """Version 0.6 stored every stop of a source.

    No later event can pass for the one at these positions of a stream or an outbox.
    """
    stop = json.loads(stored.stop or "{}")
    is_unique = re.fullmatch(r'"(\d{13}-\d+/\d+|\d+:\d+)"', stored.position) is not None
    return "resumeAt" in stop and not stop.get("advice") and is_unique


class Start:
    def __init__(self, parts: Parts, election: Election, remedies: Remedies) -> None:
        self._store, self._reach, self._report = parts.store, parts.reach, parts.report
        self._election = election
        self._remedies = remedies
        self._requires_position = parts.requires_position
        self._has_seen_outage = False
        self._term = 0
        self._joined_at = 0.0  # when every running instance has had time to join in that term
        election._life.observers.append(self._observe)

    async def find(self, leadership: Leadership) -> Stored | Trouble | float:
        """Read the position, which keeps earlier owners out. A number says when to ask again."""
        known = self._report.state.position
        stored = await self._reach.answer(self._store.read(leadership.token))
        if not stored.stamp:
            is_decided = self._lost() or self._requires_position
            wait = 0.0 if is_decided else await self._until_joined(leadership)
            if trouble := self._lost() or self._required():
                # A position that has just become known may have been stored since the read.
                return trouble if self._report.state.position == known else 0.0
            if wait > 0:
                return wait
            self._report.note(created_ms=now_ms())
            stored = await self._reach.answer(self._store.create(leadership.token))
        if stored.election != self._election.name:
            return self._foreign(stored)
        reason, seeks = self._report.state.stop or ("", -1)
        if seeks == stored.seeks and not stored.stop:
            stored = await self._reach.answer(self._store.stop(reason, seeks))
        if _can_recheck(stored):
            await self._reach.answer(self._store.seek(stored.position, stored.seeks, None))
            return 0.0
        self._report.note_stored(stored, leadership.token.term)
        if stored.stop:
            return self.trouble_of(json.loads(stored.stop), stored.position)
        return stored if stored.position or stored.seeks else self._required() or stored

    def _observe(self, event: Event) -> None:
        self._has_seen_outage |= event.kind == "error"

    async def _until_joined(self, leadership: Leadership) -> float:
        """Only older instances can tell a first start from a Redis that has just lost its data."""
        election = self._election
        # Another store has not lost its members together with the queue's data.
        is_on_redis = url_of(election._dependents.options).lower().startswith(("redis", "valkey"))
        if is_on_redis and self._term != leadership.token.term:
            needed = min(leadership.remaining(), _RECONNECT_MAX_S) + _REJOIN_S
            age = 0.0 if self._has_seen_outage else await self._reach.answer(self._store.age())
            self._term, self._joined_at = leadership.token.term, now() + needed - age
        if (left := self._joined_at - now()) <= 0:
            with contextlib.suppress(InterrexError):
                await election._wait.request(election._conversation.refresh_members(), None)
        return left

    def _lost(self) -> Trouble | None:
        """Only a person knows whether to repeat the whole history or to go on."""
        mark = self._report.memory.gather()
        position = (mark and mark.position) or self._report.state.position
        if not position:
            return None
        self._report.note(position=position, events=mark.events if mark else 0)
        return Trouble(
            "the server has lost its position, and perhaps its waiting jobs. To add those again, "
            "seek to an earlier position, or to the beginning with --reset",
            advice="To continue after the last known position, without the lost jobs",
            remedy=self._remedies.seek(position),
        )

    def _required(self) -> Trouble | None:
        if not self._requires_position:
            return None
        return Trouble(
            f"it requires a position, and has none. {SEEK_ADVICE}",
            advice=RESET_ADVICE,
            remedy=self._remedies.seek(""),
        )

    def _foreign(self, stored: Stored) -> Trouble:
        return Trouble(
            f'"{stored.election}" has stored {describe(decode(stored.position))} under that name '
            "for this queue. If that is another application, rename the feed",
            advice="If the election was renamed, and its old instances have stopped",
            remedy=self._remedies.seek(stored.position, stored.position),
        )

    def trouble_of(self, stop: dict[str, Any], current: str) -> Trouble:
        target = from_json(stop["resumeAt"]) if "resumeAt" in stop else current
        advice = stop.get("advice") or (
            "To accept that and continue"
            if target
            else "To read all that the source has, which repeats the jobs of delivered events"
        )
        remedy = self._remedies.seek(target, current)
        return Trouble(stop["cause"], position_in(stop), advice, remedy)
