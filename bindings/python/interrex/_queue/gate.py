"""Who may add to a BullMQ queue: the leader, under the token that it had when the call began.

All views that an election has of a queue share one gate. The queue keeps it, so it must not keep
the election alive.
"""

from __future__ import annotations

import asyncio
import re
import weakref
from collections.abc import Awaitable, Callable, Iterator, Mapping, Sequence
from contextvars import ContextVar
from dataclasses import dataclass
from typing import Any, Protocol

from interrex import fence
from interrex._common.background import LOGGER
from interrex._common.weak import weak_ref
from interrex._errors import ConfigError, FencedError, NotLeaderError
from interrex._member.author import Author
from interrex._member.base import BaseElection
from interrex._member.leadership import BaseLeadership
from interrex._queue.failing_adds import Producer
from interrex._queue.health import health_of
from interrex._queue.register import check_prefix, register_names
from interrex._types import Token

Add = Callable[..., Awaitable[Any]]
Flows = Sequence[Mapping[str, Any]]


class Store(Protocol):
    """Where a queue keeps its jobs and its register."""

    is_redis: bool
    prefix: str  # what the queue's keys begin with on Redis, or its schema on PostgreSQL

    async def claim(self, resource: str, token: Token) -> None: ...


@dataclass(slots=True)
class Call:
    """An adding call in progress."""

    gate: Gate
    token: Token
    author: Author
    flows: Flows = ()
    # The same for all its jobs, so that a flow is refused as a whole.
    resources: Sequence[str] = ()


LEADERSHIP: ContextVar[BaseLeadership[Any] | None] = ContextVar(
    "interrex.bullmq.leadership", default=None
)
_CALL: ContextVar[Call | None] = ContextVar("interrex.bullmq.call", default=None)

# For a transaction redis-py quotes the reply, inside a message of its own.
_REFUSAL = re.compile(r"\bFENCED:? (.+ may write no more)")
_ADVICE = {
    "CROSSSLOT|CrossSlotError|MovedError|map to the same key slot": (
        'The Redis is in cluster mode, so the queue needs a hash tag, such as "prefix": "{bull}". '
        "It also needs its own connection settings, and with several shards a cluster client: the "
        "election's redis+cluster:// URL does not apply to it"
    ),
    "has no permissions|user executing the script can't": (
        "Beside what the queue needs, the fence needs the commands EVAL, GET, SET, HGET, HSET, "
        "HDEL and PEXPIRE, and the keys that begin with { and the queue's prefix. ACL LOG shows "
        "what was refused"
    ),
}
# Each register repeats the fence's text in a script, and its check for each job.
_REGISTERS_MAX = 64
_TOO_EARLY = (
    "the election has not started. Add them once elected: in the function that you give to poll() "
    "or run(), or after wait_leader()"
)


class Gate:
    def __init__(self, election: BaseElection, store: Store) -> None:
        self.name = election.name
        self.resource = register_names(store.prefix, election, is_redis=store.is_redis)
        self.producer: Producer | None = None  # none for a mock
        self.queue_name: str | None = None  # none for a flow producer
        self._election = weak_ref(election)
        self._health = health_of(election._life)
        self._store = store
        self._warns = store.is_redis  # a transaction stops no other client of PostgreSQL
        self._turns: weakref.WeakValueDictionary[str, asyncio.Lock] = weakref.WeakValueDictionary()
        if store.is_redis:
            check_prefix(store.prefix, election)
            fence.redis.key(self.resource(store.prefix))  # raises where there can be no register

    @property
    def election(self) -> BaseElection:
        if (election := self._election()) is None:
            raise NotLeaderError(f'the election "{self.name}" no longer exists', "NOT_LEADER")
        return election

    def warn_of_large_bulk(self, text: str) -> None:
        if self._warns:
            self._warns = False
            LOGGER.warning("%s: %s", self.name, text)

    def begin(self, expected: Token | None = None) -> Call:
        """Begin under this member's token, which has to be the expected one, or the author's."""
        election = self.election
        author = Author(election._life, LEADERSHIP.get())
        token, expected, why = election.token, expected or author.token, author.abort
        if token is not None and expected in (None, token) and why is None:
            return Call(self, token, author)
        if expected and why is None:
            why = f"its leadership of term {expected.term} is over, or belongs to another election"
        why = why or (_TOO_EARLY if election._life.is_unused() else "it is not the leader")
        raise NotLeaderError(
            f'this member of the election "{self.name}" cannot add jobs: {why}',
            "NOT_LEADER",
        )

    def turn(self, schedule: str) -> asyncio.Lock:
        """Return the lock that keeps overlapping calls for one schedule in their order."""
        return self._turns.setdefault(schedule, asyncio.Lock())

    def proof(self, key: str) -> tuple[Sequence[str], str]:
        """Return the resources and the token under which a job with this first key is added."""
        call = _CALL.get()
        if call is None or call.gate is not self:  # past the methods of the queue
            call = self.begin()
        if not call.resources:
            own = self.resource(key)
            call.resources = self._spanned(own, call.flows) if call.flows else (own,)
        return call.resources, fence.print(call.token)

    def _spanned(self, own: str, flows: Flows) -> Sequence[str]:
        resources = list(dict.fromkeys([own, *self._resources_of(flows)]))
        if len(resources) > _REGISTERS_MAX:
            raise ConfigError(
                f"these flows span {len(resources)} hash tags or prefixes, and one call can be "
                f"fenced for {_REGISTERS_MAX}. Add them in several calls",
                "CONFIG",
            )
        return resources

    def _resources_of(self, flows: Flows) -> Iterator[str]:
        """Each queue of a flow may have another register, which a successor may have raised."""
        for node in flows if self._store.is_redis else ():
            prefix = node.get("prefix", self._store.prefix)
            yield self.resource(f"{prefix}:{node.get('queueName')}", prefix)
            yield from self._resources_of(node.get("children") or ())

    def awaits_write(self) -> bool:
        """Whether this is within an adding call that has sent nothing past the fence yet."""
        call = _CALL.get()
        return call is not None and call.gate is self and not call.resources

    def name_of_queue(self, flows: Sequence[Any]) -> str:
        """Flows count for the queue of their first root."""
        if self.queue_name:
            return self.queue_name
        root = flows[0] if flows and isinstance(flows[0], Mapping) else {}
        return str(root.get("queueName", "flows"))

    def observed(self, token: Token, adding: Awaitable[Any], flows: Flows = ()) -> Awaitable[Any]:
        """Count a call for the queue's health."""
        if self.producer is None:
            return adding
        return self._health.watch(self.name_of_queue(flows), self.producer, token, adding)

    def add(self, call: Call, add: Add, args: Sequence[Any]) -> Awaitable[Any]:
        return self.observed(call.token, self.run(call, add, args), call.flows)

    async def run(self, call: Call, add: Add, args: Sequence[Any]) -> Any:
        """Await an adding method of BullMQ."""
        author, before = call.author, _CALL.set(call)
        try:
            added = await add(*args)
        except Exception as error:
            explain(error)
            raise
        finally:
            _CALL.reset(before)
            del call.author  # a task that the call has begun keeps it in its context
        if added and not call.resources:
            raise ConfigError(
                "this queue adds jobs in an unsupported way: a job was added unfenced", "CONFIG"
            )
        if added:
            author.note_progress()
        return added

    async def claim(self, token: Token, key: str) -> None:
        await self._store.claim(self.resource(key), token)


def explain(error: Exception) -> None:
    """Raise FencedError for a fence's refusal, and add advice to another error of a driver."""
    if isinstance(error, FencedError):
        return
    if told := _REFUSAL.search(str(error)):
        raise FencedError(told[1]) from error
    for refusal, advice in _ADVICE.items():
        if re.search(refusal, repr(type(error)) + str(error)) and advice not in str(error):
            error.args = (f"{str(error).rstrip('.')}. {advice}",)  # its class stays


async def _refusing(answer: Awaitable[Any]) -> Any:
    try:
        return await answer
    except Exception as error:
        explain(error)
        raise
