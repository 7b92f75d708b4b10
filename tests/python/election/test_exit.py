"""An exit releases nothing while its work can still run, and everything after that.

On etcd a presence outlives its process by the timeout, so only a release frees anything in time.
"""

import signal
import textwrap

import pytest
from conftest import LIMIT, eventually

from interrex import Election, LockTaken, Partitions

PATIENT = {"heartbeat": 1, "timeout": 120}

# `pause` stands for a slow exit handler. Registered first, it runs after that of the package.
HEAD = f"""
import atexit, sys
def pause():
    print("exiting")
    while sys.stdin.readline().strip() == "finish":
        finish.set()
atexit.register(pause)
import asyncio, threading, time
from interrex import Election, Partitions, aio
url, name = sys.argv[1:]
options = dict({PATIENT}, url=url, label="child", drain_limit=3600)
working, finish = threading.Event(), threading.Event()
def work(*_):
    working.set()
    finish.wait()
async def await_work(*_):
    working.set()
    while not finish.is_set():
        await asyncio.sleep(0.01)
def background(fn, *arguments, **keywords):
    threading.Thread(target=fn, args=arguments, kwargs=keywords, daemon=True).start()
def inside(block):
    with block:
        work()
def run_job(election, **rules):
    election.every("key", 365 * 86_400, work, retry=False, **rules)
    election.run_now("key")
    working.wait()
def started(member):
    member.start()
    return member
"""

LOCKS = {
    "a job that outlasts the drain": """
        with Election(name, **options | {"drain_limit": 0.05}) as election:
            run_job(election, overlap="wait")
    """,
    "a job of an election that is not stopped": """
        election = started(Election(name, **options | {"drain_limit": 0.05}))
        run_job(election, overlap="skip")
    """,
    "a daemon thread": "background(inside, started(Election(name, **options)).lock('key'))",
    "a loop in a daemon thread": """
        async def main():
            async with aio.Election(name, **options) as election, election.lock("key"):
                await await_work()
        background(asyncio.run, main())
    """,
}

LEADERS = {
    "lead": "background(inside, started(Election(name, **options)).lead())",
    "supervised": "background(started(Election(name, **options)).run, work, progress_timeout=3600)",
    "a job": "election = started(Election(name, **options)); run_job(election)",
    "a call": """
        election = started(Election(name, **options))
        election.handle("work", work)
        background(election.ask, "work", timeout=3600)
    """,
    "a loop in a daemon thread": """
        async def main():
            async with aio.Election(name, **options) as election:
                await election.run(await_work)
        background(asyncio.run, main())
    """,
}

GROUPS = {
    "a handler": "background(started(Partitions(name, partitions=1, **options)).run, work)",
    "a key": """
        group = started(Partitions(name, partitions=1, **options))
        background(group.run_keys, work, keys=lambda: ["key"])
    """,
    "a group that is dropped": """
        group = started(Partitions(name, partitions=1, **options))
        group.owned()
        background(inside, group.election(0).lead())
        working.wait()
        del group
    """,
    "a loop in a daemon thread": """
        async def main():
            async with aio.Partitions(name, partitions=1, **options) as group:
                await group.run(await_work)
        background(asyncio.run, main())
    """,
}


@pytest.fixture
def exiting(programs, shared_etcd, name):
    """Start a program, and return it once its last exit handler runs."""

    def start(code, end="", head=""):
        source = f"{head}{HEAD}{textwrap.dedent(code)}\nworking.wait()\n{end}"
        program = programs(source, shared_etcd.url, name)
        assert program.line() == "exiting"
        return program

    return start


@pytest.fixture
def heir(shared_etcd, name):
    election = Election(name, url=shared_etcd.url, **PATIENT)
    yield election
    election.stop()


def leave(program, status=0):
    program.tell("leave")
    assert program.finish(status) == ""


def check_held_until_the_end(program, heir, status=0):
    heir.start()
    with pytest.raises(LockTaken, match="child"), heir.lock("key", 0.2):
        pass
    eventually(heir.is_leader)  # no work needs the leadership
    leave(program, status)
    with heir.lock("key", LIMIT) as lock:
        assert lock.check()


@pytest.mark.parametrize("case", LOCKS)
def test_a_lock_is_held_until_the_interpreter_has_ended(exiting, heir, case):
    check_held_until_the_end(exiting(LOCKS[case]), heir)


@pytest.mark.parametrize(
    ("end", "status"),
    [("sys.exit(3)", 3), ("raise KeyError", 1), ("raise KeyboardInterrupt", -signal.SIGINT)],
)
def test_every_way_to_exit_holds_it(exiting, heir, end, status):
    program = exiting(LOCKS["a daemon thread"], f"sys.excepthook = lambda *_: None\n{end}")
    check_held_until_the_end(program, heir, status)


@pytest.mark.parametrize("end", ["", "sys.exit()"], ids=["stopped", "not stopped"])
@pytest.mark.parametrize("fn", ["lambda _: asyncio.to_thread(work)", "sync_to_async(work)"])
def test_a_cancelled_job_holds_it_until_its_thread_has_returned(exiting, heir, fn, end):
    code = f"""
        import logging
        from asgiref.sync import sync_to_async
        logging.disable(logging.WARNING)  # of the interrupted run
        async def main():
            election = aio.Election(name, **options | {{"drain_limit": 0.05}})
            await election.start()
            election.every("key", 365 * 86_400, {fn}, overlap="wait", retry=False)
            await election.run_now("key")
            await asyncio.to_thread(working.wait)
            {end or "await election.stop()"}
        def pause_and_finish():
            working.wait()
            time.sleep(0.5)
            pause()
            finish.set()
        atexit.unregister(pause)
        background(pause_and_finish)
        asyncio.run(main())
    """
    program = exiting(code)
    heir.start()
    with pytest.raises(LockTaken, match="child"), heir.lock("key", 0.5):
        pass
    leave(program)
    with heir.lock("key", LIMIT) as lock:
        assert lock.check()


@pytest.mark.parametrize("first", ["await election.stop()", "pass"], ids=["stopped", "not stopped"])
def test_a_job_that_the_program_cancels_ends_its_task_and_holds_it(exiting, heir, first):
    code = f"""
        import logging
        logging.disable(logging.WARNING)  # of the interrupted run
        async def main():
            election = aio.Election(name, **options | {{"drain_limit": 0.05}})
            await election.start()
            election.every("key", 365 * 86_400, lambda _: asyncio.to_thread(work), retry=False)
            await election.run_now("key")
            await asyncio.to_thread(working.wait)
            {first}
            rest = asyncio.all_tasks() - {{asyncio.current_task()}}
            for task in rest:
                task.cancel()
            await asyncio.gather(*rest, return_exceptions=True)
            await asyncio.to_thread(pause)
        atexit.unregister(pause)
        asyncio.run(main())
    """
    program = exiting(code)
    heir.start()
    with pytest.raises(LockTaken, match="child"), heir.lock("key", 0.2):
        pass
    program.tell("finish")
    with heir.lock("key", LIMIT) as lock:
        assert lock.check()
    leave(program)


def test_an_exit_counts_as_an_attempt_since_the_job_may_have_caused_it(exiting, heir):
    code = "background(started(Election(name, **options)).run_once, 'key', 1, work, attempts=1)"
    program = exiting(code)
    heir.start()
    leave(program)
    assert heir.run_once("key", 1, lambda run: "repeated", attempts=1) is None
    assert "no attempt is left" in heir.jobs()[0].last_failure.message


def test_a_greenlet_holds_it(exiting, heir):
    head = "import gevent.monkey; gevent.monkey.patch_all()\n"
    check_held_until_the_end(exiting(LOCKS["a daemon thread"], head=head), heir)


def test_the_exit_of_a_forked_child_leaves_it_to_the_parent(exiting, heir):
    end = """
import os, warnings
warnings.simplefilter("ignore", DeprecationWarning)  # of a fork beside threads
if os.fork() == 0:
    atexit.unregister(pause)
else:
    assert os.wait()[1] == 0
"""
    check_held_until_the_end(exiting(LOCKS["a daemon thread"], end), heir)


def test_a_later_exit_handler_can_resume_a_task(exiting, heir):
    code = """
        async def main():
            election = aio.Election(name, **options)
            await election.start()
            async with election.lock("key") as lock:
                await await_work()
                assert lock.check()
        loop = asyncio.new_event_loop()
        task = loop.create_task(main())
        loop.run_until_complete(asyncio.to_thread(working.wait))
    """
    head = "import atexit\n"
    head += "atexit.register(lambda: (finish.set(), loop.run_until_complete(task), loop.close()))\n"
    check_held_until_the_end(exiting(code, head=head), heir)


@pytest.mark.parametrize("ends", ["with the process", "in an exit handler"])
@pytest.mark.parametrize("case", LEADERS)
def test_a_leadership_lasts_as_long_as_its_work(exiting, heir, case, ends):
    program = exiting(LEADERS[case])
    heir.start()
    with pytest.raises(TimeoutError), heir.lead(0.2):
        pass
    assert heir.leader.label == "child"
    if ends == "in an exit handler":
        program.tell("finish")
        eventually(heir.is_leader)
    leave(program)
    eventually(heir.is_leader)


@pytest.mark.parametrize("case", GROUPS)
def test_a_partition_stays_while_its_work_runs(exiting, shared_etcd, name, case):
    program = exiting(GROUPS[case])
    with Partitions(name, url=shared_etcd.url, partitions=1, **PATIENT) as group:
        assert group.owned() == []
        with pytest.raises(TimeoutError), group.election(0).lead(0.5):
            pass
        leave(program)
        eventually(lambda: group.owned() == [0])


def test_what_has_no_work_is_handed_over_before_the_other_handlers(exiting, heir):
    code = """
        idle = started(Election(name, **options))
        while not idle.is_leader():
            time.sleep(0.01)
        background(inside, started(Election(f"{name}-busy", **options)).lead())
    """
    program = exiting(code)
    heir.start()
    eventually(heir.is_leader)
    leave(program)


def test_a_host_that_only_runs_the_exit_handlers_still_releases(programs, heir, shared_etcd, name):
    """So do the children of multiprocessing in newer versions of Python."""
    code = """
import os
election = started(Election(name, **options))
while not election.is_leader():
    time.sleep(0.01)
with election.lock("key"):
    atexit.unregister(pause)
atexit._run_exitfuncs()
os._exit(0)
"""
    assert programs(HEAD + code, shared_etcd.url, name).finish() == ""
    heir.start()
    eventually(heir.is_leader)


def test_a_handler_can_join_work_that_only_checks_its_leadership(programs, name):
    code = """
        import atexit, sys, threading, time
        working, ended = threading.Event(), threading.Event()
        atexit.register(lambda: print(ended.wait()))
        from interrex import Election
        def work(leadership):
            working.set()
            while leadership.check():
                time.sleep(0.01)
            ended.set()
        election = Election(sys.argv[1], url="memory:", drain_limit=0.05)
        election.start()
        threading.Thread(target=election.run, args=[work], daemon=True).start()
        working.wait()
    """
    assert programs(code, name).finish() == "True"


JOINED = {
    "leaves a lock": "with election.lock('key'): work()",
    "checks a lock": "with election.lock('key') as lock: check(lock)",
    "leaves a leadership": "with election.lead(): work()",
    "asks for a lock": "work(); election.lock('other').__enter__()",
    "asks for a tick": "work(); election.run_once('job', 1, print)",
}


@pytest.mark.parametrize("case", JOINED)
def test_a_handler_can_join_a_daemon_thread(programs, name, case):
    code = f"""
        import atexit, contextlib, sys, threading, time
        working, finish = threading.Event(), threading.Event()
        atexit.register(lambda: (finish.set(), thread.join(), print("joined")))
        from interrex import Election, InterrexError
        def work():
            working.set()
            finish.wait()
        def check(lock):
            working.set()
            while lock.check():
                time.sleep(0.01)
        def main():
            with contextlib.suppress(InterrexError):
                {JOINED[case]}
        election = Election(sys.argv[1], url="memory:", drain_limit=3600)
        election.start()
        busy = election.lock("busy")  # other work, which keeps the election open
        busy.__enter__()
        thread = threading.Thread(target=main, daemon=True)
        thread.start()
        working.wait()
    """
    assert programs(code, name).finish() == "joined"


@pytest.mark.parametrize("end", ["", "election.stop()"], ids=["not stopped", "stopped"])
def test_a_lock_tells_its_block_to_end_and_is_held_until_it_has(exiting, heir, end):
    code = """
        election = started(Election(name, **options | {"drain_limit": 0.05}))
        told = threading.Event()
        def hold():
            with election.lock("key") as lock:
                working.set()
                while lock.check():
                    time.sleep(0.01)
                told.set()
                finish.wait()
        background(hold)
    """
    head = "import atexit\natexit.register(lambda: (told.wait(), pause()))\n"
    check_held_until_the_end(exiting(code, f"atexit.unregister(pause)\n{end}", head), heir)


def test_a_handler_can_resume_a_task_that_only_checks_its_lock(programs, name):
    code = """
        import asyncio, atexit, contextlib, sys
        atexit.register(lambda: (print(loop.run_until_complete(task)), loop.close()))
        from interrex import LeadershipLost, aio
        async def main():
            election = aio.Election(sys.argv[1], url="memory:", drain_limit=0.05)
            await election.start()
            with contextlib.suppress(LeadershipLost):
                async with election.lock("key") as lock:
                    loop.stop()
                    while lock.check():
                        await asyncio.sleep(0.01)
            return "ended"
        loop = asyncio.new_event_loop()
        task = loop.create_task(main())
        loop.run_forever()
    """
    assert programs(code, name).finish() == "ended"


def test_a_feed_ends_its_source_before_it_is_released(programs, shared_redis, name):
    code = """
        import atexit, sys, threading
        working, ended = threading.Event(), threading.Event()
        atexit.register(ended.wait)
        import asyncio
        from bullmq import Queue
        from interrex import aio, current
        from interrex.bullmq import feed_queue
        url, name = sys.argv[1:]
        async def source(_):
            leadership = current().leadership
            try:
                working.set()
                yield await asyncio.Future()
            finally:
                print(leadership.check())
                ended.set()
        async def main():
            async with aio.Election(name, url=url, timeout=120, drain_limit=3600) as election:
                feed_queue(Queue(name, {"connection": url}), election, source, name="orders")
                await asyncio.Future()
        threading.Thread(target=asyncio.run, args=[main()], daemon=True).start()
        working.wait()
    """
    assert programs(code, shared_redis.url, name).finish() == "True"
