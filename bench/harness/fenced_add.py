"""Adds of six shapes through a fenced view, beside the plain queue, on loopback servers."""

from __future__ import annotations

import sys
from dataclasses import asdict, dataclass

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


@dataclass(frozen=True)
class Shape:
    """One turn. Each step is timed."""

    steps: int
    at_once: int = 1
    bulk: int = 0  # jobs in a call of addBulk; 0 calls add
    size: int = 0  # of a job's text
    is_new_view: bool = False


SHAPES = {
    "one at a time": Shape(100),
    "200 at once": Shape(3, at_once=200),
    "bulks of 10": Shape(30, bulk=10),
    "bulks of 1,000": Shape(1, bulk=1000),
    "jobs of 100 kB": Shape(15, size=100_000),
    "a view for each add": Shape(100, is_new_view=True),
}


def run(quick: bool, results: Results) -> None:
    turns, rows = 5 if quick else 20, []
    for language, program in PROGRAMS.items():
        # A wait for the disk would hide the fence's cost.
        with redis() as server, postgres("--no-fsync") as database:
            with psycopg.connect(database.url, autocommit=True) as connection:
                connection.execute(f"SET search_path = public; {sql.postgres}".encode())
            for store, url in {"Redis": server.url, "PostgreSQL": database.url}.items():
                for name, shape in SHAPES.items():
                    samples = in_turns([*program, url], ("add", asdict(shape)), turns, turns // 2)
                    where = {"language": language, "store": store, "shape": name}
                    results.round(section="fenced-add", **where, **samples)
                    ours, theirs = medians(samples)
                    figures = map(text, (ours, theirs, ours / theirs))
                    rows.append([f"{language}, {store}, {name}", *figures])
                    if shape == SHAPES["one at a time"]:
                        scenario = f"A fenced add, {language}, {store}"
                        results.overhead(scenario, "µs", 1e3 * ours, "`add`", 1e3 * theirs)
    results.table("Fenced adds", ["Median, ms", "Fenced", "Plain", "Ratio"], rows)
