"""Old and new schedulers in one election, for `scripts/compat.sh all`: each day's job runs once."""

import sys

import pytest

from .processes import LIMIT, PROGRAMS, Program
from .releases import ROOT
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


@pytest.mark.parametrize("kind", COMMANDS)
@pytest.mark.parametrize("ending", ["stop", "crash"])
@pytest.mark.parametrize("joins", ["before-the-tick", "after-the-tick"])
def test_handovers_both_ways_double_no_tick(old_tree, kind, ending, joins, stack, tmp_path):
    store = Redis(stack, tmp_path)
    leader = Scheduler(store, kind, old_tree, "2020-06-01T12:00:00+00:00")
    leader.expect("leads")
    for day, tree in enumerate([ROOT, old_tree, ROOT, old_tree], 2):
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
def test_a_tick_in_the_gap_of_an_upgrade_or_a_rollback_is_made_up(old_tree, kind, stack, tmp_path):
    store = Redis(stack, tmp_path)
    for day, tree in enumerate([old_tree, ROOT, old_tree], 1):
        noon = f"2020-06-{day:02}T12:00:00+00:00"
        leader = Scheduler(store, kind, tree, noon)
        leader.expect("leads")
        if day > 1:
            leader.expect("ran ")
        leader.end(crashes=False)
        assert len(leader.runs()) == (day > 1)
