"""Detects beats that share an election but send to different queues, as two environments may.

Only the leader's queues would get tasks. The settings that keep queues apart cannot become part of
the election's name or keys, because running beats would then be in another election than upgraded
ones. So each beat puts them in its metadata, and a standby compares them with the leader's.
"""

from __future__ import annotations

from typing import Any

from celery.utils.log import get_logger

from interrex._celery.broker import connection_of
from interrex._types import Leader

LOGGER = get_logger("celery.beat")

_KEY = "celery_queues"
_PREFIXES = ("global_keyprefix", "queue_name_prefix")  # of kombu's Redis and cloud transports


def is_of_a_beat(meta: object) -> bool:
    return isinstance(meta, dict) and _KEY in meta


class Queues:
    """The settings that select this beat's queues within its broker."""

    def __init__(self, app: Any) -> None:
        connection = connection_of(app)
        settings = {name: connection.transport_options.get(name) for name in _PREFIXES}
        virtual_host = str(connection.virtual_host or "").strip("/")
        settings["virtual_host"] = None if virtual_host == "0" else virtual_host  # Redis's default
        self._own = {name: str(value) for name, value in settings.items() if value}
        self._reported: object = None

    def added_to(self, meta: Any) -> Any:
        """Return the application's metadata with the settings, if it has room for a key."""
        return {**(meta or {}), _KEY: self._own} if isinstance(meta, dict | None) else meta

    def are_those_of(self, leader: Leader) -> bool:
        return isinstance(leader.meta, dict) and leader.meta.get(_KEY) == self._own

    def compare(self, election: str, leader: Leader) -> None:
        """Log, once, that the leader sends elsewhere, if its metadata has room for its settings."""
        theirs = leader.meta.get(_KEY) if isinstance(leader.meta, dict) else None
        if theirs is None:
            return
        if theirs not in (self._own, self._reported):
            LOGGER.error(
                "%s: this beat's tasks are not sent: it uses %s, but the leader, %s, uses %s. "
                "Give each environment its own interrex_name",
                election,
                _describe(self._own),
                leader.label,
                _describe(theirs),
            )
        self._reported = theirs


def _describe(settings: object) -> str:
    if isinstance(settings, dict) and settings:
        return " and ".join(f"{name} {value!r}" for name, value in settings.items())
    return "the broker's default queues"
