"""One recipe on one store: start three machines, apply the faults one by one, and judge.

Every step waits for a condition. A limit only ends a trial whose work has stopped.
"""

import contextlib
import dataclasses
import pathlib
import random
import threading
import time

import counts
from faults import LOSSLESS, distant_deploy, distant_store
from fleet import MACHINES, Fleet
from journal import Journal
from pauses import Pauses
from private_servers import RedisServer
from recipes import Recipe, Site, install, without_links
from relay import Relay
from stalls import Check, judge_stalls
from verdict import PERIOD_MS, Verdict


@dataclasses.dataclass
class Trial:
    recipe: Recipe
    kind: type  # of store
    faults: list
    seed: int
    folder: pathlib.Path
    ticks: int = 0  # at least; the faults are repeated until then
    patience_s: float = 75  # for late reports: a tick times out after a grace period of 60 s
    limit_s: float = 150
    must_clear: bool = False  # the list of problems, at the end, even if nothing has stalled
    applied: int = 0
    pause_s: float = 0  # the longest in which one job neither started nor advanced
    lossless: list[range] = dataclasses.field(default_factory=list)  # ticks that have to run
    verdict: Verdict = dataclasses.field(default_factory=Verdict)
    pauses: Pauses | None = None
    checks: list[Check] = dataclasses.field(default_factory=list)  # during stalls

    def __str__(self) -> str:
        return f"{self.recipe.name} on {self.kind.name}"

    def run(self, cancelled: threading.Event) -> None:
        self._cancelled = cancelled
        self.random = random.Random(f"{self.seed} {self}")
        (self.folder / "broker").mkdir(parents=True)
        with contextlib.ExitStack() as stack:
            self.store = self.kind(self.folder)
            stack.callback(self.store.server.end)
            broker = RedisServer(self.folder / "broker")
            stack.callback(broker.end)
            jobs = [f"job{number:02}" for number in range(self.recipe.jobs)]
            url = self.store.server.url
            if {distant_store, distant_deploy} & set(self.faults):
                self.relay = Relay(self.store.server.port)
                stack.callback(self.relay.end)
                url = url.replace(f":{self.store.server.port}", f":{self.relay.port}")
            self.site = Site(url, broker.url, jobs)
            self.journal = Journal(self.folder / "journal")
            program = without_links(self.recipe.make(self.site))
            install(program, self.folder)
            self.fleet = Fleet(program, self.site, self.folder)
            stack.callback(self.fleet.close)
            for machine in MACHINES:
                self.fleet.start(machine)
            self.wait("all machines join", self.fleet.has_joined, every_s=0.25)
            self.work_goes_on("the start")
            self.first_ms = self._next_tick_ms()
            reader = Journal(self.folder / "journal")
            self.pauses = Pauses(
                lambda: (it.job for it in reader.news() if it.what in ("start", "wrote"))
            )
            stack.callback(self.pauses.stop)
            self._disturb()
            self.pause_s = self.pauses.longest_s
            self._settle()
            self._judge_problems()

    def _next_tick_ms(self) -> int:
        return max(tick for _, tick in self.journal.ticks("start")) + PERIOD_MS

    def _disturb(self) -> None:
        waiting = []
        while self.applied < len(self.faults) or self._judged() < self.ticks:
            waiting = waiting or self.random.sample(self.faults, len(self.faults))
            fault = waiting.pop()
            with (self.folder / "faults").open("a") as file:
                file.write(f"{time.time():.3f} {fault.__name__} {self.fleet.offsets_s}\n")
            first_ms = self._next_tick_ms()
            fault(self)
            self.applied += 1
            self.work_goes_on(fault.__name__)
            if fault in LOSSLESS and not self.recipe.drops:
                self.lossless.append(range(first_ms, min(dict(self.journal.ticks("end")).values())))

    def _judged(self) -> int:
        """The runs from before the first fault are not judged."""
        if self.recipe.count is counts.long_runs:
            return (self._next_tick_ms() - self.first_ms) // PERIOD_MS * self.recipe.jobs
        is_all = self.recipe.count is counts.producer
        return sum(is_all or tick >= self.first_ms for _, tick in set(self.journal.ticks("end")))

    def _settle(self) -> None:
        self.last_ms = self._next_tick_ms()
        if self.recipe.count is not counts.producer:
            self.wait("every job passes the last tick", self._has_passed_the_end)
        until = time.monotonic() + self.patience_s

        def is_settled() -> bool:
            self.verdict = self.recipe.count(self)
            return not self.verdict.violations(self.recipe.retry) or time.monotonic() > until

        self.wait("a verdict", is_settled, every_s=1)

    def _judge_problems(self) -> None:
        """A crontab has no lasting election, so its page says not to monitor it with `check`."""
        if self.fleet.election is None:
            return
        if self.must_clear or self.checks:
            self.wait("the list of problems clears", lambda: not self.fleet.problems(), every_s=1)
        stalls = self.pauses.ended + self.pauses.ongoing
        self.verdict.named, self.verdict.unnamed = judge_stalls(stalls, self.checks)

    def _check_stalls(self) -> None:
        now = time.monotonic()
        is_recent = self.checks and now < self.checks[-1].ended_s + 1
        if self.pauses and self.pauses.ongoing and self.fleet.election and not is_recent:
            problems = self.fleet.problems()
            self.checks.append(Check(now, time.monotonic(), problems))

    def _has_passed_the_end(self) -> bool:
        passed = {job for job, tick in self.journal.ticks("end") if tick > self.last_ms}
        return passed == set(self.site.jobs)

    def work_goes_on(self, after: str) -> None:
        mark = self.journal.mark()
        self.wait(f"work goes on after {after}", lambda: self.has_worked(mark))

    def has_worked(self, mark: int) -> bool:
        """Whether every job has started and finished a run since then."""
        lines = self.journal.since(mark)
        started = {line[1:4] for line in lines if line.what == "start"}
        ended = {line.job for line in lines if line.what == "end" and line[1:4] in started}
        return ended == set(self.site.jobs)

    def aim(self) -> int:
        """Returns the machine that works: as a run begins, or at any moment of the period."""
        mark = self.journal.mark()

        def starts() -> list[int]:
            return [line.machine for line in self.journal.since(mark) if line.what == "start"]

        self.wait("a run begins", starts, every_s=0.02)
        time.sleep(self.random.choice([0, self.random.random()]))
        return starts()[-1]

    def wait(self, what: str, condition, every_s: float = 0.1) -> None:
        until = time.monotonic() + self.limit_s
        while not condition():
            self.fleet.check()
            assert time.monotonic() < until, f"it did not happen: {what}"
            self._check_stalls()
            assert not self._cancelled.wait(every_s), "cancelled"
