"""The connection to the medium: a store that goes and comes, and what is known meanwhile."""

from conftest import LIMIT, eventually

from interrex import Election
from interrex.aio import Election as AioElection

QUICK = {"heartbeat": 0.2, "timeout": 2}


def test_an_outage_is_told_once_and_so_is_its_end(own_redis, name):
    leader = Election(name, url=own_redis.url, label="leader", **QUICK)
    follower = Election(name, url=own_redis.url, label="follower", heartbeat=0.21, timeout=2)
    assert not follower.connected
    with leader:
        eventually(leader.is_leader)
        events = follower.events(timeout=LIMIT)
        with follower:
            assert next(e for e in events if e.kind == "connected").connected is True
            assert follower.connected
            assert next(e for e in events if e.kind == "leader").leader.label == "leader"
            own_redis.kill()
            told = []
            while not told or told[-1].kind != "leader":
                told.append(next(events))
            assert [e.connected for e in told if e.kind == "connected"] == [False]
            errors = [e.error.code for e in told if e.kind == "error"]
            assert errors
            assert len(errors) == len(set(errors))
            assert not [e for e in told if e.kind == "warning"]
            assert told[-1].leader is None
            assert (follower.leader, follower.term, follower.connected) == (None, 0, False)
            assert {member.role for member in follower.members()} <= {"follower"}
            for member in follower.members():
                assert (member.last_seen == 0.0) if member.is_self else (member.last_seen > 1)
            own_redis.restart()
            assert next(e for e in events if e.kind == "connected").connected is True
            assert next(e for e in events if e.kind == "leader").leader is not None
            assert follower.connected
        assert not follower.connected


def test_repr_shows_the_connection(name):
    with Election(name, url="memory:", **QUICK) as election:
        event = next(e for e in election.events(timeout=LIMIT) if e.kind == "connected")
    assert repr(event) == "Event(kind='connected', connected=True)"


async def test_asyncio_tells_it_too(name):
    async with AioElection(name, url="memory:", **QUICK) as election:
        assert election.connected
        async for event in election.events():
            if event.kind == "connected":
                break
        assert event.connected is True
    assert not election.connected
