"""A feed beside bare BullMQ on a loopback PostgreSQL: backlogs and a live event."""

from __future__ import annotations

import sys

from harness.failover import BENCH
from harness.postgres import postgres
from harness.results import Results, text
from harness.turns import in_turns, medians

PROGRAMS = {
    "Node.js": ["node", str(BENCH / "node/postgres_feed.js")],
    "Python": [sys.executable, str(BENCH / "python/postgres_feed.py")],
}
# A backlog has its events, their size, and the size of BullMQ's bulks.
TASKS = {
    "a small event of a backlog, beside addBulk": ("backlog", 10_000, 0, 1000),
    "an event of 100 kB, beside addBulk": ("backlog", 200, 100_000, 10),
    "a live event, beside add": ("live", 50),
}


def run(quick: bool, results: Results) -> None:
    rows = []
    for language, program in PROGRAMS.items():
        for name, task in TASKS.items():
            with postgres("--no-fsync") as database:
                samples = in_turns([*program, database.url], task, 3 if quick else 7)
            results.round(section="postgres-feeds", language=language, task=name, **samples)
            ours, theirs = medians(samples)
            rows.append([f"{language}, {name}", *map(text, (ours, theirs, ours / theirs))])
    results.table("Feeds on PostgreSQL", ["Median, µs", "Feed", "BullMQ", "Ratio"], rows)
