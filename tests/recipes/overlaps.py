"""From the journal to the runs of each job: which of them overlapped, and which explain a skip.

An overlap is a run that shows a sign of life after a later run of its job has started.
"""

import dataclasses
import itertools
from collections.abc import Iterable

from journal import Line
from verdict import PERIOD_MS, Report, Tick, Verdict

# A run is over for the product a little after its last line: when it has returned, or without an
# end when its process is found dead.
ENDING_MS, DYING_MS = 400, 2000


@dataclasses.dataclass
class Run:
    job: str
    tick: int
    machine: int
    is_excused: bool  # it was frozen or cut off before any later run started
    place: int  # of its start, in the journal
    last_ms: int = 0
    has_ended: bool = False
    is_succeeded: bool = False
    beside: list[str] = dataclasses.field(default_factory=list)  # its lines since then


def runs_in(lines: list[Line]) -> list[Run]:
    """In the order of their starts.

    A run that is frozen just before its first line writes it after its successors have. It counts
    as started at the freeze, if its tick belongs there.
    """
    runs: dict[tuple[str, int, int], Run] = {}
    at_freeze: dict[int, dict[str, Run]] = {}  # each job's latest run, by the frozen machine
    latest: dict[str, Run] = {}
    is_cut = False
    for place, (what, job, tick, machine, ms) in enumerate(lines):
        if what in ("frozen", "cut"):
            is_cut = is_cut or what == "cut"
            if what == "frozen":
                at_freeze[machine] = dict(latest)
            for run in latest.values():
                run.is_excused = run.is_excused or run.machine == machine
        elif what == "restored":
            is_cut = False
        elif what == "start":
            new = runs[job, tick, machine] = Run(job, tick, machine, is_cut, place, ms)
            before = at_freeze.get(machine, {}).pop(job, None)
            if before and before.tick < tick < _tick_after(before, runs.values()):
                new.place, new.is_excused, new.is_succeeded = before.place, True, True
                continue
            if job in latest:
                latest[job].is_succeeded = True
            latest[job] = new
        elif what == "exit":
            # A frozen or cut-off `interrex run` cannot record that its command has ended.
            if (run := runs.get((job, tick, machine))) and run.is_excused:
                run.last_ms = ms
        elif run := runs.get((job, tick, machine)):
            run.last_ms, run.has_ended = ms, what in ("end", "threw")
            run.beside += [what] if run.is_succeeded else []
    return sorted(runs.values(), key=lambda run: run.place)


def _tick_after(before: Run, runs: Iterable[Run]) -> int:
    return next(run.tick for run in runs if run.job == before.job and run.place > before.place)


def judge_overlaps(verdict: Verdict, runs: list[Run], writes: list[Tick]) -> None:
    """`writes` are those that the fence let through, in the resource's order."""
    for run in runs:
        if not run.beside:
            continue
        (verdict.excused if run.is_excused else verdict.overlaps).append((run.job, run.tick))
        # A thawed process may finish one step before it hears of anything.
        if run.is_excused and run.beside.count("unaware") > 1:
            verdict.unaware.append((run.job, run.tick))
        verdict.rejected += run.beside.count("rejected")
    place = {(run.job, run.tick): number for number, run in enumerate(runs)}
    newest: dict[str, int] = {}
    for job, tick in writes:
        newest[job] = max(newest.get(job, 0), place[job, tick])
        if place[job, tick] < newest[job]:
            verdict.stale.append((job, tick))


def was_running(runs: list[Run], due: Tick, skew_ms: int) -> bool:
    """Whether a run of an earlier tick lasted until this one was due.

    Another machine's clock can have decided only if it started some run, up to this job's next one.
    """
    job, tick = due
    own = [run for run in runs if run.job == job]
    earlier = list(itertools.takewhile(lambda run: run.tick < tick, own))
    if not earlier:
        return False
    until = own[min(len(earlier), len(own) - 1)].place
    since = min(earlier[-1].place + 1, until)
    machines = {run.machine for run in runs if since <= run.place <= until}
    return any(
        run.last_ms
        + (ENDING_MS if run.has_ended else DYING_MS)
        + skew_ms * (machines != {run.machine})
        >= tick
        for run in earlier
    )


def was_starting(lines: list[Line], reports: set[Report], due: Tick, skew_ms: int) -> bool:
    """Whether a runner was frozen between recording an earlier tick and calling its function.

    Such a run leaves no line, but holds the job's lock until the thaw, like one that was frozen an
    instant later. The next leader reports it as interrupted.
    """
    job, tick = due
    started = [line.tick for line in lines if (line.what, line.job) == ("start", job)]
    last = max((each for each in started if each <= tick), default=0)
    recorded = [each.first for each in reports if each.job == job and each.attempt]
    unstarted = [each for each in recorded if last < each < tick]
    frozen_ms: dict[int, int] = {}
    for line in lines:
        if line.what == "frozen":
            frozen_ms[line.machine] = line.ms
        elif line.what == "thawed" and line.machine in frozen_ms:
            since = frozen_ms.pop(line.machine)
            is_struck = any(-skew_ms <= since - each < PERIOD_MS + skew_ms for each in unstarted)
            if is_struck and tick <= line.ms + ENDING_MS + skew_ms:
                return True
    return False
