"""A leader that falls silent: SIGSTOP to the next leader, beside redis-semaphore at equal settings.

The rounds mostly wait, so all backends run at once, with several elections each. Every election has
three Node.js processes, and the stopped one is resumed for the next round.
"""

from __future__ import annotations

import contextlib
import os
import pathlib
import random
import signal
from concurrent.futures import Future, ThreadPoolExecutor

from harness.failover import BENCH, CAP_S, COMMANDS, PHASE_S, place, strike
from harness.member import Cluster, Member
from harness.results import Results, percentile, text

RIVAL = "`redis-semaphore`"
SEMAPHORE = ["node", str(BENCH / "peers/redis-semaphore/member.js")]
CASES = {
    RIVAL: "redis",
    "Redis": "redis",
    "PostgreSQL": "postgres",
    "`redis+quorum://`": "redis+quorum",
}
ELECTIONS = 3
SETTLE_S = 0.5  # for a new or resumed member to connect


def rounds(commands: list[list[str]], count: int, log: pathlib.Path) -> list[float]:
    """The failover times of one election, in milliseconds."""
    waiting = commands.copy()
    times = []
    with Cluster(lambda: Member(waiting.pop(), log=log)) as cluster:
        for _ in commands:
            cluster.add()
        cluster.until(lambda: all(it.started for it in cluster.members), 4 * CAP_S, "all to start")
        for _ in range(count):
            cluster.until(lambda: len(cluster.leaders()) == 1, CAP_S, "one leader")
            cluster.listen(SETTLE_S + random.uniform(0, PHASE_S))
            cluster.until(lambda: len(cluster.leaders()) == 1, CAP_S, "one leader")
            victim = cluster.leaders()[0]
            times.append(strike(cluster, victim, signal.SIGSTOP))
            os.kill(victim.pid, signal.SIGCONT)
    return times


def run(quick: bool, results: Results) -> None:
    log = results.directory / "members.log"
    started: dict[str, list[Future[list[float]]]] = {case: [] for case in CASES}
    with contextlib.ExitStack() as stack, ThreadPoolExecutor(len(CASES) * ELECTIONS) as pool:
        for case, medium in CASES.items():
            program = SEMAPHORE if case == RIVAL else COMMANDS["Node"]
            urls = stack.enter_context(place(medium))
            for number in range(ELECTIONS):
                commands = [[*program, url, f"silent{number}"] for url in urls]
                started[case].append(pool.submit(rounds, commands, 3 if quick else 34, log))
    times = {case: [ms for it in started[case] for ms in it.result()] for case in CASES}
    medians = {case: percentile(values, 0.5) for case, values in times.items()}
    rows = []
    for case, values in times.items():
        for ms in values:
            results.round(section="silent", case=case, ms=ms)
        shown = (medians[case], percentile(values, 0.99), medians[case] / medians[RIVAL])
        rows.append([case, *map(text, shown)])
    heading = f"Milliseconds from SIGSTOP to the next leader, {len(times[RIVAL])} rounds each"
    results.table(heading, ["Elector", "Median", "p99", "Ratio of medians"], rows)
    results.compare("Frozen leader, Redis", "ms", medians["Redis"], RIVAL, medians[RIVAL], True)
