"""Caches and result backends hold pickles of public values, which other releases must load."""

import pickle

import pytest

import interrex
from interrex import bullmq

HOMES = {
    "_credentials": "Credentials",
    "_errors": "InterrexError HandlerError LeadershipLost LockTaken NotLeaderError",
    "_feed": "FeedStatus",
    "_once": "JobFailure JobRecord ManualRun MissedTicks RecentRun",
    "_once_calls": "Ran",
    "_succession": "Succession",
    "_types": "Event Leader LockHolder Member Token Version",
    "bullmq": "Origin",
}


@pytest.mark.parametrize("module", HOMES)
def test_a_value_is_pickled_under_the_name_that_it_was_released_with(module):
    for name in HOMES[module].split():
        kind = getattr(interrex, name, None) or getattr(bullmq, name)
        assert pickle.dumps(kind, protocol=0).startswith(f"cinterrex.{module}\n{name}\n".encode())
