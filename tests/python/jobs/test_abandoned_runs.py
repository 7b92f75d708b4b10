"""On a sole member, a job goes on while its abandoned functions have still not returned."""

import asyncio
import contextlib
import functools
import pickle
import threading
import time

import pytest
from apscheduler.executors.pool import ThreadPoolExecutor
from apscheduler.schedulers.background import BackgroundScheduler
from conftest import LASTING, eventually
from test_apscheduler_ledger import EVERY_STEP, leading, member  # noqa: F401

from interrex import Election, NotLeaderError, Token, aio, current, fence

ELECTION = {**LASTING, "url": "memory:", "drain_limit": 0.02}
BRIEF = {**ELECTION, "timeout": 0.5}  # the next run waits two timeouts for a new leadership
ATTEMPTS = {"attempts": 3, "retry_delay": 0.001, "time_limit": 0.05}


class Job:
    """Hangs until it is released. With `fails_first`, each first attempt raises instead."""

    def __init__(self, *, fails_first=False):
        self.fails_first, self.hung, self.released = fails_first, [], threading.Event()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.released.set()

    def begin(self):
        run = current()
        if self.fails_first and run.attempt == 1:
            raise OSError("502")
        self.hung.append((run.tick, run.attempt))

    def block(self, *_):
        self.begin()
        self.released.wait()

    async def ignore_cancellation(self, _):
        self.begin()
        while not self.released.is_set():
            with contextlib.suppress(asyncio.CancelledError):
                await asyncio.sleep(0.02)

    def await_repetition(self):
        """Any tick will do: under load, an attempt can reach its limit before it has begun."""
        eventually(lambda: any((tick, attempt + 1) in self.hung for tick, attempt in self.hung))
        hung = self.hung[:]
        assert len(hung) == len(set(hung))


@pytest.mark.parametrize("overlap", ["allow", "skip", "wait"])
def test_every_goes_on_and_stops_beside_many_abandoned_threads(name, overlap):
    with Job() as job, Election(name, **ELECTION) as election:
        election.every("job", 0.05, job.block, overlap=overlap, time_limit=0.02, retry=False)
        eventually(lambda: len(job.hung) >= 12)
        election.stop()


@pytest.mark.parametrize("fails_first", [False, True])
def test_every_repeats_the_tick_of_an_abandoned_thread(name, fails_first):
    with Job(fails_first=fails_first) as job, Job() as other, Election(name, **BRIEF) as election:
        # The other job keeps this leadership, since a new one would find the tick in the ledger.
        election.every("other", 0.05, other.block, overlap="skip", retry=False)
        eventually(lambda: other.hung)
        election.every("job", 0.05, job.block, **ATTEMPTS)
        job.await_repetition()


async def test_every_repeats_the_tick_of_an_abandoned_task(name):
    with Job() as job, Job() as other:
        async with aio.Election(name, **BRIEF) as election:
            election.every("other", 0.05, other.ignore_cancellation, overlap="skip", retry=False)
            await asyncio.to_thread(eventually, lambda: other.hung)
            election.every("job", 0.05, job.ignore_cancellation, **ATTEMPTS)
            await asyncio.to_thread(job.await_repetition)


@pytest.mark.parametrize("late_error", [None, OSError("502")], ids=["returns", "raises"])
@pytest.mark.parametrize(
    "options", [{"retry": False, "time_limit": 0.05}, ATTEMPTS], ids=["once", "attempts"]
)
def test_an_abandoned_attempt_is_logged_at_once_and_only_once(name, caplog, options, late_error):
    threads, released = [], threading.Event()

    def hang(_):
        if not threads:
            threads.append(threading.current_thread())
            released.wait()
            if late_error:
                raise late_error

    def logged(level):
        failures = [it for it in caplog.records if 'job "job" failed' in it.getMessage()]
        return [it.exc_info[1] for it in failures if it.levelname == level]

    with Election(name, **BRIEF) as election:
        job = election.every("job", 0.05, hang, overlap="skip", **options)
        try:
            eventually(lambda: threads and logged("ERROR"))
            job.stop()
            time.sleep(0.2)  # under load, a later run can reach its limit too
            errors = logged("ERROR")
        finally:
            released.set()
        eventually(lambda: logged("WARNING") or not late_error)
        time.sleep(0.2)
    assert errors[0].code == "CANCELLED"
    assert logged("ERROR") == errors
    assert logged("WARNING") == ([late_error] if late_error else [])


def test_max_instances_does_not_count_abandoned_runs(name, member):  # noqa: F811
    one = leading(member(election=Election(name, **ELECTION), gated={"time_limit": 0.05}))
    with Job() as job:
        one.scheduler.add_job(job.block, id="job", max_instances=1, **EVERY_STEP)
        eventually(lambda: len(job.hung) >= 3)
    one.runs()


@pytest.mark.parametrize("max_instances", [1, 3])
def test_apscheduler_repeats_an_abandoned_tick(name, member, max_instances):  # noqa: F811
    one = leading(member(election=Election(name, **ELECTION), gated=ATTEMPTS, coalesce=True))
    with Job() as job:
        one.scheduler.add_job(job.block, id="job", max_instances=max_instances, **EVERY_STEP)
        job.await_repetition()


def test_a_pool_keeps_its_size_beside_abandoned_threads_and_after_them(name, member):  # noqa: F811
    single = functools.partial(BackgroundScheduler, executors={"default": ThreadPoolExecutor(1)})
    one = leading(member(scheduler=single, election=Election(name, **ELECTION), coalesce=True))
    with Job() as job:
        one.scheduler.add_job(job.block, id="job", max_instances=1, **EVERY_STEP)
        eventually(lambda: job.hung)
        one.election.abort_job(*one.records())
        eventually(lambda: len(job.hung) == 2)
    running, counts = [], []

    def count():
        running.append(None)
        time.sleep(0.02)
        counts.append(len(running))
        running.pop()

    for job_id in "ab":
        one.scheduler.add_job(count, id=job_id, max_instances=1, **EVERY_STEP)
    eventually(lambda: len(counts) >= 6)
    assert set(counts) == {1}


def is_refused(token):
    try:
        fence.print(token)
    except fence.FencedError:
        return True
    return False


def test_the_token_of_an_abandoned_thread_is_refused_in_any_thread(name):
    runs = []
    with Job() as job, Job() as other, Election(name, **ELECTION) as election:
        election.every("other", 0.05, other.block, overlap="skip", retry=False)
        election.every(
            "job", 0.05, lambda run: job.block(runs.append(run)), overlap="skip", retry=False
        )
        eventually(lambda: other.hung and job.hung)
        token = runs[0].leadership.token
        assert not is_refused(token)
        election.abort_job("job")
        eventually(lambda: is_refused(token))
        with pytest.raises(NotLeaderError):
            runs[0].leadership.publish(1)
        assert (token, repr(token)) == (election.token, repr(election.token))
        assert type(pickle.loads(pickle.dumps(token))) is Token
        assert not is_refused(election.token)
    assert is_refused(token)


async def test_the_token_of_an_abandoned_task_is_refused_in_any_thread(name):
    runs = []
    with Job() as job:
        async with aio.Election(name, **ELECTION) as election:
            election.every(
                "job",
                0.05,
                lambda run: job.ignore_cancellation(runs.append(run)),
                overlap="skip",
                retry=False,
            )
            await asyncio.to_thread(eventually, lambda: job.hung)
            await election.abort_job("job")
            await asyncio.to_thread(eventually, lambda: is_refused(runs[0].leadership.token))
