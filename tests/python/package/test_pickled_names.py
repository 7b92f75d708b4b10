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


def test_a_feed_status_of_version_0_5_gets_the_later_fields():
    state = b"(lVorders\naNaI00\naI7\naNaNaNaI00\naI00\na"
    status = pickle.loads(b"\x80\x02cinterrex._feed\nFeedStatus\n)\x81" + state + b"b.")
    assert status == bullmq.FeedStatus("orders", None, False, 7, None, None, None, False, False)
