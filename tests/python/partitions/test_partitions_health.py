"""Partitions stay only with members that can work on them."""

import asyncio
import contextlib
import itertools
import threading

import pytest
from conftest import LASTING, LIMIT, STALL, eventually, refused
from test_partitions import QUICK, running
from test_partitions_aio import running as running_tasks
from test_partitions_aio import until

from interrex import Partitions, aio


@pytest.fixture
def options(shared_redis, name):
    return {"name": name, "url": shared_redis.url, "partitions": 2, **QUICK}


@contextlib.contextmanager
def healthy(options):
    """A member that writes a checkpoint and works on; yields the partitions that it works on."""
    working = set()

    def work(partition, leadership):
        leadership.publish("healthy")
        working.add(partition)
        leadership.draining.wait()
        working.remove(partition)

    with running(Partitions(**options), work):
        yield working


def test_a_member_whose_handler_always_raises_loses_its_partitions(options):
    def fail(partition, leadership):
        raise OSError("disk full")

    with running(Partitions(**options), fail) as broken:
        eventually(lambda: len(broken.owned()) == 2)
        with healthy(options) as working:
            eventually(lambda: len(working) == 2)


def test_a_member_has_no_share_until_it_looks_at_its_partitions(options):
    with Partitions(**options) as idle:
        eventually(lambda: repr(idle).endswith("owns 2 of 2>"))
        with healthy(options) as working:
            eventually(lambda: len(working) == 2)
            eventually(lambda: len(idle.owned()) == 1)


async def test_a_partition_that_fails_everywhere_does_not_bounce(options):
    calls = []

    def member(who):
        async def fail(partition, leadership):
            calls.append((who, leadership.term))
            raise ValueError("poisoned")

        return running_tasks(aio.Partitions(**options | {"partitions": 1}), fail)

    async with member("a"), member("b"):
        await until(lambda: len({who for who, _ in calls}) == 2)
        # It is offered 2.3 s after its first call, and the sixth is made after 3.1 s.
        await until(lambda: calls.count(calls[-1]) >= 6)
        owners = [who for who, _ in itertools.groupby(who for who, _ in calls)]
    assert len(owners) <= 4


def test_a_hung_handler_is_given_up_and_its_checkpoint_is_refused(options, clock):
    release, errors = threading.Event(), []

    def hang(partition, leadership):
        if release.is_set():
            return
        clock.let_pass()
        leadership.draining.wait(LIMIT)
        clock.let_pass()
        release.wait(2 * LIMIT)
        errors.append(refused("NOT_LEADER", lambda: stuck.election(partition).publish("old")))

    with Partitions(**options, drain_limit=600) as stuck:
        runner = threading.Thread(target=lambda: stuck.run(hang, progress_timeout=STALL))
        runner.start()
        try:
            eventually(lambda: len(stuck.owned()) == 2)
            with healthy(options) as working:
                eventually(lambda: len(working) == 2)
            eventually(lambda: len(stuck.owned()) == 2)  # for want of another member
        finally:
            release.set()
        eventually(lambda: len(errors) == 2)
        assert [stuck.election(partition).value for partition in (0, 1)] == ["healthy"] * 2
    runner.join(LIMIT)


async def test_a_stalled_handler_is_restarted_in_its_assignment(options, clock):
    terms = []

    async def subscribe(partition, leadership):
        terms.append(leadership.term)
        if len(terms) == 1:
            clock.let_pass()
            await asyncio.Event().wait()
        await leadership.draining.wait()

    async with aio.Partitions(**options | LASTING | {"partitions": 1}) as group:
        events = group.events(LIMIT)
        runner = asyncio.create_task(group.run(subscribe, progress_timeout=STALL))
        error = await anext(event async for event in events if event.kind == "error")
        await until(lambda: len(terms) == 2)
    await runner
    assert (error.partition, error.error.code, terms) == (0, "TIMEOUT", [terms[0]] * 2)
