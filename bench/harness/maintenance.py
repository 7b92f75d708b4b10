"""Running work under routine maintenance of its store, and what `steady` costs after a crash."""

from __future__ import annotations

import json
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor

from harness.failover import BENCH
from harness.results import Results, amount, percentile
from harness.server import redis

FAULTS = {
    "Redis resets its connections": ("redis", "reset", "0"),
    "Redis restarts after 0.2 s": ("redis", "restart", "200"),
    "Redis stalls for 2 s": ("redis", "stall", "2000"),
    "Redis stalls for 10 s": ("redis", "stall", "10000"),
    "Redis is at `maxmemory` for 5 s": ("redis", "fill", "5000"),
    "A planned Sentinel failover": ("sentinel", "failOver", "0"),
    "PostgreSQL restarts": ("postgres", "restart", "0"),
}
BUSY_FAILOVERS: dict[str, tuple[str, ...]] = {
    "Locks taken during a planned failover": (),
    "The same with `?replicas=1`": ("replicas",),
    "The same with writes paused first": ("pause",),
}
KINDS = {
    "locks": "Locks",
    "jobs": "Jobs, `steady`",
    "keys": "Keys, `steady`",
    "fastJobs": "Jobs, `fast`",
    "semaphore": "`redis-semaphore`",
    "bullmq": "BullMQ",
}
# Without links, members of one host learn no more than those of different hosts.
HOSTS = {"On its host": "host", "On another host (imitated)": "off"}
MEMBER = """
import sys, time, interrex
url, profile, links = sys.argv[1:]
with interrex.Election("crash", url=url, profile=profile, links=links) as election:
    print(flush=True)
    with election.lead():
        print(time.monotonic(), flush=True)
        sys.stdin.read()
"""


def _count(
    fault: tuple[str, ...], path: str = "peers/redis-semaphore/maintenance.js"
) -> dict[str, dict[str, int]]:
    counts: dict[str, dict[str, int]] = json.loads(
        subprocess.check_output(["node", BENCH / path, *fault])
    )
    return counts


def _cell(count: dict[str, int] | None) -> str:
    if count is None:
        return ""
    return f"{count['kept']}" + (f" ({count['overlaps']} overlap)" if count["overlaps"] else "")


def _crash_ms(profile: str, links: str, after_s: float) -> float:
    with redis() as server:
        command = [sys.executable, "-c", MEMBER, server.url, profile, links]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as leader:
            assert leader.stdout is not None
            leader.stdout.readline()
            leader.stdout.readline()
            with subprocess.Popen(
                command, stdin=subprocess.PIPE, stdout=subprocess.PIPE
            ) as standby:
                assert standby.stdout is not None
                standby.stdout.readline()
                time.sleep(after_s)
                killed = time.monotonic()
                leader.kill()
                return 1000 * (float(standby.stdout.readline()) - killed)


def run(quick: bool, results: Results) -> None:
    rounds = 1 if quick else 5
    with ThreadPoolExecutor(len(FAULTS)) as pool:
        counts = dict(zip(FAULTS, pool.map(_count, FAULTS.values()), strict=True))
        pending = {
            name: pool.submit(_count, words, "node/busy_failover.js")
            for name, words in BUSY_FAILOVERS.items()
        }
        rows = counts | {name: count.result() for name, count in pending.items()}
        crashes = []
        for place, links in HOSTS.items():
            row = [place]
            for profile in ("steady", "fast"):
                # At different times, so that the kills neither coincide nor share a phase.
                kills = [
                    pool.submit(_crash_ms, profile, links, 3 + 0.43 * n) for n in range(rounds)
                ]
                times = [kill.result() for kill in kills]
                results.round(section="crash", profile=profile, links=links, ms=times)
                row.append(amount(percentile(times, 0.5), "ms"))
            crashes.append(row)
    results.round(section="maintenance", counts=rows)
    kept = sum(count["jobs"]["kept"] for count in counts.values())
    results.table(
        "Runs that continue undisturbed, of 20",
        ["Fault", *KINDS.values()],
        [[fault, *(_cell(count.get(kind)) for kind in KINDS)] for fault, count in rows.items()],
        readme=f"{kept} of {20 * len(counts)} running jobs continue through resets, stalls, "
        "restarts and failovers of the store.",
    )
    results.table(
        f"From a leader's kill to the next leader on Redis, median of {rounds}",
        ["The standby", "`steady`", "`fast`"],
        crashes,
    )
