"""The job ledger on a loopback Redis: the cost of a tick, idle traffic, and Celery beat."""

from __future__ import annotations

import json
import subprocess
import sys

from harness.failover import BENCH
from harness.results import Results, percentile, text
from harness.server import redis

SIZES = (100, 1_000, 10_000, 20_000)
CALLERS = {
    "Node.js": ["node", str(BENCH / "node/tick_cost.js")],
    "Python": [sys.executable, str(BENCH / "python/tick_cost.py")],
}
SCHEDULERS = ("celery.beat:PersistentScheduler", "interrex.celery:LeaderScheduler")


def _ticks(caller: str, jobs: int, quick: bool, results: Results) -> list[str]:
    samples, idle_s = (100, 1) if quick else (1000, 3)
    with redis() as server:
        command = [*CALLERS[caller], server.url, str(jobs), str(samples)]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
            assert process.stdout is not None
            ms = json.loads(process.stdout.readline())
            idle = len(server.requests(idle_s)) / idle_s
    results.round(section="ticks", caller=caller, jobs=jobs, idle=idle, **ms)
    single = [percentile(ms["single"], share) for share in (0.5, 0.99)]
    values = [*single, ms["first"] / jobs, ms["again"] / jobs, idle]
    return [f"{jobs:,}, {caller}", *map(text, values)]


def _beat(scheduler: str, entries: int) -> dict[str, float]:
    with redis() as server:
        command = [sys.executable, str(BENCH / "python/beat_cost.py"), server.url, scheduler]
        measured: dict[str, float] = json.loads(
            subprocess.check_output([*command, str(entries), "100"])
        )
    return measured


def _beats(entries: int, quick: bool, results: Results) -> list[str]:
    # In turns, so that a change of the machine's load meets both schedulers.
    rounds = [[_beat(each, entries) for each in SCHEDULERS] for _ in range(1 if quick else 3)]
    results.round(section="beat", entries=entries, schedulers=SCHEDULERS, ms=rounds)
    row = [f"{entries:,}"]
    for key in ("first", "each"):
        plain, led = (percentile([pair[at][key] for pair in rounds], 0.5) for at in (0, 1))
        row += map(text, (plain, led, led / plain))
    if entries in SIZES[:2]:
        scenario = f"A task of Celery beat, with {entries:,} entries"
        results.overhead(scenario, "µs", 1000 * led, "plain beat", 1000 * plain)
    return row


def run(quick: bool, results: Results) -> None:
    rows = [_ticks(caller, jobs, quick, results) for caller in CALLERS for jobs in SIZES]
    columns = ["jobs, caller", "one tick, median ms", "p99", "first round, ms per job"]
    columns += ["next round, ms per job", "idle commands/s"]
    results.table("runOnce with an empty function", columns, rows)


def beats(quick: bool, results: Results) -> None:
    rows = [_beats(entries, quick, results) for entries in SIZES[:3]]
    columns = ["Entries", "First task, plain ms", "Interrex", "Ratio"]
    columns += ["Per task, plain ms", "Interrex", "Ratio"]
    results.table("Celery beat with every entry due", columns, rows)
