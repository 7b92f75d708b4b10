"""An asyncio election belongs to one loop: another is refused at once, a closed one hands it on."""

import asyncio
import gc
import threading

import pytest
import pytest_asyncio
import trio
from conftest import LASTING, LIMIT, Loop, eventually

from interrex import InterrexError, aio

ANOTHER = "belongs to another event loop"


@pytest.fixture(params=["running", "at rest"])
def owned(request, name):
    """An election that leads, of a loop that runs in another thread, or does not run at present."""
    election = aio.Election(name, url="memory:", meta="mine", **LASTING)
    running = Loop() if request.param == "running" else None
    resting = asyncio.new_event_loop()
    there = running or resting.run_until_complete
    there(election.start())
    leadership = there(election.wait_leader(LIMIT))
    yield election, leadership, there
    there(election.stop())
    resting.close()
    if running:
        running.close()


async def lead(election):
    async with election.lead():
        pass


async def call_leader_only(election):
    @election.leader_only()
    async def job():
        pytest.fail("it ran")

    return await job()


AWAITED = {
    "start": lambda election, _: election.start(),
    "stop": lambda election, _: election.stop(),
    "resign": lambda election, _: election.resign(),
    "transfer": lambda election, _: election.transfer("0" * 31 + "1"),
    "publish": lambda election, _: election.publish(1),
    "send": lambda election, _: election.send("all", 1),
    "set_meta": lambda election, _: election.set_meta("other"),
    "lead": lambda election, _: lead(election),
    "run": lambda election, _: election.run(lambda leadership: pytest.fail("it ran")),
    "wait_leader": lambda election, _: election.wait_leader(),
    "events": lambda election, _: anext(election.events()),
    "leader_only": lambda election, _: call_leader_only(election),
    "draining": lambda _, leadership: leadership.draining.wait(),
    "async with": lambda election, _: election.__aenter__(),
}


@pytest.mark.parametrize("call", AWAITED)
def test_another_loop_is_refused_at_once(owned, call):
    election, leadership, there = owned

    async def here():
        await AWAITED[call](election, leadership)

    with pytest.raises(RuntimeError, match=ANOTHER):
        asyncio.run(asyncio.wait_for(here(), LIMIT))
    assert leadership.check()  # nothing was done
    assert election.meta == "mine"
    assert election.is_leader()
    there(election.publish("there"))  # and its own loop goes on
    assert election.value == "there"


def test_a_loop_that_is_not_asyncios_is_refused_in_a_sentence(owned):
    election, leadership, _ = owned

    async def here():
        for call, awaited in AWAITED.items():
            with pytest.raises(
                RuntimeError, match=r"interrex\.aio needs a running asyncio loop.* in a thread"
            ):
                await awaited(election, leadership)
                pytest.fail(call)

    trio.run(here)
    assert leadership.check()  # nothing was done
    assert election.is_leader()


def test_what_is_not_awaited_may_be_asked_anywhere(owned):
    election, leadership, _ = owned

    @election.leader_only()
    def job():
        return leadership.check(), election.role

    async def here():
        return job(), election.is_leader(), election.leader.id == election.id

    assert asyncio.run(here()) == ((True, "leader"), True, True)


def test_a_block_that_is_left_on_another_loop_is_over(name, elsewhere):
    """As by an asynchronous generator that is a fixture, and is resumed elsewhere."""
    election = aio.Election(name, url="memory:", drain_limit=60, **LASTING)

    async def begin():
        await election.start()
        block = election.lead(timeout=LIMIT)
        return block, await block.__aenter__()

    block, leadership = elsewhere(begin())
    with pytest.raises(RuntimeError, match=ANOTHER):
        asyncio.run(block.__aexit__(None, None, None))
    eventually(lambda: not leadership.check())  # it resigned, and its work does not count any more
    elsewhere(election.stop())


def test_each_call_in_a_run_of_its_own(url, name):
    """As `asyncio.run` and async_to_sync have it: each loop takes over from a closed one."""
    election = aio.Election(name, url=url, **LASTING)
    asyncio.run(election.start())
    term = asyncio.run(election.wait_leader(LIMIT)).term
    asyncio.run(election.set_meta("told", timeout=LIMIT))
    asyncio.run(election.publish("said", timeout=LIMIT))
    assert (election.meta, election.value, election.term) == ("told", "said", term)
    asyncio.run(lead(election))
    asyncio.run(election.wait_leader(LIMIT))
    asyncio.run(election.resign())
    events = election.events(timeout=LIMIT)

    async def until(kind):
        async for event in events:
            if event.kind == kind:
                return event
        return None

    assert asyncio.run(until("elected")).token.term == term  # the first begins with the start
    assert asyncio.run(until("defeated")).reason == "resigned"
    asyncio.run(election.stop())
    assert asyncio.run(until("stopped"))
    assert election.metrics()["defeated_by"]["host-stalled"] == 0


def test_each_call_in_a_thread_of_its_own(name):
    election = aio.Election(name, url="memory:", **LASTING)
    failures = []

    def once(coroutine):
        def run():
            try:
                asyncio.run(coroutine)
            except BaseException as error:
                failures.append(error)

        thread = threading.Thread(target=run)
        thread.start()
        thread.join(LIMIT)
        assert not thread.is_alive()

    once(election.start())
    once(election.wait_leader(LIMIT))
    once(election.publish(1, timeout=LIMIT))
    once(election.stop())
    assert failures == []


def test_a_loop_watches_nothing_of_what_was_dropped(name):
    """The system gives the descriptor's number to the next one."""

    async def main():
        numbers = set()
        for _ in range(10):
            async with aio.Election(name, url="memory:", **LASTING) as election:
                numbers.add(election._handle.event_fd())
            del election
        return numbers

    assert len(asyncio.run(main())) < 10


def test_a_stopped_election_belongs_to_nobody(name, elsewhere):
    election = aio.Election(name, url="memory:", **LASTING)

    async def once():
        async with election:
            return (await election.wait_leader(LIMIT)).term

    async def here():
        terms = [await once()]
        terms.append(await asyncio.to_thread(elsewhere, once()))
        terms.append(await once())
        return terms

    terms = asyncio.run(here())
    assert terms == sorted(set(terms))


def test_who_waits_for_a_start_keeps_other_loops_away(name, elsewhere):
    election = aio.Election(name, url="memory:", **LASTING)
    first = asyncio.run_coroutine_threadsafe(anext(election.events()), elsewhere.loop)
    eventually(lambda: election._wait._waiters)
    with pytest.raises(RuntimeError, match=ANOTHER):
        asyncio.run(election.start())
    elsewhere(election.start())
    assert first.result(LIMIT).kind
    elsewhere(election.stop())


def test_loops_that_race_for_it(name):
    """One of them gets it; the others are told, or come after."""
    election = aio.Election(name, url="memory:", **LASTING)
    done, refused, failures = [], [], []

    async def once():
        async with election:
            await election.publish(1, timeout=LIMIT)
            await election.resign()

    def race():
        for _ in range(20):
            try:
                asyncio.run(asyncio.wait_for(once(), LIMIT))
                done.append(1)
            except RuntimeError as error:
                (refused if ANOTHER in str(error) else failures).append(error)
            except InterrexError:  # another one stopped it, or it does not lead yet
                done.append(0)
            except BaseException as error:
                failures.append(error)

    threads = [threading.Thread(target=race) for _ in range(4)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join(LIMIT * 2)
        assert not thread.is_alive()
    assert failures == []
    assert len(done) + len(refused) == 80
    asyncio.run(election.stop())


def test_a_dropped_election_lets_its_loop_go(name):
    """Whatever a closed loop leaves behind, neither keeps the other alive."""
    import weakref

    election = aio.Election(name, url="memory:", **LASTING)
    asyncio.run(election.start())
    gone = weakref.ref(election._wait)
    del election
    gc.collect()
    assert gone() is None


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def of_the_module():
    """As pytest-asyncio has it: each scope has a loop of its own."""
    async with aio.Election("test-of-a-module", url="memory:", **LASTING) as election:
        yield election


async def test_a_fixture_of_another_scope_is_refused(of_the_module):
    with pytest.raises(RuntimeError, match=ANOTHER):
        await of_the_module.wait_leader(LIMIT)


@pytest.mark.asyncio(loop_scope="module")
async def test_a_fixture_of_the_same_scope_is_used(of_the_module):
    assert (await of_the_module.wait_leader(LIMIT)).check()


async def test_tasks_that_wait_for_one_event_continue_in_their_order(name):
    order = []

    async def wait(number):
        await standby.wait_leader(LIMIT)
        order.append(number)

    async with aio.Election(name, url="memory:", **LASTING) as leader:
        await leader.wait_leader(LIMIT)
        async with aio.Election(name, url="memory:", **LASTING) as standby:
            await asyncio.gather(*map(wait, range(50)), leader.stop())
    assert order == list(range(50))
