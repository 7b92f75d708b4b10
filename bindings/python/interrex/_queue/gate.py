"""Who may add to a BullMQ queue: the leader, under the token that it had when the call began.

Origins and the ids of slots are stored data that Node reads and writes too. They must
never differ from those of its fenced queues.
"""

from __future__ import annotations

import asyncio
import re
import weakref
from collections.abc import Awaitable, Callable, Iterable, Mapping, Sequence
from contextvars import ContextVar
from dataclasses import dataclass
from typing import Any, Protocol

from interrex import fence
from interrex._errors import ConfigError, FencedError, NotLeaderError
from interrex._member.author import Author
from interrex._member.base import BaseElection
from interrex._member.leadership import BaseLeadership
from interrex._queue.bulk import Bulks
from interrex._queue.failing_adds import Producer
from interrex._queue.health import health_of
from interrex._queue.register import encoded, register_names
from interrex._types import Token

Add = Callable[..., Awaitable[Any]]
Slot = Callable[[str, Any], object]


class Store(Protocol):
    """Where a queue keeps its jobs and its register."""

    is_redis: bool
    prefix: str  # what the queue's keys begin with on Redis, or its schema on PostgreSQL

    async def claim(self, resource: str, token: Token) -> None: ...


@dataclass
class _Call:
    """An adding call in progress."""

    gate: Gate
    token: Token
    resource: str | None = None  # one for all its jobs, so that a flow is refused as a whole


LEADERSHIP: ContextVar[BaseLeadership[Any] | None] = ContextVar(
    "interrex.bullmq.leadership", default=None
)
_CALL: ContextVar[_Call | None] = ContextVar("interrex.bullmq.call", default=None)

# For a transaction redis-py quotes the reply, inside a message of its own.
_REFUSAL = re.compile(r"\bFENCED:? (.+ may write no more)")
_CLUSTER_REFUSAL = re.compile(r"CROSSSLOT|CrossSlotError|MovedError|map to the same key slot")
_CLUSTER_ADVICE = (
    'The Redis is in cluster mode, so the queue needs a hash tag, such as "prefix": "{bull}". It '
    "also needs its own connection settings, and with several shards a cluster client: the "
    "election's redis+cluster:// URL does not apply to it"
)
_TOO_EARLY = (
    "the election has not started. Add them once elected: in the function that you give to run() "
    "or poll(), or after wait_leader()"
)


class Gate:
    def __init__(
        self, election: BaseElection, store: Store, chunk: int | None, slot: Slot | None
    ) -> None:
        if slot is not None and not callable(slot):
            text = f"slot is {slot!r:.60}: it must be a function of name and data"
            raise ConfigError(text, "CONFIG")
        self.election = election
        # A transaction stops no other client of PostgreSQL.
        self.bulks = Bulks(election.name, chunk, warns=store.is_redis)
        self.slot = slot
        self.resource = register_names(
            store.prefix, election.name, election._namespace, is_redis=store.is_redis
        )
        self.before_add: Callable[[], None] = lambda: None
        self.producer: Producer | None = None  # none for a mock
        self.queue_name: str | None = None  # none for a flow producer
        self._health = health_of(election._life)
        self._store = store
        self._turns: weakref.WeakValueDictionary[str, asyncio.Lock] = weakref.WeakValueDictionary()
        if store.is_redis:
            fence.redis.key(self.resource(store.prefix))  # raises where there can be no register

    def token(self, expected: Token | None = None) -> Token:
        """Return this member's token, which has to be the expected one, or the author's."""
        self.before_add()
        author = self._author()
        token, expected, why = self.election.token, expected or author.token, author.abort
        if token is not None and expected in (None, token) and why is None:
            return token
        if expected and why is None:
            why = f"its leadership of term {expected.term} is over, or belongs to another election"
        why = why or (_TOO_EARLY if self.election._life.is_unused() else "it is not the leader")
        raise NotLeaderError(
            f'this member of the election "{self.election.name}" cannot add jobs: {why}',
            "NOT_LEADER",
        )

    def _author(self) -> Author:
        return Author(self.election._life, LEADERSHIP.get())

    def turn(self, schedule: str) -> asyncio.Lock:
        """Return the lock that keeps overlapping calls for one schedule in their order."""
        return self._turns.setdefault(schedule, asyncio.Lock())

    def stamped(self, token: Token, opts: Mapping[str, Any] | None) -> dict[str, Any]:
        """Return the options of a job with its origin."""
        origin = {
            "election": self.election.name,
            "term": token.term,
            "incarnation": token.incarnation,
        }
        return {**(opts or {}), "interrex": origin}

    def signed(
        self, token: Token, name: Any, data: Any, opts: Mapping[str, Any] | None
    ) -> dict[str, Any]:
        """Return the options of a job with its origin, and with the id of its slot."""
        signed = self.stamped(token, opts)
        slot = self.slot(name, data) if self.slot and signed.get("jobId") is None else None
        if slot is None:
            return signed
        # Other types print differently in Node, or alike for different things.
        if slot == "" or isinstance(slot, bool) or not isinstance(slot, str | int):
            raise TypeError(
                f"the slot of the job {name!r} is {slot!r:.60}: it must be an int or a "
                "non-empty str"
            )
        return {**signed, "jobId": f"{encoded(self.election.name)}-{encoded(str(slot))}"}

    def signed_entry(self, token: Token, entry: Mapping[str, Any]) -> dict[str, Any]:
        """Return a job of a bulk, or a flow with all its children, signed."""
        opts = self.signed(token, entry.get("name"), entry.get("data"), entry.get("opts"))
        signed = {**entry, "opts": opts}
        if entry.get("children"):
            signed["children"] = [self.signed_entry(token, child) for child in entry["children"]]
        return signed

    def proof(self, key: str) -> tuple[str, str]:
        """Return the resource and the token under which something with this first key is added."""
        call = _CALL.get()
        if call is None or call.gate is not self:  # past the methods of the queue
            call = _Call(self, self.token())
        call.resource = call.resource or self.resource(key)
        return call.resource, fence.print(call.token)

    def awaits_write(self) -> bool:
        """Whether this is within an adding call that has sent nothing past the fence yet."""
        call = _CALL.get()
        return call is not None and call.gate is self and call.resource is None

    def note_progress(self) -> None:
        self._author().note_progress()

    def observed(self, token: Token, adding: Awaitable[Any], flow: Any = None) -> Awaitable[Any]:
        """Count a call for the queue's health. Flows count for the queue of their first root."""
        if self.producer is None:
            return adding
        name = self.queue_name or str((flow or {}).get("queueName", "flows"))
        return self._health.watch(name, self.producer, token, adding)

    async def run(self, token: Token, add: Add, *args: Any) -> Any:
        """Await an adding method of BullMQ under this token."""
        call = _Call(self, token)
        before = _CALL.set(call)
        try:
            added = await _refusing(add(*args))
        finally:
            _CALL.reset(before)
        if added and call.resource is None:
            raise ConfigError(
                "this queue adds jobs in an unsupported way: a job was added unfenced", "CONFIG"
            )
        if added:
            self.note_progress()
        return added

    async def bulk(self, add: Add, entries: Iterable[Mapping[str, Any]]) -> Any:
        token: Token | None = None  # all chunks belong to the leadership of the first

        async def send(part: Sequence[Mapping[str, Any]]) -> Any:
            nonlocal token
            token = self.token(token)
            signed = [self.signed_entry(token, it) for it in part]
            return await self.observed(token, self.run(token, add, signed), next(iter(part), None))

        return await self.bulks.add(list(entries), send)

    async def claim(self, token: Token, key: str) -> None:
        await self._store.claim(self.resource(key), token)


async def _refusing(answer: Awaitable[Any]) -> Any:
    try:
        return await answer
    except Exception as error:
        told = _REFUSAL.search(str(error))
        if told:
            raise FencedError(told[1]) from error
        if _CLUSTER_REFUSAL.search(repr(type(error)) + str(error)):
            error.args = (f"{error}. {_CLUSTER_ADVICE}",)  # its class stays
        raise
