"""A feed beside bare BullMQ on a loopback Redis: catching up, a live event, memory and sources."""

from __future__ import annotations

from harness import feed_fleet, feed_sources
from harness.failover import BENCH
from harness.results import Results, text
from harness.server import redis
from harness.turns import contender, in_turns, medians

PROGRAM = ["node", str(BENCH / "node/feeds.js")]
EVENTS_PER_TURN = 20


def _peak_mb(events: int) -> float:
    with redis() as server, contender(*PROGRAM, server.url, "ours") as ask:
        ask("backlog", events)
        return float(ask("peakMb"))


def _row(measure: str, ours: float, baseline: float) -> list[str]:
    return [measure, text(ours), text(baseline), text(ours / baseline)]


def run(quick: bool, results: Results) -> None:
    events = 10_000 if quick else 100_000
    with redis() as server:
        rates = in_turns([*PROGRAM, server.url], ("backlog", events // 5))
    with redis() as server:
        turns = events // 50 // EVENTS_PER_TURN
        delays = in_turns([*PROGRAM, server.url], ("live", EVENTS_PER_TURN), turns, turns // 4)
    small, large = _peak_mb(events), _peak_mb(10 * events)
    results.round(section="feeds", rates=rates, delays=delays, small=small, large=large)
    rows = [
        _row("Events per second, beside addBulk", *medians(rates)),
        _row("Live event until it is queued, ms, beside add", *medians(delays)),
        _row(f"Peak MB at {10 * events:,} events, beside {events:,}", large, small),
    ]
    ours, theirs = medians(rates)
    results.table("Feeds", ["Measure", "Feed", "Baseline", "Ratio"], rows)
    results.overhead("A feed's backlog", "µs/event", 1e6 / ours, "`addBulk`", 1e6 / theirs)
    ours, theirs = medians(delays)
    results.overhead("A feed's live event", "µs", 1e3 * ours, "`add`", 1e3 * theirs)
    feed_sources.run(quick, results)
    feed_fleet.run(quick, results)
