"""Members of one election whose queues are in different places: who gets no jobs is warned."""

import asyncio
import contextlib
import json
import subprocess
import threading

import pytest
from bullmq import Queue
from conftest import LIMIT, ROOT

from interrex import Election, Partitions, aio, fence

NODE_MEMBER = """
const { Election } = require('interrex');
const { Queue } = require('bullmq');
const { name, url, prefix } = JSON.parse(process.argv[1]);
const election = new Election({ name, url, label: 'node', timeout: 3000 });
election.on('warning', ({ message }) => console.log(message));
election.fence(new Queue(name, { connection: { url }, prefix }));
election.start().then(() => console.log('started'));
process.stdin.once('data', () => election.resign().catch(() => {})).on('end', () => process.exit());
"""


@pytest.fixture
async def stack():
    async with contextlib.AsyncExitStack() as it:
        yield it


@pytest.fixture
def member(stack, shared_redis, name):
    async def join(label, prefix, database=0, kind=aio.Election):
        election = kind(name, url=shared_redis.url, label=label, timeout=3)
        opts = {"connection": f"{shared_redis.url}/{database}", "prefix": prefix}
        # As at import, where no loop runs.
        fence_it = lambda: election.fence(Queue(name, opts))  # noqa: E731
        if kind is aio.Election:
            queue = await asyncio.to_thread(fence_it)
            await stack.enter_async_context(election)
        else:
            queue = fence_it()
            stack.enter_context(election)
        stack.push_async_callback(queue.close)
        return election, queue

    return join


async def warnings_of(caplog, count):
    async with asyncio.timeout(LIMIT):
        while len(found := [it for it in caplog.messages if "no fenced queue" in it]) < count:
            await asyncio.sleep(0.05)
    return sorted(found)


@pytest.mark.parametrize("kind", [aio.Election, Election], ids=["asyncio", "threads"])
async def test_another_prefix_or_database_is_logged_and_the_same_is_not(kind, member, caplog):
    leader, fed = await member("staging", "staging", kind=kind)
    async with asyncio.timeout(LIMIT):
        while not leader.is_leader():
            await asyncio.sleep(0.05)
    await asyncio.sleep(1.5)  # the leader has been alone for a while
    await member("same", "staging", kind=kind)
    _, starved = await member("prefix", "production", kind=kind)
    await member("database", "staging", 2, kind=kind)
    async with asyncio.timeout(LIMIT):
        while len(leader.members()) < 4:
            await asyncio.sleep(0.05)
    first, second = await warnings_of(caplog, 2)  # before the leader has added anything
    await fed.add("job", {})
    assert 'the leader, staging, has no fenced queue with the prefix "production"' in first
    assert "its own namespace" in first
    assert '"staging" in Redis database 2' in second
    assert [await it.getWaitingCount() for it in (fed, starved)] == [1, 0]


async def spread(stack, kind, url, name, partitions):
    """Return the members `staging` and `production` once each owns its share."""
    groups = [
        kind(name, partitions=partitions, url=url, label=label, timeout=3)
        for label in ("staging", "production")
    ]
    for group in groups:
        if kind is Partitions:
            stack.enter_context(group)
        else:
            await stack.enter_async_context(group)
    async with asyncio.timeout(LIMIT):
        while sorted(len(group.owned()) for group in groups) != [1, partitions - 1]:
            await asyncio.sleep(0.05)
    return groups


@pytest.mark.parametrize("kind", [aio.Partitions, Partitions], ids=["asyncio", "threads"])
async def test_a_group_is_warned_of_environments_and_not_of_tenants(
    kind, stack, shared_redis, name, caplog
):
    def fence_all(group, prefix):
        for partition in group.owned():
            opts = {"connection": shared_redis.url, "prefix": prefix.format(partition)}
            queue = group.election(partition).fence(Queue(name, opts))
            stack.push_async_callback(queue.close)

    for group in await spread(stack, kind, shared_redis.url, f"{name}-tenants", 3):
        fence_all(group, "tenant-{}")
    staging, production = await spread(stack, kind, shared_redis.url, name, 2)
    fence_all(staging, "staging")
    fence_all(production, "production")
    first, second = await warnings_of(caplog, 2)
    assert 'the member production has no fenced queue with the prefix "staging"' in first
    assert 'the member staging has no fenced queue with the prefix "production"' in second


async def test_partitions_that_share_their_queues_are_not_taken_for_tenants(
    stack, shared_redis, name, caplog
):
    for group in await spread(stack, aio.Partitions, shared_redis.url, name, 2):
        (label,) = [it.label for it in group.members() if it.id == group.id]
        for kind, order in {"mail": (0, 1), "reports": (1, 0)}.items():
            queue = Queue(name, {"connection": shared_redis.url, "prefix": f"{label}-{kind}"})
            stack.push_async_callback(queue.close)
            for partition in order:
                group.election(partition).fence(queue)
    first, *_ = await warnings_of(caplog, 2)
    assert 'the member production has no fenced queue with the prefix "staging-' in first


async def test_a_queue_of_another_loop_is_left_to_that_loop(member, shared_redis, name, caplog):
    leader, _ = await member("staging", "staging", kind=Election)
    async with asyncio.timeout(LIMIT):
        while not leader.is_leader():
            await asyncio.sleep(0.05)
    await member("same", "elsewhere", kind=Election)
    _, starved = await member("other", "production", kind=Election)
    warned = threading.Event()

    async def produce():
        opts = {"connection": shared_redis.url, "prefix": "elsewhere"}
        queue = leader.fence(Queue(name, opts))
        await asyncio.to_thread(warned.wait, LIMIT)
        await queue.add("job", {})
        count = await queue.getWaitingCount()
        await queue.close()
        return count

    producer = asyncio.create_task(asyncio.to_thread(asyncio.run, produce()))
    async with asyncio.timeout(LIMIT):
        while len(leader.members()) < 3:
            await asyncio.sleep(0.05)
    try:
        (warning,) = await warnings_of(caplog, 1)
    finally:
        warned.set()
    assert await producer == 1
    assert f'"{starved.prefix}"' in warning


async def test_node_and_python_read_each_others_flags(member, stack, shared_redis, name, caplog):
    given = json.dumps({"name": name, "url": shared_redis.url, "prefix": "stägïng"})
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
    node = await asyncio.create_subprocess_exec("node", "-e", NODE_MEMBER, given, cwd=ROOT, **pipes)
    stack.push_async_callback(node.communicate, b"\n")
    assert await asyncio.wait_for(node.stdout.readline(), LIMIT) == b"started\n"
    same, _ = await member("same", "stägïng")
    await member("python", "production")
    (warning,) = await warnings_of(caplog, 1)
    assert 'leader, node, has no fenced queue with the prefix "production"' in warning

    await same.set_eligible(False)
    node.stdin.write(b"resign\n")
    said = await asyncio.wait_for(node.stdout.readline(), LIMIT)
    assert said.startswith(b"the leader, python, has no fenced queue")


async def test_a_closed_queue_is_not_reconnected(own_redis, name):
    async with (
        aio.Election(name, url="memory:", timeout=20) as leader,
        aio.Election(name, url="memory:", timeout=20) as standby,
    ):
        queues = [Queue(name, {"connection": own_redis.url}) for _ in range(2)]
        for queue, election in zip(queues, (leader, standby), strict=True):
            await election.fence(queue).close()
        await asyncio.sleep(1.5)
        assert [queue.backend.connection.conn.connection for queue in queues] == [None, None]


def test_a_refusal_is_recognized_with_the_colon_that_valkey_glide_adds():
    refused = fence.refusal(RuntimeError("FENCED: x has seen more"))
    assert isinstance(refused, fence.FencedError)
    assert str(refused) == "x has seen more"
