"""Feeds on a real Redis, alone and beside an instance in Node."""

import asyncio
import contextlib
import json
from subprocess import PIPE

import pytest
from bullmq import Job, Queue
from conftest import ROOT
from feeds import Log, failure_of, item_of, until, up_to

from interrex import aio
from interrex.bullmq import feed_queue, origin

QUICK = {"name": "orders", "max_restart_delay": 0.05}


@pytest.fixture
async def queue(shared_redis, name):
    made = Queue(name, {"connection": shared_redis.url, "defaultJobOptions": {"attempts": 3}})
    yield made
    await made.close()


@pytest.fixture
async def election(shared_redis, name, queue):
    async with aio.Election(name, url=shared_redis.url, timeout=30) as made:
        yield made


@pytest.fixture
def command(shared_redis, name):
    async def run(*words):
        place = ["--url", shared_redis.url, "--name", name, "--json", "--wait", "30"]
        process = await asyncio.create_subprocess_exec(
            ROOT / "build/interrex", "feeds", "orders", *place, *words, stdout=PIPE
        )
        return json.loads((await process.communicate())[0])

    return run


async def added(queue):
    """The data of every job that was ever added, in order; None for a removed one."""
    async with queue.client.pipeline() as pipe:
        for n in up_to(int(await queue.client.get(queue.toKey("id")) or 0)):
            pipe.hget(queue.toKey(str(n)), "data")
        return [data and json.loads(data) for data in await pipe.execute()]


async def test_it_resumes_after_a_stop_and_follows_a_seek(queue, election, command, caplog):
    log = Log(600)
    feed = feed_queue(queue, election, log.source, **QUICK)
    await until(feed.position, 600)
    await election.stop()
    assert (log.open, (await command())["position"]) == (0, 600)
    log.length = 601
    await election.start()
    await until(feed.position, 601)
    await feed.seek(599)
    await until(feed.position, 601)
    assert await added(queue) == [*up_to(601), 600, 601]
    assert (log.starts, caplog.text) == ([None, 600, 599], "")


async def test_a_batch_is_sent_before_the_next_is_read(queue, election, monkeypatch):
    log, read_at_writes, send = Log(600), [], asyncio.StreamWriter.writelines

    def note_write(writer, parts):
        if b"\r\nwrite " in b"".join(parts):
            read_at_writes.append(log.read)
        send(writer, parts)

    monkeypatch.setattr(asyncio.StreamWriter, "writelines", note_write)
    feed = feed_queue(queue, election, log.source, **QUICK)
    await until(lambda: feed.status().position, 600)
    assert read_at_writes[-4:] == [300, 400, 500, 600]  # the first write also loads the script


async def test_each_kind_of_job_on_a_view_of_another_election(queue, election):
    async def source(after):
        kinds = [{"priority": 3}, None, {"delay": 600_000}]
        yield {"position": "a", "jobs": [{"name": "job", "data": 1, "opts": it} for it in kinds]}
        yield {"position": 'é"', "jobs": []}
        await queue.client.blpop(queue.toKey("nothing"))  # occupies the queue's own connection

    view = aio.Election("other", url="memory:").fence(queue)
    feed = feed_queue(view, election, source, **QUICK)
    await until(feed.position, 'é"')
    await feed.stop()
    jobs = [await Job.fromId(queue, str(n)) for n in up_to(3)]
    assert [await job.getState() for job in jobs] == ["prioritized", "waiting", "delayed"]
    assert (jobs[0].attempts, origin(jobs[0]).election) == (3, f"{election.name}.feed.orders")


@pytest.mark.parametrize(
    ("bad", "text"),
    [
        ((3, []), "after position 2 is refused: it must be a dict"),
        ({"position": b"3", "jobs": []}, "a str or an int"),
        ({"position": 3, "jobs": [{"name": "a", "data": {1}}]}, "at position 3 is refused"),
        ({"position": 3, "jobs": [{"name": "a", "opts": {"jobId": "1"}}]}, "not a number"),
        ({"position": 3, "jobs": [{"name": "a", "opts": {"delay": "1"}}]}, "finite number"),
        (
            {"position": 3, "jobs": [{"name": "a", "opts": {"parent": {"id": "p", "queue": "q"}}}]},
            "at position 3 is refused: its parent job does not exist",
        ),
    ],
)
async def test_a_bad_item_is_never_passed(queue, election, bad, text):
    log = Log(4, lambda n: bad if n == 3 else item_of(n))
    feed = feed_queue(queue, election, log.source, **QUICK)
    error = await failure_of(feed)
    assert error.startswith('the feed "orders" failed after position 2')
    assert text in error
    log.to_item = item_of
    await until(lambda: (feed.status().position, feed.status().is_failing), (4, False))
    assert await added(queue) == up_to(4)


async def test_it_reads_nothing_while_the_queue_is_full(queue, election):
    log = Log(100)
    feed = feed_queue(queue, election, log.source, max_waiting="5", **QUICK)
    await until(lambda: feed.status().is_full)
    assert log.read == 5
    await queue.remove("1")
    await until(feed.position, 6)
    assert log.read == 6


async def test_a_lost_position_stops_it_until_an_operator_sets_one(queue, election, command):
    log = Log(2)
    feed = feed_queue(queue, election, log.source, **QUICK)
    await until(lambda: feed.status().position, 2)
    await queue.client.delete(queue.toKey("interrex:feed:orders:position"))
    log.length = 3
    assert "after position 2: the server has lost its position" in await failure_of(feed)
    with pytest.raises(TypeError, match="must be an integer"):
        await feed.seek("2")
    await command("--seek", "2")
    await until(feed.position, 3)
    assert await added(queue) == up_to(3)


async def test_a_source_that_ignores_its_position_fails_despite_a_hung_clean_up(queue, election):
    async def source(after):
        try:
            for position in "ab":
                yield {"position": position, "jobs": []}
        finally:
            if after:
                await asyncio.Event().wait()

    assert "does not follow" in await failure_of(feed_queue(queue, election, source, **QUICK))


async def test_redis_refuses_an_owner_that_has_a_successor(queue, election):
    log = Log(1)
    feed = feed_queue(queue, election, log.source, **QUICK)
    await until(feed.position, 1)
    (register,) = await queue.client.keys(queue.toKey("interrex:feed:*:fence:*"))
    await queue.client.set(register, f"{2**52}-{'a' * 32}")
    log.length = 2
    assert "may write no more" in await failure_of(feed)
    assert await added(queue) == [1]


async def test_a_long_error_is_stored_with_its_innermost_cause(queue, election):
    def fail(n):
        raise ValueError("SELECT " * 5000) from OSError("disk full")

    stored = await failure_of(feed_queue(queue, election, Log(1, fail).source, **QUICK))
    assert stored.endswith("...: OSError: disk full")


async def test_a_failing_feed_moves_alone(queue, election, shared_redis):
    def fail(n):
        raise OSError("amqp://ann:hunter2@broker is down")

    leadership, events = await election.wait_leader(), election.events()
    await failure_of(feed_queue(queue, election, Log(1, fail).source, **QUICK))
    async with aio.Election(election.name, url=shared_redis.url, timeout=30) as other:
        feed = feed_queue(queue, other, Log(1).source, **QUICK)
        await until(feed.position, 1)
        assert feed.status().last_error.endswith("OSError: amqp://***@broker is down")
    assert leadership.check()
    async for event in events:
        if event.kind == "warning" and event.error.code == "HANDLER_FAILED":
            assert isinstance(event.error.__cause__, OSError)
            break


async def test_a_write_that_is_resent_after_a_lost_reply_adds_nothing(
    queue, election, shared_redis
):
    sent, lost = bytearray(), []

    async def relay(near, to_near):
        far, to_far = await asyncio.open_connection("127.0.0.1", shared_redis.port)

        async def pass_requests():
            with contextlib.closing(to_far):
                while data := await near.read(65536):
                    sent.extend(data)
                    to_far.write(data)

        requests = asyncio.create_task(pass_requests())
        with contextlib.closing(to_near):
            while data := await far.read(65536):
                if not lost and await queue.client.exists(queue.toKey("1")):
                    await queue.drain()  # as workers do with removeOnComplete
                    lost.append(len(sent))
                    break
                to_near.write(data)
        await requests

    async with await asyncio.start_server(relay, "127.0.0.1", 0) as server:
        url = f"redis://127.0.0.1:{server.sockets[0].getsockname()[1]}"
        behind, log = Queue(queue.name, {"connection": url}), Log(3)
        feed = feed_queue(behind, election, log.source, **QUICK)
        await until(lambda: feed.status().position, 3)
        assert b"\r\nwrite " in sent[lost[0] :]
        log.length = 4
        await until(feed.position, 4)
        await feed.stop()
        await behind.close()
    assert (await added(queue), log.starts) == ([None, None, None, 4], [None])


async def test_it_returns_to_the_queues_client_after_a_pause(own_redis, election, name):
    queue = Queue(name, {"connection": own_redis.url})
    feed = feed_queue(queue, election, Log().source, name="orders", candidate=False)

    async def connections():
        return (await queue.client.info("stats"))["total_connections_received"]

    await feed.position()
    await queue.client.client_pause(4000)
    await feed.position()
    before = await connections()
    for _ in range(20):
        await feed.position()
    assert await connections() - before <= 2
    await feed.stop()
    await queue.close()


@pytest.mark.parametrize("has_variable", [False, True])
async def test_a_printed_command_lacks_the_password(queue, own_redis, monkeypatch, has_variable):
    store = f"redis://:hunter2@127.0.0.1:{own_redis.port}"
    url = '"${INTERREX_URL:?set it to the URL of the election}"'
    if has_variable:
        monkeypatch.setenv("SHOP_REDIS", store)
        url = '"${SHOP_REDIS:-$INTERREX_URL}"'
    own_redis.call("CONFIG", "SET", "requirepass", "hunter2")
    async with aio.Election("a b", url=store) as election:
        feed = feed_queue(queue, election, Log().source, name="orders", require_position=True)
        assert (await failure_of(feed)).endswith(
            f"--name 'a b' --url {url} --if-needed orders --reset"
        )


NODE = """
    const { once } = require('node:events');
    const { Queue } = require('bullmq');
    const { Election } = require('interrex');
    const { feedQueue } = require('interrex/bullmq');
    const [name, url, last] = process.argv.slice(1);
    const election = new Election({ name, url, timeout: 30000, label: 'node' });
    const queue = new Queue(name, { connection: { url } });
    feedQueue(queue, election, { name: 'orders' }, async function* ({ after = 0n, signal }) {
      for (let n = after + 1n; n <= BigInt(last); n++)
        yield { position: n, jobs: [{ name: 'event', data: Number(n) }] };
      if (!signal.aborted) await once(signal, 'abort');
    });
    process.once('SIGTERM', () => election.stop().then(() => queue.close()));
    election.start();
"""


async def test_node_and_python_share_a_feed(queue, election, shared_redis, command):
    @contextlib.asynccontextmanager
    async def node(last):
        words = ["node", "-e", NODE, election.name, shared_redis.url, str(last)]
        process = await asyncio.create_subprocess_exec(*words, cwd=ROOT)
        try:
            yield
        finally:
            process.terminate()
            await process.wait()

    await election.set_eligible(False)
    log = Log(20)
    feed = feed_queue(queue, election, log.source, **QUICK)
    async with node(10):
        await until(lambda: feed.status().position, 10)
        assert (feed.status().owner.label, log.starts) == ("node", [])
        await election.set_eligible(True)
    await until(feed.position, 20)
    assert (await command())["position"] == {"bigint": "20"}
    await election.set_eligible(False)
    assert log.open == 0
    async with node(30):
        await until(feed.position, 30)
        await feed.seek(29)
        await until(feed.position, 30)
        await command("--seek", "28")
        await until(feed.position, 30)
    assert await added(queue) == [*up_to(30), 30, 29, 30]
    assert len(await queue.client.keys(queue.toKey("interrex:feed:*:fence:*"))) == 1


async def test_a_failure_reaches_on_error(queue, shared_redis, name):
    seen = []
    hook = {"on_error": lambda error, work: seen.append((type(error), work))}
    async with aio.Election(f"{name}-hook", url=shared_redis.url, timeout=30, **hook) as election:
        feed_queue(queue, election, Log(1, lambda _: 1 / 0).source, **{**QUICK, "name": "orders"})
        await until(lambda: seen[:1], [(ZeroDivisionError, ("feed", "orders", None))])
