"""Puts the adding methods of a BullMQ queue or flow producer behind a gate.

This module knows how BullMQ reaches Redis. If a version does it differently, it raises: no job is
ever added past the fence.
"""

from __future__ import annotations

import functools
import re
import sys
from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from interrex import fence
from interrex._errors import ConfigError
from interrex._member.base import BaseElection
from interrex._queue.gate import Add, Gate, Slot, _refusing
from interrex._queue.one_script import Batch, in_one_script
from interrex._queue.postgres import PostgresFence, is_postgres
from interrex._queue.schedule import kept_scheduler
from interrex._queue.watch import watch_of
from interrex._types import Token

GATE = "_interrex_gate"
_REQUIRED = ("addStandardJob", "addDelayedJob", "addPrioritizedJob", "addParentJob")
# Scripts of later versions whose names begin like this add too; a log is no job.
_ADDS = re.compile(r"add(?!Log$)|updateJobScheduler")


def classes(*names: str) -> tuple[type, ...]:
    """Return BullMQ's classes without importing it. A program that has a queue has done that."""
    library = sys.modules.get("bullmq")
    return tuple(getattr(library, name) for name in names) if library else ()


def _proof(gate: Gate, key: str) -> tuple[str, str]:
    resource, token = gate.proof(key)
    return fence.redis.key(resource), token


class _RedisFence:
    is_redis = True

    def __init__(self, queue: Any) -> None:
        self._commands = commands_of(queue)
        self._backend = queue.backend
        self._client = queue.backend.connection.conn
        self.prefix: str = queue.prefix

    def install(self, gate: Gate) -> None:
        # Each producer has its own table of scripts, even on a shared client.
        for name in filter(_ADDS.match, list(self._commands)):
            self._commands[name] = self._fenced(gate, self._commands[name].script)
        if hasattr(self._backend, "addJobs"):
            proof = functools.partial(_proof, gate)
            self._backend.addJobs = in_one_script(self._backend, proof)

    def _fenced(self, gate: Gate, lua: str) -> Add:
        """Return what BullMQ calls in place of one of its scripts that add."""
        script = self._client.register_script(fence.redis.before(lua))

        async def run(keys: Sequence[str], args: Iterable[Any] = (), client: Any = None) -> Any:
            if isinstance(client, Batch):
                return client.add(lua, keys, args)
            register, token = _proof(gate, keys[0])
            return await _refusing(script([*keys, register], [*args, token], client))

        run.script = lua  # type: ignore[attr-defined]  # as on the original, for feeds
        return run

    async def claim(self, resource: str, token: Token) -> None:
        await fence.redis.run(self._client, resource, token)


def install(
    view: Any, queue: Any, election: BaseElection, chunk: int | None, slot: Slot | None
) -> None:
    """Fence `view`, which is a copy of `queue`."""
    store = (
        PostgresFence(view.backend, may_create=election._may_create)
        if is_postgres(view)
        else _RedisFence(view)
    )
    gate = Gate(election, store, chunk, slot)
    watch = watch_of(queue)
    watch.views.add(view)
    gate.before_add = watch.add(election)
    gate.producer, gate.queue_name = watch, getattr(queue, "name", None)
    store.install(gate)
    (_guard_queue if isinstance(view, classes("Queue")) else _guard_flows)(view, gate)
    setattr(view, GATE, gate)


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


def _guard_queue(queue: Any, gate: Gate) -> None:
    plain_add, plain_bulk, plain_upsert = queue.add, queue.addBulk, queue.upsertJobScheduler

    @functools.wraps(plain_add)
    async def add(name: str, data: Any, opts: Mapping[str, Any] | None = None) -> Any:
        token = gate.token()
        signed = gate.signed(token, name, data, opts)
        return await gate.observed(token, gate.run(token, plain_add, name, data, signed))

    @functools.wraps(plain_bulk)
    async def add_bulk(jobs: Any) -> Any:
        return await gate.bulk(plain_bulk, jobs)

    @functools.wraps(plain_upsert)
    async def upsert(
        job_scheduler_id: str,
        repeat_opts: Mapping[str, Any] | None,
        job_name: str | None = None,
        job_data: Any = None,
        opts: Mapping[str, Any] | None = None,
        override: bool = True,
        producer_id: str | None = None,
    ) -> Any:
        token = gate.token()
        signed = gate.stamped(token, opts)
        schedule = (job_scheduler_id, repeat_opts, job_name, job_data, signed)

        async def write() -> Any:
            if override:
                # A deposed leader is refused even if it would change nothing, and cannot change
                # what is read next.
                await gate.claim(token, key_of(queue))
                if (job := await kept_scheduler(queue, *schedule)) is not None:
                    return job
            return await gate.run(token, plain_upsert, *schedule, override, producer_id)

        async with gate.turn(job_scheduler_id):
            return await gate.observed(token, write())

    queue.add, queue.addBulk, queue.upsertJobScheduler = add, add_bulk, upsert


def _guard_flows(producer: Any, gate: Gate) -> None:
    plain_add, plain_bulk = producer.add, producer.addBulk

    @functools.wraps(plain_add)
    async def add(flow: Mapping[str, Any], opts: Mapping[str, Any] | None = None) -> Any:
        token = gate.token()
        signed = gate.signed_entry(token, flow)
        return await gate.observed(token, gate.run(token, plain_add, signed, opts or {}), flow)

    @functools.wraps(plain_bulk)
    async def add_bulk(flows: Any) -> Any:
        return await gate.bulk(plain_bulk, flows)

    producer.add, producer.addBulk = add, add_bulk


def gate_of(queue: object) -> Gate:
    gate = getattr(queue, GATE, None)
    if not isinstance(gate, Gate):
        raise ConfigError(
            "this queue is not fenced: use the view that election.fence(queue) returns", "CONFIG"
        )
    return gate


def key_of(queue: Any) -> str:
    """Return a key with the hash tag of the queue, if it has one."""
    is_queue = isinstance(queue, classes("Queue"))
    return str(queue.toKey("meta") if is_queue else getattr(queue, "prefix", ""))  # or a mock
