"""The file to which the jobs of all machines append: `WHAT JOB TICK MACHINE [MS]`.

A run notes `start`, then `end` or `threw`. For each of its steps, a long run notes `wrote` or
`rejected`, and then `aborted` or `unaware`. The time is by the machine's clock. The harness notes
`frozen` until `thawed`, and `cut` until `restored`. Cron notes the `exit` of each `interrex run`.
The order of the lines is the order of events.
"""

import pathlib
import time
from typing import NamedTuple


class Line(NamedTuple):
    what: str
    job: str
    tick: int
    machine: int
    ms: int = 0


class Journal:
    def __init__(self, path: pathlib.Path) -> None:
        path.touch()
        self._path, self._read = path, 0
        self._lines: list[Line] = []

    def note(self, what: str, *machines: int) -> None:
        ms = time.time_ns() // 1_000_000
        with self._path.open("a") as file:
            file.writelines(f"{what} - 0 {machine} {ms}\n" for machine in machines)

    def since(self, mark: int) -> list[Line]:
        with self._path.open("rb") as file:
            file.seek(self._read)
            whole, newline, _ = file.read().rpartition(b"\n")
        self._read += len(whole + newline)
        for what, job, *numbers in map(str.split, whole.decode().splitlines()):
            self._lines.append(Line(what, job, *map(int, numbers)))
        return self._lines[mark:]

    def news(self) -> list[Line]:
        """The lines that this reader has not read yet."""
        return self.since(len(self._lines))

    def mark(self) -> int:
        return len(self.since(0))

    def ticks(self, *kinds: str) -> list[tuple[str, int]]:
        return [(line.job, line.tick) for line in self.since(0) if line.what in kinds]
