"""What 1,000 idle elections cost beside release 504ac8a, where no standby reads each renewal.

One C process leads all and a second stands by. Both releases run at once, on a server each.
"""

from __future__ import annotations

import concurrent.futures
import pathlib
import threading
import time

from harness.failover import BENCH, COMMANDS
from harness.load import place
from harness.member import Cluster, Member, cpu_seconds
from harness.results import Results, text

RELEASE = "version 0.2"
PROGRAM = BENCH.parent / "build/bench-release/build/bench/member"
ELECTIONS = 1000
START_S = 60
SETTLE_S = 4


def percentages(
    backend: str, program: str, window_s: float, together: threading.Barrier, log: pathlib.Path
) -> list[float]:
    """Of a core: the server's, the leader's and the standby's."""
    with place(backend) as (url, server_cpu):
        command = [program, url, "scale", str(ELECTIONS)]
        with Cluster(lambda: Member(command, log=log)) as cluster:
            leader = cluster.add()
            cluster.until(lambda: len(leader.leading) == ELECTIONS, START_S, "to lead all")
            standby = cluster.add()
            cluster.until(lambda: standby.started, START_S, "the standby")
            together.wait(2 * START_S)
            cluster.listen(SETTLE_S)

            def used() -> list[float]:
                return [server_cpu(), cpu_seconds(leader.pid), cpu_seconds(standby.pid)]

            before, begun = used(), time.monotonic()
            cluster.listen(window_s)
            after, seconds = used(), time.monotonic() - begun
            together.wait(2 * START_S)
    return [(last - first) / seconds * 100 for first, last in zip(before, after, strict=True)]


def run(quick: bool, results: Results) -> None:
    window_s, log = 5 if quick else 20, results.directory / "members.log"
    rows = []
    for backend, shown in (("redis", "Redis"), ("postgres", "PostgreSQL")):
        together = threading.Barrier(2)
        with concurrent.futures.ThreadPoolExecutor(2) as pool:
            runs = [
                pool.submit(percentages, backend, str(program), window_s, together, log)
                for program in (COMMANDS["C"][0], PROGRAM)
            ]
            now, then = (each.result() for each in runs)
        results.round(section="release-cost", backend=backend, now=now, then=then)
        rows.append([f"{shown}, {RELEASE}", *map(text, then), text(1)])
        rows.append([shown, *map(text, now), text(sum(now) / sum(then))])
    columns = ["CPU, % of a core", "Server", "Leader", "Standby", "Ratio of the sum"]
    results.table(f"{ELECTIONS:,} idle elections", columns, rows)
