"""Beside other decorators and proxies, a function keeps its guarantees or an error names it."""

import contextlib
import functools
import threading
import weakref

import celery
import pytest
from apscheduler.schedulers.background import BackgroundScheduler
from conftest import LASTING, LIMIT, eventually

from interrex import Election, Partitions, current
from interrex.apscheduler import gate


def traced(function):
    @functools.wraps(function)
    def wrapper(*args, **kwargs):
        return function(*args, **kwargs)

    return wrapper


async def export(*_):
    raise AssertionError


def batches(*_):
    yield


def transfer(*_):
    return "done"


def errors(caplog):
    return [each.getMessage() for each in caplog.records if each.levelname == "ERROR"]


@pytest.fixture
def leader(name):
    with Election(name, url="memory:", **LASTING) as election:
        eventually(election.is_leader)
        yield election


@pytest.fixture
def scheduler(leader):
    made = gate(BackgroundScheduler(job_defaults={"misfire_grace_time": None}), leader)
    yield made
    if made.running:
        made.shutdown()


@pytest.mark.parametrize("job", [export, traced(export), traced(batches)])
def test_a_gated_job_whose_body_never_runs_has_failed(job, leader, scheduler, caplog):
    scheduler.add_job(job, id="job")
    scheduler.start()
    eventually(lambda: f"{job.__name__} returned a" in caplog.text)
    eventually(lambda: [each.outcome for each in leader.jobs()] == ["failed"])


def test_a_wrapped_job_keeps_its_defaults_behind_a_proxied_election(leader, scheduler, caplog):
    seen, gated = [], scheduler._process_jobs
    assert gate(scheduler, weakref.proxy(leader))._process_jobs is gated

    def purge(force=False):
        seen.append((force, current().attempt))

    scheduler.add_job(traced(leader.leader_only()(purge)), id="above")
    scheduler.add_job(leader.leader_only()(traced(purge)), id="below")
    scheduler.start()
    eventually(lambda: seen == [(False, 1)] * 2)
    assert errors(caplog) == []


def test_a_second_gate_is_logged(scheduler, name, caplog):
    gate(scheduler, Election("other", url="memory:"))
    assert f"already gated by {name}" in errors(caplog)[0]


@pytest.mark.parametrize("keys", [{}, {"keys": lambda: ["key"]}], ids=["partition", "key"])
def test_a_hidden_coroutine_fails_in_a_group(keys, name, caplog):
    with Partitions(name, url="memory:", partitions=1, **LASTING) as group:
        run = group.run_keys if keys else group.run
        thread = threading.Thread(target=run, args=[traced(export)], kwargs=keys)
        thread.start()
        eventually(lambda: "export returned a coroutine" in str(errors(caplog)))
    thread.join(LIMIT)


@pytest.mark.parametrize("timeout", [None, 60])
def test_run_logs_a_coroutine(timeout, leader, caplog):
    leader.run(traced(export), progress_timeout=timeout).close()
    assert "export returned a coroutine" in errors(caplog)[0]


def test_run_logs_that_the_election_was_never_started(name, caplog):
    assert Election(name, url="memory:").run(transfer) is None
    assert "transfer is not run" in caplog.text


def test_a_hidden_generator_is_logged_but_a_lazy_result_is_not(leader, caplog):
    leader.run_once("job", 1, lambda _: (each for each in "ab"))
    leader.run_once("job", 2, traced(batches))
    leader.leader_only()(contextlib.contextmanager(batches))()
    job, block = errors(caplog)
    assert "'job': batches returned a generator" in job
    assert "batches returned a context manager" in block


def test_leader_only_above_a_task_is_logged(leader, caplog):
    with celery.Celery(set_as_current=False) as app:
        app.task(name="right", shared=False)(leader.leader_only()(transfer))
        leader.leader_only()(app.task(name="wrong", shared=False)(transfer))
    (error,) = errors(caplog)
    assert "the task wrong whether they lead or not" in error


@pytest.mark.parametrize("order", ["above", "below", "leader_only"])
def test_a_decorator_that_calls_bypass_is_logged_once(order, leader, caplog, monkeypatch):
    handle = leader.handle("pay")
    outer, inner = {
        "above": (traced, handle),
        "below": (handle, traced),
        "leader_only": (leader.leader_only(), handle),
    }[order]
    monkeypatch.setitem(globals(), "transfer", outer(inner(transfer)))
    assert [leader.ask("pay"), leader.ask("pay")] == ["done"] * 2
    expected = [True] if order == "above" else []
    assert ['"pay" runs transfer without' in each for each in errors(caplog)] == expected
