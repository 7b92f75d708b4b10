"""A member whose run_keys has ended leaves its partitions and calls to those that run keys."""

import asyncio
import contextlib
import threading

import pytest
from conftest import LIMIT, eventually
from key_sites import Site, numbered

import interrex
from interrex import aio
from interrex._keys import threads as _key_threads


@pytest.fixture
def site(name):
    with contextlib.closing(Site("threads", name)) as made:
        made.options["partitions"], made.keys = 2, numbered(8)
        yield made


def await_share(member, count):
    eventually(lambda: len(member.owned()) == count)


async def hold(_, leadership):
    leadership.progress()
    await leadership.draining.wait()


async def cancel(task):
    task.cancel()
    await asyncio.wait([task])


async def test_a_key_waits_for_its_drain_with_a_timeout(site):
    results = asyncio.Queue()

    async def work(_, leadership):
        results.put_nowait(await leadership.draining.wait(0.01))
        results.put_nowait(await leadership.draining.wait(LIMIT))

    site.keys = numbered(1)
    async with asyncio.timeout(LIMIT):
        async with aio.Partitions(**site.options) as group:
            running = asyncio.create_task(group.run_keys(work, keys=site.list))
            assert await results.get() is False
        assert await results.get() is True
        await running


async def test_after_a_cancellation_until_it_runs_again(site):
    other = site.join("other")
    async with aio.Partitions(**site.options) as group:
        for _ in range(2):
            running = asyncio.create_task(group.run_keys(hold, keys=site.list))
            await asyncio.to_thread(await_share, group, 1)
            await cancel(running)
            await asyncio.to_thread(await_share, other, 2)
            await asyncio.to_thread(site.settle)
        running = asyncio.create_task(group.run(hold))
        await asyncio.to_thread(await_share, group, 1)
    await running


async def test_a_call_waits_for_a_member_that_runs_its_key(site):
    async with asyncio.timeout(LIMIT), aio.Partitions(**site.options) as group:
        group.handle("command", lambda *_: "here")
        old, new = (asyncio.create_task(group.run_keys(hold, keys=site.list)) for _ in range(2))
        for running in (old, new):
            assert await group.ask("key-0", "command") == "here"
            await cancel(running)
        with pytest.raises(interrex.InterrexError) as caught:
            await group.ask("key-0", "command", timeout=0.1)
        assert caught.value.code == "TIMEOUT"
        other = await asyncio.to_thread(site.join, "other")
        assert await group.ask("key-0", "command") == ["other", "key-0", "other"]
        await asyncio.to_thread(await_share, other, 2)


def test_after_an_interrupt_although_a_task_never_returns(site, monkeypatch):
    started, released = threading.Event(), threading.Event()

    def interrupt(_):
        if started.is_set():
            raise KeyboardInterrupt

    other = site.join("other")
    with contextlib.ExitStack() as stack:
        group = stack.enter_context(interrex.Partitions(**site.options | {"drain_limit": 0.05}))
        stack.callback(released.set)
        interrupted = type(
            "Runner", (_key_threads.ThreadRunner,), {"has_outlived_group": interrupt}
        )
        monkeypatch.setattr("interrex._partitions.threads.ThreadRunner", interrupted)
        with pytest.raises(KeyboardInterrupt):
            group.run_keys(lambda *_: started.set() or released.wait(), keys=site.list)
        await_share(other, 2)
        site.settle()


def test_after_its_thread_could_not_be_started(site, monkeypatch):
    def fail(*_):
        raise RuntimeError("can't start new thread")

    site.keys = []
    other = site.join("other")
    with interrex.Partitions(**site.options) as group:
        await_share(group, 1)
        monkeypatch.setattr(_key_threads, "spawn", fail)
        with pytest.raises(RuntimeError, match="new thread"):
            group.run_keys(print, keys=list)
        await_share(other, 2)


def test_after_a_restart_until_it_runs_again(site):
    group = site.join("restarted")
    group.stop()
    group.start()
    await_share(group, 2)
    await_share(site.join("other"), 2)
    site.run_keys(group)
    await_share(group, 1)
    site.settle()


async def test_a_stop_ends_a_refresh_that_waits_for_its_listing(name):
    async with aio.Partitions(name, url="memory:", partitions=1) as group:
        is_listing = asyncio.Event()

        async def keys():
            is_listing.set()
            await asyncio.Event().wait()

        running = asyncio.create_task(group.run_keys(print, keys=keys))
        await is_listing.wait()
        refreshing = asyncio.create_task(group.refresh_keys())
        await asyncio.sleep(0)
        await group._group.own.send("all", "later")  # so the refresh has sent its own message
        assert not refreshing.done()
    await asyncio.wait_for(asyncio.gather(running, refreshing), LIMIT)
