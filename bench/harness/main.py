"""The order of a run: what must be measured in quiet first, what can share the machine together."""

from __future__ import annotations

import os
import signal
import time

from harness import (
    command,
    cost,
    crowd,
    etcd,
    failover,
    jobs,
    kubernetes,
    load,
    machines,
    peers,
    postgres_fleet,
    postgres_load,
    postgres_rival,
    reconnect,
    rolling,
    serverless,
    silent,
)
from harness.failover import BENCH
from harness.results import Results

SECTIONS = (
    *("cost", "command", "jobs", "kills", "machines", "deployments", "crowd"),
    *("peers", "stops", "steady", "scale", "wear", "serverless", "rolling", "kubernetes", "etcd"),
    "silent",
    *("advisory", "postgres-fleet"),
)


def main(sections: list[str], quick: bool) -> None:
    unknown = set(sections) - set(SECTIONS)
    if unknown:
        raise SystemExit(f"bench: no section {', '.join(unknown)}; there are {', '.join(SECTIONS)}")
    wanted = sections or SECTIONS
    # Ends by exception, so that servers and members are stopped on the way out.
    signal.signal(signal.SIGTERM, lambda *_: exit(143))
    # TLS as OpenSSL comes, whatever this machine prefers: a curve makes a difference of three.
    os.environ["OPENSSL_CONF"] = "/dev/null"
    results = Results(BENCH.parent / "build/bench-results")
    begun = time.monotonic()
    busy = f"load average {os.getloadavg()[0]:.1f} at the start"
    results.say(f"{'Short' if quick else 'Full'} run on {load.machine()}, {busy}.\n")
    if "cost" in wanted:
        cost.run(quick, results)
    if "command" in wanted:
        command.run(quick, results)
    if "jobs" in wanted:
        jobs.run(quick, results)
    if "kills" in wanted:
        heading = "Fail-over: signal to the next isLeader() that is true, ms"
        failover.run(failover.KILLS, heading, quick, results)

    if "advisory" in wanted:
        postgres_rival.run(quick, results)
    if "machines" in wanted:
        machines.run(quick, results)
    if "deployments" in wanted:
        reconnect.run(quick, results)
        heading = "Redis by TLS, behind Sentinel, in a cluster: signal to the next leader, ms"
        failover.run(failover.DEPLOYMENTS, heading, quick, results)
        failover.primaries(quick, results)
    if "crowd" in wanted:
        crowd.run(results)
    if "kubernetes" in wanted:
        kubernetes.run(quick, results)

    # A time-out of seconds and counters of a server of its own do not mind company.
    def beside() -> None:
        if "stops" in wanted:
            heading = "A leader that is stopped: SIGSTOP to the next isLeader() that is true, ms"
            failover.run(failover.STOPS, heading, quick, results)
        if "steady" in wanted:
            load.steady(quick, results)
            postgres_load.steady(quick, results)

    if "peers" in wanted:
        peers.run(quick, results, beside)
    else:
        beside()
    if "silent" in wanted:
        silent.run(quick, results)
    if "scale" in wanted:
        load.scale(quick, results)
    if "postgres-fleet" in wanted:
        postgres_fleet.run(results)
    if "wear" in wanted:
        postgres_load.wears(quick, results)
    if "serverless" in wanted:
        serverless.run(quick, results)
    if "rolling" in wanted:
        rolling.run(quick, results)
    if "etcd" in wanted:
        etcd.run(quick, results)
    minutes = (time.monotonic() - begun) / 60
    results.say(f"Took {minutes:.0f} minutes; load average {os.getloadavg()[0]:.1f} at the end.")
    results.close()
