"""A fleet of one election on etcd: a mass start, a server restart and a mass stop.

One more process starts first, so that there is a leader to lose.
A stop spares the leader's process, and is over when the member table lists no others.
"""

from __future__ import annotations

import base64
import json
import re
import signal
import time
import urllib.request
from collections.abc import Callable

from harness.etcd import Etcd, etcd
from harness.failover import BENCH, COMMANDS
from harness.fleet import CAP_S, PROCESSES, measure
from harness.member import Cluster, Member
from harness.results import Results, text

SHAPES = ((100, PROCESSES), (1000, PROCESSES), (100, 100))  # members, processes
IDLE_S = 2  # longer than a poll
COUNTERS = {
    "etcd_server_proposals_committed_total": 1,
    "etcd_network_client_grpc_received_bytes_total": 1e6,
    "etcd_network_client_grpc_sent_bytes_total": 1e6,
}


def counters(server: Etcd) -> list[float]:
    metrics = server.get("metrics")
    return [
        float(re.findall(rf"(?m)^{name} (\S+)$", metrics)[0]) / unit
        for name, unit in COUNTERS.items()
    ]


def stored(server: Etcd, prefix: str) -> dict[str, bytes]:
    """The values of the keys under ``prefix``, by the rest of their names."""
    ends = {"key": f"{prefix}/", "range_end": f"{prefix}0"}
    body = json.dumps({name: base64.b64encode(key.encode()).decode() for name, key in ends.items()})
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with direct.open(f"http://{server.address}/v3/kv/range", body.encode(), CAP_S) as answer:
        pairs = json.load(answer).get("kvs", [])
    return {
        base64.b64decode(it["key"]).decode()[len(prefix) + 1 :]: base64.b64decode(
            it.get("value", "")
        )
        for it in pairs
    }


def listed(server: Etcd) -> list[str]:
    """The presence that each row of the member table names."""
    table = json.loads(stored(server, "interrex/members")["fleet"])
    return [row["process"] for row in table["members"]]


def exercise(server: Etcd, size: int, processes: int, results: Results) -> list[list[str]]:
    is_shared = size > processes  # a hundred Node processes would need gigabytes
    alone = [*COMMANDS["C"], server.url, "fleet"]
    shared = ["node", str(BENCH / "node/fleet.js"), server.url, str(size // processes)]
    commands = iter([alone, *[shared if is_shared else alone] * processes])
    log = results.directory / "members.log"
    rows = []
    with Cluster(lambda: Member(next(commands), log=log)) as fleet:

        def note(event: str, act: Callable[[], None], is_over: Callable[[], bool]) -> None:
            before = counters(server)
            act()
            values = measure(server, fleet, is_over)
            after = counters(server)
            values += [text(late - early) for early, late in zip(before, after, strict=True)]
            rows.append([f"{size} in {processes}: {event}", *values])

        def start() -> None:
            if is_shared:
                for member in fleet.members[1:]:
                    member.process.send_signal(signal.SIGUSR2)
            else:
                for _ in range(processes):
                    fleet.add()

        def stop() -> None:
            for member in standbys:
                assert member.process.stdin
                member.doomed = True
                if member.process.args == shared:
                    member.process.terminate()
                else:
                    member.process.stdin.close()

        def has_recovered() -> bool:
            if not fleet.leaders():
                return False
            present = stored(server, "interrex/news/process").keys() - former
            return sum(process in present for process in listed(server)) == size + 1

        fleet.add()
        fleet.until(lambda: bool(fleet.leaders()), CAP_S, "a leader")
        if is_shared:
            fleet.ask([fleet.add() for _ in range(processes)], CAP_S)  # all have loaded
        note("start", start, lambda: all(member.started for member in fleet.members))
        fleet.listen(IDLE_S)
        until = time.monotonic() + IDLE_S
        note("idle", lambda: None, lambda: time.monotonic() > until)

        former = set(listed(server))
        server.restart()
        fleet.listen(0.01)
        fleet.forget()
        note("restart", lambda: None, has_recovered)
        fleet.listen(IDLE_S)
        fleet.forget()
        stays = next(iter(fleet.leaders()), fleet.members[0])
        standbys = [member for member in fleet.members if member is not stays]
        left = size // processes if stays.process.args == shared else 1
        note("stop", stop, lambda: len(listed(server)) == left)
    return rows


def run(results: Results) -> None:
    rows = []
    for size, processes in SHAPES:
        with etcd() as server:
            rows += exercise(server, size, processes, results)
    for row in rows:
        results.round(section="etcd-fleet", row=row)
    columns = ["members in processes: event", "seconds", "server CPU seconds", "leaderships lost"]
    columns += ["writes", "MB in", "MB out"]
    results.table("One election on etcd", columns, rows)
