"""Every call refuses NaN as its timeout, before it has any effect."""

import asyncio
import contextlib
import inspect
import math
import queue
import threading

import pytest
from conftest import LASTING, LIMIT, eventually

import interrex
from interrex import aio

REFUSAL = "timeout is nan: it must be a number of seconds"
ARGUMENTS = {"to": "all", "value": 1, "priority": 7, "eligible": False, "key": "k"}
ARGUMENTS |= {"name": "handler", "job": "job"}


def calls_with_nan(target):
    """Yields a call of each public method that has a timeout."""
    for name, method in inspect.getmembers(type(target), inspect.isfunction):
        parameters = inspect.signature(method).parameters
        if not name.startswith("_") and "timeout" in parameters:
            given = {key: ARGUMENTS[key] for key in parameters if key in ARGUMENTS}
            yield lambda method=method, given=given: method(target, **given, timeout=math.nan)


def count_refusals(*targets):
    calls = [call for target in targets for call in calls_with_nan(target)]
    for call in calls:
        with pytest.raises(ValueError, match=REFUSAL), contextlib.ExitStack() as stack:
            stack.enter_context(call())  # only a block gets as far as being entered
    return len(calls)


async def count_awaited_refusals(*targets):
    async def finish(result):
        await (result if inspect.isawaitable(result) else result.__aenter__())

    calls = [call for target in targets for call in calls_with_nan(target)]
    for call in calls:
        with pytest.raises(ValueError, match=REFUSAL):
            await asyncio.wait_for(finish(call()), LIMIT)
    return len(calls)


def test_an_election_refuses_nan(name):
    with interrex.Election(name, url="memory:", **LASTING) as election, election.lead() as held:
        election.wait_caught_up(LIMIT)
        assert count_refusals(election, held, held.draining) == 13
        election.set_priority(0)  # it follows whatever was sent
        assert (election.meta, election.value, election.is_leader()) == (None, None, True)


async def test_an_asyncio_election_refuses_nan(name):
    async with aio.Election(name, url="memory:", **LASTING) as election:
        held = await election.wait_leader(LIMIT)
        await election.wait_caught_up(LIMIT)
        assert await count_awaited_refusals(election, held, held.draining) == 14
        await election.set_priority(0)  # it follows whatever was sent
        assert (election.meta, election.value, election.is_leader()) == (None, None, True)


def test_a_group_and_its_keys_refuse_nan(name):
    given = queue.Queue()

    def work(_key, leadership):
        given.put(leadership)
        leadership.draining.wait()

    with interrex.Partitions(name, url="memory:", partitions=1, **LASTING) as group:
        runner = threading.Thread(target=lambda: group.run_keys(work, keys=lambda: ["k"]))
        runner.start()
        held = given.get(timeout=LIMIT)
        assert count_refusals(group, held.draining) == 4
        assert not held.draining
    eventually(lambda: not runner.is_alive())


async def test_an_asyncio_group_and_its_keys_refuse_nan(name):
    given = asyncio.Queue()

    async def work(_key, leadership):
        given.put_nowait(leadership)
        await leadership.draining.wait()

    async with aio.Partitions(name, url="memory:", partitions=1, **LASTING) as group:
        runner = asyncio.create_task(group.run_keys(work, keys=lambda: ["k"]))
        held = await asyncio.wait_for(given.get(), LIMIT)
        assert await count_awaited_refusals(group, held.draining) == 4
        assert not held.draining
    await asyncio.wait_for(runner, LIMIT)


@pytest.mark.parametrize("timeout", [None, -1, 0, True, math.inf])
async def test_other_timeouts_are_accepted(name, timeout):
    async with aio.Election(name, url="memory:", **LASTING) as election:
        held = await election.wait_leader(LIMIT)
        assert (await election.wait_leader(timeout)).token == held.token
    assert await held.draining.wait(timeout)
