"""How much of the time this cgroup's threads wait for a core.

The load average will not do: in a container it is the host's, whose cores are not ours.
"""

import math
import pathlib
import re
import time

SMOOTHING = 0.5  # seconds


def pressure_file() -> pathlib.Path | None:
    mount = re.search(r"(?m)^\S+ (\S+) cgroup2 ", pathlib.Path("/proc/self/mounts").read_text())
    group = re.search(r"(?m)^0::/(.*)", pathlib.Path("/proc/self/cgroup").read_text())
    file = mount and group and pathlib.Path(mount[1], group[1], "cpu.pressure")
    return file if file and file.exists() else None


class CpuPressure:
    def __init__(self) -> None:
        self._file = pressure_file() or pathlib.Path("/proc/pressure/cpu")
        self._share = 0.0
        self._read_at, self._waited = time.monotonic(), self._seconds_waited()

    def _seconds_waited(self) -> float:
        try:
            return int(self._file.read_text().split()[4].removeprefix("total=")) / 1e6
        except OSError:  # a kernel that does not measure it counts as always busy
            return time.monotonic()

    def share(self) -> float:
        """From 0 to 1. The kernel's own averages are too slow to show a job that has just begun."""
        now, waited = time.monotonic(), self._seconds_waited()
        elapsed = now - self._read_at
        weight = 1 - math.exp(-elapsed / SMOOTHING)
        self._share += ((waited - self._waited) / elapsed - self._share) * weight
        self._read_at, self._waited = now, waited
        return self._share
