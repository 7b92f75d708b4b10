"""redis_stream on real servers: the cases that it shares with Node.js, clients and faults."""

import asyncio
import contextlib
import json
import pathlib
import subprocess

import pytest
from bullmq import Queue
from feeds import until
from private_servers import RedisServer, eventually, free_port
from redis import Redis as SyncRedis
from redis.asyncio import Redis, RedisCluster, Sentinel

from interrex import InterrexError, aio
from interrex._feed.checkpoints import CHECKPOINTS, Checkpoints
from interrex._feed.redis_store import RedisStore
from interrex._feed.state import State
from interrex._feed.stop import REPORT, FeedStop
from interrex._sources import common, stream_reader
from interrex._sources import stream_follower as module
from interrex.bullmq import feed_queue
from interrex.sources import redis_stream

HOST = "127.0.0.1"
BASE = 1700000000000
TABLE = json.loads((pathlib.Path(__file__).parents[2] / "sources/stream-cases.json").read_bytes())
CASES = [
    pytest.param(case, mode, id=f"{case['name']}, {mode}")
    for case in TABLE["cases"]
    for mode in (["starting"] if {"after", "isFrom07"} & case.keys() else ["starting", "running"])
]


class CaughtUp(Exception):
    pass


class Memory:
    """What a feed keeps for its source between calls."""

    def __init__(self):
        self.state, self.warnings, self.words = State(), [], ""
        self.note_warning = self.warnings.append

    def note(self, **changes):
        for name, value in changes.items():
            setattr(self.state, name, value)

    async def checkpoints(self, extent):
        return self.words

    async def follow(self, client, after=None, key="s"):
        def store(position):
            self.words += own.take(position)

        own = Checkpoints(self, lambda: store(after))
        tokens = REPORT.set(self), CHECKPOINTS.set(own)
        async with contextlib.aclosing(follow(client, after, key=key)) as items:
            try:
                item = await anext(items)
            finally:
                for token in tokens:
                    token.var.reset(token)
            while True:
                store(item["position"])
                yield item
                item = await anext(items)


def to_jobs(entry):
    return [{"name": "event", "data": int(entry.fields["n"])}]


def follow(client, after=None, mapper=to_jobs, key="s"):
    return redis_stream(client, mapper, key=key)(after)


def numbers(items):
    return [job["data"] for item in items for job in item["jobs"]]


def add(server, first, last, base=0, **more):
    with SyncRedis(HOST, server.port) as client, client.pipeline() as commands:
        for n in range(int(first), int(last) + 1):
            commands.xadd("s", {"n": n, **more}, id=f"{base + n}-0")
        commands.execute()


async def restore(server):
    server.kill()
    await asyncio.to_thread(server.restart)


async def read(items, reports=1):
    """Return the items until the source has reported this often that it has caught up."""
    found = []

    def report():
        nonlocal reports
        if not (reports := reports - 1):
            raise CaughtUp

    with pytest.MonkeyPatch.context() as patch, contextlib.suppress(CaughtUp):
        patch.setattr(module, "report_caught_up", report)
        while True:
            found.append(await anext(items))
    return found


@pytest.fixture
async def client(own_redis):
    async with Redis.from_url(own_redis.url) as opened:
        yield opened


@pytest.mark.parametrize(("case", "mode"), CASES)
async def test_a_shared_case(case, mode, own_redis, client):
    memory, base = Memory(), case.get("base", 0)
    add(own_redis, 1, 3, base)
    if "restore" in case["steps"]:
        own_redis.call("SAVE")
    add(own_redis, 4, 5, base)
    run = memory.follow(client)
    last = [await anext(run) for _ in range(5)][-1]
    for command, *words in map(str.split, case["steps"]):
        if command == "add":
            add(own_redis, *words, base)
        elif command == "other":
            add(own_redis, *words, base, on="other")
        elif command == "restore":
            await restore(own_redis)
        else:
            own_redis.call(command, *words)
    if mode == "starting":
        await run.aclose()
        memory = Memory() if "after" in case else memory
        memory.words = "" if "isFrom07" in case else memory.words
        run = memory.follow(client, case.get("after", last["position"]))
    if "stop" in case:
        with pytest.raises(FeedStop, match=case["stop"]) as stop:
            await anext(run)
        assert stop.value.may_be_hidden == case.get("mayBeHidden", False)
        run = follow(client, stop.value.resume_at)
    items = await read(run)
    assert numbers(items) == [n for low, high in case["reads"] for n in range(low, high + 1)]
    if "position" in case:
        assert [last, *items][-1]["position"] == case["position"]
    assert (memory.state.rewound_ms is not None) == case.get("isRewound", False)
    if items:
        assert await read(follow(client, items[0]["position"])) == items[1:]


POSITION = f"{BASE + 5}-0/5"


@pytest.fixture
async def failed_over(own_redis, client):
    """The feed has delivered five entries, of which the stream has lost two."""
    memory = Memory()
    add(own_redis, 1, 3, BASE)
    own_redis.call("SAVE")
    add(own_redis, 4, 5, BASE)
    await read(memory.follow(client))
    await restore(own_redis)
    return memory


async def test_after_a_failover_a_new_entry_before_the_position_gets_its_job(
    own_redis, client, failed_over, monkeypatch
):
    monkeypatch.setattr(module, "report_caught_up", lambda: add(own_redis, 4, 4, BASE, on="other"))
    assert numbers([await anext(failed_over.follow(client, POSITION))]) == [4]
    assert failed_over.state.rewound_ms is None
    (warning,) = failed_over.warnings
    assert f"back to {BASE + 3}-0, as in a failover. It has lost 2 entries" in warning


@pytest.mark.parametrize(
    "change",
    [("XDEL", "s", *range(BASE + 1, BASE + 6)), ("XDEL", "s", BASE + 5), ("RENAME", "old", "s")],
)
async def test_a_new_entry_with_the_digest_of_an_earlier_one_gets_its_job(
    change, own_redis, client
):
    memory = Memory()
    add(own_redis, 1, 1, BASE)
    add(own_redis, 2, 2, BASE, pad=TABLE["collision"][0])
    add(own_redis, 3, 3, BASE)
    await client.copy("s", "old")
    add(own_redis, 4, 5, BASE)
    await read(memory.follow(client))
    await client.execute_command(*change)
    add(own_redis, 6, 6, BASE, pad=TABLE["collision"][1])
    add(own_redis, 7, 7, BASE)
    assert numbers(await read(memory.follow(client, POSITION))) == [6, 7]
    assert memory.words.count("mKJOnR") == 2


async def test_a_stopped_feed_reads_no_checkpoints_for_its_retries(own_redis, client, monkeypatch):
    reads, calls, stored = [], [], RedisStore.checkpoints
    monkeypatch.setattr(RedisStore, "checkpoints", lambda *it: reads.append(1) or stored(*it))
    queue = Queue("jobs", {"connection": own_redis.url})
    source = redis_stream(client, to_jobs, key="s")
    add(own_redis, 1, 5, BASE)
    async with aio.Election("shop", url=own_redis.url, links="off", timeout=30) as election:
        feed = feed_queue(
            queue,
            election,
            lambda it: calls.append(it) or source(it),
            name="s",
            require_position=False,
        )
        await until(feed.position, POSITION)
        async with client.pipeline() as both:
            both.xadd("s", {"n": 6}, id=f"{BASE + 6}-0").xadd("s", {"n": 7}, id=f"{BASE + 7}-0")
            await both.xtrim("s", maxlen=1, approximate=False).execute()
        await until(lambda: len(calls) >= 3)
        before, count = len(reads), len(calls)
        await until(lambda: len(calls) >= count + 2)
        assert (len(reads), feed.status().is_stopped) == (before, True)
    await queue.close()


async def test_it_leaves_a_former_primary_that_answers_with_old_data(
    own_redis, shared_redis, name, monkeypatch
):
    monkeypatch.setattr(stream_reader, "_ROLE_CHECK_S", 0)
    async with Redis(port=own_redis.port) as client, Redis(port=shared_redis.port) as primary:
        for server, last in ((client, 1), (primary, 2)):
            for n in range(1, last + 1):
                await server.xadd(name, {"n": n}, id=f"{n}-0")
        async with contextlib.aclosing(follow(client, key=name)) as items, asyncio.timeout(30):
            first = await anext(items)
            await client.replicaof(HOST, 1)
            with pytest.raises(InterrexError, match="a replica without a primary"):
                await anext(follow(client, "$", key=name))
            client.connection_pool.connection_kwargs["port"] = shared_redis.port
            assert numbers([first, await anext(items)]) == [1, 2]


async def test_lost_entries_that_return_are_not_repeated(
    own_redis, client, failed_over, monkeypatch
):
    rewound = []

    def grow():
        rewound.append(failed_over.state.rewound_ms is not None)
        add(own_redis, 3 + len(rewound), 3 + len(rewound), BASE)

    monkeypatch.setattr(module, "report_caught_up", grow)
    assert numbers([await anext(failed_over.follow(client, POSITION))]) == [6]
    assert rewound == [True, True, False]


async def test_a_failover_that_0_7_has_accepted_needs_no_checkpoints(
    own_redis, client, failed_over
):
    failed_over.words, failed_over.state.origin = "", f"{BASE + 1}-0 0  {BASE + 5}-0/3"
    add(own_redis, 6, 7, BASE)
    assert numbers(await read(failed_over.follow(client, POSITION))) == [6, 7]


@pytest.mark.parametrize("trimmed", range(4))
async def test_a_failover_that_lost_two_entries_hides_no_trim(
    trimmed, own_redis, client, failed_over
):
    assert await read(failed_over.follow(client, POSITION)) == []
    add(own_redis, 6, 9, BASE)
    await client.xtrim("s", maxlen=4 - trimmed, approximate=False)
    if not trimmed:
        assert numbers(await read(failed_over.follow(client, POSITION))) == [6, 7, 8, 9]
        return
    for _ in range(2):
        with pytest.raises(FeedStop, match=f"lost {trimmed} of its unread"):
            await read(failed_over.follow(client, POSITION))


@pytest.mark.parametrize("after", [POSITION, "$"])
async def test_the_entries_before_a_start_become_its_checkpoints(after, own_redis, client):
    memory = Memory()
    add(own_redis, 1, 3, BASE)
    own_redis.call("SAVE")
    add(own_redis, 4, 5, BASE)
    start = {"position": POSITION, "jobs": []}
    assert await read(memory.follow(client, after)) == ([start] if after == "$" else [])
    await restore(own_redis)
    add(own_redis, 6, 7, BASE)
    assert numbers(await read(memory.follow(client, POSITION))) == [6, 7]


async def test_it_fails_without_the_right_to_read_backwards(own_redis, client):
    add(own_redis, 1, 3)
    own_redis.call("ACL", "SETUSER", "default", "-xrevrange")
    with pytest.raises(InterrexError, match="'xrevrange'"):
        await read(Memory().follow(client, "2-0/2"))


@pytest.mark.parametrize("is_restarted", [False, True])
@pytest.mark.parametrize("later", [0, 2000])
async def test_counted_entries_that_are_lost_are_reported(later, is_restarted, own_redis, client):
    memory = Memory()
    add(own_redis, 1, 700, BASE)
    own_redis.call("SAVE")
    add(own_redis, 701, 900, BASE)
    run = memory.follow(client)
    first = await anext(run)
    await restore(own_redis)
    add(own_redis, 1001, 1000 + later, BASE)
    if is_restarted:
        await run.aclose()
        run = memory.follow(client, first["position"])
    assert numbers(await read(run)) == [*range(2, 701), *range(1001, 1001 + later)]
    assert memory.state.source_lost_ms is not None
    (warning,) = memory.warnings
    assert f"up to {BASE + 900}-0 that the feed had counted" in warning


async def test_lost_counted_entries_are_reported_if_others_take_their_ids(own_redis, client):
    memory = Memory()
    add(own_redis, 1, 700)
    own_redis.call("SAVE")
    add(own_redis, 701, 900)
    run = memory.follow(client)
    await anext(run)
    await restore(own_redis)
    add(own_redis, 701, 900, on="other")
    assert numbers(await read(run)) == [*range(2, 901)]
    (warning,) = memory.warnings
    assert "up to 900-0 that the feed had counted" in warning


async def test_a_return_to_a_former_primary_that_was_trimmed_repeats_nothing(own_redis, client):
    memory = Memory()
    add(own_redis, 1, 3, BASE)
    own_redis.call("COPY", "s", "second")
    add(own_redis, 4, 5, BASE)
    *_, last = await read(memory.follow(client))
    own_redis.call("RENAME", "s", "first")
    own_redis.call("RENAME", "second", "s")
    add(own_redis, 4, 4, BASE, on="other")
    (last,) = await read(memory.follow(client, last["position"]))
    own_redis.call("RENAME", "first", "s")
    add(own_redis, 6, 6, BASE)
    own_redis.call("XTRIM", "s", "MAXLEN", "2")
    assert numbers(await read(memory.follow(client, last["position"]))) == [6]


async def test_a_key_that_gets_its_former_name_back_repeats_nothing(own_redis, client):
    memory, position = Memory(), None
    for n, key in enumerate(["s", "renamed", "s"]):
        add(own_redis, 2 * n + 1, 2 * n + 2, BASE)
        await client.rename("s", key)
        items = await read(memory.follow(client, position, key))
        assert numbers(items) == [2 * n + 1, 2 * n + 2]
        position = items[-1]["position"]
        await client.rename(key, "s")
    assert memory.warnings == []


async def test_a_count_that_no_trim_explains_is_blamed_on_another_copy(own_redis, client):
    add(own_redis, 1, 6, BASE)
    with pytest.raises(FeedStop, match="or is another copy") as stop:
        await read(follow(client, f"{BASE + 5}-0/3"))
    assert f"its entries up to {BASE + 5}-0, even those without a job" in stop.value.advice


async def test_its_checkpoints_are_those_of_node(client):
    memory = Memory()
    await client.xadd("s", {"n": 1, "é": b"\xff\xe2\x82"}, id="1-0")
    await client.xadd("s", {"n": 2}, id="2-0")
    await read(memory.follow(client))
    assert memory.words == TABLE["checkpoints"]


async def test_a_page_of_large_entries_is_short(client):
    for n in range(20):
        await client.xadd("s", {"n": n, "body": "x" * 2**20})
    await client.config_set("client-output-buffer-limit", "normal 10mb 0 0")
    assert numbers(await read(follow(client))) == list(range(20))


@pytest.mark.parametrize("protocol", [2, 3])
@pytest.mark.parametrize("decodes", [False, True])
async def test_settings_change_nothing(own_redis, client, protocol, decodes):
    async def entries(entry):
        return [entry]

    added = (await client.xadd("s", {"é": "ü", "binary": b"\xff"})).decode()
    settings = {"protocol": protocol, "decode_responses": decodes, "socket_timeout": 0.5}
    async with Redis(host=HOST, port=own_redis.port, **settings) as own:
        (item,) = await read(follow(own, mapper=entries), reports=2)
    (entry,) = item["jobs"]
    assert (entry.id, entry.fields["é"], item["at"]) == (added, "ü", int(added[:13]) / 1000)
    assert entry.fields["binary"].encode(errors="surrogateescape") == b"\xff"


async def test_a_cluster(tmp_path):
    server = RedisServer(tmp_path, cluster=True)
    try:
        async with contextlib.aclosing(RedisCluster(HOST, server.port)) as cluster:
            assert await read(follow(cluster)) == [{"position": "0-0/0", "jobs": []}]
            add(server, 1, 2)
            assert numbers(await read(follow(cluster), reports=2)) == [1, 2]
    finally:
        server.kill()


@pytest.fixture
def sentinel_port(own_redis, tmp_path):
    port, config = free_port(), tmp_path / "sentinel.conf"
    config.write_text(
        f"port {port}\nbind {HOST}\nsentinel monitor main {HOST} {own_redis.port} 1\n"
    )
    process = subprocess.Popen(["redis-server", str(config), "--sentinel"])
    try:
        eventually(lambda: "myid" in config.read_text())
        yield port
    finally:
        process.kill()
        process.wait()


async def test_sentinel(own_redis, sentinel_port):
    sentinel = Sentinel([(HOST, sentinel_port)])
    add(own_redis, 1, 2)
    async with sentinel.sentinels[0], sentinel.master_for("main") as master:
        assert numbers(await read(follow(master), reports=2)) == [1, 2]
    with pytest.raises(ValueError, match="master_for"):
        follow(sentinel.slave_for("main"))


async def test_a_cancelled_wait_leaves_no_connection(client):
    async def others():
        return [it["cmd"] for it in await client.client_list() if it["cmd"] != "client|list"]

    waiting = asyncio.ensure_future(anext(follow(client, "0-0/0")))
    await until(others, ["xread"])
    waiting.cancel()
    await until(others, [])
    assert waiting.cancelled()


async def test_a_frozen_server_is_named(own_redis, client, monkeypatch):
    running = follow(client)
    await anext(running)
    own_redis.freeze()
    monkeypatch.setattr(common, "ANSWER_S", 0.2)
    for run in (running, follow(client)):
        with pytest.raises(InterrexError, match='Stream "s" did not answer'):
            await anext(run)


async def test_a_failure_gives_its_cause(own_redis, client):
    for command, cause in {
        "SET s text": "WRONGTYPE",
        "ACL SETUSER default -xinfo": "xinfo",
        "SHUTDOWN NOSAVE": "ConnectionError",
    }.items():
        own_redis.call(*command.split())
        with pytest.raises(InterrexError, match=f"cannot read.*{cause}"):
            await anext(follow(client))


@pytest.mark.parametrize(
    ("mapper", "cause"),
    [
        (lambda entry: entry.fields["absent"], "KeyError"),
        (lambda _: None, "return a list"),
        (lambda _: asyncio.Event().wait(), "did not answer"),
    ],
)
async def test_a_failure_of_to_jobs_has_its_position(own_redis, client, monkeypatch, mapper, cause):
    monkeypatch.setattr(common, "TO_JOBS_S", 0.01)
    add(own_redis, 1, 2)
    with pytest.raises(InterrexError, match=cause) as failure:
        await anext(follow(client, mapper=mapper))
    assert numbers(await read(follow(client, failure.value.feed_position))) == [2]


async def test_bad_input_is_refused_with_the_fix(own_redis, client):
    with pytest.raises(TypeError, match=r"redis\.asyncio"):
        follow(SyncRedis(HOST, own_redis.port))
    with pytest.raises(TypeError, match="to_jobs"):
        follow(client, mapper="s")
    with pytest.raises(ValueError, match="the stream's key"):
        redis_stream(client, to_jobs, key="")
    for after in ("", "x", -1, "1-2/", "9" * 20):
        with pytest.raises(ValueError, match="such as 1700000000000-0"):
            await anext(follow(client, after))


async def test_checkpoints_follow_a_wrapped_position_past_items_that_are_left_out():
    own = Checkpoints()
    other, stream = own.open("other"), own.open("s")
    other.note("7-0/7", "other ")
    for n in range(1, 25_001):
        stream.note(f"{n}-0/{n}" + ("" if n % 2 else "/1-0"), f"{n} ")
    assert own.take("v1:24999-0/24999").split() == [str(n) for n in range(1, 25_000)]
    assert own.take(json.dumps(["25000-0/25000/1-0", "7-0/7"])) == "25000 other "
