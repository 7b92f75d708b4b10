"""One-off jobs that the leader lacks, `on_error`, and the checks of private members."""

import asyncio
from concurrent.futures import Executor
from datetime import timedelta

import pytest
from apscheduler import events
from apscheduler.jobstores.redis import RedisJobStore
from apscheduler.schedulers.asyncio import AsyncIOScheduler
from apscheduler.schedulers.background import BackgroundScheduler
from conftest import LASTING, eventually, refused
from test_apscheduler_ledger import STEP, leading, let_pass, member, soon
from test_apscheduler_options import results

from interrex import Election, InterrexError, aio, current
from interrex._apscheduler import fallback, policy
from interrex._interrex import now
from interrex.apscheduler import gate

__all__ = ["member"]


@pytest.fixture
def reported():
    return []


@pytest.fixture
def serving(member, name, reported, shared_redis, monkeypatch):
    """Makes members that are past their startup, and wait too long for a takeover."""
    monkeypatch.setattr(policy, "_STARTUP_S", 0)
    monkeypatch.setattr(policy, "_AT_ONCE_S", 0)

    def hook(error, work):
        reported.append((error.code, work.name))

    def make(kind=Election):
        options = {"links": "off", "heartbeat": 0.1, "timeout": 60, "on_error": hook}
        election = kind(name, url=shared_redis.url, **options)
        return member(kind=kind, election=election)

    return make


def end_grace(monkeypatch):
    monkeypatch.setattr(fallback, "now", lambda: now() + 30)
    monkeypatch.setattr(fallback, "_NEW_LEADER_S", 0)


def refuse(*_):
    raise InterrexError("this backend lacks that", "UNSUPPORTED")


def in_handler(server, call):
    """Makes a call as that module calls a handler: in a task of the request's own."""
    module = {"__name__": server}
    exec("async def handle(call): call()", module)
    asyncio.run(module["handle"](call))


def is_idle(one):
    runs = one.scheduler._process_jobs.func.__self__._runs
    return not one.scheduler.get_jobs() and not runs._queues


@pytest.mark.parametrize("kind", [Election, aio.Election], ids=["threads", "aio"])
def test_a_one_off_that_only_standbys_have_runs_once(serving, kind, monkeypatch, caplog):
    leader, standbys, due = leading(serving()), [serving(kind), serving(kind)], soon(1)
    for one in standbys:
        one.scheduler.add_job(current, "date", run_date=due)
    end_grace(monkeypatch)
    eventually(lambda: all(map(is_idle, standbys)) and any(map(results, standbys)))
    assert sorted(map(results, standbys)) == [[], [None]]
    assert leader.election.is_leader()
    assert "gate's local option" in caplog.text


@pytest.mark.parametrize("has_locks", [True, False])
def test_a_one_off_does_not_misfire_in_a_failover(serving, has_locks, monkeypatch):
    if not has_locks:
        monkeypatch.setattr(fallback, "Hold", refuse)
    monkeypatch.setattr(fallback, "_NEW_LEADER_S", 3600)
    leader, standby = leading(serving()), serving()
    job = standby.scheduler.add_job(lambda: current().attempt, "date", run_date=soon())
    eventually(lambda: not standby.scheduler.get_jobs())
    job.misfire_grace_time = 0.01  # only now, so that it was on time when it fell due
    let_pass(5)
    leader.election.stop()
    eventually(lambda: results(standby) == [1])


def test_only_the_leaders_own_run_time_counts_as_run(serving):
    leader, same, other = leading(serving()), serving(), serving()
    due = soon().replace(microsecond=500_000)
    leader.scheduler.add_job(str, "date", run_date=due)
    eventually(lambda: results(leader) and same.records() and other.records())
    same.scheduler.add_job(str, "date", run_date=due)
    other.scheduler.add_job(str, "date", run_date=due - timedelta(milliseconds=5))
    eventually(lambda: results(other) and is_idle(same))
    assert results(same) == []


def test_a_waiting_one_off_is_not_replaced_by_the_next_with_its_id(serving):
    leader, standby = leading(serving()), serving()
    for text in "ab":
        standby.scheduler.add_job(str, args=[text], id="mail", coalesce=True)
        eventually(lambda: not standby.scheduler.get_jobs())
    leader.election.stop()
    eventually(lambda: "b" in results(standby))
    eventually(lambda: sorted(results(standby)) == ["a", "b"])


@pytest.mark.parametrize(
    ("startup", "steps", "is_error"),
    [(3600, 1, False), (0, -1, True), (0, 0, False)],
    ids=["at start", "another time", "the same time"],
)
def test_a_one_off_that_is_taken_for_the_leaders_is_logged(
    serving, startup, steps, is_error, reported, monkeypatch, caplog
):
    caplog.set_level("INFO", "interrex")
    monkeypatch.setattr(policy, "_STARTUP_S", startup)
    monkeypatch.setattr(policy, "_JUST_NOW_S", 3600)
    leader, standby = leading(serving()), serving()
    due = soon(-10).replace(microsecond=500_000)
    leader.scheduler.add_job(str, "date", ["a"], run_date=due, id="mail")
    eventually(lambda: results(leader) and standby.records())
    standby.scheduler.add_job(str, "date", ["b"], run_date=due + steps * STEP, id="mail")
    eventually(lambda: "is not run in this process" in caplog.text)
    levels = [it.levelname for it in caplog.records if "local option" in it.getMessage()]
    assert (levels, results(standby)) == (["WARNING"], [])
    assert reported == [("SKIPPED", "apscheduler:mail")] * is_error


@pytest.mark.parametrize("server", ["aiohttp.web_protocol", "tornado.web"])
@pytest.mark.parametrize(("job_id", "fraction"), [("mail", 500_000), (None, 0)])
def test_equal_jobs_of_two_requests_both_run(serving, server, job_id, fraction, monkeypatch):
    monkeypatch.setattr(policy, "_STARTUP_S", 3600)
    monkeypatch.setattr(policy, "_JUST_NOW_S", 3600)
    leader, standby = leading(serving()), serving()
    job = {"run_date": soon(-10).replace(microsecond=fraction), "id": job_id}
    in_handler(server, lambda: leader.scheduler.add_job(current, "date", **job))
    if job_id:  # each request has read its own clock
        job["run_date"] += timedelta(milliseconds=5)
    in_handler(server, lambda: standby.scheduler.add_job(current, "date", **job))
    eventually(lambda: results(leader) and results(standby) == [None])
    assert results(leader)[0].attempt == 1


def test_a_job_that_each_members_request_loads_runs_once(serving, monkeypatch, caplog):
    monkeypatch.setattr(policy, "_STARTUP_S", 3600)
    leader, standby = leading(serving()), serving()
    job = {"run_date": soon().replace(microsecond=500_000), "id": "reminder-7"}
    in_handler("tornado.web", lambda: leader.scheduler.add_job(current, "date", **job))
    in_handler("tornado.web", lambda: standby.scheduler.add_job(current, "date", **job))
    eventually(lambda: results(leader) and "runs a job of that name and time" in caplog.text)
    assert results(standby) == []


def test_the_jobs_of_a_request_that_starts_the_scheduler_run_once(name, monkeypatch, caplog):
    def first_request():
        schedulers.append(scheduler := gate(BackgroundScheduler(), election))
        scheduler.start()
        scheduler.add_job(lambda: ran.append(1), id="warm", misfire_grace_time=None)

    monkeypatch.setattr(policy, "_JUST_NOW_S", 3600)
    ran, schedulers = [], []
    with Election(name, url="memory:", **LASTING) as election:
        in_handler("tornado.web", first_request)
        eventually(lambda: ran)
        in_handler("tornado.web", first_request)
        eventually(lambda: "is not run in this process" in caplog.text)
        for scheduler in schedulers:
            scheduler.shutdown()
    assert ran == [1]


def test_a_requests_job_needs_no_lock(serving, monkeypatch):
    monkeypatch.setattr(fallback, "Hold", refuse)
    _, standby, due = leading(serving()), serving(), soon().replace(microsecond=0)
    in_handler("tornado.web", lambda: standby.scheduler.add_job(current, "date", run_date=due))
    end_grace(monkeypatch)
    eventually(lambda: results(standby) == [None])


@pytest.mark.parametrize("code", ["UNSUPPORTED", "TIMEOUT"])
def test_without_the_ledger_a_job_is_run_or_reported(serving, reported, code, monkeypatch):
    def ask(*_):
        raise InterrexError("no ledger", code)

    monkeypatch.setattr("interrex._apscheduler.runs.Runs._ask_for", ask)
    _, standby, due = leading(serving()), serving(), soon().replace(microsecond=0)
    in_handler("tornado.web", lambda: standby.scheduler.add_job(current, "date", run_date=due))
    standby.scheduler.add_job(str, "date", run_date=due, id="mail")
    eventually(lambda: results(standby) and reported)
    assert (results(standby), reported) == ([None], [("SKIPPED", "apscheduler:mail")])


def test_an_id_that_is_reused_for_another_given_time_runs_once(serving, reported):
    leader, standbys = leading(serving()), [serving(), serving()]
    due = soon().replace(microsecond=0)
    leader.scheduler.add_job(str, "date", ["a"], run_date=due, id="mail")
    eventually(lambda: results(leader))
    for one in standbys:
        one.scheduler.add_job(str, "date", ["b"], run_date=due - 10 * STEP, id="mail")
    eventually(lambda: all(map(is_idle, standbys)) and any(map(results, standbys)))
    assert (sorted(map(results, standbys)), reported) == ([[], ["b"]], [])


@pytest.mark.parametrize("end", ["pause", "shutdown"])
def test_a_waiting_one_off_is_not_given_up_in_silence(name, end, reported, caplog):
    hook = {"on_error": lambda error, _: reported.append(error.code)}
    with Election(name, url="memory:", **hook, **LASTING) as election:
        election.set_eligible(False)
        eventually(lambda: not election.is_leader())
        scheduler = gate(BackgroundScheduler(), election)
        scheduler.start()
        scheduler.add_job(str, id="mail", misfire_grace_time=None)
        eventually(lambda: not scheduler.get_jobs())
        getattr(scheduler, end)()
        eventually(lambda: "apscheduler:mail is not run in this process" in caplog.text)
        assert reported == ["SKIPPED"]
        if scheduler.running:
            scheduler.shutdown()


def test_a_tests_own_thread_pool_is_accepted(name, monkeypatch):
    monkeypatch.setattr("concurrent.futures.ThreadPoolExecutor", lambda *_: Executor())
    gate(BackgroundScheduler(), Election(name, url="memory:"))


def fail():
    raise OSError("the disk is full")


async def fail_awaited():
    fail()


@pytest.mark.parametrize("work", [fail, fail_awaited])
def test_errors_reach_on_error_once(member, name, work):
    seen = []
    hook = {"on_error": lambda error, work: seen.append((*work, type(error)))}
    election = Election(name, url="memory:", **hook, **LASTING)
    one = leading(member(False, AsyncIOScheduler, election=election, gated={"local": ["a"]}))
    for job_id in "ab":
        one.scheduler.add_job(work, id=job_id)
    eventually(lambda: len(one.heard(events.EVENT_JOB_ERROR)) == 2)
    assert sorted(seen) == [("job", f"apscheduler:{job_id}", None, OSError) for job_id in "ab"]


@pytest.mark.parametrize(
    "gone",
    [
        "apscheduler.jobstores.redis.RedisJobStore._reconstitute_job",
        "apscheduler.schedulers.base.BaseScheduler._real_add_job",
        "apscheduler.job.Job._get_run_times",
    ],
)
def test_a_missing_private_member_is_refused(name, shared_redis, monkeypatch, gone):
    scheduler = BackgroundScheduler(jobstores={"default": RedisJobStore(port=shared_redis.port)})
    monkeypatch.delattr(gone)
    words = "APScheduler 3.", gone.rpartition(".")[2], "3.10 to 3.11"
    refused("UNSUPPORTED", lambda: gate(scheduler, Election(name, url="memory:")), *words)


def test_a_thread_pool_that_cannot_grow_is_refused(name, monkeypatch):
    monkeypatch.setattr("concurrent.futures.ThreadPoolExecutor.__init__", lambda *_: None)
    election = Election(name, url="memory:")
    refused("UNSUPPORTED", lambda: gate(BackgroundScheduler(), election), "Python", "_max_workers")
