"""Failovers that take milliseconds, beside their rivals and the floor.

The cases take turns, round by round, so that each meets the same machine. The floor is the time
from SIGKILL until the kernel closes a socket of the same Node.js member: nothing can notice sooner.
"""

from __future__ import annotations

import contextlib
import functools
import pathlib
import random
import signal
import socket
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from signal import SIGKILL, SIGTERM

from harness import etcd
from harness.etcd import ETCDCTL
from harness.failover import BENCH, CAP_S, COMMANDS, MEMBERS, place, strike
from harness.member import Cluster, Member
from harness.results import Results, percentile, text
from harness.silent import POLLING, RIVAL, SEMAPHORE, lose

Case = tuple[signal.Signals, str]
FLOOR = (SIGKILL, "floor: the socket closes")
STEADY = "Redis, `steady`"
LINKED = "Redis with same-host links"
AFTER_LOSSES = "Redis, after five leaders froze for good"
LANES = 5  # elections of the rival that wait for their timeout at once


def fill(cluster: Cluster) -> None:
    while sum(not it.is_lost for it in cluster.members) < MEMBERS:
        cluster.add()
    cluster.until(lambda: all(it.started for it in cluster.members), CAP_S, "all to start")
    cluster.until(lambda: len(cluster.leaders()) == 1, CAP_S, "one leader")


def failover_ms(cluster: Cluster, sig: signal.Signals, phase_s: float = 0.1) -> float:
    cluster.listen(0.05 + random.uniform(0, phase_s))
    fill(cluster)
    victim = cluster.leaders()[0]
    took_ms = strike(cluster, victim, sig)
    cluster.until(lambda: victim.over, CAP_S, "the old leader to end")
    cluster.remove(victim)
    fill(cluster)
    return took_ms


def floor_ms(url: str, log: pathlib.Path) -> float:
    command = ["node", "--require", str(BENCH / "node/tether.js"), *COMMANDS["Node"][1:]]
    command += [url, f"floor{time.monotonic_ns()}"]
    with socket.create_server(("127.0.0.1", 0)) as listener:
        listener.settimeout(CAP_S)
        env = {"TETHER_PORT": str(listener.getsockname()[1])}
        with Cluster(lambda: Member(command, env, log)) as cluster:
            member = cluster.add()
            with listener.accept()[0] as tether:
                cluster.until(lambda: member.started, CAP_S, "a member to start")
                cluster.listen(random.uniform(0.05, 0.15))
                begun_ns = time.monotonic_ns()
                member.process.kill()
                tether.recv(1)
                return (time.monotonic_ns() - begun_ns) / 1e6


def rival_kills(url: str, rounds: int, log: pathlib.Path) -> list[float]:
    def lane(number: int) -> list[float]:
        with Cluster(lambda: Member([*SEMAPHORE, url, f"kill{number}"], log=log)) as cluster:
            fill(cluster)
            return [failover_ms(cluster, SIGKILL, phase_s=0.6) for _ in range(rounds // LANES)]

    with ThreadPoolExecutor(LANES) as pool:
        return [ms for times in pool.map(lane, range(LANES)) for ms in times]


def measure(rounds: int, log: pathlib.Path) -> dict[Case, list[float]]:
    with contextlib.ExitStack() as stack:
        redis, postgres, local = (
            stack.enter_context(place(medium))[0] for medium in ("redis", "postgres", "local")
        )
        server = stack.enter_context(etcd.etcd())
        waited = rival_kills(redis, rounds, log)

        def ours(url: str, name: str, **env: str) -> Callable[[], Member]:
            return lambda: Member([*COMMANDS["Node"], url, name], env, log)

        starts: dict[Case, Callable[[], Member]] = {
            (SIGKILL, "Redis"): ours(redis, "kill"),
            (SIGKILL, AFTER_LOSSES): ours(redis, "losses"),
            (SIGKILL, LINKED): ours(redis, "linked", LINKS="host"),
            (SIGKILL, "`local:`"): ours(local, "kill"),
            (SIGTERM, STEADY): ours(redis, "steady", PROFILE="steady"),
            (SIGTERM, "Redis"): ours(redis, "term"),
            (SIGTERM, RIVAL): lambda: Member([*SEMAPHORE, redis, "term"], log=log),
            (SIGTERM, "PostgreSQL"): ours(postgres, "term"),
            (SIGTERM, "`local:`"): ours(local, "term"),
            (SIGTERM, "etcd"): ours(server.url, "term"),
            (SIGTERM, ETCDCTL): lambda: etcd.Recipe(server, "recipe"),
        }
        turns: dict[Case, Callable[[], float]] = {FLOOR: lambda: floor_ms(redis, log)}
        for case, start in starts.items():
            cluster = stack.enter_context(Cluster(start))
            fill(cluster)
            for _ in range(5 if case == (SIGKILL, AFTER_LOSSES) else 0):
                lose(cluster)
            turns[case] = functools.partial(failover_ms, cluster, case[0])
        times: dict[Case, list[float]] = {case: [] for case in turns}
        for _ in range(rounds):
            # In a fixed order, so that each election has a whole turn in which to settle.
            for case, turn in turns.items():
                times[case].append(turn())
    times[SIGKILL, RIVAL] = waited
    return dict(sorted(times.items(), key=lambda item: item[0][0]))


def run(quick: bool, results: Results) -> None:
    rounds = 5 if quick else 30
    times = measure(rounds, results.directory / "members.log")
    medians = {case: percentile(values, 0.5) for case, values in times.items()}
    results.floor_ms = medians[FLOOR]
    rows = []
    for (sig, name), values in times.items():
        for ms in values:
            results.round(section="handover", case=f"{sig.name} {name}", ms=ms)
        median = medians[sig, name]
        floors = text(median / medians[FLOOR]) if sig == SIGKILL else ""
        spread = (median, percentile(values, 0.9), max(values))
        rows.append([f"{sig.name}, {name}", *map(text, spread), floors])
    columns = ["Signal, elector", "Median", "p90", "Max", "Median / floor"]
    results.table(f"Milliseconds to the next leader, {rounds} rounds each", columns, rows)
    for scenario, sig, backend, rival in (
        ("Handover, Redis, `steady`", SIGTERM, STEADY, RIVAL),
        ("Killed leader, Redis, `fast`", SIGKILL, "Redis", RIVAL),
        ("Handover, etcd", SIGTERM, "etcd", ETCDCTL),
    ):
        name = POLLING if rival == RIVAL else rival
        results.compare(scenario, "ms", medians[sig, backend], name, medians[sig, rival])
