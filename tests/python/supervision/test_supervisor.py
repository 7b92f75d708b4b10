"""The table of cases that every language's supervisor follows, through both drivers."""

import asyncio
import contextlib
import json

import pytest
from conftest import ROOT

from interrex import InterrexError, LeadershipLost, NotLeaderError, Token
from interrex._supervision import supervisor as _supervisor
from interrex._supervision import tasks as _supervise_aio
from interrex._supervision import threads as _supervise
from interrex._supervision.supervisor import Move, Policy, Supervisor
from interrex.fence import FencedError

TABLE = json.loads((ROOT / "tests/supervisor/cases.json").read_text())
TIMES = {
    "restartDelay": "restart_delay",
    "maxRestartDelay": "max_restart_delay",
    "resetAfter": "reset_after",
    "progressTimeout": "progress_timeout",
    "interval": "interval",
    "drainLimit": "drain_limit",
    "patience": "patience",
    "workingAfter": "working_after",
}
COUNTS = {"resignAfter": "resign_after", "failingAfter": "failing_after"}
VERDICTS = ["resign", "defer", "stay", "keep"]
ERRORS = {
    "error": TypeError,
    "abort": asyncio.CancelledError,
    "reason": lambda: LeadershipLost("table", Token(1, "a"), "expired", None),
    "NOT_LEADER": lambda: NotLeaderError("refused", "NOT_LEADER"),
    "STOPPED": lambda: InterrexError("stopped", "STOPPED"),
    "FENCED": lambda: FencedError("refused"),
}


class Script:
    """The host and the handler of one case, on a virtual clock."""

    def __init__(self, case):
        given = TABLE["defaults"] | case.get("policy", {})
        times = {name: given[key] and given[key] / 1000 for key, name in TIMES.items()}
        counts = {name: given[key] for key, name in COUNTS.items()}
        assert given.keys() == TIMES.keys() | COUNTS.keys()
        self.supervisor = Supervisor(Policy(**times, **counts), self)
        self.calls = list(case["calls"])
        self.seen = {
            key: [] for key in ("reports", "delays", "starts", "working", "failing", "giveUps")
        }
        self.now, self.timers = 0.0, {}
        self.elections = case.get("elections", 1)
        self.verdict = Move(VERDICTS.index(case.get("verdict", "resign")))
        self.ending, self.awaited, self.aborted = False, True, False
        self.mistakes = []  # the supervisor would take an AssertionError for the handler's

    def takes_leadership(self):
        elected, self.awaited, self.ending = self.awaited, False, False
        self.elections -= 1
        return elected or self.elections >= 0

    def begin(self):
        self.aborted = False
        return not self.ending

    def call(self, run):
        if not self.calls:
            self.mistakes.append("a call too many")
            return
        if self.supervisor.policy.interval:
            self.seen["starts"].append(round(self.now * 1000))
        for step in self.calls.pop(0):
            match step.split():
                case ["progress"]:
                    run.note_progress()
                case ["pass", milliseconds]:
                    self.let_pass(int(milliseconds) / 1000)
                case ["drain" | "lose"]:
                    self.ending = True
                case ["elect"]:
                    self.awaited = True
                    self.supervisor.check()
                case ["throw", error]:
                    raise ERRORS[error]()
                case _ if step != ("aborted" if self.aborted or self.ending else "not aborted"):
                    self.mistakes.append(step)

    def let_pass(self, seconds):
        end = self.now + seconds
        while due := [key for key, (at, _) in self.timers.items() if at <= end]:
            self.now, call = self.timers.pop(min(due, key=lambda key: self.timers[key][0]))
            call()
        self.now = end

    pause = let_pass

    def later(self, seconds, call):
        key = object()
        self.timers[key] = self.now + max(seconds, 1e-6), call
        return lambda: self.timers.pop(key, None)

    def is_ending(self):
        return self.ending

    def is_awaited(self):
        return self.awaited

    def judge(self):
        return self.verdict

    def abort(self):
        self.aborted = True

    def report(self, kind, delay):
        self.seen["reports"].append(kind)
        if delay is not None:
            self.seen["delays"].append(round(delay * 1000))

    def report_error(self, error, delay):
        self.report("error", delay)

    def report_stall(self, timeout, delay):
        self.report("timeout", delay)

    def report_overdue(self):
        self.report("overdue", None)

    def note_working(self, is_working):
        if not self.supervisor.policy.interval:
            self.seen["working"].append(is_working)

    def note_failing(self, is_failing):
        if not self.supervisor.policy.interval:
            self.seen["failing"].append([is_failing, round(self.now * 1000)])

    def give_up(self, cause):
        self.seen["giveUps"].append(cause)

    def finish(self):
        pass

    keep_away = finish


class AwaitedScript(Script):
    async def call(self, run):
        await asyncio.sleep(0)
        super().call(run)

    async def pause(self, seconds):
        self.let_pass(seconds)


@contextlib.contextmanager
def checked(script, case, monkeypatch):
    monkeypatch.setattr(_supervisor, "now", lambda: script.now)
    yield script
    if len(script.seen["failing"]) % 2:
        script.let_pass(3600)
    assert {key: seen for key, seen in script.seen.items() if seen} == case["expect"]
    assert (script.calls, script.mistakes, script.timers) == ([], [], {})


cases = pytest.mark.parametrize("case", TABLE["cases"], ids=lambda case: case["name"])


@cases
def test_in_a_thread(case, monkeypatch):
    with checked(Script(case), case, monkeypatch) as script:
        while script.takes_leadership():
            _supervise.supervise(script.supervisor, script)


@cases
async def test_in_a_task(case, monkeypatch):
    with checked(AwaitedScript(case), case, monkeypatch) as script:
        while script.takes_leadership():
            await _supervise_aio.supervise(script.supervisor, script)


def test_a_pass_that_hangs_keeps_being_reported(monkeypatch):
    script = Script({"policy": {"interval": 150, "progressTimeout": 10_000}, "calls": []})
    monkeypatch.setattr(_supervisor, "now", lambda: script.now)
    kept_away = []
    script.keep_away = lambda: kept_away.append(script.now)
    script.takes_leadership()
    script.supervisor.begin()
    script.let_pass(15.6)
    assert script.seen["giveUps"] == ["stalled"]
    assert kept_away == [15.25, 15.5]
