"""What `interrex.Partitions` and `interrex.aio.Partitions` have in common."""

from __future__ import annotations

import contextlib
import copy
import functools
import re
import threading
import zlib
from collections.abc import Callable, Iterator, Sequence
from typing import Any, ClassVar, Generic, TypeVar

from interrex._common import option_values
from interrex._errors import ConfigError, InterrexError
from interrex._keys.calls import OwnerWork, beginner
from interrex._member.base import BaseElection
from interrex._member.login import Login
from interrex._member.process import Exit
from interrex._member.work import Work
from interrex._partitions.group import Group
from interrex._partitions.scope import PartitionScope
from interrex._problems import Problem, known_problems
from interrex._supervision.supervisor import Host, Policy, Supervisor
from interrex._types import Member, Partition, Token

T = TypeVar("T")
E = TypeVar("E", bound=BaseElection)

_INT_MAX = 2**31 - 1


def _number(value: T) -> T | int:
    """Return the number that a str from the environment holds; anything else as it is."""
    return (
        int(value)
        if isinstance(value, str) and re.fullmatch(r"\s*[0-9]{1,10}\s*", value)
        else value
    )


def _names(partitions: object) -> tuple[str, ...] | None:
    """Return the names of the partitions; None if they are numbered."""
    if option_values.is_whole(partitions) and 0 <= partitions <= _INT_MAX:
        return None
    if not isinstance(partitions, Sequence) or isinstance(partitions, str | bytes):
        rule = "it must be the number of partitions, from 1 to 4096, or a list of their names"
        raise option_values.refusal("partitions", partitions, rule)
    for name in partitions:
        if not isinstance(name, str):
            raise option_values.refusal("partitions", partitions, f"the name {name!r} is not a str")
        option_values.text("partitions", name)
    return tuple(partitions)


def _bytes_of(key: object) -> bytes:
    if option_values.is_whole(key):
        key = str(int(key))
    if isinstance(key, str):
        key = key.encode()
    if not isinstance(key, bytes | bytearray | memoryview):
        raise TypeError(f"key: a str, bytes or an int was expected, not {type(key).__name__}")
    return bytes(key)


def refuse_own_life(election: BaseElection) -> InterrexError:
    return InterrexError(f"{election.name}: a partition starts and stops with its group", "STATE")


class Calls:
    """The assignments for which one `run` has called its handler."""

    def __init__(self, group: Group[Any], progress_timeout: float | None) -> None:
        drain_limit = group.own._life.drain_limit
        self._policy = Policy(progress_timeout=progress_timeout, drain_limit=drain_limit)
        self._group = group
        self._running: dict[int, Supervisor] = {}  # by index
        self._called: dict[int, Token] = {}
        self._postponed: set[int] = set()  # their handlers could not be started
        self._has_warned = threading.Lock()  # taken by the first handler that returns early
        group.keys.forget_ended()
        group.note_handled()
        group.note_ability()

    def is_due(self) -> bool:
        return not self._group.is_active or bool(self._postponed) or any(self._due())

    def take(self) -> list[tuple[int, Any, Token]]:
        """Return the index, election and token of each call to make now."""
        due = [(index, self._group.lend(index), token) for index, _, token in self._due()]
        self._called.update((index, token) for index, _, token in due)
        for index in self._postponed - {index for index, _, _ in due}:
            self._postponed.remove(index)
            self._group.note_working(index, self, True)
        return due

    def scope(self, index: int, election: BaseElection) -> PartitionScope:
        return PartitionScope(election, self._group, index, self._has_warned)

    def begin(self, index: int, host: Host) -> Supervisor:
        supervisor = self._running[index] = Supervisor(self._policy, host)
        return supervisor

    def postpone(self, index: int) -> None:
        """Undo `begin`, and offer the partition to other members until its handler starts."""
        del self._running[index], self._called[index]
        self._postponed.add(index)
        self._group.note_working(index, self, False)

    def end(self, index: int) -> None:
        del self._running[index]
        self._group.ring()

    def _due(self) -> Iterator[tuple[int, Any, Token]]:
        for index, election in self._group.elections.copy().items():
            token = election._handle.leads()
            if token is None or token == self._called.get(index):
                continue
            previous = self._running.get(index)
            if previous is None:
                yield index, election, Token(*token)
            elif not previous.is_hung:
                with contextlib.suppress(RuntimeError):  # no timer starts; the next look checks
                    previous.check()


class BasePartitions(Generic[E]):
    """One member of a group that shares partitions."""

    _own_class: ClassVar[Callable[..., Any]]
    _partition_class: ClassVar[Callable[..., Any]]

    def __init__(
        self, name: str, *, partitions: int | Sequence[str], weight: int = 1, **options: Any
    ) -> None:
        partitions, weight = _number(partitions), _number(weight)
        names = _names(partitions)
        if not option_values.is_whole(weight) or not 0 <= weight <= _INT_MAX:
            raise option_values.refusal(
                "weight", weight, "it must be a whole number from 1 to 1000"
            )
        own: E = type(self)._own_class(name, **{**options, "meta": None})
        count = len(partitions) if isinstance(partitions, Sequence) else partitions
        own._handle.divide(names, count, weight)
        option_values.texts(
            {"name": name, "meta": options.get("meta")}
        )  # fails now rather than later
        shared = {**options, "meta": copy.deepcopy(options.get("meta")), "start_timeout": None}
        shared.setdefault("url", option_values.inherited_url())
        make = functools.partial(type(self)._partition_class, **shared)
        if shared["meta"] is not None:
            make(own.name)  # checks its size
        self._group: Group[E] = Group(own, names or tuple(range(count)), make)
        self._indexes = {partition: i for i, partition in enumerate(self._group.partitions)}
        self._handle = own._handle

    def __del__(self) -> None:
        # Not by `weakref.finalize`, which would keep the group for good where that refers to this
        # object, as through a handler.
        if hasattr(self, "_group") and not Exit.begun:
            self._group.close()

    def __repr__(self) -> str:
        kind = f"{type(self).__module__}.{type(self).__name__}"
        if not hasattr(self, "_group"):
            return f"<{kind}>"
        own = self._group.own
        state = "forked" if own._life.is_forked() else own._life.phase
        owns = f"{len(self._owned())} of {len(self.partitions)}"
        return f"<{kind} {self.name!r} at {own._where} {state}, owns {owns}>"

    @property
    def name(self) -> str:
        """The group's name."""
        return self._group.own.name

    @property
    def partitions(self) -> tuple[Partition, ...]:
        """All partitions: the numbers from 0, or the given names."""
        return self._group.partitions

    @property
    def id(self) -> str | None:
        """The session in the group; None before the first start."""
        return self._group.own.id

    @property
    def connected(self) -> bool:
        """Whether it has joined and is connected to the backend."""
        return self._group.own.connected

    def owned(self) -> list[Partition]:
        """Return the partitions that this member leads now, in the order of `partitions`."""
        self._group.note_handled()
        return self._owned()

    def _owned(self) -> list[Partition]:
        found = sorted(self._group.elections.copy().items())
        return [self.partitions[index] for index, one in found if one._handle.leads()]

    def owns(self, partition: Partition) -> bool:
        """Whether this member leads the partition now; false while it drains.

        Raises
        ------
        ValueError
            The group has no such partition.
        """
        self._group.note_handled()
        election = self._group.elections.get(self._index(partition))
        return election is not None and election._handle.leads() is not None

    def partition_of(self, key: str | bytes | int) -> Partition:
        """Return the partition of a key: the same in every language and release.

        Its index is ``zlib.crc32`` of the key's UTF-8 bytes, modulo the number of partitions. An
        integer counts as its decimal text.
        """
        self._handle.note_key_use()
        return self.partitions[zlib.crc32(_bytes_of(key)) % len(self.partitions)]

    def owner_of(self, key: str | bytes | int) -> Member | None:
        """Return the member that owns a key's partition, or None; it can lag a move by a moment."""
        return next((Member(*row[:-1]) for row in self._handle.owner(_bytes_of(key))), None)

    def election(self, partition: Partition) -> E:
        """Return a partition's election, for its token, ``publish``, ``value`` and fencing.

        It is the same object as long as you hold it, and the group starts and stops it. Its
        ``value`` is current only while this member owns the partition.

        Raises
        ------
        ValueError
            The group has no such partition.
        """
        self._group.own._life.refuse_fork()
        self._group.note_handled()
        return self._lend(self._index(partition))

    def members(self) -> list[Member]:
        """Return the group's members in the order of joining; their roles mean nothing."""
        return [Member(*row[:-1]) for row in self._handle.members()]

    def problems(self) -> list[Problem]:
        """Return what keeps the group's work from getting done. It never waits."""
        return known_problems(self._handle)

    def _lend(self, index: int) -> E:
        return self._group.lend(index)

    def _raise_failure(self) -> None:
        life = self._group.own._life
        if life.has_failed() or self._group.lives == 0:
            raise life.why_stopped()

    def _index(self, partition: object) -> int:
        index = None
        if isinstance(partition, str) or option_values.is_whole(partition):
            index = self._indexes.get(partition)
        if index is None:
            first, last = self.partitions[0], self.partitions[-1]
            raise ValueError(f"{self.name} has no partition {partition!r}: {first!r} to {last!r}")
        return index

    def _is_inside_work(self) -> bool:
        return any(Work.here(election._life) for election in self._group.all())

    def _drained(self) -> Callable[[], bool]:
        """Return a test for the end of the leaderships that are draining now."""
        lives = [one._life for one in self._group.all()[1:] if not one._handle.leads()]
        held = [(life, token) for life in lives if (token := life.token_in_force())]
        return lambda: all(life.is_over(token) for life, token in held)

    def _add_handler(self, name: str, fn: Any, admit: Callable[[Any, OwnerWork], Any]) -> Any:
        own: Any = self._group.own
        result = own._handle_or_decorate(name, fn, beginner(self._group, admit))
        self._group.note_handled()
        return result

    def _check_run(self, fn: object, caller: str = "run") -> None:
        self._group.own._life.refuse_fork()
        if not callable(fn):
            raise TypeError(f"{caller}() takes a function, not {fn!r:.60}")
        if self._group.own._observes:
            text = f"{self.name}: this member only observes (candidate=False), so it owns nothing"
            raise ConfigError(text, "CONFIG")


def wanted_login(group: Group[Any]) -> Login | None:
    """Return one login that answers all elections that have asked for credentials."""
    asking = [election for election in group.all() if election._life.wants_login]
    for election in asking:
        election._life.wants_login = False
    login: Login | None = group.own._login
    return login.of([one._handle for one in asking]) if login and asking else None
