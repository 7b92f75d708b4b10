"""What an application's own route pays once its process has run a job."""

from __future__ import annotations

import contextlib
import http.client
import subprocess

from harness.environment import ROOT
from harness.results import Results, percentile, text

AWAITS = (10, 100)
WARM_UP, BATCH = 6000, 300  # requests


def _connect(stack: contextlib.ExitStack, variant: str) -> http.client.HTTPConnection:
    command = ["node", str(ROOT / "bench/node/route.js"), variant]
    server = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    stack.enter_context(server)
    assert server.stdout is not None
    connection = http.client.HTTPConnection("127.0.0.1", int(server.stdout.readline()))
    return stack.enter_context(contextlib.closing(connection))


def _get(connection: http.client.HTTPConnection, path: str) -> bytes:
    connection.request("GET", path)
    return connection.getresponse().read()


def _cpu_us(connection: http.client.HTTPConnection, awaits: int, requests: int) -> float:
    connection.close()  # the server may have ended it during the other's turn
    before = int(_get(connection, "/cpu"))
    for _ in range(requests):
        _get(connection, f"/{awaits}")
    return (int(_get(connection, "/cpu")) - before) / requests


def run(quick: bool, results: Results) -> None:
    rows = []
    with contextlib.ExitStack() as stack:
        servers = [_connect(stack, variant) for variant in ("job", "plain")]
        for server in servers:
            _cpu_us(server, AWAITS[0], BATCH if quick else WARM_UP)
        for awaits in AWAITS:
            turns = range(2 if quick else 25)
            rounds = [[_cpu_us(it, awaits, BATCH) for it in servers] for _ in turns]
            name = f"{awaits} awaits"
            results.round(section="application", name=name, us=rounds)
            ours, plain = (percentile(it, 0.5) for it in zip(*rounds, strict=True))
            rows.append([name, text(ours), text(plain), text(ours / plain)])
            if awaits == AWAITS[0]:
                results.overhead(f"A route with {name}", "µs", ours, "without Interrex", plain)
    columns = ["Route", "After a job, µs", "Without Interrex, µs", "Ratio"]
    results.table("CPU time per request", columns, rows)
