"""Elections in etcd, beside etcd's own recipe: fail-over, the cost of waiting, many elections.

Every server is one member with etcd's default timing, and waits for its disk. The recipe is run by
`etcdctl lock`, which queues as `etcdctl elect` does, and takes a lease as short as ours.
"""

from __future__ import annotations

import contextlib
import math
import os
import random
import re
import signal
import subprocess
import tempfile
import time
import urllib.request
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor

from harness import failover, load
from harness.failover import COMMANDS, MEMBERS, PHASE_S, Case
from harness.member import Cluster, Member, TimedOut, cpu_seconds, resident_mb
from harness.results import NEVER, Results, percentile, text
from harness.server import free_port

SCENARIOS = {signal.SIGKILL: "Killed leader", signal.SIGSTOP: "Frozen leader"}
LOCK = "lock --ttl=2"
ETCDCTL = "`etcdctl lock`"
CAP_S = 30
SETTLE_S = 3


class Etcd:
    def __init__(self, directory: str) -> None:
        self.address, peers = f"127.0.0.1:{free_port()}", f"http://127.0.0.1:{free_port()}"
        clients = f"http://{self.address}"
        self.command = [
            "etcd",
            f"--data-dir={directory}/data",
            f"--initial-cluster=default={peers}",
        ]
        self.command += [f"--{how}-client-urls={clients}" for how in ("listen", "advertise")]
        self.command += [f"--{how}-peer-urls={peers}" for how in ("listen", "initial-advertise")]
        self.process = subprocess.Popen(self.command, stderr=subprocess.DEVNULL)

    @property
    def pid(self) -> int:
        return self.process.pid

    def await_health(self) -> None:
        for _ in range(CAP_S * 10):
            with contextlib.suppress(OSError):
                self.get("health")
                return
            time.sleep(0.1)
        raise TimedOut("etcd did not start")

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()

    def restart(self) -> None:
        """After a crash, with its data."""
        self.kill()
        self.process = subprocess.Popen(self.command, stderr=subprocess.DEVNULL)
        self.await_health()

    def cpu_seconds(self) -> float:
        return cpu_seconds(self.pid)

    @property
    def url(self) -> str:
        return f"etcd://{self.address}"

    def get(self, path: str) -> str:
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with direct.open(f"http://{self.address}/{path}", timeout=CAP_S) as answer:
            return answer.read().decode()

    def clients(self) -> list[str]:
        """The kernel's line for each connection but the gateway's, which is a client too."""
        command = ["ss", "-tinpOH", "state", "established", "dst", self.address]
        lines = subprocess.check_output(command, text=True).splitlines()
        return [line for line in lines if f"pid={self.pid}," not in line]

    def counters(self) -> list[float]:
        """So far: requests, writes to its log, bytes in and out, hundredths of a second of CPU."""
        metrics = self.get("metrics")
        names = ("grpc_server_msg_received_total", "etcd_server_proposals_committed_total")
        counts = [re.findall(rf"(?m)^{name}\S* (\S+)$", metrics) for name in names]
        clients = " ".join(self.clients())
        counts += [re.findall(rf"bytes_{way}:(\d+)", clients) for way in ("acked", "received")]
        return [*(sum(map(float, found)) for found in counts), cpu_seconds(self.pid) * 100]

    def rates(self, cluster: Cluster, window_s: float) -> list[float]:
        """Bytes are not a number where a connection ended, and took its counters with it."""
        places = {line.split()[2] for line in self.clients()}
        before, begun = self.counters(), time.monotonic()
        cluster.listen(window_s)
        after, seconds = self.counters(), time.monotonic() - begun
        if places != {line.split()[2] for line in self.clients()}:
            after[2:4] = math.nan, math.nan
        return [(late - early) / seconds for early, late in zip(before, after, strict=True)]


RATES = ["requests/s", "writes/s", "bytes in/s", "bytes out/s", "server CPU %"]


@contextlib.contextmanager
def etcd() -> Iterator[Etcd]:
    with tempfile.TemporaryDirectory(prefix="interrex-bench-") as directory:
        server = Etcd(directory)
        try:
            server.await_health()
            yield server
        finally:
            server.kill()


class Recipe(Member):
    """An etcdctl, which prints nothing until it leads. The moment is read here, behind the pipe."""

    def __init__(self, server: Etcd, name: str) -> None:
        super().__init__(["etcdctl", f"--endpoints={server.address}", *LOCK.split(), name])
        self.started = True

    def read(self) -> None:
        if os.read(self.out, 65536):
            self.leading.setdefault(0, time.monotonic_ns())
        else:
            self.over = True


# ---- fail-over -----------------------------------------------------------------------------------


def recipe_rounds(server: Etcd, sig: signal.Signals, rounds: int, results: Results) -> list[float]:
    case = f"{sig.name} etcdctl"
    times = []
    with Cluster(lambda: Recipe(server, case)) as cluster:
        for number in range(1, rounds + 1):
            while len(cluster.members) < MEMBERS:
                cluster.add()
            cluster.until(lambda: bool(cluster.leaders()), CAP_S, "a leader")
            cluster.listen(0.3 + random.uniform(0, PHASE_S))
            victim = cluster.leaders()[0]
            times.append(failover.strike(cluster, victim, sig))
            cluster.remove(victim)
            results.round(section="etcd", case=case, round=number, ms=times[-1])
    return times


def failovers(quick: bool, results: Results) -> None:
    """All cases at once, since they mostly wait."""
    rounds = 3 if quick else 25

    def ours(sig: signal.Signals) -> list[float]:
        case = Case(sig, "etcd", "Node", rounds, rounds)
        return failover.run_case(case, [server.url] * MEMBERS, quick, results)[0]

    with etcd() as server, ThreadPoolExecutor(2 * len(SCENARIOS)) as pool:
        cases = {
            sig: (pool.submit(ours, sig), pool.submit(recipe_rounds, server, sig, rounds, results))
            for sig in SCENARIOS
        }
    rows = []
    for sig, pair in cases.items():
        for name, case in zip(("Interrex", ETCDCTL), pair, strict=True):
            shares = (text(percentile(case.result(), share)) for share in (0.5, 1))
            rows.append([f"{sig.name}, {name}", *shares])
        own, theirs = (percentile(case.result(), 0.5) for case in pair)
        results.compare(f"{SCENARIOS[sig]}, etcd", "ms", own, ETCDCTL, theirs)
    heading = f"Milliseconds to the next leader, {rounds} rounds each"
    results.table(heading, ["Signal, elector", "Median", "Max"], rows)


# ---- while nothing happens -----------------------------------------------------------------------


def lost(cluster: Cluster) -> int:
    return sum(sum(member.defeats.values()) for member in cluster.members)


def ms_until(cluster: Cluster, done: Callable[[], bool], begun: float) -> float:
    try:
        cluster.until(done, CAP_S, "all")
    except TimedOut:
        return NEVER
    return (time.monotonic() - begun) * 1000


def steady_row(members: int, ours: bool, window_s: float, results: Results) -> list[object]:
    """Each member is a process, and all begin at once."""

    def begin() -> Member:
        return Member([*COMMANDS["C"], server.url, "steady"]) if ours else Recipe(server, "steady")

    with etcd() as server, Cluster(begin) as cluster:
        begun = time.monotonic()
        for _ in range(members):
            cluster.add()
        joined_ms = ms_until(cluster, lambda: all(it.started for it in cluster.members), begun)
        cluster.listen(SETTLE_S)
        rates = server.rates(cluster, window_s)
        defeats = lost(cluster)
    case = f"{members}, " + ("Interrex" if ours else f"`etcdctl {LOCK}`")
    results.round(
        section="etcd",
        case=case,
        joined_ms=joined_ms,
        defeats=defeats,
        rates=list(map(text, rates)),
    )
    return [case, *map(text, rates), *([text(joined_ms), defeats] if ours else ["", ""])]


def scale_row(elections: int, profile: str, window_s: float, results: Results) -> list[object]:
    """Two processes with the same elections: the first leads all, until it is killed."""
    case, env = f"{elections}, {profile}", {"PROFILE": profile}
    with (
        etcd() as server,
        Cluster(
            lambda: Member([*COMMANDS["C"], server.url, "scale", str(elections)], env)
        ) as cluster,
    ):
        begun, leader = time.monotonic(), cluster.add()
        led_ms = ms_until(cluster, lambda: len(leader.leading) == elections, begun)
        follower = cluster.add()
        ms_until(cluster, lambda: follower.started, begun)
        cluster.listen(SETTLE_S)
        before = cpu_seconds(leader.pid)
        rates = server.rates(cluster, window_s)
        own = [(cpu_seconds(leader.pid) - before) / window_s * 100, resident_mb(leader.pid)]
        defeats, woes = lost(cluster), load.woes(leader)
        begun = time.monotonic()
        cluster.remove(leader)
        moved_ms = ms_until(cluster, lambda: len(follower.leading) == elections, begun)
    results.round(
        section="etcd",
        case=case,
        rates=list(map(text, rates)),
        led_ms=led_ms,
        moved_ms=moved_ms,
        **woes,
    )
    return [case, *map(text, [*rates, *own, led_ms, moved_ms]), defeats]


def run(quick: bool, results: Results) -> None:
    window_s = 3 if quick else 6
    rows = [
        steady_row(members, ours, window_s, results)
        for members in (3, 20, 100)
        for ours in (True, False)
    ]
    columns = ["members, elector", *RATES, "all joined, ms", "lost"]
    results.table(f"etcd while nothing happens, over {window_s} s", columns, rows)
    rows = [
        scale_row(*shape, window_s, results)
        for shape in ((100, "fast"), (1000, "fast"), (1000, "wide"))
    ]
    columns = ["elections, profile", *RATES, "leader's CPU %", "its MB"]
    columns += ["all led, ms", "all taken over, ms", "lost"]
    results.table(f"etcd: many elections in a process, over {window_s} s", columns, rows)
