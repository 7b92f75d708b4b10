"""The longest time without each kind of work under `steady`, where no kernel proves a death."""

from __future__ import annotations

import contextlib
import itertools
import json
import pathlib
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

from harness.failover import BENCH
from harness.results import Results, text
from harness.server import redis

sys.path.append(str(BENCH.parent / "tests/support"))
from work_journal import REPLICA, WorkJournal  # type: ignore[import-not-found]


class Site:
    def __init__(self, stack: contextlib.ExitStack) -> None:
        self._stack, self._numbers = stack, itertools.count()
        self.server = stack.enter_context(redis())
        folder = stack.enter_context(tempfile.TemporaryDirectory(prefix="interrex-bench-"))
        self.journal = WorkJournal(pathlib.Path(folder, "journal"))

    def start(self) -> subprocess.Popen[bytes]:
        options = {"url": self.server.url, "label": str(next(self._numbers)), "links": "off"}
        command = ["node", REPLICA, self.journal.path, json.dumps(options)]
        replica = subprocess.Popen(command, stdin=subprocess.PIPE, stderr=subprocess.DEVNULL)
        self._stack.enter_context(replica)
        self._stack.callback(replica.kill)
        return replica

    def await_work(self, replicas: int) -> None:
        """Until all work goes on, on at least so many."""
        time.sleep(0.5)  # a signal takes a moment
        since_s = time.monotonic()
        while (
            None in (found := set(self.journal.workers(since_s).values())) or len(found) < replicas
        ):
            if time.monotonic() > since_s + 90:
                raise RuntimeError(f"work did not resume: {self.journal.workers(since_s)}")
            time.sleep(0.5)


def _crash_and_reset(site: Site, victim: subprocess.Popen[bytes]) -> None:
    victim.kill()
    time.sleep(12)
    for kind in ("pubsub", "normal"):
        site.server.say("CLIENT", "KILL", "TYPE", kind)


def _crash_and_restart(site: Site, victim: subprocess.Popen[bytes]) -> None:
    victim.kill()
    site.server.say("SAVE")
    site.server.restart()


def _crash_loop(site: Site, victim: subprocess.Popen[bytes]) -> None:
    for _ in range(4):
        victim.kill()
        victim = site.start()
        time.sleep(10)


FAULTS: dict[str, Callable[[Site, subprocess.Popen[bytes]], None]] = {
    "Crashes": lambda _, victim: victim.kill(),
    "Freezes": lambda _, victim: victim.send_signal(signal.SIGSTOP),
    "Crashes, and connections are reset 12 s later": _crash_and_reset,
    "Crashes as Redis restarts": _crash_and_restart,
    "Crashes every 10 s": _crash_loop,
}


def _pauses(fault: str) -> list[float]:
    with contextlib.ExitStack() as stack:
        site = Site(stack)
        victim = site.start()
        site.await_work(1)
        site.start()
        site.start()
        site.await_work(3)
        time.sleep(3)
        since_s = time.monotonic()
        FAULTS[fault](site, victim)
        site.await_work(2)
        return list(site.journal.longest_pauses(since_s).values())


def run(results: Results) -> None:
    with ThreadPoolExecutor(len(FAULTS)) as pool:
        pauses = dict(zip(FAULTS, pool.map(_pauses, FAULTS), strict=True))
    results.round(section="recovery", seconds=pauses)
    results.table(
        "Longest time without work under `steady`, in seconds, with a lease of 15 s",
        ["The busiest of three replicas", "Leader", "Job", "Lock", "Feed", "Keys"],
        [[fault, *map(text, seconds)] for fault, seconds in pauses.items()],
    )
