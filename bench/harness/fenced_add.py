"""An add through a fenced view beside a plain one, one at a time, on loopback servers."""

from __future__ import annotations

import sys

import psycopg

from harness.failover import BENCH
from harness.postgres import postgres
from harness.results import Results, text
from harness.server import redis
from harness.turns import in_turns, medians
from interrex.fence import sql

PROGRAMS = {
    "Node.js": ["node", str(BENCH / "node/fenced_add.js")],
    "Python": [sys.executable, str(BENCH / "python/fenced_add.py")],
}
ADDS_PER_TURN = 50


def run(quick: bool, results: Results) -> None:
    turns, rows = 10 if quick else 40, []
    for language, program in PROGRAMS.items():
        # A wait for the disk would hide the fence's cost.
        with redis() as server, postgres("--no-fsync") as database:
            with psycopg.connect(database.url, autocommit=True) as connection:
                connection.execute(f"SET search_path = public; {sql.postgres}".encode())
            for store, url in {"Redis": server.url, "PostgreSQL": database.url}.items():
                samples = in_turns([*program, url], ("add", ADDS_PER_TURN), turns, turns // 2)
                results.round(section="fenced-add", language=language, store=store, **samples)
                ours, theirs = medians(samples)
                rows.append([f"{language}, {store}", text(ours), text(theirs), text(ours / theirs)])
    results.table("Fenced adds", ["Median, ms", "Fenced", "Plain", "Ratio"], rows)
