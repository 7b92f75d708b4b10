"""What becomes of a run that is under way when its leader begins to drain."""

import contextlib
import threading

import pytest
from conftest import LIMIT, eventually

from interrex import Election, InterrexError


@pytest.fixture
def is_repeated(name):
    """Stop the leader during a run of ``fn``, and say whether the standby has repeated the tick."""

    def stop_during(fn, after=0.0):
        options = {"url": "memory:", "drain_limit": LIMIT}
        with Election(name, **options) as leader:
            eventually(leader.is_leader)
            stop = threading.Timer(after, leader.stop)

            def lead():
                with contextlib.suppress(InterrexError, OSError):
                    leader.run_once("job", 1, lambda run: (stop.start(), fn(leader, run)), True)

            with Election(name, **options) as standby:
                running = threading.Thread(target=lead)
                running.start()
                repeat = standby.run_once("job", 1, lambda _: None, True)
                running.join()
                stop.join()
        return repeat is not None

    return stop_during


def take_lock(leader, _):
    with leader.lock("item"):
        pass


@pytest.mark.parametrize(
    ("act", "repeats"),
    [
        pytest.param(lambda _, run: run.leadership.draining, True, id="draining"),
        pytest.param(lambda leader, _: leader.is_leader(), True, id="is_leader"),
        pytest.param(lambda _, run: run.leadership.token, False, id="token"),
        pytest.param(take_lock, False, id="lock"),
    ],
)
def test_a_run_that_returns_during_a_drain(is_repeated, act, repeats):
    def fn(leader, run):
        eventually(lambda: leader.role == "draining")
        act(leader, run)

    assert is_repeated(fn) is repeats


@pytest.mark.parametrize(("after", "repeats"), [(0.0, True), (1.0, False)])
def test_a_failure_just_before_a_drain_is_an_interruption(is_repeated, after, repeats):
    def fn(*_):
        raise OSError("the child got the signal first")

    assert is_repeated(fn, after) is repeats


def test_a_failure_after_the_signal_to_a_server_is_an_interruption(programs):
    code = """
        import logging, signal
        from interrex import Election
        logging.disable()
        signal.signal(signal.SIGTERM, lambda *_: None)  # it would stop the election later
        def job(run):
            if run.attempt == 1:
                signal.raise_signal(signal.SIGTERM)
                raise OSError("the child got the signal too")
            print("repeated")
        with Election("server", url="memory:") as election:
            election.run_once("job", 1, job, retry=True)
    """
    assert programs(code).finish().splitlines()[-1] == "repeated"
