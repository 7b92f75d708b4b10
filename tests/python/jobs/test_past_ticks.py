"""Missed ticks in the record, running one by hand, and the warnings of `every`."""

import asyncio
import pickle
import time
from datetime import UTC, datetime

import pytest
from conftest import LASTING, eventually

from interrex import ConfigError, Election, JobRecord, aio
from interrex._common import wrappers
from interrex._jobs import reminder

YEAR_S = 365 * 86_400


def test_missed_ticks_are_listed(name):
    with Election(name, url="memory:", **LASTING) as election:
        for tick in (10, 50):
            election.run_once("job", tick, id, next=tick + 10)
        (record,) = election.jobs()
    for copy in (record, JobRecord(**record._asdict()), pickle.loads(pickle.dumps(record))):
        gap = copy.recent[1]
        assert gap == (20, "missed", None)
        assert (copy.misses, gap.ticks, gap.cause) == (3, 3, "not-requested")


def test_run_now_takes_a_past_tick(name):
    ticks = []
    with Election(name, url="memory:", **LASTING) as election:
        election.every("job", YEAR_S, lambda run: ticks.append(run.tick), retry=False)
        election.run_now("job", tick=datetime.fromtimestamp(50 * YEAR_S, UTC))
        eventually(lambda: ticks == [50_000 * YEAR_S])
        with pytest.raises(ConfigError, match="none of its ticks"):
            election.run_now("job", tick=50_000 * YEAR_S + 1)
        with pytest.raises(ConfigError, match="in the past"):
            election.run_now("job", tick=500_000 * YEAR_S)
        with pytest.raises(TypeError, match=r"tick is 1\.5: .* Unix milliseconds"):
            election.run_now("job", tick=1.5)


@pytest.mark.parametrize("kind", [Election, aio.Election])
def test_a_missing_start_is_reported(kind, name, caplog, monkeypatch):
    monkeypatch.setattr(reminder, "START_WITHIN_S", 0)
    election = kind(name, url="memory:")
    election.every("job", 1, id, retry=False)
    eventually(lambda: '"job" cannot run: the election has not been started' in caplog.text)


def test_a_function_that_blocks_the_loop_is_reported_once(name, caplog, monkeypatch):
    monkeypatch.setattr(wrappers, "_BLOCKING_S", 0)

    async def main():
        runs = asyncio.Queue()
        async with aio.Election(name, url="memory:", **LASTING) as election:
            election.every("plain", 0.05, runs.put_nowait, retry=False)
            election.every(
                "threaded", 0.05, lambda _: asyncio.to_thread(time.sleep, 0), retry=False
            )
            for _ in range(3):
                await runs.get()

    asyncio.run(main())
    assert caplog.text.count("blocked the event loop") == 1
    assert "sync_to_async(fn) for Django's ORM" in caplog.text
