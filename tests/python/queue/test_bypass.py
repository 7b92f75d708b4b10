"""A release of BullMQ that takes another private way to its server, imitated. Nothing is stored."""

import copy
from unittest import mock

import pytest
from bullmq import FlowProducer, Queue
from queue_members import count_of

from interrex import ConfigError, aio

REFUSED = "unsupported way, so none was added"


@pytest.fixture
async def leader(name):
    async with aio.Election(name, url="memory:", timeout=60) as election:
        await election.wait_leader()
        yield election


def through_client(backend, client):
    """Return BullMQ's scripts as they would be if each call registered its own."""
    scripts = copy.copy(backend.scripts)
    scripts.commands = {
        name: client.register_script(it.script) for name, it in scripts.commands.items()
    }
    return scripts


WAYS = {
    "the connection's client": lambda it: through_client(it, it.connection.conn),
    "the scripts' client": lambda it: through_client(it, it.scripts.redisClient),
    "another table of scripts": lambda it: it.spare,
}


@pytest.mark.parametrize("way", WAYS)
async def test_on_redis(way, leader, name, shared_redis):
    queue = Queue(name, {"connection": shared_redis.url})
    queue.backend.spare = copy.copy(queue.backend.scripts)

    async def add_job(backend, job):
        return await WAYS[way](backend).addJob(job)

    async def add_jobs(backend, jobs):
        return [await add_job(backend, job) for job in jobs]

    with mock.patch.multiple(type(queue.backend), addJob=add_job, addJobs=add_jobs):
        view = leader.fence(queue)
        for adding in (view.add("job", {}), view.addBulk([{"name": "job", "data": {}}])):
            with pytest.raises(ConfigError, match=REFUSED):
                await adding
        assert await count_of(queue) == 0
        await queue.add("job", {})
    assert await count_of(queue) == 1, "the imitation does add"
    await queue.close()


async def test_a_transaction_without_a_fenced_script(leader, name, shared_redis):
    flows = FlowProducer({"connection": shared_redis.url})
    queue = Queue(name, {"connection": shared_redis.url})

    async def add_flow(backend, entries):
        async with backend.connection.conn.pipeline() as transaction:
            await queue.backend.scripts.addJob(entries[0]["job"], transaction)
            return await transaction.execute()

    with (
        mock.patch.object(type(flows.backend), "addFlow", add_flow),
        pytest.raises(ConfigError, match=REFUSED),
    ):
        await leader.fence(flows).add({"name": "job", "queueName": name})
    assert await count_of(queue) == 0
    await flows.close()
    await queue.close()


async def test_on_postgres(leader, name, shared_postgres):
    queue = Queue(name, {"backend": "postgres", "connection": shared_postgres.url})
    kind = type(queue.backend)
    plain = kind.addJob

    async def add_job(backend, job):
        direct = copy.copy(backend)
        direct._run = kind._run.__get__(direct)
        return await plain(direct, job)

    with mock.patch.object(kind, "addJob", add_job):
        with pytest.raises(ConfigError, match=REFUSED):
            await leader.fence(queue).add("job", {})
        assert await count_of(queue) == 0
        await queue.add("job", {})
    assert await count_of(queue) == 1, "the imitation does add"
    await queue.close()
