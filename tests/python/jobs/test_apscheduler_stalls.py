"""A gated job goes on after a late run, and after its scheduler was replaced or paused."""

import threading
from datetime import UTC, timedelta

from apscheduler import events
from apscheduler.jobstores.redis import RedisJobStore
from apscheduler.schedulers.background import BackgroundScheduler
from conftest import LASTING, LIMIT, eventually
from test_apscheduler_ledger import EVERY_STEP, leading, let_pass, member, nothing, soon, stores

from interrex import Election
from interrex._apscheduler.schedule import Schedule
from interrex.apscheduler import gate

__all__ = ["member"]


@stores
def test_a_late_run_with_attempts_starts(member, shared):
    one = leading(member(shared, gated={"attempts": 3}, misfire_grace_time=1))
    due = soon().replace(microsecond=0) - timedelta(minutes=30)
    one.scheduler.add_job(nothing, "interval", hours=1, next_run_time=due, id="a")
    eventually(lambda: one.times() or one.heard(events.EVENT_JOB_MISSED))
    assert one.times() == [due]


def test_a_replaced_scheduler_leaves_the_jobs_of_its_successor(member, monkeypatch):
    left, new = [], leading(member())
    monkeypatch.setattr(Schedule, "leave", lambda schedule: left.insert(0, schedule))
    old = gate(BackgroundScheduler(timezone=UTC), new.election)
    for job_id in ("both", "old"):
        old.add_job(nothing, "cron", year=2120, id=job_id)
    old.start()
    eventually(lambda: len(new.records()) == 2)
    old.shutdown()
    for job_id in ("both", "new"):
        new.scheduler.add_job(nothing, "cron", year=2120, id=job_id)
    eventually(lambda: len(new.records()) == 3)
    left[0].withdraw_all()
    eventually(lambda: not new.records()["apscheduler:old"].schedule)
    let_pass(2)
    assert new.records()["apscheduler:both"].schedule


def test_a_shutdown_withdraws_the_request_for_a_stored_job(name, own_redis):
    with Election(name, url="memory:", **LASTING) as election:
        shared = {"default": RedisJobStore(port=own_redis.port)}
        scheduler = gate(BackgroundScheduler(timezone=UTC, jobstores=shared), election, retry=True)
        with election.lock("apscheduler:a"):
            scheduler.add_job(nothing, id="a", max_instances=3, **EVERY_STEP)
            scheduler.start()
            eventually(election.jobs)
            let_pass(20)
            scheduler.shutdown()
        let_pass(5)
        assert election.jobs()[0].outcome == "none"


def test_a_pause_names_the_runs_that_it_drops(member, caplog):
    one, finish = leading(member(gated={"retry": True}, max_instances=3)), threading.Event()
    one.scheduler.add_job(finish.wait, args=[LIMIT], id="a", **EVERY_STEP)
    eventually(lambda: one.heard(events.EVENT_JOB_SUBMITTED))
    let_pass(10)
    one.scheduler.pause()
    eventually(lambda: "the scheduler was paused while it waited" in caplog.text)
    finish.set()
