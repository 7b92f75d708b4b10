"""A killed leader on PostgreSQL, beside a bare waiter for an advisory lock.

The contenders take turns on one server, round by round, so their ratio holds on a busy machine.
"""

from __future__ import annotations

import contextlib
import functools
import os
import random
import time

from harness.failover import BENCH, CAP_S, COMMANDS, MEMBERS, sole_leader
from harness.member import Cluster, Member
from harness.postgres import postgres
from harness.results import Results, percentile, text

BARE = "pg_advisory_lock"


def fill(cluster: Cluster) -> None:
    while len(cluster.members) < MEMBERS:
        cluster.add()
    cluster.until(lambda: all(member.started for member in cluster.members), CAP_S, "all to start")


def kill_leader(cluster: Cluster) -> tuple[float, float]:
    """Milliseconds until the kernel has closed the leader's sockets, and until another leads."""
    victim = sole_leader(cluster)
    others = [member for member in cluster.members if member is not victim]
    cluster.listen(random.uniform(0.2, 0.5))  # the newest member has settled; any phase of a beat
    victim.doomed = True
    begun_ns = time.monotonic_ns()
    victim.process.kill()
    os.waitid(os.P_PID, victim.pid, os.WEXITED | os.WNOWAIT)
    exited_ns = time.monotonic_ns()
    cluster.until(lambda: any(member.leading for member in others), CAP_S, "a successor")
    elected_ns = min(at for member in others for at in member.leading.values())
    cluster.remove(victim)
    fill(cluster)
    return (exited_ns - begun_ns) / 1e6, (elected_ns - begun_ns) / 1e6


def run(quick: bool, results: Results) -> None:
    log = results.directory / "members.log"
    with contextlib.ExitStack() as stack:
        server = stack.enter_context(postgres())
        server.say("CREATE TABLE terms AS SELECT 0::bigint AS term")
        waiter = ["node", str(BENCH / "node/advisory_lock.js"), server.url]
        commands = {
            BARE: [*waiter, "1"],
            f"{BARE} and a committed term": [*waiter, "2", "term"],
            "Interrex": [*COMMANDS["Node"], server.url, "rival"],
        }
        clusters = {
            name: stack.enter_context(Cluster(functools.partial(Member, command, log=log)))
            for name, command in commands.items()
        }
        times: dict[str, list[float]] = {name: [] for name in commands}
        exits: dict[str, list[float]] = {name: [] for name in commands}
        for cluster in clusters.values():
            fill(cluster)
        for number in range(1, (15 if quick else 60) + 1):
            for name in random.sample(list(clusters), len(clusters)):
                exit_ms, ms = kill_leader(clusters[name])
                exits[name].append(exit_ms)
                times[name].append(ms)
                results.round(section="advisory", case=name, round=number, ms=ms, exit_ms=exit_ms)
    bare_ms = percentile(times[BARE], 0.5)
    rows = [
        [
            name,
            len(all_ms),
            text(percentile(exits[name], 0.5)),
            *(text(percentile(all_ms, share)) for share in (0, 0.5, 0.9)),
            text(percentile(all_ms, 0.5) / bare_ms),
        ]
        for name, all_ms in times.items()
    ]
    columns = ["Node.js", "Rounds", "Process exit, median", "Min", "Median", "p90"]
    columns += ["Ratio of medians"]
    results.table("SIGKILL on PostgreSQL to the next leader, ms", columns, rows)
    ours_ms = percentile(times["Interrex"], 0.5)
    scenario = "Killed leader, PostgreSQL, `fast`"
    results.compare(scenario, "ms", ours_ms, f"`{BARE}`", bare_ms)
