"""Catching up from each source beside a bare loop, and from a large outbox beside an empty one."""

from __future__ import annotations

import sys
import uuid
from collections import defaultdict
from collections.abc import Callable
from typing import Any

import psycopg

from harness.failover import BENCH
from harness.postgres import postgres
from harness.results import Results, percentile, text
from harness.server import Redis, redis
from harness.turns import contender
from interrex.sources import outbox_schema

PROGRAMS = {
    "Node.js": ["node", str(BENCH / "node/feed_sources.js")],
    "Python": [sys.executable, str(BENCH / "python/feed_sources.py")],
}
TABLES = {
    "stream": None,
    "bare stream": None,
    "outbox": "small",
    "bare outbox": "small",
    "large outbox": "large",
}
SELECT = "SELECT id, type, payload FROM small WHERE id > %s ORDER BY id LIMIT 500"
ROWS = "'order', jsonb_build_object('n', n, 'customer', 'customer-' || n)"
ROWS += " FROM generate_series(1, %s) n"


class Backlogs:
    def __init__(self, server: Redis, database: Any, events: int, delivered: int) -> None:
        self.server, self.database, self.events = server, database, events
        for n in range(1, events + 1):
            self.last_id = server.say(
                "XADD", "orders", "*", "n", n, "customer", f"customer-{n}"
            ).strip()
        server.say("SELECT", 1)  # the queue's database
        database.execute(outbox_schema("large"))
        columns = "feed_number, feed_batch, feed_previous, type, payload"
        database.execute(f"INSERT INTO large ({columns}) SELECT n, 1, 1, {ROWS}", [delivered])
        database.execute("VACUUM ANALYZE large")
        database.execute("CHECKPOINT")

    def _prepare(self, table: str | None) -> dict[str, str]:
        """Return the first position, and how the last one begins."""
        if table is None:
            return {"after": "0", "end": f"{self.last_id}/"}
        self.database.execute("DROP TABLE IF EXISTS small")
        self.database.execute(outbox_schema("small"))
        (last,) = self.database.execute(
            f"SELECT coalesce(max(feed_number), 0) FROM {table}"
        ).fetchone()
        self.database.execute(f"INSERT INTO {table} (type, payload) SELECT {ROWS}", [self.events])
        return {"after": str(last), "end": f"{last + self.events}:", "select": SELECT}

    def rate(self, ask: Callable[..., Any], kind: str) -> float:
        self.server.say("FLUSHDB")
        task = {"name": uuid.uuid4().hex, "table": TABLES[kind]}
        seconds = float(ask("catchUp", task | self._prepare(TABLES[kind])))
        if self.server.say("LLEN", "bull:events:wait") != f":{self.events}":
            raise RuntimeError(f"the {kind} gave another number of jobs")
        return self.events / seconds


def run(quick: bool, results: Results) -> None:
    events, delivered, rounds = (2000, 50_000, 1) if quick else (20_000, 1_000_000, 5)
    sources, sizes = [], []
    with (
        redis() as server,
        postgres() as store,
        psycopg.connect(store.url, autocommit=True) as database,
    ):
        backlogs = Backlogs(server, database, events, delivered)
        for language, program in PROGRAMS.items():
            rates = defaultdict(list)
            command = [*program, server.url, store.url]
            with contender(*command, "ours") as feed, contender(*command, "theirs") as loop:
                for kind in [*TABLES] * (rounds + 1):  # the first round warms up
                    rates[kind].append(backlogs.rate(loop if "bare" in kind else feed, kind))
            results.round(section="feeds", language=language, rates=rates)
            median = {kind: percentile(samples[1:], 0.5) for kind, samples in rates.items()}
            for kind in ("stream", "outbox"):
                ours, bare = median[kind], median[f"bare {kind}"]
                sources.append([f"{language}, {kind}", *map(text, (ours, bare, ours / bare))])
            large, small = events / median["large outbox"], events / median["outbox"]
            sizes.append([language, *map(text, (large, small, large / small))])
    results.table(
        "Catching up, in events per second", ["Source", "Feed", "Bare loop", "Ratio"], sources
    )
    results.table(
        f"Seconds for {events:,} new rows of an outbox",
        ["Language", f"After {delivered:,} delivered rows", "After none", "Ratio"],
        sizes,
    )
