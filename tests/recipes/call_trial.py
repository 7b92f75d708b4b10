"""A trial whose three machines call the leader, and the audit of its journal.

probes/asker.js notes `asked PID ID` with the timeout, and the handler notes `start - ID`. The call
ends as `answered ANSWER ID`, as `refused CODE ID` if it is said not to have started, or as
`failed CODE ID`. Time is counted in the caller's `awake PID` lines, so a freeze or a loaded machine
makes no call late.
"""

import collections
import dataclasses
import json
import signal
import time

from fleet import MACHINES
from journal import Line
from recipes import Program, Recipe
from trial import Trial

PATIENT_MS = 30_000
SLACK_MS = 500  # for the resolution of `awake`, and for the core's thread to get its turn
ENDINGS = ("answered", "refused", "failed")


@dataclasses.dataclass
class Audit:
    outcomes: collections.Counter[str]
    violations: dict[str, list[int]]  # the ids of the calls, by what went wrong


def audit(lines: list[Line]) -> Audit:
    """A call without an ending has lost its caller, or else that caller's time makes it late."""
    runs = collections.Counter(line.tick for line in lines if line.what == "start")
    awake_ms = collections.Counter()
    asked, endings, ended_ms = {}, {}, {}
    for line in lines:
        if line.what == "awake":
            awake_ms[line.job] += line.ms
        elif line.what == "asked":
            asked[line.tick] = line, awake_ms[line.job]
        elif line.what in ENDINGS:
            endings[line.tick], ended_ms[line.tick] = line, awake_ms[asked[line.tick][0].job]
    outcomes, violations = collections.Counter(), collections.defaultdict(list)
    for call, (request, asked_ms) in asked.items():
        what, detail = endings[call][:2] if call in endings else ("caller lost", "")
        outcomes[f"{what} {detail}" if what in ("refused", "failed") else what] += 1
        took_ms = ended_ms.get(call, awake_ms[request.job]) - asked_ms
        expected = ("OUTCOME_UNKNOWN", "TIMEOUT" if request.ms < PATIENT_MS else None)
        for violation, is_found in {
            "ran twice": runs[call] > 1,
            "got another's answer": what == "answered" and detail != str(call),
            "answered without a run": what == "answered" and not runs[call],
            "refused but ran": what == "refused" and runs[call],
            "outlasted its timeout": took_ms > request.ms + SLACK_MS,
            "failed needlessly": what in ("refused", "failed") and detail not in expected,
        }.items():
            if is_found:
                violations[violation].append(call)
    return Audit(outcomes, dict(violations))


def askers(name: str, is_impatient: bool, **options: int) -> Recipe:
    """An impatient machine also makes calls whose timeouts are near their handlers' durations."""

    def make(site) -> Program:
        command = ["node", "asker.js", site.url, json.dumps(options), str(is_impatient)]
        return Program({}, command, "calls")

    return Recipe(name, make, drops=True)


class CallTrial(Trial):
    """Its `ticks` are calls."""

    def _judged(self) -> int:
        return len(self.journal.ticks(*ENDINGS))

    def has_worked(self, mark: int) -> bool:
        """Whether two machines, and so a standby, have had an answer to a call made since then."""
        lines = self.journal.since(mark)
        asked = {line.tick for line in lines if line.what == "asked"}
        return len({it.machine for it in lines if it.what == "answered" and it.tick in asked}) > 1

    def aim(self) -> int:
        time.sleep(self.random.uniform(0, 0.2))
        mark = self.journal.mark()
        self.work_goes_on("a pause")
        return [line.machine for line in self.journal.since(mark) if line.what == "start"][-1]

    def _settle(self) -> None:
        for machine in MACHINES:
            self.fleet.signal(machine, signal.SIGUSR2)
        self.wait("every call ends", lambda: len(self.journal.ticks("quiet")) == len(MACHINES))
        self.audit = audit(self.journal.since(0))
