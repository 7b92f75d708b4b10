"""What an operator sees of a poll and does to it. tests/sim/ticks_polls.c has the timing."""

import asyncio
import threading
import time
from datetime import timedelta

import pytest
from acquaintance import together, together_in_tasks
from conftest import LASTING, LIMIT, eventually, refused
from partitions.test_partitions_aio import until

from interrex import Election, InterrexError, aio, current
from interrex.testing import AioTestElection, TestElection

PLACE = {"url": "memory:", **LASTING}
HOUR = timedelta(hours=1)


def record_of(election):
    return next((it for it in election.jobs() if it.job == "due"), None)


def fail(leadership):
    raise LookupError("no table")


def test_a_standby_lists_pauses_runs_and_resumes_it(name):
    passes = []
    with together(Election(name, label="web-1", **PLACE), Election(name, **PLACE)) as both:
        leader, standby = both
        for member in both:
            member.poll("due", 0.01, lambda _: passes.append(current().job))
        eventually(lambda: (it := record_of(standby)) and it.outcome == "done")
        record = record_of(standby)
        assert (record.kind, record.name, record.schedule) == ("poll", "due", "every 10 ms")
        assert (record.runner, record.last_success) == ("web-1", record.started_at)
        standby.pause_job("due")
        leader.stop()
        eventually(standby.is_leader)
        before = len(passes)
        time.sleep(0.3)
        assert len(passes) == before
        assert abs(record_of(standby).paused_at / 1000 - time.time()) < 60
        standby.run_now("due")
        eventually(lambda: len(passes) == before + 1)
        refused("CONFIG", lambda: standby.run_now("due", tick=5), "no ticks")
        refused("NO_HANDLER", lambda: standby.run_now("other"), "does not schedule it")
        standby.resume_job("poll:due")
        eventually(lambda: len(passes) > before + 3)
    assert set(passes) == {"due"}


def test_a_job_keeps_its_name_beside_a_poll(name):
    ran = []
    with Election(name, **PLACE) as election:
        election.every("due", 1000 * HOUR, lambda _: ran.append("job"), retry=False)
        election.poll("due", HOUR, lambda _: ran.append("poll"))
        election.poll("other", HOUR, lambda _: None)
        eventually(lambda: ran)
        election.run_now("other")
        election.run_now("due")
        eventually(lambda: len(ran) == 2)
        election.run_now("poll:due")
        eventually(lambda: len(ran) == 3)
    assert ran == ["poll", "job", "poll"]


def test_an_abort_ends_a_threads_pass_and_refuses_its_writes(caplog, monkeypatch):
    begun, refusals, logged_for = threading.Event(), [], []
    monkeypatch.setattr(caplog.handler, "emit", lambda _: logged_for.append(current()))

    def hang(leadership):
        if not begun.is_set():
            begun.set()
            leadership.draining.wait(LIMIT)
            with pytest.raises(InterrexError) as refusal:
                election.publish(1)
            refusals.append(str(refusal.value))

    with TestElection() as election:
        election.poll("due", 0.01, hang)
        election.elect()
        assert begun.wait(LIMIT)
        election.abort_job("due")
        eventually(lambda: record_of(election).outcome == "done")
        assert record_of(election).last_failure.message == "the pass was aborted on request"
    assert "aborted on request" in refusals[0]
    assert [it and it.job for it in logged_for] == ["due"]


async def test_a_task_is_paused_run_and_aborted(name):
    steps = []

    async def poll(_):
        steps.append(current().job)
        try:
            await asyncio.sleep(LIMIT)
        except asyncio.CancelledError:
            steps.append("cancelled")
            raise

    async with together_in_tasks(aio.Election(name, **PLACE), aio.Election(name, **PLACE)) as both:
        leader, standby = both
        standby.poll("due", 0.01, poll)
        await standby.pause_job("due")
        assert (await leader.jobs())[0].kind == "poll"
        await until(lambda: '"paused":true' in leader._life.handle.jobs())
        leader.poll("due", 0.01, poll)
        await asyncio.sleep(0.2)
        assert steps == []
        await standby.run_now("due")
        await standby.abort_job("due")
        await until(lambda: len(steps) == 2)
        assert (await leader.jobs())[0].last_failure.message == "the pass was aborted on request"
    assert steps == ["due", "cancelled"]


async def test_the_double_for_asyncio_records_a_failure():
    async with AioTestElection() as election:
        election.poll("due", HOUR, fail)
        await election.elect()
        with pytest.raises(LookupError):
            await election.run_now("poll:due")
        await until(lambda: '"failed"' in election._life.handle.jobs())
        failure = (await election.jobs())[0].last_failure
    assert (failure.name, failure.message) == ("LookupError", "no table")


@pytest.mark.timeout(150)
def test_a_minute_without_success_or_progress_is_a_problem(name):
    ended = threading.Event()

    def keep_working(leadership):
        while not ended.wait(1):
            leadership.progress()

    with Election(name, label="web-1", **PLACE) as election:
        election.poll("fails", HOUR, fail)
        election.poll("hangs", 1, lambda _: ended.wait())
        election.poll("works", 1, keep_working)
        try:
            time.sleep(62)
            eventually(lambda: len(election.problems()) == 2)
            problems = election.problems()
        finally:
            ended.set()
    assert [(it.kind, it.name) for it in problems] == [
        ("work-failing", "fails"),
        ("work-failing", "hangs"),
    ]
    assert "LookupError: no table. It now runs on web-1." in problems[0].message
