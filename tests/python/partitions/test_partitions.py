"""Groups of partitions in programs with threads."""

import collections
import contextlib
import gc
import json
import logging
import os
import queue
import signal
import threading
import weakref
import zlib

import pytest
from conftest import LASTING, LIMIT, eventually, refused

from interrex import ConfigError, Credentials, Election, InterrexError, Partitions

QUICK = {"profile": "fast", "heartbeat": 0.05, "timeout": 1}


@contextlib.contextmanager
def running(group, handler):
    with group:
        runner = threading.Thread(target=group.run, args=(handler,))
        runner.start()
        yield group
    runner.join(LIMIT)
    assert not runner.is_alive()


def counts(*groups):
    return sorted(len(group.owned()) for group in groups)


def test_work_moves_with_its_checkpoint(url, name):
    done = collections.defaultdict(list)
    checkpointed = collections.Counter()

    def member():
        group = Partitions(name, url=url, partitions=4, **QUICK)

        def work(partition, leadership):
            election = group.election(partition)
            step = (election.value or 0) + 1
            done[partition].append(step)
            leadership.draining.wait()
            election.publish(step)
            checkpointed[partition] += 1

        return running(group, work)

    def calls():
        return sum(map(len, list(done.values())))

    with member() as first:
        eventually(lambda: calls() == 4)
        with member() as second:
            eventually(lambda: calls() == 6 and counts(first, second) == [2, 2])
            moved = second.owned()
            assert sorted(first.owned() + moved) == [0, 1, 2, 3]
        eventually(lambda: calls() == 8)
    assert done == {p: [1, 2, 3] if p in moved else [1] for p in range(4)}
    assert checkpointed.total() == 8


def test_events_and_a_second_start(name):
    group = Partitions(name, url="memory:", partitions=["eu", "us"], **LASTING)
    for _ in range(2):
        with group:
            eventually(lambda: group.owned() == ["eu", "us"])
            events = group.events()  # the first round's iterator, which has ended, still exists
            assert group.owns("eu")
            assert repr(group).endswith("started, owns 2 of 2>")
        told = [
            (e.kind, e.partition, e.reason)
            for e in events
            if e.kind not in ("members", "connected")
        ]
        assert (told[0][0], told[-1][0]) == ("started", "stopped")
        for partition in group.partitions:
            own = [(kind, reason) for kind, of, reason in told if of == partition]
            assert own == [("assigned", None), ("revoked", "stopped")]
        assert group.owned() == []


def test_more_members_than_partitions_and_weights(name):
    with contextlib.ExitStack() as stack:

        def join(name, **options):
            return stack.enter_context(Partitions(name, url="memory:", **QUICK, **options))

        few = [join(name, partitions=2, label=label) for label in "abc"]
        heavy, light = (join(f"{name}-2", partitions=8, weight=weight) for weight in (3, 1))
        eventually(lambda: counts(*few) == [0, 1, 1])
        eventually(lambda: [member.label for member in few[0].members()] == ["a", "b", "c"])
        eventually(lambda: (len(heavy.owned()), len(light.owned())) == (6, 2))


@pytest.mark.parametrize(
    ("options", "words"),
    [
        ({"partitions": 0}, "1 to 4096"),
        ({"partitions": []}, "1 to 4096"),
        ({"partitions": 4097}, "1 to 4096"),
        ({"partitions": -1}, "1 to 4096"),
        ({"partitions": 2**70}, "1 to 4096"),
        ({"partitions": 2.5}, "list of their names"),
        ({"partitions": True}, "list of their names"),
        ({"partitions": "eu"}, "list of their names"),
        ({"partitions": {"eu", "us"}}, "list of their names"),
        ({"partitions": ["eu", "us", "eu"]}, '"eu" twice'),
        ({"partitions": ["eu", 1]}, "1 is not a str"),
        ({"partitions": ["e\0u"]}, "zero characters"),
        ({"weight": 0}, "1 to 1000"),
        ({"weight": 1.5}, "1 to 1000"),
        ({"weight": 2**32 + 1}, "1 to 1000"),
        ({"priority": 1}, "does not apply"),
        ({"stall_limit": 5}, "interrex.aio"),
        ({"meta": "x" * 5000}, "3072"),
    ],
)
def test_bad_options_are_named(name, options, words):
    with pytest.raises(ConfigError, match=words) as caught:
        Partitions(name, url="memory:", **{"partitions": 2, **options})
    assert caught.value.option == next(iter(options))


def test_misuse_is_refused(name):
    group = Partitions(name, url="memory:", partitions=2)
    for unknown in (2, -1, "0", True, None, []):
        for call in (group.owns, group.election):
            with pytest.raises(ValueError, match="has no partition"):
                call(unknown)
    with pytest.raises(TypeError, match="str, bytes or an int"):
        group.partition_of(1.5)
    refused("STATE", group.election(0).start, "with its group")
    refused("STOPPED", lambda: group.run(print))
    observer = Partitions(name, url="memory:", partitions=2, candidate=False)
    refused("CONFIG", lambda: observer.run(print), "only observes")


def test_partition_of_is_crc32(name):
    group = Partitions(name, url="memory:", partitions="1000\n")
    assert group.partition_of("123456789") == 0xCBF43926 % 1000  # the standard's check value
    assert group.partition_of(123456789) == group.partition_of(b"123456789") == 262
    assert group.partition_of("zürich") == zlib.crc32(b"z\xc3\xbcrich") % 1000
    assert Partitions(name, url="memory:", partitions=["a", "b", "c"]).partition_of("") == "a"


def test_another_list_is_a_mismatch(name):
    with Partitions(name, url="memory:", partitions=2, **QUICK) as group:
        eventually(lambda: group.owned() == [0, 1])
        refused("MISMATCH", Partitions(name, url="memory:", partitions=3, **QUICK).start)
        assert group.owned() == [0, 1]


def test_a_handler_that_raises_is_reported_and_restarted(name, caplog):
    calls = collections.Counter()

    def work(partition, leadership):
        calls[partition] += 1
        if partition == 0 and calls[0] < 3:
            raise KeyError("tenant")

    group = Partitions(name, url="memory:", partitions=2, **LASTING)
    events = group.events()
    with running(group, work):
        eventually(lambda: calls[0] == 3)
        assert group.owned() == [0, 1]
    assert calls == {0: 3, 1: 1}
    errors = [(e.partition, type(e.error.__cause__)) for e in events if e.kind == "error"]
    assert errors == [(0, KeyError)] * 2
    assert [r.exc_info[0] for r in caplog.records if r.levelno == logging.ERROR] == [KeyError] * 2


def test_a_handler_that_ignores_its_drain_loses_the_partition(name, caplog):
    release, seen = threading.Event(), []

    def work(partition, leadership):
        seen.append(leadership)
        release.wait(LIMIT)

    options = {"url": "memory:", "partitions": 1, "drain_limit": 0.1, **QUICK}
    with running(Partitions(name, **options), work) as first, Partitions(name, **options) as second:
        eventually(lambda: seen)
        first.set_eligible(False)
        assert not seen[0].check()
        eventually(lambda: second.owns(0))
        assert len(first.members()) == 2
        first.set_eligible(True)
        second.stop()
        eventually(lambda: first.owns(0))
        eventually(lambda: "idle until the handler" in caplog.text)
        assert len(seen) == 1  # calls for one partition do not overlap
        release.set()
        eventually(lambda: len(seen) == 2)
        assert seen[1].term > seen[0].term


def test_a_handler_may_stop_its_group(name):
    with Partitions(name, url="memory:", partitions=1, drain_limit=600, **LASTING) as group:
        group.run(lambda partition, leadership: group.stop())
        assert group.owned() == []


def test_an_election_outlasts_its_assignments(name):
    with Partitions(name, url="memory:", partitions=1, **QUICK) as group:
        election, late = group.election(0), queue.Queue()
        for tick in (1, 2):
            group.set_eligible(False)
            assert not group.owns(0)
            eventually(lambda: election.role == "stopped")
            assert election.run_once("kept", tick, lambda run: late.put(run.tick)) is None
            threading.Timer(0.05, group.set_eligible, (True,)).start()
            with election.lead(LIMIT):
                assert election.run_once("job", tick, lambda run: run.tick).value == tick
                assert late.get(timeout=LIMIT) == tick
            assert group.election(0) is election
    refused("STOPPED", election.lead(LIMIT).__enter__)


def test_a_killed_members_partitions_move(shared_redis, name, programs):
    options = {"url": shared_redis.url, "partitions": 6, **QUICK}
    code = """
        import json, sys, interrex
        def work(partition, leadership):
            group.election(partition).publish(f"checkpoint {partition}")
            sys.stdout.write(f"{partition}\\n")
        with interrex.Partitions(sys.argv[1], **json.loads(sys.argv[2])) as group:
            group.run(work)
    """
    found = {}
    group = Partitions(name, **options)
    with running(group, lambda p, _: found.update({p: group.election(p).value})):
        eventually(lambda: len(found) == 6)
        other = programs(code, name, json.dumps(options))
        theirs = {int(other.line()) for _ in range(3)}
        other.process.kill()
        expected = {p: f"checkpoint {p}" if p in theirs else None for p in range(6)}
        eventually(lambda: found == expected)


@pytest.mark.skipif(not hasattr(os, "fork"), reason="needs fork")
def test_fork_and_exit_without_a_stop(name, programs):
    code = """
        import os, threading, time, warnings, interrex
        warnings.simplefilter("ignore", DeprecationWarning)
        unused, group = (interrex.Partitions(n, url="memory:", partitions=2) for n in "ab")
        def own_all(group):
            group.start()
            while len(group.owned()) < 2:
                time.sleep(0.01)
        own_all(group)
        if os.fork() == 0:
            own_all(unused)
            try:
                group.stop()
            except interrex.ForkedError:
                print("child", group.owned(), unused.owned())
        else:
            os.wait()
            print("parent", group.owned())
            work = lambda partition, leadership: leadership.draining.wait()
            threading.Thread(target=group.run, args=(work,), daemon=True).start()
    """
    assert programs(code).finish().splitlines() == ["child [] [0, 1]", "parent [0, 1]"]


@pytest.mark.skipif(not hasattr(os, "fork"), reason="needs fork")
def test_a_forked_child_cannot_use_a_partition_that_was_elsewhere(programs):
    code = """
        import os, signal, warnings, interrex
        warnings.simplefilter("ignore", DeprecationWarning)
        group = interrex.Partitions("a", url="memory:", partitions=1, candidate=False)
        group.start()
        election = group.election(0)
        if os.fork() == 0:
            signal.alarm(10)  # a child that hangs would keep the test's pipe open
            for use in (lambda: election.run_once("job", 1, print), election.jobs):
                try:
                    print(use(), flush=True)
                except interrex.InterrexError as error:
                    print(error.code, flush=True)
            os._exit(0)
        os.wait()
        print(election.run_once("job", 1, print))
    """
    assert programs(code).finish().splitlines() == ["FORKED", "FORKED", "None"]


def test_a_group_has_one_thread_and_ends_with_its_last_reference(name):
    before = set(threading.enumerate())
    group = Partitions(name, url="memory:", partitions=64, **LASTING)
    group.start()
    eventually(lambda: len(group.owned()) == 64)
    (thread,) = set(threading.enumerate()) - before
    election = group.election(0)
    group = None
    gc.collect()
    thread.join(LIMIT)
    assert not thread.is_alive()
    assert not election.is_leader()


def is_collected(reference):
    gc.collect()
    return reference() is None


def test_a_group_that_failed_to_start_is_freed(name):
    with Partitions(name, url="memory:", partitions=2, **LASTING):
        group = Partitions(name, url="memory:", partitions=3, **LASTING)
        refused("MISMATCH", group.start)
    inner, group = weakref.ref(group._group), None
    eventually(lambda: is_collected(inner))


def test_a_stopped_group_is_freed_although_its_handler_refers_to_it(name):
    with Partitions(name, url="memory:", partitions=2, **LASTING) as group:
        group.handle("owned", lambda _payload, _call, group=group: group.owned())
    inner, group = weakref.ref(group._group), None
    eventually(lambda: is_collected(inner))


def test_credentials_and_one_outage_report(own_redis, name, caplog):
    def ask():
        return Credentials("default", "any")

    with Partitions(name, url=own_redis.url, partitions=16, credentials=ask, **QUICK) as group:
        eventually(lambda: len(group.owned()) == 16)
        own_redis.end()
        eventually(lambda: group.owned() == [] and caplog.records)
    assert len([record for record in caplog.records if record.levelno >= logging.WARNING]) < 8


def test_a_partition_that_cannot_start_is_reported(name):
    with Partitions(name, url="memory:", partitions=2, **QUICK) as group:
        group.set_eligible(False)
        events = group.events(LIMIT)
        with Election(f"{name}/1", url="memory:", protocol="quorum", **QUICK):
            group.set_eligible(True)
            error = next(event for event in events if event.kind == "error")
            assert isinstance(error.error, InterrexError)
            assert (error.partition, error.error.code) == (1, "MISMATCH")
        eventually(lambda: group.owned() == [0, 1])


def test_a_signal_handler_stops_the_group(name, programs):
    code = """
        import signal, interrex
        def work(partition, leadership):
            print("working")
            leadership.draining.wait()
            print("drained", leadership.check())
        with interrex.Partitions("a", url="memory:", partitions=1) as group:
            signal.signal(signal.SIGINT, lambda *_: group.stop())
            group.run(work)
    """
    program = programs(code)
    assert program.line() == "working"
    program.signal(signal.SIGINT)
    assert program.finish() == "drained True"


def test_a_partition_works_although_it_is_asked_for_while_its_election_is_collected(name):
    """A finalizer stands for any thread that runs during a collection."""
    found = []

    class Garbage:
        def __del__(self):
            found.append(group.election(0))

    group = Partitions(name, partitions=1, url="memory:", **LASTING)
    group.start()
    group.set_eligible(False)
    garbage = Garbage()
    garbage.cycle, garbage.election = garbage, group.election(0)
    group.set_eligible(False)  # the group drops the election, which is stopped
    del garbage
    gc.collect()
    assert found
    events = group.events(LIMIT)
    group.set_eligible(True)
    assert any(event.kind == "assigned" for event in events)
    group.stop()
