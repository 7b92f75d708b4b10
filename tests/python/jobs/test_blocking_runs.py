"""A coroutine that blocks its loop beyond ``stall_limit`` is not repeated once it has finished."""

import asyncio
import contextlib
import time

import pytest
from conftest import LIMIT

from interrex import JobRun, Ran, aio

STALL_S = 0.5


@pytest.mark.parametrize("has_checked", [False, True])
@pytest.mark.parametrize("then", ["returns", "checks", "swallows its cancellation"])
async def test_it_is_repeated_only_if_it_may_have_quit(
    name: str, then: str, has_checked: bool
) -> None:
    async def work(run: JobRun[aio.Leadership]) -> None:
        attempts.append(run.attempt)
        if run.attempt > 1:
            return
        if has_checked:
            assert run.leadership.check()
        time.sleep(3 * STALL_S)
        if then == "checks":
            assert not run.leadership.check()
        elif then != "returns":
            with contextlib.suppress(asyncio.CancelledError):
                await asyncio.sleep(LIMIT)

    attempts: list[int] = []
    options = {"heartbeat": 0.1, "timeout": 2, "stall_limit": STALL_S}
    async with aio.Election(name, url="memory:", **options) as election:
        assert await election.run_once("export", 1, work, retry=True) == Ran(None)
    assert attempts == ([1] if then == "returns" else [1, 2])
