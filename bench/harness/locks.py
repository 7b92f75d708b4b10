"""Locks by key on a loopback Redis: free and taken locks, a killed holder, and many keys."""

from __future__ import annotations

import json
import subprocess
import time
from typing import Any

from harness.failover import BENCH
from harness.results import Results, percentile, text
from harness.server import redis

PROGRAM = ["node", "--expose-gc", str(BENCH / "peers/redis-semaphore/locks.js")]


def _ask(*words: object) -> Any:
    return json.loads(subprocess.check_output([*PROGRAM, *map(str, words)]))


def _line(process: subprocess.Popen[bytes]) -> bytes:
    assert process.stdout is not None
    return process.stdout.readline()


def _contender(url: str) -> subprocess.Popen[bytes]:
    pipes: dict[str, Any] = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
    process = subprocess.Popen([*PROGRAM, "hold", url, "contended"], **pipes)
    _line(process)
    return process


def _kills_ms(url: str, rounds: int) -> list[float]:
    holder, taken_ms = _contender(url), []
    _line(holder)
    for _ in range(rounds):
        waiter = _contender(url)
        time.sleep(0.3)
        killed_ns = time.monotonic_ns()
        holder.kill()
        taken_ms.append((int(_line(waiter)) - killed_ns) / 1e6)
        holder.communicate()
        holder = waiter
    holder.communicate()
    return taken_ms


def _medians(samples: dict[str, list[float]]) -> tuple[float, float]:
    return percentile(samples["ours"], 0.5), percentile(samples["theirs"], 0.5)


def _compared(measure: str, samples: dict[str, list[float]]) -> list[list[object]]:
    ours, theirs = _medians(samples)
    return [
        [measure, text(ours)],
        ["The same with redis-semaphore", text(theirs)],
        ["Ratio", text(ours / theirs)],
    ]


def run(quick: bool, results: Results) -> None:
    samples, rounds, count = (200, 5, 5_000) if quick else (2000, 30, 100_000)
    with redis() as server:
        ms = _ask("cost", server.url, samples)
        refusals = _ask("refusal", server.url, samples)
        rates = _ask("rate", server.url, 5 * samples)
        kills = _kills_ms(server.url, rounds)
        stored = int(server.say("DBSIZE").lstrip(":"))
        resident = _ask("keys", server.url, count)
        left = int(server.say("DBSIZE").lstrip(":")) - stored
    results.round(
        section="locks", kills=kills, left=left, refusals=refusals, rates=rates, **ms, **resident
    )
    rows: list[list[object]] = [
        *_compared("Take and release a free lock, median ms", ms),
        *_compared("Try a taken lock, median ms", refusals),
        *_compared("Distinct free keys per second, 16 callers", rates),
        ["Killed holder until its waiter has the lock, median ms", text(percentile(kills, 0.5))],
        ["The same, worst", text(max(kills))],
        [
            f"Resident memory after {count:,} keys / before",
            text(resident["after"] / resident["before"]),
        ],
        ["Redis keys that they left", left],
    ]
    results.table("Locks by key", ["Measure", "Value"], rows)
    for scenario, times in (("A free lock", ms), ("Trying a taken lock", refusals)):
        ours, theirs = _medians(times)
        results.compare(scenario, "µs", 1e3 * ours, "`redis-semaphore`", 1e3 * theirs)
    ours, theirs = _medians(rates)
    results.compare(
        "Free locks, 16 callers", "µs/lock", 1e6 / ours, "`redis-semaphore`", 1e6 / theirs, True
    )
