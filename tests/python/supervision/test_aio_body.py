"""asyncio: the body of `lead` is cancelled on loss, as asyncio.timeout cancels."""

import asyncio
import contextlib

import pytest
from conftest import LASTING, LIMIT, eventually, lose_soon

from interrex import LeadershipLost, aio


async def test_a_lost_record_cancels(name, own_redis):
    async with aio.Election(name, url=own_redis.url, **LASTING) as election:
        with pytest.raises(LeadershipLost) as caught:
            async with election.lead(timeout=LIMIT):
                own_redis.call("FLUSHALL")
                await asyncio.sleep(3600)
        assert caught.value.reason in ("record-lost", "store-changed", "superseded")


async def test_a_silent_server_cancels(name, own_redis):
    async with aio.Election(name, url=own_redis.url, profile="swift") as election:
        with pytest.raises(LeadershipLost) as caught:
            async with election.lead(timeout=LIMIT):
                own_redis.freeze()
                await asyncio.sleep(3600)
        own_redis.thaw()
        assert caught.value.reason in ("expired", "cut-off", "presence-lost")


async def test_a_body_may_clean_up(losing):
    steps = []
    with pytest.raises(LeadershipLost):
        async with losing.lead(timeout=LIMIT) as leadership:
            lose_soon(losing)
            try:
                await asyncio.sleep(3600)
            finally:
                await asyncio.sleep(0)
                steps.append(leadership.check())
    assert steps == [False]


async def test_a_body_that_swallows_the_cancellation_is_told_on_exit(losing):
    with pytest.raises(LeadershipLost):
        async with losing.lead(timeout=LIMIT):
            lose_soon(losing)
            with contextlib.suppress(asyncio.CancelledError):
                await asyncio.sleep(3600)
    assert asyncio.current_task().cancelling() == 0


async def test_an_exception_of_the_body_wins_and_carries_the_loss(losing):
    with pytest.raises(KeyError) as caught:
        async with losing.lead(timeout=LIMIT):
            lose_soon(losing)
            try:
                await asyncio.sleep(3600)
            except asyncio.CancelledError as cancelled:
                raise KeyError("mine") from cancelled
    assert isinstance(caught.value.__context__, asyncio.CancelledError)
    assert isinstance(caught.value.__context__.__context__, LeadershipLost)
    assert asyncio.current_task().cancelling() == 0


async def test_a_cancellation_from_outside_is_never_swallowed(losing):
    started = asyncio.Event()

    async def body():
        async with losing.lead(timeout=LIMIT):
            started.set()
            await asyncio.sleep(3600)

    task = asyncio.create_task(body())
    await started.wait()
    task.cancel("enough")
    with pytest.raises(asyncio.CancelledError, match="enough"):
        await task
    await asyncio.to_thread(eventually, lambda: losing.metrics()["defeated_by"]["resigned"] == 1)


async def test_a_cancellation_from_outside_beside_the_loss(losing):
    started = asyncio.Event()

    async def body():
        async with losing.lead(timeout=LIMIT) as leadership:
            started.set()
            try:
                await asyncio.sleep(3600)
            finally:
                assert not leadership.check()  # lost
                asyncio.current_task().cancel()  # and somebody cancels as well

    task = asyncio.create_task(body())
    await started.wait()
    lose_soon(losing)
    with pytest.raises(asyncio.CancelledError):
        await task


@pytest.mark.parametrize("inner", [True, False])
async def test_timeouts_nest(losing, inner):
    with pytest.raises(TimeoutError if inner else LeadershipLost):
        if inner:
            async with losing.lead(timeout=LIMIT), asyncio.timeout(0.01):
                await asyncio.sleep(3600)
        else:
            async with asyncio.timeout(LIMIT), losing.lead(timeout=LIMIT):
                lose_soon(losing)
                await asyncio.sleep(3600)
    assert asyncio.current_task().cancelling() == 0


async def test_a_task_group_in_the_body_ends_with_it(losing):
    ended = []

    async def child():
        try:
            await asyncio.sleep(3600)
        finally:
            ended.append(True)

    with pytest.raises(LeadershipLost):
        async with losing.lead(timeout=LIMIT), asyncio.TaskGroup() as group:
            group.create_task(child())
            group.create_task(child())
            lose_soon(losing)
    assert ended == [True, True]
