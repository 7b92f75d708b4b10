"""Puts the backend of a BullMQ queue or flow producer behind a gate.

This module knows how BullMQ reaches Redis. If a version does it differently, it raises: no job is
ever added past the fence.
"""

from __future__ import annotations

import copy
import functools
import sys
import weakref
from collections.abc import Callable, Iterable, Sequence
from typing import Any, NamedTuple

from interrex import fence
from interrex._common.weak import weak_ref
from interrex._errors import ConfigError
from interrex._member.base import BaseElection
from interrex._queue.adding import Adding
from interrex._queue.bulk import LARGE
from interrex._queue.bypass import ADDS, Closed, add_through, confined, unsupported
from interrex._queue.gate import Add, Gate, explain
from interrex._queue.one_script import Batch
from interrex._queue.outcomes import counted, telling
from interrex._queue.postgres import PostgresFence, is_postgres
from interrex._queue.receipts import Ticket, once
from interrex._types import Token

ADDING = "_interrex_adding"
_REQUIRED = ("addStandardJob", "addDelayedJob", "addPrioritizedJob", "addParentJob")


def library() -> Any:
    """Return BullMQ without importing it, or None. A program that has a queue has done that."""
    return sys.modules.get("bullmq")


_key = functools.lru_cache(1000)(fence.redis.key)


@functools.lru_cache(1000)
def _encoded(*keys: str) -> tuple[bytes, ...]:
    """redis-py passes bytes on at once, and takes several times as long for a text."""
    return tuple(key.encode() for key in keys)


def _proof(gate: Gate, key: str) -> tuple[list[str], str]:
    resources, token = gate.proof(key)
    return list(map(_key, resources)), token


async def _execute(
    known: weakref.ref[Any], end: Callable[[], object], *args: Any, **options: Any
) -> list[Any]:
    transaction: Any = known()
    try:
        return list(map(counted, await type(transaction).execute(transaction, *args, **options)))
    finally:
        del transaction.execute, transaction._interrex_call  # it may be used again
        end()


async def _execute_unfenced(known: weakref.ref[Any], *_: object, **__: object) -> list[Any]:
    if len(known() or ()) > 0:
        raise unsupported("its transaction has no fenced script")
    return []


def _queue_in(
    transaction: Any,
    script: Any,
    keys: Sequence[bytes],
    args: Iterable[Any],
    proof: tuple[list[str], str],
) -> Any:
    """Send a script's text with its first use: inside EXEC, NOSCRIPT would tear a flow.

    The adds share a lane, so that a late copy is refused as a whole.
    """
    if "_interrex_call" not in vars(transaction):
        ticket = Ticket(*proof)
        transaction._interrex_call = ticket, set()
        end = weakref.finalize(transaction, ticket.end)  # a bad job leaves it unexecuted
        transaction.execute = functools.partial(_execute, weak_ref(transaction), end)
    ticket, sent = transaction._interrex_call
    if script.sha in sent:
        return transaction.evalsha(script.sha, len(keys), *keys, *args, ticket.next_word())
    sent.add(script.sha)
    return transaction.eval(script.script, len(keys), *keys, *args, ticket.next_word())


class _RedisFence:
    is_redis = True

    def __init__(self, backend: Any, prefix: str) -> None:
        self._commands = backend.connection.commands
        self._backend, self._plain = backend, copy.copy(backend)
        self._client = backend.connection.conn
        self.prefix = prefix

    def install(self, gate: Gate) -> None:
        # Each producer has its own table of scripts, even on a shared client.
        for name in filter(ADDS.match, list(self._commands)):
            self._commands[name] = self._fenced(gate, name, self._commands[name].script)
        in_transaction = self._confined(self._transaction)
        add_through(self._backend, in_transaction)
        if not hasattr(in_transaction, "addJobs"):
            return
        scripts: dict[tuple[str, ...], Any] = {}
        proof = functools.partial(_proof, gate)
        in_one_script = self._confined(lambda *_, **__: Batch(self._client, scripts, proof))

        def add_jobs(jobs: Sequence[Any], *args: Any, **options: Any) -> Any:
            # Redis answers other clients with BUSY during a long script.
            adding = in_one_script if 0 < len(jobs) <= LARGE else in_transaction
            return adding.addJobs(jobs, *args, **options)

        self._backend.addJobs = add_jobs

    def _confined(self, pipeline: Callable[..., Any]) -> Any:
        """Return a backend that has the fenced scripts, and these pipelines for them."""
        backend, client = self._plain, Closed("conn", pipeline=pipeline)
        connection = confined(backend.connection, commands=self._commands, conn=client)
        scripts = confined(backend.scripts, commands=self._commands, redisConnection=connection)
        return confined(backend, connection=connection, scripts=scripts)

    def _transaction(self, *args: Any, **options: Any) -> Any:
        transaction = self._client.pipeline(*args, **options)
        # The first fenced script replaces this.
        transaction.execute = functools.partial(_execute_unfenced, weak_ref(transaction))
        return transaction

    def _fenced(self, gate: Gate, name: str, original: str) -> Add:
        """Return what BullMQ calls in place of one of its scripts that add."""
        lua = telling(name, original)

        @functools.cache
        def behind(registers: int) -> Any:
            return self._client.register_script(once(lua, registers))

        async def run(keys: Sequence[str], args: Iterable[Any] = (), client: Any = None) -> Any:
            if isinstance(client, Batch):
                return client.add(lua, keys, args)
            registers, token = _proof(gate, keys[0])
            script, words = behind(len(registers)), _encoded(*keys, *registers)
            if hasattr(client, "execute"):
                return _queue_in(client, script, words, args, (registers, token))
            ticket = Ticket(registers, token)
            try:
                return counted(await script(words, [*args, ticket.word()], client))
            except Exception as error:
                explain(error)
                raise
            finally:
                ticket.end()

        run.script = original  # type: ignore[attr-defined]  # as on the original, for feeds
        return run

    async def claim(self, resource: str, token: Token) -> None:
        await fence.redis.run(self._client, resource, token)


class Fenced(NamedTuple):
    """What is made of a queue once for each election."""

    gate: Gate
    parts: dict[str, Any]  # the attributes in which a view differs from the queue


def fenced(queue: Any, election: BaseElection) -> Fenced:
    """Copy each part that fencing changes, and each that keeps such a part."""
    store: PostgresFence | _RedisFence
    if is_postgres(queue):
        backend = copy.copy(queue.backend)
        store, parts = PostgresFence(backend, may_create=election._may_create), {}
    else:
        commands, backend = dict(commands_of(queue)), copy.copy(queue.backend)
        connection = backend.connection = copy.copy(backend.connection)
        scripts = backend.scripts = copy.copy(backend.scripts)
        connection.commands = scripts.commands = commands
        scripts.redisConnection = connection
        store = _RedisFence(backend, queue.prefix)
        parts = {"scripts": scripts, "redisConnection": connection}
    gate = Gate(election, store)
    store.install(gate)
    return Fenced(gate, {**parts, "backend": backend, "_job_scheduler": None})


def commands_of(queue: Any) -> dict[str, Any]:
    """Return the table in which a producer looks up its scripts."""
    backend = getattr(queue, "backend", None)
    commands: object = getattr(getattr(backend, "connection", None), "commands", None)
    is_shared = getattr(getattr(backend, "scripts", None), "commands", None) is commands
    if not isinstance(commands, dict):
        why = "it has no BullMQ 3 connection to Redis"
    elif not is_shared:
        why = "its scripts cannot be found"
    elif missing := [name for name in _REQUIRED if name not in commands]:
        why = f"it has no script {missing[0]}"
    else:
        return commands
    raise ConfigError(
        f"the queue can't be fenced: {why}. Fencing supports PyPI's bullmq 3", "CONFIG"
    )


def gate_of(queue: object) -> Gate:
    adding = getattr(queue, ADDING, None)
    if not isinstance(adding, Adding):
        raise ConfigError(
            "this queue is not fenced: use the view that election.fence(queue) returns", "CONFIG"
        )
    return adding.gate


def key_of(queue: Any) -> str:
    """Return a key with the hash tag of the queue, if it has one."""
    is_queue = isinstance(queue, library().Queue)
    return str(queue.toKey("meta") if is_queue else getattr(queue, "prefix", ""))  # or a mock
