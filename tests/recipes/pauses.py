"""Measures the longest time without work, by the harness's clock: the machines' may be shifted.

Its length is never asserted, because it includes the faults' own length and the load. One that
outlasts the documented time is a stall, which stalls.py judges.
"""

import threading
import time
from collections.abc import Callable, Iterable

from stalls import LIMIT_S, Stall


class Pauses:
    """`look` names what has worked since its last call. Each name counts from its first mention."""

    def __init__(self, look: Callable[[], Iterable[str]]) -> None:
        self.longest_s = 0.0
        self.ongoing: list[Stall] = []  # each ends at the latest look
        self.ended: list[Stall] = []
        self._is_over = threading.Event()
        self._thread = threading.Thread(target=self._watch, args=(look,), daemon=True)
        self._thread.start()

    def _watch(self, look: Callable[[], Iterable[str]]) -> None:
        worked: dict[str, float] = {}
        while not self._is_over.wait(0.1):
            names, now = list(look()), time.monotonic()
            self.longest_s = max(self.longest_s, now - min(worked.values(), default=now))
            stalls = [Stall(name, at, now) for name, at in worked.items() if now - at >= LIMIT_S]
            self.ended += [stall for stall in stalls if stall.job in names]
            self.ongoing = [stall for stall in stalls if stall.job not in names]
            worked |= dict.fromkeys(names, now)

    def stop(self) -> None:
        self._is_over.set()
        self._thread.join()

    def __str__(self) -> str:
        return f"at most {self.longest_s:.1f} s without work"
