"""Elections on a real API server, beside client-go's elector: fail-over, cost, many elections."""

from __future__ import annotations

import contextlib
import os
import pathlib
import random
import re
import signal
import subprocess
import sys
import tempfile
import time
import uuid
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

from harness.failover import BENCH, COMMANDS, MEMBERS, strike
from harness.member import Cluster, Member, TimedOut, cpu_seconds, resident_mb
from harness.results import NEVER, Results, percentile, text

sys.path.append(str(BENCH.parent / "tests/support"))

from api_server import PROGRAMS, ApiServer  # noqa: E402

GO = [str(PROGRAMS / "client-go-elector")]
C = [*COMMANDS["C"], "kubernetes:"]
ELECTORS = {
    "Interrex, Node": [*COMMANDS["Node"], "kubernetes:"],
    "client-go 15/10/2": GO,
    "client-go 10/8/2": [*GO, "-lease", "10s", "-renew", "8s"],
}
RATES = ["reads/s", "writes/s", "bytes in/s", "bytes out/s", "server CPU %"]
CAP_S = 90
SCENARIOS = {"SIGTERM": "Handover", "SIGKILL": "Killed leader", "SIGSTOP": "Frozen leader"}


@contextlib.contextmanager
def api_server() -> Iterator[ApiServer]:
    with tempfile.TemporaryDirectory(prefix="interrex-bench-") as directory:
        server = ApiServer(pathlib.Path(directory))
        try:
            os.environ["KUBECONFIG"] = f"{directory}/kubeconfig"
            pathlib.Path(directory, "kubeconfig").write_text(server.kubeconfig())
            yield server
        finally:
            server.end()


def election(command: list[str], *behind: str) -> Cluster:
    name = uuid.uuid4().hex[:8]
    return Cluster(lambda: Member([*command, name, *behind]))


def fill(cluster: Cluster, members: int) -> None:
    while len(cluster.members) < members:
        cluster.add()
    cluster.until(lambda: all(it.started for it in cluster.members), CAP_S, "all to start")
    cluster.until(lambda: bool(cluster.leaders()), CAP_S, "a leader")


def lost(cluster: Cluster) -> int:
    return sum(sum(member.defeats.values()) for member in cluster.members)


def rounds(command: list[str], sig: signal.Signals, count: int) -> list[float]:
    times = []
    with election(command) as cluster:
        for _ in range(count):
            fill(cluster, MEMBERS)
            cluster.listen(random.uniform(2, 4))
            (victim,) = cluster.leaders()
            times.append(strike(cluster, victim, sig))
            cluster.remove(victim)
    return times


def failovers(quick: bool, results: Results) -> None:
    """Five elections for each case, and all at once, since they mostly wait."""
    rows, medians = [], {}
    with ThreadPoolExecutor(64) as pool:
        cases = {
            f"{sig.name} {name}": [
                pool.submit(rounds, command, sig, 1 if quick else 4) for _ in range(5)
            ]
            for sig in (signal.SIGTERM, signal.SIGKILL, signal.SIGSTOP)
            for name, command in ELECTORS.items()
        }
        for case, parts in cases.items():
            times = [ms for part in parts for ms in part.result()]
            medians[case] = percentile(times, 0.5)
            for ms in times:
                results.round(section="kubernetes", case=case, ms=ms)
            rows.append(
                [case, len(times), *(text(percentile(times, at)) for at in (0, 0.5, 0.9, 1))]
            )
    columns = ["signal, elector", "rounds", "min ms", "median", "p90", "max"]
    results.table("Kubernetes: signal to the next leader, ms", columns, rows)
    for sig, scenario in SCENARIOS.items():
        ours, theirs = medians[f"{sig} Interrex, Node"], medians[f"{sig} client-go 10/8/2"]
        results.compare(f"{scenario}, Kubernetes", "ms", ours, "client-go", theirs)


def counters(server: ApiServer) -> list[float]:
    """What RATES names, so far. Bytes are those of the members' sockets, TLS included."""
    metrics = server.ask("GET", "/metrics")[1]
    counts = [
        re.findall(rf'(?m)^apiserver_request_total.*"leases".*verb="(?:{verbs})".* (\S+)$', metrics)
        for verbs in ("GET|LIST", "PUT|POST|PATCH|APPLY|DELETE")
    ]
    sockets = subprocess.check_output(["ss", "-tinpOH", f"dport = {server.port}"], text=True)
    theirs = " ".join(line for line in sockets.splitlines() if re.search("member|client-go", line))
    counts += [re.findall(rf"bytes_{way}:(\d+)", theirs) for way in ("acked", "received")]
    return [*(sum(map(float, found)) for found in counts), cpu_seconds(server.process.pid) * 100]


def rates(server: ApiServer, cluster: Cluster, window_s: float) -> list[str]:
    before, begun = counters(server), time.monotonic()
    cluster.listen(window_s)
    after, seconds = counters(server), time.monotonic() - begun
    return [text((late - early) / seconds) for early, late in zip(before, after, strict=True)]


def steady(server: ApiServer, window_s: float, results: Results) -> None:
    rows = []
    for members in (3, 100):
        for name, command in (("Interrex", C), ("client-go", GO)):
            with election(command) as cluster:
                fill(cluster, members)
                cluster.listen(3)
                rows.append(
                    [f"{members}, {name}", *rates(server, cluster, window_s), lost(cluster)]
                )
            print(" ", *rows[-1], flush=True)
    heading = f"Kubernetes while nothing happens, over {window_s} s"
    results.table(heading, ["members, elector", *RATES, "lost"], rows)
    ours, theirs = (float(row[1 + RATES.index("bytes out/s")]) / 1000 for row in rows[-2:])
    results.compare("100 idle members, Kubernetes", "kB/s", ours, "client-go", theirs)


def scale(server: ApiServer, window_s: float, results: Results) -> None:
    rows = []
    for elections in (100, 1000):
        with election(C, str(elections)) as cluster:
            begun, member, led_s = time.monotonic(), cluster.add(), NEVER
            with contextlib.suppress(TimedOut):
                cluster.until(lambda it=member, n=elections: len(it.leading) == n, CAP_S, "all")
                led_s = time.monotonic() - begun
            before = cpu_seconds(member.pid)
            row = [elections, *rates(server, cluster, window_s)]
            own = (cpu_seconds(member.pid) - before) / window_s * 100, resident_mb(member.pid)
            rows.append([*row, *map(text, (*own, led_s)), len(member.leading), lost(cluster)])
    columns = ["elections", *RATES, "own CPU %", "own MB", "all led, s", "led at the end", "lost"]
    results.table(f"Kubernetes: many elections in a process, over {window_s} s", columns, rows)


def is_installed(results: Results) -> bool:
    if not (found := (PROGRAMS / "kube-apiserver").exists()):
        results.say("Kubernetes is not measured: `make test-kubernetes` fetches its API server.\n")
    return found


def window(quick: bool) -> float:
    return 5 if quick else 25  # in which each member renews its own Lease once


def run(quick: bool, results: Results) -> None:
    if is_installed(results):
        with api_server() as server:
            failovers(quick, results)
            steady(server, window(quick), results)


def run_scale(quick: bool, results: Results) -> None:
    if is_installed(results):
        with api_server() as server:
            scale(server, window(quick), results)
