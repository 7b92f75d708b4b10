"""Locks and calls work in an application's own lifespan, and the worker leads only inside it."""

import asyncio
import contextlib

import pytest
from conftest import LASTING, LIMIT, free_port

from interrex import ElectionTimeout, InterrexError, aio
from interrex.fastapi import lifespan
from interrex.testing import AioTestElection


@pytest.fixture
def member(name, shared_redis):
    return lambda **more: aio.Election(name, url=shared_redis.url, **LASTING, **more)


@contextlib.asynccontextmanager
async def serving(election, own, job=None):
    within = contextlib.asynccontextmanager(own)
    async with asyncio.timeout(LIMIT), lifespan(election, job, within=within)(None):
        yield


async def test_the_order_from_boot_to_exit(member):
    election, steps, working = member(), [], asyncio.Event()

    async def step(what):
        async with election.lock(what):
            steps.append((what, election.metrics()["elected"]))

    async def own(_):
        await step("open")
        yield
        await step("close")

    async def job(leadership):
        working.set()
        await leadership.draining.wait()
        await step("drain")

    for before in range(2):  # as with successive test clients
        async with serving(election, own, job):
            await working.wait()
        assert steps == [("open", before), ("drain", before + 1), ("close", before + 1)]
        assert election.role == "stopped"
        steps.clear()
        working.clear()


async def test_a_shutdown_ends_the_leadership_as_stopped(member, caplog):
    election, working = member(), asyncio.Event()

    async def job(leadership):
        working.set()
        await leadership.draining.wait()

    with caplog.at_level("INFO", "interrex"):
        async with asyncio.timeout(LIMIT), lifespan(election, job)(None):
            await working.wait()
    [ended] = [line for line in caplog.messages if "no longer the leader" in line]
    assert ended.endswith("stopped)")


@pytest.mark.parametrize("candidate", [True, False])
async def test_startup_and_shutdown_call_the_leader(member, candidate):
    election = member(candidate=candidate)

    async def own(_):
        assert await election.ask("echo", 1) == 1
        yield
        assert await election.ask("echo", 2) == 2

    async with member() as leader:
        leader.handle("echo", lambda payload, _: payload)
        async with serving(election, own):
            assert await election.ask("echo", 3) == 3


async def test_a_wait_for_a_lock_outlasts_the_drain(member):
    election = member(drain_limit=0.05)

    async def consume():
        async with election.lock("key", None):
            return "done"

    async def own(_):
        async with member() as other, other.lock("key"):
            consumer = asyncio.create_task(consume())
            yield
        assert await consumer == "done"

    async with serving(election, own):
        await asyncio.sleep(0)  # the consumer asks


async def test_shutdown_may_wait_for_the_election_to_stop(member):
    election, holding = member(), asyncio.Event()

    async def hold():
        async with election.lock("key") as lock:
            holding.set()
            await lock.draining.wait()

    async def watch():
        return [event.kind async for event in election.events()]

    async def own(_):
        await election.start()
        await election.wait_leader()
        tasks = asyncio.gather(watch(), hold(), election.run(lambda it: it.draining.wait()))
        yield
        assert (await tasks)[0][-1] == "stopped"

    async with serving(election, own):
        await holding.wait()


async def test_the_applications_own_eligibility_stays(member):
    election = member()

    async def own(_):
        async with election.lock("key"):
            await election.set_eligible(False)
        yield

    async with serving(election, own):
        for meta in range(2):  # the second is written after the lifespan's own change
            await election.set_meta(meta)
        assert [each.candidate for each in election.members()] == [False]


async def test_a_startup_that_would_wait_for_itself_fails_and_leaves(member):
    election = member()

    async def own(_):
        async with election.lock("key"):
            await election.wait_leader()
        yield

    with pytest.raises(InterrexError, match="cannot lead before the application has started"):
        async with serving(election, own):
            pass
    assert election.role == "stopped"


async def test_a_startup_lock_fails_without_a_store(name):
    url = f"redis://127.0.0.1:{free_port()}"
    election = aio.Election(name, url=url, profile="swift")

    async def own(_):
        async with election.lock("key"):
            yield

    with pytest.raises(ElectionTimeout):
        async with serving(election, own):
            pass


async def test_a_leader_shuts_down_without_its_store(name, own_redis):
    election, working = aio.Election(name, url=own_redis.url, profile="swift"), asyncio.Event()

    async def job(leadership):
        working.set()
        await leadership.draining.wait()

    async with asyncio.timeout(LIMIT), lifespan(election, job)(None):
        await working.wait()
        own_redis.kill()
    assert election.role == "stopped"


async def test_a_test_election_takes_the_same_locks():
    election = AioTestElection()

    async def own(_):
        async with election.lock("key"):
            yield

    async with serving(election, own):
        await election.elect()


async def test_a_job_that_fails_in_every_leadership_is_a_problem(member):
    election = member()

    async def own(_):
        yield

    async def job(_):
        raise OSError("no route")

    async with serving(election, own, job):
        while not (problems := election.connected and await election.problems()):
            await asyncio.sleep(0.05)
    assert [problem.kind for problem in problems] == ["work-failing"]
