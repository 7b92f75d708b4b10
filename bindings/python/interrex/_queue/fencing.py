"""Puts the adding methods of a BullMQ queue or flow producer behind a gate.

This module knows how BullMQ reaches Redis. If a version does it differently, it raises: no job is
ever added past the fence.
"""

from __future__ import annotations

import functools
import re
import sys
from collections.abc import Callable, Mapping
from typing import Any

from interrex._errors import ConfigError
from interrex._member.base import BaseElection
from interrex._queue.bulk import Bulks
from interrex._queue.gate import Gate
from interrex._queue.prefixes import watch_prefix
from interrex._queue.schedule import kept_scheduler

_GATE = "_interrex_gate"
_REQUIRED = ("addStandardJob", "addDelayedJob", "addPrioritizedJob", "addParentJob")
# Scripts of later versions whose names begin like this add too; a log is no job.
_ADDS = re.compile(r"add(?!Log$)|updateJobScheduler")


def _classes(*names: str) -> tuple[type, ...]:
    """Return BullMQ's classes without importing it. A program that has a queue has done that."""
    library = sys.modules.get("bullmq")
    return tuple(getattr(library, name) for name in names) if library else ()


def fence_in_place(
    queue: Any, election: BaseElection, chunk: int | None, slot: Callable[[str, Any], object] | None
) -> None:
    if not isinstance(election, BaseElection):
        raise ConfigError(f"the election is {election!r:.60}: it must be an Election", "CONFIG")
    if slot is not None and not callable(slot):
        raise ConfigError(f"slot is {slot!r:.60}: it must be a function of name and data", "CONFIG")
    bulks = Bulks(election.name, chunk)
    commands = commands_of(queue)

    known: Gate | None = getattr(queue, _GATE, None)
    if known is not None:
        if known.election._life is not election._life:  # either may be a proxy
            raise ConfigError(
                "this queue is fenced by another election: use a separate queue for each", "CONFIG"
            )
        if chunk not in (None, known.bulks.chunk) or slot not in (None, known.slot):
            raise ConfigError(
                "this queue is already fenced: set chunk and slot where it is first fenced",
                "CONFIG",
            )
        return

    gate = Gate(election, queue.backend.connection.conn, queue.prefix, bulks, slot)
    gate.before_add = watch_prefix(election, queue)
    # Each producer has its own table of scripts, even on a shared client.
    for name in filter(_ADDS.match, list(commands)):
        commands[name] = gate.fenced(commands[name].script)
    (_guard_queue if isinstance(queue, _classes("Queue")) else _guard_flows)(queue, gate)
    setattr(queue, _GATE, gate)


def commands_of(queue: Any) -> dict[str, Any]:
    """Return the table in which a producer looks up its scripts."""
    backend = getattr(queue, "backend", None)
    commands: object = getattr(getattr(backend, "connection", None), "commands", None)
    is_shared = getattr(getattr(backend, "scripts", None), "commands", None) is commands
    if not isinstance(queue, _classes("Queue", "FlowProducer")):
        why = f"{queue!r:.60} is not a Queue or FlowProducer"
    elif not isinstance(commands, dict):
        why = "it has no BullMQ 3 connection to Redis"
    elif not is_shared:
        why = "its scripts cannot be found"
    elif missing := [name for name in _REQUIRED if name not in commands]:
        why = f"it has no script {missing[0]}"
    else:
        return commands
    raise ConfigError(
        f"the queue can't be fenced: {why}. Fencing supports PyPI's bullmq 3 on Redis", "CONFIG"
    )


def _guard_queue(queue: Any, gate: Gate) -> None:
    plain_add, plain_bulk, plain_upsert = queue.add, queue.addBulk, queue.upsertJobScheduler

    @functools.wraps(plain_add)
    async def add(name: str, data: Any, opts: Mapping[str, Any] | None = None) -> Any:
        token = gate.token()
        return await gate.run(token, plain_add, name, data, gate.signed(token, name, data, opts))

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
        async with gate.turn(job_scheduler_id):
            if override:
                # A deposed leader is refused even if it would change nothing, and cannot change
                # what is read next.
                await gate.claim(token, key_of(queue))
                if (job := await kept_scheduler(queue, *schedule)) is not None:
                    return job
            return await gate.run(token, plain_upsert, *schedule, override, producer_id)

    queue.add, queue.addBulk, queue.upsertJobScheduler = add, add_bulk, upsert


def _guard_flows(producer: Any, gate: Gate) -> None:
    plain_add, plain_bulk = producer.add, producer.addBulk

    @functools.wraps(plain_add)
    async def add(flow: Mapping[str, Any], opts: Mapping[str, Any] | None = None) -> Any:
        token = gate.token()
        return await gate.run(token, plain_add, gate.signed_entry(token, flow), opts or {})

    @functools.wraps(plain_bulk)
    async def add_bulk(flows: Any) -> Any:
        return await gate.bulk(plain_bulk, flows)

    producer.add, producer.addBulk = add, add_bulk


def gate_of(queue: object) -> Gate:
    gate: Gate | None = getattr(queue, _GATE, None)
    if gate is None:
        raise ConfigError("this queue is not fenced: pass it to fenced_queue() first", "CONFIG")
    return gate


def key_of(queue: Any) -> str:
    """Return a key with the hash tag of the queue, if it has one."""
    return str(queue.toKey("meta") if isinstance(queue, _classes("Queue")) else queue.prefix)
