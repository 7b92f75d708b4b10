"""`lock`, with threads, greenlets, asyncio and Node.js. A file outside counts who is inside."""

import asyncio
import contextlib
import gc
import signal
import subprocess
import threading
import weakref
from concurrent.futures import ThreadPoolExecutor

import pytest
from conftest import LASTING, LIMIT, ROOT, eventually, refused
from redis import Redis

from interrex import Election, ElectionTimeout, LeadershipLost, LockTaken, aio, current
from interrex.testing import AioTestElection, TestElection

BRIEF = {"heartbeat": 0.05, "timeout": 0.5}
TURNS = 5

TAKERS = """
    import asyncio, sys, threading, time
    from interrex import Election, aio

    url, name, path, turns = sys.argv[1:]
    options = {"url": url, "heartbeat": 0.05, "timeout": 5}

    def note(what, lock):
        with open(path, "a") as file:
            file.write(f"{what} {lock.term}\\n")

    def take(election):
        for _ in range(int(turns)):
            with election.lock("export", timeout=None) as lock:
                note("in", lock)
                time.sleep(0.005)
                note("out", lock)

    async def take_in_task(election):
        for _ in range(int(turns)):
            async with election.lock("export", timeout=None) as lock:
                note("in", lock)
                await asyncio.sleep(0.005)
                note("out", lock)

    def threads():
        with Election(name, **options) as election:
            print("ready")
            sys.stdin.readline()
            started = [threading.Thread(target=take, args=[election]) for _ in range(2)]
            [each.start() for each in started]
            [each.join() for each in started]

    async def tasks():
        async with aio.Election(name, **options) as election:
            print("ready")
            sys.stdin.readline()
            await asyncio.gather(take_in_task(election), take_in_task(election))
"""
GEVENT = """
    from gevent import monkey; monkey.patch_all()
"""
NODE = """
    const { appendFileSync } = require('node:fs');
    const { Election } = require('.');
    const [url, name, path, turns] = process.argv.slice(1);
    const election = new Election({ url, name, heartbeat: 50, timeout: 5000 });
    const inside = async ({ term }) => {
      appendFileSync(path, `in ${term}\\n`);
      await new Promise((resolve) => setTimeout(resolve, 5));
      appendFileSync(path, `out ${term}\\n`);
    };
    election.start().then(async () => {
      console.log('ready');
      await new Promise((resolve) => process.stdin.once('data', resolve));
      for (let i = 0; i < turns; i++) await election.withLock('export', inside, { wait: 60000 });
      await election.stop();
    });
"""
HOLDER = """
    import logging, sys, time
    from interrex import Election, LeadershipLost

    logging.disable()
    with Election(sys.argv[2], url=sys.argv[1], heartbeat=0.05, timeout=float(sys.argv[3])) as e:
        try:
            print("asks")
            with e.lock("export", timeout=None) as lock:
                print(lock.term)
                while "sleeps" in sys.argv:  # on Windows, Ctrl-C interrupts no read of a pipe
                    time.sleep(0.05)
                sys.stdin.readline()
                print(lock.check(), bool(lock.draining), lock.remaining())
        except (LeadershipLost, KeyboardInterrupt) as error:
            print(type(error).__name__)
            sys.stdin.readline()
"""


@pytest.fixture(params=["redis", "postgres"])
def server(request):
    return request.getfixturevalue(f"shared_{request.param}")


@pytest.fixture
def election(name):
    with Election(name, url="memory:", **LASTING) as made:
        yield made


def stored_locks(server, name):
    if server.url.startswith("redis"):
        with Redis(port=server.port) as client:
            return len(client.keys(f"*{name}.lock.*"))
    return int(server.say(f"SELECT count(*) FROM interrex_ledger WHERE name LIKE '{name}.lock.%'"))


def stored_beat(server, lock):
    if server.url.startswith("redis"):
        with Redis(port=server.port) as client:
            return client.hget(f"interrex:{{{lock}}}", "beat")
    return server.say(f"SELECT beat FROM interrex_ledger WHERE name = '{lock}'")


def is_taken(election, key="export"):
    try:
        with election.lock(key):
            return False
    except LockTaken:
        return True


def test_processes_threads_and_tasks_exclude_each_other(programs, server, name, tmp_path):
    arguments = [server.url, name, str(path := tmp_path / "inside"), str(TURNS)]
    codes = [TAKERS + "    threads()", GEVENT + TAKERS + "    threads()"]
    takers = [programs(code, *arguments) for code in (*codes, TAKERS + "    asyncio.run(tasks())")]
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True}
    with subprocess.Popen(["node", "-e", NODE, *arguments], cwd=ROOT, **pipes) as node:
        try:
            ready = [node.stdout.readline().strip(), *(taker.line() for taker in takers)]
            assert ready == ["ready"] * 4
            for taker in takers:
                taker.tell("go")
            node.communicate("go\n", LIMIT)
        finally:
            node.kill()
    assert [node.returncode, *(taker.finish() for taker in takers)] == [0, "", "", ""]
    lines = path.read_text().splitlines()
    terms = sorted({int(line.split()[1]) for line in lines})
    assert len(terms) == 7 * TURNS
    assert lines == [f"{what} {term}" for term in terms for what in ("in", "out")]
    eventually(lambda: stored_locks(server, name) == 0)


def test_the_lock_of_a_killed_holder_needs_no_timeout(programs, server, name):
    holder = programs(HOLDER, server.url, name, "600")
    assert holder.line() == "asks"
    term = int(holder.line())
    with Election(name, url=server.url, heartbeat=0.05, timeout=600) as election:
        with pytest.raises(LockTaken, match="the lock 'export' is taken"), election.lock("export"):
            pytest.fail("it ran without the lock")
        assert stored_locks(server, name) > 0
        # By its second renewal, the holder has greeted whoever began to watch for its exit.
        beats = set()
        eventually(lambda: beats.add(stored_beat(server, f"{name}.lock.export")) or len(beats) > 2)
        holder.signal(signal.SIGKILL)
        with election.lock("export", timeout=LIMIT) as lock:
            assert lock.term > term
        eventually(lambda: stored_locks(server, name) == 0)


def test_a_frozen_holder_is_replaced_and_learns_of_it(programs, server, name):
    holder = programs(HOLDER, server.url, name, "1")
    assert holder.line() == "asks"
    term = int(holder.line())
    holder.signal(signal.SIGSTOP)
    with Election(name, url=server.url, heartbeat=0.05, timeout=1) as election:
        with election.lock("export", timeout=LIMIT) as lock:
            assert lock.term > term
        holder.signal(signal.SIGCONT)
        holder.tell("go on")
        assert [holder.line(), holder.line()] == ["False True 0.0", "LeadershipLost"]


@pytest.mark.parametrize("holds", [False, True], ids=["waiting", "holding"])
def test_ctrl_c_leaves_no_request_behind(programs, server, name, holds):
    with Election(name, url=server.url, **LASTING) as election:
        with contextlib.nullcontext() if holds else election.lock("export"):
            other = programs(HOLDER, server.url, name, "5", "sleeps")
            assert other.line() == "asks"
            if holds:
                assert other.line().isdigit()
            other.signal(signal.SIGINT)
            assert other.line() == "KeyboardInterrupt"
        with election.lock("export", timeout=LIMIT):  # while the other's election still runs
            pass
        eventually(lambda: stored_locks(server, name) == 0)


def test_the_child_of_a_fork_neither_holds_nor_releases(programs, server, name):
    code = """
        import os, sys, warnings
        from interrex import Election, ForkedError, LeadershipLost

        warnings.simplefilter("ignore", DeprecationWarning)
        with Election(sys.argv[2], url=sys.argv[1], heartbeat=0.05, timeout=5) as election:
            try:
                with election.lock("export") as lock:
                    if os.fork():
                        os.wait()
                    print(lock.check())
                    sys.stdin.readline() if lock.check() else None
            except LeadershipLost as error:
                try:
                    with election.lock("other"):
                        pass
                except ForkedError:
                    print(error.reason)
    """
    program = programs(code, server.url, name)
    assert [program.line() for _ in range(3)] == ["False", "forked", "True"]
    with Election(name, url=server.url, **LASTING) as election:
        assert is_taken(election)
        program.tell("end")
        assert program.finish() == ""
        assert not is_taken(election)


@pytest.mark.parametrize("holds", [False, True], ids=["waiting", "holding"])
async def test_a_cancelled_task_leaves_no_request_behind(server, name, holds):
    async def hold(inside):
        async with election.lock("export", timeout=None):
            inside.set()
            await asyncio.sleep(3600)

    async with aio.Election(name, url=server.url, **LASTING) as election:
        events = [asyncio.Event() for _ in range(3)]
        tasks = [asyncio.create_task(hold(inside)) for inside in events]
        await asyncio.wait_for(events[0].wait(), LIMIT)
        for task in tasks[: 1 if holds else 2][::-1]:
            task.cancel()
            await asyncio.wait([task])
            assert task.cancelled()
        await asyncio.wait_for(events[1 if holds else 2].wait(), LIMIT)
        assert sum(inside.is_set() for inside in events) == 2
        for task in tasks:
            task.cancel()
    eventually(lambda: stored_locks(server, name) == 0)


async def test_a_block_is_cancelled_when_its_lock_is_lost(own_redis, name):
    async with aio.Election(name, url=own_redis.url, **BRIEF) as election:
        with pytest.raises(LeadershipLost, match="the lock 'export'") as caught:  # noqa: PT012
            async with election.lock("export") as lock:
                own_redis.freeze()
                await asyncio.sleep(LIMIT)
        assert (caught.value.token, lock.check()) == (lock.token, False)
        assert asyncio.current_task().cancelling() == 0
        own_redis.thaw()


def test_a_silent_store_is_not_a_taken_key(own_redis, name):
    with Election(name, url=own_redis.url, **BRIEF) as election:
        own_redis.freeze()
        with pytest.raises(ElectionTimeout) as caught, election.lock("export"):
            pytest.fail("it ran without the lock")
        own_redis.thaw()
    assert not isinstance(caught.value, LockTaken)


async def test_a_lock_is_independent_of_the_leadership():
    async with AioTestElection() as election:
        await election.elect()
        async with election.lock("export") as lock:
            await election.depose()
            await election.elect()
            await election.resign()
            assert not election.is_leader()
            assert (lock.check(1), bool(lock.draining)) == (True, False)


def test_an_error_of_the_block_releases_the_lock():
    with TestElection() as election:
        with pytest.raises(ZeroDivisionError), election.lock("export"):
            assert 1 / 0
        assert not is_taken(election)


def test_a_lock_that_would_wait_for_itself_is_refused(election):
    def nested(*_):
        assert is_taken(election)
        assert not is_taken(election, "another")
        return refused("STATE", election.lock("export", timeout=None).__enter__, "re-entrant")

    with election.lock("export") as lock:
        nested()
        assert (current().leadership, current().key) == (lock, "export")

    def run(_):
        with election.lock("export"):
            return nested()

    assert election.run_once("export", 1, run, overlap="skip")


@pytest.mark.parametrize("returns", [True, False])
def test_stop_waits_for_a_block_up_to_the_drain_limit(name, returns):
    inside, may_end, steps = threading.Event(), threading.Event(), []

    def hold():
        with election.lock("export") as lock:
            inside.set()
            assert lock.draining.wait(LIMIT)
            eventually(lambda: election.role == "stopped")
            assert returns or may_end.wait(LIMIT)
            steps.append(lock.check())

    election = Election(name, url="memory:", drain_limit=LIMIT if returns else 0.1, **LASTING)
    with ThreadPoolExecutor() as pool:
        with election:
            holding = pool.submit(hold)
            assert inside.wait(LIMIT)
        assert steps == ([True] if returns else [])
        may_end.set()
        holding.result(LIMIT)
    assert steps == [True]
    refused("STOPPED", election.lock("export").__enter__)


@pytest.mark.parametrize(
    ("key", "timeout", "kind", "words"),
    [
        (7, 0, TypeError, "key is 7"),
        ("", 0, ValueError, "key is empty"),
        ("a\0b", 0, ValueError, "control characters"),
        ("a\nb", 0, ValueError, "control characters"),
        ("k" * 1025, 0, ValueError, "longer than 1024"),
        ("export", "1", TypeError, "timeout is '1'"),
        ("export", -1, ValueError, "timeout is -1"),
        ("export", float("nan"), ValueError, "timeout is nan"),
    ],
    ids=range(8),
)
def test_a_bad_argument_is_named(election, key, timeout, kind, words):
    with pytest.raises(kind, match=words), election.lock(key, timeout):
        pytest.fail("it ran")
    assert not election._conversation.requests


def test_a_backend_without_locks_refuses_by_name(name):
    election = Election(name, url="host:a?self=a", transport=lambda *_: None)
    refused("UNSUPPORTED", election.lock("export").__enter__, "host:")


async def test_a_refusal_names_the_holder(name, tmp_path):
    url = f"local://{tmp_path}/elections"
    async with aio.Election(name, url=url) as other:
        with Election(name, url=url, label="web-4") as mine, mine.lock("tenant/7") as lock:
            assert lock.remaining() == float("inf")
            with pytest.raises(LockTaken, match="is taken by web-4") as there:
                await other.lock("tenant/7").__aenter__()
            with pytest.raises(LockTaken) as here:
                mine.lock("tenant/7").__enter__()
            holder = mine.lock_holder("tenant/7")
            assert holder.label == "web-4"
            assert here.value.holder == there.value.holder == holder
            assert await other.lock_holder("tenant/7") == holder
        assert await other.lock_holder("tenant/7") is None


async def test_a_lock_has_its_own_lease_and_takeover(own_redis, name):
    with Election(name, url=own_redis.url) as election, election.lock("a", lease=600) as steady:
        async with aio.Election(name, url=own_redis.url) as other:
            with pytest.raises(LeadershipLost), Redis.from_url(own_redis.url) as client:  # noqa: PT012
                async with other.lock("b", lease=600, takeover="fast") as fast:
                    assert fast.remaining() > 300
                    client.client_kill_filter(_type="pubsub")
                    await asyncio.sleep(LIMIT)
        assert steady.remaining() > 300


@pytest.mark.parametrize(
    ("options", "kind", "words"),
    [
        ({"lease": "1"}, TypeError, "lease is '1'"),
        ({"lease": 0}, ValueError, "lease is 0"),
        ({"lease": 0.001}, ValueError, "three heartbeats"),
        ({"lease": 30000}, ValueError, "lease is 30000 s: .* to 600 s"),
        ({"takeover": "safe"}, ValueError, "takeover is 'safe'"),
    ],
)
def test_a_bad_option_is_named(election, options, kind, words):
    with pytest.raises(kind, match=words), election.lock("export", **options):
        pytest.fail("it ran")


@pytest.mark.parametrize("ask", ["is_leader", "lock"])
def test_a_need_that_no_lease_meets_is_reported_once(name, caplog, ask):
    with Election(name, url="memory:", candidate=False) as election, election.lock("a") as lock:
        check = election.is_leader if ask == "is_leader" else lock.check
        assert [check(2), check(2)] == [False, False]
        eventually(lambda: election.is_leader() or "raise the option timeout" in caplog.text)
    assert caplog.text.count("needs 2000 ms") == 1


def test_a_lock_does_not_keep_its_election_open(name):
    gc.disable()
    try:
        election = Election(name, url="memory:", **LASTING)
        election.start()
        with election.lock("export"):
            pass
        life = weakref.ref(election._life)
        del election
        assert life() is None
    finally:
        gc.enable()


def test_the_first_lock_starts_an_observer_but_no_candidate(shared_redis, name):
    options = {"url": shared_redis.url, "links": "off"}
    error = refused("STOPPED", Election(name, **options).lock("mail").__enter__)
    assert "candidate=False" in error.__notes__[0]
    observer = Election(name, candidate=False, **options)
    with observer.lock("mail") as lock:
        assert lock.check()
    observer.stop()
    refused("STOPPED", observer.lock("mail").__enter__)


@pytest.mark.parametrize(("timeout", "code"), [(0, "TIMEOUT"), (0.05, "TIMEOUT"), (None, "STATE")])
def test_a_blocking_lock_that_fails_in_an_event_loop_names_aio(name, timeout, code):
    async def hold(election):
        with election.lock("export", timeout=timeout):
            await asyncio.sleep(0)

    async def contend(election):
        return await asyncio.gather(hold(election), hold(election), return_exceptions=True)

    with Election(name, url="memory:", **LASTING) as election:
        first, second = asyncio.run(contend(election))
        assert (first, second.code) == (None, code)
        assert "interrex.aio" in str(second)
        with election.lock("export"):
            assert "aio" not in str(refused("TIMEOUT", election.lock("export").__enter__))
