"""This checkout continues the feeds and job histories that the releases stored."""

import pytest

from .releases import ROOT, SINCE_POSTGRES_FEEDS
from .stored_elections import fixture
from .stores import Redis
from .workers import SINCE_FEEDS, Worker


@pytest.mark.parametrize("release", SINCE_FEEDS)
def test_the_work_of_a_crashed_steady_leader_continues(release, stack, tmp_path):
    store, old = Redis(stack, tmp_path), fixture(release, "work-redis")
    store.load(old["data"])
    new = Worker(store, ROOT, "new", work=["poll"])
    new.call("feed", store.server.port, 4)
    assert new.leading().call("get", "term") > old["term"]
    history = new.history()
    if release not in SINCE_POSTGRES_FEEDS:
        assert history[0]["lastFailure"].pop("at") > 0  # these stored it, but did not list it
    assert history == old["history"]
    assert new.call("tick", 3) == 1
    new.expect_events(4)
