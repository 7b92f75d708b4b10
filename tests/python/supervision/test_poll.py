"""`poll` on real elections. tests/supervisor/cases.json has its timing."""

import asyncio
import contextlib
import gc
import threading
import time
import weakref
from datetime import timedelta
from unittest.mock import AsyncMock

import pytest
from acquaintance import together, together_in_tasks
from conftest import LASTING, LIMIT, eventually, refused
from partitions.test_partitions_aio import until

from interrex import Election, NotLeaderError, aio, current
from interrex._jobs import reminder
from interrex.testing import AioTestElection, TestElection

PLACE = {"url": "memory:", "drain_limit": 600, **LASTING}
QUICK = {"restart_delay": 0.001, "max_restart_delay": 0.001}
HOUR = timedelta(hours=1)


def fail(leadership):
    raise LookupError("no table")


def poll_threads():
    return [it for it in threading.enumerate() if it.name.startswith("interrex-poll")]


@pytest.fixture
def pair(name):
    with together(Election(name, **PLACE), Election(name, **PLACE)) as both:
        yield both
    eventually(lambda: not poll_threads())


def task_pair(name):
    return together_in_tasks(aio.Election(name, **PLACE), aio.Election(name, **PLACE))


@pytest.mark.parametrize("kind", [Election, aio.Election])
def test_bad_arguments_are_refused(kind, name):
    election = kind(name, **PLACE)
    for arguments, options, words in [
        (("due", 0, fail), {}, "interval is 0"),
        (("due", "1", fail), {}, "interval is '1'"),
        (("due", float("nan"), fail), {}, "interval is nan"),
        ((1, "due", fail), {}, "poll's name"),
        (("due", 1, lambda: None), {}, "one argument, the leadership"),
        (("due", 1, fail), {"resign_after": 0}, "resign_after is 0"),
        (("due", 1, fail), {"restart_delay": 2, "max_restart_delay": 1}, "max_restart_delay is 1"),
    ]:
        with pytest.raises((TypeError, ValueError), match=words):
            election.poll(*arguments, **options)
    poll = election.poll("due", 1, fail)
    with pytest.raises(ValueError, match="already has a poll named 'due'"):
        election.poll("due", 1, fail)
    poll.stop()


def test_threads_refuse_what_they_cannot_run(name):
    with pytest.raises(TypeError, match=r"interrex\.aio"):
        Election(name, **PLACE).poll("due", 1, asyncio.sleep)
    stalling = Election(name, stall_limit=600, **PLACE)
    refused("CONFIG", lambda: stalling.poll("due", 1, fail), "stall_limit")
    with TestElection() as election:
        election.poll("due", HOUR, lambda _: asyncio.sleep(0))
        election.elect()
        with pytest.raises(TypeError, match="has not run"):
            election.run_now("due")


def test_a_missing_start_is_logged(name, caplog, monkeypatch):
    monkeypatch.setattr(reminder, "START_WITHIN_S", 0)
    election = Election(name, **PLACE)
    election.poll("due", 1, fail)
    eventually(lambda: 'poll "due" cannot run' in caplog.text)


def test_a_pass_finishes_before_the_handover_and_the_successor_begins_at_once(pair):
    (first, second), steps, query = pair, [], threading.Event()

    def slow(leadership):
        steps.append(current().leadership is leadership)
        query.wait(LIMIT)
        first.publish("marked")
        steps.append("ended")

    first.poll("due", 0.001, slow)
    second.poll("due", HOUR, lambda _: steps.append("successor"))
    eventually(lambda: steps)
    threading.Timer(0.2, query.set).start()
    first.stop()
    eventually(lambda: len(steps) == 3)
    assert steps == [True, "ended", "successor"]


def test_it_settles_where_it_fails_everywhere(pair, caplog):
    for member in pair:
        member.poll("due", 0.005, fail, **QUICK)
    eventually(lambda: caplog.text.count('poll "due" raised LookupError') > 25)
    assert [it.metrics()["elected"] for it in pair] == [2, 1]


def test_it_hands_over_again_to_a_member_that_has_joined_since(name):
    with Election(name, **PLACE) as broken:
        broken.poll("due", 0.001, fail, **QUICK)
        for _ in range(2):
            eventually(broken.is_leader)
            with Election(name, **PLACE) as healthy:
                passes = []
                healthy.poll("due", HOUR, passes.append)
                eventually(passes.__len__)


def test_it_moves_away_from_a_thread_that_hangs(pair):
    worked = threading.Event()
    pair[0].poll("due", 0.001, lambda _: worked.wait(LIMIT), progress_timeout=0.05)
    pair[1].poll("due", 0.001, lambda _: worked.set())
    assert worked.wait(LIMIT)
    assert pair[1].is_leader()


def test_a_new_term_does_not_wait_out_the_progress_timeout_of_an_earlier_pass(name, caplog):
    passes, query = [], threading.Event()
    with Election(name, **PLACE | {"drain_limit": 0.05}) as election:
        election.poll("due", HOUR, lambda it: passes.append(it) or query.wait())
        try:
            eventually(lambda: passes)
            election.resign()
            eventually(lambda: "until the handler of its previous leadership" in caplog.text)
        finally:
            query.set()
        eventually(lambda: len(passes) == 2)


def test_it_waits_for_the_pass_of_a_stopped_poll_and_outlasts_a_restart(name):
    steps, query = [], threading.Event()

    def slow(_):
        steps.append("begun")
        query.wait(LIMIT)
        steps.append("ended")

    election = Election(name, **PLACE)
    old = election.poll("due", 0.001, slow)
    with election:
        eventually(lambda: steps)
        old.stop()
        election.poll("due", HOUR, lambda _: steps.append("new"))
        time.sleep(0.1)
        query.set()
        eventually(lambda: len(steps) == 3)
    with election:
        eventually(lambda: len(steps) == 4)
    assert steps == ["begun", "ended", "new", "new"]


def test_a_test_makes_one_pass_on_demand():
    passes = []
    with TestElection() as election:
        election.poll("due", HOUR, passes.append)
        election.poll("broken", HOUR, fail)
        election.run_now("due")
        assert passes == []
        election.elect()
        election.run_now("due")
        before = len(passes)
        election.run_now("due")
        assert len(passes) == before + 1
        with pytest.raises(LookupError):
            election.run_now("broken")


async def test_a_task_finishes_its_pass_before_the_handover(name):
    steps = []

    async def slow(_):
        steps.append("begun")
        await asyncio.sleep(0.2)
        await first.publish("marked")
        steps.append("ended")

    async with task_pair(name) as (first, second):
        first.poll("due", 0.001, slow)
        second.poll("due", HOUR, lambda _: steps.append("successor"))
        await until(lambda: steps)
        await first.stop()
        await until(lambda: "successor" in steps)
    assert steps[-3:] == ["begun", "ended", "successor"]


@pytest.mark.parametrize("broken", [fail, lambda _: asyncio.sleep(LIMIT)], ids=["fails", "hangs"])
async def test_a_task_moves_to_a_member_on_which_it_works(name, broken):
    worked = asyncio.Event()
    async with task_pair(name) as (first, second):
        first.poll("due", 0.001, broken, progress_timeout=0.1, **QUICK)
        second.poll("due", 0.001, lambda _: worked.set())
        await asyncio.wait_for(worked.wait(), LIMIT)


async def test_the_add_of_a_pass_from_an_earlier_term_is_refused():
    steps, query = [], asyncio.Event()

    async def poll(_):
        if not steps:
            steps.append("begun")
            with contextlib.suppress(asyncio.CancelledError):
                await query.wait()
            await query.wait()
        try:
            steps.append(await view.add("remind", {}))
        except NotLeaderError:
            steps.append("refused")

    async with AioTestElection() as election:
        view = election.fence(AsyncMock(**{"add.return_value": "added"}))
        election.poll("due", HOUR, poll)
        await election.elect()
        await until(lambda: steps)
        await election.depose()
        await election.elect()
        query.set()
        await until(lambda: len(steps) == 3)
        await election.run_now("due")
    assert steps == ["begun", "refused", "added", "added"]


async def test_a_cancelled_pass_lasts_as_long_as_its_thread():
    steps, query = [], threading.Event()

    def blocking(_):
        steps.append("begun")
        query.wait(LIMIT)
        steps.append("ended")

    async with AioTestElection() as election:
        election.poll("due", HOUR, lambda it: asyncio.to_thread(blocking, it))
        await election.elect()
        await until(lambda: steps)
        await election.depose()
        await election.elect()
        await asyncio.sleep(0.1)
        query.set()
        await until(lambda: len(steps) == 4)
    assert steps == ["begun", "ended"] * 2


def test_the_next_event_loop_takes_the_poll_over(name):
    election, passes = aio.Election(name, **PLACE), []
    election.poll("due", HOUR, passes.append)

    async def run(count):
        async with election:
            await until(lambda: len(passes) == count)

    asyncio.run(run(1))
    asyncio.run(run(2))


def test_a_poll_keeps_its_election_alive(name):
    election = Election(name, **PLACE)
    election.poll("due", HOUR, lambda _: None)
    election.start()
    known = weakref.ref(election)
    del election
    gc.collect()
    assert known() is not None
    known().stop()


async def test_a_polls_task_keeps_its_election_alive(name):
    election = aio.Election(name, **PLACE)
    election.poll("due", HOUR, AsyncMock())
    await election.start()
    known = weakref.ref(election)
    del election
    gc.collect()
    assert known() is not None
    await known().stop()
