"""Every value of one section of a run, and the tables and comparisons made of them.

``rounds.jsonl`` has a line per round or sample. Nothing is left out: a round that did not end well
is counted as ``never`` and shown.
"""

from __future__ import annotations

import json
import math
import pathlib
import threading
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

NEVER = math.inf


def percentile(values: Sequence[float], share: float) -> float:
    """The nearest rank: a value that was really measured."""
    ordered = sorted(values)
    return ordered[max(0, math.ceil(share * len(ordered)) - 1)]


def text(value: float) -> str:
    if value == NEVER:
        return "never"
    if value >= 1000:
        return f"{value:.0f}"
    return f"{value:.1f}" if value >= 10 else f"{value:.2f}"


def amount(value: float, unit: str) -> str:
    if value == NEVER:
        return "never"
    if unit == "ms" and value >= 1000:
        value, unit = value / 1000, "s"
    return f"{text(value)} {unit}"


@dataclass
class Table:
    heading: str
    columns: list[str]
    rows: list[list[str]]
    readme: str = ""  # a sentence that stands for the table in the README

    def markdown(self) -> str:
        lines = ["| " + " | ".join(cells) + " |" for cells in (self.columns, *self.rows)]
        lines.insert(1, "| --- |" + " ---: |" * (len(self.columns) - 1))
        return "\n".join(lines)


@dataclass
class Comparison:
    """Interrex beside a rival, or as an overhead beside a program without it. Less is better."""

    scenario: str
    unit: str
    ours: float
    rival: str
    theirs: float
    is_overhead: bool = False


class Results:
    def __init__(self, directory: pathlib.Path) -> None:
        directory.mkdir(parents=True, exist_ok=True)
        self.directory = directory
        self.tables: list[Table] = []
        self.comparisons: list[Comparison] = []
        self.floor_ms: float | None = None  # from SIGKILL to the close of the victim's socket
        self._rounds = (directory / "rounds.jsonl").open("w")
        self._lock = threading.Lock()

    def round(self, **values: Any) -> None:
        plain = {key: None if value == NEVER else value for key, value in values.items()}
        with self._lock:
            self._rounds.write(json.dumps(plain) + "\n")
            self._rounds.flush()

    def say(self, line: str = "") -> None:
        """A line for whoever watches the run."""
        print(line, flush=True)

    def table(
        self,
        heading: str,
        columns: Sequence[str],
        rows: Sequence[Sequence[object]],
        readme: str = "",
    ) -> None:
        table = Table(heading, list(columns), [list(map(str, row)) for row in rows], readme)
        self.tables.append(table)
        self.say(f"## {heading}\n\n{table.markdown()}\n")

    def compare(self, scenario: str, unit: str, ours: float, rival: str, theirs: float) -> None:
        """A row of the summary on the figures page. Failovers, in "ms", are also in the picture."""
        self.comparisons.append(Comparison(scenario, unit, ours, rival, theirs))

    def overhead(self, scenario: str, unit: str, ours: float, plain: str, theirs: float) -> None:
        """A row of the summary of what Interrex adds to a program that runs without it."""
        self.comparisons.append(Comparison(scenario, unit, ours, plain, theirs, is_overhead=True))

    def close(self) -> None:
        self._rounds.close()
