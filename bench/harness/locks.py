"""Locks by key on a loopback Redis: free and taken locks, a killed holder, and many keys."""

from __future__ import annotations

import json
import subprocess
import sys
import time
from typing import Any

from harness.failover import BENCH
from harness.results import Results, percentile, text
from harness.server import redis

sys.path.append(str(BENCH.parent / "tests/support"))

from relay import Relay  # type: ignore[import-not-found]  # noqa: E402

ROUND_TRIP_MS = 10
PYTHON = [sys.executable, str(BENCH / "python/lock_cost.py")]
PROGRAM = ["node", "--expose-gc", str(BENCH / "peers/redis-semaphore/locks.js")]
# V8 grows its young generation with the rate of allocation, which would look like a leak.
WITH_FIXED_HEAP = ["node", "--max-semi-space-size=1", *PROGRAM[1:]]


def _ask(*words: object, program: list[str] = PROGRAM) -> Any:
    return json.loads(subprocess.check_output([*program, *map(str, words)]))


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


def _compared(
    measure: str, samples: dict[str, list[float]], peer: str = "redis-semaphore"
) -> list[list[object]]:
    ours, theirs = _medians(samples)
    return [
        [measure, text(ours)],
        [f"The same with {peer}", text(theirs)],
        ["Ratio", text(ours / theirs)],
    ]


def _rate_rows(url: str, port: int, samples: int) -> list[list[object]]:
    measure, away = "Distinct free keys per second", f"Redis {ROUND_TRIP_MS} ms away"
    rows = _compared(f"{measure}, one caller", _ask("rate", url, 2 * samples, 1))
    relay = Relay(port)
    relay.delay_s = ROUND_TRIP_MS / 2000
    distant = f"redis://127.0.0.1:{relay.port}"
    try:
        rows += _compared(f"{measure}, one caller, {away}", _ask("rate", distant, 25, 1))
        rows += _compared(
            f"{measure}, 200 callers, {away}", _ask("rate", distant, 2 * samples, 200)
        )
    finally:
        relay.end()
    python = json.loads(subprocess.check_output([*PYTHON, url, str(samples)]))
    return rows + _compared(f"{measure}, one Python thread", python, "redis-py's `Lock`")


def run(quick: bool, results: Results) -> None:
    samples, rounds, count = (200, 5, 5_000) if quick else (2000, 30, 100_000)
    with redis() as server:
        ms = _ask("cost", server.url, samples)
        refusals = _ask("refusal", server.url, samples)
        rates = _ask("rate", server.url, 5 * samples)
        more_rates = _rate_rows(server.url, server.port, samples)
        kills = _kills_ms(server.url, rounds)
        stored = int(server.say("DBSIZE").lstrip(":"))
        resident = _ask("keys", server.url, count, program=WITH_FIXED_HEAP)
        left = int(server.say("DBSIZE").lstrip(":")) - stored
    results.round(
        section="locks", kills=kills, left=left, refusals=refusals, rates=rates, **ms, **resident
    )
    rows: list[list[object]] = [
        *_compared("Take and release a free lock, median ms", ms),
        *_compared("Try a taken lock, median ms", refusals),
        *_compared("Distinct free keys per second, 16 callers", rates),
        *more_rates,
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
