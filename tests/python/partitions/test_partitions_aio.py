"""Groups of partitions under asyncio."""

import asyncio
import collections
import contextlib
import gc
import json

import pytest
from bullmq import Queue
from conftest import LASTING, LIMIT, eventually

from interrex import ConfigError, Credentials, NotLeaderError, Partitions, aio, status
from interrex.bullmq import origin, resource_of
from interrex.metrics import Collector

QUICK = {"profile": "fast", "heartbeat": 0.05, "timeout": 1}


async def until(look):
    async with asyncio.timeout(LIMIT):
        while not look():  # noqa: ASYNC110
            await asyncio.sleep(0.005)


@contextlib.asynccontextmanager
async def running(group, handler):
    async with group:
        runner = asyncio.create_task(group.run(handler))
        yield group
    await asyncio.wait_for(runner, LIMIT)


async def test_work_moves_with_its_checkpoint(shared_redis, name):
    done = []

    async def ask():
        return Credentials("default", "any")

    def member():
        group = aio.Partitions(name, url=shared_redis.url, partitions=4, credentials=ask, **QUICK)

        async def work(partition, leadership):
            election = group.election(partition)
            step = (election.value or 0) + 1
            done.append((partition, step))
            await leadership.draining.wait()
            await election.publish(step)

        return running(group, work)

    async with member():
        await until(lambda: len(done) == 4)
        async with member() as second:
            await until(lambda: len(done) == 6)
            moved = second.owned()
        await until(lambda: len(done) == 8)
    assert sorted(done) == [(p, n) for p in range(4) for n in ((1, 2, 3) if p in moved else (1,))]


async def test_handlers_that_raise_or_ignore_their_drain(name):
    calls, cancelled = collections.Counter(), []

    async def work(partition, leadership):
        calls[partition] += 1
        if partition == "eu" and calls["eu"] == 1:
            raise KeyError("tenant")
        try:
            await asyncio.Event().wait()
        finally:
            cancelled.append(partition)

    group = aio.Partitions(name, url="memory:", partitions=["eu", "us"], drain_limit=0.1, **QUICK)
    events = group.events()
    async with running(group, work):
        await until(lambda: calls == {"eu": 2, "us": 1})
        await group.set_eligible(False)
        assert group.owned() == []
        await until(lambda: sorted(cancelled) == ["eu", "us"])
        await group.set_eligible(True)
        await until(lambda: calls == {"eu": 3, "us": 2})
    kinds = collections.Counter([event.kind async for event in events])
    assert (kinds["assigned"], kinds["revoked"], kinds["error"], kinds["stopped"]) == (4, 4, 1, 1)


async def test_cancelling_run_cancels_the_handlers(name):
    working = set()

    async def work(partition, leadership):
        working.add(partition)
        try:
            await asyncio.Event().wait()
        finally:
            working.remove(partition)

    async with aio.Partitions(name, url="memory:", partitions=3, **LASTING) as group:
        runner = asyncio.create_task(group.run(work))
        await until(lambda: len(working) == 3)
        runner.cancel()
        with pytest.raises(asyncio.CancelledError):
            await runner
        assert working == set()


async def test_waiting_for_a_partition_and_a_mismatch(name):
    group = aio.Partitions(name, url="memory:", partitions=2, **QUICK)
    await group.set_eligible(False)
    async with group:
        waiting = asyncio.create_task(group.election(1).wait_leader())
        await asyncio.sleep(0.05)
        assert not waiting.done()
        await group.set_eligible(True)
        assert (await asyncio.wait_for(waiting, LIMIT)).token == group.election(1).token
        with pytest.raises(ConfigError, match="other partitions"):
            await aio.Partitions(name, url="memory:", partitions=3, **QUICK).start()


async def test_a_blocked_loop_gives_up_its_partitions(name):
    options = {"url": "memory:", "partitions": 2, **QUICK}
    async with aio.Partitions(name, stall_limit=0.3, **options) as group:
        with Partitions(name, **options) as other:
            await until(lambda: len(group.owned()) == len(other.owned()) == 1)
            eventually(lambda: other.owned() == [0, 1])  # blocks the loop
            await until(lambda: len(group.owned()) == 1)


def test_a_closed_loop_stops_the_group(name):
    group = aio.Partitions(name, url="memory:", partitions=2, **LASTING)

    async def own_all():
        await group.start()
        await until(lambda: group.owned() == [0, 1])

    asyncio.run(own_all())
    gc.collect()
    assert group.owned() == []
    asyncio.run(own_all())
    asyncio.run(group.stop())


async def test_partitions_on_one_queue_have_separate_fences(shared_redis, name):
    async with aio.Partitions(name, url="memory:", partitions=2, **LASTING) as group:
        elections = [group.election(partition) for partition in group.partitions]
        queues = [e.fence(Queue(name, {"connection": shared_redis.url})) for e in elections]
        await until(lambda: group.owned() == [0, 1])
        for _ in range(2):
            jobs = [await queue.add("job", {}) for queue in queues * 2]
            origins = [(origin(job).election, origin(job).token) for job in jobs]
            assert origins == [(f"{name}/{p}", elections[p].token) for p in (0, 1, 0, 1)]
            await group.set_eligible(False)
            with pytest.raises(NotLeaderError):
                await queues[0].add("job", {})
            await group.set_eligible(True)
            await until(lambda: group.owned() == [0, 1])
        assert resource_of(queues[1]).endswith(f":{name}%2F1@memory")  # as in Node
        assert await queues[0].getWaitingCount() == 8
        for queue in queues:
            await queue.close()


async def test_the_status_page_and_metrics_show_a_group(name):
    sent = asyncio.Queue()
    scope = {"type": "http", "method": "GET", "headers": [(b"accept", b"text/event-stream")]}

    def counted():
        samples = [sample for family in Collector().collect() for sample in family.samples]
        told = {sample.name: sample.value for sample in samples if sample.labels["name"] == name}
        return [told.get(f"interrex_partitions{end}") for end in ("", "_owned", "_unowned")]

    async with aio.Partitions(name, url="memory:", partitions=3, **LASTING) as group:
        await until(lambda: counted() == [3, 3, 0])
        serving = asyncio.create_task(status.page(group)(scope, sent.get, sent.put))
        *_, state = [await sent.get() for _ in range(3)]
        serving.cancel()
        assert json.loads(state["body"].removeprefix(b"data: "))["name"] == name
