"""How long there is no leader: from a signal to the leader until isLeader() is true elsewhere.

Three processes with the profile fast; the signal comes at a random phase; the beginning is read
here, just before kill(), the end by the survivor that leads. Both read CLOCK_MONOTONIC. After a
kill a new process joins before the next round.
"""

from __future__ import annotations

import contextlib
import os
import pathlib
import random
import signal
import sys
import tempfile
import time
from collections.abc import Iterator
from dataclasses import dataclass

from harness import deployments
from harness.member import Cluster, Member, TimedOut, resident_mb, runnable
from harness.postgres import postgres
from harness.results import NEVER, Results, percentile, text
from harness.server import free_port

BENCH = pathlib.Path(__file__).absolute().parent.parent
COMMANDS = {
    "C": [str(BENCH.parent / "build/bench/member")],
    "Node": ["node", str(BENCH / "node/member.js")],
    "Python": [sys.executable, str(BENCH / "python/member.py")],
}
MEMBERS = 3
PHASE_S = 1.5  # as long as the time-out: every timer of a member has gone round
CAP_S = 30
IN_MEMORY = "/dev/shm"  # where a file that is replaced costs no disk: `tmpfs` below


@dataclass
class Case:
    signal: signal.Signals
    medium: str
    language: str
    rounds: int
    quick: int
    ballast_mb: int = 0
    protocol: str = "lease"

    @property
    def name(self) -> str:
        large = f" +{self.ballast_mb} MB" if self.ballast_mb else ""
        other = f" {self.protocol}" if self.protocol != "lease" else ""
        return f"{self.signal.name} {self.medium}{other} {self.language}{large}"


KILLS = [
    Case(signal.SIGKILL, "redis", "Node", 150, 15),
    Case(signal.SIGKILL, "redis", "Node", 30, 4, ballast_mb=256),
    Case(signal.SIGKILL, "redis", "C", 60, 8),
    Case(signal.SIGKILL, "redis", "Python", 60, 8),
    Case(signal.SIGKILL, "redis", "Node", 60, 8, protocol="quorum"),
    Case(signal.SIGKILL, "redis", "C", 60, 8, protocol="quorum"),
    Case(signal.SIGKILL, "postgres", "Node", 150, 15),
    Case(signal.SIGKILL, "postgres", "Node", 30, 4, ballast_mb=256),
    Case(signal.SIGKILL, "postgres", "C", 60, 8),
    Case(signal.SIGKILL, "postgres", "Python", 60, 8),
    Case(signal.SIGKILL, "local", "Node", 100, 10),
    Case(signal.SIGKILL, "local", "C", 60, 8),
    Case(signal.SIGKILL, "local", "Python", 60, 8),
    Case(signal.SIGKILL, "tmpfs", "Node", 60, 8),
    Case(signal.SIGTERM, "redis", "Node", 100, 10),
    Case(signal.SIGTERM, "postgres", "Node", 100, 10),
    Case(signal.SIGTERM, "local", "Node", 60, 8),
    Case(signal.SIGTERM, "tmpfs", "Node", 60, 8),
]
DEPLOYMENTS = [
    Case(sig, medium, language, 40, 6)
    for sig, language in ((signal.SIGKILL, "C"), (signal.SIGTERM, "Node"))
    for medium in deployments.OPEN
]
DEPLOYMENTS += [
    Case(signal.SIGKILL, medium, "C", 40, 6) for medium in ("peers", "peers of 5", "peers of 7")
]
STOPS = [
    Case(signal.SIGSTOP, "redis", "Node", 30, 4),
    Case(signal.SIGSTOP, "redis", "Node", 30, 4, protocol="quorum"),
    Case(signal.SIGSTOP, "postgres", "Node", 30, 4),
]


def sole_leader(cluster: Cluster) -> Member:
    """The one member that leads, by its own word asked now."""
    cluster.until(lambda: len(cluster.leaders()) == 1, CAP_S, "one leader")
    leader = cluster.leaders()[0]
    answers = cluster.ask(cluster.members)
    yes = [m for m, (_, leading) in zip(cluster.members, answers, strict=True) if leading]
    if yes != [leader]:
        raise RuntimeError(f"{len(yes)} of {len(cluster.members)} members say that they lead")
    return leader


def strike(cluster: Cluster, victim: Member, sig: signal.Signals, cap_s: float = CAP_S) -> float:
    """Signal the leader; milliseconds until another says that it leads, or NEVER."""
    others = [member for member in cluster.members if member is not victim]
    victim.doomed = sig != signal.SIGSTOP
    begun_ns = time.monotonic_ns()
    os.kill(victim.pid, sig)
    try:
        cluster.until(lambda: any(m.leading for m in others), cap_s, "a successor")
    except TimedOut:
        return NEVER
    return (min(min(m.leading.values()) for m in others if m.leading) - begun_ns) / 1e6


def resume(cluster: Cluster, victim: Member) -> bool:
    """Let a stopped member go on; whether it still believed to lead when first asked."""
    victim.leading.clear()  # what it said before it was stopped
    before = len(victim.answers)
    victim.ask()  # waits in its pipe: the first thing that it finds
    os.kill(victim.pid, signal.SIGCONT)
    cluster.until(lambda: len(victim.answers) > before, CAP_S, "an answer after SIGCONT")
    return victim.answers[before][1] > 0


def run_case(
    case: Case, urls: list[str], quick: bool, results: Results
) -> tuple[list[float], list[float]]:
    """Milliseconds of every round, and the victims' resident megabytes; a URL for each member."""
    free = urls.copy()
    taken: dict[int, str] = {}

    def begin() -> Member:
        url = free.pop(0)
        member = Member([*COMMANDS[case.language], url, case.name.replace(" ", "-")], env, log)
        taken[member.pid] = url
        return member

    env = {"BALLAST_MB": str(case.ballast_mb), "PROTOCOL": case.protocol}
    times: list[float] = []
    sizes: list[float] = []
    log = results.directory / "members.log"
    with Cluster(begin) as cluster:
        for _ in urls:
            cluster.add()
        cluster.until(lambda: all(it.started for it in cluster.members), CAP_S, "all to start")
        for number in range(1, (case.quick if quick else case.rounds) + 1):
            cluster.listen(random.uniform(0, PHASE_S))
            victim = sole_leader(cluster)
            sizes.append(resident_mb(victim.pid))
            company = runnable()
            took_ms = strike(cluster, victim, case.signal)
            times.append(took_ms)
            believed = None
            if case.signal == signal.SIGSTOP:
                cluster.listen(random.uniform(0, PHASE_S))
                believed = resume(cluster, victim)
            else:
                cluster.remove(victim)
                free.append(taken[victim.pid])
                member = cluster.add()
                cluster.until(lambda it=member: it.started, CAP_S, "a new member to start")
            results.round(
                section="failover",
                case=case.name,
                round=number,
                ms=took_ms,
                resident_mb=round(sizes[-1], 1),
                runnable_before=company,
                believed_after_cont=believed,
                defeats=[m.defeats for m in cluster.members if m.defeats],
                trouble=[line for m in cluster.members for line in m.trouble],
            )
            cluster.forget()
            if believed:
                raise RuntimeError("a resumed member believed to lead")
    return times, sizes


def row(case: Case, times: list[float], sizes: list[float]) -> list[str]:
    shares = (0, 0.5, 0.9, 0.99, 1)
    values = [text(percentile(times, share)) for share in shares]
    never = str(times.count(NEVER))
    return [case.name, f"{percentile(sizes, 0.5):.0f}", str(len(times)), *values, never]


@contextlib.contextmanager
def place(medium: str) -> Iterator[list[str]]:
    """The URLs of the members of a store of their own."""
    if medium.startswith("peers"):
        peers = [f"127.0.0.1:{free_port()}" for _ in range(int(medium[9:] or MEMBERS))]
        yield [f"peers://{','.join(peers)}?self={peer}" for peer in peers]
        return
    with contextlib.ExitStack() as stack:
        if medium in ("local", "tmpfs"):
            parent = IN_MEMORY if medium == "tmpfs" else None
            made = tempfile.TemporaryDirectory(prefix="interrex-bench-", dir=parent)
            url = f"local://{stack.enter_context(made)}"
        elif medium == "postgres":
            url = stack.enter_context(postgres()).url
        else:
            url = stack.enter_context(deployments.OPEN[medium]())[-1]
        yield [url] * MEMBERS


def run(cases: list[Case], heading: str, quick: bool, results: Results) -> None:
    rows = []
    with contextlib.ExitStack() as stack:
        urls: dict[str, list[str]] = {}
        for case in cases:
            if case.medium == "tmpfs" and not os.path.isdir(IN_MEMORY):
                print(f"  {case.name}: not measured, there is no {IN_MEMORY}")
                continue
            if case.medium not in urls:
                urls[case.medium] = stack.enter_context(place(case.medium))
            rows.append(row(case, *run_case(case, urls[case.medium], quick, results)))
            print(" ", *rows[-1], flush=True)
    columns = ["signal, medium, protocol unless lease, process", "victim MB", "rounds"]
    columns += ["min ms", "median", "p90", "p99", "max", "never"]
    results.table(heading, columns, rows)


def kills(quick: bool, results: Results) -> None:
    run(KILLS, "Signal to the next leader, ms", quick, results)


def stops(quick: bool, results: Results) -> None:
    run(STOPS, "SIGSTOP to the next leader, ms", quick, results)


def deployed(quick: bool, results: Results) -> None:
    heading = "Redis by TLS, behind Sentinel, in a cluster: signal to the next leader, ms"
    run(DEPLOYMENTS, heading, quick, results)
    primaries(quick, results)


def primaries(quick: bool, results: Results) -> None:
    """A leader lives on, and its primary is killed: how long until somebody leads on the other?"""
    rows = []
    log = results.directory / "members.log"
    for number in range(1, (3 if quick else 20) + 1):
        with (
            deployments.watched() as (primary, sentinel, url),
            Cluster(lambda at=url: Member([*COMMANDS["C"], at, "primaries"], log=log)) as cluster,
        ):
            for _ in range(3):
                member = cluster.add()
                cluster.until(lambda it=member: it.started, CAP_S, "a member to start")
            sole_leader(cluster)
            cluster.listen(random.uniform(0, PHASE_S))
            for member in cluster.members:
                member.leading.clear()
            former = f"address=127.0.0.1:{primary.port},"
            begun_ns = time.monotonic_ns()
            primary.process.kill()
            sentinel.until(lambda said, it=former: it not in said, "INFO", "sentinel")
            promoted_ms = (time.monotonic_ns() - begun_ns) / 1e6
            cluster.until(lambda it=cluster: bool(it.leaders()), CAP_S, "a successor")
            led_ms = (min(min(m.leading.values()) for m in cluster.leaders()) - begun_ns) / 1e6
        results.round(section="primaries", round=number, promoted_ms=promoted_ms, led_ms=led_ms)
        rows.append((promoted_ms, led_ms, led_ms - promoted_ms))
    names = ["the sentinel names another", "a member leads", "the difference"]
    table = [
        [name, str(len(rows)), *(text(percentile(column, share)) for share in (0, 0.5, 1))]
        for name, column in zip(names, zip(*rows, strict=True), strict=True)
    ]
    heading = f"SIGKILL of the primary, down-after-milliseconds {deployments.DOWN_AFTER_MS}, ms"
    results.table(heading, ["until", "rounds", "min", "median", "max"], table)
