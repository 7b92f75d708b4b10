"""The outbox through psycopg. The rules of its SQL are in tests/node/feed/outbox.test.js."""

import asyncio
import contextlib
import os
import re
import signal
from unittest.mock import Mock

import psycopg
import pytest
from bullmq import Queue
from conftest import ROOT, PostgresServer
from feeds import failure_of, until, up_to
from psycopg.adapt import Loader
from psycopg.rows import dict_row
from psycopg_pool import AsyncConnectionPool, ConnectionPool

from interrex import ConfigError, InterrexError, aio
from interrex._feed.stop import REPORT, FeedStop
from interrex._sources import common
from interrex.bullmq import feed_queue
from interrex.sources import outbox_schema, postgres_outbox


@pytest.fixture(scope="module")
def running():
    made = PostgresServer("--pgbouncer", "--no-fsync")
    yield made
    made.end()


@pytest.fixture
def server(running):
    running.say(f"DROP SCHEMA app CASCADE; CREATE SCHEMA app; {outbox_schema('outbox')}")
    return running


def pool_at(url, **options):
    return AsyncConnectionPool(url, min_size=1, open=False, **options)


@pytest.fixture
async def pool(server):
    async with pool_at(server.url) as made:
        yield made


def add(server, first, last, table="outbox"):
    rows = f"SELECT 'é', to_jsonb(n) FROM generate_series({first}, {last}) n"
    server.say(f"INSERT INTO {table} (type, payload) {rows}")


async def take(source, after, count):
    async with contextlib.aclosing(source(after)) as items:
        return [await anext(items) for _ in range(count)]


def events(items):
    return [job["data"] for item in items for job in item["jobs"]]


class Parsed(Loader):
    def load(self, data):
        return "parsed"


@pytest.mark.parametrize("address", ["url", "pooler_url"])
@pytest.mark.parametrize(
    "settings",
    [
        {},
        {"autocommit": True, "prepare_threshold": 0, "row_factory": dict_row},
        {"cursor_factory": psycopg.AsyncClientCursor, "client_encoding": "latin1"},
    ],
)
async def test_it_neither_depends_on_the_pools_settings_nor_changes_them(server, address, settings):
    async def configure(connection):
        connection.adapters.register_loader("text", Parsed)
        await connection.set_isolation_level(psycopg.IsolationLevel.SERIALIZABLE)

    add(server, 1, 1100)
    server.say("UPDATE outbox SET created_at = '2020-01-01T00:00:00.5Z'")
    async with pool_at(getattr(server, address), kwargs=settings, configure=configure) as pool:
        items = await take(postgres_outbox(pool, table="outbox"), None, 1100)
        assert events(items) == up_to(1100)
        assert (items[0]["at"], items[0]["jobs"][0]["name"]) == (1_577_836_800.5, "é")
        async with pool.connection() as connection:
            assert connection.autocommit == settings.get("autocommit", False)
        assert pool.get_stats()["connections_num"] == 1


async def test_it_stops_at_deleted_rows_of_a_table_with_any_name(server, pool):
    table = 'app."It\'s ""é"".$$ %s {feeds} \\1"'
    server.say(outbox_schema(table))
    source = postgres_outbox(pool, table=table)
    [start] = await take(source, None, 1)
    add(server, 1, 2, table)
    server.say(f"TRUNCATE {table}")
    add(server, 3, 4, table)
    with pytest.raises(FeedStop, match="were deleted") as stop:
        await take(source, start["position"], 1)
    assert events(await take(source, stop.value.resume_at, 2)) == [3, 4]
    assert events(await take(source, 3, 1)) == [4]


async def test_it_continues_from_a_position_of_the_old_recipe(server, pool):
    server.say("ALTER TABLE outbox ADD xact xid8 DEFAULT pg_current_xact_id()")
    add(server, 1, 602)
    position = server.say("SELECT xact || '/' || id FROM outbox WHERE id = 600")
    assert events(await take(postgres_outbox(pool, table="outbox"), position, 3)) == [601, 602]


@pytest.mark.parametrize("check", [None, AsyncConnectionPool.check_connection])
@pytest.mark.parametrize("is_cancelled", [False, True])
async def test_a_frozen_server_costs_the_pool_no_connection(
    server, monkeypatch, check, is_cancelled
):
    add(server, 1, 1)
    async with pool_at(server.url, check=check) as pool:
        await pool.wait()
        source = postgres_outbox(pool, table="outbox")
        monkeypatch.setattr(common, "ANSWER_S", 3600 if is_cancelled else 0.2)
        server.freeze()
        try:
            reading = asyncio.create_task(take(source, None, 1))
            await until(lambda: pool.get_stats()["pool_available"], 0)
            if is_cancelled:
                reading.cancel()
            await until(reading.done)
            assert reading.cancelled() or "did not answer" in str(reading.exception())
            if check is None:
                await until(lambda: pool.get_stats().get("returns_bad"), 1)
        finally:
            server.thaw()
        monkeypatch.undo()
        assert events(await take(source, None, 1)) == [1]


async def test_errors_name_the_fix_or_the_position(server, pool, monkeypatch):
    for wrong in (server.url, ConnectionPool(server.url, open=False)):
        with pytest.raises(TypeError, match="pass an AsyncConnectionPool"):
            postgres_outbox(wrong, table="outbox")
    for table in (None, "", "a.b.c", 'a"', "n" * 53, "$interrex$"):
        with pytest.raises(ConfigError, match="such as outbox"):
            outbox_schema(table)
    for retention in (0, "7d", True, float("nan")):
        with pytest.raises(ConfigError, match="seconds above 0"):
            postgres_outbox(pool, table="outbox", retention=retention)
    with pytest.raises(InterrexError, match=r"outbox_schema\(\) in a migration"):
        await take(postgres_outbox(pool, table="missing"), None, 1)
    add(server, 1, 2)
    source = postgres_outbox(pool, lambda row: [{"data": 1 / (row.id - 1)}], table="outbox")
    with pytest.raises(InterrexError, match="ZeroDivisionError") as failure:
        await take(source, None, 1)
    async with pool.connection():
        monkeypatch.setattr(common, "ANSWER_S", 0.1)
        with pytest.raises(InterrexError, match="exhausted pool"):
            await take(source, None, 1)
        monkeypatch.undo()
    assert events(await take(source, failure.value.feed_position, 1)) == [1]


async def test_it_warns_once_of_a_lost_index_and_waits_for_a_restore(server, pool):
    source, warnings = postgres_outbox(pool, table="outbox"), []
    server.say("DROP INDEX outbox_feed_order")
    add(server, 1, 501)
    token = REPORT.set(Mock(note_warning=warnings.append))
    assert events(await take(source, None, 501))[-1] == 501
    REPORT.reset(token)
    assert ["has lost its index" in it for it in warnings] == [True]
    server.say("ALTER TABLE outbox_feeds DROP CONSTRAINT outbox_feeds_pkey")
    with pytest.raises(InterrexError, match="wait for the restore"):
        await take(source, None, 1)


async def test_it_waits_before_rows_that_were_read_before_its_first_start(
    server, pool, shared_redis, name
):
    source = postgres_outbox(pool, table="outbox")
    add(server, 1, 3)
    await take(source, None, 3)
    server.say(
        "UPDATE outbox SET feed_batch = feed_batch - 6e7, feed_previous = feed_previous - 6e7"
    )
    server.say("UPDATE outbox_feed_state SET last_batch = last_batch - 6e7")
    queue = Queue(name, {"connection": shared_redis.url})
    async with aio.Election(name, url=shared_redis.url, links="off", timeout=30) as election:
        feed = feed_queue(queue, election, source, name="new")
        assert re.search("read before its first start.*--seek.*--reset$", await failure_of(feed))
        assert await queue.getJobCountByTypes("waiting") == 0
        await feed.seek(None)
        await until(lambda: queue.getJobCountByTypes("waiting"), 3)
        feed_queue(queue, election, source, name="all", require_position=False)
        await until(lambda: queue.getJobCountByTypes("waiting"), 6)
    await queue.close()


async def test_it_replaces_each_connection_that_has_become_read_only(server):
    add(server, 1, 2)
    async with AsyncConnectionPool(server.url, open=False, kwargs={"autocommit": True}) as pool:
        for connection in [await pool.getconn() for _ in range(pool.max_size)]:
            await connection.execute("SET default_transaction_read_only = on")
            await pool.putconn(connection)
        assert events(await take(postgres_outbox(pool, table="outbox"), None, 2)) == [1, 2]


async def test_it_replaces_all_silent_connections_after_one_time_limit(server, monkeypatch):
    add(server, 1, 1)
    async with AsyncConnectionPool(server.url, open=False) as pool:
        await pool.wait()
        connections = [await pool.getconn() for _ in range(pool.max_size)]
        frozen = [it.info.backend_pid for it in connections]
        for connection in connections:
            await pool.putconn(connection)
        source = postgres_outbox(pool, table="outbox")
        with contextlib.ExitStack() as thawing:
            for pid in frozen:
                os.kill(pid, signal.SIGSTOP)
                thawing.callback(os.kill, pid, signal.SIGCONT)
            with monkeypatch.context() as patch:
                patch.setattr(common, "ANSWER_S", 0.2)
                with pytest.raises(InterrexError, match="did not answer"):
                    await take(source, None, 1)
            await asyncio.sleep(0.1)
            assert events(await take(source, None, 1)) == [1]


async def test_the_manuals_feed_adds_jobs_and_deletes_rows_after_a_week(
    server, pool, shared_redis, name
):
    example = (
        (ROOT / "docs/guides/outbox.md").read_text("utf-8").split("```python\n")[1].split("```")[0]
    )
    queue = Queue(name, {"connection": shared_redis.url})
    server.say(outbox_schema("interrex.outbox"))
    add(server, 1, 3, "interrex.outbox")
    async with aio.Election(name, url=shared_redis.url, links="off", timeout=30) as election:
        functions = {"feed_queue": feed_queue, "postgres_outbox": postgres_outbox}
        names = {"pool": pool, "queue": queue, "election": election, **functions}
        exec(example, names)
        await until(lambda: queue.getJobCountByTypes("waiting"), 3)
        assert server.say("SELECT name FROM interrex.outbox_feeds") == f"{name}.feed.outbox"
        assert server.say("SELECT count(*) FROM interrex.outbox") == "3"
        week = "UPDATE interrex.outbox_feeds SET delivered_at[1] = now() - interval '169 hours' "
        week += "WHERE delivered_to <> '{}'"
        await until(lambda: server.say(f"{week}; SELECT count(*) FROM interrex.outbox"), "0")
    await queue.close()
