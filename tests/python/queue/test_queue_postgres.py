"""A fenced queue in real databases. Node's postgres-setups.test.js has more on the shared SQL."""

import asyncio
import json
import re
from pathlib import Path
from unittest import mock

import pytest
from bullmq import Queue
from private_servers import PostgresServer
from psycopg.errors import InsufficientPrivilege
from queue_members import Frozen, count_of, lead_again

from interrex import ConfigError, aio, fence
from interrex.fence import FencedError

RELEASED = Path(__file__).parents[2] / "compat/stored/bfb1b57/fence-queue-postgres.json"
HOMES = "SELECT schemaname FROM pg_tables WHERE tablename = 'interrex_fences'"


def large(tag="job"):
    return [{"name": "job", "data": {}, "opts": {"jobId": f"{tag}{n:x>500}"}} for n in range(200)]


@pytest.fixture
async def queue_at(name):
    made = []

    def make(url):
        made.append(Queue(name, {"backend": "postgres", "connection": url}))
        return made[-1]

    yield make
    for it in made:
        await it.close()


@pytest.fixture
async def leader(name):
    async with aio.Election(name, url="memory:", timeout=60) as election:
        await election.wait_leader()
        yield election


async def assert_fences(leader, queue):
    former = Frozen(leader).fence(queue)
    await lead_again(leader)
    await leader.fence(queue).add("job", {}, {"jobId": f"term{leader.term}"})
    for adding in (former.add("job", {}), former.addBulk(large())):
        with pytest.raises(FencedError):
            await adding


async def test_first_adds_create_the_fence(own_postgres, leader, queue_at):
    queues = [queue_at(own_postgres.url) for _ in range(5)]
    await asyncio.gather(*(leader.fence(it).add("job", {}) for it in queues))
    assert own_postgres.say(HOMES) == "bullmq"
    own_postgres.say("DROP FUNCTION bullmq.interrex_fence")
    await assert_fences(leader, queues[0])


async def test_without_create_table_it_says_what_to_run(own_postgres, name, queue_at):
    queue = queue_at(own_postgres.url)
    async with aio.Election(name, url="memory:", create_table="false") as leader:
        await leader.wait_leader()
        with pytest.raises(ConfigError, match="create_table is false.*interrex fence postgres"):
            await leader.fence(queue).add("job", {})
        assert (own_postgres.say(HOMES), await count_of(queue)) == ("", 0)
        own_postgres.say(f"SET search_path = public; {fence.sql.postgres}")
        await assert_fences(leader, queue)


async def test_a_restricted_role_keeps_adding_with_the_fence_of_0_9(own_postgres, leader, queue_at):
    own_postgres.say("\n".join(json.loads(RELEASED.read_bytes())["data"]))
    queue = queue_at(own_postgres.url)
    await queue.getJobCounts()
    own_postgres.say("""CREATE ROLE shop; GRANT USAGE ON SCHEMA bullmq TO shop;
        GRANT ALL ON ALL TABLES IN SCHEMA bullmq TO shop;
        GRANT ALL ON ALL SEQUENCES IN SCHEMA bullmq TO shop""")
    await queue.backend.connection.run("SET ROLE shop", [])
    view = leader.fence(queue)
    with pytest.raises(ConfigError, match="may not use the fence") as denied:
        await view.add("job", {})
    own_postgres.say(re.search("run: (.*)", str(denied.value))[1].replace("ROLE", "shop"))
    with pytest.raises(InsufficientPrivilege):  # BullMQ would create a sequence for the id
        await view.add("job", {})
    await view.add("job", "x" * 200_000, {"jobId": "large"})
    with pytest.raises(ConfigError, match=r"no procedure interrex_run.*interrex fence postgres"):
        await view.addBulk(large())
    assert await count_of(queue) == 1
    own_postgres.say(f"SET search_path = public; {fence.sql.postgres}")
    await assert_fences(leader, queue)


async def test_a_large_bulk_is_committed_before_its_ids_are_sent(shared_postgres, leader, queue_at):
    """Otherwise a leader that froze without reading them would block its successor."""
    queue, jobs = queue_at(shared_postgres.url), large()
    connection = queue.backend.connection
    with mock.patch.object(connection, "run", wraps=connection.run) as run:
        added = await leader.fence(queue).addBulk(jobs)
    assert [job.id for job in added] == [job["opts"]["jobId"] for job in jobs]
    assert re.search(r"CALL \w+\.interrex_run", run.call_args.args[0])


@pytest.mark.parametrize("level", ["repeatable read", "serializable"])
async def test_a_new_leaders_first_adds_all_succeed(level, own_postgres, leader, queue_at):
    own_postgres.say(f"ALTER DATABASE postgres SET default_transaction_isolation = '{level}'")
    queues = [queue_at(own_postgres.url) for _ in range(6)]
    for queue in queues:
        await leader.fence(queue).add("job", {})
    for _ in range(10):
        await lead_again(leader)
        await asyncio.gather(*(leader.fence(it).add("job", {}) for it in queues))
    assert await count_of(queues[0]) == 66
    await assert_fences(leader, queues[0])


async def test_behind_pgbouncer_each_bulk_gets_its_own_ids(leader, queue_at):
    server = PostgresServer("--no-fsync", "--pgbouncer", "--for-queues")
    try:
        queues = [queue_at(server.pooler_url) for _ in range(4)]
        bulks = [large(tag) for tag in "abcd"]
        adding = (leader.fence(it).addBulk(jobs) for it, jobs in zip(queues, bulks, strict=True))
        for added, jobs in zip(await asyncio.gather(*adding), bulks, strict=True):
            assert [job.id for job in added] == [job["opts"]["jobId"] for job in jobs]
        await assert_fences(leader, queues[0])
    finally:
        server.end()
