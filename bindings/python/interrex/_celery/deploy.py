"""Which beat leads while each has an entry that the other lacks.

The core calls that a conflict, since it cannot tell which of the two will stay. A plain beat has
the schedule of its latest start, so here the beat that started later leads.
"""

from __future__ import annotations

import enum
from collections.abc import Set
from typing import Any

from interrex._celery.ledger import LOGGER
from interrex._celery.queues import Queues
from interrex._interrex import now
from interrex._types import Leader

_KEY = "celery_started"
_CELERYS_OWN = {"celery.backend_cleanup"}
_DEPLOY_S = 15 * 60  # a difference that lasts longer is a conflict


class Release(enum.Enum):
    """How a beat's release compares with the leader's."""

    UNORDERED = enum.auto()  # the core's rules apply
    NEWER = enum.auto()
    OLDER = enum.auto()


class Deploy:
    """Orders beats by their starts. The member table's order would not outlast a store's data."""

    def __init__(self, queues: Queues) -> None:
        self._queues = queues
        self._started: float | None = None  # as published
        self._older_since: float | None = None
        self._has_warned = False

    def added_to(self, meta: Any, started: float) -> Any:
        """Return the metadata with this beat's start, if it has room for a key."""
        if not isinstance(meta, dict):
            return meta
        self._started = started
        return {**meta, _KEY: self._started}

    def compare(self, leader: Leader, own: Set[str], theirs: Set[str]) -> Release:
        release = self._order(leader, own, theirs)
        if release is not Release.OLDER:
            self.forget()
            return release
        self._older_since = self._older_since or now()
        return release if now() - self._older_since < _DEPLOY_S else Release.UNORDERED

    def forget(self) -> None:
        self._older_since, self._has_warned = None, False

    def warn(self, leader: Leader, names: Set[str]) -> None:
        """Say once which entries of this beat are left out."""
        if not self._has_warned:
            self._has_warned = True
            text = "beat: %s started later, so its schedule applies, which lacks %s. Unless this "
            text += "is a deploy, give each schedule its own interrex_name"
            LOGGER.warning(text, leader.label, ", ".join(sorted(names)))

    def _order(self, leader: Leader, own: Set[str], theirs: Set[str]) -> Release:
        if own <= theirs or theirs <= own or not isinstance(leader.meta, dict):
            return Release.UNORDERED
        # Another application or environment must not displace the one that is running.
        if not (own & theirs) - _CELERYS_OWN or not self._queues.are_those_of(leader):
            return Release.UNORDERED
        started = leader.meta.get(_KEY)
        if self._started is None or not isinstance(started, int | float):
            return Release.UNORDERED
        return Release.NEWER if self._started > started else Release.OLDER
