"""A run and `current` name their job, however it was started."""

import asyncio
import pickle
import queue

from conftest import LIMIT

from interrex import JobRun, current
from interrex.testing import AioTestElection, TestElection, TestPartitions


def names(run):
    return run.job, current().job


def test_every_and_run_now_name_the_job():
    often, rare = queue.Queue(), queue.Queue()
    with TestElection() as election:
        election.elect()
        election.every("often", 0.05, lambda run: often.put(names(run)), retry=False)
        election.every("rare", 86_400, lambda run: rare.put(names(run)), retry=False)
        assert often.get(timeout=LIMIT) == ("often", "often")
        election.run_now("rare")
        assert rare.get(timeout=LIMIT) == ("rare", "rare")


async def test_a_coroutine_and_its_thread_name_the_job():
    async with AioTestElection() as election:
        await election.elect()
        ran = await election.run_once("report", 1, lambda run: asyncio.to_thread(names, run))
        assert ran.value == ("report", "report")


def test_a_partition_names_the_job():
    with TestPartitions(partitions=1) as group:
        group.assign(0)
        assert group.election(0).run_once("report", 1, names).value == ("report", "report")


def test_locks_and_leader_only_calls_keep_the_name_only_inside_the_job():
    with TestElection() as election:
        election.elect()
        only = election.leader_only()(lambda: current().job)

        def nested(_=None):
            with election.lock("export"):
                return current().job, only()

        assert election.run_once("report", 1, nested).value == ("report", "report")
        assert nested() == (None, None)
        outer = election.run_once("outer", 1, lambda _: election.run_once("inner", 1, names))
        assert outer.value.value == ("inner", "inner")


def test_a_run_is_built_and_compared_without_the_name():
    assert JobRun(None, 7, 1, 6).job is None
    assert JobRun(None, 7, 1, 6) == JobRun(None, 7, 1, 6, "report")


def test_a_pickle_keeps_the_name():
    assert pickle.loads(pickle.dumps(JobRun(None, 7, 1, job="report"))).job == "report"
