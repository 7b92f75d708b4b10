"""Spaces the handovers of work that may be failing everywhere, as on a bad row.

Each one interrupts the other leader work, but another member may have recovered since the last.
"""

from __future__ import annotations

from dataclasses import dataclass

_WAIT_MIN_S = 300.0
_WAIT_MAX_S = 3600.0


@dataclass(frozen=True, slots=True)
class Handover:
    """The last one."""

    at: float
    rivals: set[str]
    wait: float = _WAIT_MIN_S

    def allows(self, at: float, rivals: set[str]) -> bool:
        """Whether another may follow. A candidate that has joined since is tried at once."""
        return at >= self.at + self.wait or not rivals <= self.rivals

    def next(self, at: float, rivals: set[str]) -> Handover:
        return Handover(at, rivals, min(2 * self.wait, _WAIT_MAX_S))
