"""Runs the table of cases for keys, which Node.js runs too, on threads and on asyncio."""

import asyncio
import contextlib
import json
import pathlib
import re
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass

import pytest
from conftest import LIMIT, Loop, eventually

from interrex import InterrexError, Leadership, _interrex
from interrex.testing import AioTestPartitions, TestPartitions

TABLE = json.loads((pathlib.Path(__file__).parents[2] / "keys/cases.json").read_text("utf-8"))
POLL_S = 0.005


@dataclass
class Task:
    key: str | int
    number: int
    leadership: Leadership
    end: Exception | bool = False

    def __str__(self):
        state = "draining" if self.leadership.draining else "running"
        mark = "#" if isinstance(self.key, int) else ""
        return f"{mark}{self.key} {self.number} {state if self.leadership.check() else 'aborted'}"


def describe_report(event):
    kinds = (name for name, text in TABLE["messages"].items() if re.search(text, str(event.error)))
    return f"{event.key or 'listing'} {next(kinds, event.error)}"


def blocking(generator):
    """Make a function that sleeps wherever the generator yields."""

    def call(*arguments):
        steps = generator(*arguments)
        try:
            while True:
                time.sleep(next(steps))
        except StopIteration as end:
            return end.value

    return call


def awaiting(generator):
    """The same for asyncio. It ignores cancellations, since only a step may end a task."""

    async def call(*arguments):
        steps = generator(*arguments)
        try:
            while True:
                with contextlib.suppress(asyncio.CancelledError):
                    await asyncio.sleep(next(steps))
        except StopIteration as end:
            return end.value

    return call


class Script:
    def __init__(self, case, name, loop):
        self.options = {
            re.sub("([A-Z])", r"_\1", key).lower(): value if key == "concurrency" else value / 1000
            for key, value in (TABLE["defaults"] | case.get("options", {})).items()
        }
        kind = AioTestPartitions if loop else TestPartitions
        self.group = kind(name, partitions=1, drain_limit=self.options.pop("drain_limit"))
        self.events = self.group._group.open_queue()
        self.case, self.loop, self.listed = case, loop, case["keys"]
        self.pool, self.background = ThreadPoolExecutor(8), []
        self.tasks, self.starts, self.asks = {}, [], []
        self.reports, self.expected_reports = [], []
        self.is_holding = self.is_over = False

    def call(self, method, *arguments, **options):
        result = getattr(self.group, method)(*arguments, **options)
        return self.loop(result) if self.loop else result

    def begin(self, *call, **options):
        self.background.append(self.pool.submit(*call, **options))

    def run(self):
        wrap = awaiting if self.loop else blocking
        self.group.handle("look", wrap(self.handle))
        self.call("start")
        self.begin(self.call, "run_keys", wrap(self.task), keys=wrap(self.list), **self.options)
        try:
            eventually(lambda: self.state()["counts"])
            for step in self.case["steps"]:
                if isinstance(step, str):
                    self.act(*step.split())
                elif "list" in step:
                    self.listed = step["list"]
                else:
                    self.expect(step)
        finally:
            self.is_over = True
            self.call("stop")
            self.pool.shutdown()
        for future in self.background:
            future.result()
        self.expect({"tasks": []})

    def act(self, verb, key=None, code=None):
        match verb:
            case "assign":
                self.call("assign")
            case "lose":
                self.call("depose")
            case "refresh":
                self.call("refresh_keys")
            case "revoke" | "stop":
                self.begin(self.call, verb)
            case "ask":
                self.asks.append("waiting")
                self.begin(self.ask, key, len(self.asks) - 1)
            case "hold" | "answer":
                self.is_holding = verb == "hold"
            case "progress":
                self.tasks[key].leadership.progress()
            case "return":
                self.tasks[key].end = True
            case "throw":
                error = InterrexError("refused", code) if code else TypeError("broken")
                self.tasks[key].end = error
            case _:
                pytest.fail(f"there is no step {verb}")

    def expect(self, step):
        self.expected_reports += step.get("reports", [])
        wanted, end = step | {"reports": self.expected_reports}, time.monotonic() + LIMIT
        while (state := self.state()) != state | wanted and time.monotonic() < end:
            time.sleep(POLL_S)
        assert state == state | wanted

    def state(self):
        self.reports += [describe_report(it) for it in iter(self.events.take, None) if it.error]
        samples = [row for row in _interrex.samples() if row[1] == self.group.name]
        return {
            "counts": [row[-1] for row in samples if row[0].startswith("interrex_keys_")],
            "tasks": sorted(map(str, self.tasks.copy().values())),
            "holds": self.group.election(0).token is not None,
            "asks": self.asks.copy(),
            "reports": list(
                dict.fromkeys(self.reports) if "repeats" in self.case else self.reports
            ),
        }

    def ask(self, key, index):
        try:
            self.asks[index] = self.call("ask", key, "look", index)
        except InterrexError as error:
            self.asks[index] = error.code

    def list(self):
        while self.listed == "hang" and not self.is_over:
            yield POLL_S
        if self.listed == "throw":
            raise TypeError("broken")
        return self.listed

    def task(self, key, leadership):
        text = str(key)
        if text in self.tasks:
            self.reports.append(f"{text} overlaps")
        self.starts.append(text)
        task = self.tasks[text] = Task(key, self.starts.count(text), leadership)
        while not task.end and not (("obeys" in self.case or self.is_over) and leadership.draining):
            yield POLL_S
        del self.tasks[text]
        if isinstance(task.end, Exception):
            raise task.end

    def handle(self, index, call):
        self.asks[index] = "handling"
        while self.is_holding and not self.is_over:
            yield POLL_S
        return str(self.tasks.get(call.key, "no task"))


@pytest.mark.parametrize("surface", ["threads", "asyncio"])
@pytest.mark.parametrize("case", TABLE["cases"], ids=lambda case: case["name"])
def test_case(case, surface, name):
    with contextlib.closing(Loop()) if surface == "asyncio" else contextlib.nullcontext() as loop:
        Script(case, name, loop).run()
