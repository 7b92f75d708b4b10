"""A view counts what became of its jobs, and names them when an add fails."""

import pytest
from bullmq import FlowProducer, Queue
from queue_members import count_of, lead_again
from redis import Redis, ResponseError

from interrex import NotLeaderError, aio
from interrex.metrics import Collector


@pytest.fixture(params=["redis", "postgres"])
def options(request):
    url = request.getfixturevalue(f"own_{request.param}").url
    return {"connection": url} | ({"backend": "postgres"} if request.param == "postgres" else {})


@pytest.fixture
async def leader(name):
    async with aio.Election(name, url="memory:", timeout=60) as election:
        await election.wait_leader()
        yield election


def outcomes(queue):
    samples = [it for family in Collector().collect() for it in family.samples]
    own = [it for it in samples if it.name == "interrex_queue_adds_total" and it.value]
    return {it.labels["outcome"]: it.value for it in own if it.labels["queue"] == queue}


def jobs_of(ids):
    return [{"name": "job", "data": {}, "opts": {"jobId": it}} for it in ids]


async def test_each_job_is_counted_by_its_outcome(leader, name, options):
    queue = Queue(name, options)
    view = leader.fence(queue)
    for opts in ({}, {"delay": 60_000}, {"priority": 3}):
        wanted = f"id-{''.join(opts)}"
        for n in (1, 2):
            assert (await view.add("job", {"n": n}, {**opts, "jobId": wanted})).id == wanted
    assert outcomes(name) == {"added": 3, "duplicate": 3}

    await lead_again(leader)
    for ids in (["a", "b", "a", "id-"], [f"large-{n % 1200:x>60}" for n in range(1500)]):
        assert [it.id for it in await view.addBulk(jobs_of(ids))] == ids
    assert outcomes(name) == {"added": 1205, "duplicate": 305}
    assert await count_of(queue) == 1205

    with pytest.raises(TypeError, match=rf"\(queue '{name}', job id 'row-7'\)"):
        await view.add("job", {"at": object()}, {"jobId": "row-7"})
    await leader.set_eligible(False)
    with pytest.raises(NotLeaderError):
        await view.addBulk(jobs_of("yz"))
    assert outcomes(name) == {"added": 1205, "duplicate": 305, "failed": 1, "fenced": 2}
    await queue.close()

    await leader.set_eligible(True)
    await leader.wait_leader()
    producer = FlowProducer(options["connection"], options)
    child = {"name": "job", "queueName": f"{name}-parts", "opts": {"jobId": "part"}}
    flow = {"name": "job", "queueName": "flows", "opts": {"jobId": "root"}, "children": [child]}
    for _ in range(2):
        await leader.fence(producer).add(flow)
    assert outcomes("flows") == {"added": 2, "duplicate": 2}
    await producer.close()


async def test_an_error_of_the_server_keeps_its_class(leader, name, own_redis):
    with Redis.from_url(own_redis.url) as client:
        client.set(f"bull:{name}:wait", "not a list")
    queue = Queue(name, {"connection": own_redis.url})
    with pytest.raises(ResponseError, match="WRONGTYPE.*job ids 'a', 'b', 'c' and 2 more"):
        await leader.fence(queue).addBulk(jobs_of("abcde"))
    await queue.close()
