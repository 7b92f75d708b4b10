"""A feed beside bare BullMQ on a loopback Redis: catching up, a live event, memory and sources."""

from __future__ import annotations

import json
import subprocess
from typing import Any

from harness import feed_fleet, feed_sources
from harness.failover import BENCH
from harness.results import Results, percentile, text
from harness.server import redis


def _ask(*words: object) -> Any:
    command = ["node", str(BENCH / "node/feeds.js"), *map(str, words)]
    return json.loads(subprocess.check_output(command))


def _row(measure: str, ours: float, baseline: float) -> list[str]:
    return [measure, text(ours), text(baseline), text(ours / baseline)]


def _medians(samples: dict[str, list[float]]) -> tuple[float, float]:
    return percentile(samples["feed"], 0.5), percentile(samples["bare"], 0.5)


def run(quick: bool, results: Results) -> None:
    events = 10_000 if quick else 100_000
    with redis() as server:
        rates = _ask("backlog", server.url, events // 5)
        delays = _ask("live", server.url, events // 50)
        small, large = (_ask("memory", server.url, n) / 1024 for n in (events, 10 * events))
    results.round(section="feeds", rates=rates, delays=delays, small=small, large=large)
    rows = [
        _row("Events per second, beside addBulk", *_medians(rates)),
        _row("Live event until it is queued, ms, beside add", *_medians(delays)),
        _row(f"Peak MB at {10 * events:,} events, beside {events:,}", large, small),
    ]
    results.table("Feeds", ["Measure", "Feed", "Baseline", "Ratio"], rows)
    ours, theirs = _medians(rates)
    results.compare("A feed's backlog", "µs/event", 1e6 / ours, "`addBulk`", 1e6 / theirs, True)
    ours, theirs = _medians(delays)
    results.compare("A feed's live event", "µs", 1e3 * ours, "`add`", 1e3 * theirs)
    feed_sources.run(quick, results)
    feed_fleet.run(quick, results)
