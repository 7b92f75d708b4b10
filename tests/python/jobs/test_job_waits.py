"""The library's own waits cost no tick, and a killed worker's lock needs no wait."""

import sys
import threading
import time
from datetime import UTC, datetime

import pytest
from apscheduler.schedulers.background import BackgroundScheduler
from conftest import LIMIT, eventually

from interrex import Election
from interrex.apscheduler import gate

STEADY = {"profile": "steady", "heartbeat": 0.1, "links": "off"}

WORKERS = """
import os, signal, sys, time, warnings
from interrex import Election, LockTaken

warnings.simplefilter("ignore", DeprecationWarning)  # of a fork beside threads
election = Election(sys.argv[1], url=sys.argv[2], candidate=False, timeout=600)
reading, writing = os.pipe()

def worker(work):
    if pid := os.fork():
        return pid
    election.start(wait=False)
    try:
        with election.lock("export", timeout=0):
            work()
    except LockTaken:
        print("taken", flush=True)
    election.stop()
    os._exit(0)

def hold():
    if os.fork() == 0:  # a child that outlives the holder must not hide its exit
        os.write(writing, b"!")
        sys.stdin.readline()
        os._exit(0)
    time.sleep(600)

holder = worker(hold)
os.read(reading, 1)
os.waitpid(worker(lambda: print("too early", flush=True)), 0)
os.kill(holder, signal.SIGKILL)
os.waitpid(holder, 0)
os.waitpid(worker(lambda: print("done", flush=True)), 0)
"""

LEADER = """
import os, sys
from interrex import Election

election = Election(sys.argv[1], url=sys.argv[2], profile="steady", timeout=5, links="off")
election.start()
with election.lead():
    os._exit(0)
"""


@pytest.mark.skipif(sys.platform == "win32", reason="it forks")
def test_a_forked_worker_gets_the_lock_of_a_killed_one(programs, shared_redis, name):
    program = programs(WORKERS, name, shared_redis.url)
    lines = [program.line(), program.line()]
    program.tell("end")
    assert lines == ["taken", "done"]


def test_a_dead_leaders_lease_causes_no_misfire(programs, shared_redis, name):
    programs(LEADER, name, shared_redis.url).finish()
    has_run, scheduler = threading.Event(), BackgroundScheduler()
    with Election(name, url=shared_redis.url, timeout=5, **STEADY) as election:
        gate(scheduler, election)
        second = (datetime.now(UTC).second + 2) % 60
        scheduler.add_job(has_run.set, "cron", second=second, id="job", misfire_grace_time=2)
        scheduler.start()
        try:
            assert has_run.wait(LIMIT)
        finally:
            scheduler.shutdown()


def test_a_leader_that_has_just_booted_runs_the_ticks_that_wait(shared_redis, name):
    runs = []
    options = {"url": shared_redis.url, "timeout": 600, **STEADY}
    with Election(name, **options) as old:
        old.every("job", 0.2, runs.append, retry=False)
        eventually(lambda: runs)
        with Election(name, **options) as fresh:
            old.transfer(fresh.id)
            eventually(fresh.is_leader)
            token = fresh.token
            time.sleep(0.7)
            fresh.every("job", 0.2, runs.append, retry=False)
            now = int(time.time() * 1000)
            eventually(lambda: {it.tick for it in runs} >= set(range(runs[0].tick, now, 200)))
            assert fresh.token == token
