"""Many feeds on three instances through a rolling deploy, without same-host links."""

from __future__ import annotations

import contextlib
import json
import subprocess
import threading
import time
from collections import defaultdict
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from redis import Redis

from harness.failover import BENCH
from harness.results import Results, percentile
from harness.server import redis

EVENT_EVERY_S = 0.5
SETTLE_S = 3


def _write(client: Any, feeds: int, done: threading.Event) -> dict[str, list[str]]:
    written = defaultdict(list)
    while not done.wait(EVENT_EVERY_S):
        commands = client.pipeline(transaction=False)
        for n in range(feeds):
            commands.xadd(f"orders-{n}", {"n": n})
        for n, entry in enumerate(commands.execute()):
            written[f"orders-{n}"].append(entry)
    return written


def _delays(client: Any, written: dict[str, list[str]]) -> list[float]:
    """Return each event's milliseconds until its job was made. Each must have one, in order."""
    added, delays = defaultdict(list), []
    for job in reversed(client.lrange("bull:events:wait", 0, -1)):
        key, data, at = client.hmget(f"bull:events:{job}", "name", "data", "timestamp")
        added[key].append(entry := json.loads(data))
        delays.append(float(at) - int(entry.partition("-")[0]))
    if added != written:
        raise RuntimeError("a feed lost, repeated or reordered an event")
    return delays


def _stop(instance: subprocess.Popen[bytes]) -> list[float]:
    """Return the milliseconds that it took, its warnings and its peak kilobytes."""
    begun = time.monotonic()
    output, _ = instance.communicate(timeout=60)
    return [1000 * (time.monotonic() - begun), *map(float, output.split())]


def _deploy(feeds: int, profile: str) -> dict[str, float]:
    done = threading.Event()
    with redis() as server, ThreadPoolExecutor() as threads, contextlib.ExitStack() as stack:
        client = stack.enter_context(Redis.from_url(server.url, decode_responses=True))
        stack.callback(done.set)

        def launch() -> subprocess.Popen[bytes]:
            command = ["node", str(BENCH / "node/feed_fleet.js"), server.url, str(feeds), profile]
            instance = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
            stack.callback(stack.enter_context(instance).kill)
            assert instance.stdout
            instance.stdout.readline()
            time.sleep(SETTLE_S)
            return instance

        instances = [launch() for _ in range(3)]
        writer = threads.submit(_write, client, feeds, done)
        stops = []
        for _ in range(3):
            instances.append(launch())
            stops.append(_stop(instances.pop(0)))
        time.sleep(SETTLE_S)
        done.set()
        total = sum(map(len, writer.result().values()))
        server.until(lambda said: int(said[1:]) >= total, "LLEN", "bull:events:wait")
        connections = int(server.info()[0]["connected_clients"]) - 2  # without the harness's
        stops += map(_stop, instances)
        delays = _delays(client, writer.result())
    times, warnings, peaks = zip(*stops, strict=True)
    return {
        "Events, each with one job and in order": total,
        "Median delay until an event is read, ms": percentile(delays, 0.5),
        "Longest delay, ms": max(delays),
        "Slowest shutdown, ms": max(times),
        "Warnings and errors": sum(warnings),
        "Connections to Redis": connections,
        "Peak MB of an instance": max(peaks) / 1024,
    }


def run(quick: bool, results: Results) -> None:
    feeds = 30 if quick else 300
    fast, steady = _deploy(feeds, "fast"), _deploy(feeds, "steady")
    results.round(section="feeds", feeds=feeds, fast=fast, steady=steady)
    results.table(
        f"{feeds} feeds on three instances through a rolling deploy",
        ["Measure", "Profile `fast`", "Profile `steady`"],
        [[measure, f"{value:.0f}", f"{steady[measure]:.0f}"] for measure, value in fast.items()],
    )
