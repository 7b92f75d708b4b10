"""Members that have only a name and a URL, and those that lack the URL."""

import time

import pytest
from conftest import eventually

from interrex import ConfigError, Election, Partitions, aio


def test_a_leader_outlasts_its_connections_and_a_pause_of_the_store(own_redis, name):
    options = {"url": own_redis.url, "links": "off"}
    with Election(name, **options) as leader:
        eventually(leader.is_leader)
        token = leader.token
        with Election(name, max_members=99, **options) as standby:
            assert not standby.is_leader()
            for kind in ("pubsub", "normal"):
                own_redis.call("CLIENT", "KILL", "TYPE", kind)
            own_redis.freeze()
            time.sleep(2)  # longer than a fast lease
            own_redis.thaw()
            renewals = leader.metrics()["renewals"]
            eventually(lambda: leader.metrics()["renewals"] > renewals)
            assert (leader.token, standby.is_leader()) == (token, False)


@pytest.mark.parametrize(
    ("make", "options"),
    [
        (Election, {}),
        (aio.Election, {}),
        (Partitions, {"partitions": 2}),
        (aio.Partitions, {"partitions": 2}),
    ],
)
def test_a_missing_url_is_refused_with_the_remedies(make, options, monkeypatch):
    monkeypatch.delenv("INTERREX_URL", raising=False)
    with pytest.raises(ConfigError, match=r"INTERREX_URL is not set.*redis:.*local:"):
        make("x", **options)
