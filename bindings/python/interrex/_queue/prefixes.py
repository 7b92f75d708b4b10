"""Warns a member whose queue no leader feeds, as when environments differ only in the prefix.

A leader sets one flag for each of its prefixes, and then one that says that it has done so. Only
that last flag without the member's own prefix is a mismatch: a leader that has not set its flags
causes no warning. Commands are sent only after the leader or the members have changed.

A flag is a script that does nothing. The script cache is the only state that all clients of a
server share, whatever their prefix, database and key permissions. Node sets and reads the same
flags, so their text must never change.
"""

from __future__ import annotations

import asyncio
import contextlib
import hashlib
import weakref
from collections import Counter
from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass
from typing import Any, Literal, NamedTuple

from interrex._common.background import LOGGER
from interrex._common.weak import weak_ref
from interrex._member.base import BaseElection
from interrex._member.threads import Threads
from interrex._types import Event, Leader, Member

# The pauses between the rounds that follow a change. A leader takes about one `timeout` to see a
# new member.
_DELAYS_S = (1, 1, 1, 2, 4, 8, 16, 32, 64)
_POLL_S = 1.0
# Flags stay until Redis restarts. A leader with more prefixes than this sets one flag for all.
_PLACES_MAX = 16
_ANY_PLACE = "*"
# It takes several rounds, because the leader may be about to fence the same queue.
_MISMATCHES = 3
_CHANGES = frozenset({"leader", "elected", "connected", "members"})
_WATCHER = "_interrex_prefixes"

_Verdict = Literal["unknown", "decided", "mismatch"]


class _Place(NamedTuple):
    database: int
    prefix: str

    def __str__(self) -> str:
        return f"{self.database} {self.prefix}"


@dataclass
class _Use:
    """The names of the elections that fence a queue, and the queue's loop, once that is known."""

    elections: frozenset[str]
    loop: asyncio.AbstractEventLoop | None


def _running_loop() -> asyncio.AbstractEventLoop | None:
    try:
        return asyncio.get_running_loop()
    except RuntimeError:
        return None


def _sha1(text: str) -> str:
    return hashlib.sha1(text.encode(), usedforsecurity=False).hexdigest()


def _script_of(flag: str) -> str:
    return f"return 1 -- interrex {_sha1(flag)}"


async def _set_flag(client: Any, flag: str) -> None:
    on_cluster = {"target_nodes": client.PRIMARIES} if hasattr(client, "PRIMARIES") else {}
    await client.execute_command("EVAL", _script_of(flag), 0, **on_cluster)


async def _has_flag(client: Any, flag: str) -> bool:
    try:
        await client.evalsha(_sha1(_script_of(flag)), 0)
    except Exception as error:
        if type(error).__name__ != "NoScriptError":  # BullMQ brings redis-py; this module does not
            raise
        return False
    return True


class Prefixes:
    """Compares the queues of one member with the leader's, on the loop that uses them."""

    def __init__(self, election: BaseElection, *, is_group: bool) -> None:
        self._election = weak_ref(election)
        self._is_group = is_group
        # The partitions have their own prefixes, as tenants may, so other members have others.
        self._is_per_partition = False
        self._queues: weakref.WeakKeyDictionary[Any, _Use] = weakref.WeakKeyDictionary()
        self._loop: asyncio.AbstractEventLoop | None = None
        self._timer: asyncio.TimerHandle | None = None
        self._task: asyncio.Task[None] | None = None
        self._poller: asyncio.TimerHandle | None = None
        self._round = 0
        self._mismatches: dict[str, Counter[_Place]] = {}  # by feeder; the maximum: it is decided
        election._life.observers.append(self._observe)

    def add(self, queue: Any, election: str) -> _Use:
        use = self._queues.setdefault(queue, _Use(frozenset(), _running_loop()))
        use.elections |= {election}
        self._changed()
        return use

    async def discard(self, queue: Any) -> None:
        """Leave a queue alone from now on: redis-py would reconnect a closed client."""
        self._queues.pop(queue, None)
        if self._task and self._task.get_loop() is asyncio.get_running_loop():
            self._task.cancel()
            await asyncio.wait([self._task])
            self._changed()

    def before_add(self, use: _Use) -> None:
        """Serve an election for threads, which has no loop, and takes events only when asked."""
        use.loop = _running_loop()
        if self._loop is None or self._loop.is_closed():
            self._changed()
        if election := self._election():
            election.is_leader()

    def _observe(self, event: Event) -> None:
        if event.kind in _CHANGES:
            self._changed()

    def _changed(self) -> None:
        """Start the rounds anew; any thread may call."""
        with contextlib.suppress(RuntimeError):  # there is no loop here, or it is closed
            if self._loop is None or self._loop.is_closed():
                self._loop, self._timer, self._task = asyncio.get_running_loop(), None, None
            self._loop.call_soon_threadsafe(self._restart)

    def _poll(self) -> None:
        """Have an election for threads take its events, even if the application adds rarely."""
        if self._poller:
            self._poller.cancel()
        election = self._election()
        if self._queues and election and isinstance(election._wait, Threads) and not self._is_group:
            self._poller = asyncio.get_running_loop().call_later(_POLL_S, self._poll)
            election.is_leader()

    def _restart(self) -> None:
        self._poll()
        if self._round or not self._timer:
            self._round = 0
            self._schedule()

    def _schedule(self) -> None:
        if self._timer:
            self._timer.cancel()
        self._timer = None
        if self._queues and self._round < len(_DELAYS_S):
            self._timer = asyncio.get_running_loop().call_later(_DELAYS_S[self._round], self._begin)

    def _begin(self) -> None:
        self._timer = None
        if self._task:
            self._schedule()
            return
        self._round += 1
        self._task = asyncio.create_task(self._run())

    async def _run(self) -> None:
        try:
            is_done = await self._compare()
        except Exception as error:  # an add meets the same trouble, and the next round tries again
            LOGGER.debug("the prefixes of the queues could not be compared: %s", error)
            is_done = False
        finally:
            self._task = None
        if not is_done and not self._timer:
            self._schedule()

    def _places(self) -> tuple[dict[_Place, Any], set[_Place]]:
        """Return a client for each place that this loop serves, and all places."""
        clients = {}
        by_election: dict[str, set[_Place]] = {}
        for queue, use in self._queues.copy().items():
            client = queue.backend.connection.conn
            place = _Place(int(client.get_connection_kwargs().get("db") or 0), queue.prefix)
            for election in use.elections:
                by_election.setdefault(election, set()).add(place)
            if use.loop in (None, self._loop):  # a client works on one loop only
                clients[place] = client
        places: set[_Place] = set().union(*by_election.values())
        self._is_per_partition |= any(own != places for own in by_election.values())
        return clients, places

    async def _compare(self) -> bool:
        """Return False if another round could learn more."""
        election = self._election()
        if election is None or election._life.phase != "started":
            return True
        clients, places = self._places()
        feeders: Sequence[Leader | Member]
        if self._is_group:  # each member feeds the queue for its own partitions
            feeders = election.members()
        else:
            feeders = [leader] if (leader := election.leader) else []
        others = [feeder for feeder in feeders if feeder.id != election.id]
        # A process that runs alone leaves no flags behind.
        if len(others) < len(feeders) and len(election.members()) > 1:
            is_many = self._is_per_partition or len(places) > _PLACES_MAX
            await _announce(str(election.id), clients.values(), [_ANY_PLACE] if is_many else places)
        if self._is_per_partition:
            return True
        self._mismatches = {it.id: self._mismatches.get(it.id, Counter()) for it in others}
        is_done = True
        for place in sorted(clients)[:_PLACES_MAX]:
            verdicts = [await self._judge(other.id, place, clients[place]) for other in others]
            if "mismatch" in verdicts:
                self._warn(election.name, others[verdicts.index("mismatch")].label, place)
            is_done = is_done and "unknown" not in verdicts
        return is_done

    async def _judge(self, feeder: str, place: _Place, client: Any) -> _Verdict:
        mismatches = self._mismatches[feeder]
        if mismatches[place] == _MISMATCHES:
            return "decided"
        if not await _has_flag(client, feeder):
            return "unknown"
        for key in (place, _ANY_PLACE):
            if await _has_flag(client, f"{feeder} {key}"):
                mismatches[place] = _MISMATCHES
                return "decided"
        mismatches[place] += 1
        if mismatches[place] == _MISMATCHES:
            return "mismatch"
        self._round = 0
        return "unknown"

    def _warn(self, name: str, label: str, place: _Place) -> None:
        LOGGER.warning(
            '%s: %s has no fenced queue with the prefix "%s" in Redis database %d, so this '
            "member's queue gets no jobs%s. A queue's prefix does not separate elections: give "
            "each environment its own namespace or election name. Within one environment, give all "
            "members the same prefix and database",
            name,
            f"the member {label}" if self._is_group else f"the leader, {label},",
            place.prefix,
            place.database,
            " from that member's partitions" if self._is_group else "",
        )


async def _announce(member: str, clients: Iterable[Any], places: Collection[object]) -> None:
    for client in clients:
        for place in places:
            await _set_flag(client, f"{member} {place}")
        await _set_flag(client, member)


def watch_prefix(fencing: BaseElection, queue: Any) -> tuple[Prefixes, _Use]:
    """Have the member warned if the leader's queues are elsewhere."""
    group = fencing._life.group_election()
    election = group if isinstance(group, BaseElection) else fencing
    watcher: Prefixes = getattr(election, _WATCHER, None) or Prefixes(
        election, is_group=election is not fencing
    )
    setattr(election, _WATCHER, watcher)
    return watcher, watcher.add(queue, fencing.name)
