"""`attempts`, `time_limit` and `abort_job`, for threads, asyncio and APScheduler."""

import asyncio
import time
from datetime import timedelta

import pytest
from apscheduler.schedulers.background import BackgroundScheduler
from conftest import LASTING, LIMIT, eventually
from test_apscheduler_ledger import EVERY_STEP, leading, member, stores  # noqa: F401

from interrex import Election, InterrexError, NotLeaderError, Ran, aio, current, fence
from interrex._jobs.once import records
from interrex.apscheduler import gate


def fail(run):
    raise OSError(f"502 in {run.attempt}")


def test_the_last_attempt_gives_the_error(name):
    with (
        Election(name, url="memory:", **LASTING) as election,
        pytest.raises(OSError, match="502 in 3"),
    ):
        election.run_once("job", 1, fail, attempts=3, retry_delay=timedelta(milliseconds=1))


def test_a_thread_sees_its_abort_and_cannot_write_once_abandoned(name):
    def job(run):
        election.abort_job("job")
        assert run.leadership.draining.wait(LIMIT)
        assert not run.leadership.check()
        eventually(lambda: election.is_leader() and election.term > run.leadership.term)
        with pytest.raises(fence.FencedError):
            fence.print(run.leadership.token)
        with pytest.raises(NotLeaderError):
            election.publish(1)

    with Election(name, url="memory:", **{**LASTING, "drain_limit": 0.02}) as election:
        with pytest.raises(InterrexError, match="aborted on request") as raised:
            election.run_once("job", 1, job, attempts=3)
        assert raised.value.__cause__ is None
        assert election.run_once("job", 2, lambda run: run.leadership.check(), retry=True) == Ran(
            True
        )


async def test_a_task_is_cancelled_at_its_time_limit(name):
    async with aio.Election(name, url="memory:", **LASTING) as election:
        with pytest.raises(InterrexError, match="time limit of 50 ms"):
            await election.run_once(
                "job",
                1,
                lambda _: asyncio.Event().wait(),
                time_limit=0.05,
                attempts=2,
                retry_delay=0.001,
            )
        assert asyncio.current_task().cancelling() == 0
        assert (await election.jobs())[0].attempt == 2


def test_apscheduler_repeats_a_job_that_reaches_its_limit(member):  # noqa: F811
    one = leading(member(gated={"attempts": {"ex*": 2}, "retry_delay": 0.001, "time_limit": 0.05}))
    one.scheduler.add_job(
        lambda: current().leadership.draining.wait(LIMIT), id="export", **EVERY_STEP
    )

    def has_failed_twice():
        record = one.records().get("apscheduler:export")
        ticks = [run.tick for run in record.recent if run.outcome == "failed"] if record else []
        return len(ticks) > len(set(ticks)) and "time limit" in record.last_failure.message

    eventually(has_failed_twice)


@pytest.mark.parametrize(
    ("option", "value", "rule"),
    [
        ("attempts", 0, "int"),
        ("attempts", True, "int"),
        ("retry_delay", 0, "seconds"),
        ("time_limit", "1h", "seconds"),
        ("retry", 3, "use attempts"),
    ],
)
def test_a_bad_value_is_refused_by_name(name, option, value, rule):
    with pytest.raises((TypeError, ValueError), match=f"{option} is .*{rule}"):
        Election(name, url="memory:").every("job", 1, fail, **{"retry": True, option: value})
    with pytest.raises((TypeError, ValueError), match=f"{option} is .*{rule}"):
        gate(BackgroundScheduler(), Election(name, url="memory:"), **{option: value})


def test_a_delay_without_attempts_is_refused(name):
    election, options = Election(name, url="memory:"), {"retry": True, "retry_delay": 5}
    with pytest.raises(ValueError, match="no effect without attempts"):
        election.every("job", 1, fail, **options)
    with pytest.raises(ValueError, match="no effect without attempts"):
        gate(BackgroundScheduler(), election, **options)


async def test_a_blocked_loop_is_given_one_tick_of_a_backlog(name):
    def block():
        eventually(lambda: records(election._life))
        time.sleep(0.5)
        return records(election._life)[0].tick

    # No pulse of the timer falls into the test, and each run outlasts its turn.
    async with aio.Election(name, url="memory:", **{**LASTING, "stall_limit": 3600}) as election:
        await asyncio.to_thread(eventually, election.is_leader)
        await election.jobs()
        first, together = int(time.time() * 1000) - 1000, asyncio.Barrier(3)
        asyncio.get_running_loop().call_soon(time.sleep, 0.05)
        runs = asyncio.gather(
            *(
                election.run_once("job", tick, lambda _: together.wait(), next=tick + 100)
                for tick in range(first, first + 300, 100)
            )
        )
        await asyncio.sleep(0)
        assert block() == first
        assert all(await asyncio.wait_for(runs, LIMIT))
