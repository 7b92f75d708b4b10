"""A feed into BullMQ's PostgreSQL backend. Node's postgres.test.js has more on the shared SQL."""

import asyncio
import time

import pytest
from bullmq import Queue
from conftest import eventually
from private_servers import PostgresServer

from interrex import ElectionTimeout, aio
from interrex._feed import postgres_connection
from interrex.bullmq import FeedItem, feed_queue


@pytest.fixture(scope="module")
def server():
    server = PostgresServer("--no-fsync", "--pgbouncer", "--for-queues")
    yield server
    server.end()


@pytest.fixture
async def election(name):
    async with aio.Election(name, url="memory:") as election:
        yield election


@pytest.fixture
async def queue(name, server):
    queue = Queue(name, {"backend": "postgres", "connection": server.pooler_url})
    yield queue
    await queue.close()


def counting(last, bad=None):
    async def source(after):
        for n in range((after or 0) + 1, last + 1):
            data = {"n": n, "text": "\0" if n == bad else "'; $1 %s {schema}\n"}
            yield FeedItem(position=n, jobs=[{"name": "order", "data": data}])

    return source


async def until(condition):
    await asyncio.to_thread(eventually, condition)


def numbers_in(server, name):
    rows = server.say(f"SELECT data->>'n' FROM job WHERE queue = '{name}' ORDER BY seq")
    return list(map(int, rows.split()))


async def test_behind_pgbouncer_each_event_gets_one_job_in_order(server, election, queue, name):
    feed = feed_queue(election.fence(queue), election, counting(4500), name="orders")
    await until(lambda: feed.status().position == 4500)
    assert numbers_in(server, name) == list(range(1, 4501))
    assert [await feed.position() for _ in range(12)] == [4500] * 12  # psycopg prepares at 5
    await feed.seek(4498)
    await until(lambda: numbers_in(server, name)[4499:] == [4500, 4499, 4500])
    await feed.stop()


async def test_a_new_feed_waits_before_an_old_event(server, election, queue, name):
    async def source(after):
        async for item in counting(2)(after):
            yield {**item, "at": time.time() - 660}

    feed = feed_queue(queue, election, source, name="orders")
    await until(lambda: feed.status().is_stopped)
    assert "over ten minutes older" in feed.status().last_error
    assert numbers_in(server, name) == []
    await feed.seek(1)
    await until(lambda: numbers_in(server, name) == [2])
    await feed.stop()


async def test_a_refused_event_is_named(server, election, queue, name):
    feed = feed_queue(queue, election, counting(100, bad=70), name="orders")
    await until(lambda: feed.status().last_error_position == 70)
    assert numbers_in(server, name) == list(range(1, 70))
    await feed.stop()


async def test_a_silent_server_costs_only_the_connection(server, election, queue, monkeypatch):
    feed = feed_queue(queue, election, counting(1), name="orders", candidate=False)
    await feed.seek(7)
    with monkeypatch.context() as patch:
        patch.setattr(postgres_connection, "ANSWER_S", 0.2)
        server.freeze()
        try:
            with pytest.raises(ElectionTimeout, match="did not answer"):
                await feed.position()
        finally:
            server.thaw()
    assert await feed.position() == 7
    await feed.stop()
