"""What asking costs: nanoseconds per isLeader(), over whole loops, nothing subtracted."""

from __future__ import annotations

import json
import subprocess

from harness.failover import BENCH, COMMANDS
from harness.results import Results, percentile, text

PROGRAMS = {
    "C": ([str(BENCH.parent / "build/bench/call_cost")], 3_000_000),
    "Node.js": (["node", str(BENCH / "node/call_cost.js")], 1_000_000),
    "Python": ([COMMANDS["Python"][0], str(BENCH / "python/call_cost.py")], 1_000_000),
}
REPEATS = 21


def run(quick: bool, results: Results) -> None:
    rows = []
    for language, (program, calls) in PROGRAMS.items():
        command = [*program, str(calls // 10 if quick else calls), str(REPEATS)]
        output = subprocess.run(command, check=True, capture_output=True, text=True).stdout
        medians = {}
        for line in output.splitlines():
            measured = json.loads(line)
            results.round(section="cost", **measured)
            medians[measured["what"].rpartition(", ")[2]] = text(percentile(measured["ns"], 0.5))
        rows.append([language, medians["leading"], medians["following"], medians["the loop alone"]])
    columns = ["Language", "Leader", "Standby", "Empty loop"]
    results.table(f"Nanoseconds per call, median of {REPEATS} loops", columns, rows)
