"""When a feed's source starts and ends: under a test election, and in FastAPI's lifespan."""

import asyncio
import contextlib
from unittest.mock import AsyncMock, Mock

import pytest
from bullmq import Queue
from feeds import Log, failure_of, item_of, until

import interrex
from interrex import ConfigError, aio
from interrex._feed.options import election_options, read_count, read_policy
from interrex.bullmq import feed_queue
from interrex.testing import AioTestElection


@pytest.fixture
async def elected():
    async with AioTestElection() as election:
        await election.elect()
        yield election


@pytest.mark.parametrize("mock", [AsyncMock, Mock, lambda: Mock(spec=Queue)])
async def test_a_test_election_drives_it_with_a_mocked_queue(mock, caplog):
    election, queue, log = AioTestElection(), mock(), Log(2)
    feed = feed_queue(queue, election, log.source, name="orders")
    idle = feed_queue(queue, election, log.source, name="idle", candidate=False)
    async with election:
        await election.elect()
        assert (feed.status().is_owner, idle.status().is_owner) == (True, False)
        await until(feed.position, 2)
        await election.depose()
        await until(lambda: log.open, 0)
        log.length = 3
        await election.elect()
        await until(feed.position, 3)
    assert [call.args[0][0]["data"] for call in queue.addBulk.call_args_list] == [1, 2, 3]
    assert (log.starts, log.open, caplog.text) == ([None, 2], 0, "")


async def test_it_runs_between_the_startup_and_the_shutdown(shared_redis, name, caplog):
    from fastapi import FastAPI  # here, since Wine cannot import it

    from interrex.fastapi import lifespan

    election, log = aio.Election(name, url=shared_redis.url, timeout=30), Log(1)

    @contextlib.asynccontextmanager
    async def resources(app):
        queue = Queue(name, {"connection": shared_redis.url})
        feed = feed_queue(queue, election, log.source, name="orders")
        async with election.lock("migration"):
            assert "stopped" in repr(feed)
        yield {"feed": feed}
        assert log.open == 0
        await queue.close()

    # A test client runs the lifespan of one application again and again.
    for log.length in (1, 2):
        async with lifespan(election, within=resources)(FastAPI()) as state:
            await until(state["feed"].position, log.length)
    assert (log.starts, caplog.text) == ([None, 1], "")


async def test_a_source_that_returns_is_called_again_and_may_stop_the_election(elected):
    async def source(after):
        if after == 2:
            await elected.stop()
        else:
            yield item_of((after or 0) + 1)

    feed = feed_queue(AsyncMock(), elected, source, name="orders", restart_delay=0.01)
    await until(lambda: elected.role, "stopped")
    assert (await feed.position(), feed.status().last_error) == (2, None)


async def test_a_silent_source_is_restarted(elected):
    log = Log()
    feed = feed_queue(AsyncMock(), elected, log.source, name="orders", progress_timeout=0.1)
    assert "no progress for 0.1 s" in await failure_of(feed)
    await until(lambda: len(log.starts) > 1)
    assert log.open <= 1


async def test_a_source_that_ignores_its_cancellation_adds_nothing(elected, caplog):
    queue, began, freed, ended = AsyncMock(), asyncio.Event(), asyncio.Event(), asyncio.Event()

    async def source(after):
        interrex.current().leadership.progress()
        began.set()
        while not freed.is_set():
            with contextlib.suppress(asyncio.CancelledError):
                await freed.wait()
        try:
            yield item_of(1)
        finally:
            ended.set()

    feed = feed_queue(queue, elected, source, name="orders")
    await began.wait()
    await feed.stop()
    freed.set()
    await ended.wait()
    assert "did not end when it was cancelled" in caplog.text
    queue.addBulk.assert_not_called()


@pytest.mark.parametrize("form", ['"{}"', "'{}'\r\n", "{}\n", "\ufeff {} "])
async def test_options_may_be_strings_from_an_environment_file(elected, form):
    given = {"max_waiting": 5, "resign_after": 3, "takeover": "fast", "require_position": False}
    given |= {"restart_delay": 0.5, "max_restart_delay": 2, "reset_after": 9, "progress_timeout": 7}
    texts = {option: form.format(value) for option, value in given.items()}
    feed = feed_queue(AsyncMock(), elected, Log(2).source, name="orders", **texts)
    await until(feed.position, 2)
    assert read_count("max_waiting", texts["max_waiting"]) == 5
    assert election_options(None, texts["takeover"], {}) == {"takeover": "fast"}
    policy = (
        "restart_delay",
        "max_restart_delay",
        "resign_after",
        "reset_after",
        "progress_timeout",
    )
    assert read_policy(*map(texts.get, policy)) == read_policy(*map(given.get, policy))


async def test_mistakes_are_named(elected):
    good = {"queue": AsyncMock(), "election": elected, "source": lambda _: [], "name": "orders"}
    assert "an async def that yields" in await failure_of(feed_queue(**good))
    for wrong, text in [
        ({}, "exists already"),
        ({"name": ""}, "option name"),
        ({"name": "a" * 128}, "cannot open its election"),
        ({"max_waiting": 0}, "option max_waiting"),
        ({"restart_delay": 2, "max_restart_delay": 1}, "at least restart_delay"),
        ({"progress_timeout": "soon"}, "number of seconds"),
        ({"takeover": "slow"}, "option takeover"),
        ({"require_position": "no"}, "option require_position"),
        ({"source": []}, "async generator function"),
        ({"election": interrex.Election("a", url="memory:")}, r"interrex\.aio\.Election"),
        ({"election": aio.Election("a", url="memory:")}, r"needs a bullmq\.Queue"),
    ]:
        with pytest.raises(ConfigError, match=text):
            feed_queue(**good | wrong)
