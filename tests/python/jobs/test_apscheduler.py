"""APScheduler 3 with a gate: of all members' schedulers, one runs the jobs."""

import asyncio
import itertools
import signal
import time

import pytest
from apscheduler.executors.pool import ProcessPoolExecutor, ThreadPoolExecutor
from apscheduler.jobstores.redis import RedisJobStore
from apscheduler.schedulers.asyncio import AsyncIOScheduler
from apscheduler.schedulers.background import BackgroundScheduler
from conftest import LASTING, LIMIT, eventually

from interrex import Election, aio
from interrex.apscheduler import gate

MEMBER = """
    import logging, re, sys
    from apscheduler.schedulers.background import BackgroundScheduler
    from interrex import Election
    from interrex.apscheduler import gate

    # The leader is killed during a run, and its successor has to report what that cost.
    lost = re.compile("tick .+ was (interrupted|missed)")
    logging.getLogger("interrex").addFilter(lambda record: not lost.search(record.getMessage()))
    election = Election(sys.argv[1], url=sys.argv[2])
    scheduler = gate(BackgroundScheduler(), election)
    scheduler.add_job(lambda: print("ran", election.is_leader()), "interval", seconds=0.1)
    with election:
        scheduler.start()
        print("started")
        sys.stdin.readline()
        scheduler.shutdown()
    print("ended")
"""
RUNS: list[tuple[str, float]] = []


def job(what):
    RUNS.append((what, time.time()))


def test_the_next_leader_runs_the_jobs(programs, name, shared_redis):
    first = programs(MEMBER, name, shared_redis.url)
    assert [first.line() for _ in range(3)] == ["started", "ran True", "ran True"]
    second = programs(MEMBER, name, shared_redis.url)
    assert second.line() == "started"
    assert [first.line() for _ in range(5)] == ["ran True"] * 5
    first.signal(signal.SIGKILL)
    assert second.line() == "ran True"  # the first thing it says: as a follower it ran nothing
    second.tell("end")
    assert set(second.finish().splitlines()) <= {"ran True", "ended"}


def test_a_shared_store_keeps_what_was_missed(name, shared_redis):
    def member():
        election = Election(name, url="memory:", **LASTING)
        keys = {"jobs_key": f"{name}.jobs", "run_times_key": f"{name}.times"}
        store = RedisJobStore(port=shared_redis.port, **keys)
        scheduler = gate(BackgroundScheduler(jobstores={"default": store}), election)
        return election, scheduler

    RUNS.clear()
    (first, one), (second, other) = member(), member()
    one.add_job(job, "interval", ["it"], seconds=0.5, id="it", misfire_grace_time=60, coalesce=True)
    with first:
        eventually(first.is_leader)
        one.start()
        other.start()
        eventually(lambda: RUNS)
    before = len(RUNS)
    time.sleep(1.1)  # nobody leads for two ticks
    assert len(RUNS) == before
    with second:
        eventually(lambda: len(RUNS) > before)
        assert RUNS[-1][1] - RUNS[-2][1] > 1.0
        one.shutdown()
        other.shutdown()


async def test_a_coroutine_is_cancelled_with_the_leadership(name):
    election = aio.Election(name, url="memory:", drain_limit=0.1, **LASTING)
    said = asyncio.Queue()

    async def work():
        try:
            said.put_nowait("begun")
            await asyncio.sleep(LIMIT)
        finally:
            said.put_nowait("ended")

    scheduler = gate(AsyncIOScheduler(), election)
    scheduler.add_job(work)  # at once
    async with election:
        await election.wait_leader(LIMIT)
        scheduler.start()
        assert await asyncio.wait_for(said.get(), LIMIT) == "begun"
        await election.resign()
        assert await asyncio.wait_for(said.get(), LIMIT) == "ended"
        scheduler.shutdown()


def test_what_it_refuses(name):
    election = Election(name, url="memory:")
    with pytest.raises(TypeError, match="a separate process"):
        gate(BackgroundScheduler(executors={"default": ProcessPoolExecutor()}), election)
    scheduler = BackgroundScheduler()
    scheduler.start()
    with pytest.raises(RuntimeError, match="before it is started"):
        gate(scheduler, election)
    scheduler.shutdown()


@pytest.mark.parametrize(
    "add",
    [
        lambda scheduler: scheduler.add_executor("processpool"),
        lambda scheduler: scheduler.add_executor(executor=ProcessPoolExecutor(), alias="other"),
        lambda scheduler: scheduler.configure(executors={"default": {"type": "processpool"}}),
        lambda scheduler: scheduler.configure(executors={"default": ProcessPoolExecutor()}),
    ],
)
def test_a_process_pool_is_refused_after_the_gate_too(name, add):
    scheduler = gate(BackgroundScheduler(), Election(name, url="memory:"))
    with pytest.raises(TypeError, match="a separate process"):
        add(scheduler)
    assert scheduler._executors == {}


def test_an_executor_that_is_configured_again_runs_each_job_once(name, shared_redis):
    RUNS.clear()
    executors = {"default": ThreadPoolExecutor()}
    with Election(name, url="memory:", **LASTING) as election:
        scheduler = gate(BackgroundScheduler(executors=executors), election)
        scheduler.configure(executors=executors)
        keys = {"jobs_key": f"{name}.jobs", "run_times_key": f"{name}.times"}
        scheduler.add_jobstore("redis", port=shared_redis.port, **keys)
        scheduler.add_job(job, args=["it"], id="it", misfire_grace_time=60)
        scheduler.start()
        eventually(lambda: [record.outcome for record in election.jobs()] == ["done"])
        scheduler.shutdown()
    assert [what for what, _ in RUNS] == ["it"]


@pytest.mark.parametrize("store", ["memory", "redis"])
def test_a_scheduler_without_a_started_election_warns_once(name, store, shared_redis, caplog):
    """As in the master of gunicorn --preload, when only the workers start the election."""
    RUNS.clear()
    election = Election(name, url="memory:", **LASTING)
    scheduler = gate(BackgroundScheduler(), election)
    keys = {"jobs_key": f"{name}.jobs", "run_times_key": f"{name}.times"}
    scheduler.add_jobstore(store, **{"port": shared_redis.port, **keys} if store == "redis" else {})
    for what in ("one", "two"):
        scheduler.add_job(job, "interval", [what], seconds=0.05, misfire_grace_time=60)
    scheduler.start()
    eventually(lambda: "has not been started in this process" in caplog.text)
    assert RUNS == []
    with election:
        eventually(lambda: {what for what, _ in RUNS} == {"one", "two"})
        scheduler.shutdown()
    assert caplog.text.count("both the election and the scheduler in post_worker_init") == 1


SKEWED = """
    import datetime, logging, sys
    from apscheduler.schedulers import background, base
    from interrex import Election, current
    from interrex.apscheduler import gate

    class Ahead(datetime.datetime):
        @classmethod
        def now(cls, zone=None):
            return datetime.datetime.now(zone) + datetime.timedelta(seconds=float(sys.argv[3]))

    base.datetime = Ahead
    logging.getLogger("interrex").addHandler(logging.StreamHandler(sys.stdout))
    defaults = {"misfire_grace_time": 60, "coalesce": False}
    with Election(sys.argv[1], url=sys.argv[2], heartbeat=0.05, timeout=5) as election:
        scheduler = gate(background.BackgroundScheduler(job_defaults=defaults), election)
        every = {"seconds": 0.25, "start_date": "2020-01-01", "max_instances": 100}
        scheduler.add_job(lambda: print(f"{current().tick}\\n", end=""), "interval", **every)
        scheduler.start()
        print("started")
        sys.stdin.readline()
    scheduler.shutdown()
"""


@pytest.mark.parametrize("waits", [True, False], ids=["standby", "newcomer"])
def test_a_successor_whose_clock_is_ahead_loses_no_tick_silently(
    programs, name, shared_redis, waits
):
    first = programs(SKEWED, name, shared_redis.url, "0")
    assert first.line() == "started"
    said = [first.line()]
    second = programs(SKEWED, name, shared_redis.url, "1" if waits else "30")
    assert second.line() == "started"
    caught_up = (time.time() + 1.25) * 1000
    while waits and int(said[-1]) < caught_up:
        said.append(first.line())
    first.tell("end")
    said += [*first.finish().splitlines(), *(second.line() for _ in range(6))]
    second.tell("end")
    said += second.finish().splitlines()
    ticks = sorted(int(line) for line in said if line.isdigit())
    steps = [later - tick for tick, later in itertools.pairwise(ticks)]
    assert min(steps) == 250
    gaps = sum(step > 250 for step in steps)
    assert gaps == sum("was missed" in line for line in said) == (0 if waits else 1)
