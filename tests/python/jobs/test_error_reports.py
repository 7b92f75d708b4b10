"""What the log and the ledger say about the errors of the application's code."""

import asyncio
import json
import logging
import pathlib
import re

import pytest
from apscheduler.schedulers.asyncio import AsyncIOScheduler
from conftest import LASTING, LIMIT, eventually

from interrex import Election, NotLeaderError, aio
from interrex.apscheduler import gate

TWICE = {"attempts": 2, "retry_delay": 0.001}
LOGIN = "me:hunter2"  # a traceback shows the source line
MASKED = json.loads((pathlib.Path(__file__).parents[2] / "support/masked.json").read_text())


def add_up():
    try:
        return {}["total"]
    except KeyError as error:
        raise ExceptionGroup("invoices", [ValueError("no sum")]) from error


def fails_once(run):
    return run.attempt > 1 or add_up()


def raising(error):
    def job(run):
        if run.attempt == 1:
            raise error

    return job


def assert_says_what_logging_does(caplog, error):
    (record,) = caplog.records
    assert record.levelno == logging.ERROR
    assert 'job "bill" failed at tick 7 (attempt 1), to be repeated' in caplog.text
    assert "add_up" in caplog.text
    assert "KeyError: 'total'" in caplog.text
    ours = caplog.text
    caplog.clear()
    logging.getLogger("plain").exception("failed", exc_info=error)
    assert caplog.text.partition("\n")[2] in ours


def test_a_repeated_attempt_is_logged_once_and_still_an_event(name, caplog):
    errors = []
    hook = {"on_error": lambda error, _: errors.append(error)}
    with Election(name, url="memory:", **hook, **LASTING) as election:
        events = election.events()
        election.run_once("bill", 7, fails_once, **TWICE)
        warning = next(it.error for it in events if it.kind == "warning")
    assert "failed in attempt 1, and is repeated" in str(warning)
    assert_says_what_logging_does(caplog, *errors)


def test_so_it_is_with_asyncio(name, caplog):
    errors = []

    async def bill(run):
        fails_once(run)

    async def main():
        hook = {"on_error": lambda error, _: errors.append(error)}
        election = aio.Election(name, url="memory:", **hook, **LASTING)
        async with asyncio.timeout(LIMIT), election:
            await election.run_once("bill", 7, bill, **TWICE)

    asyncio.run(main())
    assert_says_what_logging_does(caplog, *errors)


def test_a_job_that_exits_its_thread_is_logged(name, caplog, monkeypatch):
    monkeypatch.setattr("threading.excepthook", lambda _: None)  # as Python's own does for an exit
    with Election(name, url="memory:", **LASTING) as election:
        election.every("bill", 0.05, raising(SystemExit("no such customer")), retry=False)
        eventually(lambda: "SystemExit: no such customer" in caplog.text)


async def test_a_job_that_awaits_a_cancelled_task_is_logged(name, caplog):
    async def bill(run):
        subtask = asyncio.create_task(asyncio.sleep(LIMIT))
        subtask.cancel()
        await subtask

    async with aio.Election(name, url="memory:", **LASTING) as election:
        election.every("bill", 0.05, bill, retry=False)
        await asyncio.to_thread(eventually, lambda: "await subtask" in caplog.text)
    assert 'job "bill" failed at tick' in caplog.text


class UnprintableError(Exception):
    def __str__(self):
        raise RuntimeError


@pytest.mark.parametrize(
    ("error", "logged"),
    [
        (OSError(f"https://{LOGIN}@api/a is down"), "OSError: https://***@api/a is down"),
        (OSError(f"host=db password={LOGIN} /a?sig={LOGIN}"), "password=*** /a?sig=***"),
        (UnprintableError(), "UnprintableError"),
        (NotLeaderError("of another election", "NOT_LEADER"), "of another election"),
    ],
    ids=["login", "parameters", "unprintable", "another-leadership"],
)
def test_any_error_is_logged_without_a_login(name, caplog, error, logged):
    with Election(name, url="memory:", **LASTING) as election:
        election.run_once("bill", 2**53 - 1, raising(error), **TWICE)
    assert [record.exc_info[1] for record in caplog.records] == [error]
    assert logged in caplog.text
    assert "hunter2" not in caplog.text


@pytest.mark.parametrize(("text", "shown"), MASKED)
def test_masking_hides_credentials_and_keeps_the_host(name, caplog, text, shown):
    with Election(name, url="memory:", **LASTING) as election:
        election.run_once("bill", 1, raising(OSError(text)), **TWICE)
    assert f"OSError: {shown}\n" in caplog.text


@pytest.mark.parametrize(
    ("message", "stored"),
    [
        ("sync failed", r"sync failed: OSError: disk full"),
        ("no /a?token=hunter2", r"no /a\?token=\*\*\*: OSError: disk full"),
        ("€ " * 500, r"€ € .*\.\.\.: OSError: disk full"),
        (f"at redis://user:{'p' * 300}@db", r"at \.\.\.: OSError: disk full"),
    ],
    ids=["short", "query", "long", "login"],
)
def test_the_stored_summary_keeps_the_innermost_cause(name, message, stored):
    error = RuntimeError(message)
    error.__cause__ = ExceptionGroup("writes", [OSError("disk full")])
    with Election(name, url="memory:", **LASTING) as election:
        with pytest.raises(RuntimeError):
            election.run_once("sync", 1, raising(error))
        eventually(lambda: election.jobs()[0].last_failure)
        assert re.fullmatch(stored, election.jobs()[0].last_failure.message)


def test_an_error_that_the_job_has_replaced_is_logged_but_not_stored(name, caplog):
    def sync(run):
        try:
            raising(OSError("the key " + "hunter2" + " was refused"))(run)
        except OSError:
            raise RuntimeError("sync failed")  # noqa: B904 - the implicit context is the subject

    with Election(name, url="memory:", **LASTING) as election:
        election.run_once("sync", 1, sync, **TWICE)
        assert election.jobs()[0].last_failure.message == "sync failed"
    assert "OSError: the key hunter2 was refused" in caplog.text


async def test_a_caller_gets_the_cancellation_of_a_subtask_or_of_its_own_task(name):
    async def awaits_cancelled(_):
        subtask = asyncio.create_task(asyncio.sleep(LIMIT))
        subtask.cancel()
        await subtask

    async def is_cancelled(_):
        asyncio.current_task().cancel()
        await asyncio.sleep(LIMIT)

    async with aio.Election(name, url="memory:", **LASTING) as election:
        for job in (awaits_cancelled, is_cancelled):
            with pytest.raises(asyncio.CancelledError):
                await asyncio.create_task(election.run_once(job.__name__, 1, job))
        outcomes = {record.job: record.outcome for record in await election.jobs()}
    assert outcomes == {"awaits_cancelled": "failed", "is_cancelled": "interrupted"}


@pytest.mark.parametrize("is_local", [False, True])
async def test_apscheduler_reports_a_cancelled_subtask(name, is_local):
    async def bill():
        subtask = asyncio.create_task(asyncio.sleep(LIMIT))
        subtask.cancel()
        await subtask

    errors, scheduler = asyncio.Queue(), AsyncIOScheduler()
    hook = {"on_error": lambda error, _: errors.put_nowait(error)}
    async with aio.Election(name, url="memory:", **hook, **LASTING) as election:
        gate(scheduler, election, local=["bill"] if is_local else [])
        scheduler.add_job(bill, "interval", seconds=0.1, id="bill")
        scheduler.start()
        error = await asyncio.wait_for(errors.get(), LIMIT)
        scheduler.shutdown()
        await asyncio.sleep(0)
    assert isinstance(error, asyncio.CancelledError)


class GreenTimeout(BaseException):
    """As gevent.Timeout is, which may be the job's or its caller's."""


def test_an_error_that_is_no_exception_fails_a_run_and_still_reaches_a_caller(name):
    errors = []
    hook = {"on_error": lambda error, _: errors.append(error)}
    with Election(name, url="memory:", **hook, **LASTING) as election:
        with pytest.raises(GreenTimeout):
            election.run_once("called", 1, raising(GreenTimeout()), **TWICE)
        assert errors == []
        election.every("scheduled", 0.05, raising(GreenTimeout()), retry=False)
        eventually(lambda: errors)
        assert {record.last_failure.name for record in election.jobs()} == {"GreenTimeout"}


async def test_a_handover_that_the_tasks_of_a_group_wrap_is_not_reported(name):
    async def export():
        try:
            started.set()
            await asyncio.Event().wait()
        except asyncio.CancelledError as error:
            raise OSError("export failed") from error

    async def job(_):
        try:
            async with asyncio.TaskGroup() as tasks:
                tasks.create_task(export())
        finally:
            asyncio.get_running_loop().call_soon(ended.set)

    errors, started, ended = [], asyncio.Event(), asyncio.Event()
    hook = {"on_error": lambda error, _: errors.append(error)}
    async with aio.Election(name, url="memory:", drain_limit=0.05, **hook, **LASTING) as election:
        election.every("export", 0.05, job, overlap="skip", retry=False)
        await started.wait()
    await ended.wait()
    await asyncio.sleep(0.1)
    assert errors == []


async def test_a_hook_that_awaits_a_cancelled_future_is_logged(name, caplog):
    async def hook(*_):
        raise asyncio.CancelledError

    async with aio.Election(name, url="memory:", on_error=hook, **LASTING) as election:
        election.every("bill", 0.05, fails_once, retry=False)
        await asyncio.to_thread(eventually, lambda: "on_error failed" in caplog.text)
