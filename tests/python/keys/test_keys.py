"""run_keys: one task per listed key, on the owner of its partition; and calls to that owner."""

import asyncio
import enum
import itertools
import json
import subprocess
import threading
import time

import pytest
from conftest import LIMIT, ROOT, eventually, refused
from key_sites import Site, numbered

import interrex
from interrex import current
from interrex._keys import listing as _key_listing
from interrex._keys import threads as _key_threads
from interrex._keys.tasks import TaskRunner
from interrex.testing import AioTestPartitions, TestPartitions


@pytest.fixture(params=["threads", "asyncio"])
def site(request, name):
    made = Site(request.param, name)
    yield made
    made.close()


def spread(members, counts):
    eventually(lambda: [len(member.owned()) for member in members] == counts)


def test_each_key_runs_on_one_member_as_members_and_keys_come_and_go(site):
    site.options["partitions"], site.keys = 6, numbered(30)
    a = site.join("a")
    site.settle()
    b = site.join("b")
    spread([a, b], [3, 3])
    places = {key: "a" if a.owns(a.partition_of(key)) else "b" for key in site.keys}
    eventually(lambda: {key: it[0] for key, it in site.running.copy().items()} == places)
    for member in (a, b):
        owner = lambda key, member=member: getattr(member.owner_of(key), "label", None)  # noqa: E731
        eventually(lambda owner=owner: {key: owner(key) for key in places} == places)
    site.keys = numbered(45)[15:]
    site.do(b.refresh_keys())
    site.settle()
    site.do(a.stop())
    site.settle()
    assert (a.owner_of("key-20"), site.problems(a), site.problems(b)) == (None, [], [])


def test_the_listing_is_repeated_and_may_be_any_iterable(site):
    color = enum.Enum("Color", {"RED": "red"}, type=str)
    site.keys = (7, "7", "", "é", color.RED, "red")
    site.join("a", refresh=0.01)
    eventually(lambda: len(site.running) == 4)
    site.list = lambda: (key for key in {"7", "new"})
    eventually(lambda: set(site.running.copy()) == {7, "new"})
    assert sorted(site.starts, key=repr) == ["", "new", "é", 7, color.RED]


def test_a_new_partition_gets_a_fresh_listing_or_else_the_last(site, monkeypatch):
    monkeypatch.setattr("interrex._keys.runner._FRESH_S", 600)
    site.keys = ["stays", "goes"]
    a = site.join("a")
    site.settle()
    site.do(a.refresh_keys())  # after which the listing for its assignment is over
    b = site.join("b")
    site.keys = ["stays", "comes"]
    site.do(a.stop())
    site.settle()
    assert sorted(site.starts) == ["comes", "goes", "stays", "stays"]
    monkeypatch.undo()
    c = site.join("c")
    site.before_list = lambda: bool  # it hangs
    site.do(b.stop())
    site.settle()
    assert site.problems(c) == []


def test_a_bad_listing_is_reported_and_changes_nothing(site, monkeypatch):
    monkeypatch.setattr(TaskRunner, "keys_max", 5000)
    monkeypatch.setattr(_key_listing, "_AGAIN_S", 600)
    site.keys = numbered(4)
    a = site.join("a")
    site.settle()
    site.do(a.refresh_keys())  # after which the listing for its assignment is over
    for keys, story in (
        (lambda: {}["no database"], "failed: KeyError('no database')"),
        (lambda: None, "it returned None: it must be a list, set or other iterable"),
        (lambda: "ab", "it returned 'ab'"),
        (lambda: b"ab", "it returned b'ab'"),
        (lambda: {"id": 1}, "it returned {'id': 1}"),
        (lambda: ["new", {"id": 1}], "at index 1: the key is {'id': 1}"),
        (lambda: [(1,)], "the key is (1,)"),
        (lambda: [True], "the key is True"),
        (lambda: [1.0], "the key is 1.0"),
        (lambda: [b"a"], "the key is b'a'"),
        (lambda: ["\ud800"], "at index 0: 'utf-8' codec"),
        (lambda: (1 // number for number in (1, 0)), "ZeroDivisionError"),
        (itertools.count, "has more than 5000 keys, which is the limit"),
    ):
        site.problems(a).clear()
        site.list = keys
        site.do(a.refresh_keys())
        eventually(lambda: site.problems(a))
        assert story in str(site.problems(a)[0].error)
    assert (len(site.running), len(site.starts)) == (4, 4)
    site.list = lambda: []
    site.do(a.refresh_keys())
    eventually(lambda: not site.running)


def test_a_listing_that_hangs_is_reported_and_repeated(site, monkeypatch):
    monkeypatch.setattr(_key_listing, "_LIMIT_S", 0.05)
    monkeypatch.setattr(_key_listing, "_AGAIN_S", 0.01)
    site.keys, site.before_list = ["k"], lambda: bool
    a = site.join("a")
    eventually(lambda: len(site.problems(a)) > 1)
    assert [event.error.code for event in site.problems(a)[:2]] == ["TIMEOUT"] * 2
    assert "has not returned within 0.1 s" in str(site.problems(a)[1].error)
    site.before_list = lambda: None
    site.settle()


def test_a_reconnect_lists_again(own_redis, site):
    site.options["url"], listed = own_redis.url, threading.Event()
    owner = site.join("owner")
    standby = site.join("standby")
    site.do(standby.set_eligible(False))  # so that no assignment causes a listing
    site.do(owner.stop())
    site.before_list = listed.set
    own_redis.kill()
    eventually(lambda: not standby.connected)
    own_redis.restart()
    assert listed.wait(LIMIT)


def test_a_failing_task_is_restarted_alone_under_a_new_leadership_and_counted(site):
    attempts = []

    def refuse(key, leadership):
        if key == "key-2":
            attempts.append((leadership, current()))
            raise LookupError("refused")

    site.keys, site.before = numbered(5), refuse
    a = site.join("a")
    eventually(lambda: len(attempts) > 2 and site.counts() == [4, 1] and site.problems(a))
    for leadership, seen in attempts[:2]:
        assert (seen.key, seen.partition, seen.leadership) == ("key-2", 0, leadership)
        assert (bool(leadership.draining), leadership.check()) == (True, False)
        refused("NOT_LEADER", lambda it=leadership: site.do(it.publish(1)), "has failed")
    event = site.problems(a)[0]
    assert (event.key, event.partition, event.error.__cause__.args) == ("key-2", 0, ("refused",))
    site.before = lambda *_: None
    site.settle()
    eventually(lambda: site.counts() == [5, 0])
    assert sorted(site.starts) == site.keys


def test_a_task_without_progress_is_restarted_alone(site, clock):
    site.keys = ["silent", "busy"]
    a = site.join("a", progress_timeout=10)
    site.settle()
    clock.let_pass(6)
    site.running["busy"][1].progress()
    clock.let_pass(6)
    eventually(lambda: len(site.starts) == 3 and site.problems(a))
    assert (site.starts[2], site.problems(a)[0].error.code) == ("silent", "TIMEOUT")


def test_a_task_that_ignores_its_removal_is_aborted_and_never_runs_twice(site, clock):
    released = threading.Event()
    site.options["drain_limit"], site.keys = 0.05, ["stuck", "other"]
    site.linger = lambda _: released.is_set
    a = site.join("a")
    site.settle()
    leadership = site.running["stuck"][1]
    for site.keys in (["other"], ["other", "stuck"]) * 2:
        site.do(a.refresh_keys())
        eventually(lambda: leadership.draining and not leadership.check())
    clock.let_pass()
    eventually(lambda: site.problems(a) and site.counts() == [1, 1])
    assert "'stuck' cannot start" in str(site.problems(a)[0].error)
    assert len(site.starts) == 2
    released.set()
    eventually(lambda: len(site.starts) == 3 and site.counts() == [2, 0])
    assert site.running["other"][1].check()


def test_tasks_wait_for_their_turn_to_start_and_to_restart(site):
    starting, failed, most = set(), set(), []

    def connect(key, _):
        starting.add(key)
        most.append(len(starting))
        looks = itertools.count()

        def is_connected():
            if len(most) < 3 or next(looks) < 2:
                return False
            starting.remove(key)
            if key not in failed:
                failed.add(key)
                raise ConnectionError
            return True

        return is_connected

    site.options["partitions"], site.keys, site.before = 4, numbered(20), connect
    site.join("a", concurrency=3)
    site.settle()
    assert (max(most), len(most)) == (3, 40)


def test_a_write_does_not_count_as_a_start(site):
    called, connected = [], threading.Event()
    site.keys, site.before = ["k"], lambda _, it: called.append(it) or connected.is_set
    a = site.join("a")
    eventually(lambda: called)
    site.do(called[0].publish(1))
    refused("TIMEOUT", lambda: site.do(a.ask("k", "command", timeout=0.1)))
    connected.set()
    assert site.do(a.ask("k", "command")) == ["a", "k", "a"]


def test_a_task_that_never_reports_holds_its_turn_for_start_limit_with_one_warning(site):
    called = []
    site.keys, site.before = [1, 2, 3], lambda key, _: called.append(key) or bool
    a = site.join("a", concurrency=1, start_limit=0.02)
    eventually(lambda: called == [1, 2, 3] and site.problems(a))
    (warning,) = site.problems(a)
    assert "key 1 has not reported its start within 0.02 s" in str(warning.error)


def test_a_thread_that_cannot_be_started_is_a_failure_of_its_key(name, monkeypatch):
    site, spawn, room = Site("threads", name), _key_threads.spawn, [None]

    def spawn_if_room(name, *target):
        if name.startswith("interrex-key-"):
            if not room:
                raise RuntimeError("can't start new thread")
            room.pop()
        spawn(name, *target)

    monkeypatch.setattr(_key_threads, "spawn", spawn_if_room)
    try:
        site.keys = ["first", "second"]
        a = site.join("a", concurrency=1)
        eventually(lambda: site.counts() == [1, 1] and site.problems(a))
        assert site.problems(a)[0].key == "second"
        assert "can't start new thread" in str(site.problems(a)[0].error)
        room.append(None)
        site.settle()
    finally:
        site.close()


async def test_cancelling_run_keys_cancels_its_tasks_and_an_early_return_warns_once():
    started, cancelled = asyncio.Queue(), []

    async def keys():
        for key in (1, 2, "stays"):
            yield key

    async def task(key, leadership):
        await asyncio.to_thread(leadership.progress)
        started.put_nowait(key)
        if key == "stays":
            try:
                await asyncio.Event().wait()
            finally:
                cancelled.append(leadership.check())

    async with asyncio.timeout(LIMIT), AioTestPartitions(partitions=1) as group:
        events = group.events()
        await group.assign()
        runner = asyncio.create_task(group.run_keys(task, keys=keys, concurrency=1))
        assert {await started.get() for _ in range(3)} == {1, 2, "stays"}
        await group.refresh_keys()
        runner.cancel()
        await asyncio.wait([runner])
        assert (runner.cancelled(), cancelled, started.empty()) == (True, [False], True)
    (warning,) = [event async for event in events if event.error]
    assert "has returned while the key is still owned" in str(warning.error)


def test_a_task_that_returns_early_counts_as_failing_until_its_key_is_removed(site):
    async def awaiting(*_):
        pass

    a, keys = site.join("a"), [1, 2]
    ended = site.begin(a.run_keys, awaiting if site.is_aio else lambda *_: None, keys=keys.copy)
    eventually(lambda: site.counts() == [0, 2])
    keys.pop()
    site.do(a.refresh_keys())
    eventually(lambda: site.counts() == [0, 1])
    site.do(a.stop())
    ended()


def test_a_signal_handler_can_stop_the_group_under_run_keys(programs):
    program = programs("""
        import interrex
        group = interrex.Partitions("keys", url="memory:", partitions=1, drain_limit=600)
        signal.signal(signal.SIGINT, lambda *_: group.stop())
        def task(key, leadership):
            print("started")
            leadership.draining.wait()
            print("drained", leadership.check())
        with group:
            group.run_keys(task, keys=lambda: ["k"])
    """)
    assert program.line() == "started"
    program.signal(2)
    assert program.finish() == "drained True"


def test_bad_arguments_and_a_stopped_group_are_refused():
    async def coroutine(*_):
        pass

    group = TestPartitions(partitions=1)
    for options in (
        {"concurrency": 0},
        {"concurrency": True},
        {"refresh": "1"},
        {"start_limit": 0},
    ):
        refused("CONFIG", lambda it=options: group.run_keys(print, keys=list, **it), *options)
    for fn, keys, story in (
        (print, ["a"], "a function that lists"),
        (None, list, r"run_keys\(\) takes a function"),
        (coroutine, list, "use interrex.aio"),
        (print, coroutine, "use interrex.aio"),
    ):
        with pytest.raises(TypeError, match=story):
            group.run_keys(fn, keys=keys)
    refused("STOPPED", lambda: group.run_keys(print, keys=list))
    refused("STOPPED", group.refresh_keys)
    refused("STOPPED", lambda: group.ask("k", "command"))
    for key in (None, 1.5, True, b"k", "a\0b"):
        with pytest.raises((TypeError, ValueError), match="the key is"):
            group.ask(key, "command")
    observer = interrex.Partitions("keys", url="memory:", partitions=1, candidate=False)
    refused("CONFIG", lambda: observer.run_keys(print, keys=list), "only observes")


# Calls.


def test_a_rolling_deploy_fails_no_call_and_each_finds_its_task_running(site):
    ran, calls = [], []

    def work(number, _):
        ran.append(number)
        end = time.monotonic() + 0.01
        return lambda: time.monotonic() > end

    def ask_until_spread(counts):
        while [len(member.owned()) for member in members] != counts:
            number = len(calls)
            ask = members[-1].ask
            calls.append(site.begin(ask, f"key-{number % 12}", "command", number))
            time.sleep(0.01)
            assert number < 100 * LIMIT

    site.options["partitions"], site.keys, site.before_answer = 4, numbered(12), work
    members = [site.join("a"), site.join("b")]
    ask_until_spread([2, 2])
    calls += [site.begin(members[1].ask, key, "command", -1) for key in site.keys]
    stopped = site.begin(members.pop(0).stop)
    ask_until_spread([4])
    stopped()
    assert all(label == holder for label, _, holder in (call() for call in calls))
    assert len(ran) == len(calls)


def test_a_call_waits_for_the_start_of_its_key_which_goes_first(site):
    first = threading.Event()
    site.keys, site.before = [1, 2, 3, 4], lambda key, _: first.is_set if key == 1 else None
    a = site.join("a", concurrency=1)
    b = site.join("b")
    assert site.do(b.ask("unlisted", "command")) == ["a", "unlisted", None]
    answer = site.begin(b.ask, "4", "command")
    eventually(lambda: a._group.keys.runners[0].shards[0].tasks["4"].is_awaited_by_call)
    refused("TIMEOUT", lambda: site.do(a.ask(1, "command", timeout=0.05)))
    refused("NO_HANDLER", lambda: site.do(a.ask(1, "other")), "on the owner")
    first.set()
    assert (answer(), site.starts[:2]) == (["a", 4, "a"], [1, 4])


def test_a_call_waits_for_a_listing_in_progress_which_may_add_its_key(site):
    entered, listed = threading.Event(), threading.Event()
    site.keys = ["old"]
    a = site.join("a")
    site.settle()
    site.keys, site.before_list = ["old", "new"], lambda: entered.set() or listed.is_set
    refreshed = site.begin(a.refresh_keys)
    assert entered.wait(LIMIT)
    answer = site.begin(a.ask, "new", "command")
    assert site.do(a.ask("old", "command")) == ["a", "old", "a"]
    listed.set()
    assert (answer(), refreshed()) == (["a", "new", "a"], None)


def test_a_call_is_refused_while_its_task_keeps_failing_or_nothing_was_listed(site):
    def fail(*_):
        raise OSError("refused")

    site.keys, site.before, site.before_list = ["k"], fail, fail
    a = site.join("a")
    refused("UNREACHABLE", lambda: site.do(a.ask("k", "command")), "the listing of keys failed")
    site.before_list = lambda: None
    site.do(a.refresh_keys())
    refused("UNREACHABLE", lambda: site.do(a.ask("k", "command")), "'k' keeps failing: OSError")
    site.before = lambda *_: None
    site.settle()
    assert site.do(a.ask("k", "command")) == ["a", "k", "a"]


def test_handlers_that_call_each_other_during_a_drain_find_their_tasks(site):
    entered, left = [], []

    def blocking(keys, call):
        entered.append(call.key)
        call.leadership.draining.wait()
        answers = [a.ask(key, "command") for key in keys]
        left.append(call.key)
        eventually(lambda: len(left) == 2)
        return answers

    async def awaiting(keys, call):
        entered.append(call.key)
        await call.leadership.draining.wait()
        answers = [await a.ask(key, "command") for key in keys]
        left.append(call.key)
        await asyncio.to_thread(eventually, lambda: len(left) == 2)
        return answers

    site.options.update(partitions=2, drain_limit=600)
    site.keys = numbered(12)
    a = site.join("a")
    site.settle()
    a.handle("forward", awaiting if asyncio.iscoroutinefunction(a.ask) else blocking)
    (a1, a2, *_), (b1, b2, *_) = ([k for k in site.keys if a.partition_of(k) == p] for p in (0, 1))
    answers = [site.begin(a.ask, key, "forward", [a2, b2]) for key in (a1, b1)]
    eventually(lambda: len(entered) == 2)
    site.do(a.stop())
    assert [answer() for answer in answers] == [[["a", a2, "a"], ["a", b2, "a"]]] * 2


def test_a_call_goes_to_the_next_owner_if_its_task_never_starts_here(site):
    site.keys, site.before = ["k"], lambda _, it: lambda: it.draining
    a = site.join("a")
    site.do(a.ask("unlisted", "command"))
    answer = site.begin(site.join("b").ask, "k", "command")
    eventually(lambda: a._group.keys.runners[0].shards[0].tasks["k"].is_awaited_by_call)
    site.before = lambda *_: None
    site.do(a.stop())
    assert answer() == ["b", "k", "b"]


@pytest.mark.parametrize("drain_limit", [600, 0.05])
def test_a_call_delays_the_drain_of_its_key_for_a_while(site, drain_limit):
    entered, finished = threading.Event(), threading.Event()
    site.options["drain_limit"], site.keys = drain_limit, ["k"]
    site.before_answer = lambda *_: entered.set() or finished.is_set
    a = site.join("a")
    answer = site.begin(a.ask, "k", "command")
    assert entered.wait(LIMIT)
    site.keys = []
    site.do(a.refresh_keys())
    if drain_limit < 1:
        site.settle()
    finished.set()
    assert answer() == ["a", "k", None if drain_limit < 1 else "a"]
    site.settle()


def test_a_handler_can_call_its_own_partition_while_its_member_stops(site):
    entered = threading.Event()

    def blocking(_, call):
        entered.set()
        call.leadership.draining.wait()
        return a.ask("k", "command")

    async def awaiting(_, call):
        entered.set()
        await call.leadership.draining.wait()
        return await a.ask("k", "command")

    site.options["drain_limit"], site.keys = 600, ["k"]
    a = site.join("a")
    a.handle("outer")(awaiting if site.is_aio else blocking)
    site.settle()
    answer = site.begin(site.join("b").ask, "k", "outer")
    assert entered.wait(LIMIT)
    site.do(a.stop())
    assert answer()[:2] == ["a", "k"]


NODE = """
const [name, url] = process.argv.slice(1);
const options = { name, url, partitions: 2, label: 'node', heartbeat: 50, timeout: 5000 };
const group = new (require('interrex').Partitions)(options);
let keys = ['key-0', 'key-4'];
const held = new Set();
group.handle('command', (_, { key }) => ['node', key, held.has(key) ? 'node' : null]);
group.handle('list', (listed) => void (keys = listed));
group.start().then(() => {
  void group.runKeys({ keys: () => keys, refresh: 600000 }, (key, it) => {
    held.add(key);
    it.progress();
    return new Promise((end) => it.draining.addEventListener('abort', () => end(held.delete(key))));
  });
});
require('node:readline').createInterface(process.stdin).on('line', async (line) => {
  await group.refreshKeys();
  console.log(JSON.stringify(await group.ask(JSON.parse(line), 'command')));
});
"""


def test_python_and_node_share_keys_and_call_and_refresh_each_other(site, shared_redis, name):
    site.options |= {"url": shared_redis.url, "partitions": 2}
    site.keys = ["key-0", "key-4"]
    python = site.join("python")
    command, pipe = ["node", "-e", NODE, name, shared_redis.url], subprocess.PIPE
    with subprocess.Popen(command, cwd=ROOT, stdin=pipe, stdout=pipe, encoding="utf-8") as node:
        overdue = threading.Timer(LIMIT, node.kill)
        overdue.start()
        try:
            owners = lambda: {getattr(python.owner_of(it), "label", 0) for it in site.keys}  # noqa: E731
            eventually(lambda: owners() == {"python", "node"})
            ours = next(key for key in range(9) if python.owns(python.partition_of(key)))
            theirs = next(key for key in range(9) if not python.owns(python.partition_of(key)))
            site.do(python.ask(theirs, "list", [theirs]))
            site.do(python.refresh_keys())
            assert site.do(python.ask(theirs, "command")) == ["node", theirs, "node"]
            site.keys = [ours]
            print(ours, file=node.stdin, flush=True)
            assert json.loads(node.stdout.readline()) == ["python", ours, "python"]
            site.settle()
        finally:
            overdue.cancel()
            node.kill()
