"""Under gevent's monkey patches: whoever waits for an election lets the other greenlets go on."""

import signal

import pytest
from conftest import LIMIT, eventually
from election import test_interrupt

from interrex import Election

PATCHED = """
    from gevent import monkey; monkey.patch_all()
"""

GIVES_WAY = """
    import sys, time
    import gevent, gevent.event
    from interrex import Election, ElectionTimeout

    ticks = 0
    begun = gevent.event.Event()

    def tick():
        global ticks
        while True:
            gevent.sleep(0.01)
            ticks += 1

    def gives_way(call, *arguments):
        before = ticks
        result = call(*arguments)
        assert ticks - before >= 2, (call, ticks - before)
        return result

    def times_out():
        try:
            with second.lead(timeout=0.4):
                raise AssertionError("two leaders")
        except ElectionTimeout:
            return time.monotonic()

    def work(leadership):
        begun.set()
        leadership.draining.wait()
        gevent.sleep(0.2)

    gevent.spawn(tick)
    url, name = sys.argv[1:]
    first, second = (Election(name, url=url, heartbeat=0.05, timeout=5) for _ in range(2))
    with first, second:
        with first.lead():
            since = time.monotonic()
            waiting = [gevent.spawn(times_out) for _ in range(5)]
            gives_way(gevent.joinall, waiting)
            assert all(0.4 <= one.get() - since < 3 for one in waiting)
            with gevent.Timeout(0.2, False):
                gives_way(list, second.events())
            gives_way(list, second.events(timeout=0.2))
            working = gevent.spawn(second.run, work)
            gevent.sleep(0.1)
            second.set_meta("asks while another waits", timeout=20)
        begun.wait()
        gives_way(second.resign)
    assert working.get() is None
    print(first.role, second.role)
"""


def test_whoever_waits_gives_way(programs, shared_redis, name):
    """Each call that can wait, in greenlets that wait for the same elections and for each other."""
    program = programs(PATCHED + GIVES_WAY, shared_redis.url, name)
    assert program.finish() == "stopped stopped"


@pytest.mark.long
def test_signals_are_what_they_are_to_threads(programs, shared_redis, name):
    """Ctrl-C ends a wait, and a handler stops the election that is waited for."""

    def start(text, calls, call):
        code = PATCHED + text.replace("{statement}", calls[call])
        return programs(code, call, shared_redis.url, f"{name}-{call}-{len(text)}")

    ended = [
        start(test_interrupt.PROGRAM, test_interrupt.CALLS, call)
        for call in ("lead", "draining", "stop")
    ]
    stopped = [
        start(test_interrupt.STOPPED, test_interrupt.HANDLED, call)
        for call in ("lead", "work", "is_leader")
    ]
    for program in ended + stopped:
        assert program.line() == "waits"
    test_interrupt.wait_a_little()
    for program in ended:
        program.signal(signal.SIGINT)
    for program in stopped:
        program.signal(signal.SIGTERM)
    for program in ended:
        assert program.line().startswith("interrupted ")
        assert program.line() == "stopped"
        assert program.process.wait(LIMIT) == 0  # gevent says on stderr what a handler raised
    for program in stopped:
        assert program.line() == "asked"
        assert program.finish() == "stopped"


BRIEF_WAITS = """
    import sys
    from interrex import Election

    with Election(sys.argv[1], url="memory:", candidate=False) as election:
        for _ in range(20):
            list(election.events(timeout=0.0009))
    print(election.role)
"""


def test_a_wait_below_a_millisecond_gives_no_warning(programs, name):
    """libuv, gevent's loop on Windows, warns of such timers. Any wait can have that little left."""
    assert programs(PATCHED + BRIEF_WAITS, name).finish() == "stopped"


SIGNALLED = """
    import logging, signal, sys, threading
    from interrex import Election, Partitions

    url, name, number = sys.argv[1:]
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(0))
    numbers = [int(number)]

    def signalled(*_):
        '''Python runs the signal's handler in the calling greenlet.'''
        if numbers and threading.current_thread() is not threading.main_thread():
            signal.raise_signal(numbers.pop())

    def fails(run):
        raise ValueError

    logging.getLogger("interrex").addHandler(logging.NullHandler())
    options = {"profile": "steady", "links": "off", "timeout": 600, "on_error": lambda *_: hook()}
    hook = bool
    try:
        with Election(name, url=url, **options) as election:
            while not election.is_leader():
                threading.Event().wait(0.01)
            {statement}
            while True:
                threading.Event().wait(60)
    except (KeyboardInterrupt, SystemExit) as error:
        print(type(error).__name__, election.role)
"""
IN_OUR_GREENLETS = {
    "job": "election.every('job', 0.05, signalled, retry=True)",
    "poll": "election.poll('poll', 0.05, signalled)",
    "handler": "election.handle('call', signalled); election.ask('call')",
    "on_error": "hook = signalled; election.every('job', 0.05, fails, retry=False)",
    "keys": "group = Partitions(name + '-group', url=url, partitions=1); group.start(); "
    "threading.Thread(target=group.run_keys, args=(bool,), "
    "kwargs={'keys': lambda: signalled() or []}, daemon=True).start()",
    "transport": "Election(name + '-voter', url='host:a,b?self=a', transport=signalled)"
    ".start(wait=False)",
    "persist": "from types import SimpleNamespace; "
    "saver = SimpleNamespace(send=lambda *_: None, persist=signalled, restore=lambda: None); "
    "Election(name + '-voter', url='host:a?self=a', transport=saver).start(wait=False)",
    "scheduler": "election.every('job', 0.05, bool, retry=True); "
    "agenda = election._periods._agenda; step = agenda.step; "
    "agenda.step = lambda: signalled() or step()",
}


@pytest.mark.parametrize("where", IN_OUR_GREENLETS)
@pytest.mark.share("job", "poll")
def test_what_a_signal_handler_raises_in_our_greenlets_reaches_the_main_one(programs, name, where):
    code = PATCHED + SIGNALLED.replace("{statement}", IN_OUR_GREENLETS[where])
    exits = programs(code, "memory:", name, str(signal.SIGTERM.value))
    interrupts = programs(code, "memory:", name, str(signal.SIGINT.value))
    assert exits.line() == "SystemExit stopped"
    assert interrupts.line() == "KeyboardInterrupt stopped"


def test_so_does_what_it_raises_in_a_call_for_credentials(programs, shared_redis, name):
    credentials = "lambda: signalled() or ('default', 'any')"
    statement = f"Election(name + '-2', url=url, credentials={credentials}).start(wait=False)"
    code = PATCHED + SIGNALLED.replace("{statement}", statement)
    program = programs(code, shared_redis.url, name, str(signal.SIGTERM.value))
    assert program.line() == "SystemExit stopped"


@pytest.mark.parametrize(
    "body", ["del number, frame", "signal.signal(number, signal.SIG_DFL)"], ids=["del", "once"]
)
def test_a_handler_is_recognized_without_its_frame_or_its_place(programs, name, body):
    statement = f"""
            def handler(number, frame):
                {body}
                sys.exit(0)
            signal.signal(signal.SIGTERM, handler)
            {IN_OUR_GREENLETS["job"]}"""
    code = PATCHED + SIGNALLED.replace("{statement}", statement)
    assert programs(code, "memory:", name, str(signal.SIGTERM.value)).line() == "SystemExit stopped"


def test_a_run_that_a_signal_handler_ends_is_repeated(programs, shared_redis, name):
    job = "election.every('job', 1, lambda run: print(run.tick) or signalled(), retry=True)"
    code = PATCHED + SIGNALLED.replace("{statement}", job)
    program = programs(code, shared_redis.url, name, str(signal.SIGTERM.value))
    tick = int(program.line())
    assert program.finish() == "SystemExit stopped"
    ticks = []
    with Election(name, url=shared_redis.url, profile="steady", timeout=600) as successor:
        successor.every("job", 1, lambda run: ticks.append(run.tick), retry=True)
        eventually(lambda: tick in ticks)


def test_an_exit_of_the_job_itself_only_fails_its_run(programs, name):
    job = "election.every('job', 0.05, lambda run: print('runs') or sys.exit(1), retry=False)"
    program = programs(PATCHED + SIGNALLED.replace("{statement}", job), "memory:", name, "0")
    assert [program.line() for _ in range(3)] == ["runs"] * 3
