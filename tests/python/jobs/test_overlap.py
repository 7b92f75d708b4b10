"""`run_once` with ``overlap``, with a leader that lacks the job, and after a brief loss."""

import asyncio
import signal
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from conftest import LASTING, LIMIT, eventually

from interrex import Election, ElectionTimeout, LockTaken, Ran, aio, current
from interrex.testing import TestElection

BRIEF = {"heartbeat": 0.05, "timeout": 0.5}

RUNNER = """
    import logging, sys
    from interrex import Election

    def export(run):
        print("running")
        sys.stdin.readline()
        election.resign()
        sys.stdin.readline()
        open(sys.argv[3], "a").close()

    logging.disable()
    options = {"url": sys.argv[1], "heartbeat": 0.05, "timeout": 5, "drain_limit": 0.05}
    with Election(sys.argv[2], **options) as election:
        election.run_once("export", 1, export, overlap="skip")
        sys.stdin.readline()
"""


@pytest.fixture(params=["redis", "postgres"])
def url(request):
    return request.getfixturevalue(f"shared_{request.param}").url


@pytest.fixture
def pool():
    with ThreadPoolExecutor() as threads:
        yield threads


@pytest.mark.parametrize("overlap", ["skip", "wait"])
def test_no_run_starts_beside_that_of_a_former_leader(programs, url, name, tmp_path, pool, overlap):
    def export(tick):
        return election.run_once("export", tick, lambda _: ended.exists(), overlap=overlap)

    former = programs(RUNNER, url, name, str(ended := tmp_path / "ended"))
    assert former.line() == "running"
    with Election(name, url=url, **LASTING) as election:
        former.tell("hand over")
        eventually(election.is_leader)
        second = pool.submit(export, 2)
        with pytest.raises(LockTaken), election.lock("export"):
            pytest.fail("the job's lock was free")
        if overlap == "skip":
            assert second.result(LIMIT) is None
            assert [(r.tick, r.skipped_tick, r.skips) for r in election.jobs()] == [(1, 2, 1)]
        former.tell("end")
        if overlap == "wait":
            assert second.result(LIMIT) == Ran(True)
        with election.lock("export", timeout=LIMIT):
            pass
        assert export(3) == Ran(True)


FROZEN_RUNNER = """
    import logging, os, signal, sys
    from interrex import Election

    def export(run):
        print("running")
        sys.stdin.readline()
        election.resign()
        sys.stdin.readline()
        os.kill(os.getpid(), signal.SIGSTOP)

    logging.disable()
    options = {"url": sys.argv[1], "heartbeat": 0.5, "timeout": 10, "drain_limit": 0.05}
    with Election(sys.argv[2], **options) as election:
        election.run_once("export", 1, export, overlap="skip")
        sys.stdin.readline()
"""


def test_a_lock_that_is_released_late_skips_no_tick(programs, url, name, pool):
    former = programs(FROZEN_RUNNER, url, name)
    assert former.line() == "running"
    with Election(name, url=url, **LASTING) as election:
        former.tell("hand over")
        eventually(election.is_leader)
        former.tell("freeze at the end of the run")
        eventually(former.is_paused)
        second = pool.submit(election.run_once, "export", 2, bool, overlap="skip")
        time.sleep(0.6)  # until the runner's next renewal is overdue
        assert not second.done()
        former.signal(signal.SIGCONT)
        assert second.result(LIMIT) == Ran(True)


async def test_ticks_wait_in_order_or_are_skipped(name):
    async def work(run):
        steps.append(run.tick)
        await asyncio.sleep(0.02)
        if run.tick == 4:
            assert await election.run_once("export", 5, work, overlap="skip") is None
        steps.append(run.tick)

    steps = []
    async with aio.Election(name, url="memory:", **LASTING) as election:
        calls = [election.run_once("export", tick, work, overlap="wait") for tick in (1, 2, 3, 4)]
        await asyncio.gather(*calls)
    assert steps == [1, 1, 2, 2, 3, 3, 4, 4]


def test_a_test_election_skips_too():
    def work(run):
        return election.run_once("export", 2, pytest.fail, overlap="skip"), election.jobs()

    with TestElection() as election:
        election.elect()
        skipped, [record] = election.run_once("export", 1, work, overlap="skip").value
    assert (skipped, record.outcome, record.skipped_tick) == (None, "running", 2)


@pytest.mark.parametrize(("overlap", "kind"), [("SKIP", ValueError), (True, TypeError)])
def test_a_bad_overlap_is_named(overlap, kind):
    with TestElection() as election:
        election.elect()
        with pytest.raises(kind, match=f"overlap is {overlap!r}"):
            election.run_once("export", 1, pytest.fail, overlap=overlap)
        assert election.jobs() == []


def test_a_standby_takes_over_for_a_job_that_the_leader_lacks(url, name):
    with Election(name, url=url, **BRIEF) as api:
        eventually(api.is_leader)
        with Election(name, url=url, **BRIEF) as worker:
            assert worker.run_once("export", 1, lambda _: "ran", grace=LIMIT) == Ran("ran")
            assert (api.job_conflict, worker.job_conflict) == (None, None)


def test_different_jobs_are_a_conflict_and_leadership_stays(url, name, pool, caplog):
    with Election(name, url=url) as first:
        eventually(first.is_leader)
        term, ended = first.term, threading.Event()
        running = pool.submit(first.run_once, "import", 1, lambda _: ended.wait(LIMIT))
        eventually(first.jobs)
        with Election(name, url=url) as second:
            pool.submit(second.run_once, "export", 1, pytest.fail)
            eventually(lambda: second.job_conflict)
            with pytest.raises(ElectionTimeout):
                second.run_once("export", 2, pytest.fail, grace=0.1)
            for one in (first, second):
                eventually(lambda one=one: one.job_conflict)
                assert '"export"' in one.job_conflict
                assert '"import"' in one.job_conflict
            ended.set()
            assert (running.result(LIMIT), first.term) == (Ran(True), term)
        eventually(lambda: first.job_conflict is None)
    assert caplog.text.count("the candidates schedule different jobs") == 2


@pytest.mark.parametrize("looks", ["never", "run", "current", "election"])
def test_a_finished_run_is_repeated_only_if_it_may_have_quit(own_redis, name, looks):
    def work(run):
        attempts.append(current().attempt)
        if run.attempt > 1:
            return
        own_redis.freeze()
        time.sleep(2 * BRIEF["timeout"])
        checks = {"run": lambda: run.leadership.check(), "election": election.is_leader}
        checks["current"] = lambda: current().leadership.check()
        assert not checks.get(looks, bool)()
        own_redis.thaw()
        # Until it leads again; in another thread, so that the run itself asks nothing.
        with ThreadPoolExecutor() as pool:
            pool.submit(election.run_once, "marker", int(time.time()), bool).result(LIMIT)

    attempts = []
    with Election(name, url=own_redis.url, **BRIEF) as election:
        assert election.run_once("export", 1, work, retry=True) == Ran(None)
    assert attempts == ([1] if looks == "never" else [1, 2])
