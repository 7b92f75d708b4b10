"""Rebalancing and preemption abort work at the drain limit, and keep the lease until it returns."""

import asyncio
import contextlib
import threading
import time

import pytest
from conftest import LASTING, LIMIT

from interrex import Election, LeadershipLost, NotLeaderError, Partitions, aio

OPTIONS = {"url": "memory:", **LASTING, "drain_limit": 0.05}
KEYS = ["a", "d"]  # one in each of two partitions
RUNS = {
    "handler": lambda group, fn: group.run(fn),
    "key": lambda group, fn: group.run_keys(fn, keys=lambda: KEYS),
}


def until(look):
    deadline = time.monotonic() + LIMIT
    while not (found := look()):
        assert time.monotonic() < deadline
        time.sleep(0.005)
    return found


@contextlib.contextmanager
def scale_up(name, run):
    """The first member works on both partitions, and the second has made it abort one."""
    begun, finish = [], threading.Event()

    def work(_, leadership):
        begun.append(leadership)
        finish.wait(6 * LIMIT)
        with contextlib.suppress(NotLeaderError):
            leadership.publish("done")
        leadership.draining.wait()

    with Partitions(name, partitions=2, **OPTIONS) as first:
        threading.Thread(target=run, args=(first, work), daemon=True).start()
        until(lambda: len(begun) == 2)
        with Partitions(name, partitions=2, **OPTIONS) as second:
            try:
                second.owns(0)
                until(lambda: not all(it.check() for it in begun))
                yield first, second, finish
            finally:
                finish.set()


@pytest.mark.parametrize("kind", RUNS)
def test_rebalancing_waits_for_a_thread(name, kind):
    with scale_up(name, RUNS[kind]) as (first, second, finish):
        moving = 1 if first.owns(0) else 0
        time.sleep(0.3)
        assert first.election(moving).role == "draining"
        assert not second.owns(moving)
        finish.set()
        until(lambda: second.owns(moving))
        assert second.election(moving).value == "done"


@pytest.mark.parametrize("kind", RUNS)
@pytest.mark.parametrize("end", [Partitions.stop, lambda group: group.set_eligible(False)])
def test_a_stop_or_a_withdrawal_ends_that_wait(name, kind, end, caplog):
    with scale_up(name, RUNS[kind]) as (first, second, _):
        end(first)
        until(lambda: second.owns(0) and second.owns(1))
        assert "after its abort" not in caplog.text


@pytest.mark.parametrize("kind", RUNS)
async def test_rebalancing_cancels_a_task_once_and_waits_for_its_cleanup(name, kind):
    begun, cancelled, finish = [], asyncio.Event(), asyncio.Event()

    async def work(_, leadership):
        begun.append(leadership)
        try:
            await asyncio.Future()
        finally:
            cancelled.set()
            await finish.wait()
            with contextlib.suppress(NotLeaderError):
                await leadership.publish("done")

    async with asyncio.timeout(LIMIT), aio.Partitions(name, partitions=2, **OPTIONS) as first:
        running = asyncio.create_task(RUNS[kind](first, work))
        await asyncio.to_thread(until, lambda: len(begun) == 2)
        async with aio.Partitions(name, partitions=2, **OPTIONS) as second:
            second.owns(0)
            await cancelled.wait()
            moving = 1 if first.owns(0) else 0
            await asyncio.sleep(0.3)
            is_early = second.owns(moving)
            finish.set()
            await asyncio.to_thread(until, lambda: second.owns(moving))
            assert (is_early, second.election(moving).value) == (False, "done")
    await running


def test_preemption_waits_for_a_block_and_tells_it_why_it_was_aborted(name):
    options = {**OPTIONS, "timeout": 1.5}
    favourite = Election(name, priority=1, preempt=True, **options)
    with Election(name, **options) as leader, contextlib.ExitStack() as stack:
        with pytest.raises(LeadershipLost) as lost, leader.lead() as leadership:  # noqa: PT012
            stack.enter_context(favourite).is_leader()  # an idle member would not preempt
            until(lambda: not leadership.check())
            time.sleep(0.3)
            is_early = favourite.is_leader()
            leadership.publish("done")
        until(favourite.is_leader)
        assert (is_early, lost.value.reason, favourite.value) == (False, "transferred", "done")
