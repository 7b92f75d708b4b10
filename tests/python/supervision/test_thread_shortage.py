"""Work continues once the process can start threads again, and no failure of ours is silent."""

import asyncio
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest
from apscheduler.schedulers.background import BackgroundScheduler
from conftest import LASTING, LIMIT, eventually

from interrex import Election, Partitions, aio
from interrex._jobs.period_agenda import Agenda
from interrex._partitions.group import Group
from interrex.apscheduler import gate

OPTIONS = {"url": "memory:", **LASTING}
NO_THREAD = "can't start new thread"


class Shortage:
    """Refuses the threads whose names begin with `prefix`. Root is exempt from the real limit."""

    def __init__(self):
        self.prefix, self.refusals = None, 0

    def end_after(self, refusals):
        eventually(lambda: self.refusals >= refusals)
        self.prefix = None


@pytest.fixture
def shortage(monkeypatch):
    found, start = Shortage(), threading.Thread.start

    def start_or_refuse(thread):
        if found.prefix and thread.name.startswith(found.prefix):
            found.refusals += 1
            raise RuntimeError(NO_THREAD)
        start(thread)

    monkeypatch.setattr(threading.Thread, "start", start_or_refuse)
    return found


def fail_twice(monkeypatch, owner, method):
    """Only in new instances: the thread of an earlier test may still take its last step."""
    original, initialize = getattr(owner, method), owner.__init__
    failures = [MemoryError("first"), MemoryError("second")]

    def failing(instance):
        if failures:
            raise failures.pop(0)
        return original(instance)

    def initialize_to_fail(instance, *arguments, **options):
        setattr(instance, method, lambda: failing(instance))
        initialize(instance, *arguments, **options)

    monkeypatch.setattr(owner, "__init__", initialize_to_fail)


def run_in_thread(group, handler, **options):
    threading.Thread(target=group.run, args=(handler,), kwargs=options, daemon=True).start()


@pytest.mark.parametrize("overlap", ["allow", "skip", "wait"])
def test_a_tick_without_a_thread_fails_and_the_job_goes_on(name, shortage, caplog, overlap):
    runs, errors = [], []
    with Election(name, on_error=lambda error, _: errors.append(error), **OPTIONS) as election:
        shortage.prefix = "interrex-job-"
        election.every("bill", 0.05, runs.append, overlap=overlap, retry=False)
        shortage.end_after(2)
        eventually(lambda: len(runs) >= 2)
        assert election.jobs()[0].last_failure.message == NO_THREAD
    assert [str(error) for error in errors] == [NO_THREAD] * shortage.refusals
    assert 'job "bill" failed at tick' in caplog.text


def test_its_next_attempt_runs(name, shortage):
    runs = []
    with Election(name, **OPTIONS) as election:
        shortage.prefix = "interrex-job-"
        election.every("bill", 0.5, runs.append, attempts=20, retry_delay=0.01)
        shortage.end_after(1)
        eventually(lambda: runs)
    assert runs[0].attempt > 1


def test_so_does_that_of_a_call_that_has_waited_for_its_partition(name, shortage):
    runs = []
    with Partitions(name, partitions=1, **OPTIONS) as group:
        group.set_eligible(False)
        group.election(0).run_once("bill", 1, runs.append, attempts=20, retry_delay=0.01)
        shortage.prefix = "interrex-job-"
        group.set_eligible(True)
        eventually(lambda: group.owns(0))
        shortage.end_after(2)
        eventually(lambda: runs)
    assert [run.attempt for run in runs] == [shortage.refusals + 1]


def test_every_that_fails_can_be_called_again(name, shortage):
    runs = []
    with Election(name, **OPTIONS) as election:
        shortage.prefix = "interrex-every-"
        with pytest.raises(RuntimeError, match=NO_THREAD):
            election.every("bill", 0.05, runs.append, retry=False)
        shortage.end_after(1)
        election.every("bill", 0.05, runs.append, retry=False)
        eventually(lambda: runs)


def test_an_election_that_cannot_schedule_does_not_stay_a_member(name, shortage):
    runs, election = [], Election(name, **OPTIONS)
    shortage.prefix = "interrex-"
    election.every("bill", 0.05, runs.append, retry=False)
    with pytest.raises(RuntimeError, match=NO_THREAD):
        election.start()
    with Election(name, **OPTIONS) as other:
        eventually(other.is_leader)
    shortage.end_after(1)
    with election:
        eventually(lambda: runs)


def test_a_group_that_fails_to_start_can_start_again(name, shortage):
    group = Partitions(name, partitions=1, **OPTIONS)
    shortage.prefix = "interrex-"
    with pytest.raises(RuntimeError, match=NO_THREAD):
        group.start()
    group.stop()
    shortage.end_after(1)
    with group:
        eventually(lambda: group.owns(0))


@pytest.mark.parametrize("thread", ["handler", "timer"])
def test_a_partitions_handler_is_called_once_it_can_be(name, shortage, caplog, thread):
    calls = []
    with Partitions(name, partitions=1, **OPTIONS) as group:
        shortage.prefix = {"handler": f"interrex-{name}", "timer": "interrex-supervisor-"}[thread]
        run_in_thread(
            group, lambda *it: (calls.append(it), it[1].draining.wait()), progress_timeout=60
        )
        shortage.end_after(3)
        eventually(lambda: calls)
    assert len(calls) == 1
    assert [record.getMessage().count(NO_THREAD) for record in caplog.records] == [1]


def test_a_partition_without_a_handler_goes_to_another_member(name, shortage):
    calls = []
    with Partitions(name, partitions=1, **OPTIONS) as first:
        shortage.prefix = f"interrex-{name}"
        run_in_thread(first, lambda *it: calls.append(it))
        eventually(lambda: shortage.refusals)
        with Partitions(name, partitions=1, **OPTIONS) as second:
            eventually(lambda: second.owns(0))
    assert calls == []


def test_a_stall_is_noticed_without_a_further_timer(name, shortage):
    def work(leadership):
        if shortage.prefix:
            return "restarted"
        shortage.prefix = "interrex-supervisor-"
        while not shortage.refusals and not leadership.draining.wait(0.05):
            leadership.progress()
        assert leadership.draining.wait(LIMIT)
        shortage.prefix = "no thread has this name"
        return None

    with Election(name, **OPTIONS) as election:
        assert election.run(work, progress_timeout=0.3) == "restarted"
    assert shortage.refusals


def test_supervised_work_begins_once_it_has_a_timer(name, shortage):
    shortage.prefix = "interrex-supervisor-"
    with Election(name, **OPTIONS) as election, ThreadPoolExecutor() as threads:
        result = threads.submit(election.run, lambda _: "done", progress_timeout=60)
        shortage.end_after(2)
        assert result.result(LIMIT) == "done"


@pytest.mark.parametrize("error", [SystemExit("no vault"), asyncio.CancelledError("no vault")])
def test_credentials_are_asked_for_again_after_any_error(name, shared_redis, caplog, error):
    errors = [error]

    def credentials():
        if errors:
            raise errors.pop()
        return "default", "any"

    with Election(name, url=shared_redis.url, credentials=credentials):
        assert "no vault" in caplog.text


async def test_so_they_are_after_a_cancelled_future(name, shared_redis, caplog):
    async def credentials():
        if "no vault" not in caplog.text:
            raise asyncio.CancelledError("no vault")
        return "default", "any"

    async with aio.Election(name, url=shared_redis.url, credentials=credentials):
        assert "CancelledError: no vault" in caplog.text


def test_voters_elect_once_their_transport_has_threads(name, shortage):
    def member(me):
        send = lambda to, data: members[to].receive(me, data)  # noqa: E731
        return Election(name, url=f"host:a,b?self={me}", transport=send, heartbeat=0.1, timeout=1)

    members = {me: member(me) for me in "ab"}
    shortage.prefix = f"interrex-transport-{name}-"
    with ThreadPoolExecutor() as threads:  # each waits for a majority
        starts = [threads.submit(it.start) for it in members.values()]
        shortage.end_after(4)
    try:
        assert [it.exception() for it in starts] == [None, None]
        eventually(lambda: any(it.is_leader() for it in members.values()))
    finally:
        for it in members.values():
            it.stop()


def test_apscheduler_goes_on(name, shortage):
    runs, scheduler = [], BackgroundScheduler()
    with Election(name, **OPTIONS) as election:
        gate(scheduler, election)
        scheduler.add_job(runs.append, "interval", [1], seconds=0.1, id="bill")
        shortage.prefix = "interrex-apscheduler"
        scheduler.start()
        try:
            shortage.end_after(2)
            runs.clear()
            eventually(lambda: len(runs) >= 3)
        finally:
            scheduler.shutdown()


def test_scheduling_survives_any_error(name, monkeypatch, caplog):
    runs = []
    fail_twice(monkeypatch, Agenda, "step")
    with Election(name, **OPTIONS) as election:
        election.every("bill", 0.05, runs.append, retry=False)
        eventually(lambda: runs)
    assert f"{name}: scheduling failed: first" in caplog.text
    assert "second" not in caplog.text


async def test_so_it_does_in_a_task(name, monkeypatch, caplog):
    runs = asyncio.Queue()
    fail_twice(monkeypatch, Agenda, "step")
    async with aio.Election(name, **OPTIONS) as election:
        election.every("bill", 0.05, runs.put, retry=False)
        await asyncio.wait_for(runs.get(), LIMIT)
    assert f"{name}: scheduling failed: first" in caplog.text


def test_a_group_survives_any_error(name, monkeypatch, caplog):
    fail_twice(monkeypatch, Group, "step")
    with Partitions(name, partitions=1, **OPTIONS) as group:
        eventually(lambda: group.owns(0))
    assert f"{name}: the group failed: first" in caplog.text
