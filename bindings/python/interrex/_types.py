"""The small immutable values that elections hand out: tokens, leaders, members, events, metrics."""

from __future__ import annotations

import os
from dataclasses import dataclass, field
from typing import Any, Literal, NamedTuple, TypeAlias, TypedDict

from interrex._errors import InterrexError

Json: TypeAlias = Any
"""What `json` carries: dict with str keys, list (or tuple), str, int, float, bool, None."""

Pem: TypeAlias = str | bytes | os.PathLike[str]
"""A certificate or key: its PEM text, or the path of a file that has it."""

Audience: TypeAlias = Literal["leader", "followers", "all"] | str
"""For whom a message is; any other text is a member's id."""

Key: TypeAlias = str | int
Partition: TypeAlias = int | str
"""A partition of a group: its number, or its name."""

Role = Literal["stopped", "follower", "candidate", "leader", "draining"]
Guarantee = Literal["none", "kernel", "exclusive", "majority", "term"]
Reason = Literal[
    "resigned",
    "transferred",
    "stopped",
    "expired",
    "cut-off",
    "presence-lost",
    "superseded",
    "record-lost",
    "store-changed",
    "clock-jump",
    "host-stalled",
    "forked",
]
EventKind = Literal[
    "started",
    "elected",
    "draining",
    "defeated",
    "leader",
    "role",
    "members",
    "connected",
    "warning",
    "error",
    "stopped",
    "message",
    "value",
]
GroupEventKind = Literal["assigned", "revoked"]

# What the C module hands out; convert.c writes these tuples.
RawToken: TypeAlias = tuple[int, str]
RawLeader: TypeAlias = tuple[str, str, int]
RawMember: TypeAlias = tuple[str, str, Role, bool, bool, float, bytes | None]
RawVersion: TypeAlias = tuple[int, int]
# the arguments of interrex._errors.error_for
RawError: TypeAlias = tuple[str, str, str | None, str, str | None]
# kind, token, reason, role, previous role, leader, error, and last of a message (from, from leader,
# data), of a value (version, data), of what settled (ticket, version), of the connection a bool,
# of a call (ticket, name, key, from, is nested, data), of its abort or its answer (ticket, data)
RawEvent: TypeAlias = tuple[
    EventKind
    | Literal["login", "settled", "packet", "persist", "call", "aborted", "answered", "overdue"],
    RawToken | None,
    Reason | None,
    Role | None,
    Role | None,
    RawLeader | None,
    RawError | None,
    Any,
]


class Status(NamedTuple):
    """What the core says of an election at one moment, as convert.c writes it."""

    role: Role
    id: str | None
    token: RawToken | None
    remaining: float  # seconds
    leader: RawLeader | None
    guarantee: Guarantee
    connected: bool

    @property
    def term(self) -> int:
        """Of this member's leadership, else of the leader it knows, else 0."""
        if self.token:
            return self.token[0]
        return self.leader[2] if self.leader else 0


class Token(NamedTuple):
    """A fencing token: a resource refuses a lower term after a higher one.

    An equal term with another incarnation must be refused too.
    """

    term: int
    incarnation: str


@dataclass(frozen=True, order=True, slots=True)
class Version:
    """The version of the published value; newer versions compare greater."""

    term: int
    index: int


class Leader(NamedTuple):
    """The leader: its id, label, term and metadata."""

    id: str
    label: str
    term: int
    meta: Json = None

    def __hash__(self) -> int:  # a meta need not be hashable
        return hash((self.id, self.term))


class _HolderPair(NamedTuple):
    id: str
    label: str


class LockHolder(_HolderPair):
    """Who holds a lock. ``label`` is its election's; ``id`` identifies this hold of the lock.

    ``since`` is when it took the lock, in Unix milliseconds, and is not part of the tuple. Only
    ``lock_holder`` sets it, once the lock has been held for about a heartbeat.
    """

    since: int | None = None


class Member(NamedTuple):
    """One row of the member table.

    ``last_seen`` is the seconds since this member last saw it, 0.0 for itself. The leader is seen
    through its renewals, others through reads of the member table, and all through their messages.
    """

    id: str
    label: str
    role: Role
    candidate: bool
    is_self: bool
    last_seen: float
    meta: Json = None

    def __hash__(self) -> int:  # a meta need not be hashable
        return hash(self.id)


class Metrics(TypedDict):
    """Counters since the election was created.

    ``last_round_trip`` is in seconds, and so is ``round_trips``, of all operations together.
    """

    elected: int
    defeated: int
    defeated_by: dict[Reason, int]
    renewals: int
    operations: int
    failures: int
    reconnects: int
    events_dropped: int
    messages_sent: int
    messages_received: int
    messages_dropped: int
    last_round_trip: float
    round_trips: float


@dataclass(frozen=True, slots=True, repr=False)
class Event:
    """Something that happened in an election; fields that do not belong to the kind are None.

    Attributes
    ----------
    kind : str
        ``"started"``, ``"elected"`` (token), ``"draining"`` (token, reason), ``"defeated"``
        (token, reason, leader), ``"leader"`` (leader), ``"role"`` (role, previous),
        ``"members"``, ``"connected"`` (connected), ``"message"`` (data, from_id, from_leader),
        ``"value"`` (version, value), ``"warning"`` and ``"error"`` (error), or ``"stopped"``.
        A group has ``"assigned"`` (partition, token) and ``"revoked"`` (partition, token, reason).
        A warning or an error of a key's task has its ``key`` and ``partition``.
    data, value : Json
        What was sent, or published. Iterators share it: treat it as read-only.
    """

    kind: EventKind | GroupEventKind
    token: Token | None = None
    reason: Reason | None = None
    role: Role | None = None
    previous: Role | None = None
    leader: Leader | None = None
    error: InterrexError | None = None
    data: Json = field(default=None, hash=False)
    from_id: str | None = None
    from_leader: bool | None = None
    version: Version | None = None
    value: Json = field(default=None, hash=False)
    connected: bool | None = None
    partition: Partition | None = None
    key: Key | None = None

    def __repr__(self) -> str:
        told = {name: getattr(self, name) for name in self.__slots__}
        shown = [f"{name}={told[name]!r}" for name in told if told[name] is not None]
        return f"Event({', '.join(shown)})"


WorkKind: TypeAlias = Literal[
    "job", "leader", "feed", "partition", "key", "keys", "call", "scheduler"
]


class FailedWork(NamedTuple):
    """The background work whose error ``on_error`` is given.

    The ``kind`` ``"job"`` is one attempt of a scheduled job, or beat's sending of a task.
    ``"leader"`` is the function of FastAPI's lifespan, or one of ``run`` that has stalled.
    ``"key"`` is a key's task, and ``"keys"`` their listing. ``"call"`` is a handler whose caller
    has stopped waiting, and ``"scheduler"`` is Celery beat or APScheduler itself.

    ``group`` is the name of the `Partitions` that the work belongs to, if any.
    """

    kind: WorkKind
    name: str
    group: str | None = None
