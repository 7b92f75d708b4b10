"""SIGKILL in the default set-up, with one replica per pod, with and without a sidecar.

Network namespaces would need root. Instead, only the victim and its sidecar have same-host links,
so the survivors prove no exit themselves, and know only what they hear through Redis.
"""

from __future__ import annotations

import contextlib
import json
import math
import pathlib
import signal
import sys
import tempfile
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import TypeVar

from harness import pods
from harness.failover import BENCH, strike
from harness.handover import fill
from harness.member import Cluster, Member
from harness.results import Results, amount, percentile
from harness.server import redis
from harness.silent import RIVAL, SEMAPHORE

sys.path.append(str(BENCH.parent / "tests/support"))
from work_journal import WorkJournal  # type: ignore[import-not-found]

T = TypeVar("T")
KINDS = {"leader": "Leadership", "job": "Job", "lock": "Lock", "feed": "Feed", "key": "Partitions"}
VICTIM, SURVIVORS = "victim", ("second", "third")
SETTLE_S = 5
RIVAL_REFRESH_S = 8


class Site:
    """Three replicas on a Redis of their own. The victim has some keys, and all the other work."""

    def __init__(self, stack: contextlib.ExitStack, has_sidecar: bool) -> None:
        url = stack.enter_context(redis()).url
        folder = stack.enter_context(tempfile.TemporaryDirectory(prefix="interrex-bench-"))
        self._journal = WorkJournal(pathlib.Path(folder, "journal"))
        tick = 1000 * math.ceil(time.time() + 15)  # a job that is added later would never run

        def replica(label: str, links: str) -> list[object]:
            options = json.dumps({"url": url, "label": label, "links": links})
            return ["node", BENCH / "node/pod.js", self._journal.path, options, tick]

        if has_sidecar:
            pods.start_sidecar(stack, "shop", url)
        self._victim = pods.start(stack, *replica(VICTIM, "host"))
        pods.until(lambda: self._workers() == {VICTIM}, "all work to begin")
        for label in SURVIVORS:
            pods.start(stack, *replica(label, "off"))
        pods.until(lambda: self._workers() == {VICTIM, *SURVIVORS}, "the keys to spread")

    def _workers(self) -> set[str | None]:
        return set(self._journal.workers(0).values())

    def kill(self) -> dict[str, float]:
        """Return the milliseconds until the last of the victim's work of each kind has moved."""
        lost = [work for work, label in self._journal.workers(0).items() if label == VICTIM]
        killed_s = time.monotonic()
        self._victim.kill()
        pods.until(lambda: VICTIM not in self._workers(), "the work to move")
        steps = self._journal.steps()
        moved: dict[str, float] = {}
        for work in lost:
            kind = work.partition(":")[0]
            at_s = min(step.at_s for step in steps[work] if step.at_s > killed_s)
            moved[kind] = max(moved.get(kind, 0), 1000 * (at_s - killed_s))
        if moved.keys() != KINDS.keys():
            raise RuntimeError(f"the victim had only this work: {lost}")
        return moved


def _staggered(rounds: int, apart_s: float, trial: Callable[[int], T]) -> list[T]:
    """Trials mostly wait, so they overlap. Their busy moments must not."""
    with ThreadPoolExecutor(rounds) as pool:
        trials = []
        for number in range(rounds):
            trials.append(pool.submit(trial, number))
            time.sleep(apart_s)
        return [it.result() for it in trials]


def _ours(rounds: int, has_sidecar: bool) -> list[dict[str, float]]:
    with contextlib.ExitStack() as stack:
        stacks = [stack.enter_context(contextlib.ExitStack()) for _ in range(rounds)]
        sites = _staggered(rounds, 1.5, lambda number: Site(stacks[number], has_sidecar))
        time.sleep(SETTLE_S)
        return _staggered(rounds, 0.85, lambda number: sites[number].kill())


def _theirs(rounds: int) -> list[float]:
    """Its time depends on the last refresh, so the kills are spread evenly over that interval."""
    with redis() as server:

        def trial(number: int) -> float:
            command = [*SEMAPHORE, server.url, f"crash{number}"]
            with Cluster(lambda: Member(command, {"TIMING": "own"})) as cluster:
                fill(cluster)
                victim = cluster.leaders()[0]
                at_s = victim.leading[0] / 1e9 + RIVAL_REFRESH_S * (number + 0.5) / rounds
                cluster.listen(at_s - time.monotonic())
                return strike(cluster, victim, signal.SIGKILL)

        return _staggered(rounds, 0.5, trial)


def run(quick: bool, results: Results) -> None:
    rounds = 1 if quick else 9
    alone, beside, rival = _ours(rounds, False), _ours(rounds, True), _theirs(rounds)
    results.round(section="crash", alone=alone, beside=beside, rival=rival)
    slow, fast = (
        {kind: percentile([it[kind] for it in trials], 0.5) for kind in KINDS}
        for trials in (alone, beside)
    )
    rows = []
    for kind, name in KINDS.items():
        times = (slow[kind], fast[kind], max(it[kind] for it in beside))
        rows.append([name, *(amount(ms, "ms") for ms in times), f"{fast[kind] / slow[kind]:.2g}"])
    results.table(
        f"From SIGKILL until another pod has the work, with `steady`, {rounds} rounds each",
        ["Work", "No sidecar, median", "Sidecar, median", "Sidecar, worst", "Ratio of medians"],
        rows,
        readme=f"Another pod replaces a killed leader after {amount(slow['leader'], 'ms')}, "
        f"or after {amount(fast['leader'], 'ms')} with the optional sidecar. "
        f"A feed moves after {amount(slow['feed'], 'ms')} without one.",
    )
    for scenario, ms in (
        ("Killed leader, Redis, `steady`", slow["leader"]),
        ("Killed leader, Redis, `steady` and a sidecar", fast["leader"]),
        ("Killed owner of a feed, Redis, `steady`", slow["feed"]),
    ):
        results.compare(scenario, "ms", ms, f"{RIVAL} at its defaults", percentile(rival, 0.5))
