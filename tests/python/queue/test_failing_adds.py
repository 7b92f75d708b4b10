"""A queue whose adds keep failing or hang is a problem: the rules, and real causes."""

import asyncio
import contextlib
import functools
import json
from collections import defaultdict
from pathlib import Path
from types import SimpleNamespace

import psycopg
import pytest
from bullmq import FlowProducer, Queue
from conftest import LIMIT, eventually
from redis import Redis

from interrex import Election, aio, fence
from interrex._queue import failing_adds, health
from interrex._queue.faults import is_server_fault
from interrex.bullmq import resource_of

CASES = json.loads((Path(__file__).parents[2] / "queue/cases.json").read_text())["cases"]


class World:
    """The host of the rules, on a fake clock."""

    def __init__(self):
        self.time, self.term, self.timers, self.reported, self.begun = 0, 1, [], [], {}
        self.producers = defaultdict(lambda: SimpleNamespace(is_closed=False))
        self.adds = failing_adds.FailingAdds(self)
        self.withdraw = self.reported.remove

    def now(self):
        return self.time

    def later(self, seconds, call):
        self.timers.append((self.time + seconds, call))
        return True

    def leads_by(self, token):
        return token == self.term

    def report(self, name, error):
        self.reported.append(name)

    def begin(self, name, by=""):
        return self.adds.began(name, self.producers[by], self.term)

    def find_hangs(self):
        if (left := self.adds.find_hangs()) is not None:
            self.later(left, self.find_hangs)

    def wait(self, seconds):
        end = self.time + seconds
        self.find_hangs()
        while self.timers and (timer := min(self.timers, key=lambda it: it[0]))[0] <= end:
            self.timers.remove(timer)
            self.time, call = timer
            call()
        self.time = end

    def step(self, line):
        match line.split():
            case [("ok" | "bad") as outcome, *add]:
                self.adds.ended(self.begin(*add), outcome == "ok")
            case ["fail", *add]:
                self.adds.failed(self.begin(*add), OSError())
            case ["begin", name]:
                self.begun[name] = self.begin(name)
            case ["resolve", name]:
                self.adds.ended(self.begun[name], True)
            case ["reject", name]:
                self.adds.failed(self.begun[name], OSError())
            case ["close", by]:
                self.producers[by].is_closed = True
            case ["term"]:
                self.term += 1
            case ["wait", seconds]:
                self.wait(int(seconds))
            case ["expect", *names]:
                assert sorted(self.reported) == names
            case _:
                pytest.fail(line)


@pytest.mark.parametrize("title", CASES)
def test_the_rules(title):
    world = World()
    for line in [*CASES[title], "term", "wait 30", "expect"]:
        world.step(line)
    assert world.timers == []


@pytest.fixture
async def leader(name, monkeypatch):
    for module in (failing_adds, health):
        monkeypatch.setattr(module, "FAILING_S", 0.5)
    async with aio.Election(name, url="memory:") as election:
        await election.wait_leader(LIMIT)
        yield election


async def produce_until(member, queues, *adds):
    """Call them again and again, until the member reports these queues and no other."""
    expected = [f"fenced queue {name}" for name in queues]
    async with asyncio.timeout(LIMIT):
        while [it.name for it in await member.problems()] != expected:
            await asyncio.gather(*(add() for add in adds), return_exceptions=True)
            await asyncio.sleep(0.05)


async def test_a_register_that_is_ahead_is_reported_and_logged(leader, name, shared_redis, caplog):
    store = {"connection": shared_redis.url}
    made = [Queue(it, store) for it in ("adds", "bulks", "schedules")] + [FlowProducer(store)]
    made.append(Queue("healthy", {**store, "prefix": name}))
    adds = (
        lambda: leader.fence(made[0]).add("job", {}),
        lambda: leader.fence(made[1]).addBulk([{"name": "job", "data": {}}]),
        lambda: leader.fence(made[2]).upsertJobScheduler("job", {"every": 60_000}),
        lambda: leader.fence(made[3]).add({"name": "job", "queueName": "flowing"}),
        lambda: leader.fence(made[4]).add("job", {}),
    )
    resource = resource_of(leader.fence(made[0]))
    with Redis.from_url(shared_redis.url) as client:
        fence.redis.run(client, resource, leader.token._replace(term=leader.term + 5))
        async with aio.Election(name, url="memory:") as standby:
            await produce_until(standby, ["adds", "bulks", "flowing", "schedules"], *adds)
            assert "adds to the queue 'bulks' keep failing: FencedError" in caplog.text
            await asyncio.to_thread(eventually, lambda: "since confirmed" in caplog.text)
            client.delete(fence.redis.key(resource))
            await produce_until(standby, [], *adds)
    assert caplog.text.count("since confirmed") == 1
    for it in made:
        await it.close()


async def test_a_queue_that_found_no_room_is_reported_when_others_recover(
    leader, name, shared_redis, caplog
):
    store = {"connection": shared_redis.url}
    names = [f"q{i}" for i in range(8)]  # as many as a member has room for
    first = [leader.fence(Queue(it, store)) for it in names]
    last = [leader.fence(Queue(it, {**store, "prefix": name})) for it in ("late", "healed")]
    adds = [functools.partial(view.add, "job", {}) for view in first + last]
    resources = [resource_of(first[0]), resource_of(last[0])]
    with Redis.from_url(shared_redis.url) as client:
        for resource in resources:
            fence.redis.run(client, resource, leader.token._replace(term=leader.term + 5))
        await produce_until(leader, names, *adds[:8])
        async with asyncio.timeout(LIMIT):
            while not all(f"{it.name!r} keep failing" in caplog.text for it in last):
                await asyncio.gather(*(add() for add in adds), return_exceptions=True)
                await asyncio.sleep(0.05)
        client.delete(fence.redis.key(resources[1]))
        await adds[9]()
        client.delete(fence.redis.key(resources[0]))
        await produce_until(leader, ["late"], *adds[:8])
        await produce_until(leader, [], *adds)
    for view in first + last:
        await view.close()


@pytest.mark.parametrize("timeout", [None, 0.1])
async def test_adds_that_hang_are_reported_until_the_term_ends(timeout, leader, caplog):
    writers = []
    async with await asyncio.start_server(lambda _, it: writers.append(it), "127.0.0.1") as silent:
        url = f"redis://127.0.0.1:{silent.sockets[0].getsockname()[1]}"
        view = leader.fence(Queue("stuck", {"connection": url}))

        async def produce():
            while not is_over.is_set():
                with contextlib.suppress(TimeoutError):
                    async with asyncio.timeout(timeout):
                        await view.add("job", {})

        is_over = asyncio.Event()  # the client may swallow a cancellation
        task = asyncio.create_task(produce())
        await produce_until(leader, ["stuck"])
        assert "have had no answer" in caplog.text
        is_over.set()
        task.cancel()
        await asyncio.wait([task])
        await leader.resign()
        await produce_until(leader, [])
        await view.close()
        for writer in writers:
            writer.close()


def test_a_threaded_program_needs_no_lasting_event_loop(name, shared_postgres, monkeypatch):
    monkeypatch.setattr(failing_adds, "FAILING_S", 0.1)
    url = psycopg.conninfo.make_conninfo(shared_postgres.url, dbname="missing")
    with Election(name, url="memory:") as election:
        eventually(election.is_leader)

        async def add():
            view = election.fence(Queue("lost", {"backend": "postgres", "connection": url}))
            with pytest.raises(psycopg.OperationalError):
                await view.add("job", {})
            await view.close()

        eventually(lambda: asyncio.run(add()) or election.problems())
        election.resign()
        eventually(lambda: not election.problems())


async def test_a_bad_job_is_no_fault_of_the_server(leader, name, shared_redis, shared_postgres):
    with psycopg.connect(shared_postgres.url, autocommit=True) as connection:
        connection.execute(f"SET search_path = public; {fence.sql.postgres}")
    on_postgres = {"backend": "postgres", "connection": shared_postgres.url}
    for store in ({"connection": shared_redis.url}, on_postgres):
        view = leader.fence(Queue(name, store))
        results = await asyncio.gather(
            view.add("job", {"set": {1}}),
            view.add("job", {"text": "\0"}),
            view.add("job", {}, {"parent": {"id": "gone", "queue": "bull:gone"}}),
            view.upsertJobScheduler("job", {"pattern": "never"}),
            # Only the script on Redis notices these.
            view.add(None, {}),
            view.add("job", {}, {"delay": "soon"}),
            view.add("job", {}, {"priority": "high"}),
            view.addBulk([{"name": "job", "data": {}, "opts": {"delay": float("nan")}}]),
            view.add("job", {}, {"deduplication": {"id": "part", "ttl": 1.5}}),
            return_exceptions=True,
        )
        errors = [it for it in results if isinstance(it, Exception)]
        assert len(errors) >= 2
        assert not list(filter(is_server_fault, errors))
        await view.close()
