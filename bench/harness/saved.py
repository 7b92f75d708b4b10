"""What is kept of a section's last run, so that the pages can be written from it."""

from __future__ import annotations

import dataclasses
import json
import pathlib
from dataclasses import dataclass, field

from harness.results import Comparison, Table


@dataclass
class Run:
    """One call of bench/run. Each of its sections keeps a copy."""

    command: str
    begun: str  # UTC, ISO 8601
    commit: str
    machine: str
    versions: str
    quick: bool
    load_before: float
    load_after: float = 0.0
    seconds: float = 0.0


@dataclass
class Measured:
    tables: list[Table] = field(default_factory=list)
    comparisons: list[Comparison] = field(default_factory=list)
    floor_ms: float | None = None

    def dump(self) -> str:
        return json.dumps(dataclasses.asdict(self), indent=1)

    @staticmethod
    def parse(source: str) -> Measured:
        plain = json.loads(source)
        tables = [Table(**table) for table in plain["tables"]]
        return Measured(
            tables, [Comparison(**it) for it in plain["comparisons"]], plain["floor_ms"]
        )


@dataclass
class Saved:
    run: Run
    measured: Measured | None  # None if the section failed


def save_measured(directory: pathlib.Path, measured: Measured) -> None:
    (directory / "measured.json").write_text(measured.dump())


def save_run(directory: pathlib.Path, run: Run, failed: bool) -> None:
    """Close a section. Until then it counts as not run."""
    directory.mkdir(parents=True, exist_ok=True)
    if failed:
        (directory / "measured.json").unlink(missing_ok=True)
    (directory / "run.json").write_text(json.dumps(dataclasses.asdict(run), indent=1))


def load(directory: pathlib.Path) -> Saved | None:
    run, measured = directory / "run.json", directory / "measured.json"
    if not run.exists():
        return None
    found = Measured.parse(measured.read_text()) if measured.exists() else None
    return Saved(Run(**json.loads(run.read_text())), found)
