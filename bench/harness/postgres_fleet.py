"""A fleet of one election on PostgreSQL: a mass start, a server restart and a mass stop."""

from __future__ import annotations

import functools
import signal

from harness.failover import BENCH
from harness.fleet import CAP_S, PROCESSES, measure
from harness.member import Cluster, Member
from harness.postgres import Postgres, postgres
from harness.results import Results

ROWS = "SELECT count(*) FROM interrex_ledger, jsonb_each_text(members) AS m"
PRESENT = f"""{ROWS} WHERE right(split_part(m.value, ' ', 2), 16) IN (
    SELECT lpad(to_hex(classid::bigint), 8, '0') || lpad(to_hex(objid::bigint), 8, '0')
    FROM pg_locks WHERE locktype = 'advisory' AND mode = 'ExclusiveLock' AND granted)"""


def exercise(server: Postgres, size: int, results: Results) -> list[list[str]]:
    command = ["node", str(BENCH / "node/fleet.js"), server.url, str(size // PROCESSES)]
    log = results.directory / "members.log"
    with Cluster(functools.partial(Member, command, log=log)) as fleet:

        def has_recovered() -> bool:
            return bool(fleet.leaders()) and server.say(PRESENT) == str(size)

        for _ in range(PROCESSES):
            fleet.add()
        fleet.ask(fleet.members, CAP_S)  # all have loaded
        for member in fleet.members:
            member.process.send_signal(signal.SIGUSR2)
        start = measure(server, fleet, lambda: all(member.started for member in fleet.members))
        sent = sum(traffic.output for traffic in server.traffic().values())
        rows = [["start", *start, f"{sent / 1e6:.1f} MB sent"]]

        fleet.listen(2)
        server.restart()
        for member in fleet.members:
            member.leading.clear()
        rows.append(["restart", *measure(server, fleet, has_recovered), ""])

        for member in fleet.members:
            member.doomed = True
            member.process.terminate()
        stop = measure(server, fleet, lambda: all(member.over for member in fleet.members))
        rows.append(["stop", *stop, f"{server.say(ROWS)} rows left"])
    return [[f"{size} {event}", *values] for event, *values in rows]


def run(results: Results) -> None:
    rows = []
    for size in (100, 1000):
        with postgres() as server:
            rows += exercise(server, size, results)
    for row in rows:
        results.round(section="postgres-fleet", row=row)
    columns = ["members, event", "seconds", "server CPU seconds", "leaderships lost", "note"]
    results.table(f"One election on PostgreSQL, in {PROCESSES} processes", columns, rows)
