"""SIGTERM to a program without a handler drains and hands over. Others are left alone."""

import contextlib
import json
import signal
import textwrap
import time

import pytest
import redis
from conftest import LIMIT, eventually
from namespaces import as_process_1
from relay import Relay

from interrex import ConfigError, Election

# Within a test's time, neither the lease nor the drain limit can end anything.
PATIENT = {"profile": "steady", "links": "off", "timeout": 600, "drain_limit": 600}
ALONE = {"name": "alone", "url": "memory:", "drain_limit": 600}
BRIEF = {**ALONE, "drain_limit": 0.2}
KILLED = -signal.SIGTERM

HEAD = """
import asyncio, json, os, sys, threading, time
from interrex import Election, Partitions, aio, current
options = json.loads(sys.argv[1])
def work(leadership):
    print("ready")
    leadership.draining.wait()
    time.sleep(0.1)
    print("finished")
async def task(leadership):
    print("ready")
    await leadership.draining.wait()
    await asyncio.sleep(0.1)
    print("finished")
def job(_):  # a run that has looked at its drain would count as interrupted
    print("ready")
    while election.role != "draining": time.sleep(0.01)
    print("finished")
async def job_task(election):
    print("ready")
    while election.role != "draining": await asyncio.sleep(0.01)
    print("finished")
def stuck(leadership):
    print("ready")
    leadership.draining.wait()
    print("draining")
    time.sleep(3600)
"""
THREADS = """
with Election(**options) as election:
    try:
{}
    finally:
        print("later code")
"""
TASKS = """
async def main():
    async with aio.Election(**options) as election:
        try:
    {}
        finally:
            print("later code")
asyncio.run(main())
"""


def within(frame, code):
    return frame.format(textwrap.indent(textwrap.dedent(code), " " * 8).lstrip("\n"))


@pytest.fixture
def ready(programs):
    def start(code, options=ALONE, **more):
        program = programs(HEAD + textwrap.dedent(code), json.dumps(options), **more)
        assert program.line() == "ready", program.finish()
        return program

    return start


@pytest.fixture
def shared(shared_redis, name):
    return {**PATIENT, "name": name, "url": shared_redis.url}


def last_words(program, status=KILLED):
    program.signal(signal.SIGTERM)
    return program.finish(status)


@pytest.mark.parametrize(
    ("frame", "code"),
    [
        (THREADS, "election.run(work)"),
        (THREADS, "with election.lead() as it: work(it)"),
        (THREADS, "election.run_once('job', 1, job)"),
        (
            THREADS,
            "while True: election.leader_only()(lambda: work(current().leadership))()",
        ),
        (TASKS, "await election.run(task)"),
        (TASKS, "async with election.lead() as it: await task(it)"),
        (TASKS, "await election.run_once('job', 1, lambda _: job_task(election))"),
    ],
    ids=["run", "lead", "run_once", "leader_only", "aio run", "aio lead", "aio run_once"],
)
def test_leader_work_finishes_and_a_standby_takes_over(ready, shared, frame, code):
    program = ready(within(frame, code), shared)
    with Election(**shared) as standby:
        assert last_words(program) == "finished"
        eventually(standby.is_leader)


@pytest.mark.parametrize(
    "code",
    [
        within(THREADS, "with election.lock('key') as it: work(it)"),
        within(TASKS, "async with election.lock('key') as it: await task(it)"),
    ],
    ids=["threads", "asyncio"],
)
def test_the_block_of_a_lock_finishes_and_releases_it(ready, shared, code):
    assert last_words(ready(code, shared)) == "finished"
    with Election(**shared) as other:
        assert other.lock_holder("key") is None


@pytest.mark.parametrize(
    "code",
    [
        """
        with Partitions(partitions=1, **options) as group:
            group.run(lambda _, leadership: work(leadership))
            print("later code")
        """,
        """
        async def main():
            async with aio.Partitions(partitions=1, **options) as group:
                await group.run(lambda _, leadership: task(leadership))
                print("later code")
        asyncio.run(main())
        """,
    ],
    ids=["threads", "asyncio"],
)
def test_a_partition_finishes_and_another_member_takes_it(ready, shared, code):
    assert last_words(ready(code, shared)) == "finished"
    ready(code, shared)


@pytest.mark.parametrize(
    ("frame", "code"),
    [
        (THREADS, "print('ready'); election.run(work)"),
        (THREADS, "print('ready'); election.lead().__enter__()"),
        (THREADS, "print('ready'); election.lock('taken', None).__enter__()"),
        (THREADS, "print('ready'); list(election.events())"),
        (TASKS, "print('ready'); await election.wait_leader()"),
        (TASKS, "print('ready'); await election.lead().__aenter__()"),
        (TASKS, "print('ready'); await election.lock('taken', None).__aenter__()"),
    ],
)
def test_the_wait_of_a_standby_never_ends(ready, shared, frame, code):
    with Election(**shared) as leader, leader.lead(), leader.lock("taken"):
        assert last_words(ready(within(frame, code), shared)) == ""


def test_a_feed_hands_over_after_its_last_job(ready, shared):
    code = """
        from bullmq import Queue
        from interrex.bullmq import feed_queue
        async def main():
            queue = Queue(options["name"], {"connection": options["url"]})
            async def orders(after):
                if after is None:
                    yield {"position": 1, "jobs": [{"name": "order", "data": {}}]}
                while not await queue.getJobCountByTypes("waiting"):
                    await asyncio.sleep(0.01)
                print(f"ready\\nafter {after}")
                await asyncio.sleep(3600)
            election = aio.Election(**options)
            feed_queue(queue, election, orders, name="orders")
            async with election:
                await asyncio.sleep(3600)
        asyncio.run(main())
    """
    assert last_words(ready(code, shared)) == "after None"
    assert last_words(ready(code, shared)) == "after 1"


def test_leader_work_finishes_although_its_steps_run_in_a_pool(ready, shared):
    code = """
        from concurrent.futures import ThreadPoolExecutor
        def step():
            with election.lock("row") as lock:
                work(lock)
            election.publish("row")
        with election.lead(), ThreadPoolExecutor() as pool:
            pool.submit(step).result()
            print("committed")
    """
    assert last_words(ready(within(THREADS, code), shared)).split() == ["finished", "committed"]


def test_work_that_fails_meanwhile_is_logged(ready):
    code = """
        import logging
        logging.basicConfig(stream=sys.stdout, format="%(message)s")
        lock, holder = election.lock("so that the drain lasts"), contextvars.Context()
        holder.run(lock.__enter__)
        election.run(lambda it: work(it) or 1 / 0)
    """
    program = ready("import contextvars\n" + within(THREADS, code))
    program.signal(signal.SIGTERM)
    assert program.line() == "finished"
    assert program.line() == "work failed after SIGTERM: division by zero"
    assert "later code" not in last_words(program)


def test_other_threads_finish_while_the_main_thread_is_inside_sqlite(ready):
    code = """
        import sqlite3
        threading.Thread(target=election.run, args=(work,)).start()
        endless = "WITH RECURSIVE n(i) AS (VALUES (1) UNION ALL SELECT i FROM n)"
        sqlite3.connect(":memory:").execute(endless + " SELECT max(i) FROM n")
    """
    assert last_words(ready(within(THREADS, code))) == "finished"


def test_a_call_that_keeps_the_global_lock_ends(ready):
    code = """
        import ctypes
        libc = ctypes.PyDLL(None)
        libc.write(1, b"ready\\n", 6)
        while True: libc.sleep(3600)
    """
    assert last_words(ready(within(THREADS, code), BRIEF)) == ""


def test_a_blocked_event_loop_hands_over(ready, shared):
    code = "await election.wait_leader(); print('ready'); time.sleep(3600)"
    program = ready(within(TASKS, code), shared)
    with Election(**shared) as standby:
        assert last_words(program) == ""
        eventually(standby.is_leader)


def test_a_frozen_store_does_not_keep_the_process_alive(ready, own_redis):
    program = ready(within(THREADS, "election.run(work)"), PATIENT | BRIEF | {"url": own_redis.url})
    own_redis.freeze()
    program.signal(signal.SIGTERM)
    eventually(lambda: program.process.poll() == KILLED)


def test_work_that_outlasts_the_drain_limit_is_handed_over(ready, shared):
    program = ready(within(THREADS, "election.run(stuck)"), shared | {"drain_limit": 0.2})
    with Election(**shared) as standby:
        assert last_words(program) == "draining"
        eventually(standby.is_leader)


def test_a_run_that_outlasts_the_drain_limit_is_repeated_at_once(ready, shared):
    code = "election.every('job', 1, lambda run: stuck(run.leadership), retry=True); input()"
    program = ready(within(THREADS, code), shared | {"drain_limit": 0.2})
    attempts = []
    with Election(**shared) as standby:
        standby.every("job", 1, lambda run: attempts.append(run.attempt), retry=True)
        assert last_words(program) == "draining"
        eventually(lambda: attempts)
    assert attempts[0] == 2


def test_a_lock_that_outlasts_the_drain_limit_is_released_after_the_last_step(ready, shared):
    code = """
        import redis
        steps = redis.Redis.from_url(options["url"])
        with election.lock("key"):
            print("ready")
            while True:
                steps.incr(options["name"])
    """
    program = ready(within(THREADS, code), shared | {"drain_limit": 0.2})
    with Election(**shared) as other, redis.Redis.from_url(shared["url"]) as steps:
        program.signal(signal.SIGTERM)
        with other.lock("key", LIMIT) as lock:
            assert lock
            taken_at = int(steps.get(shared["name"]))
            program.finish(KILLED)
            assert int(steps.get(shared["name"])) <= taken_at + 1  # one may have been on its way


@pytest.mark.parametrize(("idle", "busy", "locks"), [(0, 1, 20), (0, 20, 1), (20, 1, 1)])
def test_many_locks_on_a_distant_store_are_released(ready, shared_etcd, name, idle, busy, locks):
    code = f"""
        import contextlib
        def start(i):
            election = Election(**options | dict(name=options["name"] + str(i)))
            election.start()
            return election
        elections = [start(i) for i in range({busy + idle})]
        with contextlib.ExitStack() as held:
            for election in elections[:{busy}]:
                for key in range({locks}):
                    assert held.enter_context(election.lock(str(key)))
            print("ready")
            time.sleep(3600)
    """
    # On etcd a presence outlives its process by the timeout, so only a release frees a lock.
    near = PATIENT | {"name": name, "url": shared_etcd.url, "drain_limit": 0.2}
    with contextlib.ExitStack() as stack:
        relay = Relay(shared_etcd.port)
        stack.callback(relay.end)
        distant = shared_etcd.url.replace(f":{shared_etcd.port}", f":{relay.port}")
        program = ready(code, near | {"url": distant})
        relay.delay_s = 0.025
        assert last_words(program) == ""
        for i in range(busy):
            other = stack.enter_context(Election(**near | {"name": f"{name}{i}"}))
            for key in range(locks):
                with other.lock(str(key), LIMIT) as lock:
                    assert lock


def test_a_second_signal_ends_the_drain(ready):
    program = ready(within(THREADS, "election.run(stuck)"))
    program.signal(signal.SIGTERM)
    assert program.line() == "draining"
    time.sleep(0.15)  # or it counts as a copy of the first
    assert last_words(program) == ""


def test_a_program_that_ends_meanwhile_does_not_report_success(ready):
    code = """
        election = Election(**options)
        election.start()
        leadership = election.lead().__enter__()
        threading.Thread(target=election.run, args=(work,), daemon=True).start()
        while election.is_leader(): time.sleep(0.01)
    """
    program = ready(code, BRIEF)
    program.signal(signal.SIGTERM)
    eventually(lambda: program.process.poll() == KILLED)


def test_process_1_drains_and_exits_with_143(ready):
    code = "election.run(lambda it: os.kill(1, signal.SIGTERM) or work(it))"
    program = ready(within(THREADS, code), within=as_process_1())
    assert program.finish(143) == "finished"


def test_a_forked_child_ends_at_once_and_leaves_its_parent_alone(programs):
    code = """
        import multiprocessing, warnings
        warnings.simplefilter("ignore", DeprecationWarning)
        with Election(**options) as election, election.lead():
            for _ in range(20):
                child = multiprocessing.get_context("fork").Process(target=time.sleep, args=(3600,))
                child.start()
                child.terminate()
                child.join()
                assert child.exitcode == -signal.SIGTERM
            print(election.is_leader())
    """
    assert programs(HEAD + textwrap.dedent(code), json.dumps(ALONE)).finish() == "True"


def test_a_forked_child_drains_its_own_election(ready):
    code = """
        import multiprocessing, warnings
        warnings.simplefilter("ignore", DeprecationWarning)
        def member():
            with Election(**options | {"name": "child"}) as own:
                own.run(work)
        with Election(**options):
            child = multiprocessing.get_context("fork").Process(target=member)
            child.start()
            input()
            child.terminate()
            child.join()
            print(child.exitcode)
    """
    program = ready(code)
    program.tell("terminate")
    assert program.finish().split() == ["finished", str(KILLED)]


def test_greenlets_drain(ready):
    code = "from gevent import monkey; monkey.patch_all(ssl=False)\n"
    assert last_words(ready(code + within(THREADS, "election.run(work)"))) == "finished"


def test_a_drain_may_close_the_election_as_a_greenlet_begins_to_wait(programs):
    code = """
        from gevent import monkey; monkey.patch_all(ssl=False)
        import gevent
        from interrex import Election, InterrexError, _interrex

        election = Election("closing", url="memory:", candidate=False)
        election.start()
        election._wait.until(bool, 0.2)

        def wait():
            try:
                election._wait.until(bool)
            except InterrexError as error:
                print(error.code)

        # Both run before the hub polls again.
        handles = (election._handle,)
        gevent.joinall([gevent.spawn(wait), gevent.spawn(_interrex.close_idle, handles)])
    """
    assert programs(code).finish() == "STOPPED"


def test_a_drain_may_close_the_election_as_its_descriptor_is_duplicated(programs):
    code = """
        from gevent import monkey; monkey.patch_all(ssl=False)
        import socket
        from interrex import Election, InterrexError, _interrex

        election = Election("closing", url="memory:", candidate=False)
        election.start()
        election._wait._events = None  # as if start() had found its events without a wait
        dup = socket.dup

        def dup_after_drain(descriptor):
            assert _interrex.close_idle((election._handle,)) == [True]
            return dup(descriptor)

        socket.dup = dup_after_drain
        try:
            election._wait.until(bool)
        except InterrexError as error:
            print(error.code)
    """
    assert programs(code).finish() == "STOPPED"


def test_handle_signals_turns_it_off(ready):
    code = within(THREADS, "election.run(stuck)")
    assert last_words(ready(code, {**ALONE, "handle_signals": "false"})) == ""
    with pytest.raises(ConfigError, match="handle_signals"):
        Election(**ALONE, handle_signals="no")


def test_the_signal_ends_the_process_at_once_after_the_last_stop(ready):
    code = """
        import ctypes
        with Election(**options): pass
        libc = ctypes.PyDLL(None)
        libc.write(1, b"ready\\n", 6)
        while True: libc.sleep(3600)
    """
    assert last_words(ready(code)) == ""


@pytest.mark.parametrize("order", [("start", "install"), ("install", "start")], ids=" then ".join)
def test_the_handler_of_the_application_is_alone_in_charge(ready, order):
    code = """
        election = Election(**options)
        def handler(*_):
            time.sleep(2.5)  # longer than the process would have without it
            print(election.is_leader())
            election.stop()
        def install():
            assert signal.signal(signal.SIGTERM, handler) is signal.SIG_DFL
        start = election.start
        {}(); {}()
        election.run(lambda it: print("ready") or it.draining.wait())
        print("later code")
    """
    assert last_words(ready(code.format(*order), BRIEF), 0) == "True\nlater code"


def test_an_ignored_signal_stays_ignored(ready):
    code = "signal.signal(signal.SIGTERM, signal.SIG_IGN)\n"
    code += within(
        THREADS, "with election.lead() as it: print('ready'); print(it.draining.wait(1))"
    )
    assert last_words(ready(code), 0) == "False\nlater code"
