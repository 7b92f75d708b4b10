"""What many members of one election cost Redis when they all start, reconnect or stop at once.

Another client sends PING throughout. Its latency without any members is the floor.
"""

from __future__ import annotations

import concurrent.futures
import socket
import threading
import time
from collections.abc import Callable

from harness.failover import COMMANDS
from harness.member import Cluster, Member, cpu_seconds
from harness.results import Results, percentile, text
from harness.server import Redis, redis

PROTOCOLS = ("lease", "quorum")
PROCESSES = 10
LIMIT_S = 60
SETTLE_S = 2  # longer than a poll, so that every member has read the last change


def pings(port: int, done: threading.Event) -> list[float]:
    times_ms = []
    with socket.create_connection(("127.0.0.1", port)) as client:
        while not done.wait(0.001):
            begun = time.monotonic()
            client.sendall(b"PING\r\n")
            client.recv(64)
            times_ms.append((time.monotonic() - begun) * 1000)
    return times_ms


def measure(server: Redis, cluster: Cluster, act: Callable[[], None]) -> dict[str, float]:
    """The time that ``act`` takes, and the server's work until the members have settled."""

    def counters() -> tuple[float, int]:
        return cpu_seconds(server.pid), int(server.info()[0]["total_net_output_bytes"])

    cpu_before, bytes_before = counters()
    done = threading.Event()
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        latencies = pool.submit(pings, server.port, done)
        begun = time.monotonic()
        try:
            act()
            seconds = time.monotonic() - begun
            cluster.listen(SETTLE_S)
        finally:
            done.set()
    cpu_after, bytes_after = counters()
    lost = sum(sum(member.defeats.values()) for member in cluster.members)
    cluster.forget()
    return {
        "Seconds": seconds,
        "Server CPU, s": cpu_after - cpu_before,
        "MB sent": (bytes_after - bytes_before) / 1e6,
        "Other client's p99, ms": percentile(latencies.result(), 0.99),
        "Leaders lost": lost,
    }


def await_start(cluster: Cluster) -> None:
    cluster.until(
        lambda: all(it.started for it in cluster.members) and bool(cluster.leaders()),
        LIMIT_S,
        "all members and a leader",
    )


def events(protocol: str, members: int, results: Results) -> dict[str, dict[str, float]]:
    with redis() as server:
        command = [*COMMANDS["C"], server.url, "crowd", "1", str(members // PROCESSES)]
        log = results.directory / "members.log"
        with Cluster(lambda: Member(command, {"PROTOCOL": protocol}, log)) as cluster:

            def await_all() -> None:
                rows = f":{members + 2}"
                server.until(lambda said: said == rows, "HLEN", "interrex:{crowd}:members")
                cluster.listen(0.01)
                await_start(cluster)

            def start() -> None:
                for _ in range(PROCESSES):
                    cluster.add()
                await_all()

            def stop() -> None:
                for member in cluster.members:
                    assert member.process.stdin
                    member.doomed = True
                    member.process.stdin.close()
                cluster.until(lambda: all(it.over for it in cluster.members), LIMIT_S, "all to end")

            found = {"no members": measure(server, cluster, lambda: None)}
            found["start"] = measure(server, cluster, start)
            server.restart()
            for member in cluster.members:
                member.leading.clear()
            found["restart"] = measure(server, cluster, await_all)
            found["stop"] = measure(server, cluster, stop)
    return found


def joining_mb(protocol: str, members: int, results: Results) -> float:
    """What Redis sends when each member is a process, and none asks for the member list."""
    with redis() as server:
        command = [*COMMANDS["C"], server.url, "crowd"]
        log = results.directory / "members.log"
        with Cluster(lambda: Member(command, {"PROTOCOL": protocol}, log)) as cluster:

            def start() -> None:
                for _ in range(members):
                    cluster.add()
                await_start(cluster)

            values = measure(server, cluster, start)
    results.round(section="crowd", protocol=protocol, members=members, event="processes", **values)
    return values["MB sent"]


def run(results: Results) -> None:
    rows: list[list[str]] = []
    columns = ["Protocol, event"]
    for protocol in PROTOCOLS:
        for members in (100, 1000):
            for event, values in events(protocol, members, results).items():
                results.round(
                    section="crowd", protocol=protocol, members=members, event=event, **values
                )
                *measured, lost = values.values()
                columns[1:] = values
                if members == 1000 and (event != "no members" or not rows):
                    name = f"`{protocol}`, {event}" if rows else "No members"
                    rows.append([name, *map(text, measured), str(lost)])
    results.table("1,000 members on Redis", columns, rows)
    rows = []
    for protocol in PROTOCOLS:
        few, many = (joining_mb(protocol, members, results) for members in (100, 300))
        rows.append([f"`{protocol}`", text(few), text(many), text(many / few)])
    columns = ["Protocol", "100 members", "300 members", "Ratio (3 is linear)"]
    results.table("Megabytes that Redis sends at a start, with a process per member", columns, rows)
