"""Locks by key on a loopback Redis: free and taken locks, a killed holder, and many keys."""

from __future__ import annotations

import contextlib
import subprocess
import sys
import time
from collections.abc import Iterator
from typing import Any

from harness.failover import BENCH
from harness.results import Results, percentile, text
from harness.server import redis
from harness.turns import Samples, contender, in_turns, medians

sys.path.append(str(BENCH.parent / "tests/support"))

from relay import Relay  # type: ignore[import-not-found]  # noqa: E402

ROUND_TRIP_MS = 10
CALLS_PER_TURN = 20
RIVAL, BARE = "`redis-semaphore`", "`redis-semaphore`'s bare request"
REDIS_PY, RATE = "redis-py's `Lock`", "Distinct free keys per second"
PYTHON = [sys.executable, str(BENCH / "python/lock_cost.py")]
PROGRAM = ["node", "--expose-gc", str(BENCH / "peers/redis-semaphore/locks.js")]
# V8 grows its young generation with the rate of allocation, which would look like a leak.
WITH_FIXED_HEAP = ["node", "--max-semi-space-size=1", *PROGRAM[1:]]


def _line(process: subprocess.Popen[bytes]) -> bytes:
    assert process.stdout is not None
    return process.stdout.readline()


def _waiter(url: str) -> subprocess.Popen[bytes]:
    pipes: dict[str, Any] = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
    process = subprocess.Popen([*PROGRAM, url, "hold"], **pipes)
    _line(process)
    return process


def _kills_ms(url: str, rounds: int) -> list[float]:
    holder, taken_ms = _waiter(url), []
    _line(holder)
    for _ in range(rounds):
        waiter = _waiter(url)
        time.sleep(0.3)
        killed_ns = time.monotonic_ns()
        holder.kill()
        taken_ms.append((int(_line(waiter)) - killed_ns) / 1e6)
        holder.communicate()
        holder = waiter
    holder.communicate()
    return taken_ms


def _compared(measure: str, samples: Samples, peer: str = RIVAL) -> list[list[object]]:
    ours, theirs = medians(samples)
    return [
        [measure, text(ours)],
        [f"The same with {peer}", text(theirs)],
        ["Ratio", text(ours / theirs)],
    ]


def _times(url: str, task: str, samples: int) -> Samples:
    turns = samples // CALLS_PER_TURN
    return in_turns([*PROGRAM, url], (task, CALLS_PER_TURN), turns, warm_up=turns // 10)


def _refusals(url: str, samples: int) -> Samples:
    with contender(*PROGRAM, url, "ours") as ours, contender(*PROGRAM, url, "theirs") as theirs:
        ours("keep")
        theirs("keep")
        return _times(url, "refusal", samples)


def _rates(url: str, count: int, callers: int) -> Samples:
    return in_turns([*PROGRAM, url], ("rate", count, callers))


def _leftovers(count: int) -> tuple[dict[str, int], int]:
    """Resident bytes before and after that many keys, and the Redis keys that they leave."""
    with redis() as server, contender(*WITH_FIXED_HEAP, server.url, "ours") as ask:
        before = ask("residentAfter", count // 5)  # grows the heaps to their working size
        stored = int(server.say("DBSIZE").lstrip(":"))
        after = ask("residentAfter", count)
        return {"before": before, "after": after}, int(server.say("DBSIZE").lstrip(":")) - stored


@contextlib.contextmanager
def _away(port: int, round_trip_ms: int) -> Iterator[str]:
    relay = Relay(port)
    relay.delay_s = round_trip_ms / 2000
    try:
        yield f"redis://127.0.0.1:{relay.port}"
    finally:
        relay.end()


def _rate_rows(url: str, port: int, samples: int) -> list[list[object]]:
    away = f"Redis {ROUND_TRIP_MS} ms away"
    rows = _compared(f"{RATE}, one caller", _rates(url, 2 * samples, 1))
    with _away(port, ROUND_TRIP_MS) as distant:
        rows += _compared(f"{RATE}, one caller, {away}", _rates(distant, 25, 1))
        rows += _compared(f"{RATE}, 200 callers, {away}", _rates(distant, 2 * samples, 200))
    return rows


def run(quick: bool, results: Results) -> None:
    samples, rounds, count = (200, 5, 5_000) if quick else (2000, 30, 100_000)
    with redis() as server:
        ms = _times(server.url, "cost", samples)
        refusals = _refusals(server.url, samples)
        rates = _rates(server.url, 5 * samples, 16)
        more_rates = _rate_rows(server.url, server.port, samples)
        python = in_turns([*PYTHON, server.url], (samples // 4,), turns=20)
        with _away(server.port, 1) as url:
            near_ms, near_refusals = _times(url, "cost", samples // 4), _refusals(url, samples // 4)
        kills = _kills_ms(server.url, rounds)
    resident, left = _leftovers(count)
    results.round(
        section="locks", kills=kills, left=left, refusals=refusals, rates=rates, **ms, **resident
    )
    rows: list[list[object]] = [
        *_compared("Take and release a free lock, median ms", ms),
        *_compared("Try a taken lock, median ms", refusals, BARE),
        *_compared("Take and release a free lock, Redis 1 ms away, median ms", near_ms),
        *_compared("Try a taken lock, Redis 1 ms away, median ms", near_refusals, BARE),
        *_compared(f"{RATE}, 16 callers", rates),
        *more_rates,
        *_compared(f"{RATE}, one Python thread", python, REDIS_PY),
        ["Killed holder until its waiter has the lock, median ms", text(percentile(kills, 0.5))],
        ["The same, worst", text(max(kills))],
        [
            f"Resident memory after {count:,} keys / before",
            text(resident["after"] / resident["before"]),
        ],
        ["Redis keys that they left", left],
    ]
    results.table("Locks by key", ["Measure", "Value"], rows)
    for scenario, times, rival in (
        ("A free lock", ms, RIVAL),
        ("Trying a taken lock", refusals, BARE),
        ("A free lock, Redis 1 ms away", near_ms, RIVAL),
        ("Trying a taken lock, Redis 1 ms away", near_refusals, BARE),
    ):
        ours, theirs = medians(times)
        results.compare(scenario, "µs", 1e3 * ours, rival, 1e3 * theirs)
    ours, theirs = medians(rates)
    results.compare("Free locks, 16 callers", "µs/lock", 1e6 / ours, RIVAL, 1e6 / theirs)
    ours, theirs = medians(python)
    results.compare("A free lock in Python", "µs", 1e6 / ours, REDIS_PY, 1e6 / theirs)
