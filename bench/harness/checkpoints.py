"""One Node.js process that checkpoints 64 partitions on a distant PostgreSQL.

A pause is the time between two confirmed checkpoints of a partition. The start and the end of the
window count as checkpoints, so a partition that writes none pauses for all of it.
"""

from __future__ import annotations

import collections
import itertools
import sys
import time

from harness.failover import BENCH
from harness.member import Cluster, Member
from harness.postgres import postgres
from harness.results import Results, percentile, text

sys.path.append(str(BENCH.parent / "tests/support"))

from relay import Relay  # type: ignore[import-not-found]  # noqa: E402

PARTITIONS = 64
ROUND_TRIP_MS = 50
PERIOD_MS = 500
START_S = 40


class Writer(Member):
    """bench/node/checkpoints.js."""

    def __init__(self, url: str) -> None:
        program = str(BENCH / "node/checkpoints.js")
        super().__init__(["node", program, url, str(PARTITIONS), str(PERIOD_MS)])
        self.written: dict[int, list[int]] = collections.defaultdict(list)
        self.refused = 0

    def _take(self, words: list[str]) -> None:
        if words[0] == "written":
            self.written[int(words[2])].append(int(words[1]))
        elif words[0] == "refused":
            self.refused += 1
        else:
            super()._take(words)


def measure(url: str, window_s: float) -> dict[str, float]:
    writer = Writer(url)
    with Cluster(lambda: writer) as cluster:
        cluster.add()
        cluster.until(lambda: len(writer.leading) == PARTITIONS, START_S, "every partition")
        begun_ns = time.monotonic_ns()
        cluster.listen(window_s)
        ended_ns = time.monotonic_ns()
    times = [
        [at for at in writer.written[p] if begun_ns < at < ended_ns] for p in range(PARTITIONS)
    ]
    pauses = [
        (later - earlier) / 1e6
        for own in times
        for earlier, later in itertools.pairwise([begun_ns, *own, ended_ns])
    ]
    return {
        "Checkpoints/s": sum(map(len, times)) / window_s,
        "Refused": writer.refused,
        "Partitions lost": sum(writer.defeats.values()),
        "Median pause, ms": percentile(pauses, 0.5),
        "Longest pause, ms": max(pauses),
    }


def run(quick: bool, results: Results) -> None:
    window_s = 8 if quick else 30
    with postgres() as server:
        relay = Relay(server.port)
        relay.delay_s = ROUND_TRIP_MS / 2000
        try:
            found = measure(server.url.replace(f":{server.port}/", f":{relay.port}/"), window_s)
        finally:
            relay.end()
    results.round(section="checkpoints", **found)
    cells = [it if isinstance(it, int) else text(it) for it in found.values()]
    results.table(
        f"{PARTITIONS} partitions on PostgreSQL, over {window_s} s",
        ["Round trip", *found],
        [[f"{ROUND_TRIP_MS} ms", *cells]],
    )
