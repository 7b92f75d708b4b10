"""Released members on a ledger with a pause and a manual run, for `scripts/compat.sh all`."""

import contextlib
import sys

from interrex import Election
from interrex._jobs.once import Once
from interrex._once import Mode

from .processes import PROGRAMS, Program, until
from .releases import BUILDS, WITH_GROUPS
from .stores import Redis
from .test_mixed_schedulers import Scheduler, morning


def steer(election):
    election._run_once(Once("daily", mode=Mode.MANUAL), lambda _: None)
    election.pause_job("daily")
    until(lambda: election.jobs()[0].manual.outcome == "done")


def observe(store):
    with Election("shop", url=store.url, timeout=5, candidate=False) as observer:
        return {record.job: record for record in observer.jobs()}["daily"]


def test_532043b_follows_but_as_leader_ignores_and_deletes_both(stack, tmp_path):
    store = Redis(stack, tmp_path)

    def ask(tick):
        print(tick, file=old.process.stdin, flush=True)

    with Election("shop", url=store.url, timeout=5) as new:
        new.run_once("daily", 1, lambda _: None)
        steer(new)
        command = [sys.executable, PROGRAMS / "ticks.py", store.url]
        old = Program(stack, command, BUILDS / WITH_GROUPS)
        ask(1)
        old.expect("1 left daily")
        assert observe(store).paused
    ask(2)
    old.expect("2 ran daily")
    record = observe(store)
    assert (record.tick, record.paused, record.manual) == (2, False, None)


def test_504ac8a_follows_but_as_leader_ignores_and_deletes_both(stack, tmp_path):
    store, tree = Redis(stack, tmp_path), BUILDS / "504ac8a"
    first = Scheduler(store, "cron-catch-up", tree, "2020-06-01T12:00:00+00:00")
    first.expect("leads")
    with contextlib.ExitStack() as leading:
        new = leading.enter_context(Election("shop", url=store.url, timeout=5))
        first.end(crashes=False)
        until(new.is_leader)
        steer(new)
        old = Scheduler(store, "cron-catch-up", tree, "2020-06-01T13:00:00+00:00")
    old.expect("leads")
    assert (old.runs(), observe(store).paused) == ([], True)
    old.set_clock(morning(2))
    old.expect(f"ran {morning(2)}")
    record = observe(store)
    assert (record.paused, record.manual) == (False, None)
