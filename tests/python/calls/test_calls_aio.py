"""ask() and handle() with asyncio: a handler is a task, which an abort cancels."""

import asyncio
import contextlib
import contextvars
import threading

import pytest
from conftest import LASTING, LIMIT, eventually

from interrex import Election, ElectionTimeout, HandlerError, OutcomeUnknownError, aio, current
from interrex._calls import dispatch_aio as _dispatch_aio
from interrex.testing import AioTestElection


@contextlib.asynccontextmanager
async def pair(name, drain_limit=LIMIT, **handlers):
    both = [aio.Election(name, url="memory:", drain_limit=drain_limit, **LASTING) for _ in range(2)]
    async with asyncio.timeout(LIMIT), contextlib.AsyncExitStack() as stack:
        for election in both:
            for call, handler in handlers.items():
                election.handle(call, handler)
            await stack.enter_async_context(election)
            await both[0].wait_leader()
        yield both


class Endless:
    """A handler that ends only by a cancellation, and then cleans up."""

    def __init__(self):
        self.begun, self.ended = asyncio.Queue(), asyncio.Queue()

    async def __call__(self, payload, call):
        self.begun.put_nowait(call)
        try:
            await asyncio.Event().wait()
        finally:
            await asyncio.sleep(0.01)
            self.ended.put_nowait(call.aborted.reason and call.aborted.reason.code)


async def test_handlers_run_side_by_side_as_leader_work_in_their_own_context(name):
    barrier, variable = asyncio.Barrier(20), contextvars.ContextVar("variable", default=None)
    variable.set("of the application")

    async def meet(payload, call):
        await barrier.wait()
        assert (current().leadership, variable.get()) == (call.leadership, None)
        return [payload, call.from_id]

    async with pair(name, meet=meet, plain=lambda payload, _: payload) as both:
        for caller in both:
            answers = await asyncio.gather(*(caller.ask("meet", n) for n in range(20)))
            assert answers == [[n, caller.id] for n in range(20)]
            assert await caller.ask("plain", "ü") == "ü"


async def test_failures_reach_the_caller(name):
    async def fail(payload, call):
        raise KeyError(payload)

    async def await_cancelled(payload, call):
        future = asyncio.get_running_loop().create_future()
        future.cancel()
        await future

    async with pair(name, KeyError=fail, CancelledError=await_cancelled) as (_, standby):
        for kind in ("KeyError", "CancelledError"):
            with pytest.raises(HandlerError) as caught:
                await standby.ask(kind)
            assert caught.value.name == kind


@pytest.mark.parametrize("index", [0, 1], ids=["leader", "standby"])
async def test_a_cancellation_and_a_timeout_cancel_the_handler(name, index):
    slow = Endless()
    async with pair(name, slow=slow) as both:
        asking = asyncio.create_task(both[index].ask("slow"))
        await slow.begun.get()
        asking.cancel()
        assert await slow.ended.get() == "CANCELLED"
        assert asking.cancelled()
        while slow.begun.empty():  # on a busy machine a call may time out before it starts
            with pytest.raises(ElectionTimeout):
                await both[index].ask("slow", timeout=0.1)
        assert await slow.ended.get() in ("TIMEOUT", "CANCELLED")


async def test_a_lost_leadership_cancels_the_handler_once(name):
    slow = Endless()
    async with pair(name, slow=slow, drain_limit=0.02) as (leader, standby):
        asking = asyncio.create_task(standby.ask("slow"))
        await slow.begun.get()
        await leader.resign()
        with pytest.raises(OutcomeUnknownError):
            await asking
        assert await slow.ended.get() == "NOT_LEADER"
        assert slow.begun.empty()


async def test_a_handler_may_stop_and_still_ask(name):
    async def last(payload, call):
        await leader.stop()
        await call.leadership.draining.wait()
        return await leader.ask("term")

    async with pair(name, last=last, term=lambda _, call: call.leadership.term) as both:
        leader, standby = both
        term = leader.term
        assert await standby.ask("last") == term
        assert await standby.ask("term") > term


@pytest.mark.parametrize("step", ["before", "after"])
async def test_an_interrupt_while_a_task_is_made_neither_loses_nor_repeats_a_call(
    name, step, monkeypatch
):
    runs, reported, start = [], [], _dispatch_aio.start
    asyncio.get_running_loop().set_exception_handler(lambda _, it: reported.append(it["exception"]))

    def interrupted(wait, call):
        monkeypatch.undo()
        if step == "after":
            start(wait, call)
        raise InterruptedError

    async def count(number, call):
        runs.append(number)
        await asyncio.sleep(0.01)
        return number

    async with pair(name, count=count) as (_, standby):
        monkeypatch.setattr(_dispatch_aio, "start", interrupted)
        assert [await standby.ask("count", n) for n in range(2)] == runs == [0, 1]
    assert [type(error) for error in reported] == [InterruptedError]


def test_a_loop_that_ends_in_mid_call_answers_it(name):
    leader = aio.Election(name, url="memory:", **LASTING)
    outcomes = []

    def ask(caller):
        try:
            caller.ask("slow", timeout=600)
        except OutcomeUnknownError as error:
            outcomes.append(error)

    async def main(caller):
        leader.handle("slow", slow := Endless())
        await leader.start()
        threading.Thread(target=ask, args=[caller], daemon=True).start()
        await asyncio.wait_for(slow.begun.get(), LIMIT)

    with Election(name, url="memory:", candidate=False, **LASTING) as observer:
        asyncio.run(main(observer))
        eventually(lambda: outcomes)
    asyncio.run(leader.stop())


async def test_a_test_election_answers_on_both_sides_and_loses_in_mid_call():
    slow, loop = Endless(), asyncio.get_running_loop()
    async with asyncio.timeout(LIMIT), AioTestElection(drain_limit=600) as election:
        election.handle("slow", slow)

        @election.handle("leads")
        async def leads(payload, call):
            assert asyncio.get_running_loop() is loop
            await call.leadership.publish(1)
            return election.is_leader()

        assert await election.ask("leads") is False
        await election.elect()
        assert await election.ask("leads") is True
        asking = asyncio.create_task(election.ask("slow"))
        await slow.begun.get()
        await election.depose()
        with pytest.raises(OutcomeUnknownError):
            await asking
        assert await slow.ended.get() == "NOT_LEADER"


def test_a_test_election_answers_on_one_loop_after_another():
    election = AioTestElection()
    election.handle("echo", lambda payload, _: payload)
    asyncio.run(election.start())
    assert asyncio.run(election.ask("echo", 1)) == 1
    asyncio.run(election.elect())
    assert asyncio.run(election.ask("echo", 2)) == 2
    asyncio.run(election.stop())
