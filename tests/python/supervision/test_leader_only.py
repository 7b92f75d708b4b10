"""leader_only: the work lasts until what the function returned has ended, of whatever kind."""

import asyncio
import concurrent.futures
import functools
import gc
import inspect
import threading
import warnings

import pytest
from conftest import LASTING, LIMIT, eventually

from interrex import Election, LeadershipLost, aio


class Stage:
    """An election that leads, asyncio's or that for threads, and a job that waits in between."""

    def __init__(self, election):
        self.election = election
        self.begun = asyncio.Event()
        self.leave = asyncio.Event()
        self.cancelled = False

    async def job(self, number):
        self.begun.set()
        try:
            await self.leave.wait()
        except asyncio.CancelledError:
            self.cancelled = True
            raise
        assert self.election.role in ("leader", "draining")
        return number

    async def stop(self):
        if isinstance(self.election, aio.Election):
            await self.election.stop()
        else:
            await asyncio.to_thread(self.election.stop)

    async def until(self, look):
        async with asyncio.timeout(LIMIT):
            while not look():
                await asyncio.sleep(0.005)


@pytest.fixture(params=[Election, aio.Election], ids=["threads", "asyncio"])
async def stage(request, name):
    election = request.param(name, url="memory:", drain_limit=60, **LASTING)
    if request.param is aio.Election:
        await election.start()
    else:
        await asyncio.to_thread(election.start)
    stage = Stage(election)
    await stage.until(election.is_leader)
    yield stage
    await stage.stop()


class Callable:
    def __init__(self, job):
        self.job = job

    async def __call__(self, number):
        return await self.job(number)


class Awaitable:
    def __init__(self, coroutine):
        self.coroutine = coroutine

    def __await__(self):
        return self.coroutine.__await__()


def wrapped(job):
    @functools.wraps(job)
    def wrapper(number):
        return job(number)

    return wrapper


# What is a coroutine function by its looks, and what returns something to be awaited.
KNOWN = {
    "a coroutine function": lambda job: job,
    "partial": lambda job: functools.partial(job),
    "partial of partial": lambda job: functools.partial(functools.partial(job)),
    "a callable object": Callable,
    "partial of a callable object": lambda job: functools.partial(Callable(job)),
}
RETURNING = {
    "a lambda": lambda job: lambda number: job(number),
    "a decorated function": wrapped,
    "a task": lambda job: lambda number: asyncio.create_task(job(number)),
    "a future": lambda job: lambda number: asyncio.gather(job(number)),
    "an awaitable": lambda job: lambda number: Awaitable(job(number)),
}
FORMS = KNOWN | RETURNING


@pytest.mark.parametrize("form", FORMS)
async def test_the_work_lasts_until_it_has_ended(stage, form):
    job = stage.election.leader_only(otherwise="elsewhere")(FORMS[form](stage.job))
    running = asyncio.ensure_future(job(7))
    await asyncio.wait_for(stage.begun.wait(), LIMIT)
    stopping = asyncio.create_task(stage.stop())
    await stage.until(lambda: stage.election.role == "draining")
    await asyncio.sleep(0.05)
    assert stage.election.role == "draining"  # the stop waits for it
    assert not stopping.done()
    stage.leave.set()
    assert await asyncio.wait_for(running, LIMIT) in (7, [7])
    await asyncio.wait_for(stopping, LIMIT)
    assert stage.election.metrics()["defeated_by"]["stopped"] == 1


@pytest.mark.parametrize("form", FORMS)
async def test_it_is_cancelled_on_loss_where_a_coroutine_function_is(name, form):
    async with aio.Election(name, url="memory:", drain_limit=0.05, **LASTING) as election:
        await election.wait_leader(LIMIT)
        stage = Stage(election)
        job = election.leader_only()(FORMS[form](stage.job))
        running = asyncio.ensure_future(job(7))
        await asyncio.wait_for(stage.begun.wait(), LIMIT)
        await election.resign()
        with pytest.raises(LeadershipLost) as caught:
            await asyncio.wait_for(running, LIMIT)
        assert caught.value.reason == "resigned"
        assert stage.cancelled


@pytest.mark.parametrize("form", FORMS)
async def test_elsewhere_nothing_is_called(stage, form):
    job = stage.election.leader_only(otherwise="elsewhere")(FORMS[form](stage.job))
    await stage.stop()
    answer = job(7)
    assert inspect.isawaitable(answer) == (form in KNOWN)
    assert (await answer if form in KNOWN else answer) == "elsewhere"
    assert not stage.begun.is_set()


@pytest.mark.parametrize("form", FORMS)
async def test_its_exception_ends_the_work(stage, form):
    async def fails(number):
        await asyncio.sleep(0)
        raise KeyError(number)

    job = stage.election.leader_only()(FORMS[form](fails))
    with pytest.raises(KeyError):
        await job(7)
    await asyncio.wait_for(stage.stop(), LIMIT)  # would wait for work that never ends


async def test_what_nobody_awaits_is_no_work_any_more(stage):
    job = stage.election.leader_only()(lambda: stage.job(7))
    with warnings.catch_warnings():
        warnings.simplefilter("ignore", RuntimeWarning)  # it says that nobody awaited it
        job()
        gc.collect()
        await asyncio.wait_for(stage.stop(), LIMIT)
    assert not stage.begun.is_set()


async def test_a_task_that_nobody_awaits_is_guarded_too(stage):
    job = stage.election.leader_only()(lambda: asyncio.create_task(stage.job(7)))
    job()
    await asyncio.wait_for(stage.begun.wait(), LIMIT)
    stopping = asyncio.create_task(stage.stop())
    await stage.until(lambda: stage.election.role == "draining")
    stage.leave.set()
    await asyncio.wait_for(stopping, LIMIT)


async def test_a_task_is_inside_of_the_work_and_its_caller_is_not(stage):
    async def inside():
        await stage.stop()  # only asks: it would wait for this task
        assert stage.election.role == "draining"
        return 7

    if isinstance(stage.election, Election):
        stage.stop = lambda: asyncio.sleep(0, stage.election.stop())
    job = stage.election.leader_only()(lambda: asyncio.create_task(inside()))
    assert await asyncio.wait_for(job(), LIMIT) == 7
    await stage.until(lambda: stage.election.role == "stopped")


@pytest.mark.parametrize("stage", [Election], ids=["threads"], indirect=True)
async def test_the_future_of_a_pool_is_waited_for(stage):
    leave = threading.Event()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        job = stage.election.leader_only()(lambda: pool.submit(leave.wait, LIMIT))
        future = job()
        stopping = asyncio.create_task(stage.stop())
        await stage.until(lambda: stage.election.role == "draining")
        await asyncio.sleep(0.05)
        assert stage.election.role == "draining"
        leave.set()
        assert await asyncio.to_thread(future.result, LIMIT)
        await asyncio.wait_for(stopping, LIMIT)


def generator():
    yield 1


async def asynchronous_generator():
    yield 1


class Generates:
    def __call__(self):
        yield 1


class GeneratesAsynchronously:
    async def __call__(self):
        yield 1


@pytest.mark.parametrize(
    "function",
    [generator, asynchronous_generator, functools.partial(generator), Generates()]
    + [functools.partial(asynchronous_generator), GeneratesAsynchronously()],
)
async def test_generators_are_refused_when_they_are_decorated(stage, function):
    with pytest.raises(TypeError, match="generator"):
        stage.election.leader_only()(function)


@pytest.mark.parametrize("function", [generator, asynchronous_generator])
async def test_a_generator_that_is_returned_is_refused(stage, function):
    with pytest.raises(TypeError, match="generator"):
        stage.election.leader_only()(lambda: function())()
    await asyncio.wait_for(stage.stop(), LIMIT)  # and is no work


async def test_a_task_on_another_loop_is_refused_and_ended(name):
    election = aio.Election(name, url="memory:", **LASTING)
    loop = asyncio.new_event_loop()
    await asyncio.to_thread(loop.run_until_complete, election.start())
    eventually(election.is_leader)
    stage = Stage(election)
    tasks = []

    @election.leader_only()
    def job():
        tasks.append(asyncio.create_task(stage.job(7)))
        return tasks[0]

    with pytest.raises(RuntimeError, match="another event loop"):
        job()
    with pytest.raises(asyncio.CancelledError):
        await tasks[0]
    await asyncio.to_thread(loop.run_until_complete, election.stop())
    loop.close()


def test_a_function_that_returns_a_plain_value_is_ended_when_it_returns(name):
    with Election(name, url="memory:", **LASTING) as election:
        eventually(election.is_leader)
        assert election.leader_only()(lambda: [1, 2])() == [1, 2]
        assert election.leader_only()(functools.partial(int, "7"))() == 7
        assert election.leader_only()(int)("7") == 7
        election.resign()


@pytest.mark.parametrize("kind", [Election, aio.Election])
@pytest.mark.parametrize("what", [classmethod(lambda cls: cls), property(lambda self: self)])
def test_what_can_not_be_called_is_refused_where_it_is_decorated(name, kind, what):
    """Else who does not lead would never notice."""
    decorate = kind(name, url="memory:").leader_only()
    with pytest.raises(TypeError, match=f"below @{type(what).__name__}"):
        decorate(what)
