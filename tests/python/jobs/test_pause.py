"""`pause_job` and `resume_job`: in both kinds of election, APScheduler and Celery beat."""

from datetime import UTC, datetime, timedelta

import pytest
from apscheduler import events
from beats import crash, records, settle, tick_until
from conftest import LASTING, eventually
from test_apscheduler_ledger import EVERY_STEP, leading, member, nothing, stores  # noqa: F401
from test_celery_ledger import HOUR, beats  # noqa: F401

from interrex import Election, InterrexError, Ran, aio


def never(run):
    pytest.fail(f"tick {run.tick} was run")


def test_a_standby_pauses_a_job_until_a_time(name):
    with (
        Election(name, url="memory:", **LASTING) as leader,
        Election(name, url="memory:", candidate=False, **LASTING) as other,
    ):
        leader.run_once("report", 1, nothing)
        end = datetime.now(UTC).replace(microsecond=0) + HOUR
        other.pause_job("report", until=end)
        assert leader.run_once("report", 2, never) is None
        (record,) = leader.jobs()
        assert (record.paused, record.paused_until) == (True, end.timestamp() * 1000)
        other.pause_job("report", until=end.timestamp() * 1000)  # a float
        for bad, kind in ((60, ValueError), (end - 2 * HOUR, ValueError), ("1h", TypeError)):
            with pytest.raises(kind, match="future"):
                other.pause_job("report", until=bad)
        with pytest.raises(InterrexError, match='no job is named "export"'):
            other.pause_job("export")
        other.resume_job("report")
        assert leader.run_once("report", 3, lambda run: run.tick) == Ran(3)


async def test_a_pause_in_asyncio(name):
    async def tick_of(run):
        return run.tick

    async with aio.Election(name, url="memory:", **LASTING) as election:
        await election.run_once("report", 1, tick_of)
        await election.pause_job("report")
        assert await election.run_once("report", 2, never) is None
        await election.resume_job("report")
        assert await election.run_once("report", 2, never) is None
        assert await election.run_once("report", 3, tick_of) == Ran(3)


@stores
def test_apscheduler_keeps_a_pause_through_a_handover(member, shared, caplog):  # noqa: F811
    first, second = leading(member(shared)), member(shared)
    for each in (first,) if shared else (first, second):
        each.scheduler.add_job(nothing, id="job", **EVERY_STEP)
    first.runs()

    def skips_a_tick(one):
        since = datetime.now(UTC).timestamp() * 1000
        eventually(lambda: (one.records()["apscheduler:job"].skipped_tick or 0) > since)

    second.election.pause_job("apscheduler:job")
    began = datetime.now(UTC)
    skips_a_tick(first)
    first.election.stop()
    skips_a_tick(leading(second))
    ended = datetime.now(UTC)
    second.election.resume_job("apscheduler:job")
    second.runs(2)
    assert [time for time in first.times() + second.times() if began < time < ended] == []
    assert (
        first.heard(events.EVENT_JOB_MAX_INSTANCES) + second.heard(events.EVENT_JOB_MAX_INSTANCES)
        == []
    )
    assert "missed" not in caplog.text


def test_a_paused_entry_is_not_sent_and_holds_up_no_other(beats, caplog):  # noqa: F811
    often = timedelta(seconds=0.05)
    schedule = {each: {"task": each, "schedule": often} for each in ("paused", "other")}
    first = beats.lead(beat_schedule=schedule)
    tick_until(first, lambda: "paused" in beats.tasks())
    first._election.pause_job("paused")
    beats.sent.clear()
    tick_until(first, lambda: beats.tasks().count("other") >= 3)
    crash(first)
    settle(second := beats.lead(beat_schedule={"other": {"task": "other", "schedule": HOUR}}))
    crash(second)
    third = beats.lead(beat_schedule=schedule)
    tick_until(third, lambda: beats.tasks().count("other") >= 6)
    assert set(beats.tasks()) == {"other"}
    third._election.resume_job("paused")
    tick_until(third, lambda: "paused" in beats.tasks())
    assert "paused missed" not in caplog.text


@pytest.mark.parametrize("is_seen", [True, False], ids=["a-beat-ran", "none-ran"])
def test_an_entry_that_fell_due_in_a_pause_is_not_sent_after_it(beats, is_seen):  # noqa: F811
    schedule = {"report": {"task": "report", "schedule": HOUR}}
    settle(beat := beats.lead(-1.5 * HOUR, beat_schedule=schedule))
    eventually(lambda: records(beat))
    beat._election.pause_job("report")
    if is_seen:
        crash(beat)
        settle(beat := beats.lead(beat_schedule=schedule))
        assert records(beat)["report"].skipped_tick
    beat._election.resume_job("report")
    crash(beat)
    settle(beats.lead(beat_schedule=schedule))
    assert beats.sent == []
