"""Python's `every` with few and with many jobs, at the same rate of ticks: CPU time, as a ratio."""

from __future__ import annotations

import itertools
import json
import subprocess
import sys

from harness.failover import BENCH
from harness.results import Results, text
from harness.server import redis

FEW, MANY = 250, 5000


def _measure(*arguments: object) -> dict[str, float]:
    with redis() as server:
        words = (sys.executable, BENCH / "python/idle_jobs.py", server.url, *arguments)
        measured: dict[str, float] = json.loads(subprocess.check_output([*map(str, words)]))
    return measured


def run(quick: bool, results: Results) -> None:
    rows: dict[str, list[list[str]]] = {"tick": [], "add": []}
    for surface, schedule in itertools.product(("threads", "asyncio"), ("period", "cron")):
        few, many = (_measure(surface, schedule, jobs, 3 if quick else 15) for jobs in (FEW, MANY))
        results.round(section="idle-jobs", surface=surface, schedule=schedule, few=few, many=many)
        for key, table in rows.items():
            figures = (few[key], many[key], many[key] / few[key])
            table.append([f"{surface}, {schedule}", *map(text, figures)])
    columns = ["Python", f"{FEW:,} jobs", f"{MANY:,} jobs", "ratio"]
    results.table("CPU time of a tick among jittered jobs, ms", columns, rows["tick"])
    results.table("CPU time of adding a job, ms", columns, rows["add"])
