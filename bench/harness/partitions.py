"""A group of Node.js processes on Redis: its idle cost, and how fast it rebalances.

Processes start one at a time. The first owns every partition, which is the worst case for memory.
A change has taken until the last handler that it caused has started, on the monotonic clock that
all processes share. A newcomer's time runs from just before it creates its group. Frozen members
stay frozen.
"""

from __future__ import annotations

import signal
import time
from collections.abc import Callable
from dataclasses import dataclass

from harness.failover import BENCH
from harness.member import Cluster, Member, TimedOut, cpu_seconds, resident_mb
from harness.results import NEVER, Results, percentile, text
from harness.server import Redis, redis

LIMIT_S = 20
CALM_S = 0.7  # two heartbeats, in which the cards catch up and a late move would show


@dataclass(frozen=True)
class Size:
    partitions: int
    processes: int
    idle_s: float
    kills: int = 0
    freezes: tuple[int, ...] = ()  # how many members are lost together, in each round

    def __str__(self) -> str:
        return f"{self.partitions:,} over {self.processes}"


# The last two change one number at a time, which tells a sum from a product.
SIZES: tuple[Size, ...] = (Size(1024, 16, 8, 5, (1, 4, 8) * 2), Size(102, 2, 4, 3, (1,)))
SIZES += (Size(102, 16, 4), Size(1024, 2, 4))
QUICK = (Size(1024, 16, 4, 2, (1, 8)), Size(102, 2, 2, 1))


class Owner(Member):
    """bench/node/partitions.js."""

    def __init__(self, url: str, partitions: int) -> None:
        super().__init__(["node", str(BENCH / "node/partitions.js"), url, str(partitions)])
        self.starting_ns = 0
        self.assignments = 0

    def _take(self, words: list[str]) -> None:
        if words[0] == "starting":
            self.starting_ns = int(words[1])
        else:
            self.assignments += words[0] == "leader"
            super()._take(words)


@dataclass(frozen=True)
class Change:
    ms: float
    moved: int
    least: int


class Group:
    def __init__(self, server: Redis, size: Size) -> None:
        self.server, self.size = server, size
        self.cluster = Cluster(lambda: Owner(server.url, size.partitions))

    @property
    def owners(self) -> list[Owner]:
        return [it for it in self.cluster.members if isinstance(it, Owner) and not it.doomed]

    def is_balanced(self) -> bool:
        counts = [len(it.leading) for it in self.owners]
        if sum(counts) != self.size.partitions or max(counts) - min(counts) > 1:
            return False
        return len({p for it in self.owners for p in it.leading}) == self.size.partitions

    def start(self) -> None:
        for _ in range(self.size.processes):
            self.cluster.add()
            self.cluster.until(self.is_balanced, LIMIT_S, "balance")
        self.cluster.listen(2)

    def idle(self, single_mb: float) -> dict[str, float]:
        def counters() -> list[float]:
            pids = [self.server.pid, *(it.pid for it in self.owners)]
            return [100 * cpu_seconds(pid) for pid in pids]

        self.cluster.forget()
        (first, _, reply), before, begun = self.server.info(), counters(), time.monotonic()
        self.cluster.listen(self.size.idle_s)
        (last, request, _), after = self.server.info(), counters()
        seconds = time.monotonic() - begun
        if any(it.defeats for it in self.owners):
            raise RuntimeError(f"{self.size} was not idle: a partition lost its owner")

        def grown(key: str) -> int:
            return int(last[key]) - int(first[key])

        traffic = grown("total_net_input_bytes") + grown("total_net_output_bytes") - request - reply
        server, *cpu = ((b - a) / seconds for a, b in zip(before, after, strict=True))
        memory = [resident_mb(it.pid) - single_mb for it in self.owners]
        return {
            "CPU, median": percentile(cpu, 0.5),
            "CPU, worst": max(cpu),
            "Extra MB, median": percentile(memory, 0.5),
            "Extra MB, worst": max(memory),
            "Server CPU": server,
            "Commands/s": (grown("total_commands_processed") - 1) / seconds,
            "kB/s": traffic / seconds / 1000,
        }

    def _rebalance(self, begun_ns: Callable[[], int], least: int) -> Change:
        before = sum(it.assignments for it in self.owners)
        try:
            self.cluster.until(self.is_balanced, LIMIT_S, "balance")
            self.cluster.listen(CALM_S)
            self.cluster.until(self.is_balanced, LIMIT_S, "balance")
            ms = (max(at for it in self.owners for at in it.leading.values()) - begun_ns()) / 1e6
        except TimedOut:
            ms = NEVER
        return Change(ms, sum(it.assignments for it in self.owners) - before, least)

    def lose(self, victims: list[Owner], number: signal.Signals) -> Change:
        least, begun_ns = sum(len(it.leading) for it in victims), time.monotonic_ns()
        for victim in victims:
            victim.doomed = True
            victim.process.send_signal(number)
        return self._rebalance(lambda: begun_ns, least)

    def join(self) -> Change:
        self.cluster.add()
        newcomer = self.owners[-1]
        return self._rebalance(
            lambda: newcomer.starting_ns, self.size.partitions // len(self.owners)
        )

    def changes(self) -> dict[str, list[Change]]:
        """Victims alternate between the oldest members, one of which leads, and middle ones."""
        found: dict[str, list[Change]] = {}
        faults = [(signal.SIGKILL, 1)] * self.size.kills
        faults += [(signal.SIGSTOP, count) for count in self.size.freezes]
        joins = []
        for number, (sent, count) in enumerate(faults):
            first = number % 2 * self.size.processes // 2
            kind = "kill" if sent == signal.SIGKILL else f"freeze {count}"
            found.setdefault(kind, []).append(self.lose(self.owners[first : first + count], sent))
            joins += [self.join() for _ in range(count)]
        return {**found, "join": joins} if joins else found


def single_election_mb() -> float:
    with redis() as server, Cluster(lambda: Owner(server.url, 0)) as cluster:
        member = cluster.add()
        cluster.until(lambda: bool(member.leading), LIMIT_S, "a leader")
        cluster.listen(2)
        return resident_mb(member.pid)


def run(quick: bool, results: Results) -> None:
    single_mb = single_election_mb()
    idle_rows, change_rows = [], []
    for size in QUICK if quick else SIZES:
        with redis() as server, (group := Group(server, size)).cluster:
            group.start()
            idle = group.idle(single_mb)
            results.round(section="partitions", size=str(size), **idle)
            idle_rows.append([size, *map(text, idle.values())])
            for kind, rounds in group.changes().items():
                for it in rounds:
                    results.round(section="partitions", size=str(size), change=kind, **vars(it))
                times = [text(percentile([it.ms for it in rounds], share)) for share in (0.5, 1)]
                moves = [sum(it.moved for it in rounds), sum(it.least for it in rounds)]
                change_rows.append([f"{size}: {kind}", len(rounds), *times, *moves])
    columns = ["Rounds", "Median, ms", "Worst, ms", "Partitions moved", "Fewest possible"]
    first = "Partitions over processes"
    results.table("Time until balance", [f"{first}: change", *columns], change_rows)
    results.table("Idle", [first, *idle], idle_rows)
