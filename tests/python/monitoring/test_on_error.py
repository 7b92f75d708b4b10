"""Each error of background work reaches `on_error` once, with the work's kind and name."""

import asyncio
import threading

import pytest
from conftest import LASTING, LIMIT, eventually, refused

from interrex import Election, Partitions, aio

OPTIONS = {"url": "memory:", **LASTING}


class Errors:
    """Work that fails twice, and a hook that fails too."""

    def __init__(self):
        self.raised, self.seen = [], []
        self._left = [OSError(1), OSError(2)]

    def work(self, *_):
        try:
            error = self._left.pop()
        except IndexError:
            return []
        self.raised.append(error)
        raise error

    async def awaited(self, *_):
        return self.work()

    def hook(self, error, work):
        self.seen.append((error, work.kind, work.name, work.group))
        raise error

    async def awaited_hook(self, error, work):
        self.hook(error, work)

    def expect(self, *work, group=None):
        eventually(lambda: len(self.seen) >= 2)
        assert len(self.seen) == 2
        assert set(self.seen) == {(error, *work, group) for error in self.raised}


@pytest.fixture
def errors():
    return Errors()


@pytest.mark.parametrize("hook", ["hook", "awaited_hook"])
@pytest.mark.parametrize("more", [{"retry": False}, {"attempts": 2, "retry_delay": 0.01}])
def test_a_job_in_a_thread(name, errors, hook, more, caplog):
    with Election(name, on_error=getattr(errors, hook), **OPTIONS) as election:
        election.every("export", 0.1, errors.work, **more)
        errors.expect("job", "export")
    eventually(lambda: "on_error failed" in caplog.text)


async def test_a_job_in_a_task(name, errors):
    async with aio.Election(name, on_error=errors.awaited_hook, **OPTIONS) as election:
        election.every("export", 0.1, errors.awaited, retry=False)
        await asyncio.to_thread(errors.expect, "job", "export")


def test_a_job_that_never_returns(name, errors):
    release = threading.Event()
    with Election(name, on_error=errors.hook, drain_limit=0.05, **OPTIONS) as election:
        election.every(
            "export", 3e7, lambda _: release.wait(2 * LIMIT), time_limit=0.2, retry=False
        )
        election.run_now("export")
        eventually(lambda: errors.seen)
        release.set()
    assert [(error.code, *work) for error, *work in errors.seen] == [
        ("CANCELLED", "job", "export", None)
    ]


async def test_neither_a_drain_nor_an_error_with_a_caller_is_reported(name, errors):
    async def work(_):
        started.set()
        await asyncio.Event().wait()

    started = asyncio.Event()
    async with aio.Election(name, on_error=errors.hook, drain_limit=0.05, **OPTIONS) as election:
        with pytest.raises(OSError, match="2"):
            await election.run_once("once", 1, errors.awaited)
        election.every("export", 0.1, work, retry=False)
        await started.wait()
    await asyncio.sleep(0.05)
    assert errors.seen == []


async def test_the_job_of_a_lifespan(name, errors):
    from interrex.fastapi import lifespan  # here, since Wine cannot import it

    election = aio.Election(name, on_error=errors.hook, **OPTIONS)
    async with lifespan(election, errors.awaited)(None):
        await asyncio.to_thread(errors.expect, "leader", "Errors.awaited")


def run(group, kind, work):
    if kind == "partition":
        return group.run(work)
    return group.run_keys(work, keys=work if kind == "keys" else lambda: ["eu"])


@pytest.mark.parametrize("kind", ["partition", "key", "keys"])
def test_a_group_of_threads(name, errors, kind):
    with Partitions(name, partitions=["eu"], on_error=errors.hook, **OPTIONS) as group:
        threading.Thread(target=run, args=(group, kind, errors.work), daemon=True).start()
        errors.expect(kind, name if kind == "keys" else "eu", group=name)


@pytest.mark.parametrize("kind", ["partition", "key"])
async def test_a_group_of_tasks(name, errors, kind):
    async with aio.Partitions(name, partitions=["eu"], on_error=errors.hook, **OPTIONS) as group:
        running = asyncio.create_task(run(group, kind, errors.awaited))
        await asyncio.to_thread(errors.expect, kind, "eu", group=name)
    await running


def test_a_hook_must_be_a_function(name):
    refused("CONFIG", lambda: Election(name, on_error="sentry", **OPTIONS), "on_error")


@pytest.mark.parametrize("hook", [lambda _error: None, lambda _error, _kind, _name: None])
def test_a_hook_must_take_two_arguments(name, hook):
    refused("CONFIG", lambda: Election(name, on_error=hook, **OPTIONS), "on_error")
    refused("CONFIG", lambda: Partitions(name, partitions=1, on_error=hook, **OPTIONS), "on_error")


@pytest.mark.parametrize("hook", [max, lambda *_: None, lambda _error, _work, _more=1: None])
def test_a_hook_may_have_a_wider_signature_or_none(name, hook):
    Election(name, on_error=hook, **OPTIONS).stop()
