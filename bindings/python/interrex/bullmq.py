"""Fenced queues and feeds for PyPI's `bullmq`: only a leader adds jobs, and the store checks it.

    queue = election.fence(Queue("invoices", {"connection": url}))

The register and the origin of a job are those of `interrex/bullmq` in Node, so producers in both
languages fence each other.
"""

from __future__ import annotations

import contextlib
import math
from collections.abc import Iterator
from dataclasses import replace
from typing import Any, Literal, NamedTuple, cast

from interrex import aio
from interrex._errors import ConfigError
from interrex._feed import FeedStatus
from interrex._feed.feed import Feed
from interrex._feed.item import FeedItem, Source
from interrex._feed.mock_store import MockStore
from interrex._feed.options import (
    Plan,
    election_options,
    read_flag,
    read_max_waiting,
    read_name,
    read_policy,
    read_takeover,
)
from interrex._feed.postgres_store import PostgresStore
from interrex._feed.redis_store import RedisStore
from interrex._feed.store import Store
from interrex._member.leadership import BaseLeadership
from interrex._queue.fencing import commands_of, gate_of, key_of
from interrex._queue.gate import LEADERSHIP
from interrex._queue.postgres import is_postgres
from interrex._queue.register import check_prefix, register_suffix
from interrex._types import Token

try:
    from bullmq import Queue
except ImportError as error:
    raise ImportError("interrex.bullmq needs BullMQ: pip install 'interrex[bullmq]'") from error

__all__ = [
    "Feed",
    "FeedItem",
    "FeedStatus",
    "Origin",
    "claim",
    "during",
    "feed_queue",
    "origin",
    "resource_of",
]


class Origin(NamedTuple):
    """The leadership under which a job was added."""

    election: str
    term: int
    incarnation: str

    @property
    def token(self) -> Token:
        """The fencing token, as `interrex.fence` takes it."""
        return Token(self.term, self.incarnation)


def feed_queue(
    queue: object,
    election: aio.Election,
    source: Source,
    *,
    name: str,
    max_waiting: float | str | None = None,
    candidate: bool | str | None = None,
    restart_delay: float | str | None = None,
    max_restart_delay: float | str | None = None,
    resign_after: int | str | None = 5,
    reset_after: float | str = 60.0,
    progress_timeout: float | str | None = None,
    takeover: Literal["fast", "safe"] | None = None,
    require_position: bool | str | None = None,
) -> Feed:
    """Run a source on one instance, and add the jobs of its items exactly once, in order.

    Failures are logged, and are ``warning`` events of the election.

    Parameters
    ----------
    queue : bullmq.Queue
        On Redis or PostgreSQL; other code can still add to it. With an `AioTestElection` it may
        be a mock.
    election : interrex.aio.Election
        The feed's own election takes its settings from this one, and starts and stops with it.
    source : async generator function
        Takes the stored position, or None, and yields a `FeedItem` for each later event. It is
        cancelled at a handover or a seek, and called again whenever it raises or returns.
    name : str
        The position is stored under this name.
    max_waiting : int or math.inf, optional
        Stop reading while this many jobs wait in the queue. We recommend 10,000. ``math.inf`` turns
        off the problem ``feed-full`` for due jobs that no worker takes for five minutes.
    candidate : bool, optional
        Whether this instance competes for the feed; by default as in the election.
    restart_delay : float, default 0.25
        Seconds before the first restart. The delay doubles each time.
    max_restart_delay : float, default 10
        The longest delay.
    resign_after : int or None, default 5
        Hand the feed to another instance after this many consecutive failures, or after fewer slow
        ones. None never does.
    reset_after : float, default 60
        A run of this many seconds resets the failures and the delay, as a stored event does.
    progress_timeout : float, optional
        Restart a source that yields nothing for this many seconds.
    takeover : "fast" or "safe", optional
        By default, a standby takes over from an owner that has been silent for 2.5 s, so both may
        read the source for a while. "safe" waits for the owner's whole lease, for a source that
        allows only one reader. "fast" takes over as soon as the owner's connection ends, and has a
        lease of 1.5 s by default.
    require_position : bool, optional
        Without a stored position, True waits for a seek, and False starts from the beginning. By
        default the feed waits only if its first event with jobs is over ten minutes older than its
        first start, or its outbox's rows were read before that.

    Raises
    ------
    ConfigError
        An argument is invalid, or the election already has a feed of this name.
    """
    if not isinstance(election, aio.Election):
        text = f"a feed needs an interrex.aio.Election, and got {type(election)}"
        raise ConfigError(text, "CONFIG")
    if not callable(source):
        text = f"a feed's source is {source!r:.60}: it must be an async generator function"
        raise ConfigError(text, "CONFIG")
    policy = read_policy(
        restart_delay, max_restart_delay, resign_after, reset_after, progress_timeout
    )
    policy = replace(policy, drain_limit=election._life.drain_limit)
    limit = read_max_waiting(max_waiting)
    requires_position = read_flag("require_position", require_position)
    plan = Plan(
        read_name(name),
        source,
        policy,
        limit or math.inf,
        bool(requires_position) if election._dependents.is_for_tests else requires_position,
        read_takeover(takeover) != "safe",
    )
    own = election_options(candidate, takeover, election._dependents.options)
    election._life.handle.check_saving()  # a feed publishes what it must remember
    own_name = f"{election.name}.feed.{name}"
    store: Store
    checks, suffix = limit != math.inf, register_suffix(election)
    is_queue = issubclass(type(queue), Queue)  # a mock with a spec passes isinstance()
    if is_queue and is_postgres(queue):
        store = PostgresStore(
            queue,
            name,
            own_name,
            max_waiting=plan.max_waiting,
            checks_workers=checks,
            may_create=election._may_create,
            suffix=suffix,
        )
    elif is_queue:
        check_prefix(cast("Any", queue).prefix, election)
        commands = commands_of(queue)
        store = RedisStore(queue, commands, name, own_name, checks_workers=checks, suffix=suffix)
    elif election._dependents.is_for_tests:
        store = MockStore(queue, own_name)
    else:
        raise ConfigError(f"{plan.title} needs a bullmq.Queue, not {queue!r:.60}", "CONFIG")
    return Feed(plan, store, election, own_name, own)


async def claim(queue: object) -> None:
    """Have earlier leaders refused from now on, including their adds that are in flight.

    For a new leader that reads the queue before it adds. Raises as an add does.
    """
    gate = gate_of(queue)
    token = gate.begin().token
    await gate.observed(token, gate.claim(token, key_of(queue)))


def resource_of(queue: object) -> str:
    """Return the ``resource`` that puts a script of `interrex.fence` behind the queue's fence."""
    return gate_of(queue).resource(key_of(queue))


@contextlib.contextmanager
def during(leadership: BaseLeadership[Any]) -> Iterator[None]:
    """Tie the adds of a ``with`` block, and of tasks that it starts, to one leadership.

    They raise NotLeaderError once it is over, even if this member leads again. Leader work needs
    no such block, because its adds already belong to its leadership.
    """
    if not isinstance(leadership, BaseLeadership):
        raise TypeError(f"during() takes a leadership, not {leadership!r:.60}")
    leadership._was_consulted = True
    before = LEADERSHIP.set(leadership)
    try:
        yield
    finally:
        LEADERSHIP.reset(before)


def origin(job: Any) -> Origin | None:
    """Return the leadership that added a job; None for a job that came through a plain queue."""
    found = job.opts.get("interrex")
    return Origin(found["election"], int(found["term"]), found["incarnation"]) if found else None
