"""A TaskGroup's handled failure is no cancellation."""

import asyncio
import contextlib

import pytest
from conftest import LASTING, LIMIT, lose_soon

from interrex import aio


async def fail():
    raise OSError("no route")


async def handle_a_failed_group(*siblings):
    with contextlib.suppress(ExceptionGroup):
        async with asyncio.TaskGroup() as tasks:
            for work in (*siblings, fail):
                tasks.create_task(work())


async def outcome_of(name, job):
    async with aio.Election(name, url="memory:", **LASTING) as election:
        with pytest.raises(asyncio.CancelledError):
            await asyncio.create_task(election.run_once("bill", 1, job))
        (record,) = await election.jobs()
    return record.outcome


async def test_a_cancelled_subtask_fails_the_job(name):
    async def job(_):
        await handle_a_failed_group()
        await handle_a_failed_group()
        subtask = asyncio.create_task(asyncio.sleep(LIMIT))
        subtask.cancel()
        await subtask

    assert await outcome_of(name, job) == "failed"


async def test_cancelling_the_job_still_interrupts_it(name):
    async def job(_):
        await handle_a_failed_group()
        asyncio.current_task().cancel()
        await asyncio.sleep(LIMIT)

    assert await outcome_of(name, job) == "interrupted"


@pytest.mark.parametrize("progress_timeout", [None, LIMIT])
async def test_leader_work_is_called_again_after_a_loss_and_returns(losing, progress_timeout):
    terms = []

    async def work(leadership):
        terms.append(leadership.token.term)
        await handle_a_failed_group()
        if len(terms) == 1:
            lose_soon(losing)
            await asyncio.sleep(LIMIT)
        return "done"

    assert await asyncio.create_task(losing.run(work, progress_timeout=progress_timeout)) == "done"
    assert len(set(terms)) == 2


async def test_a_cancellation_from_outside_that_the_group_swallows_still_counts(losing):
    async def cancel_in_cleanup():
        try:
            await asyncio.sleep(LIMIT)
        finally:
            await asyncio.sleep(0.01)
            running.cancel()
            await asyncio.sleep(0.01)

    async def work(_):
        await handle_a_failed_group(cancel_in_cleanup)
        with contextlib.suppress(asyncio.CancelledError):  # Python 3.13 delivers it again
            await asyncio.sleep(0)
        return running.cancelling()

    running = asyncio.create_task(losing.run(work, progress_timeout=LIMIT))
    assert await running == 1


@pytest.mark.parametrize("is_in_generator", [False, True])
async def test_the_code_after_the_group_sees_no_cancellation(losing, is_in_generator):
    @contextlib.asynccontextmanager
    async def failing_group():
        async with asyncio.TaskGroup() as tasks:
            yield tasks.create_task(fail())

    async def work(_):
        if is_in_generator:
            with contextlib.suppress(ExceptionGroup):
                async with failing_group():
                    pass
        else:
            await handle_a_failed_group()
        return asyncio.current_task().cancelling()

    assert await asyncio.create_task(losing.run(work)) == 0


async def test_a_traceback_has_no_frame_of_ours_inside_the_work(losing):
    async def work(_):
        await asyncio.create_task(fail())

    with pytest.raises(OSError, match="no route") as caught:
        await losing.run(work)
    assert [entry.name for entry in caught.traceback[-2:]] == ["work", "fail"]
