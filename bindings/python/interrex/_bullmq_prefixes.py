"""Warns a member whose queue no leader feeds, as when environments differ only in the prefix.

A leader sets one flag for each of its prefixes, and then one that says that it has done so. Only
that last flag without the member's own prefix is a mismatch: a leader of an older release sets
none, and so causes no warning. Commands are sent only after the leader or the members have changed.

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
from typing import Any, NamedTuple

from interrex import _group_threads, aio
from interrex._base import BaseElection
from interrex._conversation import LOGGER, Foreign
from interrex._life import Life
from interrex._types import Event, Leader

# The pauses between the rounds that follow a change. A leader takes about one `timeout` to see a
# new member.
_DELAYS_S = (1, 1, 1, 2, 4, 8, 16, 32, 64)
# Flags stay until Redis restarts. A leader with more prefixes than this sets one flag for all.
_PLACES_MAX = 16
_ANY_PLACE = "*"
# It takes several rounds, because the leader may be about to fence the same queue.
_MISMATCHES = 3
_CHANGES = frozenset({"leader", "elected", "connected", "members"})
_WATCHER = "_interrex_prefixes"


class _Place(NamedTuple):
    database: int
    prefix: str

    def __str__(self) -> str:
        return f"{self.database} {self.prefix}"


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

    def __init__(self, election: BaseElection) -> None:
        self._election = weakref.ref(election)
        self._queues: weakref.WeakSet[Any] = weakref.WeakSet()
        self._loop: asyncio.AbstractEventLoop | None = None
        self._timer: asyncio.TimerHandle | None = None
        self._task: asyncio.Task[None] | None = None
        self._round = 0
        self._leader: str | None = None
        self._mismatches: Counter[_Place] = Counter()  # with this leader
        self._decided: set[_Place] = set()
        # An iterator would take the backlog of events from the application. Every event is logged.
        self._life = weakref.proxy(election._life)
        election._life.log = self._log  # type: ignore[method-assign]

    def add(self, queue: Any) -> None:
        self._queues.add(queue)
        self._changed()

    async def discard(self, queue: Any) -> None:
        """Leave a queue alone from now on: redis-py would reconnect a closed client."""
        self._queues.discard(queue)
        if self._task and self._task.get_loop() is asyncio.get_running_loop():
            self._task.cancel()
            await asyncio.wait([self._task])
            self._changed()

    def before_add(self) -> None:
        """Serve an election for threads, which has no loop, and takes events only when asked."""
        if self._loop is None or self._loop.is_closed():
            self._changed()
        if election := self._election():
            election.is_leader()

    def _log(self, told: Event | Foreign | None) -> None:
        Life.log(self._life, told)
        if isinstance(told, Event) and told.kind in _CHANGES:
            self._changed()

    def _changed(self) -> None:
        """Start the rounds anew; any thread may call."""
        with contextlib.suppress(RuntimeError):  # there is no loop here, or it is closed
            if self._loop is None or self._loop.is_closed():
                self._loop, self._timer, self._task = asyncio.get_running_loop(), None, None
            self._loop.call_soon_threadsafe(self._restart)

    def _restart(self) -> None:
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

    def _places(self) -> dict[_Place, Any]:
        """Return a client for each place."""
        places = {}
        for queue in self._queues:
            client = queue.backend.connection.conn
            database = int(client.get_connection_kwargs().get("db") or 0)
            places[_Place(database, queue.prefix)] = client
        return places

    async def _compare(self) -> bool:
        """Return False if another round could learn more."""
        election = self._election()
        if election is None or election._life.phase != "started":
            return True
        leader, places = election.leader, self._places()
        if leader is None:
            return True
        if leader.id == election.id:
            if len(election.members()) > 1:  # a process that runs alone leaves no flags behind
                await _announce(leader.id, places)
            return True
        if leader.id != self._leader:
            self._leader, self._mismatches, self._decided = leader.id, Counter(), set()
        wanted = sorted(places)[:_PLACES_MAX]
        for place in wanted:
            if place not in self._decided:
                await self._judge(election.name, leader, place, places[place])
        return self._decided.issuperset(wanted)

    async def _judge(self, name: str, leader: Leader, place: _Place, client: Any) -> None:
        if not await _has_flag(client, leader.id):
            return
        for key in (place, _ANY_PLACE):
            if await _has_flag(client, f"{leader.id} {key}"):
                self._decided.add(place)
                return
        self._mismatches[place] += 1
        if self._mismatches[place] < _MISMATCHES:
            self._round = 0
            return
        self._decided.add(place)
        LOGGER.warning(
            '%s: the leader, %s, has no fenced queue with the prefix "%s" in Redis database %d, so '
            "this member's queue gets no jobs. A queue's prefix does not separate elections: give "
            "each environment its own namespace or election name. Within one environment, give all "
            "members the same prefix and database",
            name,
            leader.label,
            place.prefix,
            place.database,
        )


async def _announce(member: str, places: dict[_Place, Any]) -> None:
    for place, client in places.items():
        await _set_flag(client, f"{member} {_ANY_PLACE if len(places) > _PLACES_MAX else place}")
    for client in places.values():
        await _set_flag(client, member)


def watch_prefix(election: BaseElection, queue: Any) -> Prefixes | None:
    """Have the member warned if the leader's queues are elsewhere."""
    if isinstance(election, aio.PartitionElection | _group_threads.PartitionElection):
        return None  # only its owner takes part, so there is no leader to compare with
    watcher: Prefixes = getattr(election, _WATCHER, None) or Prefixes(election)
    setattr(election, _WATCHER, watcher)
    plain_close = queue.backend.close

    async def close(*args: Any, **options: Any) -> Any:
        await watcher.discard(queue)
        return await plain_close(*args, **options)

    queue.backend.close = close
    watcher.add(queue)
    return watcher
