"""Ctrl-C ends every blocking call at once, and the election is left in order."""

import os
import pathlib
import signal
import sys
import threading
import time

import pytest
from conftest import eventually

from interrex import Election

CALLS = {
    "lead": "with election.lead(): pass",
    "run": "election.run(print)",
    "events": "for event in election.events(): pass",
    "draining": "leadership.draining.wait()",
    "resign": "election.resign()",
    "stop": "election.stop()",
}

PROGRAM = """
    import sys, threading, time
    from interrex import Election
    call, url, name = sys.argv[1:]
    waits_to_lead = call in ("lead", "run", "events")
    holder = Election(name, url=url, timeout=60)
    if waits_to_lead:
        holder.start()
        while not holder.is_leader(): time.sleep(0.005)
    election = Election(name, url=url, timeout=60, drain_limit=3600)
    election.start()
    release = threading.Event()
    def work():
        with election.lead() as held:
            begun.append(held)
            release.wait()
    begun = []
    if not waits_to_lead:
        worker = threading.Thread(target=work)
        worker.start()
        while not begun: time.sleep(0.005)
        leadership = begun[0]
    try:
        print("waits")
        {statement}
    except KeyboardInterrupt:
        print("interrupted", time.monotonic_ns())
    release.set()
    election.stop()
    print(election.role)
"""


@pytest.mark.parametrize("call", CALLS)
def test_a_wait_ends(call, programs, shared_redis, name):
    program = programs(PROGRAM.replace("{statement}", CALLS[call]), call, shared_redis.url, name)
    assert program.line() == "waits"
    program.process.send_signal(0)
    wait_a_little()
    program.signal(signal.SIGINT)
    sent = now_ns()
    word, at = program.line().split()
    assert word == "interrupted"
    assert (int(at) - sent) / 1e9 < 10  # the promise is 100 ms; a machine may be busy, not so long
    assert program.finish() == "stopped"


def test_a_start_ends_and_is_undone(programs, name):
    program = programs(
        """
        import sys
        from interrex import Election
        election = Election(sys.argv[1], url="redis://127.0.0.1:1")
        print("waits")
        try:
            election.start()
        except KeyboardInterrupt:
            election.stop()
            print(election.role)
        """,
        name,
    )
    assert program.line() == "waits"
    wait_a_little()
    program.signal(signal.SIGINT)
    out, err = program.process.communicate(timeout=20)
    assert program.process.returncode == 0
    assert out.strip() == "stopped"
    assert "Traceback" not in err  # the log said that the medium is unreachable


def test_the_others_go_on_waiting(programs, name):
    """The thread that drains is interrupted; another takes its place."""
    program = programs(
        """
        import sys, threading
        from interrex import Election
        holder = Election(sys.argv[1], url="memory:", timeout=60)
        holder.start()
        holder.lead().__enter__()
        election = Election(sys.argv[1], url="memory:", timeout=60)
        kinds = []
        events = election.events()
        election.start()
        def collect():
            print("collects")
            for event in events:
                kinds.append(event.kind)
        try:
            print("waits")
            collector = threading.Thread(target=collect)
            threading.Timer(0.2, collector.start).start()
            with election.lead():
                pass
        except KeyboardInterrupt:
            pass
        election.stop()
        collector.join()
        print(kinds[-1])
        """,
        name,
    )
    assert program.line() == "waits"
    assert program.line() == "collects"
    wait_a_little()
    program.signal(signal.SIGINT)
    assert program.finish() == "stopped"


def test_a_signal_handler_that_raises_hands_over(programs, shared_url, name):
    program = programs(
        """
        import signal, sys
        from interrex import Election
        signal.signal(signal.SIGTERM, lambda *_: sys.exit(3))
        with Election(sys.argv[2], url=sys.argv[1], timeout=60) as election:
            with election.lead() as leadership:
                print("leads")
                leadership.draining.wait()
        """,
        shared_url,
        name,
    )
    assert program.line() == "leads"
    program.signal(signal.SIGTERM)
    program.finish(status=3)


HANDLED = {
    "lead": "with election.lead(): pass",
    "run": "election.run(print)",
    "events": "for event in election.events(): pass",
    "work": "with election.lead() as leadership: leadership.draining.wait()",
    "request": "election.publish(1)",
    "is_leader": "while election.role != 'stopped': election.is_leader()",
}


STOPPED = """
    import signal, sys, time
    from interrex import Election, InterrexError
    call, url, name = sys.argv[1:]
    election = Election(name, url=url, timeout=60)
    def handler(*_):
        election.is_leader()
        election.stop()
        print("asked")
    signal.signal(signal.SIGTERM, handler)
    holder = Election(name, url=url, timeout=60)
    if call in ("lead", "run", "events"):
        holder.start()
        while not holder.is_leader(): time.sleep(0.005)
    election.start()
    if call in ("work", "request", "is_leader"):
        while not election.is_leader(): time.sleep(0.005)
    if call == "request":
        print("freeze"); sys.stdin.readline()
    print("waits")
    try:
        {statement}
    except InterrexError as error:
        assert error.code in ("STOPPED", "LOST", "UNREACHABLE"), error
    election.stop()
    print(election.role)
"""


@pytest.mark.parametrize("call", HANDLED)
def test_a_signal_handler_may_stop_the_election_that_it_interrupts(programs, own_redis, name, call):
    """It can't wait for what goes on only after it: the interrupted call sees the end."""
    program = programs(STOPPED.replace("{statement}", HANDLED[call]), call, own_redis.url, name)
    if call == "request":
        assert program.line() == "freeze"
        own_redis.freeze()
        program.tell("go on")
    assert program.line() == "waits"
    # Outside the call, stop() would wait for Redis.
    if call == "request" and sys.platform == "linux":
        stat = pathlib.Path(f"/proc/{program.process.pid}/stat")
        eventually(lambda: ") S " in stat.read_text())
    wait_a_little()
    program.signal(signal.SIGTERM)
    assert program.line() == "asked"
    own_redis.thaw()
    assert program.finish() == "stopped"


def test_a_signal_handler_can_not_wait_for_what_it_interrupts(name):
    refusals = []

    def handler(*_):
        try:
            election.set_meta("amid")
        except RuntimeError as error:
            refusals.append(str(error))

    previous = signal.signal(signal.SIGUSR1, handler)
    try:
        with Election(name, url="memory:", timeout=60) as election:
            eventually(election.is_leader)
            threading.Timer(0.1, os.kill, [os.getpid(), signal.SIGUSR1]).start()
            for _ in election.events(timeout=0.5):
                pass
            election.set_meta("after", timeout=5)
    finally:
        signal.signal(signal.SIGUSR1, previous)
    assert len(refusals) == 1
    assert "signal handler" in refusals[0]


class Interrupted(Exception):
    pass


def test_an_event_that_comes_with_a_signal_is_not_lost(name):
    """The handler raises just when the event is handed out."""

    def handler(*_):
        raise Interrupted

    def both():
        wait_a_little(0.01)
        os.kill(os.getpid(), signal.SIGUSR1)
        election.resign()

    previous = signal.signal(signal.SIGUSR1, handler)
    kinds = []
    interrupts = 0
    try:
        with Election(name, url="memory:", timeout=60) as election:
            events = election.events(timeout=2)
            for _ in range(20):
                eventually(election.is_leader)
                thread = threading.Thread(target=both)
                try:
                    thread.start()
                    for event in events:
                        kinds.append(event.kind)
                except Interrupted:
                    interrupts += 1
                thread.join()
            kinds += [event.kind for event in events]
            elected = election.metrics()["elected"]
    finally:
        signal.signal(signal.SIGUSR1, previous)
    assert interrupts == 20
    turns = [kind for kind in kinds if kind in ("elected", "draining", "defeated")]
    assert turns == ["elected", "draining", "defeated"] * (elected - 1) + ["elected"]


def test_leader_work_that_is_interrupted_anywhere_has_ended(programs, name):
    """Else each later end of a leadership would wait for it, up to the drain limit."""
    program = programs(
        """
        import signal, sys
        from interrex import Election
        armed, interrupts = False, 0
        def handler(*_):
            global armed
            if armed:
                armed = False
                raise KeyboardInterrupt
        signal.signal(signal.SIGALRM, handler)
        with Election(sys.argv[1], url="memory:", timeout=60, drain_limit=3) as election:
            for microseconds in [*range(1, 500)] * 4:
                armed = True
                try:
                    signal.setitimer(signal.ITIMER_REAL, microseconds / 1e6)
                    with election.lead():
                        pass
                    armed = False
                except KeyboardInterrupt:
                    interrupts += 1
                assert "work still runs" not in election.history(), microseconds
        signal.setitimer(signal.ITIMER_REAL, 0)
        print(interrupts > 100)
        """,
        name,
    )
    assert program.finish() == "True"


def wait_a_little(seconds=0.3):
    time.sleep(seconds)


def now_ns():
    return time.monotonic_ns()
