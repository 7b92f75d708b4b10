"""Ticks that a member keeps while their partition is elsewhere."""

import asyncio
import subprocess
import sys
import time

import pytest
from conftest import LIMIT, eventually

from interrex import Partitions, aio
from interrex.testing import TestPartitions

OWNER = """
import sys, time
from interrex import Partitions
def export(run):
    print("running", flush=True)
    sys.stdin.read()
timeout = int(sys.argv[3])
with Partitions(sys.argv[1], url=sys.argv[2], partitions=1, timeout=timeout) as group:
    while not group.owns(0):
        time.sleep(0.01)
    group.election(0).run_once("export", 1, export, retry=True)
"""
GRACE = 0.001


@pytest.fixture
def owner(request, shared_redis, name):
    """Another process, in the first attempt at tick 1."""
    command = [
        sys.executable,
        "-c",
        OWNER,
        name,
        shared_redis.url,
        str(getattr(request, "param", 3)),
    ]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        assert process.stdout.readline().strip() == b"running"
        yield process
        process.kill()


def test_a_run_that_is_killed_after_its_grace_is_retried(owner, shared_redis, name):
    runs = []
    with Partitions(name, url=shared_redis.url, partitions=1, timeout=3) as group:
        assert group.election(0).run_once("export", 1, runs.append, True, GRACE) is None
        time.sleep(5 * GRACE)
        owner.kill()
        eventually(lambda: runs)
    assert [(run.tick, run.attempt) for run in runs] == [(1, 2)]


@pytest.mark.parametrize("owner", [600], indirect=True)
def test_the_next_owner_on_the_same_host_does_not_wait_for_the_lease(owner, shared_redis, name):
    runs = []
    group = Partitions(name, url=shared_redis.url, partitions=1, timeout=600, heartbeat=0.2)
    group.set_eligible(False)  # or it might stand by in the partition itself
    with group:
        assert group.election(0).run_once("export", 1, runs.append, True) is None
        time.sleep(3)  # no API shows that it has begun to watch the owner's process
        owner.kill()
        group.set_eligible(True)
        eventually(lambda: runs)
    assert [(run.tick, run.attempt) for run in runs] == [(1, 2)]


async def test_asyncio_retries_it_too(owner, shared_redis, name):
    runs = asyncio.Queue()
    async with aio.Partitions(name, url=shared_redis.url, partitions=1, timeout=3) as group:
        assert await group.election(0).run_once("export", 1, runs.put, True, GRACE) is None
        await asyncio.sleep(5 * GRACE)
        owner.kill()
        run = await asyncio.wait_for(runs.get(), LIMIT)
    assert (run.tick, run.attempt) == (1, 2)


def test_a_stop_of_the_group_withdraws_them():
    runs, group = [], TestPartitions(partitions=1)
    election = group.election(0)
    with group:
        election.run_once("old", 1, runs.append)
    with group:
        group.assign()
        election.run_once("new", 2, runs.append)
        assert [record.job for record in election.jobs()] == ["new"]
    assert [run.tick for run in runs] == [2]
