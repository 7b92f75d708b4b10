"""What the idle members of one election ask of each store, beside its rival.

Each member is a process. These are counts, not times, so all stores are measured at once.
"""

from __future__ import annotations

import contextlib
import time
from collections.abc import Callable, Iterator, Mapping
from concurrent.futures import ThreadPoolExecutor

from harness import etcd, load
from harness.etcd import ETCDCTL
from harness.failover import CAP_S, COMMANDS
from harness.member import Cluster, Member
from harness.postgres import postgres
from harness.results import Results, text
from harness.server import redis
from harness.silent import POLLING, RIVAL, SEMAPHORE

MEMBERS = 20
FEW_MEMBERS = 3
SETTLE_S = 8
STEADY, FAST = "Redis, `steady`", "Redis, `fast`"
PATIENT = f"{RIVAL}, polling every second"

# Requests so far by the server's own count, and bytes that it has sent to the members.
Counters = Callable[[], tuple[float, float]]
Store = tuple[Callable[[], Member], Counters]


@contextlib.contextmanager
def on_redis(program: list[str], **env: str) -> Iterator[Store]:
    with redis() as server:
        asked = replies = 0

        def counters() -> tuple[float, float]:
            nonlocal asked, replies
            info, _, received = server.info()
            commands = int(info["total_commands_processed"]) - asked
            sent = int(info["total_net_output_bytes"]) - replies
            asked, replies = asked + 1, replies + received
            return commands, sent

        yield lambda: Member([*program, server.url, "idle"], env), counters


@contextlib.contextmanager
def on_postgres() -> Iterator[Store]:
    with postgres() as server:
        url = server.url_as("member")

        def counters() -> tuple[float, float]:
            counted = server.counters()
            return counted.statements["member"], counted.traffic["member"].output

        yield lambda: Member([*COMMANDS["C"], url, "idle"]), counters


@contextlib.contextmanager
def on_etcd(ours: bool) -> Iterator[Store]:
    with etcd.etcd() as server:

        def start() -> Member:
            return (
                Member([*COMMANDS["C"], server.url, "idle"])
                if ours
                else etcd.Recipe(server, "idle")
            )

        def counters() -> tuple[float, float]:
            requests, _, _, sent, _ = server.counters()
            return requests, sent

        yield start, counters


def rates(
    store: contextlib.AbstractContextManager[Store], members: int, window_s: float
) -> tuple[float, float]:
    """Requests and kilobytes a second."""
    with store as (start, counters), Cluster(start) as cluster:
        load.start(cluster, members)
        cluster.until(lambda: bool(cluster.leaders()), CAP_S, "a leader")
        cluster.listen(SETTLE_S)
        cluster.forget()
        before, begun = counters(), time.monotonic()
        cluster.listen(window_s)
        after, seconds = counters(), time.monotonic() - begun
        if after[1] < before[1] or any(member.defeats for member in cluster.members):
            raise RuntimeError("the election was not idle: it lost its leader or a connection")
    return (after[0] - before[0]) / seconds, (after[1] - before[1]) / seconds / 1000


def measure(
    stores: Mapping[str, contextlib.AbstractContextManager[Store]],
    members: int,
    window_s: float,
    results: Results,
) -> dict[str, tuple[float, float]]:
    """Add a table of the stores' rates, and return them."""
    with ThreadPoolExecutor(len(stores)) as pool:
        pending = {
            name: pool.submit(rates, store, members, window_s) for name, store in stores.items()
        }
    for name, future in pending.items():
        if error := future.exception():
            error.add_note(f"while measuring {name}")
    found = {name: future.result() for name, future in pending.items()}
    for name, (requests, kilobytes) in found.items():
        results.round(
            section="idle", case=name, members=members, requests=requests, kilobytes=kilobytes
        )
    rows = [[name, *map(text, values)] for name, values in found.items()]
    heading = f"{members} idle members, over {window_s} s"
    results.table(heading, ["Elector", "Requests/s", "kB/s sent"], rows)
    return found


def run(quick: bool, results: Results) -> None:
    window_s = 3 if quick else 15
    stores = {
        STEADY: on_redis(COMMANDS["C"], PROFILE="steady"),
        FAST: on_redis(COMMANDS["C"]),
        "Redis with same-host links": on_redis(COMMANDS["C"], LINKS="host"),
        "Redis, `protocol: 'quorum'`": on_redis(COMMANDS["C"], PROTOCOL="quorum"),
        PATIENT: on_redis(SEMAPHORE, TIMING="own", RETRY_MS="1000"),
        POLLING: on_redis(SEMAPHORE),
        "PostgreSQL": on_postgres(),
        "etcd": on_etcd(ours=True),
        ETCDCTL: on_etcd(ours=False),
    }
    found = measure(stores, MEMBERS, window_s, results)
    apart = {
        f"Redis across hosts, profile `{it}`": on_redis(COMMANDS["C"], LINKS="off", PROFILE=it)
        for it in ("steady", "fast")
    }
    measure(apart, FEW_MEMBERS, window_s, results)
    for backend, unit, rival in (
        (STEADY, "commands/s", PATIENT),
        (FAST, "commands/s", POLLING),
        ("etcd", "requests/s", ETCDCTL),
    ):
        scenario = f"{MEMBERS} idle members, {backend}"
        results.compare(scenario, unit, found[backend][0], rival, found[rival][0])
