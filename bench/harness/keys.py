"""A task per key on a loopback Redis: failover, a new key, idle traffic, and the cost per key."""

from __future__ import annotations

import contextlib
import json
import pathlib
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator
from typing import Any

from harness.failover import BENCH
from harness.results import Results, percentile, text
from harness.server import Redis, redis

PROGRAM = ["node", "--expose-gc", str(BENCH / "node/keys.js")]
MEMBERS, PARTITIONS, KEYS = 4, 64, 10_000
State = dict[str, float]


class Group:
    """Members that list the same number of keys."""

    def __init__(self, url: str, listed: pathlib.Path) -> None:
        self._command = [*PROGRAM, "member", url, str(listed)]
        self._listed = listed
        self.count = 0
        self.members: list[subprocess.Popen[bytes]] = []

    def list_keys(self, count: int) -> None:
        self.count = count
        draft = self._listed.with_suffix(".new")
        draft.write_text(str(count))
        draft.replace(self._listed)

    def fill(self) -> None:
        while len(self.members) < MEMBERS:
            pipe = subprocess.PIPE
            self.members.append(subprocess.Popen(self._command, stdin=pipe, stdout=pipe))
        self._until(lambda states: all(it["owned"] == PARTITIONS / MEMBERS for it in states))
        self.when_all_run()

    def ask(self, member: subprocess.Popen[bytes], line: bytes = b"") -> State:
        assert member.stdin is not None
        assert member.stdout is not None
        member.stdin.write(line + b"\n")
        member.stdin.flush()
        state: State = json.loads(member.stdout.readline())
        return state

    def when_all_run(self) -> float:
        """When the last task started."""
        tasks = self.count or PARTITIONS
        states = self._until(lambda states: sum(it["running"] for it in states) == tasks)
        return max(state["startedAt"] for state in states)

    def kill(self) -> None:
        with self.members.pop(0) as member:
            member.kill()

    def _until(self, is_done: Callable[[list[State]], bool]) -> list[State]:
        while not is_done(states := [self.ask(member) for member in self.members]):
            time.sleep(0.05)
        return states


@contextlib.contextmanager
def _group(count: int) -> Iterator[tuple[Redis, Group]]:
    with redis() as server, tempfile.TemporaryDirectory(prefix="interrex-bench-") as directory:
        group = Group(server.url, pathlib.Path(directory, "keys"))
        try:
            group.list_keys(count)
            group.fill()
            yield server, group
        finally:
            while group.members:
                group.kill()


def _idle_rate(server: Redis, seconds: int) -> float:
    time.sleep(3)  # until the cards have been written
    before = int(server.info()[0]["total_commands_processed"])
    time.sleep(seconds)
    return (int(server.info()[0]["total_commands_processed"]) - before) / seconds


def _add_key(group: Group) -> float:
    time.sleep(0.2)
    group.list_keys(group.count + 1)
    asked = group.ask(group.members[0], b"refresh")["at"]
    return 1000 * (group.when_all_run() - asked)


def _kill(group: Group) -> float:
    group.fill()
    time.sleep(2)
    killed = time.monotonic()
    group.kill()
    return 1000 * (group.when_all_run() - killed)


def _alone(count: int) -> Any:
    with redis() as server:
        return json.loads(subprocess.check_output([*PROGRAM, "alone", server.url, str(count)]))


def _spread(times: list[float]) -> list[str]:
    return [text(percentile(times, 0.5)), text(max(times))]


def run(quick: bool, results: Results) -> None:
    rounds, seconds, sizes = (2, 2, (1000, 10_000)) if quick else (10, 12, (10_000, 100_000))
    with _group(0) as (server, _):
        bare = _idle_rate(server, seconds)
    with _group(KEYS) as (server, group):
        keyed = _idle_rate(server, seconds)
        added = [_add_key(group) for _ in range(rounds)]
        killed = [_kill(group) for _ in range(rounds)]
    alone = {count: _alone(count) for count in sizes}
    results.round(section="keys", bare=bare, keyed=keyed, added=added, killed=killed, alone=alone)
    results.table(
        f"{KEYS:,} keys over {MEMBERS} processes, {rounds} rounds each",
        ["Measure", "Median", "Max"],
        [
            ["A kill, until all keys run, ms", *_spread(killed)],
            ["`refreshKeys()`, until a new key runs, ms", *_spread(added)],
            ["Idle commands / those without keys", text(keyed / bare), ""],
        ],
    )
    costs = [
        [
            1e6 * it["start"]["seconds"] / count,
            it["bytes"] / 1000 / count,
            1000 * max(it[step]["blocked"] for step in ("start", "same", "churn")),
            1000 * it["stop"]["blocked"],
        ]
        for count, it in alone.items()
    ]
    results.table(
        "All keys in one process",
        ["Keys", "Start, µs per key", "Heap, kB per key", "Longest block, ms", "At the stop, ms"],
        [
            *([f"{count:,}", *map(text, row)] for count, row in zip(sizes, costs, strict=True)),
            ["Ratio", *(text(large / small) for small, large in zip(*costs, strict=True))],
        ],
    )
