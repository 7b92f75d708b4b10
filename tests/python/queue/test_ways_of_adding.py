"""The less usual ways to add through a view, and what a queue that stays open keeps of them."""

import asyncio
import functools
import gc
import os
import weakref
from unittest import mock

import pytest
from bullmq import FlowProducer, Queue
from queue_members import Frozen, count_of, lead_again
from redis import Redis, ResponseError
from redis.asyncio.client import Pipeline

from interrex import ConfigError, aio
from interrex.bullmq import claim
from interrex.fence import FencedError


@pytest.fixture
async def leader(name):
    async with aio.Election(name, url="memory:", timeout=60) as election:
        await election.wait_leader()
        yield election


@pytest.fixture
async def opened(shared_redis):
    made = []

    def make(kind, *name, **options):
        made.append(kind(*name, {"connection": shared_redis.url, **options}))
        return made[-1]

    yield make
    for it in made:
        await it.close()


async def test_an_add_that_was_wrapped_on_the_queue_is_refused(leader, opened, name):
    queue = opened(Queue, name)
    queue.add = functools.partial(queue.add)
    with pytest.raises(ConfigError, match=r"its add was replaced.*the view instead"):
        leader.fence(queue)


async def test_a_function_of_the_instance_is_refused_and_a_method_is_fenced(leader, opened, name):
    class Emails(Queue):
        def __init__(self, *args):
            super().__init__(*args)
            self.remind = lambda: self.add("remind", {})
            self.greet = functools.partial(self.add, "greet", {})
            self.alias = self.thank

        def thank(self):
            return self.add("thank", {})

    queue = opened(Emails, name)
    former = Frozen(leader).fence(queue)
    await lead_again(leader)
    await leader.fence(queue).thank()
    for way in ("remind", "greet", "alias"):
        with pytest.raises(ConfigError, match=f"{way} can't be called.*Make it a method"):
            await getattr(former, way)()
    with pytest.raises(FencedError):
        await former.thank()
    assert await count_of(queue) == 1


@pytest.mark.parametrize(("child", "prefix"), [("{emails}", "bull"), ("emails", "mail")])
async def test_a_flow_is_refused_by_the_register_of_a_child(child, prefix, leader, opened, name):
    parent, child = f"{{{name}}}", child + name
    queues = [opened(Queue, parent), opened(Queue, child, prefix=prefix)]
    children = [{"name": "child", "queueName": child, "prefix": prefix}] * 2
    flow, flows = (
        {"name": "parent", "queueName": parent, "children": children},
        opened(FlowProducer),
    )
    former = Frozen(leader).fence(flows)
    await former.add(flow)
    await lead_again(leader)
    former_view = Frozen(leader).fence(queues[1])
    await claim(leader.fence(queues[1]))
    for adding in (former.add(flow), former.addBulk([{"name": "a", "queueName": parent}, flow])):
        with pytest.raises(FencedError):
            await adding
    assert [await count_of(it) for it in queues] == [1, 2]
    await lead_again(leader)
    await leader.fence(flows).add(flow)
    with pytest.raises(FencedError):
        await former_view.add("job", {})


async def test_flows_over_too_many_registers_are_refused(leader, opened, name, shared_redis):
    view = leader.fence(opened(FlowProducer))
    flows = [{"name": "job", "queueName": f"{{{name}-{n}}}"} for n in range(65)]
    with pytest.raises(ConfigError, match=r"span 65 hash tags.*several calls"):
        await view.addBulk(flows)
    assert Redis.from_url(shared_redis.url).keys(f"*{name}-*") == []
    assert len(await view.addBulk(flows[1:])) == 64


async def test_a_bulk_raises_for_a_job_that_redis_refuses(leader, opened, name, shared_redis):
    queue = opened(Queue, name)
    Redis.from_url(shared_redis.url).set(queue.toKey("delayed"), "not a sorted set")
    jobs = [{"name": "job", "data": {}, "opts": {"delay": delay}} for delay in (0, 60_000)]
    with pytest.raises(ResponseError, match="WRONGTYPE"):
        await leader.fence(queue).addBulk(jobs)


async def test_a_queue_keeps_no_view_and_no_election_that_has_stopped(opened, name):
    queue, gone = opened(Queue, name), []

    async def run():
        async with aio.Election(f"{name}-{len(gone)}", url="memory:") as election:
            view = election.fence(queue, slot=lambda *_: None)
            await election.wait_leader()
            await view.add("job", {})
            await view.upsertJobScheduler("report", {"every": 3_600_000})
            gone.extend(map(weakref.ref, (election, election._life, view)))

    async def descriptors():
        await asyncio.sleep(0)
        gc.collect()
        return len(os.listdir("/dev/fd"))

    await run()
    before = await descriptors()
    for _ in range(30):
        await run()
    assert await descriptors() <= before + 2
    assert [it() for it in gone] == [None] * len(gone)


async def test_a_flow_does_not_depend_on_the_script_cache(leader, opened, name, shared_redis):
    view, redis = leader.fence(opened(FlowProducer)), Redis.from_url(shared_redis.url)
    flow = {"name": "parent", "queueName": name, "children": [{"name": "a", "queueName": name}] * 2}
    send = Pipeline._execute_transaction

    async def flush_first(*args):
        redis.script_flush()
        return await send(*args)

    with mock.patch.object(Pipeline, "_execute_transaction", flush_first):
        await view.add(flow)
    assert await count_of(opened(Queue, name)) == 3
