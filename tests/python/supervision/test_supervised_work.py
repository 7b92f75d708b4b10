"""Work that fails, stalls or outlasts its leadership, on real elections and groups."""

import asyncio
import collections
import contextlib
import math
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest
from conftest import LASTING, LIMIT, STALL, eventually, refused
from partitions.test_partitions import running
from partitions.test_partitions_aio import running as running_tasks
from partitions.test_partitions_aio import until

from interrex import ConfigError, Election, NotLeaderError, Partitions, aio, current
from interrex._partitions import group as _group
from interrex.testing import AioTestElection, AioTestPartitions, TestElection, TestPartitions

PLACE = {"url": "memory:", "drain_limit": 600, **LASTING}


def errors(events):
    return [event.error for event in events if event.kind == "error"]


class Spy:
    """A group's handle that records what the core is told about partitions."""

    def __init__(self, group):
        self.told = []
        self._handle, own = group._handle, group._group.own
        group._group.own = _With(own, self)

    def __getattr__(self, name):
        return getattr(self._handle, name)

    def note_owned(self, index, is_owned):
        self.told.append((index, "assigned" if is_owned else "revoked"))
        self._handle.note_owned(index, is_owned)

    def note_working(self, index, is_working):
        self.told.append((index, is_working))
        self._handle.note_working(index, is_working)

    def of(self, index):
        return [what for which, what in list(self.told) if which == index]


class _With:
    def __init__(self, election, handle):
        self._election, self._handle = election, handle

    def __getattr__(self, name):
        return getattr(self._election, name)


# A write belongs to the leadership that began the work.


def test_a_leadership_publishes_only_while_it_lasts(url, name):
    with Election(name, url=url, **LASTING) as election:
        with election.lead(LIMIT) as first:
            assert first.publish(1).term == first.term
        with election.lead(LIMIT) as second:
            refused("NOT_LEADER", lambda: first.publish(2), f"term {first.term}")
            assert (election.value, second.publish(3).term) == (1, second.term)


def test_a_lock_in_a_handler_belongs_to_the_handler():
    with TestElection() as election, TestElection("other") as other, ThreadPoolExecutor() as pool:
        election.elect()
        other.elect()

        @election.leader_only()
        def handler():
            with election.lock("export") as lock:
                election.publish("in time")
                refused("STATE", lambda: lock.publish(1), "has no published value")
                election.depose()
                election.elect()
                refused("NOT_LEADER", lambda: election.publish("late"))
                assert election.value == "in time"
                other.publish("another election")
                pool.submit(election.publish, "no handler's").result(LIMIT)
            return True

        assert handler()
        assert (election.value, other.value) == ("no handler's", "another election")


async def test_a_task_that_outlives_its_handler_publishes_as_the_member():
    async def later():
        await again.wait()
        await election.publish("later")

    again = asyncio.Event()
    async with AioTestElection() as election:
        await election.elect()
        async with election.lead() as leadership:
            task = asyncio.create_task(later())
        await election.elect()
        again.set()
        await task
        with pytest.raises(NotLeaderError):
            await leadership.publish("stale")
        assert election.value == "later"


def leave_and_return(group):
    """Move partition 0 away and back, without holding its election, and write a checkpoint."""
    group.set_eligible(False)
    eventually(lambda: not group._group.elections)
    group.set_eligible(True)
    eventually(lambda: group.owns(0))
    group.election(0).publish(122)


def test_a_checkpoint_does_not_go_back(name):
    began, fetched = [], threading.Event()

    def work(partition, leadership):
        began.append(group.election(partition).value)
        if len(began) == 1:
            fetched.wait(LIMIT)
            group.election(partition).publish(19)

    group = Partitions(name, url="memory:", partitions=1, drain_limit=0.01, **LASTING)
    events = group.events()
    with running(group, work):
        eventually(lambda: began)
        leave_and_return(group)
        fetched.set()
        eventually(lambda: len(began) == 2)
    assert (began, errors(events)) == ([None, 122], [])


def test_nor_does_it_from_a_block_of_lead(name):
    group = Partitions(name, url="memory:", partitions=1, drain_limit=0.01, **LASTING)
    with group, ThreadPoolExecutor() as pool:
        with pytest.raises(NotLeaderError), group.election(0).lead(LIMIT):  # noqa: PT012
            pool.submit(leave_and_return, group).result(LIMIT)
            group.election(0).publish(19)
        assert group.election(0).value == 122


@pytest.mark.parametrize("progress_timeout", [None, 600])
def test_run_goes_on_once_a_member_that_preempted_it_has_gone(name, progress_timeout):
    options = {"url": "memory:", "heartbeat": 0.05, "timeout": 0.3}
    began, gone = threading.Event(), threading.Event()

    def work(leadership):
        if gone.is_set():
            return "again"
        began.set()
        leadership.draining.wait(LIMIT)

    with ThreadPoolExecutor() as pool, Election(name, **options) as fallback:
        result = pool.submit(fallback.run, work, progress_timeout=progress_timeout)
        assert began.wait(LIMIT)
        with Election(name, priority=10, preempt=True, **options) as preferred:
            eventually(preferred.is_leader)
            gone.set()
        assert result.result(LIMIT) == "again"


# progress_timeout


@pytest.mark.parametrize(
    "bad", [0, -1, math.inf, math.nan, True, "5", pytest.param(2**1024, id="huge")]
)
async def test_a_bad_progress_timeout_is_named(name, bad):
    with pytest.raises(ConfigError, match=r"progress_timeout is .* seconds above 0") as caught:
        Election(name, url="memory:").run(print, progress_timeout=bad)
    assert caught.value.option == "progress_timeout"
    with pytest.raises(ConfigError, match="progress_timeout"):
        Partitions(name, url="memory:", partitions=1).run(print, progress_timeout=bad)
    for member in (aio.Election(name, url="memory:"), AioTestPartitions(partitions=1)):
        with pytest.raises(ConfigError, match="progress_timeout"):
            await member.run(print, progress_timeout=bad)


def test_a_stalled_thread_is_aborted_and_restarted(name, clock):
    given = []

    def subscribe(leadership):
        given.append(leadership)
        if len(given) > 1:
            raise SystemExit(election.value)
        clock.let_pass()
        assert leadership.draining.wait(LIMIT)
        assert (leadership.check(), leadership.remaining()) == (False, 0.0)
        assert election.is_leader()
        refused("NOT_LEADER", lambda: leadership.publish(1), "progress_timeout")
        election.leader_only()(election.publish)(2)

    with Election(name, **PLACE) as election:
        events = election.events()
        with pytest.raises(SystemExit) as exited:
            election.run(subscribe, progress_timeout=STALL)
    assert exited.value.code is None
    assert given[0].token == given[1].token
    (first,) = errors(events)
    assert first.code == "TIMEOUT"
    assert f"{name}: the function of run() made no progress for 10 s" in str(first)


async def test_what_counts_as_progress_until_a_task_stalls(name, clock):
    steps = []

    async def in_a_lock():
        async with election.lock("export"):
            current().leadership.progress()

    async def subscribe(leadership):
        if steps:
            return "done"
        for step in (
            lambda: asyncio.to_thread(leadership.progress),
            lambda: leadership.publish(1),
            lambda: election.publish(2),
            in_a_lock,
        ):
            clock.let_pass(STALL * 0.6)
            leadership._run.supervisor.check()
            await step()
            steps.append(step)
        clock.let_pass()
        await asyncio.Event().wait()

    async with aio.Election(name, **PLACE) as election:
        assert await election.run(subscribe, progress_timeout=STALL) == "done"
        assert (len(steps), asyncio.current_task().cancelling()) == (4, 0)
        assert election.metrics()["defeated_by"]["resigned"] == 1


def test_a_hung_leader_leaves_the_work_to_another_candidate(name, clock):
    done, release = collections.Counter(), threading.Event()

    def hang(leadership):
        if release.is_set():
            return "recovered"
        clock.let_pass()
        leadership.draining.wait(LIMIT)
        clock.let_pass()
        release.wait(LIMIT)

    with ThreadPoolExecutor() as pool, Election(name, **PLACE) as hung:
        result = pool.submit(hung.run, hang, progress_timeout=STALL)
        eventually(lambda: hung.metrics()["elected"] == 2)  # it resigned, and nobody else was there
        with Election(name, **PLACE) as other:
            for _ in range(2):  # each run resigns, to the hung member
                other.run(lambda _: done.update(["steps"]))
                eventually(lambda: hung.metrics()["elected"] == 2 + done["steps"])
        release.set()
        assert (result.result(LIMIT), done["steps"]) == ("recovered", 2)


async def test_errors_and_cancellations_leave_run_as_they_do_without_a_timeout():
    async def fail(_):
        raise KeyError("tenant")

    async def wait(_):
        waiting.append(1)
        await asyncio.Event().wait()

    waiting = []
    async with AioTestElection() as election:
        await election.elect()
        task = asyncio.create_task(election.run(wait, progress_timeout=600))
        await until(lambda: waiting)
        await election.depose()
        await election.elect()
        await until(lambda: len(waiting) == 2)
        task.cancel()
        with pytest.raises(asyncio.CancelledError):
            await task
        assert not election.is_leader()
        await election.elect()
        with pytest.raises(KeyError):
            await election.run(fail, progress_timeout=600)
        assert not election.is_leader()


# What a group tells the core.


def test_a_failing_partition_is_not_working_until_it_has_been_revoked():
    given = []

    def work(partition, leadership):
        eventually(lambda: "assigned" in spy.of(0))
        given.append(leadership)
        raise KeyError("tenant")

    group = TestPartitions(partitions=1)
    spy = Spy(group)
    with running(group, work):
        group.assign()
        eventually(lambda: False in spy.of(0))
        group.revoke()
        eventually(lambda: spy.of(0)[-1] is True)
    assert len(given) >= 3
    assert len(set(given)) == 1
    assert spy.of(0)[:3] == ["assigned", False, "revoked"]


async def test_a_hung_partition_is_not_working_until_its_handler_returns(clock):
    done, release = [], asyncio.Event()

    async def work(partition, leadership):
        if release.is_set():
            done.append(await leadership.publish("again"))
            await leadership.draining.wait()
        await until(lambda: "assigned" in spy.of(0))  # a handler may start before the core is told
        while not release.is_set():
            clock.let_pass()
            with contextlib.suppress(asyncio.CancelledError):
                await release.wait()

    async with AioTestPartitions(partitions=1, drain_limit=600) as group:
        spy = Spy(group)
        runner = asyncio.create_task(group.run(work, progress_timeout=STALL))
        try:
            await group.assign()
            await until(lambda: spy.of(0) == ["assigned", False])
            await asyncio.wait_for(group.revoke(), LIMIT)  # the drain does not wait for it
            await group.assign()
            await until(lambda: spy.of(0)[-1] == "assigned")
            assert True not in spy.of(0)
        finally:
            release.set()  # the handler ignores cancellation, so the loop could never close
        await until(lambda: done)
        assert spy.of(0)[-1] is True
    await runner


async def test_an_error_after_the_end_is_reported():
    async def work(partition, leadership):
        began.append(partition)
        try:
            await asyncio.Event().wait()
        finally:
            raise TypeError("in the cleanup")

    began, group = [], AioTestPartitions(partitions=1)
    events = group.events(LIMIT)
    async with running_tasks(group, work):
        await group.assign()
        await until(lambda: began)
        await group.depose()
        error = await anext(event.error async for event in events if event.kind == "error")
    assert (type(error.__cause__), began) == (TypeError, [0])


@pytest.mark.parametrize(
    "look",
    [Partitions.owned, Partitions.events, lambda it: it.owns(0), lambda it: it.election(0)],
    ids=["owned", "events", "owns", "election"],
)
def test_a_member_that_never_looks_has_no_handler(name, look, caplog, monkeypatch):
    monkeypatch.setattr(_group, "_UNHANDLED_WARNING_S", 0.0)
    group = Partitions(name, url="memory:", partitions=1, **LASTING)
    spy = Spy(group)
    with group:
        eventually(lambda: repr(group).endswith("owns 1 of 1>") and caplog.records)
        assert spy.of(-1) == [False]
        look(group)
        assert spy.of(-1) == [False, True]
    with group:
        assert spy.of(-1)[-1] is True
    assert caplog.text.count("nothing handles this member's partitions") == 1


def test_handlers_that_return_early_get_one_warning(name):
    called, group = [], Partitions(name, url="memory:", partitions=3, **LASTING)
    events = group.events(LIMIT)
    with running(group, lambda partition, _: called.append(partition)):
        warning = next(event for event in events if event.kind == "warning")
        eventually(lambda: len(called) == 3)
    assert f"partition {warning.partition} has returned" in str(warning.error)
    assert "warning" not in [event.kind for event in events]
