"""Whether this cgroup's cores have time for another test.

The load average will not do: in a container it is the host's, whose cores are not ours.
"""

import math
import os
import pathlib
import re
import time

CORES = len(os.sched_getaffinity(0))
SMOOTHING = 1.0  # seconds; the kernel's own averages are too slow to show a job that has just begun
CROWDED = 0.7  # the share of the time in which a thread waits for a core
SPARE = 0.35  # the share of the cores that threads of low priority get if the others leave time


def own_cgroup() -> pathlib.Path:
    mount = re.search(r"(?m)^\S+ (\S+) cgroup2 ", pathlib.Path("/proc/self/mounts").read_text())
    group = re.search(r"(?m)^0::/(.*)", pathlib.Path("/proc/self/cgroup").read_text())
    return pathlib.Path(mount[1], group[1]) if mount and group else pathlib.Path("/sys/fs/cgroup")


class Rate:
    """How fast a count of microseconds grows. A kernel that lacks it gives `unknown`."""

    def __init__(self, file: pathlib.Path, label: str, unknown: float) -> None:
        self._file, self._pattern, self._unknown = file, re.compile(rf"{label}(\d+)"), unknown
        self._rate, self._read_at, self._seconds = 0.0, time.monotonic(), self._read()

    def _read(self) -> float | None:
        try:
            found = self._pattern.search(self._file.read_text())
        except OSError:
            return None
        return int(found[1]) / 1e6 if found else None

    def update(self) -> float:
        now, seconds = time.monotonic(), self._read()
        if seconds is None or self._seconds is None:
            return self._unknown
        elapsed = now - self._read_at
        weight = 1 - math.exp(-elapsed / SMOOTHING)
        self._rate += ((seconds - self._seconds) / elapsed - self._rate) * weight
        self._read_at, self._seconds = now, seconds
        return self._rate


class CpuPressure:
    def __init__(self) -> None:
        self._waiting = Rate(own_cgroup() / "cpu.pressure", "total=", unknown=1)
        self._at_low_priority = Rate(own_cgroup() / "cpu.stat", "nice_usec ", unknown=0)

    def has_time(self) -> bool:
        """Threads of low priority wait whenever a test runs, so what they get counts too."""
        waiting, left_over = self._waiting.update(), self._at_low_priority.update() / CORES
        return waiting < CROWDED or left_over > SPARE
