"""ask() and handle() with threads: a call runs at most once, and ends in an answer or an error."""

import contextlib
import json
import pickle
import queue
import signal
import subprocess
import sys
import threading
import time
import weakref
from concurrent.futures import ThreadPoolExecutor

import pytest
from conftest import LASTING, LIMIT, ROOT, eventually, refused

from interrex import (
    ConfigError,
    Election,
    ElectionTimeout,
    HandlerError,
    NoHandlerError,
    OutcomeUnknownError,
    current,
)
from interrex._calls import dispatch as _dispatch
from interrex._common.call_data import decode_failure, encode_failure
from interrex.testing import TestElection


@pytest.fixture
def pool():
    with ThreadPoolExecutor(8) as made:
        yield made


@pytest.fixture
def pair(name, pool):
    """Makes a leader and a standby with the same handlers, and never waits on them again."""
    with contextlib.ExitStack() as stack:

        def make(url="memory:", drain_limit=LIMIT, **handlers):
            both = [Election(name, url=url, drain_limit=drain_limit, **LASTING) for _ in range(2)]
            for election in both:
                for call, handler in handlers.items():
                    election.handle(call, handler)
                stack.enter_context(election)
                eventually(both[0].is_leader)
            return both

        yield make


class Gate:
    """A handler that returns what the test gives it."""

    def __init__(self):
        self.calls, self.answers = queue.Queue(), queue.Queue()

    def __call__(self, payload, call):
        self.calls.put(call)
        return self.answers.get(timeout=LIMIT)

    def begun(self):
        return self.calls.get(timeout=LIMIT)


def fail(payload, call):
    error = LookupError(payload)
    error.code, error.status, error.config, error._key = "E42", 404, {"key": "s3cret"}, "s3cret"
    raise error


def test_each_member_gets_its_answer_from_the_leader(pair, url):
    def echo(payload, call):
        assert current().leadership is call.leadership
        return [payload, call.from_id, call.leadership.term, bool(call.aborted)]

    leader, standby = pair(url, echo=echo)
    for caller in (standby, leader):
        for payload in (None, 0, "ü", {"a": [None]}):
            assert caller.ask("echo", payload) == [payload, caller.id, leader.term, False]
    assert "message" not in {event.kind for event in leader.events(timeout=0)}


@pytest.mark.filterwarnings("ignore:(?s)Exception in thread interrex-call.*SystemExit")
@pytest.mark.parametrize("index", [0, 1], ids=["leader", "standby"])
def test_each_failure_has_its_class_and_names_its_cause(pair, index):
    async def coroutine():
        pass

    caller = pair(
        fail=fail,
        size=lambda size, _: "x" * (size - 2),
        odd=lambda *_: {1},
        exit=lambda *_: sys.exit(3),
        lazy=lambda *_: coroutine(),
    )[index]
    assert len(caller.ask("size", 65504)) == 65502
    refused("TOO_LARGE", lambda: caller.ask("size", 65505), "answer", "65504")
    refused("TOO_LARGE", lambda: caller.ask("size", "x" * 65504), "payload", "65500")
    refused("HANDLER_FAILED", lambda: caller.ask("odd"), "answer: cannot be serialized")
    refused("HANDLER_FAILED", lambda: caller.ask("exit"), "SystemExit: 3")
    refused("HANDLER_FAILED", lambda: caller.ask("lazy"), "interrex.aio")
    with pytest.raises(NoHandlerError, match='"other" has no handler'):
        caller.ask("other")
    with pytest.raises(HandlerError, match='"fail" failed: LookupError: no stock') as caught:
        caller.ask("fail", "no stock")
    for error in (caught.value, pickle.loads(pickle.dumps(caught.value))):
        assert (error.name, error.message) == ("LookupError", "no stock")
        assert error.details == {"code": "E42", "status": 404}
        assert "in fail" in error.stack
        assert "in fail" in error.__notes__[0]


def test_any_failure_fits_the_smallest_backend_and_any_bytes_are_read():
    class Unprintable(Exception):
        def __str__(self):
            raise RuntimeError

    large = ValueError("\x01" * 100_000)
    large.body, large.status, large.ratio = "x" * 100_000, 500, float("nan")
    for error, message, details in (
        (large, "\x01" * 700, {"status": 500}),
        (ValueError("\ud800"), "\\ud800", {}),
        (Unprintable(), "its message cannot be printed", {}),
    ):
        data = encode_failure(error, 5869)
        assert len(data) <= 5869
        read = decode_failure("a", data)
        assert (read.name, read.message, read.details) == (type(error).__name__, message, details)
    told = [decode_failure("a", data).message for data in (b"", b"plain \xff", b"[1]")]
    assert told == ["no reason was given", "plain \ufffd", "[1]"]


def test_calls_run_side_by_side(pair, pool):
    barrier = threading.Barrier(8, timeout=LIMIT)
    _, standby = pair(meet=lambda number, _: (barrier.wait(), number)[1])
    assert list(pool.map(lambda number: standby.ask("meet", number), range(8))) == list(range(8))


def test_a_handler_may_stop_and_still_ask(pair):
    def last(payload, call):
        leader.stop()
        call.leadership.draining.wait()
        return leader.ask("term")

    leader, standby = pair(last=last, term=lambda _, call: call.leadership.term)
    term = leader.term
    assert standby.ask("last") == term
    assert standby.ask("term") > term


def test_a_handover_waits_for_a_handler_and_new_calls_for_the_successor(pair, pool):
    gate = Gate()
    leader, standby = pair(slow=gate, term=lambda _, call: call.leadership.term)
    first = pool.submit(standby.ask, "slow")
    call = gate.begun()
    stopping = pool.submit(leader.stop)
    assert call.leadership.draining.wait(LIMIT)
    second = pool.submit(standby.ask, "term")
    standby.set_meta("a round trip later")
    assert (call.leadership.check(), bool(call.aborted), second.done()) == (True, False, False)
    gate.answers.put("old")
    assert (first.result(LIMIT), stopping.result(LIMIT)) == ("old", None)
    assert second.result(LIMIT) > call.leadership.term


def test_a_timeout_aborts_the_handler_whose_later_failure_is_logged(pair, caplog):
    reasons = []

    def late(payload, call):
        call.aborted.wait()
        reasons.append(call.aborted.reason.code)
        raise OSError("disk full")

    leader, _ = pair(late=late)

    def is_aborted():  # on a busy machine a call may time out before it starts
        with pytest.raises(ElectionTimeout, match="100 ms"):
            leader.ask("late", timeout=0.1)
        return f'{leader.name}: the call "late" was aborted and then failed: OSError' in caplog.text

    eventually(is_aborted)
    assert "OSError('disk full')" in caplog.text
    assert reasons[0] in ("TIMEOUT", "CANCELLED")


def test_a_handler_that_outlasts_the_drain_limit_has_an_unknown_outcome(pair, pool):
    gate = Gate()
    leader, standby = pair(slow=gate, drain_limit=0.02)
    answer = pool.submit(standby.ask, "slow")
    call = gate.begun()
    leader.stop()
    assert isinstance(answer.exception(LIMIT), OutcomeUnknownError)
    assert call.aborted.wait(LIMIT)
    assert call.aborted.reason.code == "NOT_LEADER"
    gate.answers.put(None)
    assert gate.calls.empty()


def test_handlers_can_be_added_late_and_removed_and_outlast_a_restart(name):
    with Election(name, url="memory:", **LASTING) as election:
        remove = election.handle("a", lambda *_: 1)
        refused("STATE", lambda: election.handle("a", fail), '"a" already has')
        assert election.ask("a") == 1
        remove()
        refused("NO_HANDLER", lambda: election.ask("a"))

        @election.handle("a")
        def second(payload, call):
            return 2

        remove()
        assert election.ask("a") == second(None, None)
    refused("STOPPED", lambda: election.ask("a"))
    eventually(lambda: not any(name in thread.name for thread in threading.enumerate()))
    with election:
        assert election.ask("a") == 2


def test_an_election_with_handlers_is_closed_once_nobody_refers_to_it(name):
    election = Election(name, url="memory:", **LASTING)
    election.handle("a", lambda *_: 1)
    election.start()
    assert election.ask("a") == 1
    life = weakref.ref(election._life)
    del election
    eventually(lambda: life() is None)


def test_wrong_arguments_are_refused_by_name(name):
    async def coroutine(payload, call):
        pass

    election = Election(name, url="memory:")
    for wrong in ("", "a\n", "x" * 2049):
        for call in (election.ask, lambda it: election.handle(it, fail)):
            with pytest.raises(ValueError, match="name"):
                call(wrong)
    for call, kind, words in (
        (lambda: election.handle(fail), TypeError, "name"),
        (lambda: election.handle("a", 7), TypeError, "takes a function"),
        (lambda: election.handle("a", lambda *_: (yield)), TypeError, "takes a function"),
        (lambda: election.handle("a", coroutine), TypeError, "interrex.aio"),
        (lambda: election.ask("a", {1}), TypeError, "payload"),
        (lambda: election.ask("a", timeout=0), ValueError, "timeout"),
        (lambda: election.ask("a", timeout=None), TypeError, "timeout"),
    ):
        with pytest.raises(kind, match=words):
            call()
    with pytest.raises(ConfigError, match="hides stalls"):
        Election(name, url="memory:", stall_limit=30).handle("a", fail)


@pytest.mark.parametrize("step", ["before", "after"])
def test_an_interrupt_while_a_call_is_applied_neither_loses_nor_repeats_it(pair, step):
    runs, is_interrupted = [], threading.Event()
    leader, standby = pair(count=lambda number, _: runs.append(number))
    handlers, apply = leader._life.handlers, leader._life.handlers.apply

    def interrupted(raw):
        if not is_interrupted.is_set():
            is_interrupted.set()
            if step == "after":
                apply(raw)
                handlers.dispatch(lambda call: run_to_its_end(leader, call))
            raise KeyboardInterrupt
        apply(raw)

    handlers.apply = interrupted
    for number in range(2):
        standby.ask("count", number)
    assert runs == [0, 1]


def run_to_its_end(election, call):
    """As the call's thread may, before its event is applied again."""
    thread = threading.Thread(target=_dispatch._run, args=(election._wait, call))
    thread.start()
    thread.join(LIMIT)


def test_signals_in_the_thread_that_takes_the_events_cost_no_call(pair, pool, monkeypatch):
    monkeypatch.setattr(sys, "unraisablehook", lambda _: None)
    runs, armed, interrupts = [], False, 0
    leader, standby = pair(count=lambda number, _: runs.append(number) or number)

    def interrupt(*_):
        nonlocal armed, interrupts
        if armed:
            armed, interrupts = False, interrupts + 1
            raise InterruptedError

    answers = [pool.submit(standby.ask, "count", number) for number in range(400)]
    deadline = time.monotonic() + LIMIT
    previous = signal.signal(signal.SIGALRM, interrupt)
    signal.setitimer(signal.ITIMER_REAL, 0.0003, 0.0003)
    try:
        while (len(runs) < 400 or not interrupts) and time.monotonic() < deadline:
            with contextlib.suppress(InterruptedError):
                armed = True
                leader._wait.until(bool, 0.05)
                armed = False
    finally:
        signal.setitimer(signal.ITIMER_REAL, 0)
        signal.signal(signal.SIGALRM, previous)
    assert [answer.result(LIMIT) for answer in answers] == sorted(runs) == list(range(400))


PROGRAM = """
    import sys, threading
    from interrex import Election

    gevent = sys.modules.get("gevent")
    announce = gevent.spawn if gevent else lambda fn, text: fn(text)

    barrier, aborted = threading.Barrier(3), threading.Event()

    with Election("calls", url="memory:", timeout=60) as election:
        election.handle("meet", lambda *_: barrier.wait())
        others = [threading.Thread(target=election.ask, args=["meet"]) for _ in range(2)]
        for thread in others:
            thread.start()
        election.ask("meet")
        for thread in others:
            thread.join()

        @election.handle("slow")
        def slow(payload, call):
            # Under gevent, Ctrl-C would be raised in this handler if that were still running.
            announce(print, "runs")
            call.aborted.wait()
            print(call.aborted.reason.code)
            aborted.set()

        try:
            election.ask("slow", timeout=600)
        except KeyboardInterrupt:
            aborted.wait()
            print("interrupted")
"""


@pytest.mark.parametrize("head", ["", "from gevent import monkey; monkey.patch_all()"])
def test_ctrl_c_cancels_the_call_with_threads_and_greenlets(programs, head):
    program = programs(f"    {head}\n{PROGRAM}")
    assert program.line() == "runs"
    program.signal(signal.SIGINT)
    assert (program.line(), program.line()) == ("CANCELLED", "interrupted")
    assert program.process.wait(LIMIT) == 0


def test_a_test_election_answers_on_both_sides_and_loses_in_mid_call(pool):
    gate = Gate()
    with TestElection(drain_limit=600) as election:
        election.handle("slow", gate)
        remove = election.handle("leads", lambda *_: election.is_leader())
        assert election.ask("leads") is False
        election.elect()
        assert election.ask("leads") is True
        answer = pool.submit(election.ask, "slow")
        call = gate.begun()
        election.depose()
        assert isinstance(answer.exception(LIMIT), OutcomeUnknownError)
        assert (bool(call.aborted), call.leadership.check()) == (True, False)
        gate.answers.put(None)
        remove()
        refused("NO_HANDLER", lambda: election.ask("leads"))


NODE = """
const [name, url] = process.argv.slice(1);
const election = new (require('interrex').Election)({ name, url, heartbeat: 50, timeout: 5000 });
election.handle('echo', (payload, { from }) => [typeof payload, payload ?? null, from]);
election.handle('nothing', () => {});
election.handle('fail', (text) => { throw Object.assign(new RangeError(text), { code: 'E7' }); });
election.handle('leave', () => void election.setEligible(false).then(askPython));
async function askPython() {
  const { cause } = await election.ask('fail', 'no stock').catch((error) => error);
  const told = [await election.ask('echo', { a: 'ü' }), typeof (await election.ask('echo'))];
  console.log(JSON.stringify([...told, cause.name, cause.message, { ...cause }, cause.stack]));
  await election.stop();
}
election.start().then(() => election.whenLeader()).then(() => console.log('leads'));
"""


def test_python_and_node_call_each_other(shared_redis, name):
    command = ["node", "-e", NODE, name, shared_redis.url]
    with subprocess.Popen(command, cwd=ROOT, stdout=subprocess.PIPE, encoding="utf-8") as node:
        overdue = threading.Timer(LIMIT, node.kill)
        overdue.start()
        try:
            assert node.stdout.readline() == "leads\n"
            with Election(name, url=shared_redis.url, **LASTING) as election:
                election.handle("echo", lambda payload, _: payload)
                election.handle("fail", fail)
                assert election.ask("echo", {"a": "ü"}) == ["object", {"a": "ü"}, election.id]
                assert election.ask("echo") == ["undefined", None, election.id]
                assert election.ask("nothing") is None
                error = refused("HANDLER_FAILED", lambda: election.ask("fail", "no"))
                assert (error.name, error.message) == ("RangeError", "no")
                assert error.details == {"code": "E7"}
                election.ask("leave")
                *told, stack = json.loads(node.stdout.readline())
        finally:
            overdue.cancel()
            node.kill()
    details = {"code": "E42", "status": 404}
    assert told == [{"a": "ü"}, "undefined", "LookupError", "no stock", details]
    assert "in fail" in stack
