"""Which run times the gate makes up, given those that the ledger finds owed."""

from datetime import UTC, datetime, timedelta
from types import SimpleNamespace

import pytest
from apscheduler.triggers.interval import IntervalTrigger

from interrex._apscheduler.recovery import Recovery

FIRST = datetime(2020, 1, 1, tzinfo=UTC)
STEP = timedelta(seconds=1)


@pytest.mark.parametrize("owed_before", [0, 2])
def test_the_run_time_that_the_scheduler_still_has_is_not_made_up(owed_before):
    own = FIRST + owed_before * STEP + timedelta(microseconds=363)  # the ledger has milliseconds
    runs = SimpleNamespace(next_time=lambda _: own, misfire_limit=lambda *_: FIRST)
    job = SimpleNamespace(trigger=IntervalTrigger(seconds=1, timezone=UTC), coalesce=False)
    first_ms = int(FIRST.timestamp()) * 1000
    owed = SimpleNamespace(since=first_ms, next=first_ms, until=first_ms + 60_000)
    times = Recovery(None, None, runs, None)._times_of(job, owed)
    assert times == [FIRST + count * STEP for count in range(owed_before)]
