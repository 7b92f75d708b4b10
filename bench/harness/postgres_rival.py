"""A killed leader on PostgreSQL, beside a bare waiter for an advisory lock.

The contenders take turns on one server, round by round, so their ratio holds on a busy machine.
"""

from __future__ import annotations

import contextlib
import functools
import random
import signal

from harness.failover import BENCH, CAP_S, COMMANDS, MEMBERS, sole_leader, strike
from harness.member import Cluster, Member
from harness.postgres import postgres
from harness.results import Results, percentile, text

BARE = "pg_advisory_lock"


def fill(cluster: Cluster) -> None:
    while len(cluster.members) < MEMBERS:
        cluster.add()
    cluster.until(lambda: all(member.started for member in cluster.members), CAP_S, "all to start")


def kill_leader(cluster: Cluster) -> float:
    victim = sole_leader(cluster)
    cluster.listen(random.uniform(0.2, 0.5))  # the newest member has settled; any phase of a beat
    took_ms = strike(cluster, victim, signal.SIGKILL)
    cluster.remove(victim)
    fill(cluster)
    return took_ms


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
        for cluster in clusters.values():
            fill(cluster)
        for number in range(1, (15 if quick else 60) + 1):
            for name in random.sample(list(clusters), len(clusters)):
                times[name].append(kill_leader(clusters[name]))
                results.round(section="advisory", case=name, round=number, ms=times[name][-1])
    bare_ms = percentile(times[BARE], 0.5)
    rows = [
        [
            name,
            len(all_ms),
            *(text(percentile(all_ms, share)) for share in (0, 0.5, 0.9)),
            text(percentile(all_ms, 0.5) / bare_ms),
        ]
        for name, all_ms in times.items()
    ]
    columns = ["Node.js", "rounds", "min", "median", "p90", "median / bare waiter's"]
    results.table("SIGKILL on PostgreSQL to the next leader, ms", columns, rows)
