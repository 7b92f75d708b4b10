"""APScheduler and the job ledger: failovers, and what the scheduler's own options mean."""

import asyncio
import contextlib
import itertools
import operator
import threading
import uuid
from datetime import UTC, datetime, timedelta

import pytest
from apscheduler import events
from apscheduler.jobstores.redis import RedisJobStore
from apscheduler.schedulers.asyncio import AsyncIOScheduler
from apscheduler.schedulers.background import BackgroundScheduler
from apscheduler.triggers.cron import CronTrigger
from conftest import LASTING, LIMIT, eventually, refused

from interrex import Election, aio, apscheduler, current
from interrex._apscheduler import schedule as _aps_schedule
from interrex._apscheduler import ticks as _aps_ticks
from interrex._jobs.once import Once
from interrex._once import Mode
from interrex.apscheduler import gate
from interrex.testing import TestElection

STEP = timedelta(seconds=0.1)
START = datetime(2020, 1, 1, tzinfo=UTC)
EVERY_STEP = {"trigger": "interval", "seconds": STEP.total_seconds(), "start_date": START}
EACH_TIME = {"misfire_grace_time": int(LIMIT), "coalesce": False, "max_instances": 1000}
stores = pytest.mark.parametrize("shared", [False, True], ids=["memory", "shared"])
GATES = {}
BRIEF = {"heartbeat": 0.05, "timeout": 0.5}


def nothing(*_):
    pass


async def nothing_awaited():
    await asyncio.sleep(0)


def wait_for(key):
    assert GATES[key].wait(LIMIT)


class Member:
    """A gated scheduler, its election, and the events of its jobs."""

    def __init__(self, election, scheduler, do, **gated):
        self.election, self.scheduler, self.do = election, gate(scheduler, election, **gated), do
        self.events = []
        scheduler.add_listener(self.events.append)

    def heard(self, code):
        return [event for event in list(self.events) if event.code == code]

    def times(self, code=events.EVENT_JOB_EXECUTED):
        return sorted(event.scheduled_run_time for event in self.heard(code))

    def runs(self, count=1):
        """Waits for so many more."""
        before = len(self.times())
        eventually(lambda: len(self.times()) >= before + count)

    def records(self):
        return {record.job: record for record in self.do(self.election.jobs)}


@pytest.fixture
def member(name, request, elsewhere, monkeypatch):
    monkeypatch.setattr(apscheduler, "_LOOK_UP", STEP / 2)

    def on_loop(call):
        async def there():
            result = call()
            return await result if asyncio.iscoroutine(result) else result

        return elsewhere(there())

    def make(
        shared=False,
        scheduler=BackgroundScheduler,
        kind=Election,
        election=None,
        gated=None,
        **defaults,
    ):
        options = {"job_defaults": {**EACH_TIME, **defaults}, "timezone": UTC}
        if shared:
            keys = {"jobs_key": f"{name}.jobs", "run_times_key": f"{name}.times"}
            port = request.getfixturevalue("shared_redis").port
            options["jobstores"] = {"default": RedisJobStore(port=port, **keys)}
        election = election or kind(name, url="memory:", drain_limit=LIMIT, **LASTING)
        # A blocking call on the loop would wait for the coroutines that it keeps from running.
        do = on_loop if kind is aio.Election else operator.call
        made = Member(election, scheduler(**options), do, **gated or {})
        do(election.start)
        on_loop(made.scheduler.start)
        stack.callback(on_loop, made.scheduler.shutdown)
        stack.callback(do, election.stop)
        return made

    with contextlib.ExitStack() as stack:
        yield make


def leading(one):
    eventually(one.election.is_leader)
    one.records()  # the ledger is open
    return one


def soon(steps=0):
    return datetime.now(UTC) + steps * STEP


def let_pass(steps):
    end = soon(steps)
    eventually(lambda: soon() > end)


@contextlib.contextmanager
def nobody_working(name, leader):
    """Hands over to a member that holds the ledger and has no scheduler, and then stops it."""
    with Election(name, url="memory:", **LASTING) as idle:
        idle.jobs()
        eventually(lambda: len(leader.election.members()) == 2)
        leader.election.transfer(idle.id)
        idle.run_once("marker", 1, nothing)
        eventually(lambda: "marker" in {record.job for record in leader.election.jobs()})
        yield


def is_unbroken(times):
    return {later - earlier for earlier, later in itertools.pairwise(sorted(times))} == {STEP}


@stores
@pytest.mark.parametrize("scheduler", [BackgroundScheduler, AsyncIOScheduler])
@pytest.mark.parametrize("kind", [Election, aio.Election], ids=["threads", "aio"])
def test_handovers_lose_and_double_nothing(member, shared, scheduler, kind):
    first = leading(member(shared, scheduler, kind))
    second = member(shared, scheduler, kind)
    second.records()
    work = nothing_awaited if scheduler is AsyncIOScheduler else nothing
    for one in [second] if shared else [second, first]:
        one.scheduler.add_job(work, id="report", **EVERY_STEP)
    first.runs(2)
    assert second.heard(events.EVENT_JOB_SUBMITTED) == []
    for old, new in ((first, second), (second, first)):
        eventually(lambda old=old: len(old.election.members()) == 2)
        old.do(lambda old=old, new=new: old.election.transfer(new.election.id))
        new.runs(2)
    first.scheduler.pause()
    for one in (first, second):
        eventually(lambda one=one: len(one.heard(events.EVENT_JOB_SUBMITTED)) == len(one.times()))
    assert is_unbroken(first.times() + second.times())


@stores
@pytest.mark.parametrize("coalesce", [False, True])
def test_run_times_that_pile_up(member, name, shared, coalesce, caplog):
    one = leading(member(shared, coalesce=coalesce))
    one.scheduler.add_job(nothing, id="report", **EVERY_STEP)
    one.runs()
    with nobody_working(name, one):
        begun = soon()
        let_pass(5)
        ended = soon()
    eventually(lambda: one.times()[-1] > ended)
    piled_up = [time for time in one.times() if begun < time <= ended]
    if coalesce:
        assert len(piled_up) <= 2  # the last, and one that the scheduler had yet to look at
        eventually(lambda: "was missed" in caplog.text)
    else:
        assert len(piled_up) >= 5
        assert is_unbroken(piled_up)


@stores
def test_a_run_that_a_failover_delays_can_misfire(member, name, shared):
    one = leading(member(shared, misfire_grace_time=2))
    with nobody_working(name, one):
        one.scheduler.add_job(nothing, "date", run_date=(due := soon(-18)), id="report")
        let_pass(3)
    eventually(lambda: one.times(events.EVENT_JOB_MISSED) == [due])
    eventually(lambda: one.records()["apscheduler:report"].outcome == "failed")
    assert "misfire_grace_time" in one.records()["apscheduler:report"].last_failure.message
    assert one.times() == []


def test_a_standby_that_is_early_in_the_interval_does_not_misfire(member, name):
    one = leading(member(misfire_grace_time=2))
    with nobody_working(name, one):
        own_start = {"start_date": START.replace(microsecond=1), "next_run_time": soon(-30)}
        job = one.scheduler.add_job(nothing, "interval", weeks=1000, **own_start)
        eventually(lambda: one.scheduler.get_job(job.id).next_run_time > soon())
    eventually(one.times)


@stores
@pytest.mark.parametrize(("most", "coalesce"), [(1, True), (1, False), (2, False)])
def test_max_instances_skips_run_times(member, shared, most, coalesce, caplog):
    one = leading(member(shared, max_instances=most, coalesce=coalesce))
    GATES[key := uuid.uuid4().hex] = threading.Event()
    # One at a time: a slow start would be a backlog, behind which run times wait instead.
    job = one.scheduler.add_job(wait_for, "interval", args=[key], id="report", hours=1)
    for count in range(1, most + 1):
        job.modify(next_run_time=soon())
        eventually(lambda count=count: len(one.heard(events.EVENT_JOB_SUBMITTED)) == count)
    job.reschedule(**EVERY_STEP)
    eventually(lambda: len(one.heard(events.EVENT_JOB_MAX_INSTANCES)) >= 2)
    assert len(one.heard(events.EVENT_JOB_SUBMITTED)) == most
    record = one.records()["apscheduler:report"]
    assert (record.outcome, record.skips >= 2) == ("running", True)
    GATES[key].set()
    one.runs(most + 1)
    assert coalesce or "was missed" not in caplog.text  # a busy machine makes it coalesce
    skipped = one.heard(events.EVENT_JOB_MAX_INSTANCES)
    assert not {event.scheduled_run_times[0] for event in skipped} & set(one.times())


def test_a_handover_during_a_backlog_leaves_the_rest_in_the_store(member):
    first, second = leading(member(True, max_instances=1)), member(True, max_instances=1)
    GATES[key := uuid.uuid4().hex] = threading.Event()
    backlog = [START + count * STEP for count in range(4)]
    times = {"next_run_time": START, "end_date": backlog[-1], "misfire_grace_time": None}
    first.scheduler.add_job(wait_for, args=[key], id="report", **EVERY_STEP, **times)
    eventually(lambda: first.heard(events.EVENT_JOB_SUBMITTED))
    first.election._handle.resign()
    eventually(lambda: first.election.role == "draining")
    GATES[key].set()
    eventually(lambda: (first.times(), second.times()) == (backlog[:1], backlog[1:]))


@stores
def test_an_announcement_does_not_report_a_backlog_as_missed(member, shared, monkeypatch, caplog):
    one, reads = leading(member(shared, max_instances=1)), []
    GATES[key := uuid.uuid4().hex] = threading.Event()
    start = soon().replace(microsecond=0) - timedelta(hours=2.5)
    times = {"start_date": start, "next_run_time": start, "misfire_grace_time": None}
    one.scheduler.add_job(wait_for, "interval", args=[key], id="report", hours=1, **times)
    eventually(lambda: one.heard(events.EVENT_JOB_SUBMITTED))
    # The ledger as it looks until the first run's record is confirmed.
    monkeypatch.setattr(_aps_schedule, "records", lambda life: reads.append(life) or [])
    one.scheduler.add_jobstore("memory", "other")  # announces every job again
    eventually(lambda: reads)
    let_pass(2)
    assert one.records()["apscheduler:report"].next == _aps_ticks.to_ms(start + timedelta(hours=1))
    GATES[key].set()
    eventually(lambda: one.times() == [start + timedelta(hours=count) for count in range(3)])
    assert "was missed" not in caplog.text


def test_a_run_keeps_its_time_when_a_deposed_leader_rewinds_the_store(member):
    one = leading(member(True, max_instances=1))
    store = one.scheduler._lookup_jobstore("default")
    backlog = [START + count * STEP for count in range(3)]
    answered, rewinds = store.get_due_jobs, {backlog[1]: START}

    def rewinding(now):
        jobs = answered(now)
        for job in jobs:
            job.next_run_time = rewinds.pop(job.next_run_time, job.next_run_time)
        return jobs

    store.get_due_jobs = rewinding
    times = {"next_run_time": START, "end_date": backlog[-1], "misfire_grace_time": None}
    one.scheduler.add_job(nothing, id="report", **EVERY_STEP, **times)
    eventually(lambda: backlog[-1] in one.times())
    assert one.times() == backlog


@pytest.mark.parametrize(("has_run", "coalesce"), [(False, False), (True, False), (True, True)])
def test_no_time_is_lost_when_a_deposed_leader_advances_the_store(member, has_run, coalesce):
    one = leading(member(True, coalesce=coalesce))
    store, last = one.scheduler._lookup_jobstore("default"), START + STEP
    answered = store.get_due_jobs
    if has_run:
        one.election.run_once("apscheduler:report", _aps_ticks.to_ms(START), nothing)

    def advancing(now):
        jobs = answered(now)
        for job in jobs:
            job.next_run_time = job.trigger.end_date = last
        return jobs

    store.get_due_jobs = advancing
    times = {"next_run_time": START, "end_date": START, "misfire_grace_time": None}
    one.scheduler.add_job(nothing, id="report", **EVERY_STEP, **times)
    expected = [last] if has_run else [START, last]
    eventually(lambda: one.times() == expected)


@stores
def test_a_slow_job_builds_no_backlog_after_a_failover(member, name, shared):
    one = leading(member(shared, max_instances=1))
    with nobody_working(name, one):
        one.scheduler.add_job("time:sleep", args=[0.15], **EVERY_STEP)
        let_pass(2)
    eventually(lambda: one.heard(events.EVENT_JOB_MAX_INSTANCES))


def run_until(ends):
    eventually(lambda: soon() > ends.get(current().tick, START))


@stores
def test_catching_up_includes_the_run_times_that_fall_due_meanwhile(member, shared):
    one, period = leading(member(shared, max_instances=1)), timedelta(seconds=2)
    last = START + (soon() - START) // period * period
    times = [last + count * period for count in range(-2, 3)]
    # The fourth falls due behind the backlog, and the fifth during the fourth's delayed run.
    ends = {_aps_ticks.to_ms(times[run]): times[due] + 3 * STEP for run, due in [(1, 3), (3, 4)]}
    schedule = {"start_date": START, "next_run_time": times[0], "end_date": times[-1]}
    one.scheduler.add_job(run_until, "interval", [ends], seconds=period.seconds, **schedule)
    eventually(lambda: times[-1] in one.times() or one.heard(events.EVENT_JOB_MAX_INSTANCES))
    assert one.times() == times


@stores
def test_a_paused_standby_runs_nothing_when_it_is_elected(member, name, shared):
    one = leading(member(shared))
    with nobody_working(name, one):
        one.scheduler.add_job(nothing, id="report", **EVERY_STEP)
        let_pass(2)
        one.scheduler.pause()
        eventually(lambda: one.election.is_leader() or not one.election._conversation.requests)
    leading(one)
    let_pass(2)
    assert one.heard(events.EVENT_JOB_SUBMITTED) == []
    one.scheduler.resume()
    one.runs()


@stores
def test_results_and_errors_reach_the_listeners_and_the_ledger(member, shared):
    one = leading(member(shared))
    one.scheduler.add_job("builtins:int", args=["7"], id="good")
    one.scheduler.add_job("builtins:int", args=["seven"], id="bad\n")
    eventually(lambda: one.times() and one.times(events.EVENT_JOB_ERROR))
    assert one.heard(events.EVENT_JOB_EXECUTED)[0].retval == 7
    assert isinstance(one.heard(events.EVENT_JOB_ERROR)[0].exception, ValueError)
    eventually(lambda: {record.outcome for record in one.records().values()} == {"done", "failed"})


def test_a_job_that_is_run_early_is_not_taken_for_its_last_run(member):
    one = leading(member())
    job = one.scheduler.add_job(nothing, "interval", weeks=1000)
    for count in (1, 2, 3):
        job.modify(next_run_time=soon())
        eventually(lambda count=count: len(one.times()) == count)


def request_of(ticks, time, trigger, *args, **fields):
    job = BackgroundScheduler().add_job(nothing, trigger, args, **EACH_TIME, **fields)
    return ticks.request(job, time, shared=False)[0]


def test_members_agree_on_a_tick_whatever_their_jitter():
    trigger = CronTrigger(minute="*", jitter=50, timezone="Europe/Berlin")
    for delays in ((49, 61), (1, 109), (0, 60)):
        ticks, times = _aps_ticks.Ticks(), [START + timedelta(seconds=each) for each in delays]
        requests = [request_of(ticks, time, trigger, id="report") for time in times]
        minutes = [
            ((once.tick - _aps_ticks.to_ms(START)) / 60_000, once.window) for once in requests
        ]
        assert minutes == [(0, 0), (1, 0)]


def test_an_interval_with_jitter_runs_each_time_and_only_on_the_leader(member):
    first, second = leading(member()), member()
    for one in (first, second):
        one.scheduler.add_job(nothing, **EVERY_STEP, jitter=0.05)
    first.runs(4)
    times = first.times()
    assert all(STEP <= later - at < 2 * STEP for at, later in itertools.pairwise(times))
    assert second.times() == []


def test_members_agree_on_the_names_of_jobs_without_an_id():
    def names(*arguments):
        ticks = _aps_ticks.Ticks()
        return {each: request_of(ticks, START, "cron", each, object()).job for each in arguments}

    assert names("secret", "other") == names("other", "secret")
    assert len(set(names("secret", "other").values())) == 2
    assert "secret" not in names("secret")["secret"]


@stores
def test_the_records_of_finished_jobs_are_swept(member, shared, monkeypatch):
    one = leading(member(shared))
    one.election.run_once("the application's own", 1, nothing)
    one.scheduler.add_job(nothing)
    one.scheduler.add_job(nothing, "interval", hours=1, jitter=1, next_run_time=soon(), id="kept")
    eventually(lambda: len(one.times()) == 2 and len(one.records()) == 3)
    monkeypatch.setattr(apscheduler, "_SWEEP", STEP)
    monkeypatch.setattr(apscheduler, "_KEEP_MS", 0)
    eventually(lambda: one.records().keys() == {"the application's own", "apscheduler:kept"})


def test_an_error_of_the_store_does_not_end_the_scheduler(member, caplog):
    one = leading(member(shared=True))
    store = one.scheduler._jobstores["default"]
    store.update_job = lambda job: 1 / 0
    one.scheduler.add_job(nothing, id="report", **EVERY_STEP)
    eventually(lambda: "ZeroDivisionError" in caplog.text)
    del store.update_job
    one.runs(3)
    assert is_unbroken(one.times()[:3])


def test_failing_jobs_are_problems_beside_a_foreign_ledger(member, name, monkeypatch):
    monkeypatch.setattr(apscheduler, "_SWEEP", STEP)
    with Election(f"{name}.cron", url="memory:", **LASTING) as other:
        eventually(other.is_leader)
        other.publish({"mine": 1})
        other.set_eligible(False)
        one = member()
        for job in ("repaired", "removed"):
            one.scheduler.add_job(operator.truediv, args=(1, 0), id=job, **EVERY_STEP)

        def failing():
            return [it for it in one.election.problems() if it.kind == "work-failing"]

        eventually(lambda: len(failing()) == 2)
        one.scheduler.modify_job("repaired", args=(1, 1))
        one.scheduler.remove_job("removed")
        eventually(lambda: not failing(), 45 + LIMIT)  # a problem clears late


def test_a_backend_without_a_ledger_is_refused(name):
    election = Election(name, url="redis+quorum://127.0.0.1:1,127.0.0.1:2,127.0.0.1:3")
    refused("UNSUPPORTED", lambda: gate(BackgroundScheduler(), election), "job ledger")


@pytest.mark.parametrize("jitter", [None, 1])
def test_a_run_that_a_deploy_has_moved_into_the_past_is_reported(member, jitter, caplog):
    def every_8_s(offset):
        start = began + timedelta(seconds=offset)
        seconds = ",".join(str((start.second + 8 * count) % 60) for count in range(3))
        return {"trigger": "cron", "second": seconds, "id": "report", "jitter": jitter}

    old, new = leading(member()), member()
    began = datetime.now(UTC) + timedelta(seconds=1)
    old.scheduler.add_job(nothing, **every_8_s(0))
    old.runs()
    eventually(lambda: datetime.now(UTC) > began + timedelta(seconds=5.5))
    old.election.stop()
    new.scheduler.add_job(nothing, **every_8_s(5))
    new.runs()
    assert "was missed" in caplog.text
    assert new.records()["apscheduler:report"].misses == (0 if jitter else 1)


def test_a_test_election_decides_whether_jobs_run(member):
    one = member(election=TestElection())
    one.scheduler.add_job(nothing, **EVERY_STEP)
    let_pass(2)
    assert one.times() == []
    one.election.elect()
    one.runs(2)
    one.election.depose()
    deposed = soon()
    let_pass(2)
    assert one.times()[-1] < deposed


def own_tick():
    return current().tick, current().attempt, current().leadership.check()


async def own_tick_awaited():
    return own_tick()


@pytest.mark.parametrize("kind", [Election, aio.Election], ids=["threads", "aio"])
@pytest.mark.parametrize("work", [own_tick, own_tick_awaited])
def test_a_job_knows_its_tick(member, kind, work):
    one = leading(member(scheduler=AsyncIOScheduler, kind=kind))
    one.scheduler.add_job(work, "date", run_date=START, misfire_grace_time=None)
    eventually(one.times)
    assert one.heard(events.EVENT_JOB_EXECUTED)[0].retval == (_aps_ticks.to_ms(START), 1, True)


@pytest.mark.parametrize("kind", [Election, aio.Election], ids=["threads", "aio"])
def test_a_job_knows_its_name_in_the_ledger(member, kind):
    one = leading(member(scheduler=AsyncIOScheduler, kind=kind))
    when = {"run_date": START, "misfire_grace_time": None}
    one.scheduler.add_job(lambda: current().job, "date", id="report", **when)
    eventually(one.times)
    assert one.heard(events.EVENT_JOB_EXECUTED)[0].retval == "apscheduler:report"


@stores
def test_a_job_is_listed_before_its_first_run_until_it_is_paused(member, shared):
    def listed():
        return [(each.tick, each.next) for each in one.records().values()]

    one, due = leading(member(shared)), START.replace(year=2120)
    job = one.scheduler.add_job(nothing, "cron", year=2120, id="report")
    for change in (job.pause, one.scheduler.pause, job.remove):
        eventually(lambda: listed() == [(None, _aps_ticks.to_ms(due))])
        change()
        eventually(lambda: listed() == [(None, None)])
        one.scheduler.resume()
        if change != job.remove:
            job.resume()


@stores
@pytest.mark.parametrize("trigger", [EVERY_STEP, {}], ids=["interval", "once"])
def test_a_leader_without_a_scheduler_hands_over(member, name, shared, trigger):
    with Election(name, url="memory:", **BRIEF) as api:
        eventually(api.is_leader)
        one = member(shared, election=Election(name, url="memory:", **BRIEF))
        one.scheduler.add_job(nothing, id="report", **trigger)
        eventually(one.times)
        if trigger:
            one.runs(20)
            eventually(lambda: is_unbroken(one.times()))


@pytest.mark.parametrize("change", ["remove_all_jobs", "pause", "shutdown"])
def test_a_leader_that_gives_up_a_job_hands_over(name, member, change, monkeypatch):
    monkeypatch.setattr(_aps_schedule, "_EXIT_WITHIN_S", 0.0)
    first = leading(member(election=Election(name, url="memory:", **BRIEF)))
    second = member(election=Election(name, url="memory:", **BRIEF))
    for one in (first, second):
        one.scheduler.add_job(nothing, id="report", **EVERY_STEP)
    first.runs()
    getattr(first.scheduler, change)()
    second.runs(2)
    eventually(lambda: is_unbroken(first.times() + second.times()))
    if change == "shutdown":
        first.scheduler.start()  # for the fixture


def test_different_jobs_take_turns(member, name):
    first = leading(member(election=Election(name, url="memory:", **BRIEF)))
    second = member(election=Election(name, url="memory:", **BRIEF))
    first.scheduler.add_job(nothing, "cron", year=2120, id="import")
    eventually(lambda: first.election.jobs())
    second.scheduler.add_job(nothing, id="export", **EVERY_STEP)
    eventually(second.times)
    assert [it.election.job_conflict for it in (first, second)] == [None, None]


def test_different_jobs_with_one_schedule_are_a_conflict(member, name):
    first = leading(member(election=Election(name, url="memory:", **BRIEF)))
    second, term = member(election=Election(name, url="memory:", **BRIEF)), first.election.term
    first.scheduler.add_job(nothing, "cron", year=2120, id="import")
    second.scheduler.add_job(nothing, "cron", year=2120, id="renamed")
    job = second.scheduler.add_job(nothing, id="export", **EVERY_STEP)
    eventually(lambda: first.election.job_conflict and second.election.job_conflict)
    job.remove()
    eventually(lambda: not first.election.job_conflict and not second.election.job_conflict)
    assert (first.election.term, second.times()) == (term, [])


def test_a_standby_deletes_no_job_that_it_cannot_restore(member, name, shared_redis):
    with Election(name, url="memory:", **LASTING) as api:
        eventually(api.is_leader)
        one = member(shared=True)
        shared_redis.call("HSET", f"{name}.jobs", "newer", "unreadable")
        shared_redis.call("ZADD", f"{name}.times", "1", "newer")
        one.scheduler.add_job(nothing, id="report", next_run_time=START)
        eventually(lambda: one.election._conversation.requests)
        let_pass(3)
        assert shared_redis.call("HEXISTS", f"{name}.jobs", "newer") == ":1"


@stores
def test_a_successor_skips_while_the_former_leader_runs_the_job(member, name, shared, caplog):
    brief_drain = Election(name, url="memory:", drain_limit=0.05, **LASTING)
    first = leading(member(shared, election=brief_drain, max_instances=1))
    second = member(shared, max_instances=1)
    GATES[key := uuid.uuid4().hex] = threading.Event()
    # The leader comes first, or it would miss a tick that falls between the two.
    for one in [first] if shared else [first, second]:
        one.scheduler.add_job(wait_for, args=[key], id="report", **EVERY_STEP)
    eventually(lambda: first.heard(events.EVENT_JOB_SUBMITTED))
    first.election.resign()
    eventually(lambda: len(second.heard(events.EVENT_JOB_MAX_INSTANCES)) >= 2)
    assert second.heard(events.EVENT_JOB_SUBMITTED) == []
    GATES[key].set()
    second.runs(2)
    assert "no leader was there" not in caplog.text


@pytest.mark.parametrize("jitter", [None, 1])
def test_an_interval_counts_from_the_ledger_and_not_from_each_start(member, name, jitter):
    """A process that started 59 minutes 59 seconds ago has gone, without a run."""
    hour, first = timedelta(hours=1), Election(name, url="memory:", **LASTING)
    first.start()
    eventually(first.is_leader)
    due, schedule = _aps_ticks.to_ms(soon(10)), "interval[1:00:00]"
    announced = {"mode": Mode.ANNOUNCE, "next": 0 if jitter else due, "schedule": schedule}
    Once("apscheduler:report", due - 3_600_000, **announced).send(first._life)
    eventually(first.jobs)
    second = member()
    second.scheduler.add_job(nothing, "interval", hours=1, jitter=jitter, id="report")
    first.stop()
    eventually(second.times)
    assert [_aps_ticks.to_ms(time) for time in second.times()] == [due]
    third, ran = member(), second.times()[0]
    job = third.scheduler.add_job(nothing, "interval", hours=1, jitter=jitter, id="report")
    eventually(lambda: job.next_run_time == ran + hour)
    assert third.times() == []


def test_an_interval_with_a_start_of_its_own_keeps_it(member):
    one, start = leading(member()), soon(1000).replace(microsecond=0)
    one.scheduler.add_job(nothing, "interval", hours=1, id="report", next_run_time=soon(500))
    eventually(one.records)
    other = member()
    job = other.scheduler.add_job(nothing, "interval", hours=1, id="report", start_date=start)
    other.records()
    let_pass(3)
    assert job.next_run_time == start


def test_a_scheduler_that_is_gated_twice_runs_each_time_once(member, name):
    def gated(**options):
        return gate(BackgroundScheduler(**options), election)

    election = Election(name, url="memory:", **LASTING)
    one = leading(member(scheduler=gated, election=election))
    one.scheduler.add_job(nothing, id="report", **EVERY_STEP)
    one.runs(4)
    eventually(lambda: is_unbroken(one.times()))


def test_a_scheduler_that_two_elections_gate_runs_while_both_lead(member, name):
    with Election(f"{name}-other", url="memory:", **LASTING) as other:
        eventually(other.is_leader)
        one = leading(member(scheduler=lambda **given: gate(BackgroundScheduler(**given), other)))
        one.scheduler.add_job(nothing, id="report", **EVERY_STEP)
        one.runs(4)
        eventually(lambda: is_unbroken(one.times()))
