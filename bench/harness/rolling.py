"""Rolling restarts of three peers without saved state, each gated on the caught-up signal.

A roll follows a StatefulSet: highest ordinal first, SIGTERM, and the next peer as soon as the
replacement has caught up. The leader publishes before each roll, and every peer must have that
value after it. The time without a leader runs from a leader's stop() to the next `elected`, on the
monotonic clock that all processes share.
"""

from __future__ import annotations

import os
import signal
import tempfile
from concurrent.futures import ThreadPoolExecutor
from itertools import pairwise
from urllib.parse import quote

from harness.failover import BENCH
from harness.member import Cluster, Member
from harness.results import Results, percentile, text
from harness.server import free_port

LIMIT_S = 30
TARGET_MS = 100


class Peer(Member):
    """bench/node/rolling.js, which writes three more kinds of line."""

    def __init__(self, url: str, takeover: str, spans: list[list[int]]) -> None:
        super().__init__(["node", str(BENCH / "node/rolling.js"), url, takeover])
        self.is_caught_up = False
        self.value = 0
        self._spans = spans
        self._span: list[int] = []

    def _take(self, words: list[str]) -> None:
        match words:
            case ["caught-up"]:
                self.is_caught_up = True
            case ["value", value]:
                self.value = int(value)
            case ["leader", at, _]:
                self._span = [int(at)]
                self._spans.append(self._span)
            case ["stopping" | "defeated", at, *_] if len(self._span) == 1:
                self._span.append(int(at))
        super()._take(words)

    def publish(self, value: int) -> None:
        assert self.process.stdin
        self.process.stdin.write(f"{value}\n".encode())
        self.process.stdin.flush()


def leaderless_ms(spans: list[list[int]]) -> float:
    """The sum of the gaps between these leaderships, of which only the last is still open."""
    ordered = sorted(spans)
    return sum(max(0, b[0] - a[-1]) for a, b in pairwise(ordered)) / 1e6


def measure(rolls: int, takeover: str, results: Results) -> list[object]:
    addresses = [f"127.0.0.1:{free_port()}" for _ in range(3)]
    state = quote(tempfile.mkdtemp(dir=results.directory.resolve()))
    spans: list[list[int]] = []
    peers: dict[int, Peer] = {}
    order = iter([0, 1, 2, *[2, 1, 0] * rolls])

    def start() -> Peer:
        ordinal = next(order)
        url = f"peers://{','.join(addresses)}?self={addresses[ordinal]}&dir={state}"
        peers[ordinal] = Peer(url, takeover, spans)
        return peers[ordinal]

    with Cluster(start) as cluster:

        def settle() -> None:
            def is_settled() -> bool:
                return len(cluster.leaders()) == 1 and all(p.is_caught_up for p in peers.values())

            cluster.until(is_settled, LIMIT_S, "a leader, and three peers that have caught up")

        def roll(number: int) -> tuple[float, bool]:
            leader = next(peer for peer in peers.values() if peer.leading)
            leader.publish(number)
            cluster.until(lambda: leader.value == number, LIMIT_S, "a publish")
            del spans[:-1]
            for ordinal in (2, 1, 0):
                old = peers[ordinal]
                old.doomed = True
                old.process.send_signal(signal.SIGTERM)
                cluster.until(lambda: peers[ordinal].over, LIMIT_S, "a stop")  # noqa: B023
                cluster.remove(old)
                cluster.add()
                settle()
            return leaderless_ms(spans), any(peer.value != number for peer in peers.values())

        for _ in addresses:
            cluster.add()
        settle()
        times, lost = [], 0
        for number in range(1, rolls + 1):
            ms, is_lost = roll(number)
            results.round(section="rolling", takeover=takeover, ms=ms, lost=is_lost)
            times.append(ms)
            lost += is_lost
    slow = sum(ms >= TARGET_MS for ms in times)
    return [takeover, rolls, lost, slow, *(text(percentile(times, s)) for s in (0.5, 0.9, 1))]


def run(quick: bool, results: Results) -> None:
    rolls = int(os.environ.get("BENCH_ROLLS", 5 if quick else 100))
    with ThreadPoolExecutor() as pool:  # they mostly wait
        rows = list(pool.map(lambda takeover: measure(rolls, takeover, results), ("fast", "safe")))
    columns = ["takeover", "rolls", "lost the value", f"{TARGET_MS} ms or more"]
    heading = "Rolling restarts of three peers: time without a leader per roll, ms"
    results.table(heading, [*columns, "median", "p90", "max"], rows)
