"""What members tell each other: meta, messages, the published value, over every medium."""

import itertools
import threading

import pytest
from conftest import LIMIT, POSTGRES_MESSAGE_MAX, eventually, refused

from interrex import Election, InterrexError, NotLeaderError, Version

JSON = {"text": 'Grüße, 世界 \0 "', "list": [1, -2.5, True, None, {"deep": [[]]}], "": {}}


@pytest.fixture
def alone(name):
    with Election(name, url="memory:") as election:
        eventually(election.is_leader)
        yield election


def told(events, kind, count=1):
    """The next events of this kind."""
    found = list(itertools.islice((e for e in events if e.kind == kind), count))
    assert len(found) == count
    return found


# ---- meta


def metas(election):
    return {member.label: member.meta for member in election.members()}


def test_every_member_sees_every_meta(members):
    first, second, third = members
    for election in members:
        eventually(
            lambda election=election: (
                metas(election) == {"first": {"number": 1}, "second": {"number": 2}, "third": None}
            )
        )
        assert election.leader.meta == {"number": 1}
    assert [one.meta for one in members] == [{"number": 1}, {"number": 2}, None]
    first.set_meta(JSON, timeout=LIMIT)
    third.set_meta(["observes"], timeout=LIMIT)
    second.set_meta(None, timeout=LIMIT)
    for election in members:
        eventually(
            lambda election=election: (
                metas(election) == {"first": JSON, "second": None, "third": ["observes"]}
            )
        )
        eventually(lambda election=election: election.leader.meta == JSON)
    assert [one.meta for one in members] == [JSON, None, ["observes"]]


def test_a_meta_is_told_by_the_next_start(place, name):
    election = Election(name, **place)
    election.set_meta("before", timeout=LIMIT)
    assert election.meta == "before"
    with election:
        eventually(lambda: [member.meta for member in election.members()] == ["before"])
        election.set_meta("while", timeout=LIMIT)
        assert [member.meta for member in election.members()] == ["while"]
    with election:
        eventually(lambda: [member.meta for member in election.members()] == ["while"])


def test_the_leader_of_an_event_has_its_meta(members):
    first, second, _ = members
    events = second.events(timeout=LIMIT)
    first.transfer(second.id)
    leaders = (event.leader for event in events if event.kind == "leader" and event.leader)
    leader = next(leader for leader in leaders if leader.id == second.id)
    assert leader == (second.id, "second", second.term, {"number": 2})


def test_what_is_read_is_the_readers_own(members):
    first, second, _ = members
    first.publish({"list": []}, timeout=LIMIT)
    eventually(lambda: second.value is not None)
    second.value["list"].append(1)
    second.meta["number"] = 7
    second.members()[0].meta["number"] = 7
    assert second.value == {"list": []}
    assert second.meta == {"number": 2}
    assert second.members()[0].meta == {"number": 1}


def test_rows_are_hashable_whatever_their_meta(members):
    assert len({*members[0].members(), members[0].leader}) == 4


# ---- messages


def test_messages_reach_whom_they_are_for(members):
    first, second, third = members
    heard = [election.events(timeout=LIMIT) for election in members]
    second.send("leader", ["to the leader", JSON])
    third.send("leader", "observers may speak")
    first.send("followers", "to the followers")
    first.send(third.id, "to one")
    second.send("all", "to all")
    second.send(third.id, "to one, too")

    def data(events, count):
        return [(event.data, event.from_id, event.from_leader) for event in events]

    ids = [election.id for election in members]
    to_first = [
        (["to the leader", JSON], ids[1], False),
        ("to all", ids[1], False),
        ("observers may speak", ids[2], False),
    ]
    got = data(told(heard[0], "message", 3), 3)
    assert sorted(got, key=str) == sorted(to_first, key=str)
    assert data(told(heard[1], "message"), 1) == [("to the followers", ids[0], True)]
    to_third = [
        ("to the followers", ids[0], True),
        ("to one", ids[0], True),
        ("to all", ids[1], False),
        ("to one, too", ids[1], False),
    ]
    got = data(told(heard[2], "message", 4), 4)
    assert sorted(got, key=str) == sorted(to_third, key=str)
    # Nothing else was for anybody, nor came back to its sender.
    first.send("followers", "last")
    third.send("leader", "last")
    assert [told(events, "message")[0].data for events in heard] == ["last", "last", "last"]


def test_messages_of_a_sender_keep_their_order(members):
    first, second, third = members
    heard = second.events(timeout=LIMIT)
    senders = [
        threading.Thread(target=lambda e=e: [e.send("all", n) for n in range(100)])
        for e in (first, third)
    ]
    for sender in senders:
        sender.start()
    events = told(heard, "message", 200)
    for sender in senders:
        sender.join(LIMIT)
        assert not sender.is_alive()
    for sender in (first, third):
        assert [e.data for e in events if e.from_id == sender.id] == list(range(100))


def test_a_message_to_nobody(members):
    first, second, _ = members
    refused("STATE", lambda: first.send("leader", 1), "this member is the leader")
    refused("NO_MEMBER", lambda: first.send("0" * 31 + "1", 1), "members()")
    refused("NO_MEMBER", lambda: first.send("leaders", 1), "'leader', 'followers', 'all'")
    refused("NO_MEMBER", lambda: first.send("é" * 32, 1), "hexadecimal")
    gone = second.id
    second.stop()
    eventually(lambda: len(first.members()) == 2)
    refused("NO_MEMBER", lambda: first.send(gone, 1))


def test_without_a_leader_nobody_hears(name):
    with Election(name, url="memory:", candidate=False) as election:
        refused("NO_MEMBER", lambda: election.send("leader", 1), "no leader")


@pytest.mark.parametrize("to", [None, 7, b"all", ["all"], "a\0ll"])
def test_whom_a_message_is_for_is_a_text(alone, to):
    with pytest.raises(TypeError, match="to: "):
        alone.send(to, 1)


# ---- the published value


def test_everybody_receives_the_value(members):
    heard = [election.events(timeout=LIMIT) for election in members]
    first, second, third = members
    assert [one.value for one in members] == [None, None, None]
    versions = [first.publish(value, timeout=LIMIT) for value in (JSON, [], None, 0, "last")]
    assert first.value == "last"
    assert versions == sorted(set(versions))
    assert versions[0] > Version(first.term, 0)
    assert all(version.term == first.term for version in versions)
    for election, events in zip(members, heard, strict=True):
        eventually(lambda election=election: election.value == "last")
        got = []
        while not got or got[-1] != (versions[-1], "last"):
            (event,) = told(events, "value")
            got.append((event.version, event.value))
        # The newest waits; what it replaced may have been left out.
        assert [version for version, _ in got] == sorted({version for version, _ in got})
        assert set(map(str, got)) <= set(
            map(str, zip(versions, [JSON, [], None, 0, "last"], strict=True))
        )
    for election in (second, third):
        with pytest.raises(NotLeaderError):
            election.publish("not by a follower")
    assert first.value == "last"


def test_the_next_leader_inherits_the_value(members, place, name):
    first, second, _ = members
    before = first.publish({"step": 1}, timeout=LIMIT)
    first.transfer(second.id)
    eventually(second.is_leader)
    assert second.value == {"step": 1}
    with pytest.raises(NotLeaderError):
        first.publish("no longer")
    assert second.publish({"step": 2}, timeout=LIMIT) > before
    eventually(lambda: first.value == {"step": 2})
    with Election(name, label="late", candidate=False, **place) as late:
        eventually(lambda: late.value == {"step": 2})


# ---- sizes, and what JSON has no form for


def send_to_all(election, value):
    election.send("all", value)


@pytest.mark.parametrize(
    ("call", "limit"),
    [(Election.set_meta, 3072), (send_to_all, 65536), (Election.publish, 65536)],
    ids=["meta", "message", "value"],
)
def test_the_largest_passes_and_a_larger_one_names_the_limit(members, place, call, limit):
    if call is send_to_all and place["url"].startswith("postgres"):
        limit = POSTGRES_MESSAGE_MAX
    first, second, _ = members
    heard = second.events(timeout=LIMIT)
    call(first, "x" * (limit - 2))
    too_large = refused("TOO_LARGE", lambda: call(first, "x" * (limit - 1)))
    assert str(limit) in str(too_large)
    assert str(limit + 1) in str(too_large)
    refused("TOO_LARGE", lambda: call(first, "ü" * (limit // 2)))
    if limit == 3072:
        eventually(lambda: len(second.leader.meta or "") == limit - 2)
        assert len(first.meta) == limit - 2
    else:
        event = next(e for e in heard if e.data or e.value)
        assert len(event.data or event.value) == limit - 2


def test_a_meta_that_is_too_large_is_no_option(name):
    with pytest.raises(InterrexError, match=r"meta.*3072"):
        Election(name, url="memory:", meta="x" * 3072)
