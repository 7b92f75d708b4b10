"""`run_now` and `interrex jobs --run`: APScheduler and Celery beat start a job on the leader."""

import asyncio
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime

import pytest
from apscheduler import events
from apscheduler.schedulers.asyncio import AsyncIOScheduler
from apscheduler.schedulers.background import BackgroundScheduler
from beats import asked, records, settle
from conftest import LASTING, LIMIT, ROOT, eventually, refused
from test_apscheduler_ledger import GATES, leading, member, nothing, stores, wait_for  # noqa: F401
from test_celery_ledger import HOUR, beats  # noqa: F401

from interrex import Election, NoHandlerError, aio, current
from interrex.apscheduler import gate
from interrex.testing import TestElection

HOURLY = {"trigger": "interval", "hours": 1}
PAST = datetime(2020, 1, 1, tzinfo=UTC)
REPORT = {"report": {"task": "report", "schedule": HOUR}}


def command(name, url, job):
    words = [ROOT / "build/interrex", "jobs", "--name", name, "--url", url, "--run", job]
    return subprocess.run(words, capture_output=True, text=True, timeout=LIMIT, check=False)


def manual_outcome(record):
    return record.manual and record.manual.outcome


@stores
@pytest.mark.parametrize("most", [1, 2])
def test_apscheduler_obeys_max_instances_and_keeps_its_schedule(member, name, shared, most):  # noqa: F811
    first, second, job = leading(member(shared)), member(shared), "apscheduler:job"
    GATES[name] = threading.Event()
    for each in (first,) if shared else (second, first):
        added = each.scheduler.add_job(
            wait_for, id="job", args=[name], max_instances=most, **HOURLY
        )
    eventually(lambda: job in first.records())
    due = first.scheduler.get_job(added.id).next_run_time
    try:
        for _ in range(most):
            second.election.run_now(job)
        refused("SKIPPED", lambda: second.election.run_now(job), "still running")
        assert manual_outcome(first.records()[job]) == "running"
    finally:
        GATES[name].set()
    eventually(
        lambda: len(first.times()) == most and manual_outcome(first.records()[job]) == "done"
    )
    record = first.records()[job]
    assert (record.tick, record.outcome, record.skips) == (None, "none", 0)
    assert first.scheduler.get_job("job").next_run_time == due
    assert len(first.heard(events.EVENT_JOB_SUBMITTED)) == most
    assert second.times() == []


async def term_of_work():
    await asyncio.sleep(0)
    return current().leadership.term


def test_asyncio_runs_a_paused_job_as_leader_work_and_records_a_failure(member):  # noqa: F811
    one = leading(member(scheduler=AsyncIOScheduler, kind=aio.Election))
    one.scheduler.add_job(term_of_work, **HOURLY)
    eventually(one.records)
    (unnamed,) = one.records()
    one.do(lambda: one.election.pause_job(unnamed))
    one.do(lambda: one.election.run_now(unnamed))
    eventually(one.times)
    assert one.heard(events.EVENT_JOB_EXECUTED)[0].retval == one.election.term
    one.scheduler.add_job(lambda: 1 / 0, id="bad", **HOURLY).pause()
    one.do(lambda: one.election.run_now("apscheduler:bad"))
    eventually(lambda: manual_outcome(one.records()["apscheduler:bad"]) == "failed")


@pytest.mark.parametrize("kinds", [{}, {"scheduler": AsyncIOScheduler, "kind": aio.Election}])
def test_apscheduler_runs_a_past_tick(member, kinds):  # noqa: F811
    one, seconds = leading(member(**kinds)), int(PAST.timestamp())
    one.scheduler.add_job(lambda: current().tick, id="job", misfire_grace_time=1, **HOURLY)
    eventually(one.records)
    with pytest.raises(ValueError, match="milliseconds, not seconds"):
        one.do(lambda: one.election.run_now("apscheduler:job", tick=seconds))
    one.do(lambda: one.election.run_now("apscheduler:job", tick=PAST))
    eventually(one.times)
    assert [it.retval for it in one.heard(events.EVENT_JOB_EXECUTED)] == [seconds * 1000]
    assert one.records()["apscheduler:job"].tick is None


def test_the_command_finds_a_job_in_any_scheduler_until_they_stop(member, name, shared_redis):  # noqa: F811
    election = Election(name, url=shared_redis.url, stall_limit=600, **LASTING)
    one = leading(member(election=election))
    one.scheduler.add_job(nothing, id="a", **HOURLY)
    other, ran = gate(BackgroundScheduler(timezone=UTC), election), threading.Event()
    other.add_job(ran.set, id="b", **HOURLY)
    other.start()
    try:
        assert [command(name, shared_redis.url, f"apscheduler:{it}").returncode for it in "ab"] == [
            0,
            0,
        ]
        assert ran.wait(LIMIT)
        eventually(one.times)
    finally:
        other.shutdown()
    unknown = command(name, shared_redis.url, "apscheduler:b")
    assert (unknown.returncode, "does not schedule it" in unknown.stderr) == (69, True)


def test_a_leader_without_a_running_scheduler_says_so(name):
    with Election(name, url="memory:", **LASTING) as election:
        scheduler = gate(BackgroundScheduler(timezone=UTC), election)
        scheduler.add_job(nothing, id="job", executor="absent", **HOURLY)
        refused("NO_HANDLER", lambda: election.run_now("apscheduler:job"), "no scheduler")
        scheduler.start()
        refused("HANDLER_FAILED", lambda: election.run_now("apscheduler:job"), "No such executor")
        scheduler.shutdown()
        refused("NO_HANDLER", lambda: election.run_now("apscheduler:job"), "no scheduler")
        with pytest.raises(TypeError, match="job name"):
            election.run_now(7)


def test_a_test_election_runs_the_job_only_while_it_leads(member):  # noqa: F811
    one = member(election=TestElection())
    one.scheduler.add_job(nothing, id="job", **HOURLY)
    for prepare in (bool, one.election.elect):
        prepare()
        one.election.run_now("apscheduler:job")
        with pytest.raises(NoHandlerError, match="does not schedule it"):
            one.election.run_now("job")
    eventually(one.times)
    assert len(one.heard(events.EVENT_JOB_SUBMITTED)) == 1


def test_beat_sends_an_entry_for_the_command_and_a_standby(beats, name, shared_redis):  # noqa: F811
    settings = {"beat_schedule": REPORT, "interrex_url": shared_redis.url}
    settle(beat := beats.lead(**settings))
    eventually(lambda: records(beat))
    before, entry = records(beat)["report"], beat.schedule["report"]
    assert asked(beat, command, name, shared_redis.url, "report").returncode == 0
    with beats.make(**settings)._election as standby:
        standby.pause_job("report")
        asked(beat, standby.run_now, "report")
        refused("NO_HANDLER", lambda: asked(beat, standby.run_now, "other"), "does not schedule")
        assert beats.sent == [(beat, "report")] * 2
        eventually(lambda: manual_outcome(records(beat)["report"]) == "done")
        assert records(beat)["report"] == before
        assert (beat.schedule["report"] is entry, entry.total_run_count) == (True, 0)

        beat.app.send_task = lambda *_, **__: 1 / 0
        refused("HANDLER_FAILED", lambda: asked(beat, standby.run_now, "report"), "by zero")
        eventually(lambda: manual_outcome(records(beat)["report"]) == "failed")


def test_a_beat_refuses_a_tick(beats, name):  # noqa: F811
    settle(beat := beats.lead(beat_schedule=REPORT))
    with Election(name, url="memory:", candidate=False, **LASTING) as observer:
        refused(
            "UNSUPPORTED",
            lambda: asked(beat, lambda: observer.run_now("report", tick=PAST)),
            "cannot be given a tick",
        )
    assert beats.sent == []


def test_a_call_ends_the_rest_of_a_beat(beats, name):  # noqa: F811
    settle(beat := beats.lead(beat_schedule=REPORT))
    beat._led.max_interval = 600
    with Election(name, url="memory:", candidate=False, **LASTING) as observer:
        asked(beat, lambda: (observer.run_now("report"), beat._election.resign()))
    assert beats.sent == [(beat, "report")]


def test_a_beat_leaves_a_call_to_its_successor_and_drops_one_that_timed_out(beats, name):  # noqa: F811
    settle(first := beats.lead(beat_schedule=REPORT, interrex_drain_limit=600))
    until, waiting = first._election._wait.until, first._offer.waiting
    with (
        Election(name, url="memory:", candidate=False, **LASTING) as observer,
        ThreadPoolExecutor(1) as pool,
    ):
        while not waiting:  # on a busy machine a call may time out before it arrives
            late = pool.submit(observer.run_now, "report", 0.1)
            assert until(late.done, LIMIT)
            refused("TIMEOUT", late.result)
        assert until(lambda: all(call.reason for call in waiting.values()), LIMIT)
        settle(first)
        answer = pool.submit(observer.run_now, "report", LIMIT)
        assert until(lambda: len(waiting), LIMIT)
        first.close()
        asked(second := beats.make(beat_schedule=REPORT), answer.result)
    assert beats.sent == [(second, "report")]
