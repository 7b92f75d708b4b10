"""`election.fence(queue)` on Redis and PostgreSQL: the view is fenced, and the queue is not."""

import asyncio
import contextlib
import gc
import json
from pathlib import Path
from unittest import mock

import pytest
from bull_worker import process_jobs
from bullmq import FlowProducer, Queue
from conftest import LIMIT, eventually
from queue_members import Frozen, count_of, lead_again
from redis import Redis

from interrex import ConfigError, Election, NotLeaderError, Partitions, aio
from interrex.bullmq import claim, during, feed_queue, origin, resource_of
from interrex.fence import FencedError
from interrex.testing import AioTestElection, AioTestPartitions, TestElection, TestPartitions

REGISTERS = json.loads((Path(__file__).parents[2] / "queue/registers.json").read_bytes())
YEARLY = {"pattern": "0 0 1 1 *"}


def flow_in(name):
    return {"name": "parent", "queueName": name, "children": [{"name": "child", "queueName": name}]}


WAYS = {
    "add": lambda queue, _: queue.add("job", {"text": "'; $1 %s {token} -- x"}),
    "delayed": lambda queue, _: queue.add("job", {}, {"delay": 600_000, "priority": 3}),
    "bulk": lambda queue, _: queue.addBulk([{"name": "job", "data": n} for n in (1, 2)]),
    "scheduler": lambda queue, _: queue.upsertJobScheduler(f"job{next(IDS)}", YEARLY),
    "flow": lambda flows, name: flows.add(flow_in(name)),
    "flows in bulk": lambda flows, name: flows.addBulk([flow_in(name), flow_in(name)]),
}
IDS = iter(range(10**6))


async def until(condition):
    await asyncio.to_thread(eventually, condition)


@pytest.fixture
async def leader(name):
    async with aio.Election(name, url="memory:", timeout=60) as election:
        await election.wait_leader(LIMIT)
        yield election


@pytest.fixture
def on_postgres(shared_postgres):
    return {"backend": "postgres", "connection": shared_postgres.url}


@pytest.fixture
def on_redis(shared_redis):
    return {"connection": shared_redis.url}


@pytest.fixture(params=["redis", "postgres"])
def store(request):
    return request.getfixturevalue(f"on_{request.param}")


@pytest.fixture
async def closed():
    made = []
    yield lambda it: made.append(it) or it
    for it in made:
        await it.close()


@pytest.mark.parametrize("way", WAYS)
async def test_the_view_is_fenced_and_the_queue_is_not(way, store, leader, name, closed):
    add, queue = WAYS[way], closed(Queue(name, store))
    producer = closed(FlowProducer(store)) if way.startswith("flow") else queue
    await add(producer, name)  # so that it has the parts which it makes on first use
    view, former = leader.fence(producer), Frozen(leader).fence(producer)
    assert isinstance(view, type(producer))
    assert await add(former, name)
    await lead_again(leader)
    assert await add(view, name)
    count = await count_of(queue)
    with pytest.raises(FencedError, match=r"term \d+ may write no more$"):
        await add(former, name)
    with pytest.raises(NotLeaderError):
        await add(aio.Election(name, url="memory:").fence(producer), name)
    assert await count_of(queue) == count
    await leader.stop()
    await add(producer, name)
    assert await count_of(queue) > count


async def test_a_worker_gets_each_slot_once_with_its_origin(store, leader, name, closed):
    view = leader.fence(closed(Queue(name, store)), chunk=2, slot=lambda _, data: data)
    await view.addBulk([{"name": "job", "data": n} for n in (1, 2, 3)])
    await view.add("job", 1)
    assert await count_of(view) == 3
    jobs = []

    async def handle(job, _):
        jobs.append(job)

    await process_jobs(name, handler=handle, count=3, **store)
    assert [job.id for job in jobs] == [f"{name}-{n}" for n in (1, 2, 3)]
    assert origin(jobs[0]).token == leader.token


async def test_claim_during_and_resource_of(store, leader, name, closed):
    queue = closed(Queue(name, store))
    view, former = leader.fence(queue), Frozen(leader).fence(queue)
    earlier = await leader.wait_leader(LIMIT)
    await lead_again(leader)
    await claim(view)
    with pytest.raises(FencedError):
        await former.add("job", {})
    with during(earlier), pytest.raises(NotLeaderError):
        await view.add("job", {})
    assert resource_of(view) == f"{'bullmq' if 'backend' in store else 'bull'}:{name}@memory"
    with pytest.raises(ConfigError, match="not fenced"):
        resource_of(queue)


async def test_a_leader_fences_out_no_other_namespace(store, name, closed):
    queue, views = closed(Queue(name, store)), []
    async with contextlib.AsyncExitStack() as stack:
        for namespace in (None, "staging", "{interrex}"):
            leader = aio.Election(name, namespace=namespace, url="memory:", timeout=60)
            await stack.enter_async_context(leader)
            await leader.wait_leader(LIMIT)
            former = Frozen(leader, namespace).fence(queue)
            await lead_again(leader)
            views.append(leader.fence(queue))
            await views[-1].add("job", {})
            with pytest.raises(FencedError):
                await former.add("job", {})
        for view in views:
            await view.add("job", {})
    assert await count_of(queue) == 6


@pytest.mark.parametrize("case", REGISTERS, ids=lambda case: case["resource"])
async def test_registers_have_the_names_that_node_gives_them(case, on_redis, closed):
    options = {**on_redis, "prefix": case.get("prefix", "bull")}
    queue = closed(Queue(case.get("queue", "mail"), options))
    namespace = case.get("namespace", "interrex" if "prefix" in case else None)
    for url, suffix in [("redis://127.0.0.1:1", ""), ("memory:", "@memory"), ("LOCAL:", "@local")]:
        election = aio.Election(case["name"], namespace=namespace, url=url)
        assert resource_of(election.fence(queue)) == case["resource"] + suffix


async def test_a_queue_with_its_own_prefix_needs_a_namespace(on_redis, closed, monkeypatch):
    async def silent(_):
        yield

    def election():
        return aio.Election("shop", url="redis://127.0.0.1:1")

    queue = closed(Queue("mail", {**on_redis, "prefix": "staging"}))
    refusal = r"prefix is 'staging'.*its own namespace"
    with pytest.raises(ConfigError, match=refusal):
        election().fence(queue)
    with pytest.raises(ConfigError, match=refusal):
        feed_queue(queue, election(), name="orders", source=silent)
    monkeypatch.setenv("INTERREX_NAMESPACE", "eu\n")
    assert resource_of(election().fence(queue)) == "staging:eu/shop"
    monkeypatch.setenv("INTERREX_NAMESPACE", "")
    with pytest.raises(ConfigError, match="INTERREX_NAMESPACE is set but empty"):
        election()


async def test_a_partition_has_the_namespace_of_its_group(on_redis, closed):
    group = aio.Partitions("mail", namespace="eu", url="memory:", partitions=2)
    view = group.election(1).fence(closed(Queue("mail", on_redis)))
    assert resource_of(view) == "bull:eu/mail%2F1@memory"


async def test_a_view_is_fenced_once(store, leader, name, closed):
    view = leader.fence(closed(Queue(name, store)))
    assert leader.fence(view) is view
    with pytest.raises(ConfigError, match="another election"):
        Frozen(leader).fence(view)


async def test_the_elections_for_threads_have_views_too(store, name, closed):
    queue = closed(Queue(name, store))
    election = Election(name, url="memory:", timeout=60)
    group = Partitions(f"{name}-group", url="memory:", timeout=60, partitions=1)
    views = {it: it.fence(queue) for it in (election, group.election(0))}
    with election, group:
        for member, view in views.items():
            await until(member.is_leader)
            assert origin(await view.add("job", {})) == (member.name, *member.token)
    for view in views.values():
        with pytest.raises(NotLeaderError):
            await view.add("job", {})
    assert origin(await queue.add("job", {})) is None


async def test_an_unchanged_schedule_keeps_its_job(store, leader, name, closed):
    view = leader.fence(closed(Queue(name, store)))
    for key, repeat in {"yearly": YEARLY, "hourly": {"every": 3_600_000}}.items():
        first = await view.upsertJobScheduler(key, repeat, "report", {"pages": []}, {"attempts": 2})
        written = leader.token
        await lead_again(leader)
        kept = await view.upsertJobScheduler(key, repeat, "report", {"pages": []}, {"attempts": 2})
        assert (kept.id, origin(kept).token) == (first.id, written)
        changed = await view.upsertJobScheduler(key, repeat, "report", {"pages": [1]})
        assert origin(changed).token == leader.token


@pytest.mark.parametrize("closes_view", [False, True])
async def test_it_uses_the_connection_of_the_queue(closes_view, own_redis, leader, name):
    def connections():
        with Redis(port=own_redis.port) as client:
            return len(client.client_list())

    before = connections()
    flows = FlowProducer({"connection": own_redis.url})
    await flows.add(flow_in(name))
    view = leader.fence(flows)
    await view.add(flow_in(name))
    assert connections() == before + 1
    await (view if closes_view else flows).close()
    assert await view.add(flow_in(name)) is await flows.add(flow_in(name)) is None
    await until(lambda: connections() == before)


@pytest.mark.parametrize("command", ["add_job_v2", "insert_job"])
async def test_an_unknown_way_of_adding_is_refused(command, on_postgres, leader, name, closed):
    queue = closed(Queue(name, on_postgres))
    with (
        mock.patch.object(type(queue.backend), "addJob", lambda it, _: it._run(command, [])),
        pytest.raises(ConfigError, match="unsupported way, so none was added"),
    ):
        await leader.fence(queue).add("job", {})


@pytest.mark.parametrize(
    "make", [mock.AsyncMock, lambda: mock.create_autospec(Queue, instance=True)]
)
async def test_a_test_double_takes_a_mock(make, leader):
    queue = make()
    async with AioTestElection("billing") as election:
        view = election.fence(queue, slot=lambda *_: 7)
        with pytest.raises(NotLeaderError):
            await view.add("remind", {})
        await election.elect()
        await claim(view)
        assert await view.add("remind", data={"customer": 7}) is queue.add.return_value
        await election.depose()
        with pytest.raises(NotLeaderError):
            await view.addBulk([])
    queue.add.assert_awaited_once_with("remind", data={"customer": 7})
    with pytest.raises(ConfigError, match="A mock needs a TestElection or AioTestElection"):
        leader.fence(queue)


def test_so_do_the_doubles_for_threads():
    async def add(election):
        return await election.fence(queue).add("job", {})

    queue = mock.AsyncMock()
    with TestElection() as one, TestPartitions(partitions=2) as group:
        group.assign(0)
        for standby in (one, group.election(1)):
            with pytest.raises(NotLeaderError):
                asyncio.run(add(standby))
        one.elect()
        for leader in (one, group.election(0)):
            assert asyncio.run(add(leader)) is queue.add.return_value


async def test_so_does_a_partition_of_a_test_group():
    queue = mock.AsyncMock()
    async with AioTestPartitions("tenants", partitions=2) as group:
        await group.assign(0)
        await group.election(0).fence(queue).add("job", {})
        with pytest.raises(NotLeaderError):
            await group.election(1).fence(queue).add("job", {})
    assert queue.add.await_count == 1


@pytest.mark.parametrize("end", ["the leader gets one", "closed", "dropped"])
async def test_a_standby_reports_a_leader_without_a_queue(end, store, shared_redis, name, closed):
    options = {"url": shared_redis.url, "links": "off", "heartbeat": 0.2, "timeout": 20}
    async with aio.Election(name, **options) as leader:
        await leader.wait_leader(LIMIT)
        leader.poll("other", 60, lambda _: asyncio.sleep(0))  # which a takeover would stop
        async with aio.Election(name, **options) as standby:
            queue = Queue(name, store)
            for _ in range(2):
                standby.fence(queue)
            await until(lambda: "(fenced queue)" in (standby.job_conflict or ""))
            if end == "closed":
                await queue.close()
            elif end == "dropped":
                del queue
                gc.collect()
            else:
                leader.fence(closed(queue))
            await until(lambda: standby.job_conflict is None)
            assert leader.is_leader()
