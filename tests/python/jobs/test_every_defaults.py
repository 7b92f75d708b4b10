"""The defaults of `every`, where tests/effects/jobs.json cannot show them."""

import asyncio
import math
import time

import pytest
from conftest import LASTING, eventually

from interrex import Election, aio
from interrex.testing import AioTestElection, TestElection

PERIOD_MS = 50
KINDS = pytest.mark.parametrize("kind", ["an election", "a test election", "without locks"])
OPTIONS = pytest.mark.parametrize(
    "options",
    [{"retry": False}, {"retry": True}, {"retry": False, "time_limit": math.inf}],
    ids=str,
)


@pytest.fixture
def create(kind, name, tmp_path):
    def member(real, double):
        if kind == "a test election":
            return double()
        if kind == "an election":
            return real(name, url="memory:", **LASTING)
        return real(name, url=f"host:a?self=a&dir={tmp_path}", transport=lambda *_: None)

    return member


def assert_in_turn(steps, kind, caplog):
    assert steps[:10] == [steps[0] + n // 2 * PERIOD_MS for n in range(10)]
    warnings = [it.getMessage() for it in caplog.records if it.levelname != "INFO"]
    assert ["without a lock" in it for it in warnings] == [True] * (kind == "without locks")


@KINDS
@pytest.mark.parametrize("classes", [(Election, TestElection), (aio.Election, AioTestElection)])
async def test_a_job_must_say_whether_it_may_be_repeated(create, classes):
    election = create(*classes)
    for options in ({}, {"retry": None}, {"catch_up": True, "overlap": "wait"}):
        with pytest.raises(TypeError, match=r"'bill'.* retry=True .* retry=False "):
            election.every("bill", 1, id, **options)
    with pytest.raises(ValueError, match=r"'bill'.*retry=False forbids"):
        election.every("bill", 1, id, attempts=2, retry=False)
    for options in ({"retry": False}, {"attempts": 2}, {"attempts": 2, "retry": True}):
        election.every("bill", 1, id, **options).stop()


@KINDS
@OPTIONS
def test_ticks_wait_for_a_slow_thread(create, kind, options, caplog):
    def work(run):
        steps.append(run.tick)
        time.sleep(4 * PERIOD_MS / 1000 if len(steps) == 1 else 0)
        steps.append(run.tick)

    steps = []
    with create(Election, TestElection) as election:
        if isinstance(election, TestElection):
            election.elect()
        eventually(election.is_leader)
        election.every("bill", PERIOD_MS / 1000, work, **options)
        eventually(lambda: len(steps) >= 10)
        assert_in_turn(steps, kind, caplog)


@KINDS
@OPTIONS
async def test_ticks_wait_for_a_slow_task(create, kind, options, caplog):
    async def work(run):
        steps.append(run.tick)
        await asyncio.sleep(4 * PERIOD_MS / 1000 if len(steps) == 1 else 0)
        steps.append(run.tick)

    steps = []
    async with create(aio.Election, AioTestElection) as election:
        if isinstance(election, AioTestElection):
            await election.elect()
        await election.wait_leader()
        election.every("bill", PERIOD_MS / 1000, work, **options)
        await asyncio.to_thread(eventually, lambda: len(steps) >= 10)
        assert_in_turn(steps, kind, caplog)
