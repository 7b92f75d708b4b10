"""Calls to the leader on a loopback Redis: the time of one, and what the highest rate costs."""

from __future__ import annotations

import contextlib
import json
import subprocess
import time
from collections.abc import Iterator
from typing import Any

from harness.failover import BENCH
from harness.member import resident_mb
from harness.results import Results, percentile, text
from harness.server import redis
from harness.turns import in_turns

PROGRAM = ["node", str(BENCH / "node/calls.js")]
CALLS_PER_TURN = 200
WARM_UP_S = 5  # until the heaps have their size and the leader keeps as many replies as it may


@contextlib.contextmanager
def _running(*words: object) -> Iterator[subprocess.Popen[bytes]]:
    command = [*PROGRAM, *map(str, words)]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        try:
            yield process
        finally:
            process.kill()


def _next(process: subprocess.Popen[bytes]) -> Any:
    assert process.stdout is not None
    return json.loads(process.stdout.readline())


def _lost(leader: subprocess.Popen[bytes]) -> int:
    assert leader.stdin is not None
    leader.stdin.write(b"\n")
    leader.stdin.flush()
    return int(_next(leader))


def _flood(url: str, leader: subprocess.Popen[bytes], seconds: int) -> list[dict[str, float]]:
    """A sample per second."""
    with _running(url, "flood") as caller:
        return [
            _next(caller)
            | {"leader": resident_mb(leader.pid), "caller": resident_mb(caller.pid)}
            | {"at": time.monotonic()}
            for _ in range(WARM_UP_S + seconds)
        ][WARM_UP_S - 1 :]


def run(quick: bool, results: Results) -> None:
    rounds, seconds = (2000, 2) if quick else (20_000, 10)
    with redis() as server, _running(server.url, "serve") as leader:
        _lost(leader)
        with _running(server.url, "echo") as echo:
            _next(echo)
            turns = rounds // CALLS_PER_TURN
            micros = in_turns([*PROGRAM, server.url], ("time", CALLS_PER_TURN), turns, warm_up=15)
        first, *_, last = samples = _flood(server.url, leader, seconds)
        lost = _lost(leader)
    results.round(section="calls", lost=lost, samples=samples, **micros)
    bare = percentile(micros["theirs"], 0.5)
    results.compare("A call", "µs", percentile(micros["ours"], 0.5), "ioredis", bare)
    results.table(
        f"Microseconds per exchange, {rounds:,} rounds each",
        ["Exchange", "Median", "p99", "Ratio of medians"],
        [
            [name, median := percentile(times, 0.5), percentile(times, 0.99), text(median / bare)]
            for name, times in (
                ("ioredis: publish and reply", micros["theirs"]),
                ("`ask`", micros["ours"]),
            )
        ],
    )
    rate = (last["answered"] - first["answered"]) / (last["at"] - first["at"])
    # Garbage comes and goes, so only the floor shows growth.
    halves = samples[: len(samples) // 2], samples[len(samples) // 2 :]
    memory = [
        " to ".join(text(min(sample[who] for sample in half)) for half in halves)
        for who in ("leader", "caller")
    ]
    results.table(
        f"The highest rate, over {seconds} s",
        ["Calls/s", "Failed", "Leaderships lost", "Leader MB", "Caller MB"],
        [[text(rate), last["failed"], lost, *memory]],
    )
