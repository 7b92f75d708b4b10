"""`run_once`, `jobs` and `reset_job`, with threads and with asyncio."""

import asyncio
import signal
import sys
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest
from acquaintance import are_acquainted
from conftest import LASTING, LIMIT, eventually, refused

from interrex import Election, ElectionTimeout, InterrexError, LeadershipLost, Ran, aio
from interrex.testing import AioTestElection, TestElection


def never(run):
    pytest.fail(f"tick {run.tick} was run")


def summary(records):
    return [(record.job, record.tick, record.outcome, record.attempt) for record in records]


def shows(election, *records):
    eventually(lambda: summary(election.jobs()) == list(records))


async def shows_soon(election, *records):
    async with asyncio.timeout(LIMIT):
        while summary(await election.jobs()) != list(records):
            await asyncio.sleep(0.005)


@pytest.fixture
def leader(name):
    with Election(name, url="memory:", label="first", drain_limit=0.1, **LASTING) as election:
        eventually(election.is_leader)
        yield election


@pytest.fixture
def standby(name, leader):
    with Election(name, url="memory:", label="second", **LASTING) as election:
        eventually(lambda: are_acquainted(leader, election))
        yield election


@pytest.fixture
def pool():
    with ThreadPoolExecutor() as threads:
        yield threads


def test_the_leader_runs_a_tick_once(url, name, pool):
    with Election(name, url=url, label="first", **LASTING) as first:
        eventually(first.is_leader)
        first.publish("the application's own")
        with Election(name, url=url, **LASTING) as second:
            waiting = pool.submit(second.run_once, "report", 7, never)
            ran = first.run_once("report", 7, lambda run: run, next=9)
            assert (ran.value.tick, ran.value.attempt) == (7, 1)
            assert ran.value.leadership.token == first.token
            assert waiting.result(LIMIT) is None
            assert [first.run_once("report", tick, never) for tick in (6, 7)] == [None, None]
            shows(second, ("report", 7, "done", 1))
            [record] = second.jobs()
            assert (record.runner, record.next, record.schedule) == ("first", 9, None)
            assert record.started_at > 10**12
            assert 0 <= record.duration < LIMIT

            second.reset_job("report")
            shows(first)
            assert first.run_once("report", 7, lambda run: None) == Ran(None)
            assert first.value == "the application's own"


@pytest.mark.parametrize("retry", [False, True])
def test_an_error_is_recorded_and_not_retried(leader, retry):
    with pytest.raises(ZeroDivisionError):
        leader.run_once("report", 1, lambda run: 1 / 0, retry)
    shows(leader, ("report", 1, "failed", 1))
    assert leader.run_once("report", 1, never, retry) is None


async def coroutine_function(run):
    never(run)


MISTAKES = [
    ({"job": 7}, TypeError, "job name is 7"),
    ({"job": ""}, ValueError, "job name is empty"),
    ({"job": "a\nb"}, ValueError, 'job name "a.+b"'),
    ({"job": "a\0b"}, ValueError, r"job name 'a\\x00b'"),
    ({"job": "a\udc80"}, ValueError, r"job name 'a\\udc80'"),
    ({"job": "a" * 2000 + "\0"}, ValueError, "job name 'aaa"),
    ({"job": "é" * 513}, ValueError, "longer than 1024 bytes"),
    ({"tick": 1.5}, TypeError, "tick is 1.5"),
    ({"tick": True}, TypeError, "tick is True"),
    ({"tick": -1}, ValueError, "tick is -1"),
    ({"tick": 2**53}, ValueError, "tick is 9007199254740992"),
    ({"next": "soon"}, TypeError, "next is 'soon'"),
    (
        {"tick": 1_800_000_000_000, "next": 60_000},
        ValueError,
        "next tick is 60000: it must be later",
    ),
    ({"retry": 1}, TypeError, "retry is 1"),
    ({"grace": "60"}, TypeError, "grace is '60'"),
    ({"grace": 0}, ValueError, "grace is 0"),
    ({"grace": float("nan")}, ValueError, "grace is nan"),
    ({"fn": None}, TypeError, "not None"),
    ({"fn": lambda run: (yield)}, TypeError, "does its work when called"),
]


def test_a_mistake_is_named_and_changes_nothing(leader):
    for mistake, kind, text in [*MISTAKES, ({"fn": coroutine_function}, TypeError, "interrex.aio")]:
        with pytest.raises(kind, match=text):
            leader.run_once(**{"job": "report", "tick": 1, "fn": never, **mistake})
    with pytest.raises(ValueError, match="job name is empty"):
        leader.reset_job("")
    assert leader.jobs() == []
    assert leader.run_once("é" * 512, 2**53 - 1, lambda run: 1, grace=float("inf")) == Ran(1)


def test_a_coroutine_that_nobody_awaits_is_a_failure(leader):
    with pytest.raises(TypeError, match=r"interrex\.aio"):
        leader.run_once("report", 1, lambda run: coroutine_function(run))
    shows(leader, ("report", 1, "failed", 1))


def test_a_wait_ends_with_the_grace_period_or_the_election(standby, pool):
    with pytest.raises(ElectionTimeout, match=r'"report": tick 1 was not run within 50 ms'):
        standby.run_once("report", 1, never, grace=0.05)
    waiting = pool.submit(standby.run_once, "report", 2, never)
    eventually(lambda: standby._conversation.requests)
    standby.stop()
    assert waiting.exception(LIMIT).code == "STOPPED"
    for call in (standby.jobs, lambda: standby.run_once("report", 3, never)):
        refused("STOPPED", call)


def test_a_backend_without_a_value_is_named(name):
    election = Election(name, url="redis+quorum://127.0.0.1:1,127.0.0.1:2,127.0.0.1:3")
    refused("UNSUPPORTED", lambda: election.run_once("report", 1, never), "redis+quorum")


@pytest.mark.parametrize("retry", [False, True])
def test_a_run_that_outlasts_its_leadership(leader, standby, pool, retry, caplog):
    release = threading.Event()
    first = pool.submit(leader.run_once, "report", 1, lambda run: release.wait(LIMIT), retry)
    shows(standby, ("report", 1, "running", 1))
    second = pool.submit(standby.run_once, "report", 1, lambda run: run.attempt, retry)
    leader.transfer(standby.id)
    shows(standby, ("report", 1, "interrupted", 1))
    release.set()
    assert (first.result(LIMIT), second.result(LIMIT)) == (Ran(True), None)
    # It never looked at its leadership.
    shows(standby, ("report", 1, "done", 1))
    eventually(standby.is_leader)
    # Whichever owns the ledger then reports it, and a member logs only while it is being called.
    eventually(lambda: leader.jobs() and standby.jobs() and "tick 1 was interrupted" in caplog.text)


def test_stop_inside_a_run_lets_it_finish(name):
    def work(run):
        first.stop()
        eventually(lambda: first.role == "draining")
        return run.leadership.check()

    with Election(name, url="memory:", drain_limit=3600, **LASTING) as first:
        eventually(first.is_leader)
        with Election(name, url="memory:", **LASTING) as second:
            assert first.run_once("report", 1, work, retry=True) == Ran(True)
            eventually(second.is_leader)
            shows(second, ("report", 1, "done", 1))


def test_ctrl_c_in_a_run_interrupts_it(leader):
    def work(run):
        raise KeyboardInterrupt

    with pytest.raises(KeyboardInterrupt):
        leader.run_once("report", 1, work, retry=True)
    shows(leader, ("report", 1, "interrupted", 1))
    assert leader.run_once("report", 1, lambda run: run.attempt, retry=True) == Ran(2)


def test_ctrl_c_right_after_the_request_leaves_no_run_behind(leader):
    def interrupt(frame, event, function):
        if event == "c_return" and function.__name__ == "once_begin":
            raise KeyboardInterrupt

    sys.setprofile(interrupt)
    try:
        with pytest.raises(KeyboardInterrupt):
            leader.run_once("report", 1, never)
    finally:
        sys.setprofile(None)
    # With retry, a tick waits for an earlier run.
    assert leader.run_once("report", 2, lambda run: 1, retry=True, grace=LIMIT) == Ran(1)


def test_ctrl_c_withdraws_a_request(programs):
    program = programs("""
        import threading, time
        from interrex.testing import TestElection

        def announce():
            while not election._conversation.requests:
                time.sleep(0.005)
            print("waits")

        with TestElection() as election:
            threading.Thread(target=announce).start()
            try:
                election.run_once("report", 1, print)
            except KeyboardInterrupt:
                election.elect()
                print(election.jobs(), election.run_once("report", 1, lambda run: run.attempt))
    """)
    assert program.line() == "waits"
    program.signal(signal.SIGINT)
    assert program.finish() == "[] Ran(value=1)"


def test_the_child_of_a_fork_leaves_the_run_to_its_parent(programs, shared_redis, name):
    code = """
        import os, sys, warnings
        from interrex import Election, ForkedError

        def work(run):
            if os.fork() == 0:
                return "child"
            assert os.wait()[1] == 0
            return election.jobs()[0].outcome

        warnings.simplefilter("ignore", DeprecationWarning)  # a fork beside threads
        with Election(sys.argv[1], url=sys.argv[2], timeout=30) as election:
            ran = election.run_once("report", 1, work)
            if ran.value == "child":
                for call in (election.jobs, lambda: election.run_once("report", 2, print)):
                    try:
                        call()
                    except ForkedError:
                        print("refused")
                os._exit(0)
            print(ran.value)
    """
    assert programs(code, name, shared_redis.url).finish().split() == ["refused"] * 2 + ["running"]


def test_a_greenlet_that_waits_lets_the_others_go_on(programs):
    program = programs("""
        from gevent import monkey; monkey.patch_all()
        import gevent
        from interrex.testing import TestElection

        with TestElection() as election:
            killed = gevent.spawn(election.run_once, "killed", 1, print)
            waiting = gevent.spawn(election.run_once, "report", 1, lambda run: run.attempt)
            while len(election._conversation.requests) < 2:
                gevent.sleep(0.005)
            killed.kill()
            election.elect()
            print(waiting.get(), [record.job for record in election.jobs()])
    """)
    assert program.finish() == "Ran(value=1) ['report']"


def test_depose_interrupts_a_run_and_retry_repeats_it(pool):
    begun, release = threading.Event(), threading.Event()

    def work(run):
        begun.set()
        assert release.wait(LIMIT)
        return run.attempt, run.leadership.check()

    with TestElection(drain_limit=3600) as election:
        election.elect()
        running = pool.submit(election.run_once, "report", 1, work, retry=True)
        assert begun.wait(LIMIT)
        election.depose()
        release.set()
        election.elect()
        assert running.result(LIMIT) == Ran((2, True))


@pytest.fixture
async def decided():
    async with AioTestElection(drain_limit=3600) as election:
        yield election


async def attempt(run):
    await asyncio.sleep(0)
    return run.attempt


async def hanging(election, **options):
    """Returns a task whose first attempt has begun, and never ends by itself."""
    begun = asyncio.Event()

    async def work(run):
        begun.set()
        if run.attempt == 1:
            await asyncio.Future()
        return run.attempt

    await election.elect()
    task = asyncio.create_task(election.run_once("report", 1, work, **options))
    await asyncio.wait_for(begun.wait(), LIMIT)
    return task


async def test_results_and_mistakes_in_asyncio(decided):
    async def fail(run):
        raise LookupError(run.tick)

    await decided.elect()
    for mistake, kind, text in MISTAKES:
        with pytest.raises(kind, match=text):
            await decided.run_once(**{"job": "report", "tick": 1, "fn": never, **mistake})
    assert await decided.jobs() == []
    assert await decided.run_once("report", 1, attempt) == Ran(1)
    assert await decided.run_once("report", 1, never) is None
    with pytest.raises(LookupError, match="2"):
        await decided.run_once("report", 2, fail, retry=True)
    await shows_soon(decided, ("report", 2, "failed", 1))
    await decided.reset_job("report")
    assert await decided.run_once("report", 1, attempt) == Ran(1)


async def test_a_loss_cancels_the_run(decided):
    task = await hanging(decided)
    await decided.depose("cut-off")
    with pytest.raises(LeadershipLost, match="cut-off"):
        await task
    await decided.elect()
    await shows_soon(decided, ("report", 1, "interrupted", 1))


async def test_retry_goes_on_after_a_loss(decided):
    task = await hanging(decided, retry=True)
    await decided.depose()
    await decided.elect()
    assert await task == Ran(2)


async def test_cancelling_withdraws_a_request_or_interrupts_its_run(decided):
    waiting = asyncio.create_task(decided.run_once("withdrawn", 1, never))
    await asyncio.sleep(0)
    waiting.cancel()
    with pytest.raises(asyncio.CancelledError):
        await waiting
    running = await hanging(decided, retry=True)
    running.cancel()
    with pytest.raises(asyncio.CancelledError):
        await running
    await shows_soon(decided, ("report", 1, "interrupted", 1))


async def test_stop_inside_a_coroutine_lets_it_finish(name):
    async def work(run):
        await election.stop()
        await run.leadership.draining.wait()
        return run.leadership.check()

    async with aio.Election(name, url="memory:", drain_limit=3600, **LASTING) as election:
        assert await election.run_once("report", 1, work) == Ran(True)
        with pytest.raises(InterrexError, match="stopped"):
            await election.run_once("report", 2, never)
