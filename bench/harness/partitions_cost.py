"""What 1,024 idle partitions cost Redis beside release 532043b, which sends each renewal by itself.

Both releases are measured at once, on a server each.
"""

from __future__ import annotations

import contextlib
import pathlib
import time

from harness.failover import BENCH
from harness.member import cpu_seconds
from harness.partitions import Group, Size
from harness.results import Results, text
from harness.server import redis

RELEASE = "532043b"
RELEASE_BENCH = BENCH.parent / f"build/bench-{RELEASE}/bench"
PARTITIONS = 1024


def counters(group: Group) -> tuple[float, int]:
    return cpu_seconds(group.server.pid), int(group.server.info()[0]["total_commands_processed"])


def measure(size: Size, benches: list[pathlib.Path]) -> list[tuple[float, float]]:
    """Of each server: percent of a core, and commands per second."""
    with contextlib.ExitStack() as stack:
        groups = [Group(stack.enter_context(redis()), size, bench) for bench in benches]
        for group in groups:
            stack.enter_context(group.cluster)
            group.start()
        for group in groups:
            group.cluster.listen(1)
            group.cluster.forget()
        before, begun = [counters(group) for group in groups], time.monotonic()
        for group in groups:
            group.cluster.listen(size.idle_s / len(groups))
        after, seconds = [counters(group) for group in groups], time.monotonic() - begun
        for group in groups:
            group.cluster.listen(0.1)
            if any(it.defeats for it in group.owners):
                raise RuntimeError(f"{size} was not idle: a partition lost its owner")
    return [
        (100 * (last[0] - first[0]) / seconds, (last[1] - first[1]) / seconds)
        for first, last in zip(before, after, strict=True)
    ]


def run(quick: bool, results: Results) -> None:
    rows = []
    for processes in (16, 2):
        size = Size(PARTITIONS, processes, 5 if quick else 15)
        now, then = measure(size, [BENCH, RELEASE_BENCH])
        results.round(section="partitions-cost", size=str(size), now=now, then=then)
        rows.append([f"{size}, version 0.3", *map(text, then), text(1)])
        rows.append([str(size), *map(text, now), text(now[0] / then[0])])
    columns = ["Partitions over processes", "Server CPU", "Commands/s", "Ratio of the CPU"]
    results.table(f"{PARTITIONS:,} idle partitions on Redis", columns, rows)
