"""Fenced queues of PyPI's bullmq on a real Redis, alone and beside producers in Node."""

import asyncio
import json
import signal
import subprocess
import time

import pytest
from bull_worker import process_jobs
from bullmq import FlowProducer, Job, Queue
from conftest import LIMIT, ROOT, STALL, eventually

from interrex import ConfigError, Election, NotLeaderError, aio, fence
from interrex.bullmq import Origin, claim, during, origin, resource_of
from interrex.fence import FencedError

YEARLY = {"pattern": "0 6 1 1 *"}


def jobs_of(count):
    return [{"name": "job", "data": {"n": n}} for n in range(count)]


def mixed():
    """BullMQ adds each of these by another script."""
    kinds = [{}, {"delay": 600_000}, {"priority": 3}]
    return [{"name": "job", "data": {}, "opts": opts} for opts in kinds]


WAYS = {
    "add": lambda queue: queue.add("job", {}),
    "delayed": lambda queue: queue.add("job", {}, {"delay": 600_000}),
    "prioritised": lambda queue: queue.add("job", {}, opts={"priority": 3}),
    "bulk": lambda queue: queue.addBulk(mixed()),
    "scheduler": lambda queue: queue.upsertJobScheduler("report", YEARLY),
}


class Paused(Election):
    """A leader that was stopped right after it was asked: it still believes in this token."""

    token = None

    def __init__(self, leader):
        super().__init__(leader.name, url="memory:")
        self.token = leader.token


async def count_of(queue):
    return sum((await queue.getJobCounts()).values())


async def lead_again(leader):
    await leader.resign()
    await leader.wait_leader(LIMIT)


@pytest.fixture
async def leader(name):
    async with aio.Election(name, url="memory:", timeout=60) as election:
        await election.wait_leader(LIMIT)
        yield election


@pytest.fixture
async def queue_of(shared_redis, name):
    made = []

    def make(election, queue_name=name, *, server=shared_redis, opts=None, **options):
        opts = {"connection": server.url, **(opts or {})}
        made.append(Queue(queue_name, opts) if queue_name else FlowProducer(opts))
        return election.fence(made[-1], **options) if election else made[-1]

    yield make
    for queue in made:
        await queue.close()


@pytest.mark.parametrize("way", WAYS)
async def test_only_the_leader_adds_and_redis_refuses_a_deposed_one(way, leader, queue_of):
    add = WAYS[way]
    queue, paused = queue_of(leader), queue_of(Paused(leader))
    with pytest.raises(NotLeaderError, match=r"has not started\. Add them once elected"):
        await add(queue_of(Election(leader.name, url="memory:")))
    assert await count_of(queue) == 0
    assert await add(paused)
    count = await count_of(queue)
    assert count > 0

    await lead_again(leader)
    await claim(queue)
    with pytest.raises(FencedError, match=r"^\{bull:.* term \d+ may write no more$"):
        await add(paused)
    assert await count_of(queue) == count
    assert await add(queue)


async def test_a_flow_is_added_whole_or_not_at_all(leader, queue_of, name):
    flows, paused, queue = queue_of(leader, None), queue_of(Paused(leader), None), queue_of(leader)
    job = {"name": "job", "queueName": name}
    flow = {**job, "children": [job, job]}
    tree = await flows.add(flow)
    assert origin(tree["children"][0]["job"]).token == leader.token
    await lead_again(leader)
    await queue.add("job", {})
    for add in (lambda: paused.add(flow), lambda: paused.addBulk([flow, flow])):
        with pytest.raises(FencedError):
            await add()
    assert await count_of(queue) == 4
    assert len(await queue_of(leader, None, chunk=4).addBulk([flow, flow])) == 2
    assert await count_of(queue) == 10


async def test_a_worker_needs_no_leader_and_learns_the_origin(leader, queue_of, shared_redis, name):
    queue = queue_of(leader, slot=lambda _, data: data.get("invoice"))
    for _ in range(2):
        assert (await queue.add("job", {"invoice": "a:7"})).id == f"{name}-a%3A7"
    for slot in ("", True, 1.5, {}):
        with pytest.raises(TypeError, match="the slot of the job 'job' is"):
            await queue.add("job", {"invoice": slot})
    await queue_of(None).add("job", {})
    seen = asyncio.Queue()
    await process_jobs(name, shared_redis.url, lambda job, _: seen.put(origin(job)), 2)
    origins = [seen.get_nowait() for _ in range(2)]
    assert origins == [Origin(name, *leader.token), None]


async def test_during_ties_adds_to_one_leadership(leader, queue_of):
    queue = queue_of(leader)
    with during(await leader.wait_leader(LIMIT)):
        assert await queue.add("job", {})
        await lead_again(leader)
        with pytest.raises(NotLeaderError, match=r"term \d+ is over"):
            await queue.add("job", {})
    assert await queue.add("job", {})
    with pytest.raises(TypeError, match="takes a leadership"), during(leader):
        pass


async def test_a_handler_adds_only_under_its_own_leadership(losing, queue_of):
    queue = queue_of(losing)

    @losing.leader_only()
    def handler(loop):  # in a thread, which a loss cannot cancel
        def wait(work):
            return asyncio.run_coroutine_threadsafe(work, loop).result(LIMIT)

        wait(queue.add("job", {}))
        token = losing.token
        wait(losing.resign())
        eventually(lambda: losing.is_leader() and losing.token != token)
        wait(queue.add("job", {}))

    await losing.wait_leader(LIMIT)
    with pytest.raises(NotLeaderError, match=r"term \d+ is over"):
        await asyncio.to_thread(handler, asyncio.get_running_loop())
    assert await count_of(queue) == 1
    assert await queue.add("job", {})


async def test_an_add_is_progress_and_stalled_work_adds_nothing(leader, queue_of, clock):
    queue, calls = queue_of(leader), []

    async def produce(leadership):
        calls.append(leadership)
        if len(calls) > 1:
            return await count_of(queue)
        for way in ("add", "bulk", "scheduler", "add"):
            clock.let_pass(STALL * 0.6)
            await WAYS[way](queue)
        clock.let_pass()
        try:
            await asyncio.Event().wait()
        finally:
            await queue.add("job", {})

    assert await leader.run(produce, progress_timeout=STALL) == 6


async def test_it_goes_through_faults_as_the_plain_queue_does(leader, queue_of, own_redis):
    paused = queue_of(Paused(leader), server=own_redis)
    await lead_again(leader)
    fenced, plain = queue_of(leader, server=own_redis), queue_of(None, "plain", server=own_redis)

    async def outcomes(queue):
        found = []
        for way in ("bulk", "add"):
            count = await count_of(queue)
            (result,) = await asyncio.gather(WAYS[way](queue), return_exceptions=True)
            failure = type(result).__name__ if isinstance(result, Exception) else None
            found.append((failure, await count_of(queue) - count))
        return found

    def restart():
        own_redis.call("SAVE")
        own_redis.kill()
        own_redis.restart()

    faults = [lambda: None, lambda: own_redis.call("SCRIPT", "FLUSH")]
    faults += [restart, lambda: own_redis.call("CLIENT", "KILL", "TYPE", "normal")]
    for fault in faults:
        fault()
        assert await outcomes(fenced) == await outcomes(plain) == [(None, 3), (None, 1)]
        assert await outcomes(paused) == [("FencedError", 0)] * 2
    own_redis.call("CONFIG", "SET", "maxmemory", "1")
    assert await outcomes(fenced) == await outcomes(plain) == [("OutOfMemoryError", 0)] * 2


async def test_a_chunked_bulk_that_fails_has_what_was_added(leader, queue_of, shared_redis):
    later = fence.print(leader.token._replace(term=leader.term + 1))

    def succeed_at_six(_, data):
        if data["n"] == 6:
            shared_redis.call("SET", fence.redis.key(resource_of(queue)), later)

    queue = queue_of(leader, chunk=3, slot=succeed_at_six)
    assert [job.id for job in await queue.addBulk(jobs_of(4))] == ["1", "2", "3", "4"]
    assert await queue.addBulk([]) == []
    with pytest.raises(FencedError) as caught:
        await queue.addBulk(jobs_of(10))
    assert [job.data["n"] for job in caught.value.added] == [0, 1, 2, 3, 4, 5]
    assert await count_of(queue) == 10


async def test_no_chunk_is_sent_under_a_later_leadership(leader, queue_of):
    member, later = Paused(leader), leader.token._replace(term=leader.term + 1)
    queue = queue_of(member, chunk=3, slot=lambda *_: setattr(member, "token", later))
    with pytest.raises(NotLeaderError) as caught:
        await queue.addBulk(jobs_of(10))
    assert len(caught.value.added) == await count_of(queue) == 3


async def test_a_large_bulk_warns_once_and_names_the_option(leader, queue_of, caplog):
    queue = queue_of(leader)
    await queue.addBulk(jobs_of(3))
    assert caplog.messages == []
    assert len(await queue.addBulk(jobs_of(5001))) == 5001
    with pytest.raises(TypeError):  # before anything is sent
        await queue.addBulk([{"name": "job", "data": object()}, *jobs_of(5001)])
    (message,) = caplog.messages
    assert "5001 jobs" in message
    assert "chunk=1000" in message


async def test_an_unchanged_schedule_keeps_its_due_job(leader, queue_of, monkeypatch):
    queue = queue_of(leader)
    opts = {"backoff": 5, "attempts": 2, "removeOnFail": {"count": 3}}
    then = time.time() - 366 * 86400
    with monkeypatch.context() as patch:
        patch.setattr(time, "time", lambda: then)
        due = await queue.upsertJobScheduler("report", YEARLY, None, {"a": [], "b": 1}, opts)
    await lead_again(leader)
    kept = await queue.upsertJobScheduler("report", YEARLY, job_data={"b": 1, "a": []}, opts=opts)
    assert kept.id == due.id
    assert [job.id for job in await queue.getDelayed()] == [due.id]


@pytest.mark.parametrize(
    "change",
    [
        {"repeat_opts": {**YEARLY, "tz": "Asia/Tokyo"}},
        {"repeat_opts": {**YEARLY, "limit": 3}},
        {"repeat_opts": {"every": 600_000}},
        {"job_name": "other"},
        {"job_data": {"n": True}},
        {"opts": {"attempts": 2}},
        "its job is lost",
    ],
    ids=str,
)
async def test_a_changed_or_broken_schedule_is_written(change, leader, queue_of, shared_redis):
    queue = queue_of(leader)
    schedule = {"repeat_opts": YEARLY, "job_data": {"n": 1}}
    first = await queue.upsertJobScheduler("report", **schedule)
    if isinstance(change, dict):
        schedule |= change
    else:
        shared_redis.call("DEL", queue.toKey(first.id), queue.toKey("delayed"))
    await lead_again(leader)
    writer = leader.token
    for _ in range(2):  # the second time it is unchanged
        job = await queue.upsertJobScheduler("report", **schedule)
        assert origin(await Job.fromId(queue, job.id)).token == writer
        await lead_again(leader)


@pytest.mark.parametrize("removes", [False, True])
async def test_a_schedule_stays_at_its_limit(removes, leader, queue_of, shared_redis, name):
    queue = queue_of(leader)
    schedule = ("report", {"every": 600_000, "limit": 1}, None, None, {"removeOnComplete": removes})
    first = await queue.upsertJobScheduler(*schedule)
    await process_jobs(name, shared_redis.url, lambda *_: asyncio.sleep(0), 1)
    assert await queue.getJobCountByTypes("waiting", "delayed", "active", "failed") == 0
    assert (await queue.upsertJobScheduler(*schedule)).id == first.id
    assert await count_of(queue) == (0 if removes else 1)


async def test_what_cannot_be_fenced_is_refused_at_once(leader, queue_of):
    queue, unknown = queue_of(leader), queue_of(None)
    assert leader.fence(queue) is queue
    del unknown.backend.connection.commands["addDelayedJob"]
    for words, call in {
        "not a Queue": lambda: leader.fence(object()),
        "no script addDelayedJob": lambda: leader.fence(unknown),
        "another election": lambda: Paused(leader).fence(queue),
        "already fenced": lambda: leader.fence(queue, chunk=5),
        "must be a function": lambda: queue_of(leader, slot="invoice"),
        "not fenced": lambda: resource_of(unknown),
    }.items():
        with pytest.raises(ConfigError, match=words):
            call()
    for chunk in (0, -1, 1.5, "1000", True):
        with pytest.raises(ConfigError, match="whole number"):
            queue_of(leader, chunk=chunk)


# Stops itself between the check of its leadership and the add, which is where a slot is asked for.
SLEEPER = """
    import asyncio, json, os, signal, sys
    from bullmq import Queue
    from interrex.aio import Election
    from interrex.fence import FencedError

    given = json.loads(sys.argv[1])

    def stop(name, data):
        if name == "late":
            print("stopping")
            os.kill(os.getpid(), signal.SIGSTOP)

    async def main():
        place = {"url": given["url"], "namespace": "interrex"}
        async with Election(given["name"], **place, timeout=3) as election:
            plain = Queue(given["queue"], {"connection": given["url"], "prefix": given["prefix"]})
            queue = election.fence(plain, slot=stop)
            await election.wait_leader()
            await queue.add("early", {})
            await queue.upsertJobScheduler("report", {"pattern": "0 6 1 1 *"}, opts={"backoff": 5})
            try:
                await queue.add("late", {})
            except FencedError as error:
                print(error.code)
            await queue.close()

    asyncio.run(main())
"""

NODE_SUCCESSOR = """
    const { Queue } = require('bullmq');
    const { Election } = require('interrex');
    const { origin } = require('interrex/bullmq');
    const { name, url, prefix, queue: queueName } = JSON.parse(process.argv[1]);
    const election = new Election({ name, url, namespace: 'interrex', timeout: 3000 });
    const plain = new Queue(queueName, { connection: { url }, prefix });
    const queue = election.fence(plain, { slot: (job, data) => data.slot });
    election.start().then(async () => {
      await election.lead(async () => {
        const { id } = await queue.add('successor', { slot: "é (1)'s" });
        const template = { opts: { backoff: 5 } };
        const kept = await queue.upsertJobScheduler('report', { pattern: '0 6 1 1 *' }, template);
        console.log(JSON.stringify([id, origin(kept)]));
      });
      await Promise.all([election.stop(), queue.close()]);
    });
"""


@pytest.mark.parametrize(("successor", "prefix"), [("node", "{app}:jobs"), ("python", "bull")])
async def test_a_paused_leader_is_refused_after_its_successor_has_written(
    successor, prefix, programs, shared_redis, queue_of, name
):
    election = f"{name}:eu"  # which the name of the register has to escape
    given = {"name": election, "url": shared_redis.url, "queue": name, "prefix": prefix}
    sleeper = programs(SLEEPER, json.dumps(given))
    assert sleeper.line() == "stopping"
    eventually(sleeper.is_paused)
    plain = queue_of(None, opts={"prefix": prefix})
    first = origin(await Job.fromId(plain, "1"))

    if successor == "node":
        command = ["node", "-e", NODE_SUCCESSOR, json.dumps(given)]
        said = subprocess.run(command, cwd=ROOT, stdout=subprocess.PIPE, timeout=LIMIT, check=True)
        job_id, kept = json.loads(said.stdout)
        assert Origin(**kept) == first, "Node reads the origin, and finds the schedule unchanged"
    else:
        async with aio.Election(election, url=shared_redis.url, timeout=3) as second:
            await second.wait_leader(LIMIT)
            queue = queue_of(second, slot=lambda *_: "é (1)'s")
            job_id = (await queue.add("successor", {})).id
    assert job_id == f"{name}%3Aeu-%C3%A9%20(1)'s"
    later = origin(await Job.fromId(plain, job_id))
    assert later.election == first.election == election
    assert later.term > first.term

    sleeper.signal(signal.SIGCONT)
    assert sleeper.line() == "FENCED"
    assert sorted(job.name for job in await plain.getWaiting()) == ["early", "successor"]
