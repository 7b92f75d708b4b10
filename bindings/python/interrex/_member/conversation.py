"""What members tell each other: their meta, messages, the published value.

Here values become bytes for the core, and the core's bytes become values. Bytes that are no JSON
come from a program that is none of ours: they are logged and dropped, never raised. Who may send or
publish is the core's to say.
"""

from __future__ import annotations

from collections import OrderedDict
from typing import NamedTuple, cast

from interrex._common import json_values, option_values
from interrex._common.background import LOGGER
from interrex._errors import error_for
from interrex._interrex import Handle
from interrex._member.requests import Request, Requests
from interrex._types import (
    Event,
    EventKind,
    Json,
    Leader,
    Member,
    RawEvent,
    RawLeader,
    Role,
    Token,
    Version,
)

_COMPLAINTS_KEPT = 64
_PRIORITY_MAX = 1_000_000


class Foreign(NamedTuple):
    """Bytes that are no JSON: what they should have been, of whom, and what is wrong."""

    what: str
    whose: str
    why: str


class Conversation:
    """The meta, the messages and the value of one election."""

    def __init__(self, name: str, handle: Handle, meta: bytes) -> None:
        self.requests = Requests()
        self.is_eligible = True
        self.is_withheld = False  # the candidacy, while the application starts up or shuts down
        self._name = name
        self._handle = handle
        self._meta = meta  # bytes: a copy that nobody can change behind our back
        self._complaints: OrderedDict[Foreign, None] = OrderedDict()

    def meta(self) -> Json:
        return json_values.decode(self._meta) if self._meta else None

    def refresh_members(self) -> Request:
        return Request(f"{self._name}: the member list", self._handle.refresh_members)

    def set_meta(self, value: Json) -> Request:
        data = b"" if value is None else json_values.encode("meta", value)

        def ask() -> int:
            ticket = self._handle.set_meta(data)
            self._meta = data
            return ticket

        return Request(f"{self._name}: the meta", ask)

    def set_priority(self, priority: object) -> Request:
        if not option_values.is_whole(priority) or abs(priority) > _PRIORITY_MAX:
            rule = f"it must be a whole number from {-_PRIORITY_MAX} to {_PRIORITY_MAX}"
            raise option_values.refusal("priority", priority, rule)
        return Request(f"{self._name}: the priority", lambda: self._handle.set_priority(priority))

    def set_eligible(self, eligible: object) -> Request:
        if not isinstance(eligible, bool):
            raise TypeError(f"eligible: True or False was expected, not {eligible!r:.60}")

        def ask() -> int:
            ticket = self._handle.set_eligible(eligible and not self.is_withheld)
            self.is_eligible = eligible
            return ticket

        return Request(f"{self._name}: the change of eligibility", ask)

    def withhold_candidacy(self, is_withheld: bool) -> None:
        """Override `set_eligible` without forgetting it, and without waiting for the store."""
        if is_withheld != self.is_withheld:
            self._handle.set_eligible(self.is_eligible and not is_withheld)
            self.is_withheld = is_withheld

    def send(self, to: object, value: Json) -> Request:
        if not isinstance(to, str):
            raise TypeError(f"to: {to!r} is not 'leader', 'followers', 'all' or a member's id")
        if "\0" in to:
            raise TypeError("to: it contains a zero character")
        data = json_values.encode("message", value)
        return Request(f"{self._name}: the message", lambda: self._handle.send(to, data))

    def publish(self, value: Json, term: int) -> Request:
        data = json_values.encode("value", value)
        return Request(f"{self._name}: the value", lambda: self._handle.publish(data, term))

    def value(self) -> Json:
        published = self._handle.value()
        if published is None:
            return None
        version, data = published
        return self._read("published value", f"version {version[0]}.{version[1]}", data)

    def members(self) -> list[Member]:
        return [self._member(*row) for row in self._handle.members()]

    def introduce(self, leader: RawLeader) -> Leader:
        """Return a leader as the core names it, with what it says of itself."""
        try:
            meta = self._handle.meta_of(leader[0])
            return Leader(*leader, json_values.decode(meta) if meta else None)
        except ValueError:  # members() complains
            return Leader(*leader)

    def event(self, raw: RawEvent) -> Event | Foreign:
        """Give a tuple of the C module, of an event that is the application's, its names."""
        kind, token, reason, role, previous, leader, error, rest = raw
        if reason == "resigned" and self.is_withheld:
            reason = "stopped"  # the application is shutting down, and did not ask to resign
        if kind == "message":
            sender, from_leader, data = rest
            try:
                data = json_values.decode(data)
            except ValueError as why:
                return Foreign("message", f"member {sender}", str(why))
            return Event(kind, data=data, from_id=sender, from_leader=from_leader)
        if kind == "value":
            version, data = Version(*rest[0]), rest[1]
            try:
                data = json_values.decode(data)
            except ValueError as why:
                whose = f"version {version.term}.{version.index}"
                return Foreign("published value", whose, str(why))
            return Event(kind, version=version, value=data)
        return Event(
            kind=cast(EventKind, kind),  # `Life.apply` has taken the others
            token=Token(*token) if token else None,
            reason=reason,
            role=role,
            previous=previous,
            leader=self.introduce(leader) if leader else None,
            error=error_for(*error) if error else None,
            connected=rest,
        )

    def complain(self, foreign: Foreign) -> None:
        """Log it, once for the same trouble with the same one. Hold no lock here."""
        if foreign in self._complaints:
            return
        self._complaints[foreign] = None
        if len(self._complaints) > _COMPLAINTS_KEPT:
            self._complaints.popitem(last=False)
        text = "%s: the %s of %s is dropped: it is not valid JSON: %s"
        LOGGER.warning(text, self._name, *foreign)

    def _member(
        self,
        id: str,
        label: str,
        role: Role,
        candidate: bool,
        is_self: bool,
        last_seen: float,
        meta: bytes | None,
    ) -> Member:
        said = self._read("meta", f"member {id}", meta) if meta else None
        return Member(id, label, role, candidate, is_self, last_seen, said)

    def _read(self, what: str, whose: str, data: bytes) -> Json:
        """Return the value of foreign bytes; None, with a complaint, where they are no JSON."""
        try:
            return json_values.decode(data)
        except ValueError as error:
            self.complain(Foreign(what, whose, str(error)))
            return None
