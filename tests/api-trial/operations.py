"""One operation for each public method and property, which serves threads and asyncio alike.

An operation takes the trial, its object and its `Arguments`. In asyncio, the trial awaits what it
returns.
"""

import asyncio
import inspect
from collections.abc import Callable
from typing import NamedTuple

from violations import PlannedError


class Operation(NamedTuple):
    weight: float
    call: Callable


def _reads(*names):
    """Operations for properties, and for methods without arguments."""

    def read(name):
        def call(_trial, target, _a):
            found = getattr(target, name)
            return found() if callable(found) else found

        return Operation(0.3, call)

    return {name: read(name) for name in names}


def options(trial, a):
    """Those of both constructors."""

    def fail(_error, _work):
        raise PlannedError("on_error")

    return {
        "url": a.choice(trial.urls),
        "label": a.text("x", "y"),
        "drain_limit": a.time(0, 0.05, 0.3, 1, may_be_long=False),
        **a.some(
            profile=lambda: a.one_of("swift", "swift", "default", "steady"),
            meta=a.value,
            start_timeout=lambda: a.time(0, 0.1, 2),
            candidate=lambda: a.chance(0.8),
            on_error=lambda: a.one_of(fail, lambda _error, _work: trial.act()),
        ),
    }


def new_election(trial, a):
    own = a.some(
        priority=lambda: a.number(0, 1),
        preempt=lambda: True,
        ephemeral=lambda: a.chance(0.3),
        stall_limit=lambda: a.time(0, 2, 30),
    )
    name = a.text(f"a{trial.seed}", f"b{trial.seed}")
    return trial.binding.api.Election(name, **options(trial, a), **own)


def new_group(trial, a):
    own = {"partitions": a.number(4, 4, 4, 2), **a.some(weight=lambda: a.number(1, 2))}
    return trial.binding.api.Partitions(a.text(f"g{trial.seed}"), **options(trial, a), **own)


def _job_options(a):
    chosen = a.some(
        retry=lambda: a.chance(0.5),
        attempts=lambda: a.number(1, 2, 3),
        time_limit=lambda: a.time(0.01, 0.2),
        overlap=lambda: a.text("allow", "skip", "wait"),
        grace=lambda: a.time(0.05, 0.5, 60),
    )
    if "attempts" in chosen:
        chosen["retry_delay"] = a.time(0.001, 0.05)
    return chosen


def _every(trial, election, a):
    period = a.text("* * * * * *", "0 0 31 2 *") if a.chance(0.2) else a.time(0.05, 0.1, 1)
    own = a.some(catch_up=lambda: True, jitter=lambda: a.time(0, 0.01))
    job = election.every(
        a.job(), period, trial.work(), **{"retry": a.chance(0.7), **_job_options(a)}, **own
    )
    trial.removers.append(job.stop)


def _poll(trial, election, a):
    own = a.some(resign_after=lambda: 2, progress_timeout=lambda: a.time(0.05, 1))
    trial.removers.append(election.poll(a.job(), a.time(0.05, 1), trial.work(), **own).stop)


def _run_once(trial, election, a):
    job, own = a.text("o1", "o2", "j1"), a.some(next=lambda: a.unix_ms(100))
    return election.run_once(job, a.unix_ms(0, -1000), trial.work(), **_job_options(a), **own)


def _lock(trial, election, a):
    own = a.some(lease=lambda: a.time(5, None), takeover=lambda: a.text("fast", None))
    return trial.binding.within(election.lock(a.key(), a.time(0, 0.02, 0.5, None), **own))


def _handle(trial, owner, a):
    trial.removers.append(owner.handle(a.handler_name(), trial.work()))


def _events(trial, owner, a):
    # Without a limit, an iterator that is opened after a stop waits for the next start.
    return trial.binding.iterate(owner.events(a.time(0, 0.05, 0.3, may_be_long=False)))


def _run(trial, owner, a):
    return owner.run(trial.work(), **a.some(progress_timeout=lambda: a.time(0.05, 0.5)))


def _run_keys(trial, group, a):
    def listing():
        own = trial.arguments()
        if own.chance(0.1):
            raise PlannedError("keys")
        return [own.key() for _ in range(own.randrange(8))]

    settings = a.some(
        refresh=lambda: a.time(0.1, 1),
        concurrency=lambda: a.number(1, 4),
        start_limit=lambda: a.time(0.02, 0.5),
        progress_timeout=lambda: a.time(0.05, 0.5),
    )
    return group.run_keys(trial.work(), keys=listing, **settings)


def _on_partition(trial, group, a):
    _, call = choose(trial.election_operations, a)
    return call(trial, group.election(a.number(0, 1)), a)


async def _fence(trial, election, a):
    from bullmq import Queue

    queue = Queue("trial", {"connection": trial.redis})
    try:
        election.fence(queue if a.chance(0.8) else a.value(), chunk=a.number(1, 2))
    finally:
        await queue.close()


def _transfer(_trial, election, a):
    return election.transfer(a.text("nobody", *(member.id for member in election.members())))


def _send(_trial, election, a):
    return election.send(a.text("all", "leader", "followers"), a.value(), a.timeout())


def _run_now(_trial, election, a):
    return election.run_now(a.job(), a.time(0.1, 1), **a.some(tick=lambda: a.unix_ms(-1000)))


def _pause_job(_trial, election, a):
    return election.pause_job(a.job(), **a.some(until=lambda: a.unix_ms(200)))


_SHARED = {
    **_reads("__repr__", "connected", "id", "members", "name", "problems"),
    "start": Operation(8, lambda t, it, a: it.start(wait=a.chance(0.5))),
    "stop": Operation(1.5, lambda t, it, a: it.stop()),
    "set_eligible": Operation(1, lambda t, it, a: it.set_eligible(a.chance(0.75), a.timeout())),
    "events": Operation(1, _events),
    "handle": Operation(2, _handle),
    "run": Operation(3, _run),
}

ELECTION = {
    **_SHARED,
    **_reads("guarantee", "history", "is_caught_up", "job_conflict", "jobs", "leader", "meta"),
    **_reads("metrics", "role", "successions", "term", "token", "value"),
    "is_leader": Operation(1, lambda t, e, a: e.is_leader(a.time(0, 0.1))),
    "lead": Operation(2, lambda t, e, a: t.binding.within(e.lead(a.timeout()))),
    "leader_only": Operation(2, lambda t, e, a: e.leader_only()(t.work())()),
    "resign": Operation(2, lambda t, e, a: e.resign()),
    "transfer": Operation(1, _transfer),
    "set_priority": Operation(1, lambda t, e, a: e.set_priority(a.number(0, 5), a.timeout())),
    "wait_caught_up": Operation(1, lambda t, e, a: e.wait_caught_up(a.timeout())),
    "set_meta": Operation(1, lambda t, e, a: e.set_meta(a.value(), a.timeout())),
    "send": Operation(3, _send),
    "publish": Operation(3, lambda t, e, a: e.publish(a.value(), a.timeout())),
    "ask": Operation(4, lambda t, e, a: e.ask(a.handler_name(), a.value(), a.time(0.05, 1))),
    "every": Operation(4, _every),
    "poll": Operation(2, _poll),
    "run_once": Operation(4, _run_once),
    "run_now": Operation(2, _run_now),
    "pause_job": Operation(1, _pause_job),
    "resume_job": Operation(1, lambda t, e, a: e.resume_job(a.job())),
    "abort_job": Operation(1, lambda t, e, a: e.abort_job(a.job())),
    "reset_job": Operation(1, lambda t, e, a: e.reset_job(a.job())),
    "fence": Operation(1, lambda t, e, a: asyncio.run(_fence(t, e, a))),
    "lock": Operation(8, _lock),
    "lock_holder": Operation(1, lambda t, e, a: e.lock_holder(a.key())),
    # These are for `host:`, so on the trial's stores they are mistakes in themselves.
    "receive": Operation(0.2, lambda t, e, a: e.receive(a.text("a"), a.randbytes(40))),
    "set_voters": Operation(0.2, lambda t, e, a: e.set_voters([a.text("a"), a.text("b")])),
    "add_voter": Operation(0.2, lambda t, e, a: e.add_voter(a.text("c"))),
    "remove_voter": Operation(0.2, lambda t, e, a: e.remove_voter(a.text("c"))),
}

ASYNCIO_ELECTION = {
    **ELECTION,
    "fence": Operation(1, _fence),
    "wait_leader": Operation(2, lambda t, e, a: e.wait_leader(a.timeout())),
}

GROUP = {
    **_SHARED,
    **_reads("owned", "partitions"),
    "owns": Operation(1, lambda t, g, a: g.owns(a.number(0, 1))),
    "owner_of": Operation(0.5, lambda t, g, a: g.owner_of(a.key())),
    "partition_of": Operation(0.5, lambda t, g, a: g.partition_of(a.key())),
    "election": Operation(14, _on_partition),
    "run_keys": Operation(3, _run_keys),
    "refresh_keys": Operation(1, lambda t, g, a: g.refresh_keys()),
    "ask": Operation(3, lambda t, g, a: g.ask(a.key(), "h1", a.value(), a.time(0.05, 1))),
}

LEADERSHIP = {
    **_reads("__repr__", "progress", "remaining", "term", "token"),
    "check": Operation(1, lambda t, it, a: it.check(a.time(0, 0.01))),
    "draining": Operation(1, lambda t, it, a: it.draining.wait(a.timeout())),
    "publish": Operation(1, lambda t, it, a: it.publish(a.value(), a.timeout())),
}


def choose(operations, a):
    """Returns the name and the function of a random one."""
    (name,) = a.choices(list(operations), [it.weight for it in operations.values()])
    return name, operations[name].call


def left_out(kind, operations):
    """The public members of a class that have no operation."""
    public = (name for name, _ in inspect.getmembers(kind) if not name.startswith("_"))
    return [f"{kind.__name__}.{name}" for name in public if name not in operations]
