"""What APScheduler's default `misfire_grace_time` of one second means behind the gate."""

from datetime import UTC, timedelta

import pytest
from apscheduler import events
from apscheduler.triggers.cron import CronTrigger
from conftest import LASTING, eventually
from test_apscheduler_fallback import reported, serving
from test_apscheduler_ledger import leading, let_pass, member, nobody_working, nothing, soon, stores
from test_apscheduler_options import results

from interrex import Election, current
from interrex._apscheduler.ticks import to_ms
from interrex._apscheduler.triggers import text_of
from interrex._jobs.once import Once
from interrex._once import Mode

__all__ = ["member", "reported", "serving"]


def ago(seconds):
    return soon().replace(microsecond=0) - timedelta(seconds=seconds)


def fate(one):
    eventually(lambda: one.times() or one.times(events.EVENT_JOB_MISSED))
    return "run" if one.times() else "missed"


@stores
def test_a_run_that_waits_for_a_leader_starts(member, name, shared):
    one = leading(member(shared, misfire_grace_time=1))
    with nobody_working(name, one):
        one.scheduler.add_job(nothing, "cron", year=2120, next_run_time=ago(0), id="a")
        let_pass(15)
    assert fate(one) == "run"
    assert one.scheduler.get_job("a").misfire_grace_time == 1


@pytest.mark.parametrize(
    ("grace", "late", "local", "expected"),
    [
        (1, 30, False, "run"),
        (1, 70, False, "missed"),
        (2, 5, False, "missed"),
        (1, 5, True, "missed"),
    ],
)
def test_only_the_default_of_a_gated_job_counts_as_a_minute(member, grace, late, local, expected):
    one = leading(member(gated={"local": local}, misfire_grace_time=grace))
    one.scheduler.add_job(nothing, "cron", year=2120, next_run_time=ago(late), id="a")
    assert fate(one) == expected


@pytest.mark.parametrize("coalesce", [False, True])
def test_a_restart_makes_up_the_latest_run_of_the_last_minute(member, name, shared_redis, coalesce):
    jobs = {"default": (1, 10), "longer": (600, 10), "strict": (2, 10), "old": (None, 70)}
    missed = {job: ago(late) for job, (_, late) in jobs.items()}
    triggers = {
        job: CronTrigger(minute=time.minute, second=time.second, timezone=UTC)
        for job, time in missed.items()
    }
    with Election(name, url=shared_redis.url, **LASTING) as former:
        eventually(former.is_leader)
        for job, trigger in triggers.items():
            rest = {"mode": Mode.ANNOUNCE, "next": to_ms(missed[job]), "schedule": text_of(trigger)}
            Once(f"apscheduler:{job}", to_ms(ago(600)), **rest).send(former._life)
        eventually(lambda: len(former.jobs()) == len(jobs))
    for expected in (["default", "longer"], []):
        one = member(election=Election(name, url=shared_redis.url, **LASTING), coalesce=coalesce)
        for job, (grace, _) in jobs.items():
            one.scheduler.add_job(str, triggers[job], [job], id=job, misfire_grace_time=grace)
        leading(one)
        eventually(lambda one=one, expected=expected: sorted(results(one)) == expected)
        let_pass(5)
        assert sorted(results(one)) == expected
        one.election.stop()


def test_a_one_off_that_the_leader_lacks_neither_waits_a_minute_nor_runs_twice(serving):
    leader, standby = leading(serving()), serving()
    job = {"run_date": soon(5), "id": "mail", "misfire_grace_time": 1}
    standby.scheduler.add_job(current, "date", **job)
    eventually(lambda: results(standby) == [None])
    assert soon() < job["run_date"] + timedelta(seconds=30)
    leader.scheduler.add_job(current, "date", **job)
    assert fate(leader) == "missed"
