"""From the runs that were seen and the lines that were logged, to what became of each tick.

A report counts only if it names the job and covers the tick.
"""

import collections
import dataclasses
import itertools
import re
from collections.abc import Callable, Iterable
from datetime import datetime

PERIOD_MS = 1000
_TIME = r"(\d{4}-\d\d-\d\dT[\d:.]+(?:Z|\+00:00))"
_LEDGER = re.compile(rf'job "[^"\n]*(job\d\d)[^"\n]*": tick {_TIME} was ([^\n]*)')
_RANGE = re.compile(rf"(?:missed|interrupted), as were any others (before|up to) {_TIME}")
_INTERRUPTED = re.compile(r"interrupted: .* attempt (\d+) ")
_BEAT = re.compile(rf"beat: (job\d\d) missed ticks from {_TIME} on")

Tick = tuple[str, int]  # a job, and Unix milliseconds


@dataclasses.dataclass(frozen=True)
class Report:
    job: str
    first: int
    last: int
    attempt: int = 0  # that was interrupted; 0: none is named
    overlapping: bool = False  # the runs in this range were interrupted
    is_skip: bool = False  # the first tick that was skipped during a run
    may_be_skip: bool = False  # by a process that asked too late to tell a skip from a loss
    is_backlog: bool = False  # the first tick that was skipped for a newer one

    def covers(self, tick: Tick) -> bool:
        return not self.is_skip and self.job == tick[0] and self.first <= tick[1] <= self.last


@dataclasses.dataclass
class Verdict:
    ticks: int = 0
    doubled: list[Tick] = dataclasses.field(default_factory=list)
    reported: list[Tick] = dataclasses.field(default_factory=list)
    unreported: list[Tick] = dataclasses.field(default_factory=list)
    unfinished: list[Tick] = dataclasses.field(default_factory=list)
    skipped: list[Tick] = dataclasses.field(default_factory=list)  # on purpose
    dropped: list[Tick] = dataclasses.field(default_factory=list)  # by a fault that may cost none
    overlaps: list[Tick] = dataclasses.field(default_factory=list)  # the earlier run of each
    excused: list[Tick] = dataclasses.field(default_factory=list)  # overlaps: frozen or cut off
    unaware: list[Tick] = dataclasses.field(default_factory=list)  # excused, and not told
    stale: list[Tick] = dataclasses.field(default_factory=list)  # written after a later run's write
    rejected: int = 0  # writes of overlapping runs
    named: list[str] = dataclasses.field(default_factory=list)  # stalled jobs, by `interrex check`
    unnamed: list[str] = dataclasses.field(default_factory=list)

    def violations(self, retry: bool) -> list[str]:
        found = {"doubled": self.doubled, "lost unreported": self.unreported}
        found["unfinished"] = self.unfinished if retry else []
        found |= {"not run": self.dropped, "overlapping": self.overlaps}
        found |= {"not aborted": self.unaware, "not fenced": self.stale}
        found["stalled unnamed"] = self.unnamed
        return [f"{len(ticks)} {what}: {ticks[:6]}" for what, ticks in found.items() if ticks]


def _ms(text: str) -> int:
    return round(datetime.fromisoformat(text).timestamp() * 1000)


def reports_in(log: str) -> set[Report]:
    reports = set()
    for job, time, what in _LEDGER.findall(log):
        first = last = _ms(time)
        if until := _RANGE.match(what):
            # APScheduler's first missed run time lies within its tick's period.
            first -= first % PERIOD_MS
            last = _ms(until[2]) - (until[1] == "before")
        cut = _INTERRUPTED.match(what)
        overlapping = until is not None and what.startswith("interrupted")
        is_backlog = what.startswith("skipped, as are all waiting")
        skip = what.startswith("skipped"), what.startswith("not run: it was skipped, or")
        reports.add(
            Report(job, first, last, int(cut[1]) if cut else 0, overlapping, *skip, is_backlog)
        )
    return reports


def judge(
    due: Iterable[Tick], starts: list[Tick], ends: list[Tick], reports: set[Report], retry: bool
) -> Verdict:
    """`ends` are the runs that returned or threw. A double counts even outside of `due`."""
    started, ended = collections.Counter(starts), set(ends)
    cut = collections.Counter((report.job, report.first) for report in reports if report.attempt)
    verdict = Verdict()
    # With retry, each further start needs an attempt that was reported as interrupted.
    verdict.doubled = [tick for tick, n in started.items() if n > 1 + (cut[tick] if retry else 0)]
    for tick in due:
        verdict.ticks += 1
        if tick in ended:
            continue
        if tick in started or (retry and cut[tick]):
            verdict.unfinished.append(tick)
            if not cut[tick] and not any(
                each.overlapping and each.covers(tick) for each in reports
            ):
                verdict.unreported.append(tick)
        elif any(each.covers(tick) for each in reports):
            verdict.reported.append(tick)
        else:
            verdict.unreported.append(tick)
    return verdict


def was_superseded(starts: list[Tick], reports: set[Report], due: Tick) -> bool:
    """Whether a backlog was reported for this tick, or for an earlier one since the last start."""
    job, tick = due
    last = max((each for name, each in starts if name == job and each < tick), default=0)
    return any(it.is_backlog and it.job == job and last < it.first <= tick for it in reports)


def judge_skips(
    verdict: Verdict,
    starts: list[Tick],
    reports: set[Report],
    ledger: dict[str, tuple[int, int]],
    was_running: Callable[[Tick], bool],
) -> None:
    """Takes the ticks that were skipped on purpose out of the unreported ones.

    Each needs a run or a backlog, and either a warning since the job's previous start or a ledger
    that has counted all skips that no warning names. `ledger` has each job's last skipped tick and
    count. A tick that is reported as either skipped or lost needs a warning that names it, or a
    skip in that count that no other tick accounts for.
    """
    for job in {job for job, _ in verdict.unreported + verdict.reported}:
        started = {tick for name, tick in starts if name == job}
        warned = {each.first for each in reports if each.is_skip and each.job == job}
        last, count = ledger.get(job, (0, 0))
        gaps = set(range(min(started, default=last), last + 1, PERIOD_MS)) - started - warned
        gaps = {tick for tick in gaps if not any(each.covers((job, tick)) for each in reports)}
        for tick in [tick for name, tick in verdict.unreported if name == job]:
            before = max((each for each in started if each <= tick), default=tick)
            is_warned = any(before < each <= tick for each in warned)
            is_counted = tick in gaps and len(gaps) <= count
            if (is_warned or is_counted) and was_running((job, tick)):
                verdict.unreported.remove((job, tick))
                verdict.skipped.append((job, tick))
        spare = count - len(gaps)
        for due in [due for due in verdict.reported if due[0] == job and was_running(due)]:
            is_uncertain = all(each.may_be_skip for each in reports if each.covers(due))
            if is_uncertain and (due[1] in warned or spare > 0):
                spare -= due[1] not in warned
                verdict.reported.remove(due)
                verdict.skipped.append(due)


def judge_losses(verdict: Verdict, spans: list[range], reports: set[Report]) -> None:
    """Within the spans a report is no excuse, unless a runner had the tick and was interrupted."""
    interrupted = [each for each in reports if each.attempt or each.overlapping]
    verdict.dropped = [
        tick
        for tick in verdict.reported
        if any(tick[1] in span for span in spans)
        if not any(each.covers(tick) for each in interrupted)
    ]


def judge_intervals(jobs: list[str], first: int, last: int, sent: list[Tick], log: str) -> Verdict:
    """For Celery, which counts a period from the previous task instead of keeping fixed times.

    Two tasks within a period are a double, and each further whole period between two is a loss.
    """
    slack = 20  # ms; the product rounds its times up
    verdict = Verdict()
    cut = [report for report in reports_in(log) if report.attempt]
    gaps = [(job, _ms(time)) for job, time in _BEAT.findall(log)]
    for job in jobs:
        times = sorted(time for name, time in sent if name == job)
        verdict.doubled += [(job, b) for a, b in itertools.pairwise(times) if b - a < PERIOD_MS - 2]
        unsent = {
            report.first
            for report in cut
            if report.job == job and not any(-2 <= report.first - t < PERIOD_MS - 2 for t in times)
        }
        for a, b in itertools.pairwise(sorted([*times, *unsent])):
            if b <= first or a >= last:
                continue
            skipped = [(job, t) for t in range(a + PERIOD_MS, b - PERIOD_MS - slack + 1, PERIOD_MS)]
            # The line gives the first missed tick in whole seconds.
            named = any(name == job and a < t <= a + PERIOD_MS + slack for name, t in gaps)
            (verdict.reported if named else verdict.unreported).extend(skipped)
            verdict.reported += [(job, b)] if b in unsent else []
            verdict.ticks += 1 + len(skipped)
    return verdict
