"""A leader that falls silent: SIGSTOP to the next leader, beside redis-semaphore at equal settings.

The rounds mostly wait, so all backends run at once, with several elections each. Every election has
three live Node.js processes. A victim stays frozen until its election ends, and a new process
replaces it.
"""

from __future__ import annotations

import contextlib
import functools
import pathlib
import random
import signal
from concurrent.futures import Future, ThreadPoolExecutor

from harness.failover import BENCH, CAP_S, COMMANDS, MEMBERS, PHASE_S, place, strike
from harness.member import Cluster, Member
from harness.results import Results, percentile, text

RIVAL = "`redis-semaphore`"
POLLING = f"{RIVAL}, polling every 10 ms"
SEMAPHORE = ["node", str(BENCH / "peers/redis-semaphore/member.js")]
CASES = {
    RIVAL: "redis",
    "Redis": "redis",
    "PostgreSQL": "postgres",
    "`redis+quorum://`": "redis+quorum",
}
ELECTIONS = 2  # of each case at once
VICTIMS = 8  # of one election: they keep their memory
SETTLE_S = 0.5  # for a new member to connect


def lose(cluster: Cluster) -> float:
    """Freezes the leader for good and replaces it. Returns the failover time in milliseconds."""
    cluster.listen(SETTLE_S + random.uniform(0, PHASE_S))
    cluster.until(lambda: len(cluster.leaders()) == 1, CAP_S, "one leader")
    victim = cluster.leaders()[0]
    took_ms = strike(cluster, victim, signal.SIGSTOP)
    victim.leading.clear()
    victim.is_lost = True
    member = cluster.add()
    cluster.until(lambda: member.started, CAP_S, "a new member to start")
    return took_ms


def rounds(command: list[str], elections: int, victims: int, log: pathlib.Path) -> list[float]:
    """The failover times of successive elections."""
    times = []
    for number in range(elections):
        named = [*command[:-1], f"{command[-1]}-{number}"]
        with Cluster(functools.partial(Member, named, log=log)) as cluster:
            for _ in range(MEMBERS):
                cluster.add()
            cluster.until(lambda: all(it.started for it in cluster.members), 4 * CAP_S, "all")
            times += [lose(cluster) for _ in range(victims)]
    return times


def run(quick: bool, results: Results) -> None:
    log = results.directory / "members.log"
    sizes = (1, 3) if quick else (6, VICTIMS)
    started: dict[str, list[Future[list[float]]]] = {case: [] for case in CASES}
    with contextlib.ExitStack() as stack, ThreadPoolExecutor(len(CASES) * ELECTIONS) as pool:
        for case, medium in CASES.items():
            program = SEMAPHORE if case == RIVAL else COMMANDS["Node"]
            url = stack.enter_context(place(medium))[0]
            for number in range(ELECTIONS):
                command = [*program, url, f"silent{number}"]
                started[case].append(pool.submit(rounds, command, *sizes, log))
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
    scenario = "Frozen leader, Redis, `fast`"
    results.compare(scenario, "ms", medians["Redis"], POLLING, medians[RIVAL])
