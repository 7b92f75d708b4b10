"""Daily jobs that are all due at one moment on three replicas, beside BullMQ's job schedulers."""

from __future__ import annotations

import contextlib
import json
import math
import os
import pathlib
import subprocess
import time
from typing import Any, NamedTuple

from harness.failover import BENCH
from harness.results import Results, text
from harness.server import redis

WORK_S = 5
CRON, EVERY = "BullMQ with cron patterns", "BullMQ with `every`"
MEASURES = (
    "until the last has ended, s",
    "the highest peak, MB",
    "the three peaks together, MB",
    "CPU time of the replicas and Redis, s",
)


class Burst(NamedTuple):
    seconds: float
    highest_mb: float
    total_mb: float
    cpu_s: float


def _ask(replicas: list[subprocess.Popen[str]]) -> list[Any]:
    for replica in replicas:
        print(file=replica.stdin, flush=True)
    return [json.loads(replica.stdout.readline()) for replica in replicas if replica.stdout]


def _cpu_s(pids: list[int]) -> float:
    stats = (pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2] for pid in pids)
    return sum(int(it) for stat in stats for it in stat.split()[11:13]) / os.sysconf("SC_CLK_TCK")


def _measure(kind: str, jobs: int, work_s: int = 0) -> Burst:
    tick = math.ceil(time.time() + 12 + jobs / 400)
    pipes: dict[str, Any] = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True}
    with redis() as server, contextlib.ExitStack() as stack:
        words = (
            "node",
            BENCH / "node/due_together.js",
            server.url,
            kind,
            jobs,
            work_s * 1000,
            tick * 1000,
        )
        replicas = [
            stack.enter_context(subprocess.Popen([*map(str, words), str(index)], **pipes))
            for index in range(3)
        ]
        reports = _ask(replicas)
        assert time.time() < tick - 2, f"{kind} had not started in time"
        assert not any(report["ran"] for report in reports), f"{kind} ran a job early"
        time.sleep(tick - 0.5 - time.time())
        pids = [server.pid, *(replica.pid for replica in replicas)]
        before_s = _cpu_s(pids)
        while sum(len(report["ran"]) for report in reports) < jobs:
            time.sleep(1)
            reports = _ask(replicas)
        time.sleep(1)  # a standby may still be behind
        reports, cpu_s = _ask(replicas), _cpu_s(pids) - before_s
    assert sorted(job for report in reports for job in report["ran"]) == list(range(jobs))
    peaks = [it["peakMb"] for it in reports]
    return Burst(max(it["lastMs"] for it in reports) / 1000, max(peaks), sum(peaks), cpu_s)


def run(quick: bool, results: Results) -> None:
    few, many = (100, 300) if quick else (1000, 10_000)
    rows = []

    def add(jobs: str, ours: Burst, rival: str, theirs: Burst) -> None:
        results.round(section="due-together", jobs=jobs, ours=ours, rival=rival, theirs=theirs)
        beside = ", beside `every`" if rival == EVERY else ""
        for measure, own, other in zip(MEASURES, ours, theirs, strict=True):
            rows.append([f"{jobs}{beside}: {measure}", *map(text, (own, other, own / other))])
        results.compare(f"{jobs}, due together", "s", ours.seconds, rival, theirs.seconds)

    add(f"{few:,} empty jobs", _measure("interrex", few), CRON, _measure("bullmq", few))
    ours = _measure("interrex", many)
    add(f"{many:,} empty jobs", ours, CRON, _measure("bullmq", many))
    add(f"{many:,} empty jobs", ours, EVERY, _measure("bullmq-every", many))
    ours, theirs = _measure("interrex", many, WORK_S), _measure("bullmq", many, WORK_S)
    add(f"{many:,} jobs of {WORK_S} s", ours, CRON, theirs)
    results.compare("The CPU time for those jobs", "s", ours.cpu_s, "BullMQ", theirs.cpu_s)
    scenario = "A replica's peak memory during those jobs"
    results.compare(scenario, "MB", ours.highest_mb, "BullMQ", theirs.highest_mb)
    results.table("Jobs that are due together", ["Measure", "Interrex", "BullMQ", "Ratio"], rows)
