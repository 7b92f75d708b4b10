"""Old and new schedulers in one election, for `scripts/compat.sh all`: each day's job runs once."""

import sys

import pytest

from .operators import SINCE_LOCKS
from .processes import LIMIT, PROGRAMS, Program
from .releases import BUILDS, RELEASES, ROOT
from .stores import Redis

COMMANDS = {
    "celery": lambda tree: [sys.executable, PROGRAMS / "daily_beat.py"],
    "celery-in-a-zone": lambda tree: [*COMMANDS["celery"](tree), "Africa/Abidjan"],
    "cron": lambda tree: ["node", PROGRAMS / "daily_cron.js", tree, "false"],
    "cron-catch-up": lambda tree: ["node", PROGRAMS / "daily_cron.js", tree, "true"],
}


def morning(day):
    """Just after the job is due."""
    return f"2020-06-{day:02}T00:00:00.500+00:00"


class Scheduler(Program):
    def __init__(self, store, kind, tree, now):
        super().__init__(store.stack, [*COMMANDS[kind](tree), store.url, now], tree)
        self.expect("started")

    def set_clock(self, now):
        print(now, file=self.process.stdin, flush=True)
        self.expect(f"at {now}")

    def end(self, *, crashes):
        if crashes:
            self.process.kill()
        else:
            self.process.stdin.close()
        assert self.process.wait(LIMIT) == (-9 if crashes else 0)
        self._reader.join()

    def runs(self):
        return [line[4:] for line in self.output.splitlines() if line.startswith("ran ")]


@pytest.mark.parametrize("release", RELEASES[1:])
@pytest.mark.parametrize("kind", COMMANDS)
@pytest.mark.parametrize("ending", ["stop", "crash"])
@pytest.mark.parametrize("joins", ["before-the-tick", "after-the-tick"])
def test_handovers_both_ways_double_no_tick(release, kind, ending, joins, stack, tmp_path):
    store, old = Redis(stack, tmp_path), BUILDS / release
    leader = Scheduler(store, kind, old, "2020-06-01T12:00:00+00:00")
    leader.expect("leads")
    for day, tree in enumerate([ROOT, old, ROOT, old], 2):
        if joins == "before-the-tick":
            successor = Scheduler(store, kind, tree, f"2020-06-{day - 1:02}T12:00:00+00:00")
            successor.set_clock(morning(day))
        leader.set_clock(morning(day))
        leader.expect(f"ran {morning(day)}")
        if joins == "after-the-tick":
            successor = Scheduler(store, kind, tree, morning(day))
        leader.end(crashes=ending == "crash")
        assert leader.runs() == [morning(day)]
        leader = successor
        leader.expect("leads")
    leader.end(crashes=False)
    assert leader.runs() == []


@pytest.mark.parametrize("kind", ["celery-in-a-zone", "cron-catch-up"])
@pytest.mark.parametrize("release", SINCE_LOCKS)
def test_a_tick_in_the_gap_of_an_upgrade_or_a_rollback_is_made_up(release, kind, stack, tmp_path):
    store, old = Redis(stack, tmp_path), BUILDS / release
    for day, tree in enumerate([old, ROOT, old], 1):
        noon = f"2020-06-{day:02}T12:00:00+00:00"
        leader = Scheduler(store, kind, tree, noon)
        leader.expect("leads")
        if day > 1:
            leader.expect("ran ")
        leader.end(crashes=False)
        assert len(leader.runs()) == (day > 1)


def test_a_successor_that_opens_the_ledger_late_knows_that_it_followed_0_2(
    stack, tmp_path, monkeypatch
):
    monkeypatch.setitem(COMMANDS, "slow", lambda tree: [*COMMANDS["cron"](tree)[:-1], "slow"])
    store = Redis(stack, tmp_path)
    first = Scheduler(store, "cron", ROOT, "2020-06-01T12:00:00+00:00")
    first.expect("leads")
    first.set_clock(morning(2))
    first.expect(f"ran {morning(2)}")
    first.end(crashes=False)
    old = Scheduler(store, "cron", BUILDS / "504ac8a", "2020-06-02T12:00:00+00:00")
    old.expect("leads")
    old.set_clock(morning(3))
    old.expect(f"ran {morning(3)}")
    successor = Scheduler(store, "slow", ROOT, morning(3))
    old.end(crashes=False)
    successor.expect("leads")
    successor.end(crashes=False)
    assert successor.runs() == []
