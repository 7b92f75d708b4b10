"""The cost of having Interrex: three idle replicas of the production program, beside BullMQ alone.

The program is read from that page, so the figures cannot describe another set-up.
"""

from __future__ import annotations

import contextlib
import re
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from typing import NamedTuple

from harness import pods
from harness.environment import ROOT
from harness.member import resident_mb, tcp_connections
from harness.results import Results, percentile, text
from harness.server import redis

PAGE = "docs/start/production-programs.md"
REPLICAS = 3
SETTLE_S = 20  # for the start's requests to end, and its garbage to be collected
MODULE = ("node", "--input-type=module", "--eval")
OURS, SIDECARS, RIVAL = "The production program", "With sidecars", "BullMQ alone"
UNFED = "Without its feed"
IMPORTS = {
    "Interrex": ("interrex", "interrex/bullmq", "interrex/sources", "cron"),
    "BullMQ": ("bullmq", "ioredis"),
}


class Cost(NamedTuple):
    requests: float  # a second, of all pods
    connections: int  # of all pods
    replica_mb: float  # their mean
    sidecar_mb: float


def _with_option(program: str, after: str, option: str) -> str:
    if program.count(after) != 1 or option.partition(":")[0] in program:
        raise ValueError(f"cannot add {option} after {after} in the Node.js program of {PAGE}")
    return program.replace(after, f"{after} {option},")


def _programs() -> tuple[str, str]:
    """Without and with its feed."""
    pattern = r"## Node\.js\n.*?```js\n(.*?)```.*?### A feed in Node\.js\n.*?```diff\n(.*?)```"
    found = re.search(pattern, (ROOT / PAGE).read_text(), re.DOTALL)
    if not found:
        raise ValueError(f"{PAGE} has no Node.js program with a feed")
    program = found[1]
    for hunk in found[2].split("@@\n"):
        old, new = (re.sub(rf"(?m)^[{sign}].*\n|^.", "", hunk) for sign in "+-")
        program = program.replace(old, new)
    return found[1], program


def programs() -> dict[str, str]:
    unfed, apart = (_with_option(it, "new Election({", "links: 'off'") for it in _programs())
    fast = _with_option(apart, "feedQueue(queue, election, {", "takeover: 'fast'")
    return {
        OURS: apart,
        UNFED: unfed,
        SIDECARS: apart,
        "With the feed's `takeover: 'fast'`": fast,
        RIVAL: (ROOT / "bench/node/bullmq_alone.mjs").read_text(),
    }


def _idle(name: str, program: str, window_s: int) -> Cost:
    with redis() as server, contextlib.ExitStack() as stack:
        replicas, sidecars = [], []
        for _ in range(REPLICAS):
            urls = {"INTERREX_URL": server.url, "REDIS_URL": server.url}
            replicas.append(pods.start(stack, *MODULE, program, **urls))
            if name == SIDECARS:
                sidecars.append(pods.start_sidecar(stack, "billing", server.url))
        processes = replicas + sidecars
        server.say("XADD", "orders", "*", "order", 1)
        if name != UNFED:
            pods.until(lambda: server.say("LLEN", "bull:invoices:wait") == ":1", "the first job")
        time.sleep(SETTLE_S)
        requests = len(server.requests(window_s))
        if any(it.poll() is not None for it in processes):
            raise RuntimeError("a replica or a sidecar has ended")
        return Cost(
            requests / window_s,
            sum(tcp_connections(it.pid) for it in processes),
            sum(resident_mb(it.pid) for it in replicas) / REPLICAS,
            sum(resident_mb(it.pid) for it in sidecars) / REPLICAS,
        )


def _import_ms(modules: tuple[str, ...]) -> float:
    imports = "".join(f"await import('{name}');" for name in modules)
    program = f"const at = performance.now(); {imports} console.log(`${{performance.now() - at}}`)"
    return float(subprocess.check_output([*MODULE, program], cwd=ROOT))


def _report_idle(window_s: int, results: Results) -> None:
    setups = programs()
    with ThreadPoolExecutor(len(setups)) as pool:
        found = pool.map(lambda name: _idle(name, setups[name], window_s), setups)
        costs = dict(zip(setups, found, strict=True))
    results.round(section="footprint", costs={name: it._asdict() for name, it in costs.items()})
    rows = []
    for name, (requests, connections, replica_mb, sidecar_mb) in costs.items():
        daily = f"{round(86_400 * requests, -3):,.0f}"
        memory = text(replica_mb) + (f" + {text(sidecar_mb)}" if sidecar_mb else "")
        rows.append([name, text(requests), daily, connections, memory])
    columns = ["Set-up", "Requests/s", "Requests a day", "Connections", "MB per pod"]
    ours, theirs = costs[OURS], costs[RIVAL]
    readme = (
        f"Three idle replicas with a job and a feed send Redis {ours.requests:.1f} requests "
        "a second."
    )
    results.table(f"Three idle replicas, over {window_s} s", columns, rows, readme)
    scenario = "Three idle replicas of the production program"
    results.overhead(scenario, "requests/s", ours.requests, RIVAL, theirs.requests)
    results.overhead("One such replica's memory", "MB", ours.replica_mb, RIVAL, theirs.replica_mb)


def _report_imports(rounds: int, results: Results) -> None:
    times = [{name: _import_ms(it) for name, it in IMPORTS.items()} for _ in range(rounds)]
    results.round(section="footprint", import_ms=times)
    ms = {name: percentile([it[name] for it in times], 0.5) for name in IMPORTS}
    results.table(
        f"Import time in a new process, median of {rounds}",
        ["Modules", "ms", "Ratio"],
        [
            [", ".join(f"`{it}`" for it in modules), text(ms[name]), text(ms[name] / ms["BullMQ"])]
            for name, modules in IMPORTS.items()
        ],
    )


def run(quick: bool, results: Results) -> None:
    _report_idle(10 if quick else 60, results)
    _report_imports(1 if quick else 11, results)
