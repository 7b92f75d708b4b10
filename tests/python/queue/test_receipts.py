"""A request that arrives twice adds once. tests/queue-trial does the same with real resets."""

import gc
import os
from unittest import mock

import pytest
from bullmq import FlowProducer, Queue
from private_servers import RedisServer
from queue_members import Frozen, count_of, lead_again
from redis import ConnectionError as Disconnection
from redis import Redis
from redis.asyncio import Connection, RedisCluster
from redis.asyncio import Redis as Client
from redis.asyncio.retry import Retry
from redis.backoff import NoBackoff

from interrex import aio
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

    def make(kind, *name):
        client = Client.from_url(
            shared_redis.url, decode_responses=True, retry=Retry(NoBackoff(), 3)
        )
        made.append(kind(*name, {"connection": client}))
        return made[-1]

    yield make
    for it in made:
        await it.close()


@pytest.fixture
def receipts(shared_redis, name):
    with Redis.from_url(shared_redis.url) as redis:
        yield lambda: [redis.hlen(key) for key in redis.keys(f"*:{name}*:receipts:*")]


def jobs(count):
    return [{"name": "job", "data": {"n": n}} for n in range(count)]


def flow_in(name):
    root, *children = [{**job, "queueName": name} for job in jobs(3)]
    return {**root, "children": children}


async def add(election, queue, _):
    return [await election.fence(queue).add("job", {"n": 0})]


async def add_bulk(election, queue, _):
    return await election.fence(queue).addBulk(jobs(100))


async def add_flow(election, queue, flows):
    tree = await election.fence(flows).add(flow_in(queue.name))
    return [node["job"] for node in (tree, *tree["children"])]


@pytest.mark.parametrize("way", [add, add_bulk, add_flow])
async def test_a_former_leader_gets_the_ids_after_a_lost_reply(way, leader, opened, name):
    queue, other, flows = opened(Queue, name), opened(Queue, name), opened(FlowProducer)
    former = Frozen(leader)
    await way(former, queue, flows)
    await other.obliterate(force=True)
    read, stored = Connection.read_response, {}

    async def lose_reply(connection, *args, **options):
        reply = await read(connection, *args, **options)
        if reply in ("OK", "QUEUED"):
            return reply
        patch.stop()
        found = await other.getJobs(["waiting", "waiting-children"])
        stored.update({job.data["n"]: job.id for job in found})
        await other.obliterate(force=True)  # as workers do with removeOnComplete
        await lead_again(leader)
        await claim(leader.fence(other))
        raise Disconnection

    patch = mock.patch.object(Connection, "read_response", lose_reply)
    patch.start()
    added = await way(former, queue, flows)
    assert dict(enumerate(job.id for job in added)) == stored
    assert await count_of(other) == 0


async def test_bad_flows_and_many_queues_leave_one_small_hash(leader, opened, name, receipts):
    flows = leader.fence(opened(FlowProducer))
    for count in range(20):
        bad = {"name": "bad", "queueName": name, "data": object()}
        with pytest.raises(TypeError):
            await flows.add({**flow_in(name), "children": [bad]})
        gc.collect()
        await leader.fence(opened(Queue, f"{name}-{count}")).add("job", {})
    assert receipts() == [1]


@pytest.mark.filterwarnings("ignore:.*fork:DeprecationWarning")
def test_a_forked_process_is_another_sender():
    from interrex._queue.receipts import Ticket

    def sender():
        ticket = Ticket(["register"], "token")
        ticket.end()
        return ticket.word()[16:32]

    parent = sender()
    if (child := os.fork()) == 0:
        os._exit(sender() == parent)
    assert os.waitpid(child, 0)[1] == 0


async def test_a_large_bulk_has_few_arguments(leader, opened, name):
    queue = opened(Queue, name)
    data = {"text": "ü\r\n\0𝄞"}
    with mock.patch.object(
        Connection, "pack_command", autospec=True, side_effect=Connection.pack_command
    ) as pack:
        added = await leader.fence(queue).addBulk([{"name": "ü", "data": data}] * 2000)
    assert 0 < max(len(call.args) for call in pack.call_args_list) < 100
    (last,) = await queue.getJobs(["waiting"], 0, 0)
    assert (last.id, last.name, last.data) == (added[-1].id, "ü", data)


async def test_a_transaction_on_a_cluster(leader, name, tmp_path):
    server = RedisServer(tmp_path, cluster=True)
    try:
        client = RedisCluster("127.0.0.1", server.port, decode_responses=True)
        options = {"connection": client, "prefix": "{bull}"}
        queue, flows = Queue(name, options), FlowProducer(options)
        former = Frozen(leader)
        ids = {job.id for job in await add_flow(former, queue, flows)}
        assert ids == {job.id for job in await queue.getJobs(["waiting", "waiting-children"])}
        await lead_again(leader)
        await claim(leader.fence(queue))
        with pytest.raises(FencedError):
            await add_flow(former, queue, flows)
        assert await count_of(queue) == 3
        await queue.close()
    finally:
        server.kill()
