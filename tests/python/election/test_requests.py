"""Requests that are under way: how long one waits for them, and how they end."""

import threading
import time

import pytest
from acquaintance import together
from conftest import LIMIT, eventually, refused

from interrex import Election, ElectionTimeout, InterrexError, NotLeaderError, Version


def test_timeouts(own_redis, name):
    with together(
        Election(name, url=own_redis.url, profile="wide", timeout=30),
        Election(name, url=own_redis.url, profile="wide", timeout=30),
    ) as (first, second):
        first.publish("before")
        own_redis.freeze()
        for call in (
            lambda: first.publish("frozen", timeout=0.1),
            lambda: first.set_meta("frozen", timeout=0.1),
            lambda: first.send(second.id, "frozen", timeout=0.1),
        ):
            began = time.monotonic()
            with pytest.raises(ElectionTimeout, match=r"0\.1 s.*may still") as caught:
                call()
            assert isinstance(caught.value, TimeoutError)
            assert 0.09 < time.monotonic() - began < 5
        own_redis.thaw()
        first.publish("after", timeout=LIMIT)
        eventually(lambda: second.value == "after")
        eventually(
            lambda: first.is_leader() and not first._conversation.requests
        )  # though nobody waits


def test_stopped(place, name):
    election = Election(name, **place)
    refused("STOPPED", lambda: election.send("all", 1))
    with pytest.raises(NotLeaderError):
        election.publish(1)
    assert election.value is None
    assert election.meta is None
    with election:
        eventually(election.is_leader)
        election.publish("kept", timeout=LIMIT)
    refused("STOPPED", lambda: election.send("all", 1))
    with pytest.raises(NotLeaderError):
        election.publish(1)


def test_what_is_under_way_ends_with_a_stop(own_redis, name):
    ends = []

    def publish():
        try:
            election.publish("frozen")
        except InterrexError as error:
            ends.append(error.code)

    with Election(name, url=own_redis.url) as election:
        eventually(election.is_leader)
        own_redis.freeze()
        threads = [threading.Thread(target=publish) for _ in range(4)]
        for thread in threads:
            thread.start()
        time.sleep(0.1)
        election.stop()
        for thread in threads:
            thread.join(LIMIT)
            assert not thread.is_alive()
    assert len(ends) == 4
    assert len(election._conversation.requests) == 0


def test_many_threads_at_once(members):
    """Each is told of its own, whoever drains."""
    first, second, third = members
    versions = []
    failures = []
    over = threading.Event()

    def guarded(work, times):
        try:
            for n in range(times):
                work(n)
        except BaseException as error:
            failures.append(error)

    def drain():
        while not over.is_set():
            for _ in first.events(timeout=0.01):
                pass

    works = [
        *[lambda n: versions.append(first.publish(n, timeout=LIMIT))] * 6,
        *[lambda n: first.send("all", n, timeout=LIMIT)] * 3,
        lambda n: first.send(second.id, n, timeout=LIMIT),
        lambda n: n % 8 == 0 and first.set_meta(n, timeout=LIMIT),  # goes with a heartbeat
        lambda n: (first.is_leader(), first.value, first.meta, first.members(), first.leader),
    ]
    threads = [threading.Thread(target=guarded, args=[work, 25]) for work in works]
    drains = [threading.Thread(target=guarded, args=[lambda _: drain(), 1]) for _ in range(3)]
    for thread in (*threads, *drains):
        thread.start()
    for thread in threads:
        thread.join(LIMIT)
        assert not thread.is_alive()
    over.set()
    for thread in drains:
        thread.join(LIMIT)
        assert not thread.is_alive()
    assert failures == []
    assert len(set(versions)) == 6 * 25
    eventually(lambda: third.value == first.value)
    assert first.meta == 24
    assert len(first._conversation.requests) == 0


def test_more_than_can_be_under_way(own_redis, name):
    with Election(name, url=own_redis.url, timeout=30) as election:
        eventually(election.is_leader)
        own_redis.freeze()
        for _ in range(1024):
            election._handle.publish(b"1")  # as if so many threads waited
        full = refused("FULL", lambda: election.publish(2, timeout=LIMIT))
        assert "1024" in str(full)
        own_redis.thaw()
        eventually(lambda: election.is_leader() and election.value == 1)

        def is_accepted():
            try:
                return election.publish(2, timeout=LIMIT) > Version(0, 0)
            except InterrexError as error:
                if error.code != "FULL":
                    raise
                return False

        eventually(is_accepted)  # the value shows before the first request settles


def test_metrics_count_messages(members):
    first, second, third = members
    before = first.metrics()
    first.send("followers", 1, timeout=LIMIT)
    assert first.metrics()["messages_sent"] > before["messages_sent"]
    eventually(lambda: second.metrics()["messages_received"] > 0)
    assert third.metrics()["messages_dropped"] == 0
