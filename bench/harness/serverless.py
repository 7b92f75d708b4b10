"""Elections without a server: fail-over beside etcd's raft, a packet's cost, a publish's latency.

Each round of a fail-over has fresh processes. The cases mostly wait, so they run side by side.
"""

from __future__ import annotations

import itertools
import json
import random
import re
import signal
import subprocess
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from typing import NamedTuple

from harness.failover import BENCH, COMMANDS, strike
from harness.member import Cluster, Member, TimedOut
from harness.results import NEVER, Results, percentile, text
from harness.server import free_port

ROOT = BENCH.parent
HEARTBEAT_MS = {"default": 300, "swift": 50}
COLUMNS = ["", "rounds", "min", "median", "p90", "max"]


class Case(NamedTuple):
    sent: signal.Signals
    profile: str
    size: int
    subject: str


def spread(results: Results, case: str, times: list[float]) -> list[object]:
    for ms in times:
        results.round(section="serverless", case=case, ms=ms)
    return [case, len(times), *(text(percentile(times, share)) for share in (0, 0.5, 0.9, 1))]


def command(case: Case, own: str, peers: list[str]) -> list[str]:
    if case.subject == "peers://":
        return [*COMMANDS["C"], f"peers://{','.join(peers)}?self={own}", "bench"]
    program = ROOT / ".toolchain/bin/etcd-raft-member"
    return [str(program), str(HEARTBEAT_MS[case.profile]), own, *peers]


def one_round(number: int, case: Case) -> float:
    port = free_port()
    peers = [f"127.2.{number}.{i + 1}:{port}" for i in range(case.size)]
    commands = (command(case, own, peers) for own in peers)
    with Cluster(lambda: Member(next(commands), {"PROFILE": case.profile})) as cluster:
        for _ in peers:
            cluster.add()
        try:
            cluster.until(lambda: bool(cluster.leaders()), 20, "a first leader")
            cluster.listen(random.uniform(1.5, 3))
            cluster.until(lambda: len(cluster.leaders()) == 1, 20, "a leader to strike")
        except TimedOut:
            return NEVER
        return strike(cluster, cluster.leaders()[0], case.sent, 20)


def failover(rounds: int, results: Results) -> None:
    kinds = ((signal.SIGKILL, signal.SIGSTOP), HEARTBEAT_MS, (3, 5, 7), ("peers://", "etcd raft"))
    cases = [Case(*values) for values in itertools.product(*kinds)]

    def row(case: Case) -> list[object]:
        name = f"{case.sent.name}, {case.profile}, {case.size} of {case.subject}"
        return spread(results, name, [one_round(cases.index(case), case) for _ in range(rounds)])

    # What takes milliseconds is measured in less company.
    brief = [case for case in cases if case.sent == signal.SIGKILL and case.subject == "peers://"]
    with ThreadPoolExecutor(len(cases)) as pool:
        rows = list(pool.map(row, brief))
        rows += pool.map(row, [case for case in cases if case not in brief])
    results.table("Without a server: signal to the next leader, ms", COLUMNS, rows)


def beside_raft(quick: bool, results: Results) -> None:
    """Three peers at the default profile. Each case has several elections, all at once."""
    rounds, lanes = (2, 2) if quick else (17, 6)
    subjects = {"peers://": "`peers://`", "etcd raft": "etcd's Raft"}
    scenarios = {signal.SIGKILL: "Killed leader", signal.SIGSTOP: "Frozen leader"}
    cases = [Case(sent, "default", 3, subject) for sent in scenarios for subject in subjects]

    def lane(number: int) -> list[float]:
        time.sleep(random.uniform(0, 3))  # so that the lanes do not start processes together
        return [one_round(number, cases[number // lanes]) for _ in range(rounds)]

    times: dict[Case, list[float]] = {case: [] for case in cases}
    with ThreadPoolExecutor(len(cases) * lanes) as pool:
        for number, part in enumerate(pool.map(lane, range(len(cases) * lanes))):
            times[cases[number // lanes]] += part
    rows = []
    for case, values in times.items():
        name = f"{case.sent.name}, {subjects[case.subject]}"
        for ms in values:
            results.round(section="raft", case=name, ms=ms)
        rows.append([name, *(text(percentile(values, share)) for share in (0.5, 0.99))])
    heading = f"Milliseconds to the next leader, {rounds * lanes} rounds each"
    results.table(heading, ["Signal, elector", "Median", "p99"], rows)
    for sent, scenario in scenarios.items():
        ours, theirs = (percentile(times[case], 0.5) for case in cases if case.sent == sent)
        name = f"{scenario}, `peers://` with `takeover: 'fast'`"
        results.compare(name, "ms", ours, subjects["etcd raft"], theirs)


def packet_cost(results: Results) -> None:
    program, count = ROOT / "build/bench/packet_cost", 10_000
    callgrind = ["valgrind", "--tool=callgrind", "--callgrind-out-file=/dev/null"]
    callgrind += ["--toggle-collect=irx__desk_take", "--toggle-collect=irx__packet_read"]
    rows = []
    for case, secret in (("without a secret", ""), ("with a secret", "sesame")):
        ns = int(subprocess.check_output([program, str(10 * count), secret]))
        said = subprocess.check_output(
            [*callgrind, program, str(count), secret], stderr=subprocess.STDOUT, text=True
        )
        instructions = int(re.findall(r"Collected : (\d+)", said)[0]) // count
        results.round(section="serverless", case=case, ns=ns, instructions=instructions)
        rows.append([case, ns, instructions])
    results.table("A voter reads, applies and answers a renewal", ["", "ns", "instructions"], rows)


def from_node(heading: str, results: Results, program: str, *arguments: str) -> None:
    said = subprocess.check_output(["node", BENCH / "node" / program, *arguments], timeout=300)
    rows = [spread(results, case, times) for case, times in json.loads(said).items()]
    results.table(heading, COLUMNS, rows)


def run(quick: bool, results: Results) -> None:
    packet_cost(results)
    with tempfile.TemporaryDirectory(dir=results.directory) as directory:
        peers = ",".join(f"127.0.0.{i}:{free_port()}" for i in (1, 2, 3))
        from_node(
            "Publishing among three peers, ms", results, "publish.js", "300", directory, peers
        )
    heading = "compat/raftq, four nodes, election time 100 to 200 ms: to a leader, ms"
    from_node(heading, results, "raftq.js", "5" if quick else "40")
    failover(2 if quick else 15, results)
