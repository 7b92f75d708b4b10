"""``sys.exit`` in asyncio work ends that work, and the event loop goes on."""

import asyncio
import sys

import pytest
from conftest import LIMIT

from interrex import InterrexError, aio


async def exits(*_):
    await asyncio.sleep(0)
    sys.exit(3)


async def exits_in_a_thread(*_):
    await asyncio.to_thread(sys.exit, 3)


async def two_of(errors):
    for _ in range(2):
        error = await asyncio.wait_for(errors.get(), LIMIT)
        assert isinstance(error, SystemExit) or isinstance(error.__cause__, SystemExit)


@pytest.mark.parametrize("fn", [exits, exits_in_a_thread])
@pytest.mark.parametrize("kind", ["job", "poll"])
async def test_a_job_or_a_poll_fails_and_runs_again(name, kind, fn):
    errors = asyncio.Queue()
    async with aio.Election(
        name, url="memory:", on_error=lambda error, _: errors.put_nowait(error)
    ) as election:
        if kind == "job":
            election.every("work", 0.05, fn, retry=False)
        else:
            election.poll("work", 0.05, fn, restart_delay=0.01)
        await two_of(errors)


@pytest.mark.parametrize("kind", ["partition", "key", "listing"])
async def test_the_work_of_a_group_fails_and_runs_again(name, kind):
    errors = asyncio.Queue()
    group = aio.Partitions(
        name, url="memory:", partitions=1, on_error=lambda error, _: errors.put_nowait(error)
    )
    async with group:
        keys = exits if kind == "listing" else lambda: ["a"]
        running = asyncio.create_task(
            group.run(exits)
            if kind == "partition"
            else group.run_keys(exits, keys=keys, refresh=0.1)
        )
        await two_of(errors)
    await running


async def test_a_handler_fails_its_call(name):
    async with aio.Election(name, url="memory:") as election:
        election.handle("exit", exits)
        with pytest.raises(InterrexError, match=r"sys\.exit\(3\)"):
            await election.ask("exit")


def test_the_exit_of_a_signal_handler_still_ends_the_process(programs):
    code = """
        import asyncio, signal, sys
        from interrex import aio
        signal.signal(signal.SIGTERM, lambda *_: sys.exit(7))
        async def work(_):
            signal.raise_signal(signal.SIGTERM)
        async def main():
            async with aio.Election("exits", url="memory:") as election:
                election.poll("work", 0.05, work)
                await asyncio.Event().wait()
        try:
            asyncio.run(main())
        except SystemExit as error:
            print(error.code)
    """
    assert programs(code).finish() == "7"
