"""A leader whose application has never used its leadership hands over to a member that has."""

import asyncio
import contextlib

from conftest import eventually

from interrex import Election, InterrexError, aio

OPTIONS = {"url": "memory:", "profile": "steady", "links": "off"}


def nothing(*_):
    pass


async def nothing_async(*_):
    pass


def leads(election):
    return ", leader" in repr(election)


USES = {
    "is_leader": lambda it: it.is_leader(),
    "role": lambda it: it.role,
    "token": lambda it: it.token,
    "leader": lambda it: it.leader,
    "members": lambda it: it.members(),
    "events": lambda it: it.events(),
    "lead": lambda it: it.lead(),
    "leader_only": lambda it: it.leader_only()(nothing),
    "handle": lambda it: it.handle("refresh", nothing),
    "every": lambda it: it.every("report", 366 * 86400, nothing, retry=False),
    "poll": lambda it: it.poll("due", 86400, nothing),
    "publish": lambda it: it.publish(1),
}


def test_each_use_gets_a_blocking_member_the_leadership(name):
    with contextlib.ExitStack() as stack:
        workers = {}
        for way, use in USES.items():
            web = stack.enter_context(Election(f"{name}-{way}", **OPTIONS))
            eventually(lambda it=web: leads(it))
            with web.lock("cart"):
                repr([web.metrics(), web.history(), web.jobs(), web.problems(), web.value])
            workers[way] = stack.enter_context(Election(f"{name}-{way}", **OPTIONS))
            with contextlib.suppress(InterrexError):
                use(workers[way])
        for worker in workers.values():
            eventually(lambda it=worker: leads(it))


async def test_each_use_gets_an_asyncio_member_the_leadership(name):
    from interrex import fastapi

    uses = {
        **USES,
        "every": lambda it: it.every("report", 366 * 86400, nothing_async, retry=False),
        "poll": lambda it: it.poll("due", 86400, nothing_async),
        "wait_leader": lambda it: it.wait_leader(0.01),
        "dependency": fastapi.leader_only,
    }
    async with contextlib.AsyncExitStack() as stack:
        workers = []
        for way, use in uses.items():
            web = aio.Election(f"{name}-{way}", **OPTIONS)
            await stack.enter_async_context(fastapi.lifespan(web)(None))
            await asyncio.to_thread(eventually, lambda it=web: leads(it))
            workers.append(await stack.enter_async_context(aio.Election(web.name, **OPTIONS)))
            with contextlib.suppress(InterrexError):
                if asyncio.iscoroutine(result := use(workers[-1])):
                    await result
        for worker in workers:
            await asyncio.to_thread(eventually, lambda it=worker: leads(it))


def test_a_leader_that_has_run_a_tick_is_not_idle(name):
    with Election(name, **OPTIONS) as leader, Election(f"{name}-control", **OPTIONS) as web:
        leader.run_once("report", 1, nothing)
        with Election(name, **OPTIONS) as standby:
            assert not standby.is_leader()
            for _ in range(2):
                eventually(lambda: leads(web))
                with Election(web.name, **OPTIONS) as worker:
                    eventually(worker.is_leader)
            assert leader.metrics()["elected"] == 1
            assert leader.is_leader()
